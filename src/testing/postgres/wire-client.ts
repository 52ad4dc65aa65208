/** A minimal client of PostgreSQL's protocol, for tests that look at single messages. It needs no password. */

import { once } from 'node:events'
import { connect, type NetConnectOpts, type Socket } from 'node:net'

export interface WireMessage {
  readonly type: string
  readonly body: Buffer
}

export interface WireColumn {
  readonly name: string
  readonly oid: number
  readonly modifier: number
}

/** The answer to the last statement of a query. */
export type WireAnswer =
  | {
      readonly columns: readonly WireColumn[] | null
      readonly rows: readonly (readonly (string | null)[])[]
      readonly tag: string
    }
  /** The fields of the error by their letters: C is the SQLSTATE, and M the message. */
  | { readonly error: Readonly<Record<string, string>> }

const PROTOCOL = 196_608

export function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2)
  bytes.writeUInt16BE(value & 0xffff)
  return bytes
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value >>> 0)
  return bytes
}

/** A string part is ended with a zero byte. The messages before the login have the type ''. */
export function wireMessage(type: string, ...parts: readonly (string | Buffer)[]): Buffer {
  const body = Buffer.concat(
    parts.map((part) => (typeof part === 'string' ? Buffer.from(`${part}\0`) : part)),
  )
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body])
}

export function startupMessage(parameters: Readonly<Record<string, string>>): Buffer {
  return wireMessage('', int32(PROTOCOL), ...Object.entries(parameters).flat(), '')
}

export class WireClient {
  readonly socket: Socket
  readonly #chunks: AsyncIterator<Buffer>
  #unread: Buffer = Buffer.alloc(0)

  constructor(socket: Socket) {
    this.socket = socket
    this.#chunks = socket[Symbol.asyncIterator]()
    socket.on('error', () => socket.destroy())
  }

  /** Connects and logs in. `parameters` are those of the startup message. */
  static async open(to: NetConnectOpts, parameters: Readonly<Record<string, string>>): Promise<WireClient> {
    const client = new WireClient(connect(to))
    await once(client.socket, 'connect')
    client.socket.write(startupMessage(parameters))
    const answer = answerOf(await client.untilReady())
    if ('error' in answer) throw new Error(`${answer.error.C}: ${answer.error.M}`)
    return client
  }

  /** Null once the server has closed the connection. */
  async next(): Promise<WireMessage | null> {
    if (!(await this.#receive(5))) return null
    const end = 1 + this.#unread.readUInt32BE(1)
    if (!(await this.#receive(end))) return null
    const message = { type: this.#unread.toString('latin1', 0, 1), body: this.#unread.subarray(5, end) }
    this.#unread = this.#unread.subarray(end)
    return message
  }

  /** Returns false if the connection ends before this many bytes are unread. */
  async #receive(bytes: number): Promise<boolean> {
    const parts = [this.#unread]
    let { length } = this.#unread
    while (length < bytes) {
      const chunk = await this.#chunks.next().catch(() => null)
      if (chunk === null || chunk.done === true) return false
      parts.push(chunk.value)
      length += chunk.value.length
    }
    if (parts.length > 1) this.#unread = Buffer.concat(parts)
    return true
  }

  /** The messages up to and including ReadyForQuery, or up to the end of the connection. */
  async untilReady(): Promise<WireMessage[]> {
    const messages: WireMessage[] = []
    for (let message = await this.next(); message !== null; message = await this.next()) {
      messages.push(message)
      if (message.type === 'Z') break
    }
    return messages
  }

  async query(text: string): Promise<WireAnswer> {
    this.socket.write(wireMessage('Q', text))
    return answerOf(await this.untilReady())
  }

  close(): void {
    this.socket.destroy()
  }
}

export function answerOf(messages: readonly WireMessage[]): WireAnswer {
  let answer: WireAnswer = { columns: null, rows: [], tag: '' }
  let columns: WireColumn[] | null = null
  let rows: (string | null)[][] = []
  for (const { type, body } of messages) {
    if (type === 'E') return { error: fieldsOf(body) }
    if (type === 'T') columns = columnsOf(body)
    if (type === 'D') rows.push(cellsOf(body).map((cell) => cell?.toString() ?? null))
    if (type !== 'C') continue
    answer = { columns, rows, tag: body.toString('utf8', 0, body.length - 1) }
    columns = null
    rows = []
  }
  return messages.at(-1)?.type === 'Z' ? answer : { error: { C: '08006', M: 'the connection was closed' } }
}

/** The fields of an ErrorResponse or NoticeResponse. */
/** The rows, or the tag if there are none, or the severity and SQLSTATE of the error. */
export function answerText(answer: WireAnswer): string {
  if ('error' in answer) return `${answer.error.S} ${answer.error.C}`
  return answer.rows.length === 0 ? answer.tag : answer.rows.join(';')
}

export function fieldsOf(body: Buffer): Record<string, string> {
  const fields = body.toString().split('\0').filter(Boolean)
  return Object.fromEntries(fields.map((field) => [field.slice(0, 1), field.slice(1)]))
}

/** The columns of a RowDescription. */
export function columnsOf(body: Buffer): WireColumn[] {
  const columns: WireColumn[] = []
  for (let at = 2; at < body.length;) {
    const end = body.indexOf(0, at)
    const name = body.toString('utf8', at, end)
    columns.push({ name, oid: body.readUInt32BE(end + 7), modifier: body.readInt32BE(end + 13) })
    at = end + 19
  }
  return columns
}

/** The values of a DataRow. */
export function cellsOf(body: Buffer): (Buffer | null)[] {
  const cells: (Buffer | null)[] = []
  for (let at = 2; at < body.length;) {
    const length = body.readInt32BE(at)
    cells.push(length < 0 ? null : body.subarray(at + 4, at + 4 + length))
    at += 4 + Math.max(length, 0)
  }
  return cells
}

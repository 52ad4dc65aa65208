/**
 * A connection to a node that answers inline commands in JSON (--inline json): one reply line per request line, in
 * order. Lines and characters that are split across packets are reassembled.
 */
import { connect, type Socket } from 'node:net'
import { StringDecoder } from 'node:string_decoder'
import { startDeadline } from '../deadline.ts'

/** No valid reply is longer than this: a value is at most 16 MiB before escaping. */
const REPLY_CHARACTERS = 200 * 1024 * 1024

/** A request that got no reply. If `sent` is true, the line was sent and may have taken effect. */
export class LineError extends Error {
  override readonly name = 'LineError'
  readonly sent: boolean

  constructor(message: string, sent: boolean) {
    super(message)
    this.sent = sent
  }
}

interface PendingReply {
  readonly resolve: (line: string) => void
  readonly reject: (error: LineError) => void
}

export class JsonLines {
  readonly #socket: Socket
  readonly #decoder = new StringDecoder('utf8')
  readonly #waiting: PendingReply[] = []
  #parts: string[] = []
  #length = 0
  #failure: string | null = null

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.setNoDelay(true)
    socket.on('data', (bytes: Buffer) => this.#receive(this.#decoder.write(bytes)))
    socket.on('error', (error) => this.#fail(error.message))
    socket.on('close', () => this.#fail('the connection was closed'))
  }

  /** Connects within `limitMs`, or rejects with a LineError whose `sent` is false. */
  static open(host: string, port: number, limitMs: number): Promise<JsonLines> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port })
      const fail = (why: string): void => {
        inTime()
        socket.destroy()
        reject(new LineError(`Cannot connect to ${host}:${port}: ${why}`, false))
      }
      const inTime = startDeadline(limitMs, () => fail(`no response within ${limitMs} ms`))
      const refused = (error: Error): void => fail(error.message || 'connection refused')
      socket.once('error', refused)
      socket.once('connect', () => {
        inTime()
        socket.off('error', refused)
        resolve(new JsonLines(socket))
      })
    })
  }

  get isOpen(): boolean {
    return this.#failure === null
  }

  /** Sends `line` (no line feeds) and returns the reply. Closes the connection if `limitMs` passes first. */
  ask(line: string, limitMs: number): Promise<string> {
    if (this.#failure !== null) return Promise.reject(new LineError(this.#failure, false))
    return new Promise((resolve, reject) => {
      const inTime = startDeadline(limitMs, () => this.#fail(`no response within ${limitMs} ms`))
      this.#waiting.push({
        resolve: (reply) => {
          inTime()
          resolve(reply)
        },
        reject: (error) => {
          inTime()
          reject(error)
        },
      })
      this.#socket.write(`${line}\n`)
    })
  }

  close(): void {
    this.#fail('the client has disconnected')
  }

  #receive(text: string): void {
    let from = 0
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', from)) {
      this.#parts.push(text.slice(from, end))
      from = end + 1
      const line = this.#parts.join('')
      this.#parts = []
      this.#length = 0
      this.#waiting.shift()?.resolve(line)
    }
    if (from === text.length) return
    this.#parts.push(text.slice(from))
    this.#length += text.length - from
    if (this.#length > REPLY_CHARACTERS) this.#fail('the reply is too long')
  }

  #fail(why: string): void {
    if (this.#failure !== null) return
    this.#failure = why
    this.#socket.destroy()
    for (const waiting of this.#waiting.splice(0)) waiting.reject(new LineError(why, true))
  }
}

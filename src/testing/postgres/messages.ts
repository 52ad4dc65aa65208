/** Builders for the messages of PostgreSQL's query protocols, and a short notation for the server's replies. */
import {
  cellsOf,
  fieldsOf,
  int16,
  int32,
  type WireClient,
  type WireMessage,
  wireMessage,
} from './wire-client.ts'

export const SYNC = wireMessage('S')
export const FLUSH = wireMessage('H')

export interface BindOptions {
  readonly portal?: string
  readonly formats?: readonly number[]
  readonly results?: readonly number[]
}

type Parameter = string | Buffer | null

export function query(text: string): Buffer {
  return wireMessage('Q', text)
}

export function parse(name: string, text: string, oids: readonly number[] = []): Buffer {
  return wireMessage('P', name, text, int16(oids.length), ...oids.map(int32))
}

export function bind(
  statement: string,
  values: readonly Parameter[] = [],
  { portal = '', formats = [], results = [] }: BindOptions = {},
): Buffer {
  const sized = values.flatMap((value) =>
    value === null ? [int32(-1)] : [int32(Buffer.byteLength(value)), Buffer.from(value)],
  )
  const codes = (list: readonly number[]): Buffer[] => [int16(list.length), ...list.map(int16)]
  return wireMessage(
    'B',
    portal,
    statement,
    ...codes(formats),
    int16(values.length),
    ...sized,
    ...codes(results),
  )
}

export function describe(target: 'S' | 'P', name = ''): Buffer {
  return wireMessage('D', Buffer.from(target), name)
}

export function close(target: 'S' | 'P', name = ''): Buffer {
  return wireMessage('C', Buffer.from(target), name)
}

export function execute(portal = '', limit = 0): Buffer {
  return wireMessage('E', portal, int32(limit))
}

/** Parse, Bind and Execute of the unnamed statement. */
export function run(text: string, ...values: readonly Parameter[]): Buffer {
  return Buffer.concat([parse('', text), bind('', values), execute()])
}

export function copyData(data: string | Buffer): Buffer {
  return wireMessage('d', Buffer.from(data))
}

export const COPY_DONE = wireMessage('c')

export function cancelRequest(key: Buffer): Buffer {
  return wireMessage('', int32(80_877_102), key)
}

export const SSL_REQUEST = wireMessage('', int32(80_877_103))

/**
 * The type of each message, with its essentials in parentheses: `T(id:23) D(1) C(SELECT 1) Z`. The probes for a
 * disconnect are left out, because they depend on how long a statement takes.
 */
export function transcript(messages: readonly WireMessage[]): string {
  return messages
    .map(({ type, body }) => {
      const parts = essentialsOf(type, body)
      return parts.length === 0 ? type : `${type}(${parts.join(',')})`
    })
    .filter((text) => text !== 'S(server_encoding,UTF8)')
    .join(' ')
}

/** Sends the messages at once, and returns the transcript up to the next ReadyForQuery. */
export async function exchange(client: WireClient, ...messages: readonly Buffer[]): Promise<string> {
  client.socket.write(Buffer.concat(messages))
  return transcript(await client.untilReady())
}

function essentialsOf(type: string, body: Buffer): readonly (string | number)[] {
  switch (type) {
    case 'T':
      return [...body.toString('latin1', 2).matchAll(/([^\0]*)\0(.{18})/gs)].map(([, name, fields = '']) => {
        const bytes = Buffer.from(fields, 'latin1')
        return `${name}:${bytes.readUInt32BE(6)}${bytes.readInt16BE(16) === 1 ? 'b' : ''}`
      })
    case 't':
      return Array.from({ length: body.readUInt16BE() }, (_, at) => body.readUInt32BE(2 + 4 * at))
    case 'D':
      return cellsOf(body).map((cell) => (cell?.includes(0) ? `x${cell.toString('hex')}` : String(cell)))
    case 'd':
      return [body.includes(0) ? `x${body.toString('hex')}` : body.toString()]
    case 'C':
    case 'S':
      return body.toString().split('\0').slice(0, -1)
    case 'A':
      return body.toString('utf8', 4).split('\0').slice(0, -1)
    case 'E':
    case 'N':
      return [fieldsOf(body).C ?? '']
    case 'R':
    case 'v':
      return [body.readInt32BE()]
    case 'Z':
      return body.toString() === 'I' ? [] : [body.toString()]
    default:
      return []
  }
}

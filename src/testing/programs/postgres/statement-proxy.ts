/**
 * TCP proxy for PostgreSQL's protocol without TLS, which reports each error with its statement. Migration tools often
 * hide the statement that failed, or the error itself.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

interface StatementObserver {
  /** `statement` is the last one that the connection sent, which is the failing one unless the client pipelines. */
  failed(statement: string, sqlState: string, message: string): void
}

/** Calls `use` with the port of a proxy for `target`, a port of 127.0.0.1. */
export async function withStatementProxy<T>(
  target: number,
  observer: StatementObserver,
  use: (port: number) => Promise<T>,
): Promise<T> {
  const server = createServer({ noDelay: true }, (client) => {
    const backend = connect({ host: '127.0.0.1', port: target, noDelay: true })
    observe(client, backend, observer)
    client.on('error', () => backend.destroy()).pipe(backend)
    backend.on('error', () => client.destroy()).pipe(client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    return await use((server.address() as AddressInfo).port)
  } finally {
    server.close()
  }
}

function observe(client: Socket, backend: Socket, observer: StatementObserver): void {
  const prepared = new Map<string, string>()
  let last = '(at connect)'
  // The startup message has no type byte, so it is given one.
  onMessages(client, Buffer.alloc(1), (type, [first = '', second = '']) => {
    if (type === 'P') prepared.set(first, second)
    if (type === 'P' || type === 'Q') last = type === 'P' ? second : first
    if (type === 'B') last = prepared.get(second) ?? last
  })
  onMessages(backend, Buffer.alloc(0), (type, fields) => {
    const field = (code: string): string => fields.find((text) => text.startsWith(code))?.slice(1) ?? ''
    if (type === 'E') observer.failed(last, field('C'), field('M'))
  })
}

/** Passes on each message's type, and its body split at zero bytes. */
function onMessages(socket: Socket, prefix: Buffer, take: (type: string, strings: string[]) => void): void {
  let pending = prefix
  socket.on('data', (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk])
    while (pending.length >= 5 && pending.length > pending.readUInt32BE(1)) {
      const end = 1 + pending.readUInt32BE(1)
      take(pending.toString('latin1', 0, 1), pending.toString('utf8', 5, end).split('\0'))
      pending = pending.subarray(end)
    }
  })
}

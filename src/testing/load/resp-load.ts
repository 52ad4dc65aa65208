/**
 * RESP load generator: a closed loop on plain sockets. A connection sends one request or one pipelined batch, and
 * continues when all replies have arrived. It drives every server in a comparison, so its own cost is the same for all.
 */
import { connect, type Socket } from 'node:net'
import { type LoopStats, loopStats } from './closed-loop.ts'

export interface RespWork {
  /** Returns the next request, or null to stop. */
  readonly next: () => Buffer | null
  /** Requests in flight per connection. Default 1. */
  readonly pipeline?: number
  /** Replies per request: a write followed by WAIT has two. Default 1. */
  readonly replies?: number
  /** Accepts a reply of 0. Otherwise 0 is a failure: a WAIT that found the write on no replica. */
  readonly mayBeZero?: boolean
}

const NOTHING = Buffer.alloc(0)
const LF = 0x0a
const DOLLAR = 0x24
const MINUS = 0x2d
const ZERO = 0x30
const COLON = 0x3a
/** The read buffer that all sockets share. Its content is valid until the replies are counted. */
const READ = Buffer.alloc(64 * 1024)

/** `count` requests, numbered. */
export function times(count: number, request: (n: number) => Buffer): () => Buffer | null {
  let n = 0
  return () => (n < count ? request(n++) : null)
}

/** Yields requests for `ms` after the first one. */
export function within(ms: number, request: () => Buffer): () => Buffer | null {
  let endMs = 0
  return () => {
    const nowMs = performance.now()
    if (endMs === 0) endMs = nowMs + ms
    return nowMs < endMs ? request() : null
  }
}

/** Opens connections, does the work, and closes them. */
export async function respLoad(port: number, connections: number, work: RespWork): Promise<LoopStats> {
  const load = await RespLoad.open(port, connections)
  try {
    return await load.run(work)
  } finally {
    load.close()
  }
}

export class RespLoad {
  readonly #connections: readonly LoopConnection[]

  private constructor(connections: readonly LoopConnection[]) {
    this.#connections = connections
  }

  static async open(port: number, connections: number): Promise<RespLoad> {
    return new RespLoad(await Promise.all(Array.from({ length: connections }, () => openConnection(port))))
  }

  /** A pipelined batch counts as one latency sample. */
  async run(work: RespWork): Promise<LoopStats> {
    const latencies: number[] = []
    const sinceMs = performance.now()
    const counts = await Promise.all(this.#connections.map((connection) => connection.run(work, latencies)))
    return loopStats(
      counts.reduce((sum, count) => sum + count, 0),
      latencies,
      sinceMs,
    )
  }

  close(): void {
    for (const connection of this.#connections) connection.close()
  }
}

function openConnection(port: number): Promise<LoopConnection> {
  return new Promise((resolve, reject) => {
    const onread = {
      buffer: READ,
      callback: (size: number): boolean => {
        connection.take(READ.subarray(0, size))
        return true
      },
    }
    const socket = connect({ port, host: '127.0.0.1', noDelay: true, onread })
    const connection = new LoopConnection(socket)
    socket.once('error', reject)
    socket.once('connect', () => resolve(connection))
  })
}

class LoopConnection {
  readonly #socket: Socket
  readonly #replies = new ReplyCounter()
  #awaited = 0
  #answered: () => void = () => {}
  #failed: (error: Error) => void = () => {}

  constructor(socket: Socket) {
    this.#socket = socket
    socket.on('error', (error) => this.#failed(error))
    socket.on('close', () => this.#failed(new Error('The server closed the connection')))
  }

  /** Sends batches until `next` returns null, and returns the request count. Fails on an error reply. */
  run(
    { next, pipeline = 1, replies = 1, mayBeZero = false }: RespWork,
    latencies: number[],
  ): Promise<number> {
    this.#replies.mayBeZero = mayBeZero
    return new Promise((resolve, reject) => {
      let count = 0
      let sentMs = 0
      const send = (): void => {
        const batch: Buffer[] = []
        for (let request = next(); request !== null; request = next()) {
          batch.push(request)
          if (batch.length === pipeline) break
        }
        const [first] = batch
        if (first === undefined) return resolve(count)
        count += batch.length
        this.#awaited = batch.length * replies
        sentMs = performance.now()
        this.#socket.write(batch.length === 1 ? first : Buffer.concat(batch))
      }
      this.#failed = reject
      this.#answered = () => {
        latencies.push(performance.now() - sentMs)
        send()
      }
      send()
    })
  }

  /** Consumes bytes read from the socket. The caller may reuse the buffer afterwards. */
  take(chunk: Buffer): void {
    this.#awaited -= this.#replies.take(chunk)
    const { failure } = this.#replies
    if (failure !== null) this.#failed(new Error(`The server answered ${failure}`))
    else if (this.#awaited === 0) this.#answered()
  }

  close(): void {
    this.#failed = () => {}
    this.#socket.destroy()
  }
}

/** Counts complete replies: single lines and bulk strings. */
class ReplyCounter {
  #rest: Buffer = NOTHING
  /** An error, or a WAIT that found the write on no replica. */
  failure: string | null = null
  mayBeZero = false

  /** Returns the number of replies that `chunk` completes. */
  take(chunk: Buffer): number {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    let at = 0
    let replies = 0
    for (let end = this.#end(bytes, at); end > 0; end = this.#end(bytes, at)) {
      at = end
      replies++
    }
    this.#rest = at === bytes.length ? NOTHING : Buffer.from(bytes.subarray(at))
    return replies
  }

  /** The offset after the reply at `start`, or -1 when it is not complete. */
  #end(bytes: Buffer, start: number): number {
    const line = bytes.indexOf(LF, start)
    if (line < 0) return -1
    const type = bytes[start]
    const first = bytes[start + 1]
    if (type === MINUS || (type === COLON && first === ZERO && !this.mayBeZero)) {
      this.failure ??= bytes.toString('latin1', start, line - 1)
    }
    if (type !== DOLLAR || first === MINUS) return line + 1
    const end = line + 1 + Number(bytes.toString('latin1', start + 1, line - 1)) + 2
    return end <= bytes.length ? end : -1
  }
}

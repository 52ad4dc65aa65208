/**
 * Load generator. Each client sends its pipeline in one write and waits for all replies, as in redis-benchmark. A
 * client that loses its node counts the requests in flight as failed, retries none, and moves to the next node.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type ConnectionRoute, RawConnection } from '../redis/raw-connection.ts'
import type { BenchRecorder } from './recorder.ts'

export interface BenchRequest {
  readonly isRead: boolean
  readonly key: string
}

export interface BenchLoad {
  /** The first route is used as long as it responds. */
  readonly routes: readonly ConnectionRoute[]
  readonly value: Buffer
  /** Timeout for one pipeline; 0 means no limit. */
  readonly timeoutMs: number
  readonly tally: BenchRecorder
  /** Returns a client's next pipeline. An empty one stops the client. */
  readonly next: () => readonly BenchRequest[]
}

const RETRY_MS = 100
const LINE_END = Buffer.from('\r\n')

/** Resolves when every request sent has been answered or has failed. */
export async function runClient(first: RawConnection, load: BenchLoad): Promise<void> {
  const tail = Buffer.concat([Buffer.from(`$${load.value.length}\r\n`), load.value, LINE_END])
  await drive(first, load, tail, load.next())
  for (let requests = load.next(), attempt = 1; requests.length > 0; requests = load.next(), attempt++) {
    const wire = await RawConnection.open(load.routes[attempt % load.routes.length] as ConnectionRoute).catch(
      (error: Error) => error,
    )
    if (wire instanceof RawConnection) await drive(wire, load, tail, requests)
    else {
      load.tally.fail(wire.message, requests.length)
      await pause(RETRY_MS)
    }
  }
}

/** Runs until the work is done or the connection is lost. Avoids promises, whose cost would be measured. */
async function drive(
  wire: RawConnection,
  { tally, next, timeoutMs }: BenchLoad,
  tail: Buffer,
  first: readonly BenchRequest[],
): Promise<void> {
  let requests = first
  let answered = 0
  let sentMs = 0
  const send = (): void => {
    answered = 0
    if (requests.length === 0) return void wire.socket.destroy()
    const parts = requests.flatMap((request) =>
      request.isRead ? head('*2\r\n$3\r\nGET', request) : [head('*3\r\n$3\r\nSET', request), tail],
    )
    sentMs = performance.now()
    wire.socket.write(Buffer.concat(parts))
  }
  wire.onReply = (reply) => {
    const request = requests[answered++]
    if (request === undefined) return void wire.socket.destroy()
    if (reply.kind === 'error') tally.fail(reply.text)
    else tally.succeed(request.isRead, performance.now() - sentMs)
    if (answered < requests.length) return
    requests = next()
    send()
  }
  wire.socket.setTimeout(timeoutMs)
  send()
  const { message } = await wire.ended
  if (answered < requests.length) tally.fail(`Lost the connection: ${message}`, requests.length - answered)
}

function head(command: string, { key }: BenchRequest): Buffer {
  return Buffer.from(`${command}\r\n$${Buffer.byteLength(key)}\r\n${key}\r\n`)
}

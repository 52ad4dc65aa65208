/**
 * Stall probes: light clients that record their longest wait while a benchmark runs. They have a thread and a heap of
 * their own, so that neither the work nor the garbage of the benchmark counts as a stall of the server.
 */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { isMainThread, type MessagePort, parentPort, Worker, workerData } from 'node:worker_threads'
import { command } from '../../testing/load/requests.ts'
import { RespLoad, times } from '../../testing/load/resp-load.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { pause } from '../../testing/processes/wait.ts'

export interface ProbeTargets {
  /** Each gets GET and SET in alternation. */
  readonly redisPorts: readonly number[]
  /** It sends `texts` in turn, each of which must change one row. `$n` in them is a new number each time. */
  readonly writer: { readonly port: number; readonly user: string; readonly texts: readonly string[] }
}

export interface LongestWaits {
  readonly redisMs: number
  readonly writerMs: number
}

/** Without a pause between requests, the probes would take much of the server's time. */
const PAUSE_MS = 10
const REQUESTS = [command('GET', 'probe'), command('SET', 'probe', 'value')]

/** Runs `work` while the probes are connected and running. */
export async function withStallProbes<T extends object>(
  targets: ProbeTargets,
  work: () => Promise<T>,
): Promise<T & LongestWaits> {
  const worker = new Worker(new URL(import.meta.url), { workerData: targets })
  try {
    await once(worker, 'message')
    const [[waits], result] = await Promise.all([
      once(worker, 'message'),
      work().finally(() => worker.postMessage('stop')),
    ])
    return { ...result, ...(waits as LongestWaits) }
  } finally {
    await worker.terminate()
  }
}

async function probe({ redisPorts, writer }: ProbeTargets, parent: MessagePort): Promise<void> {
  const { port, user, texts } = writer
  const client = await WireClient.open({ host: '127.0.0.1', port }, { user, database: 'postgres' })
  let sent = 0
  const write = async (): Promise<void> => {
    const answer = await client.query((texts[sent % texts.length] as string).replaceAll('$n', `${++sent}`))
    assert.ok('tag' in answer && answer.tag.endsWith(' 1'), JSON.stringify(answer))
  }
  const loads = await Promise.all(redisPorts.map((each) => RespLoad.open(each, 1)))
  await write()
  let isRunning = true
  parent.once('message', () => {
    isRunning = false
  })
  const longestOf = async (send: (count: number) => Promise<unknown>): Promise<number> => {
    let longestMs = 0
    for (let count = 0; isRunning; count++) {
      const sentMs = performance.now()
      await send(count)
      longestMs = Math.max(longestMs, performance.now() - sentMs)
      await pause(PAUSE_MS)
    }
    return longestMs
  }
  parent.postMessage('ready')
  const [writerMs, ...others] = await Promise.all([
    longestOf(write),
    ...loads.map((load) =>
      longestOf((count) => load.run({ next: times(1, () => REQUESTS[count % 2] as Buffer) })),
    ),
  ])
  parent.postMessage({ writerMs, redisMs: Math.max(0, ...others) } satisfies LongestWaits)
}

if (!isMainThread && parentPort !== null) await probe(workerData, parentPort)

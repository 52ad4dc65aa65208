/**
 * Distance benchmark (`npm run bench -- --distance`): real nodes with a delay between them, and a client next to one.
 * It counts the round trips that each kind of request waits for, and compares an ORM's transaction with PostgreSQL's.
 */

import assert from 'node:assert/strict'
import { ask, HOST, withKvorum } from '../../testing/load/port-targets.ts'
import { exchange } from '../../testing/postgres/messages.ts'
import { exchangesOf, WEB_REQUESTS, WEB_SCHEMA } from '../../testing/postgres/web-requests.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { summarize } from '../../testing/processes/statistics.ts'
import { type TransactionBenchOptions, transactionBench } from './app/transaction-bench.ts'
import { entryOf } from './interleaved-bench.ts'
import { type Print, printTable } from './markdown-table.ts'

/** So long that disks and CPUs add only a fraction of a round trip. */
const COUNTED_RTT_MS = 50
const COMPARED_RTTS_MS = [1, 10]
const REQUESTS = ['GET', 'SET', ...WEB_REQUESTS]

interface CountedColumn {
  readonly title: string
  /** For each of REQUESTS. */
  readonly roundTrips: readonly number[]
}

export async function distanceBench(
  options: Omit<TransactionBenchOptions, 'nodes' | 'queries'>,
  print: Print,
): Promise<object[]> {
  const { other, rounds } = options
  const columns = [...(await countedColumns(3, rounds)), ...(await countedColumns(5, rounds))]
  if (other !== undefined) columns.push(...(await countedColumns(3, rounds, other)))
  print(`Median latency in round trips of ${COUNTED_RTT_MS} ms`)
  printTable(
    ['Request', ...columns.map(({ title }) => title)],
    REQUESTS.map((name, at) => [name, ...columns.map(({ roundTrips }) => roundTrips[at]?.toFixed(1) ?? '')]),
    print,
  )
  const rows: object[] = [...columns]
  for (const rttMs of COMPARED_RTTS_MS) {
    print(`Through a follower, with a round trip of ${rttMs} ms`)
    rows.push(...(await transactionBench({ ...options, nodes: 3, queries: ['orm'], rttMs }, print)))
  }
  return rows
}

/** Those of the leader and of a follower. `other` is another built checkout. */
function countedColumns(size: number, rounds: number, other?: string): Promise<CountedColumn[]> {
  const link = { delayMs: COUNTED_RTT_MS / 2, isPrecise: true }
  return withKvorum(
    size,
    async (target, cluster) => {
      await ask(target, WEB_SCHEMA)
      const leader = await cluster.leader()
      const columns: CountedColumn[] = []
      for (const node of [leader, ...cluster.others(leader).slice(0, 1)]) {
        const title = `${other ?? `${size} nodes`}, ${node === leader ? 'leader' : 'follower'}`
        columns.push({ title, roundTrips: await countAt(node, rounds) })
      }
      assert.equal(await cluster.leader(), leader, 'the leader has changed')
      return columns
    },
    {},
    { link, ...(other && { entry: entryOf(other) }) },
  )
}

async function countAt(node: NodeProcess, rounds: number): Promise<number[]> {
  const counts = await node.withConnection(async (redis) => [
    await medianRoundTrips(rounds, () => redis.command('GET', 'k')),
    await medianRoundTrips(rounds, () => redis.command('SET', 'k', 'v')),
  ])
  const port = Number(node.options.flags?.['postgres-port'])
  const client = await WireClient.open(
    { host: HOST, port, noDelay: true },
    { user: 'root', database: 'postgres' },
  )
  for (const name of WEB_REQUESTS) {
    const request = async (run: number): Promise<void> => {
      for (const messages of exchangesOf(name, run))
        assert.doesNotMatch(await exchange(client, ...messages), /E\(/)
    }
    counts.push(await medianRoundTrips(rounds, request))
  }
  client.close()
  return counts
}

/** The first run is not counted, because it also reserves sequence values and a lease. */
async function medianRoundTrips(rounds: number, request: (run: number) => Promise<unknown>): Promise<number> {
  const tookMs: number[] = []
  for (let run = 0; run <= rounds; run++) {
    const beganMs = performance.now()
    await request(run)
    if (run > 0) tookMs.push(performance.now() - beganMs)
  }
  return summarize(tookMs).median / COUNTED_RTT_MS
}

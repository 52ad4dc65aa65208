/**
 * Benchmark of logical replication (`npm run bench -- --replication`): what the replication log costs the writers of a
 * table, and how a slot that is far behind catches up on a node with little memory.
 */

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ask, type PortTarget, untilIdle, withKvorum } from '../../testing/load/port-targets.ts'
import { connectionArgs, postgresPrograms } from '../../testing/postgres/postgres-server.ts'
import { memoryBytes, resetPeakMemory } from '../../testing/processes/statistics.ts'
import { medians } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { runPgbench } from './pgbench.ts'

const MIB = 1024 * 1024
const ROWS = 40_000
const BACKLOG_BYTES = 1e9

const SETUP = [
  ...['plain', 'published'].flatMap((table) => [
    `CREATE TABLE ${table} (id bigserial PRIMARY KEY, n int NOT NULL, note text)`,
    `INSERT INTO ${table} (n, note) SELECT 0, repeat(md5(id::text), 3) FROM generate_series(1, ${ROWS}) id`,
  ]),
  'CREATE PUBLICATION bench FOR TABLE published',
  "SELECT pg_create_logical_replication_slot('bench', 'pgoutput')",
]
const UPDATE = 'UPDATE TABLE_NAME SET n = n + 1 WHERE id = :id'
const INSERT = "INSERT INTO TABLE_NAME (n, note) VALUES (:id, 'a note of about thirty characters')"

/** Each script, its clients, and how often each client runs it in a run. */
const WORKLOADS = {
  'UPDATE by key': [UPDATE, 16, 750],
  INSERT: [INSERT, 16, 750],
  'Both in a transaction': [`BEGIN;\n${UPDATE};\n${INSERT};\nCOMMIT`, 16, 200],
  [`UPDATE of ${withCommas(ROWS)} rows`]: [`UPDATE TABLE_NAME SET n = n + 1 WHERE id <= ${ROWS}`, 1, 1],
} as const

export async function replicationBench(rounds: number, print: Print): Promise<object[]> {
  const writes = await withKvorum(1, async (node) => {
    await ask(node, ...SETUP)
    const results = []
    for (const [workload, [script, clients, count]] of Object.entries(WORKLOADS))
      results.push({ workload, ...(await compare(node, script, clients, count, rounds)) })
    return results
  })
  const rows = writes.map(({ workload, plainMs, publishedMs, ratio }) => [
    workload,
    ...[plainMs, publishedMs, ratio].map((value) => value.toFixed(2)),
  ])
  printTable(['Statement', 'Plain, ms', 'Published, ms', 'Share of the rate'], rows, print)
  return [...writes, await catchUp(print)]
}

async function compare(node: PortTarget, script: string, clients: number, count: number, rounds: number) {
  const args = ['-M', 'prepared', '-c', `${clients}`, '-t', `${count}`]
  const latency = async (table: string): Promise<number> =>
    (
      await runPgbench(
        node,
        args,
        `\\set id random(1, ${ROWS})\n${script.replaceAll('TABLE_NAME', table)};\n`,
      )
    ).meanMs
  const samples = []
  // The first round warms up. The rate drifts as the memtable fills, which must favor neither table.
  for (let round = 0; round <= rounds; round++) {
    const before = await latency('plain')
    const publishedMs = ((await latency('published')) + (await latency('published'))) / 2
    const plainMs = (before + (await latency('plain'))) / 2
    samples.push({ plainMs, publishedMs, ratio: plainMs / publishedMs })
  }
  return medians(samples.slice(1))
}

function catchUp(print: Print): Promise<object> {
  const run = async (node: PortTarget, pid: number): Promise<object> => {
    const lag = async (): Promise<number> =>
      Number(await ask(node, 'SELECT pg_current_wal_lsn() - confirmed_flush_lsn FROM pg_replication_slots'))
    await ask(node, ...SETUP)
    while ((await lag()) < BACKLOG_BYTES)
      await ask(node, 'UPDATE published SET n = n + 1, note = repeat(md5(random()::text), 30)')
    const [bytes, end] = [await lag(), await ask(node, 'SELECT pg_current_wal_lsn()')]
    await untilIdle(node)
    resetPeakMemory(pid)
    const startMs = performance.now()
    await promisify(execFile)(join(postgresPrograms(), 'pg_recvlogical'), [
      ...connectionArgs(node.port, node.user),
      ...['-d', 'postgres', '-S', 'bench', '--start', '--no-loop', '-E', end, '-f', '/dev/null', '-F', '0'],
      ...['-o', 'proto_version=1', '-o', 'publication_names=bench'],
    ])
    const seconds = (performance.now() - startMs) / 1_000
    const peakMib = Math.round(memoryBytes(pid, 'VmHWM') / MIB)
    print(
      `A slot caught up ${Math.round(bytes / MIB)} MiB in ${seconds.toFixed(1)} s, with a peak of ${peakMib} MiB`,
    )
    return { bytes, seconds, peakMib }
  }
  return withKvorum(1, async (node, cluster) => run(node, (await cluster.leader()).pid), { memory: '512mb' })
}

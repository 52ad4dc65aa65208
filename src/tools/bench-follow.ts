/**
 * Benchmark of `kvorum import --follow` (npm run tool -- bench-follow [--scale N] [--transactions N] [--rounds N]
 * [--nodes N] [--postgres VERSION]). pgbench writes a backlog while the importer is stopped, and the importer then
 * applies it. That rate is the highest that it sustains, without the CPU time that the writers would take from it.
 */
import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'
import { grouped } from '../lib/grouped.ts'
import type { PostgresVersion } from '../protocol/postgres-versions.ts'
import { PostgresMove } from '../testing/postgres/postgres-move.ts'
import { machineInfo } from '../testing/processes/statistics.ts'

const CLIENTS = 4
/** A transaction of pgbench has three updates and an insert. */
const CHANGES = 4

const { values: flags } = parseArgs({
  options: {
    scale: { type: 'string', default: '10' },
    transactions: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '3' },
    nodes: { type: 'string', default: '3' },
    postgres: { type: 'string', default: '15' },
  },
})
const each = Math.ceil(Number(flags.transactions) / CLIENTS)
const transactions = each * CLIENTS
const move = await PostgresMove.open(Number(flags.postgres) as PostgresVersion, Number(flags.nodes))
try {
  const url = move.sourceUrl('bench')
  console.log(machineInfo())
  move.server.sql('CREATE DATABASE bench')
  await move.start('pgbench', ['-i', '-s', flags.scale, url]).exits(0)
  await move.psql(url, 'ALTER TABLE pgbench_history REPLICA IDENTITY FULL')
  let follower = await move.follow(url)
  for (let round = 1; round <= Number(flags.rounds); round++) {
    await follower.kill('SIGINT')
    await move.start('pgbench', ['-n', '-c', `${CLIENTS}`, '-t', `${each}`, '-M', 'prepared', url]).exits(0)
    follower = await move.follow(url)
    const sinceMs = performance.now()
    await move.caughtUp('bench', follower, 'UPDATE pgbench_branches SET bid = bid WHERE bid = 1')
    const rate = transactions / ((performance.now() - sinceMs) / 1000)
    const [perSecond, changes] = [rate, rate * CHANGES].map((one) => grouped(Math.round(one)))
    console.log(`Round ${round}: ${perSecond} transactions and ${changes} row changes per second`)
  }
  const sinceMs = performance.now()
  const result = (await move.import(url, ['--compare']).exits(0)).trim()
  assert.match(result, /^Equal/)
  console.log(`${result} The comparison took ${((performance.now() - sinceMs) / 1000).toFixed(1)} s.`)
} finally {
  await move.close()
}

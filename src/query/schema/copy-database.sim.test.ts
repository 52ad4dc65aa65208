/** CREATE DATABASE … TEMPLATE in a cluster, among other sessions and failures. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { checkAllTables } from '../../testing/engine/table-invariants.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

const COPY = 'CREATE DATABASE copy TEMPLATE source'
const CONTENT = "SELECT (SELECT sum(n) FROM a), (SELECT sum(n) FROM b), (SELECT sum(n) FROM c), nextval('s')"

const nodeOf = ({ node }: Machine) => must(node, 'node')
const lastIndexOn = (machine: Machine): number => nodeOf(machine).storage.log.group(META_GROUP).lastIndex()

function setUp(shards = 0) {
  const cluster = new SmallCluster({ params: { shards } })
  const run = (database: string, text: string): string =>
    new SimSqlConnection(cluster, cluster.leader, database).run(text)
  run('postgres', 'CREATE DATABASE source')
  for (const name of 'abc')
    run('source', `CREATE TABLE ${name} (n int UNIQUE); INSERT INTO ${name} VALUES (1), (2)`)
  run('source', "CREATE SEQUENCE s; SELECT setval('s', 6)")
  return { cluster, run }
}

/** Waits until all locks are gone, and checks that every record belongs to a table. */
function checkRecords(cluster: SmallCluster): void {
  const isAtRest = (machine: Machine): boolean =>
    nodeOf(machine).engine.locks.stats.holders === 0 &&
    cluster.machines.every((other) => lastIndexOn(other) === nodeOf(machine).group.replica?.applier.index)
  cluster.until('the locks to be gone', () => cluster.machines.every(isAtRest))
  for (const machine of cluster.machines) {
    const records = cluster.ask<readonly Row[]>(machine, ({ storage }, answer) =>
      storage.store.fetchRange('', null, 100_000, orThrow(answer)),
    )
    checkAllTables(records, nodeOf(machine).engine.tables)
  }
}

for (const victim of ['gateway', 'leader'] as const) {
  test(`P3: a copy is complete or absent if its ${victim} dies at any of its entries`, () => {
    const { cluster, run } = setUp()
    const outcomes = new Set<boolean>()
    for (let entries = 1, wasAnswered = false; !wasAnswered; entries++) {
      const machines = { leader: cluster.leader, gateway: cluster.follower }
      const client = new SimSqlConnection(cluster, machines.gateway)
      const index = lastIndexOn(machines.leader) + entries
      client.send(COPY)
      cluster.until('the entry', () => lastIndexOn(machines.gateway) >= index || client.answer !== null)
      wasAnswered = client.answer !== null
      machines[victim].crash()
      if (victim === 'leader') assert.equal(client.wait(), 'CREATE DATABASE')
      cluster.startAll()
      checkRecords(cluster)
      const { definitions } = nodeOf(cluster.leader).engine.tables
      const exists = definitions.database('copy') !== null
      outcomes.add(exists)
      assert.equal(definitions.tableCount, exists ? 6 : 3)
      if (exists || wasAnswered) assert.equal(run('copy', CONTENT), '3,3,3,7')
      run('postgres', 'DROP DATABASE IF EXISTS copy')
    }
    assert.deepEqual([...outcomes], victim === 'leader' ? [true] : [false, true])
  })
}

for (const [database, change] of [
  ['source', "UPDATE a SET n = -n; UPDATE c SET n = -n; SELECT setval('s', 1)"],
  ['postgres', 'DROP DATABASE source'],
] as const) {
  test(`P3: a running copy neither blocks nor sees ${change}`, () => {
    const { cluster, run } = setUp()
    const { follower } = cluster
    const client = new SimSqlConnection(cluster, follower)
    checkRecords(cluster)
    client.send(COPY)
    cluster.until('the copy to begin', () => nodeOf(follower).engine.locks.stats.holders > 0)
    follower.sim.pause()
    assert.doesNotMatch(run(database, change), /ERROR/)
    assert.equal(client.answer, null)
    follower.sim.resume()
    assert.equal(client.wait(), 'CREATE DATABASE')
    assert.equal(run('copy', CONTENT), '3,3,3,7')
    checkRecords(cluster)
  })
}

test('P3: copies run side by side, and only one gets each name', () => {
  const { cluster } = setUp()
  const clients = [...cluster.machines, ...cluster.machines].map(
    (machine) => new SimSqlConnection(cluster, machine),
  )
  for (const [at, client] of clients.entries()) client.send(`CREATE DATABASE copy${at % 4} TEMPLATE source`)
  const failures = clients.map((client) => client.wait()).filter((answer) => answer !== 'CREATE DATABASE')
  assert.deepEqual(failures, ['ERROR 42P04', 'ERROR 42P04'])
  checkRecords(cluster)
})

test('P3: a copy works in a sharded cluster', () => {
  const { run } = setUp(2)
  assert.equal(run('postgres', COPY), 'CREATE DATABASE')
  run('copy', 'CREATE USER TABLE own (id int PRIMARY KEY)')
  assert.equal(run('copy', "INSERT INTO own VALUES (nextval('s')) RETURNING id"), '7')
  assert.equal(run('copy', CONTENT), '3,3,3,8')
})

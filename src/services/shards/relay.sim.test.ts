/** Tests of the relay in a cluster with shards. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { groupOfOwner, META_GROUP } from '../../protocol/shards.ts'
import { catalogOf } from '../../testing/engine/sharded-engines.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { readScript } from '../../testing/postgres/scripts.ts'
import { clientOf } from '../../testing/queries/cluster-client.ts'

const SHARD = groupOfOwner('root', 2)

function enginesOf({ node }: Machine) {
  return must(node, 'node').engines
}

function assertSameCatalog(cluster: SmallCluster, message = ''): void {
  const engines = cluster.machines.flatMap(enginesOf)
  cluster.until('every replica has the last record and all reports', () => {
    const last = Math.max(1, ...engines.map(({ sharding }) => sharding.version))
    return engines.every(({ sharding }) => sharding.reportedByAll.version === last)
  })
  const [first, ...others] = engines.map((engine) => catalogOf({ engine }))
  for (const other of others) assert.deepEqual(other, first, message)
}

function withTopic(): SmallCluster {
  const cluster = new SmallCluster({ params: { shards: 2 } })
  const answer = clientOf(
    cluster,
  ).request(`CREATE USER TABLE notes (id BIGINT PRIMARY KEY, body TEXT); CREATE TOPIC events;
    ALTER TOPIC events ADD SOURCE notes ON INSERT WITH (payload = 'full')`)
  assert.match(answer, /^OK/)
  assertSameCatalog(cluster)
  return cluster
}

/** The ids of the rows whose messages the topic has. */
function consumed(cluster: SmallCluster, at = 0): number[] {
  const answer = clientOf(cluster, 'root', at).request('CONSUME FROM events FROM EARLIEST LIMIT 1000')
  assert.doesNotMatch(answer, /^ERROR/)
  return [...answer.matchAll(/"id":"?(\d+)/g)].map(([, id]) => Number(id))
}

test('M6, M7: an idle cluster gives its shards record 1, and later records follow across a restart', () => {
  const cluster = new SmallCluster({ params: { shards: 2 } })
  assertSameCatalog(cluster)
  assert.equal(enginesOf(cluster.leader)[SHARD]?.engineLevel, ENGINE_LEVEL)
  for (const text of [
    "CREATE STORAGE cold PATH 'cold'; CREATE STORAGE other PATH 'other'",
    "CREATE USER TABLE notes (id BIGINT PRIMARY KEY) WITH (STORAGE_ID = 'cold'); DROP STORAGE other",
  ]) {
    assert.match(clientOf(cluster).request(text), /^OK/)
    for (const machine of cluster.machines) machine.kill()
    cluster.startAll()
    assertSameCatalog(cluster)
  }
  assert.equal(clientOf(cluster).request('INSERT INTO notes VALUES (1), (2)'), 'OK 2')
  const { sharding } = must(enginesOf(cluster.leader)[META_GROUP], 'engine')
  assert.equal(sharding.reportOf(SHARD).configuration.voters.length, 3)
})

for (const name of ['enums', 'foreign-keys-migrations', 'migrations', 'names', 'sequences', 'views']) {
  test(`M7, M8: a shard has the meta group's catalog after every statement of ${name}.sql`, () => {
    const cluster = new SmallCluster({ names: ['n1'], params: { shards: 1 } })
    const root = clientOf(cluster)
    const { tables, sharding } = must(enginesOf(root.machine)[META_GROUP], 'engine')
    for (const { text } of readScript(`${name}.sql`)) {
      const { definitions } = tables
      root.query(text)
      if (tables.definitions !== definitions) assertSameCatalog(cluster, text)
    }
    assert.ok(sharding.version > 10)
  })
}

test('M13: a write answers, with its own rows, when its messages can be consumed', () => {
  const cluster = withTopic()
  const sinceMs = cluster.world.nowMs
  const answers = [1, 2, 3].map((id) =>
    clientOf(cluster).start(`INSERT INTO notes VALUES (${id}, repeat('x', 5000)) RETURNING id`),
  )
  assert.deepEqual(
    answers.map((answer) => answer()),
    ['1', '2', '3'],
  )
  const engines = enginesOf(clientOf(cluster).machine)
  assert.equal(engines[META_GROUP]?.sharding.reportOf(SHARD).delivered, 3)
  assert.ok(cluster.world.nowMs - sinceMs < limits.deliveryWaitMs / 2)
  assert.deepEqual(consumed(cluster).sort(), [1, 2, 3])
  cluster.until('the outbox is trimmed', () => engines[SHARD]?.sharding.outbox.bytes === 0)
})

test('M13: without a meta quorum a write answers after a second, and its message survives a crash', () => {
  const cluster = withTopic()
  for (const { deafGroups } of cluster.machines) deafGroups.add(META_GROUP)
  const sinceMs = cluster.world.nowMs
  assert.equal(clientOf(cluster).request('INSERT INTO notes (id) VALUES (7) RETURNING id'), '7')
  assert.equal(Math.round((cluster.world.nowMs - sinceMs) / limits.deliveryWaitMs), 1)
  for (const machine of cluster.machines) {
    machine.crash()
    machine.deafGroups.clear()
  }
  cluster.startAll()
  clientOf(cluster).request('INSERT INTO notes (id) VALUES (8)')
  assert.deepEqual(consumed(cluster), [7, 8])
})

test("M7: followers relay for a shard's leader that is cut off from the meta group", () => {
  const cluster = withTopic()
  const leader = cluster.leaderOf(SHARD)
  const at = cluster.machines.findIndex((machine) => machine !== leader)
  leader.deafGroups.add(META_GROUP)
  cluster.pass(3_000)
  const root = clientOf(cluster, 'root', at)
  assert.equal(root.request('INSERT INTO notes (id) VALUES (1)'), 'OK 1')
  assert.deepEqual(consumed(cluster, at), [1])
  assert.equal(cluster.leaderOf(SHARD), leader)
  assert.match(root.request('ALTER TABLE notes ADD COLUMN rank INT'), /^OK/)
  assert.equal(root.request('INSERT INTO notes (id, rank) VALUES (2, 2)'), 'OK 1')
  leader.deafGroups.clear()
  assertSameCatalog(cluster)
  assert.deepEqual(consumed(cluster), [1, 2])
})

test("M7: the largest schema fits into one record, and its limit counts every group's copy", () => {
  const cluster = new SmallCluster({ names: ['n1'], params: { shards: 1 } })
  const create = (name: string, share: number): string =>
    clientOf(cluster).request(
      `CREATE USER TABLE ${name} (id INT PRIMARY KEY, a TEXT DEFAULT REPEAT('x', ${Math.floor(share * limits.sqlSchemaBytes)}))`,
    )
  assert.match(create('a', 0.49), /^OK/)
  assertSameCatalog(cluster)
  assert.match(create('b', 0.02), /^ERROR 54000 too many bytes .* each of the 2 Raft groups/)
})

test("M16: the ids of a gateway's reserved block are those of its group", () => {
  const root = clientOf(new SmallCluster({ names: ['n1'], params: { shards: 2 } }))
  const ids = root.request('SELECT SNOWFLAKE_ID() AS a, SNOWFLAKE_ID() AS b').split('|')
  assert.deepEqual(
    [...new Set(ids)].map((id) => Number(id) % 3),
    [META_GROUP, META_GROUP],
  )
})

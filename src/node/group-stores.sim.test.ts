/** Tests of the storage of shards on simulated nodes: the life of a replica (M25) and the size of the log (M3). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { groupOfOwner } from '../protocol/shards.ts'
import { removeTree } from '../storage/remove-tree.ts'
import { LITTLE_LOG } from '../testing/node-sim/backup-schedule-fixture.ts'
import { DATA_DIRECTORY, type Machine } from '../testing/node-sim/machine.ts'
import { runOn } from '../testing/node-sim/restore-helpers.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { askSql, runSql } from '../testing/node-sim/sql-client.ts'
import { inspectNode, type NodeReport } from './inspect/node-inspection.ts'
import type { NodeStorage } from './node-storage.ts'

const params = { ...LITTLE_LOG, shards: 2 }
const SHARD = groupOfOwner('root', params.shards)
const TABLE = 'CREATE NAMESPACE app; CREATE USER TABLE app.t (id INT PRIMARY KEY, text TEXT)'
const insert = (id: number): string => `INSERT INTO app.t VALUES (${id}, '${'x'.repeat(3_000)}')`
const storageOf = ({ node }: Machine): NodeStorage => must(node, 'node').storage

function inspect({ sim: { disk } }: Machine): NodeReport {
  const work = inspectNode(
    Object.assign(disk.jobDisk(), { list: (folder: string) => disk.folders.list(folder) }),
    DATA_DIRECTORY,
  )
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

test('M25: a node that loses power while its shards are created starts again', () => {
  for (let events = 30, isCreated = false; !isCreated; events += 2) {
    const before = ([machine]: readonly Machine[]): void => {
      machine?.start()
      for (let i = 0; i < events; i++) machine?.sim.world.step()
      isCreated = machine?.node?.groups.shards.length === 2
      machine?.crash()
    }
    assert.equal(
      storageOf(new SmallCluster({ names: ['n1'], params, before, seed: events }).leader).log.groupCount,
      3,
    )
  }
})

for (const [lost, named] of [
  [`shards/${SHARD}/store/manifest`, `shards/${SHARD}/store/manifest`],
  [`shards/${3 - SHARD}`, `shards/${3 - SHARD}/store`],
  ['shards', 'shards/1/store'],
] as const) {
  test(`M25: startup and inspection report the loss of ${lost}`, () => {
    const cluster = new SmallCluster({ names: ['n1'], params })
    const machine = cluster.leader
    runSql(cluster, machine, TABLE)
    for (let id = 0; id < 10; id++) runSql(cluster, machine, insert(id))
    cluster.pass(500)
    machine.kill()
    const { shards, findings } = inspect(machine)
    assert.deepEqual([shards.map(({ group }) => group), findings.list], [[1, 2], []])
    runOn<void>(machine, ({ disk }, done) => removeTree(disk, `${DATA_DIRECTORY}/${lost}`, done))
    assert.throws(() => cluster.startAll(), new RegExp(`missing: ${DATA_DIRECTORY}/${named}:`))
    assert.equal(inspect(machine).findings.list[0]?.file, named)
  })
}

test('M3: the log stays bounded while one shard is idle and another has no quorum', (t) => {
  const cluster = new SmallCluster({ params: { ...params, trailingLogBytes: 24_000 } })
  runSql(cluster, cluster.leader, `${TABLE}; ${insert(1)}`)
  for (const { node } of cluster.machines)
    t.mock.method(must(node?.groups.all[SHARD], 'shard'), 'onFrame', () => {})
  // This entry cannot be committed, so no flush can free its segment.
  askSql(cluster.leaderOf(SHARD), insert(2), () => {})
  // That is about a hundred segments.
  for (let i = 0; i < 300; i++) {
    cluster.run(cluster.leader, ['set', 'key', 'x'.repeat(3_500)])
    cluster.pass(20)
    for (const machine of cluster.machines) assert.ok(storageOf(machine).log.status().segments < 25)
  }
  for (const machine of cluster.machines) {
    assert.ok(storageOf(machine).log.status().relocations > 0)
    machine.crash()
  }
  cluster.startAll()
  assert.deepEqual(runSql(cluster, cluster.leader, 'SELECT min(id) FROM app.t'), [[1]])
})

test('M3: a damaged entry of an idle shard does not keep every later segment in use', () => {
  const cluster = new SmallCluster({
    names: ['n1'],
    params: { ...params, trailingLogBytes: 24_000, cacheBytes: 0 },
  })
  const machine = cluster.leader
  const { disk } = machine.sim
  runSql(cluster, machine, `${TABLE}; ${insert(1)}`)
  // These displace the first entry from the windows of recent reads.
  for (let id = 2; id <= 10; id++) runSql(cluster, machine, `INSERT INTO app.t VALUES (${id}, '')`)
  for (const path of disk.folders.paths().filter((name) => name.endsWith('.seg'))) {
    const offset = must(disk.peek(path), 'segment').indexOf('x'.repeat(100))
    if (offset >= 0) disk.flipBit(path, offset)
  }
  machine.corrupted = true
  for (let i = 0; i < 100; i++) {
    cluster.run(machine, ['set', 'key', 'y'.repeat(3_500)])
    cluster.pass(20)
  }
  assert.equal(storageOf(machine).damage.count, 1)
  assert.ok(storageOf(machine).log.status().segments < 25)
  machine.crash()
  cluster.startAll()
  assert.deepEqual(runSql(cluster, machine, 'SELECT count(*) FROM app.t'), [[10]])
})

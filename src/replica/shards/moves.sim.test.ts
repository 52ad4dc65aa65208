/** Tests of moving replicas (M24, M25). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { MISSING_FILES_MS, ParquetExport } from '../../parquet/parquet-export.ts'
import { extendedTest, sized } from '../../testing/extended.ts'
import { collectGarbage } from '../../testing/garbage.ts'
import { addressOf, type Machine } from '../../testing/node-sim/machine.ts'
import { PlacedCluster } from '../../testing/node-sim/placed-cluster.ts'
import { administer, compact, groupOn } from '../../testing/node-sim/shard-helpers.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'
import { intercept, patch } from '../../testing/patch.ts'
import { until } from '../../testing/processes/wait.ts'
import { RaftGroup } from '../raft-group.ts'
import { MOVE_STALL_MS } from './move-watchdog.ts'
import { DEPARTURE_MS } from './placement-reconciler.ts'

const KEYS = Array.from({ length: 24 }, (_, at) => `key${at}`)

/** Afterward, a new replica needs a snapshot. */
function fill(cluster: PlacedCluster, bytes = 100) {
  const random = cluster.nodes.world.random.fork('values')
  const values = KEYS.map(() => random.bytes(bytes / 2).toString('hex'))
  for (const [at, key] of KEYS.entries())
    assert.equal(cluster.runOnKey('set', key, values[at] ?? ''), '+OK\r\n')
  for (const machine of cluster.machines)
    for (const { id } of machine.node?.groups.shards ?? [])
      cluster.nodes.ask(machine, (_node, answer) => compact(machine, answer, id))
  return () =>
    assert.deepEqual(
      KEYS.map((key) => cluster.runOnKey('get', key).split('\r\n')[1]),
      values,
    )
}

function storedShards({ sim }: Machine): number[] {
  const shards = sim.disk.folders.paths().flatMap((path) => /\/shards\/(\d+)/.exec(path)?.[1] ?? [])
  return [...new Set(shards)].map(Number).sort()
}

const counts = (cluster: PlacedCluster) => cluster.machines.map((machine) => storedShards(machine).length)
const metaVoters = ({ placement }: PlacedCluster) =>
  placement.nodes.filter(({ isMetaVoter }) => isMetaVoter).length

extendedTest('M24: a cluster grows to six nodes, survives the loss of a domain, and shrinks to three', () => {
  const cluster = new PlacedCluster(6)
  const check = fill(cluster)
  cluster.add('a2')
  assert.equal(metaVoters(cluster), 3)
  for (const name of ['b2', 'c2']) cluster.add(name)
  cluster.settle()
  assert.deepEqual([counts(cluster), metaVoters(cluster)], [[3, 3, 3, 3, 3, 3], 5])
  for (const nodes of cluster.layout) assert.match(nodes, /^a\d b\d c\d$/)
  cluster.await(
    'each node leads a shard',
    () => new Set(cluster.placement.shards.map(({ leader }) => leader)).size === 6,
  )
  for (const name of ['a1', 'a2']) cluster.named(name).crash()
  check()
  cluster.nodes.startAll()
  for (const name of ['a2', 'b1', 'c2']) cluster.remove(name)
  cluster.settle()
  assert.deepEqual([new Set(cluster.layout), metaVoters(cluster)], [new Set(['a1 b2 c1']), 3])
  check()
})

test('M24: the number of replicas can shrink and grow, and they stay spread over the domains', () => {
  const cluster = new PlacedCluster(3, { names: ['a1', 'a2', 'a3', 'b1', 'b2', 'b3'] })
  cluster.request({ kind: 'setPlacement', settings: { replicas: 2 } })
  cluster.settle()
  const check = fill(cluster)
  assert.deepEqual([counts(cluster), metaVoters(cluster)], [[1, 1, 1, 1, 1, 1], 5])
  for (const nodes of cluster.layout) assert.match(nodes, /^a\d b\d$/)
  cluster.request({ kind: 'setPlacement', settings: { replicas: 4 } })
  cluster.settle()
  for (const nodes of cluster.layout) assert.match(nodes, /^a\d a\d b\d b\d$/)
  check()
})

test('M24: a permanent learner can be replaced by an empty node of its name', () => {
  const cluster = new PlacedCluster(2)
  const check = fill(cluster)
  const a2 = cluster.add('a2')
  cluster.settle()
  a2.wipe()
  a2.start()
  cluster.request({ kind: 'replaceNode', old: 'a2', name: 'a2', peerAddress: addressOf('a2') })
  cluster.settle()
  assert.deepEqual([counts(cluster), cluster.placement.nodes.length], [[1, 2, 2, 1], 4])
  check()
})

test('M24: moves can be paused, are throttled, and show their progress', () => {
  const cluster = new PlacedCluster(2)
  fill(cluster, 40_000)
  cluster.request({ kind: 'setPlacement', settings: { isPaused: true, moveRate: 30_000 } })
  cluster.add('a2')
  cluster.nodes.pass(5_000)
  assert.deepEqual(counts(cluster), [2, 2, 2, 0])
  cluster.request({ kind: 'setPlacement', settings: { isPaused: false } })
  cluster.nodes.pass(5_000)
  const [move] = cluster.placement.shards.flatMap(({ move }) => move ?? [])
  assert.deepEqual([move?.from, move?.to, move?.isSwapped], ['a1', 'a2', false])
  assert.ok(move && move.copiedBytes > 0 && move.copiedBytes < move.totalBytes, JSON.stringify(move))
  cluster.settle()
  assert.deepEqual(counts(cluster), [1, 2, 2, 1])
})

test('M24: a new replica starts from a fresh snapshot, even if the leader has its whole log', () => {
  const cluster = new PlacedCluster(1, { names: ['a1'], params: { trailingLogBytes: 64 * 1024 * 1024 } })
  for (let count = 0; count < 50; count++) cluster.runOnKey('incr', 'counter')
  const b1 = cluster.add('b1')
  cluster.settle()
  const replayed = must(groupOn(b1, 1).replica, 'replica').applier.commandsApplied
  assert.ok(replayed < 20, `${replayed} commands were replayed`)
})

extendedTest('M24: a move without progress is reverted, and its node deletes the partial copy', () => {
  const cluster = new PlacedCluster(2)
  const a2 = cluster.add('a2', ({ deafGroups }) => deafGroups.add(1).add(2))
  cluster.await('the new replica', () => a2.node?.groups.shards.length === 1)
  cluster.request({ kind: 'setPlacement', settings: { isPaused: true } })
  const sinceMs = cluster.nodes.world.nowMs
  cluster.await('its deletion', () => a2.node?.groups.shards.length === 0, MOVE_STALL_MS + 10_000)
  assert.ok(cluster.nodes.world.nowMs - sinceMs > MOVE_STALL_MS - 2_000)
  cluster.settle()
  assert.deepEqual([cluster.layout, storedShards(a2)], [['a1 b1 c1', 'a1 b1 c1'], []])
})

for (const [root, kept] of [
  ['/data/storage', 0],
  ['/shared', 2],
] as const) {
  test(`M24: the only replica leaves after its exported files are copied, and ${kept} of them stay in ${root}`, (t) => {
    const cluster = new PlacedCluster(1, { names: ['a1'], params: { replicas: 1 } })
    const filesOn = ({ sim }: Machine) =>
      sim.disk.folders.paths().filter((path) => /\.(parquet|zip)$/.test(path))
    const a1 = cluster.named('a1')
    a1.kill()
    a1.storageRoot = root
    cluster.nodes.startAll()
    runSql(cluster.nodes, a1, 'CREATE NAMESPACE app; CREATE USER TABLE t (id INT PRIMARY KEY)')
    runSql(cluster.nodes, a1, 'INSERT INTO t VALUES (1); STORAGE FLUSH TABLE t; EXPORT USER DATA')
    cluster.await('the files', () => filesOn(a1).length === 2)
    const b1 = cluster.add('b1')
    const resume = patch(ParquetExport.prototype, 'receive', () => () => {})
    t.after(resume)
    b1.ask({ kind: 'removeNode', name: 'a1' }, () => {})
    cluster.nodes.pass(2 * DEPARTURE_MS)
    // The files are not lost just because their node is away.
    if (kept === 0) a1.sim.pauseFor(MISSING_FILES_MS)
    else a1.kill()
    cluster.nodes.pass(MISSING_FILES_MS)
    a1.start()
    cluster.nodes.pass(DEPARTURE_MS)
    assert.equal(groupOn(b1, 1).isVoter, false)
    resume()
    cluster.await('the deletion', () => storedShards(a1).length === 0)
    assert.deepEqual([filesOn(a1).length, filesOn(b1).length], [kept, 2])
  })
}

test('M25: a replica that is stopped answers its pending admin requests', () => {
  const { nodes, machines } = new PlacedCluster(1)
  const answers: (string | null)[] = []
  for (const machine of machines) {
    nodes.ask(machine, (_node, done) => {
      const shard = groupOn(machine, 1)
      shard.admin({ kind: 'transferLeader', to: null }, (error) => answers.push(error))
      shard.stop()
      done(true)
    })
  }
  assert.equal(answers.filter(Boolean).length, 3)
})

/** Uses the only shard on a1, and returns a function that moves it away. */
function usedReplica() {
  const cluster = new PlacedCluster(1, { names: ['a1'], params: { replicas: 1 } })
  const a1 = cluster.named('a1')
  fill(cluster)
  runSql(cluster.nodes, a1, 'CREATE NAMESPACE app; CREATE USER TABLE t (id INT PRIMARY KEY)')
  runSql(cluster.nodes, a1, 'INSERT INTO t VALUES (1); SELECT * FROM t; STORAGE FLUSH TABLE t')
  runSql(cluster.nodes, a1, 'BEGIN; DELETE FROM t WHERE id > 0; COMMIT')
  cluster.add('b1')
  const move = (): void => {
    a1.ask({ kind: 'removeNode', name: 'a1' }, () => {})
    cluster.await('the deletion', () => storedShards(a1).length === 0)
  }
  return { node: must(a1.node, 'node'), move }
}

test('M25: nothing keeps a deleted replica in memory', async () => {
  const { node, move } = usedReplica()
  const refs = [node.stores, node.engines, node.exports].map((all) => new WeakRef(must(all[1], 'part')))
  move()
  // The optimizing compiler may hold one of its functions for a while.
  await until('its collection', () => {
    collectGarbage()
    return refs.every((ref) => ref.deref() === undefined)
  })
  assert.deepEqual(node.groups.shards, [])
})

test("M25: a node's counters keep the work of a deleted replica, and its gauges lose the data", () => {
  const { node, move } = usedReplica()
  const counters = () => {
    const { jobs, stages } = node.measurements()
    const jobCommands = jobs.reduce((sum, { commands }) => sum + commands, 0)
    return [node.status().counters.commands_applied ?? 0, stages.applied?.count ?? 0, jobCommands]
  }
  let before: number[] = []
  const undo = intercept(RaftGroup.prototype, 'stop', ({ original }) => {
    undo()
    before = counters()
    original()
  })
  move()
  assert.ok(
    counters().every((value, at) => value >= must(before[at], 'counter')),
    `${before}, then ${counters()}`,
  )
  assert.equal(node.status().counters.table_bytes, node.stores[0]?.status().tableBytes)
})

test('M24: a dead node can be removed while the drain of another waits for it', () => {
  const cluster = new PlacedCluster(2)
  const a2 = cluster.add('a2')
  cluster.settle()
  cluster.request({ kind: 'transferLeader', to: 'b1' })
  a2.wipe()
  cluster.nodes.pass(1_000)
  const b1 = cluster.named('b1')
  b1.ask({ kind: 'removeNode', name: 'a1' }, () => {})
  cluster.nodes.pass(1_000)
  assert.equal(administer(cluster.nodes, b1, { kind: 'removeNode', name: 'a2' }), null)
  cluster.settle()
  assert.deepEqual(cluster.layout, ['b1 c1', 'b1 c1'])
})

test('M24: a node is not replaced under its name while a request to remove that name waits', () => {
  const cluster = new PlacedCluster(1)
  const [b1, c1] = [cluster.named('b1'), cluster.named('c1')]
  cluster.add('c2', ({ deafGroups }) => deafGroups.add(1))
  cluster.request({ kind: 'transferLeader', to: 'b1' })
  c1.wipe()
  b1.ask({ kind: 'removeNode', name: 'c1' }, () => {})
  c1.start()
  cluster.nodes.pass(1_000)
  const replacement = { kind: 'replaceNode', old: 'c1', name: 'c1', peerAddress: addressOf('c1') } as const
  assert.match(`${administer(cluster.nodes, b1, replacement)}`, /another membership change is in progress/)
})

test("M24: a drained node stays while the meta group's quorum needs it", () => {
  const cluster = new PlacedCluster(1, { params: { replicas: 1 } })
  cluster.settle()
  const holder = cluster.named(`${cluster.layout}`)
  const [drained, dead] = cluster.machines.filter((machine) => machine !== holder) as [Machine, Machine]
  cluster.request({ kind: 'transferLeader', to: holder.name })
  const answers: (string | null)[] = []
  holder.ask({ kind: 'removeNode', name: drained.name }, (error) => answers.push(error))
  // A voter that is dead before the drain begins would have it refused.
  cluster.nodes.until('the drain', () => groupOn(holder, 0).state.sharding.placement.leaving.length > 0)
  dead.kill()
  cluster.await('the answer', () => answers.length > 0)
  assert.match(`${answers}`, new RegExp(`start or remove ${dead.name} first`))
  cluster.remove(dead.name)
  cluster.await('both removals', () => holder.node?.group.cluster.members.length === 1)
})

test('M24: a move for balance whose target has died does not delay a repair', () => {
  const cluster = new PlacedCluster(2)
  const a2 = cluster.add('a2', ({ deafGroups }) => deafGroups.add(1).add(2))
  cluster.await('the new replica', () => a2.node?.groups.shards.length === 1)
  a2.kill()
  const c1 = cluster.named('c1')
  c1.wipe()
  c1.start()
  cluster.request({ kind: 'replaceNode', old: 'c1', name: 'c1', peerAddress: addressOf('c1') })
  assert.deepEqual(storedShards(c1), [1, 2])
})

const copyOn = (cluster: PlacedCluster) => cluster.named('a2').node?.groups.shards[0]?.replica
const records = (cluster: PlacedCluster, name: string) => [
  ...(cluster.named(name).node?.storage.log.replicas().values() ?? []),
]
const onB1 = (cluster: PlacedCluster) =>
  cluster.named('b1').node?.groups.shards.map(({ replica }) => must(replica, 'replica').core.confState) ?? []

/** In the move of one replica from a1 to a2. */
const STAGES: Record<string, (cluster: PlacedCluster) => boolean | undefined> = {
  planned: ({ machines }) =>
    machines.some(({ node }) => node?.group.placement.shards.some(({ move }) => move)),
  recorded: (cluster) => records(cluster, 'a2').length > 0,
  'added as a learner': (cluster) => onB1(cluster).some(({ learners }) => learners.length > 0),
  'being copied': (cluster) => (copyOn(cluster)?.installer.receiver.bytesReceived ?? 0) > 0,
  'being installed': (cluster) => copyOn(cluster)?.installer.isInstalling,
  'in a joint configuration': (cluster) =>
    onB1(cluster).some(({ votersOutgoing }) => votersOutgoing.length > 0),
  departing: (cluster) =>
    [1, 2].some((shard) => cluster.named('a1').node?.shardMap.localState(shard) === 'departing'),
  removed: (cluster) =>
    cluster.named('b1').node?.groups.shards.some(({ replica }) => replica?.configuration.removed.length),
  stopped: (cluster) => cluster.named('a1').node?.groups.shards.length === 1,
  'marked as deleted': (cluster) => records(cluster, 'a1').some(({ isDeleted }) => isDeleted),
}

const TESTED_STAGES = sized(['being installed', 'in a joint configuration'], Object.keys(STAGES))

for (const [stage, isReached] of Object.entries(STAGES).filter(([name]) => TESTED_STAGES.includes(name))) {
  test(`M25: a move survives a power loss of either end, or of all nodes, when the replica is ${stage}`, () => {
    for (const [seed, victims] of [/a1/, /a2/, /./].entries()) {
      const cluster = new PlacedCluster(2, { seed })
      const check = fill(cluster)
      cluster.request({ kind: 'setPlacement', settings: { isPaused: true } })
      cluster.add('a2')
      cluster.nodes.leader.ask({ kind: 'setPlacement', settings: { isPaused: false } }, () => {})
      cluster.nodes.until(stage, () => isReached(cluster) === true)
      for (const machine of cluster.machines) if (victims.test(machine.name)) machine.crash()
      cluster.nodes.startAll()
      cluster.settle()
      // The second start replays the old placements.
      for (const machine of cluster.machines) machine.crash()
      cluster.nodes.startAll()
      assert.deepEqual(counts(cluster), [1, 2, 2, 1])
      cluster.named('b1').crash()
      check()
    }
  })
}

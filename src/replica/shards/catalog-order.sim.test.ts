/** Tests of the order between a node's meta replica and its shards, while one of them receives no frames. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Consistency } from '../../api/execute.ts'
import { emptyRecordCommand } from '../../engine/shards/commands.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { command } from '../../testing/node-sim/commands.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import {
  administer,
  appendRecord,
  compact,
  groupOn,
  shardLeaders,
} from '../../testing/node-sim/shard-helpers.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { pick } from '../../testing/random-choice.ts'

/** n1 leads the meta group, and n2 the shard. */
function start(seed = 11) {
  const cluster = new SmallCluster({ seed, params: { shards: 1 } })
  const [n1, n2, n3] = cluster.machines as [Machine, Machine, Machine]
  administer(cluster, n1, { kind: 'transferLeader', to: 'n1' })
  cluster.pass(500)
  return { cluster, n1, n2, n3 }
}

function versionOn(machine: Machine, group: number): number {
  return groupOn(machine, group).state.sharding.version
}

function read(cluster: SmallCluster, machine: Machine, consistency: Consistency): string {
  return cluster.ask<string>(machine, (node, answer) =>
    groupOn(machine, 1).readBarrier({ ...optionsOf(machine, node, 500), consistency }, (error) =>
      answer(error ?? 'ok'),
    ),
  )
}

/** Sends a command through the shard's log. Its own reply does not matter. */
function write(cluster: SmallCluster, machine: Machine, bytes = 1): string {
  return cluster.ask<string>(machine, (node, answer) =>
    groupOn(machine, 1).execute(
      command('set', 'k', 'v'.repeat(bytes)),
      optionsOf(machine, node),
      ({ error }) => answer(error ?? 'ok'),
    ),
  )
}

test('M10: a replica waits for its meta replica, and after a second gives up leading and all but stale reads', () => {
  const { cluster, n1, n2 } = start()
  n2.deafGroups.add(0)
  const record = appendRecord(cluster, n1)
  assert.equal(write(cluster, n1), 'ok')
  assert.deepEqual([versionOn(n1, 1), versionOn(n2, 1), shardLeaders(n1)], [record, record - 1, 'n2'])
  cluster.pass(1_500)
  assert.match(shardLeaders(n1), /n[13]/)
  assert.deepEqual(
    [write(cluster, n2), read(cluster, n2, 'linearizable'), read(cluster, n2, 'stale')],
    ['BEHIND', 'BEHIND', 'ok'],
  )
  const { term } = groupOn(n1, 1).position()
  cluster.pass(11_000)
  assert.equal(groupOn(n1, 1).position().term, term)
  n2.deafGroups.clear()
  cluster.until('the record is applied', () => versionOn(n2, 1) === record)
  assert.equal(write(cluster, n2), 'ok')
})

test('M10: shards serve without a quorum in the meta group', () => {
  const { cluster, n3 } = start()
  for (const { deafGroups } of cluster.machines) deafGroups.add(0)
  cluster.pass(2_000)
  assert.deepEqual(
    [n3.node?.position().leader, write(cluster, n3), read(cluster, n3, 'linearizable')],
    ['', 'ok', 'ok'],
  )
})

test('M10: a gateway holds commands in order until its shard has its catalog, or until their deadline', () => {
  const { cluster, n3 } = start()
  const shard = groupOn(n3, 1)
  n3.deafGroups.add(1)
  appendRecord(cluster, n3)
  const answers: string[] = []
  const isPending = cluster.ask<boolean>(n3, (node, answer) => {
    const note =
      (name: string) =>
      ({ error }: { error: string | null }) =>
        answers.push(`${name} ${error ?? 'ok'}`)
    const set = command('set', 'k', 'v')
    const options = optionsOf(n3, node)
    shard.execute(set, options, note('first'))
    shard.submit({ code: set.spec.code, args: set.args }, note('second'))
    shard.execute(set, optionsOf(n3, node, 100), note('hasty'))
    shard.execute(set, optionsOf(n3, node), note('third'))
    answer(shard.hasPendingWrite(options.session) && !node.group.hasPendingWrite(options.session))
  })
  assert.ok(isPending)
  assert.deepEqual([read(cluster, n3, 'stale'), read(cluster, n3, 'linearizable')], ['ok', 'BEHIND'])
  n3.deafGroups.clear()
  cluster.until('all are answered', () => answers.length === 4)
  assert.deepEqual(answers, ['hasty BEHIND', 'first ok', 'second ok', 'third ok'])
})

test('M10: a snapshot is installed only when the meta replica has its catalog, also across a crash', () => {
  const { cluster, n1, n2, n3 } = start()
  n3.kill()
  const record = appendRecord(cluster, n1)
  write(cluster, n1)
  cluster.ask(n2, (_node, answer) => compact(n2, answer))
  n3.deafGroups.add(0)
  const count = (event: string): number =>
    cluster.notes.filter((note) => note.includes(event) && note.includes('"shard":1')).length
  for (const transfers of [1, 2]) {
    n3.crash()
    n3.start()
    cluster.pass(3_000)
    assert.deepEqual([count('snapshot_receiving'), count('snapshot_installed')], [transfers, 0])
    assert.equal(groupOn(n2, 1).replica?.leaderSide.sender.lowestIndex(), Number.POSITIVE_INFINITY)
  }
  n3.deafGroups.clear()
  cluster.startAll()
  assert.deepEqual([versionOn(n3, 1), count('snapshot_installed')], [record, 1])
})

test('M10: a shard that a restart has put ahead serves nothing until the meta replica has replayed as far', () => {
  const { cluster, n1, n2, n3 } = start()
  // No later entry, such as the shard's report, may make the commit index of the meta group durable on n3.
  n2.deafGroups.add(1)
  const record = appendRecord(cluster, n1)
  cluster.until('the meta replica has it', () => versionOn(n3, 0) === record)
  n3.deafGroups.add(0)
  n2.deafGroups.clear()
  cluster.until('the shard has it', () => versionOn(n3, 1) === record)
  cluster.ask(n3, (_node, answer) => compact(n3, answer))
  n3.crash()
  n3.start()
  cluster.until('it has started', () => n3.isUp)
  const { appliedIndex } = groupOn(n3, 1).cluster
  write(cluster, n1)
  const answer = read(cluster, n3, 'stale')
  assert.deepEqual([versionOn(n3, 0), versionOn(n3, 1), answer], [record - 1, record, 'BEHIND'])
  assert.equal(groupOn(n3, 1).cluster.appliedIndex, appliedIndex)
  n3.deafGroups.clear()
  cluster.startAll()
  assert.equal(read(cluster, n3, 'stale'), 'ok')
})

test('M10: a waiting replica accepts only a limited amount of entries', (t) => {
  const { waitingEntryBytes } = limits
  t.after(() => Object.assign(limits, { waitingEntryBytes }))
  Object.assign(limits, { waitingEntryBytes: 10_000 })
  const { cluster, n1, n3 } = start()
  n3.deafGroups.add(0)
  appendRecord(cluster, n1)
  for (let i = 0; i < 40; i++) assert.equal(write(cluster, n1, 1_000), 'ok')
  const bytes = must(n3.node, 'node').storage.log.bytesSince(1, groupOn(n3, 1).cluster.appliedIndex + 1)
  assert.ok(bytes >= 10_000 && bytes < 13_000, `${bytes}`)
  n3.deafGroups.clear()
  const { appliedIndex } = groupOn(n1, 1).cluster
  cluster.until('it has caught up', () => groupOn(n3, 1).cluster.appliedIndex >= appliedIndex)
})

for (let seed = 1; seed <= 2; seed++) {
  test(`M10: no shard advances or serves ahead of its meta replica while machines crash (seed ${seed})`, () => {
    const { cluster, n1 } = start(seed)
    const random = cluster.world.random.fork('faults')
    const checkOrder = (machine: Machine): void => assert.ok(versionOn(machine, 1) <= versionOn(machine, 0))
    const watched = new WeakSet<object>()
    const watch = (machine: Machine): void => {
      const { node } = machine
      if (node === null || watched.has(node)) return
      watched.add(node)
      const shard = groupOn(machine, 1)
      shard.state.sharding.onChange(() => checkOrder(machine))
      shard.readBarrier(
        { ...optionsOf(machine, node), consistency: 'stale' },
        (error) => error ?? checkOrder(machine),
      )
    }
    for (let round = 0; round < 120; round++) {
      const machine = pick(random, cluster.machines)
      const group = random.below(2)
      if (random.below(8) === 0) machine.crash()
      // One machine at a time falls behind in both groups, and then hears one of them first.
      if (round % 20 === 0) for (const id of [0, 1]) machine.deafGroups.add(id)
      for (const { deafGroups } of cluster.machines) {
        if (round % 20 === 8) deafGroups.delete(group)
        if (round % 20 === 16) deafGroups.clear()
      }
      machine.start()
      cluster.until('it has started', () => machine.isUp)
      machine.sim.process.schedule(0, 'work', () => {
        watch(machine)
        groupOn(machine, 0).submit(emptyRecordCommand(), () => {})
        compact(machine, () => {})
      })
      cluster.pass(random.below(200))
    }
    for (const { deafGroups } of cluster.machines) deafGroups.clear()
    cluster.pass(2_000)
    const record = appendRecord(cluster, n1)
    cluster.until('all have the last record', () =>
      cluster.machines.every((one) => versionOn(one, 1) >= record),
    )
  })
}

/** Tests of M21 on nodes that lack or lose a shard. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { RaftGroup } from '../replica/raft-group.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import { BackupScheduleFixture, EVERY_MS } from '../testing/node-sim/backup-schedule-fixture.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'

const REFUSAL = /does not serve shard \d, and backups require a node that has every shard/

/** Leaves each of the three nodes with one of the three shards. */
function spread(cluster: SmallCluster): void {
  cluster.leader.ask({ kind: 'setPlacement', settings: { replicas: 1 } }, () => {})
  const isSpread = () => cluster.machines.every(({ node }) => node?.groups.shards.length === 1)
  cluster.world.runUntil(isSpread, 'the moves', { timeoutMs: 120_000 })
}

test('M21: a backup fails if a replica is deleted before it, during its capture or during its copy', (t) => {
  const cluster = new SmallCluster({ params: { shards: 3 } })
  const { leader } = cluster
  const outcomes: (Error | BackupSource)[] = []
  const open = ({ node, sim }: Machine): void => {
    sim.process.schedule(0, 'backup', () =>
      node?.backups.open(node.group.ownReadOptions('linearizable'), (error, source) =>
        outcomes.push(error ?? source),
      ),
    )
    cluster.pass(2_000)
  }
  open(leader)
  const source = must(outcomes.pop(), 'source')
  assert.ok(!(source instanceof Error))
  const stalled = t.mock.method(must(leader.node, 'node').group, 'checkpoint', () => {})
  open(leader)
  spread(cluster)
  const [resume] = must(stalled.mock.calls[0], 'checkpoint').arguments
  leader.sim.process.schedule(0, 'resume', () =>
    RaftGroup.prototype.checkpoint.call(leader.node?.group, must(resume, 'callback')),
  )
  open(leader)
  outcomes.push(
    cluster.ask(leader, (_node, answer) => source.read('', 0, 1, (error) => answer(must(error, 'error')))),
  )
  assert.equal(outcomes.length, 3)
  for (const outcome of outcomes) assert.match(String(outcome), REFUSAL)
  assert.equal(leader.node?.backups.size, 0)
})

test('M21: the schedule writes nothing while its leader lacks a shard, and then resumes', () => {
  const it = new BackupScheduleFixture({ log: true, params: { shards: 3 } })
  const { cluster } = it
  it.pass(2_000)
  spread(cluster)
  const names = it.names()
  it.pass(2 * EVERY_MS)
  assert.deepEqual(it.names(), names)
  const metrics = () => must(cluster.leader.node, 'node').measurements().backups
  const { isFailing, logMs } = metrics()
  assert.ok(isFailing)
  cluster.leader.ask({ kind: 'setPlacement', settings: { replicas: 3 } }, () => {})
  it.pass(4 * EVERY_MS)
  assert.equal(metrics().isFailing, false)
  assert.ok(Number(metrics().logMs) > Number(logMs) + 2 * EVERY_MS)
})

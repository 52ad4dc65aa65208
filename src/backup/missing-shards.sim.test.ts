/** Tests of M21 on nodes that lack or lose a shard. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import { RaftGroup } from '../replica/raft-group.ts'
import { shardedManifestOf } from '../storage/backup/sharded-manifest.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import { BackupScheduleFixture, EVERY_MS, LITTLE_LOG } from '../testing/node-sim/backup-schedule-fixture.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { orThrow } from '../testing/or-throw.ts'
import { ReplicaCapture } from './group-capture.ts'

const REFUSAL = /shard \d moved to another node during the backup/

/** Leaves each of the three nodes with one of the three shards. */
function spread(cluster: SmallCluster): void {
  cluster.leader.ask({ kind: 'setPlacement', settings: { replicas: 1 } }, () => {})
  const isSpread = () => cluster.machines.every(({ node }) => node?.groups.shards.length === 1)
  cluster.world.runUntil(isSpread, 'the moves', { timeoutMs: 120_000 })
}

/** Reads from each group's log tail. */
function failedReads(cluster: SmallCluster, machine: Machine, source: BackupSource): Error[] {
  return must(shardedManifestOf(source), 'manifest').groups.flatMap(({ tail }) =>
    cluster.ask<Error[]>(machine, (_node, answer) =>
      source.read(tail.name, 0, 1, (error, _) => answer(error === null ? [] : [error])),
    ),
  )
}

test('M21: a backup fails if a replica is deleted during its capture or during its copy', (t) => {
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
  cluster.until('the failure', () => outcomes.length === 1)
  outcomes.push(...failedReads(cluster, leader, source))
  source.release()
  assert.equal(outcomes.length, 3)
  for (const outcome of outcomes) assert.match(String(outcome), REFUSAL)
  assert.equal(leader.node?.backups.size, 0)
})

test('M21, M26: a backup names the shard whose node dies, and the others release their files if its own dies', (t) => {
  const cluster = new SmallCluster({ params: { shards: 3 } })
  spread(cluster)
  const [gateway, lost] = [cluster.leaderOf(1), cluster.leaderOf(2)]
  const source = cluster.ask<BackupSource>(gateway, (node, answer) =>
    node.backups.open(node.group.ownReadOptions('linearizable'), orThrow(answer)),
  )
  lost.crash()
  assert.match(
    `${failedReads(cluster, gateway, source)}`,
    /^[^,]*cannot read shard 2 from another node[^,]*$/,
  )
  const release = t.mock.method(ReplicaCapture.prototype, 'release')
  gateway.crash()
  cluster.until('the release', () => release.mock.callCount() === 1)
})

test('M21: the schedule fails while a shard has no replica running, and then resumes', () => {
  const it = new BackupScheduleFixture({ log: true, params: { shards: 3 } })
  const { cluster } = it
  spread(cluster)
  cluster.follower.kill()
  it.pass(EVERY_MS + 3_000)
  const metrics = () => must(cluster.leader.node, 'node').measurements().backups
  const { isFailing, logMs } = metrics()
  assert.ok(isFailing)
  assert.equal(it.notes('Log archiving failed').length, 1)
  cluster.startAll()
  it.pass(EVERY_MS + 3_000)
  assert.equal(metrics().isFailing, false)
  assert.ok(Number(metrics().logMs) > Number(logMs) + EVERY_MS)
})

test('R9, M21: a follower retains unarchived log, but only up to the limit', (t) => {
  const it = new BackupScheduleFixture({ log: true, params: { ...LITTLE_LOG, shards: 1 } })
  const { log } = must(it.cluster.follower.node, 'node').storage
  it.pass(2_000)
  const index = log.group(0).lastIndex()
  it.write(it.cluster.leader, 100)
  assert.ok(log.group(0).firstIndex() <= index)
  const { backupLogBytes } = limits
  t.after(() => Object.assign(limits, { backupLogBytes }))
  Object.assign(limits, { backupLogBytes: 1_000 })
  it.write(it.cluster.leader, 100)
  assert.ok(log.group(0).firstIndex() > index + 100)
})

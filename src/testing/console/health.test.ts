/** Tests of how the console combines the members' views of a sharded cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { groupRows, healthOf, type PolledCluster, standingOf } from '../../console/model/cluster-view.ts'
import type { ConsoleGroupMetrics, ConsoleMetrics } from '../../console/wire.ts'

/** A cluster with a healthy meta group, whose members report these replicas of its only shard. */
function clusterWith(...replicas: readonly Partial<ConsoleGroupMetrics>[]): PolledCluster {
  const meta = { name: 'meta', leader: 'n1', term: 1, lag: 0 }
  const peers = replicas.map((_, at) => ({ name: `n${at + 1}`, isVoter: true, isUp: true }))
  const common = { quorum: true, leader: 'n1', term: 1, peers, reasons: [], slots: [] }
  const members = replicas.map((replica) => ({
    figures: { ...common, groups: [meta, { ...meta, name: 'shard1', ...replica }] },
    backups: { state: 'off', problems: [] },
  }))
  return { members } as unknown as PolledCluster
}

test('M6: a shard shows the leader of its newest term, and its largest lag', () => {
  const cluster = clusterWith({ lag: 9 }, { leader: 'n2', term: 2 }, { leader: '', term: 3 })
  assert.deepEqual(groupRows(cluster)[1], { name: 'shard1', leader: 'n2', term: 2, lag: 9 })
  assert.equal(healthOf(cluster).tone, 'good')
})

test('M6: a shard whose leader no member knows is a failure', () => {
  const { tone, title } = healthOf(clusterWith({ leader: '' }, { leader: '' }))
  assert.deepEqual([tone, title], ['bad', '1 shard without a leader'])
})

test('M24: a shard that has lost a replica is not shown as healthy', () => {
  const cluster = clusterWith({}, {}, {}, {})
  const best = cluster.members[0]?.figures as ConsoleMetrics
  const shardOn = (id: number, ...nodes: string[]) => ({
    id,
    leader: 'n1',
    replicas: nodes.map((node) => ({ node, isVoter: true })),
  })
  const shards = [shardOn(1, 'n1', 'n2', 'n3'), shardOn(2, 'n1', 'n2', 'n4'), shardOn(3, 'n1', 'n4')]
  Object.assign(best, { placement: { shards } })
  Object.assign(best.peers[3] ?? {}, { isUp: false })
  const tones = ['meta', 'shard1', 'shard2', 'shard3'].map((name) => standingOf(best, name, 'n1').tone)
  assert.deepEqual(tones, ['warn', 'good', 'warn', 'bad'])
  assert.deepEqual(healthOf(cluster).warnings, ['shard2, shard3 have lost a replica'])
})

test('M24: the health counts a shard that has few replicas, or none on a member that responds', () => {
  const healthWith = (leader: string) => {
    const cluster = clusterWith({}, {}, {})
    const placement = { shards: [{ id: 2, leader, replicas: [{ node: 'n3', isVoter: true }] }] }
    for (const { figures } of cluster.members) Object.assign(figures ?? {}, { placement })
    return healthOf(cluster).text
  }
  assert.match(healthWith('n3'), /One more node failure can stop a shard/)
  assert.match(healthWith(''), /The rows in shard2 are unavailable/)
})

test('a cluster whose members do not report the state of backups is not called healthy', () => {
  const cluster = clusterWith({}, {}, {})
  for (const member of cluster.members) Object.assign(member, { backups: undefined })
  assert.equal(healthOf(cluster).title, 'Backups unconfirmed')
})

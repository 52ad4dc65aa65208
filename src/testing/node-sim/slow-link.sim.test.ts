/**
 * Tests of snapshots over slow links: a follower gets its snapshot however slow the link is and however often it
 * breaks, and no election happens meanwhile.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'

const VALUE = 'x'.repeat(100_000)
const VALUES = 30

/** A cluster in which `behind` was down while megabytes were written, and joins again over a slow link. */
function withOneBehind(bytesPerMs: number): { cluster: SmallCluster; behind: Machine } {
  const cluster = new SmallCluster()
  const behind = cluster.follower
  behind.kill()
  const { leader } = cluster
  for (let i = 0; i < VALUES; i++) assert.match(cluster.run(leader, ['set', `k${i}`, VALUE]), /OK/)
  for (const { name } of cluster.machines) {
    if (name === behind.name) continue
    cluster.network.setLink(name, behind.name, { bytesPerMs })
    cluster.network.setLink(behind.name, name, { bytesPerMs })
  }
  behind.start()
  return { cluster, behind }
}

function receiverOf(machine: Machine) {
  return machine.node?.group.replica?.installer.receiver
}

function untilInstalled(cluster: SmallCluster, behind: Machine, timeoutMs: number): number {
  const beganMs = cluster.world.nowMs
  const isThere = (): boolean => (receiverOf(behind)?.received ?? 0) > 0
  cluster.world.runUntil(isThere, 'the snapshot is installed', { timeoutMs })
  return cluster.world.nowMs - beganMs
}

test('a snapshot arrives over a link on which a megabyte takes 10 s, and nobody is elected meanwhile', () => {
  const { cluster, behind } = withOneBehind(100)
  const term = cluster.leader.node?.status().term
  const tookMs = untilInstalled(cluster, behind, 120_000)
  // 3 MB at 100 kB/s, and little more than that.
  assert.ok(tookMs < 45_000, `${tookMs} ms`)
  assert.equal(cluster.leader.node?.status().term, term)
})

test('what came of a snapshot is kept when the link breaks again and again', () => {
  const { cluster, behind } = withOneBehind(100)
  const source = cluster.leader
  let breaks = 0
  const breakAgain = (): void => {
    if ((receiverOf(behind)?.received ?? 0) > 0) return
    breaks++
    cluster.network.resetConnections(source.name, behind.name)
    cluster.world.schedule(5_000, 'break', breakAgain)
  }
  cluster.world.schedule(5_000, 'break', breakAgain)
  const tookMs = untilInstalled(cluster, behind, 240_000)
  assert.ok(breaks > 3 && tookMs < 90_000, `${breaks} breaks, ${tookMs} ms`)
  const { bytesReceived } = must(receiverOf(behind) ?? null, 'receiver')
  const { tableBytes } = must(behind.node, 'node').storage.store.status()
  assert.ok(bytesReceived < 1.1 * tableBytes, `${bytesReceived} bytes for ${tableBytes}`)
})

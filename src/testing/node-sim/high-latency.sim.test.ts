/**
 * Tests of simulated nodes on high-latency links. With default settings the cluster bootstraps, keeps its leader,
 * serves reads and writes on any node in one round trip, and fails over quickly.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'

/** Round-trip times in milliseconds, of which a tenth is jitter. */
const ROUND_TRIPS = [10, 125, 300]

function farApart(rttMs: number): SmallCluster {
  const link = { latencyMs: rttMs * 0.45, jitterMs: rttMs * 0.05 }
  return new SmallCluster({ link })
}

/** The mean latency of running `words` repeatedly at `machine`. Every reply must match `expected`. */
function meanMs(cluster: SmallCluster, machine: Machine, words: string[], expected: RegExp): number {
  const times = 20
  let sumMs = 0
  for (let i = 0; i < times; i++) {
    const beganMs = cluster.world.nowMs
    assert.match(cluster.run(machine, words), expected)
    sumMs += cluster.world.nowMs - beganMs
    cluster.pass(7 * i)
  }
  return sumMs / times
}

for (const rttMs of ROUND_TRIPS) {
  test(`${rttMs} ms apart: reads and writes take one round trip, at the leader and elsewhere`, () => {
    const cluster = farApart(rttMs)
    const { leader, follower } = cluster
    const few = (trips: number): number => trips * rttMs * 1.15 + 10
    const latencies = {
      write: meanMs(cluster, leader, ['set', 'k', 'v'], /OK/),
      writeElsewhere: meanMs(cluster, follower, ['set', 'k', 'v'], /OK/),
      read: meanMs(cluster, leader, ['get', 'k'], /v/),
      readElsewhere: meanMs(cluster, follower, ['get', 'k'], /v/),
    }
    const text = `${rttMs}: ${JSON.stringify(latencies)}`
    if (process.env.KVORUM_SHOW !== undefined) console.log(text)
    assert.ok(latencies.write < few(1), text)
    assert.ok(latencies.writeElsewhere < few(1), text)
    assert.ok(latencies.read < few(1), text)
    assert.ok(latencies.readElsewhere < few(1), text)
  })

  test(`${rttMs} ms apart: a leader that nothing happens to stays, idle and at work`, () => {
    const cluster = farApart(rttMs)
    cluster.pass(2_000)
    const { leader } = cluster
    const term = leader.node?.status().term
    const began = cluster.notes.length
    for (let i = 0; i < 60; i++) {
      cluster.run(i % 2 === 0 ? leader : cluster.follower, ['incr', 'n'])
      cluster.pass(500)
    }
    assert.equal(cluster.leader, leader)
    assert.equal(leader.node?.status().term, term, cluster.notes.slice(began).join('\n'))
  })

  test(`${rttMs} ms apart: another leader takes over when one dies`, () => {
    const took: number[] = []
    for (let i = 0; i < 8; i++) {
      const cluster = farApart(rttMs)
      cluster.pass(1_000 + 37 * i)
      const { leader: old } = cluster
      const beganMs = cluster.world.nowMs
      old.kill()
      cluster.until('another leader', () =>
        cluster.machines.some((machine) => machine !== old && machine.node?.status().role === 'leader'),
      )
      took.push(cluster.world.nowMs - beganMs)
    }
    const text = `${rttMs}: ${took.map(Math.round).join(' ')}`
    if (process.env.KVORUM_SHOW !== undefined) console.log(text)
    assert.ok(Math.max(...took) < 3 * rttMs + 250, text)
  })
}

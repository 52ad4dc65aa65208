/** Tests of M21 and M22: restores onto more nodes than a shard has replicas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { readBackup } from '../../storage/backup/read-backup.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import { decodeManifest } from '../../storage/lsm/manifest.ts'
import { SimBackupDestination } from '../../testing/node-sim/backup-destination.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../../testing/node-sim/machine.ts'
import { PlacedCluster } from '../../testing/node-sim/placed-cluster.ts'
import { openRemotely } from '../../testing/node-sim/remote-backup.ts'
import { runOn } from '../../testing/node-sim/restore-helpers.ts'
import { WORLD_EPOCH_MS } from '../../testing/sim/clock.ts'
import { type RestoreOptions, type RestoreResult, restoreInto } from './restore.ts'

const KEYS = [...'abcdefgh']
const cluster = new PlacedCluster(2, { names: ['a1', 'b1', 'c1', 'd1'] })
const { world, network } = cluster.nodes
const destination = new SimBackupDestination(network)
for (const key of KEYS) cluster.runOnKey('set', key, '1')
const { seams, target } = destination.enter()
// This node lacks shard 1, and reads it through a tunnel.
const source = world.wait<BackupSource>((done) => openRemotely(cluster.named('d1'), seams.process, done))
const { id } = world.wait<TakenBackup>((done) => takeBackup({ source, target, clock: seams.clock }, done))

function replaceMachines(number: number): { name: string; peerAddress: string }[] {
  const names = [...'vwxy'].map((domain) => `${domain}${number}`)
  const machines = names.map((name) => cluster.nodes.machine(name, names))
  for (const old of cluster.machines.splice(0, Number.POSITIVE_INFINITY, ...machines)) old.kill()
  return names.map((name) => ({ name, peerAddress: addressOf(name) }))
}

function restore(machine: Machine, options: Partial<RestoreOptions>): RestoreResult {
  const nodes = [{ name: machine.name, folder: DATA_DIRECTORY, peerAddress: '' }]
  const fixed = {
    nodes,
    entries: null,
    untilMs: Number.POSITIVE_INFINITY,
    collectionShape: SMALL_COLLECTIONS,
  }
  const result = runOn<RestoreResult>(machine, (seams, done) =>
    readBackup(destination.targetOf(seams), id, (error, backup) =>
      error !== null ? done(error, undefined) : restoreInto({ ...fixed, backup, seams, ...options }, done),
    ),
  )
  return must(result, 'result')
}

function checkRestored(shards: number): void {
  for (let shard = 1; shard <= shards; shard++) {
    const states = cluster.machines
      .flatMap(({ sim }) => sim.disk.peek(`${DATA_DIRECTORY}/shards/${shard}/store/manifest`) ?? [])
      .map((bytes) => decodeManifest(bytes))
      .map(({ index, term, meta }) => ({ index, term, meta }))
    assert.deepEqual(states, Array(3).fill(states[0]))
  }
  cluster.nodes.startAll()
  for (const key of KEYS) assert.match(cluster.runOnKey('incr', key), /^:?2\b/)
  for (const { node } of cluster.machines)
    for (const shard of must(node, 'node').groups.shards) assert.equal(shard.cluster.voters.length, 3)
}

for (const shards of [2, 4]) {
  test(`M21, M22: each of four directories gets only its part of ${shards} shards`, () => {
    const nodes = replaceMachines(shards).map((member) => ({ ...member, folder: `/${member.name}` }))
    const home = must(cluster.machines[0], 'machine')
    assert.equal(restore(home, { nodes, shards }).keys, KEYS.length)
    for (const path of home.sim.disk.folders.paths()) {
      const [, name = '', ...rest] = path.split('/')
      cluster
        .named(name)
        .sim.disk.store([DATA_DIRECTORY, ...rest].join('/'), must(home.sim.disk.peek(path), path))
    }
    checkRestored(shards)
  })
}

test('M21: members that are restored separately form one cluster, but only with equal options', () => {
  const asMember = { members: replaceMachines(1), timeMs: WORLD_EPOCH_MS + Math.floor(world.nowMs) }
  const home = cluster.named('v1')
  const other = (ms: number) =>
    restore(home, {
      asMember: { ...asMember, timeMs: asMember.timeMs + ms },
      nodes: [{ name: 'v1', folder: '/other', peerAddress: '' }],
    })
  assert.throws(() => other(-3_600_000), /within the last hour/)
  const ids = new Set(cluster.machines.map((machine) => restore(machine, { asMember }).clusterId))
  assert.equal(ids.size, 1)
  assert.ok(!ids.has(other(1).clusterId))
  checkRestored(2)
})

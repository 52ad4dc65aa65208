/** Tests of backups from running nodes: any member gives a linearizable state, whatever it is doing. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINE_LEVEL } from '../engine/level.ts'
import { must } from '../lib/assert.ts'
import { errorCode } from '../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../protocol/entry.ts'
import { limits } from '../protocol/limits.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import { CorruptError } from '../storage/lsm/errors.ts'
import { decodeManifest, manifestSSTables } from '../storage/lsm/manifest.ts'
import { command } from '../testing/node-sim/commands.ts'
import { addressOf, LOW_SPACE_BYTES, type Machine } from '../testing/node-sim/machine.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { orThrow } from '../testing/or-throw.ts'
import { BackupContent } from '../testing/storage/backup-content.ts'

type Opened = BackupSource | Error

function tryOpen(cluster: SmallCluster, machine: Machine): Opened {
  return cluster.ask<Opened>(machine, (node, answer) =>
    node.backups.open(optionsOf(machine, node), (error, source) => answer(error ?? source)),
  )
}

function open(cluster: SmallCluster, machine: Machine): BackupSource {
  const opened = tryOpen(cluster, machine)
  if (opened instanceof Error) throw opened
  return opened
}

function read(
  cluster: SmallCluster,
  machine: Machine,
  source: BackupSource,
  table: string,
  offset = 0,
  length: number = limits.backupReadBytes,
): Buffer | Error {
  return cluster.ask<Buffer | Error>(machine, (_node, answer) =>
    source.read(table, offset, length, (error, bytes) => answer(error ?? bytes)),
  )
}

/** Copies everything in chunks of odd sizes, and releases the source. */
function contentOf(cluster: SmallCluster, machine: Machine, source: BackupSource): BackupContent {
  const tables = new Map<string, Buffer>()
  for (const { name, size } of manifestSSTables(decodeManifest(source.manifest))) {
    const pieces: Buffer[] = []
    for (let at = 0; at < size;) {
      const piece = read(cluster, machine, source, name, at, 3_333)
      if (piece instanceof Error) throw piece
      pieces.push(piece)
      at += piece.length
    }
    tables.set(name, Buffer.concat(pieces))
  }
  source.release()
  return new BackupContent(source.manifest, tables)
}

test('every member gives all that was acknowledged, and tells which state it is', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  cluster.run(leader, ['set', 'k', 'first'])
  for (const machine of cluster.machines) {
    cluster.run(leader, ['set', 'k', machine.name])
    cluster.run(leader, ['set', `of ${machine.name}`, 'v'.repeat(10_000)])
    const source = open(cluster, machine)
    const { revision, clusterId } = must(leader.node, 'node').status()
    cluster.run(leader, ['set', 'k', 'later'])
    cluster.run(leader, ['flushall'])
    const content = contentOf(cluster, machine, source)
    assert.equal(content.read('get', 'k'), `$2\r\n${machine.name}\r\n`)
    assert.equal(content.read('dbsize'), ':2\r\n')
    const { head } = source
    const { index, term } = decodeManifest(source.manifest)
    const writer = { clusterId, node: machine.name, version: '0', engineLevel: ENGINE_LEVEL }
    const { timeMs } = head
    const { log } = must(machine.node, 'node').storage
    const [last] = cluster.ask<readonly Entry[]>(machine, (_node, answer) =>
      log.group(0).read(index, index + 1, 1, orThrow(answer)),
    )
    const lastChecksum = entryChecksum(must(last, 'entry'))
    assert.deepEqual(head, { ...writer, revision, index, term, lastChecksum, timeMs, keys: 2, rows: 0 })
    assert.equal(content.engine.revision, revision)
    const { wallTime, stampMs } = content.engine
    assert.equal(timeMs, wallTime.toWall(stampMs))
    assert.ok(Math.abs(timeMs - must(leader.node, 'node').engine.stampMs) < 10_000)
  }
})

test('an empty cluster gives an empty backup', () => {
  const cluster = new SmallCluster()
  const empty = open(cluster, cluster.follower)
  assert.deepEqual([empty.head.keys, empty.head.revision, empty.head.engineLevel], [0, 0, ENGINE_LEVEL])
  assert.equal(contentOf(cluster, cluster.follower, empty).read('dbsize'), ':0\r\n')
})

test('a new member gives backups before it votes', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  cluster.run(leader, ['set', 'k', 'v'])
  const fourth = cluster.machine('n4', ['n1', 'n2', 'n3', 'n4'])
  cluster.machines.push(fourth)
  fourth.start()
  leader.ask({ kind: 'addNode', name: 'n4', peerAddress: addressOf('n4') }, () => {})
  cluster.until('it learns', () => fourth.node?.status().role === 'learner')
  const source = open(cluster, fourth)
  assert.equal(contentOf(cluster, fourth, source).read('get', 'k'), '$1\r\nv\r\n')
})

test('backups that are asked for in the middle of writes wait for the tables, and few are written for them', () => {
  const cluster = new SmallCluster({ params: { memtableBytes: 64 * 1024 } })
  const { follower } = cluster
  const opened: Opened[] = []
  const flushes = (): number => must(follower.node, 'node').storage.store.status().flushes
  const before = flushes()
  follower.sim.process.schedule(0, 'writes and backups', () => {
    const node = must(follower.node, 'node')
    const session = node.openSession()
    for (let i = 0; i < 400; i++) {
      const write = command('set', `k${i}`, 'v'.repeat(1_000))
      node.execute(write, { ...optionsOf(follower, node), session }, () => {})
      // On the same connection, and so after the writes that it sent before.
      if (i % 100 === 99)
        node.backups.open({ ...optionsOf(follower, node), session }, (error, source) => {
          opened.push(error ?? source)
        })
    }
  })
  cluster.until('all are open', () => opened.length === 4)
  assert.ok(flushes() - before < 20, `${flushes() - before} flushes`)
  opened.forEach((source, i) => {
    assert(!(source instanceof Error), String(source))
    assert.ok(source.head.keys >= 100 * (i + 1), `${source.head.keys} keys in backup ${i}`)
    assert.equal(contentOf(cluster, follower, source).read('dbsize'), `:${source.head.keys}\r\n`)
  })
})

test('without a majority there is no backup, and the error is that of any command', () => {
  const cluster = new SmallCluster()
  const { follower } = cluster
  cluster.network.isolate(follower.name)
  cluster.pass(3_000)
  const refused = tryOpen(cluster, follower)
  assert(refused instanceof Error)
  assert.equal(errorCode(refused), 'NO_QUORUM')
  assert.match(refused.message, /^no majority of the cluster is reachable/)
  assert.equal(must(follower.node, 'node').backups.size, 0)
})

test('a backup stays what it is while a snapshot replaces the state', () => {
  const params = {
    segmentBytes: 64 * 1024,
    memtableBytes: 32 * 1024,
    memtableLogBytes: 64 * 1024,
    trailingLogBytes: 0,
  }
  const cluster = new SmallCluster({ params })
  const { follower, leader } = cluster
  cluster.run(leader, ['set', 'k', 'before'])
  const source = open(cluster, follower)
  cluster.network.isolate(follower.name)
  for (let i = 0; i < 300; i++) cluster.run(leader, ['set', `k${i}`, 'v'.repeat(1_000)])
  cluster.run(leader, ['set', 'k', 'after'])
  const installs = (): number => cluster.notes.filter((note) => note.includes('Installed a snapshot')).length
  const before = installs()
  cluster.network.heal()
  const next = open(cluster, follower)
  assert.equal(installs(), before + 1)
  assert.equal(contentOf(cluster, follower, source).read('get', 'k'), '$6\r\nbefore\r\n')
  assert.equal(contentOf(cluster, follower, next).read('get', 'k'), '$5\r\nafter\r\n')
})

test('damage is named by file and offset, and what a backup does not hold is not read', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  cluster.run(leader, ['set', 'k', 'v'.repeat(10_000)])
  const source = open(cluster, leader)
  const [table] = manifestSSTables(decodeManifest(source.manifest))
  const { name, size } = must(table, 'table')
  leader.sim.disk.flipBit(`/data/store/${name}`, 5_000)
  const failure = read(cluster, leader, source, name)
  assert(failure instanceof CorruptError, String(failure))
  assert.deepEqual([failure.file, failure.offset], [`/data/store/${name}`, 0])
  assert.equal(errorCode(read(cluster, leader, source, 'MANIFEST')), 'NOT_FOUND')
  assert.deepEqual(read(cluster, leader, source, name, size), Buffer.alloc(0))
  source.release()
  source.release()
  assert.equal(errorCode(read(cluster, leader, source, name)), 'GONE')
})

test('R20: so many are open at a time, and a released one makes room', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  const sources = Array.from({ length: limits.openBackups }, () => open(cluster, leader))
  assert.equal(errorCode(tryOpen(cluster, leader)), 'OVERLOADED')
  sources[0]?.release()
  open(cluster, leader)
})

test('R6: backups end when disk space becomes short; one that is begun then goes on', () => {
  const cluster = new SmallCluster()
  const { leader } = cluster
  cluster.run(leader, ['set', 'k', 'v'])
  const source = open(cluster, leader)
  const [table] = manifestSSTables(decodeManifest(source.manifest))
  const { name } = must(table, 'table')
  const { disk } = leader.sim
  disk.setCapacity(disk.usedBytes() + LOW_SPACE_BYTES / 2)
  cluster.until('space is low', () => cluster.notes.some((note) => note.includes('Disk space is low')))
  assert.match(String(read(cluster, leader, source, name)), /low on disk space/)
  assert.equal(contentOf(cluster, leader, open(cluster, leader)).read('get', 'k'), '$1\r\nv\r\n')
})

test('a node that ends answers who waits for a backup', () => {
  const cluster = new SmallCluster()
  const { follower } = cluster
  cluster.run(follower, ['set', 'k', 'v'])
  const opened: Opened[] = []
  follower.sim.disk.stallSyncs()
  follower.sim.process.schedule(0, 'open', () => {
    const node = must(follower.node, 'node')
    node.backups.open(optionsOf(follower, node), (error, source) => opened.push(error ?? source))
  })
  cluster.pass(100)
  assert.equal(opened.length, 0)
  follower.sim.process.schedule(0, 'close', () => must(follower.node, 'node').close(() => {}))
  cluster.until('an answer', () => opened.length > 0)
  assert.equal(errorCode(opened[0]), 'NOT_READY')
})

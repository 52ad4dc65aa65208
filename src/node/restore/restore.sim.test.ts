/** Tests of restore: a new cluster starts from the result, and no node starts from an interrupted restore. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { decodeMeta, encodeMeta } from '../../replica/durable/meta.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import { decodeManifest, encodeManifest } from '../../storage/lsm/manifest.ts'
import { extendedTest } from '../../testing/extended.ts'
import { InMemoryBackup } from '../../testing/node-sim/in-memory-backup.ts'
import { type Machine, SMALL_COLLECTIONS } from '../../testing/node-sim/machine.ts'
import { restoreOn } from '../../testing/node-sim/restore-helpers.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import type { SimSeams } from '../../testing/sim/node.ts'
import { restoreInto } from './restore.ts'

const KEYS = 100
/** More than the identity files need. */
const IDENTITIES_BYTES = 4 * 1024
const HANG_MS = 15 * 60_000
/** The size of one read of an SSTable. */
const PIECE_BYTES = 8 * 1024

/** A node with keys, a hash and a TTL, and a backup of it. */
function saved(): { cluster: SmallCluster; backup: InMemoryBackup; source: Machine } {
  const cluster = new SmallCluster({ names: ['n1'] })
  const source = must(cluster.machines[0], 'machine')
  for (let i = 0; i < KEYS; i++) cluster.run(source, ['set', `k${i}`, `${i} `.repeat(100)])
  cluster.run(source, ['hset', 'hash', 'field', 'value'])
  cluster.run(source, ['set', 'short', 'life', 'EX', '100'])
  return { cluster, source, backup: new InMemoryBackup(cluster, source) }
}

/** A machine on which nothing was started yet. */
function emptyMachine(cluster: SmallCluster, name: string): Machine {
  const machine = cluster.machine(name, [])
  cluster.machines.splice(0, cluster.machines.length, machine)
  return machine
}

function content(cluster: SmallCluster, machine: Machine): string[] {
  const keys = Array.from({ length: KEYS }, (_, i) => ['get', `k${i}`])
  return [...keys, ['hget', 'hash', 'field'], ['dbsize']].map((words) => cluster.run(machine, words))
}

test('a node starts from a restored backup with all it had, as a cluster of its own', () => {
  const { cluster, source, backup } = saved()
  const expected = content(cluster, source)
  cluster.run(source, ['set', 'later', 'lost'])
  const before = must(source.node, 'node').status()
  source.kill()
  const machine = emptyMachine(cluster, 'new')
  const restored = must(restoreOn(machine, backup), 'answer')
  cluster.startAll()
  assert.deepEqual(content(cluster, machine), expected)
  assert.equal(cluster.run(machine, ['get', 'later']), '$-1\r\n')
  const status = must(machine.node, 'node').status()
  assert.equal(status.clusterId, restored.clusterId)
  assert.notEqual(status.clusterId, before.clusterId)
  assert.ok(status.revision > before.revision + 999_000_000)
  assert.equal(cluster.run(machine, ['set', 'k0', 'new']), '+OK\r\n')
  machine.crash()
  cluster.startAll()
  assert.equal(cluster.run(machine, ['get', 'k0']), '$3\r\nnew\r\n')
})

extendedTest(
  'a restore that ended at any moment is begun again, and no node starts from what it left',
  () => {
    const { cluster, source, backup } = saved()
    const expected = content(cluster, source)
    source.kill()
    for (let events = 1, isWhole = false; !isWhole; events += 1 + Math.floor(events / 6)) {
      const machine = emptyMachine(cluster, 'new')
      const end = events % 2 === 0 ? 'kill' : 'crash'
      isWhole = restoreOn(machine, backup, {}, { events, end }) !== null
      if (!isWhole && machine.sim.disk.peek('/data/IDENTITY')?.includes('unfinished') === true) {
        assert.throws(() => cluster.startAll(), /unfinished 'kvorum restore': run the same command again/)
        machine.kill()
      }
      if (!isWhole && !isFinished(machine)) assert.notEqual(restoreOn(machine, backup), null)
      cluster.startAll()
      assert.deepEqual(content(cluster, machine), expected, `${end} after ${events} events`)
      machine.kill()
    }
  },
)

extendedTest(
  'founders that are restored together begin with one state, whenever an earlier attempt has ended',
  () => {
    const { cluster, source, backup } = saved()
    source.kill()
    const names = ['a', 'b', 'c']
    const nodes = names.map((name) => ({ name, folder: `/${name}`, peerAddress: `${name}:9090` }))
    const before = cluster.world.eventCount
    restoreOn(emptyMachine(cluster, 'a'), backup, { nodes })
    const all = cluster.world.eventCount - before
    // Concentrates on the last steps, which finish one directory after the other.
    for (let left = 1; left < all; left += 1 + Math.floor(left / 3)) {
      const machine = emptyMachine(cluster, 'a')
      const interruption = { events: all - left, end: left % 2 === 0 ? 'kill' : 'crash' } as const
      if (restoreOn(machine, backup, { nodes }, interruption) !== null) continue
      const { disk } = machine.sim
      if (names.every((name) => isFinished(machine, name))) continue
      const { clusterId, names: made } = must(restoreOn(machine, backup, { nodes }), 'answer')
      assert.deepEqual(made, names)
      for (const name of names) {
        assert.match(
          String(disk.peek(`/${name}/formation`)),
          new RegExp(`"formed","clusterId":"${clusterId}"`),
        )
        assert.ok(isFinished(machine, name))
      }
      assert.throws(() => restoreOn(machine, backup, { nodes }), /NOT_EMPTY/)
      machine.kill()
    }
  },
)

test('a second restore to one folder is refused, and the first comes to its end', () => {
  const { cluster, source, backup } = saved()
  const expected = content(cluster, source)
  source.kill()
  const machine = emptyMachine(cluster, 'new')
  const nodes = [{ name: 'new', folder: '/data', peerAddress: '' }]
  const answers: string[] = []
  const begin = (seams: SimSeams, who: string): void => {
    const options = { entries: null, untilMs: 0, nodes, seams, collectionShape: SMALL_COLLECTIONS }
    restoreInto({ ...options, backup: backup.source(seams.process) }, (error, _) => {
      answers.push(`${who}: ${error?.message.split(' ')[0] ?? 'done'}`)
    })
  }
  begin(machine.sim.start(), 'first')
  cluster.until('its mark', () => machine.sim.disk.peek('/data/IDENTITY') !== null)
  begin(machine.sim.startSecondProcess(), 'second')
  cluster.until('both answers', () => answers.length === 2)
  assert.deepEqual(answers, ['second: LOCKED:', 'first: done'])
  machine.kill()
  cluster.startAll()
  assert.deepEqual(content(cluster, machine), expected)
})

test('two restores of one backup never give one revision to two changes', () => {
  const { cluster, source, backup } = saved()
  source.kill()
  const first = must(restoreOn(emptyMachine(cluster, 'first'), backup), 'answer')
  cluster.pass(1_000)
  const second = must(restoreOn(emptyMachine(cluster, 'second'), backup), 'answer')
  assert.ok(second.revision > first.revision + 50_000)
})

test('what ran out since the backup stays gone, and what has not goes on', () => {
  const { cluster, source, backup } = saved()
  cluster.run(source, ['set', 'k0', 'x'])
  source.kill()
  cluster.pass(60_000)
  const machine = emptyMachine(cluster, 'new')
  restoreOn(machine, backup)
  cluster.startAll()
  assert.match(cluster.run(machine, ['get', 'short']), /life/)
  machine.kill()
  cluster.pass(60_000)
  const later = emptyMachine(cluster, 'later')
  restoreOn(later, backup)
  cluster.startAll()
  assert.equal(cluster.run(later, ['get', 'short']), '$-1\r\n')
})

test('a backup cannot lead out of the folder, and one of a later version or another draft is refused', () => {
  const { cluster, source, backup } = saved()
  source.kill()
  const machine = emptyMachine(cluster, 'new')
  const nodes = [{ name: '', folder: '/data', peerAddress: '' }]
  const { head } = backup
  backup.head = { ...head, node: '../../etc/x' }
  assert.throws(() => restoreOn(machine, backup, { nodes }), /it contains an invalid node name/)
  backup.head = { ...head, engineLevel: 99, version: '9.0' }
  assert.throws(() => restoreOn(machine, backup, { nodes }), /taken by Kvorum 9.0 at cluster version 99/)
  const manifest = decodeManifest(backup.manifest)
  const meta = decodeMeta(manifest.meta)
  const engine = Buffer.from(meta.engine)
  engine.writeUInt32LE(999, 8)
  Object.assign(backup, {
    head,
    manifest: encodeManifest({ ...manifest, meta: encodeMeta({ ...meta, engine }) }),
  })
  assert.throws(() => restoreOn(machine, backup, { nodes }), /written at draft 999 of cluster version/)
  assert.deepEqual(machine.sim.disk.folders.paths(), [])
})

test('what an interrupted restore has left takes no room from the next one', () => {
  const { cluster, source, backup } = saved()
  source.kill()
  for (const names of [['a'], ['a', 'b', 'c']]) {
    const nodes = names.map((name) => ({ name, folder: `/${name}`, peerAddress: `${name}:9090` }))
    const before = cluster.world.eventCount
    restoreOn(emptyMachine(cluster, 'a'), backup, { nodes })
    const events = Math.floor((cluster.world.eventCount - before) * 0.7)
    const machine = emptyMachine(cluster, 'a')
    const { disk } = machine.sim
    const interrupt = (): void => {
      assert.equal(restoreOn(machine, backup, { nodes }, { events, end: 'kill' }), null)
      assert.ok(disk.usedBytes() > 2 * IDENTITIES_BYTES, `${disk.usedBytes()} bytes are left`)
    }
    interrupt()
    disk.setCapacity(IDENTITIES_BYTES)
    let wanted = 0
    assert.throws(
      () => restoreOn(machine, backup, { nodes }),
      ({ message }: Error) => {
        wanted = Number(/ENOSPC: .* but the backup needs (\d+)/.exec(message)?.[1])
        return wanted > 0
      },
    )
    assert.equal(disk.usedBytes(), 0, 'a refusal leaves empty folders')
    disk.setCapacity(wanted + IDENTITIES_BYTES)
    interrupt()
    // Its space is freed when its last reader closes it.
    const reader = cluster.world.spawn('reader')
    disk.mount(reader).open('/a/log/log-0000000001.seg', 'read', (error, _) => {
      assert.equal(error, null)
      cluster.world.schedule(5_000, 'the reader ends', () => reader.kill())
    })
    cluster.pass(100)
    assert.deepEqual(restoreOn(machine, backup, { nodes })?.names, names)
  }
})

test('what was copied stays when a place hangs for longer than a link between nodes may', () => {
  const { cluster, source, backup } = saved()
  const expected = content(cluster, source)
  source.kill()
  const machine = emptyMachine(cluster, 'new')
  const seams = machine.sim.start()
  const stored = backup.source(seams.process)
  const hanging: BackupSource['read'] = (table, offset, length, done) => {
    const delayMs = offset === 0 ? 0 : HANG_MS
    seams.clock.setTimer(delayMs, () => stored.read(table, offset, Math.min(length, PIECE_BYTES), done))
  }
  const nodes = [{ name: 'new', folder: '/data', peerAddress: '' }]
  const options = { entries: null, untilMs: 0, nodes, seams, collectionShape: SMALL_COLLECTIONS }
  const answers: (Error | null)[] = []
  restoreInto({ ...options, backup: { ...stored, read: hanging } }, (error, _) => answers.push(error))
  cluster.world.runUntil(() => answers.length > 0, 'the answer', { timeoutMs: 100 * HANG_MS })
  assert.deepEqual(answers, [null])
  machine.kill()
  cluster.startAll()
  // The key with a TTL has expired during the restore, and DBSIZE counts it until the leader has deleted it.
  cluster.pass(1_000)
  assert.deepEqual(content(cluster, machine), expected.with(-1, `:${KEYS + 1}\r\n`))
})

function isFinished(machine: Machine, folder = 'data'): boolean {
  const identity = machine.sim.disk.peek(`/${folder}/IDENTITY`)
  return identity !== null && !identity.includes('unfinished')
}

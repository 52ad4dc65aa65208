/** Directed scenarios with layers that are both tests and the workloads of injected bugs. Each throws if it fails. */

import assert from 'node:assert/strict'
import { must } from '../../../lib/assert.ts'
import { type RestoreOptions, type RestoreResult, restoreInto } from '../../../node/restore/restore.ts'
import { readBackup } from '../../../storage/backup/read-backup.ts'
import { type TakenBackup, takeBackup } from '../../../storage/backup/take-backup.ts'
import type { BackupSource, BackupTarget } from '../../../storage/backup/types.ts'
import { CompactionSlot } from '../../../storage/lsm/compaction-runner.ts'
import { intercept, undoAll } from '../../patch.ts'
import type { SimSeams } from '../../sim/node.ts'
import { SimBackupDestination } from '../backup-destination.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../machine.ts'
import { openRemotely } from '../remote-backup.ts'
import { runOn } from '../restore-helpers.ts'
import { lowerLimits } from '../transactions/row-limit.ts'
import {
  CHANGE,
  type LayerCluster,
  type LayerPhase,
  OTHER_OWNER,
  OWNER,
  outcomeIn,
  withLayerCluster,
} from './layer-cluster.ts'

export const ONE_NODE = { names: ['n1'] }
/** A transaction that replaces no row. */
export const INSERTS = "INSERT INTO t SELECT n, n, 'new' FROM generate_series(101, 140) n"
const MiB = 1024 * 1024
const WIDE_ROW_BYTES = 16 * 1024

export interface BackupAtDestination {
  readonly id: string
  readonly targetOf: (seams: SimSeams) => BackupTarget
}

export function backUp({ cluster, machine }: LayerCluster): BackupAtDestination {
  const { world, network } = cluster
  const destination = new SimBackupDestination(network)
  const { seams, target } = destination.enter()
  const source = world.wait<BackupSource>((done) => openRemotely(machine, seams.process, done), 'source')
  const { id } = world.wait<TakenBackup>(
    (done) => takeBackup({ source, target, clock: seams.clock }, done),
    'id',
  )
  source.release()
  return { id, targetOf: (reader) => destination.targetOf(reader) }
}

/** Replaces all machines with one that has the restored backup and does not run yet. */
export function restore(
  { cluster }: LayerCluster,
  { id, targetOf }: BackupAtDestination,
  more: (target: BackupTarget, backup: RestoreOptions['backup']) => Partial<RestoreOptions> = () => ({}),
): Machine {
  const name = `${cluster.machines[0]?.name}r`
  const machine = cluster.machine(name, [])
  for (const old of cluster.machines.splice(0, 3, machine)) old.kill()
  const nodes = [{ name, folder: DATA_DIRECTORY, peerAddress: addressOf(name) }]
  const options = { nodes, entries: null, untilMs: Infinity, collectionShape: SMALL_COLLECTIONS }
  runOn<RestoreResult>(machine, (seams, done) => {
    const target = targetOf(seams)
    readBackup(target, id, (error, backup) => {
      assert.ifError(error)
      const given = more(target, backup)
      machine.shards = given.shards ?? machine.shards
      restoreInto({ ...options, backup, seams, ...given }, done)
    })
  })
  return machine
}

/** L11: `to` is the number of shards after the restore. */
export function restoreInPhase(phase: LayerPhase, shards?: number, to = shards): void {
  withLayerCluster({ ...ONE_NODE, shards }, (it) => {
    it.reach(phase)
    restore(it, backUp(it), () => ({ shards: to }))
    if (to !== shards) it.proceed()
    it.cluster.startAll()
    assert.equal(it.state(), outcomeIn(phase))
    it.verify(outcomeIn(phase))
  })
}

/** L7: the purge leaves nothing, and whoever gets the name next has no rows. */
export function purgeInPhase(phase: LayerPhase, shards: number, change = CHANGE): void {
  withLayerCluster({ ...ONE_NODE, shards }, (it) => {
    const client = it.reach(phase, it.machine, change)
    const accounts = (): string =>
      it.run(`SELECT count(*) FROM system.users WHERE username = '${OWNER}'`, null)
    const rows = (): number => {
      const { engines, engine } = must(it.machine.node, 'node')
      const { id } = must(engine.tables.definitions.table('default', 't'), 'table')
      return engines.reduce((sum, { tables }) => sum + tables.rowsOf(id), 0)
    }
    it.classic(`DROP USER ${OWNER} PURGE`)
    it.cluster.pass(3_000)
    if (phase === 'staging') it.createUser(OWNER)
    it.proceed()
    assert.equal(client.wait() === 'COMMIT', phase !== 'staging', 'A purged user has committed')
    it.cluster.pass(3_000)
    it.settle()
    if (phase !== 'staging') {
      assert.equal(accounts(), '0')
      it.createUser(OWNER)
    }
    assert.equal(it.run('SELECT count(*) FROM t WHERE id > 0'), '0', 'A purged user has rows')
    assert.deepEqual([it.state(it.machine, OTHER_OWNER), rows()], ['old', 40])
  })
}

/** L7, M8: a shard applies the record at once, but its backfill must wait for the merge. */
export function addIndexInPhase(phase: LayerPhase, shards?: number): void {
  withLayerCluster({ ...ONE_NODE, shards }, (it) => {
    const client = it.reach(phase)
    const admin = it.connect(null)
    admin.send('CREATE INDEX CONCURRENTLY by_v ON t (v, id)')
    it.cluster.pass(1_500)
    it.proceed()
    assert.equal(admin.wait(), 'CREATE INDEX')
    const isEnded = phase === 'staging' && Boolean(shards)
    assert.equal(client.wait(), isEnded ? 'ERROR 40001' : 'COMMIT')
    it.verify(isEnded ? 'old' : 'new')
  })
}

/** Leaves each disk with this many free bytes. */
export function leaveFree({ cluster }: LayerCluster, bytes: number): void {
  for (const { sim } of cluster.machines) sim.disk.setCapacity(sim.disk.usedBytes() + bytes)
}

export function untilGrowthIs(isRefused: boolean, { cluster }: LayerCluster): void {
  cluster.until('the state of the disks', () =>
    cluster.machines.every(({ node }) =>
      node?.engines.every(({ growthRefused }) => growthRefused === isRefused),
    ),
  )
}

/**
 * L12: the layer is larger than the free space, so the merge must reuse that of its blocks. The memtable, the log
 * segments, the low-space mark and the parts that are freed have 1/32 of their real sizes.
 */
export function mergeOnFullDisk(names: readonly string[], layerMiB: number): void {
  const [memtableBytes, lowSpaceBytes] = [2 * MiB, 16 * MiB]
  const log = { segmentBytes: memtableBytes, memtableLogBytes: memtableBytes, trailingLogBytes: 0 }
  // An empty shared table would take a load instead.
  withLayerCluster({ names, shards: 0, params: { ...log, memtableBytes, lowSpaceBytes } }, (it) => {
    let isCompactionBusy = false
    const undo = undoAll(
      lowerLimits({ sqlMergeBlocks: 2, sqlFreedBlocks: MiB / WIDE_ROW_BYTES }),
      intercept(
        CompactionSlot.prototype,
        'take',
        ({ original }, runner, blocksFlush) => !isCompactionBusy && original(runner, blocksFlush),
      ),
    )
    try {
      const rows = (layerMiB * MiB) / WIDE_ROW_BYTES
      it.run('DROP TOPIC feed; CREATE TOPIC feed', null)
      const insert = `INSERT INTO t SELECT n, n, repeat('x', ${WIDE_ROW_BYTES})`
      const load = `${insert} FROM generate_series(101, ${100 + rows}) n`
      const client = it.reach('committed', it.machine, load)
      it.cluster.pass(2_000)
      // In a large store, a compaction takes longer than the merge to come round to its blocks.
      isCompactionBusy = true
      leaveFree(it, 0.7 * lowSpaceBytes)
      untilGrowthIs(true, it)
      assert.equal(client.wait(), 'COMMIT')
      assert.equal(it.run('DELETE FROM t WHERE id = 1', OTHER_OWNER), 'DELETE 1')
      it.settle()
      assert.equal(it.run('SELECT count(id) FROM t WHERE u > 100'), `${rows}`)
      assert.equal(client.run('DELETE FROM t WHERE id BETWEEN 101 AND 110'), 'DELETE 10')
    } finally {
      undo()
    }
  })
}

/** L6, L8: a change during the staging precedes the layer, and readers see the same `_seq` throughout the merge. */
export function readThroughMerge(): void {
  withLayerCluster(ONE_NODE, (it) => {
    const query = 'SELECT id, v, _seq FROM t ORDER BY _seq'
    it.reach('staging')
    it.run("INSERT INTO t VALUES (99, 99, 'earlier')")
    it.gate.holdsStaging = false
    it.cluster.until('the commit', () => it.layerOn() !== undefined)
    it.mergeUpTo(8)
    const reader = it.connect()
    const seen = reader.run(`BEGIN ISOLATION LEVEL REPEATABLE READ; ${query}`) && reader.run(query)
    assert.match(seen, /^99,earlier/, 'A layer precedes an earlier commit')
    it.settle()
    assert.equal(reader.run(query), seen, 'A snapshot has changed')
    assert.equal(it.run(query), seen, 'The merge has changed the rows')
  })
}

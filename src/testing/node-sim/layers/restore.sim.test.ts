/** Backups, point-in-time recovery and unsafe recovery in each phase of a layer (L11). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { readArchive } from '../../../storage/backup/archive-reader.ts'
import { directoryTarget } from '../../../storage/backup/directory-target.ts'
import { idOfBackup } from '../../../storage/backup/names.ts'
import { extendedTest } from '../../extended.ts'
import { WORLD_EPOCH_MS } from '../../sim/clock.ts'
import { SimDisk } from '../../sim/disk.ts'
import type { SimSeams } from '../../sim/node.ts'
import type { MachineOptions } from '../machine.ts'
import { recoverOn } from '../restore-helpers.ts'
import { appendRecord } from '../shard-helpers.ts'
import { LAYER_PHASES, outcomeIn, withLayerCluster } from './layer-cluster.ts'
import { ONE_NODE, restore, restoreInPhase } from './scenarios.ts'

const FOLDER = '/backups'
/** The numbers of shards before and after a restore. The first table is shared. */
const SHARDS = [[], [0, 2], [2, 2], [2, 4]] as const

for (const phase of LAYER_PHASES) {
  for (const [from, to] of SHARDS) {
    const isInGate = (phase === 'staging' || phase === 'merging') && (from === undefined || to === 4)
    const declare = isInGate ? test : extendedTest
    const what = `in the phase ${phase}${from === undefined ? '' : `, from ${from} to ${to} shards`}`

    declare(`L11: a backup is restored ${what}`, () => restoreInPhase(phase, from, to))

    declare(`L11: a point-in-time recovery ends ${what}`, () => {
      let disk: SimDisk | null = null
      const targetOf = (seams: SimSeams) => {
        disk ??= new SimDisk(seams.process.world, 'shared')
        return directoryTarget({ ...seams, disk: disk.mount(seams.process), folder: FOLDER })
      }
      const backups: MachineOptions['backups'] = (seams) => ({
        ...{ destination: FOLDER, folder: null, everyMs: 600_000, keep: 1, log: true },
        open: (done) => seams.process.defer(() => done(null, targetOf(seams))),
      })
      withLayerCluster({ ...ONE_NODE, shards: from, backups }, (it) => {
        const { cluster } = it
        cluster.pass(2_000)
        const client = it.reach(phase)
        if (from) appendRecord(cluster, it.machine)
        cluster.pass(500)
        const untilMs = WORLD_EPOCH_MS + cluster.world.nowMs
        cluster.pass(100)
        it.proceed()
        assert.equal(client.wait(), 'COMMIT')
        it.run('DELETE FROM t')
        if (from) appendRecord(cluster, it.machine)
        cluster.ask(it.machine, (node, closed) => node.leave(1_000, () => node.close(() => closed(true))))
        const paths = must<SimDisk>(disk, 'disk').folders.paths()
        const [id] = paths.flatMap((path) => idOfBackup(path.slice(FOLDER.length + 1)) ?? [])
        restore(it, { id: must(id, 'backup'), targetOf }, (target, { head }) => ({
          ...(from ? { archive: target } : { entries: readArchive({ target, head }) }),
          untilMs,
          shards: to,
        }))
        cluster.startAll()
        it.verify(outcomeIn(phase))
      })
    })
  }

  for (const shards of [undefined, 2]) {
    const declare = shards === undefined && phase === 'merging' ? test : extendedTest
    declare(`L11: an unsafe recovery in the phase ${phase}${shards ? ' in a shard' : ''}`, () => {
      withLayerCluster({ shards }, (it) => {
        const { cluster } = it
        const survivor = must(it.followers[0], 'follower')
        it.reach(phase, survivor)
        cluster.pass(500)
        for (const machine of cluster.machines.splice(0, 3, survivor)) machine.kill()
        recoverOn(survivor)
        cluster.startAll()
        assert.equal(it.state(), outcomeIn(phase))
        it.verify(outcomeIn(phase))
      })
    })
  }
}

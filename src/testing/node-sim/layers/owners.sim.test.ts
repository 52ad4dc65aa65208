/** Layers in USER tables, with and without shards (L3, L7, L11, L12, L15). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LOCK_KINDS } from '../../../engine/locks/lock-request.ts'
import { must } from '../../../lib/assert.ts'
import { META_GROUP } from '../../../protocol/shards.ts'
import { tableRange } from '../../../sql/rows/storage-keys.ts'
import { extendedTest } from '../../extended.ts'
import { stallFrames } from '../group-faults.ts'
import { groupOn } from '../shard-helpers.ts'
import { lowerLimits, withoutStoredLocks } from '../transactions/row-limit.ts'
import {
  CHANGE,
  CHANGED_ROWS,
  type LayerCluster,
  OTHER_OWNER,
  OWNER,
  withLayerCluster,
} from './layer-cluster.ts'
import { addIndexInPhase, INSERTS, ONE_NODE, purgeInPhase } from './scenarios.ts'

const FEW_LOCKS = { sqlHolderLocks: 24 }

function ownerLocks(it: LayerCluster): string[] {
  const grants = groupOn(it.leader, it.group)
    .state.locks.holders()
    .flatMap((holder) => holder.grants)
  return grants.filter(({ name }) => name[0] === LOCK_KINDS.owner).map(({ mode }) => mode)
}

for (const shards of [0, 1]) {
  const where = shards ? 'in a shard' : 'without shards'

  test(`L3: ${where}, neither the lock of one owner nor the merge blocks another owner`, (t) => {
    t.after(lowerLimits(FEW_LOCKS))
    t.after(withoutStoredLocks())
    withLayerCluster({ ...ONE_NODE, shards }, (it) => {
      const touch = 'UPDATE t SET u = u WHERE id = 1'
      const [other, same] = [it.connect(OTHER_OWNER), it.connect(OWNER)]
      const client = it.reach('staging')
      assert.ok(ownerLocks(it).includes('exclusive'))
      same.send("INSERT INTO t VALUES (99, 101, 'late')")
      assert.equal(other.run(touch), 'UPDATE 1')
      it.gate.holdsStaging = false
      assert.equal(client.wait(), 'COMMIT')
      it.mergeUpTo(8)
      assert.equal(other.run(`BEGIN; ${touch}; SELECT 1; COMMIT`), 'BEGIN,UPDATE 1,SELECT 1,COMMIT')
      assert.equal(same.answer, null)
      it.proceed()
      assert.equal(same.wait(), 'ERROR 23505')
      it.settle()
      assert.deepEqual([it.state(), it.messages().length], ['new', CHANGED_ROWS + 2])
    })
  })

  for (const phase of ['staging', 'committed', 'merging'] as const) {
    const declare = phase === 'committed' ? extendedTest : test
    const when = `${where}, in the phase ${phase}`
    // M8: a catalog record ends the holders of a shard, whereas a schema change waits for those of its own group.
    const isEnded = shards > 0 && phase === 'staging'

    declare(`L7: ${when}, a user is purged`, () => {
      for (const change of [CHANGE, INSERTS]) purgeInPhase(phase, shards, change)
    })

    declare(`L7, L11: ${when}, an index is added`, () => addIndexInPhase(phase, shards))

    for (const change of [
      'DROP TABLE t',
      'TRUNCATE t',
      'ALTER TABLE t DROP CONSTRAINT by_u',
      'ALTER TABLE t ADD w int',
    ]) {
      const removesRows = !change.startsWith('ALTER')
      ;(shards ? declare : extendedTest)(`L11: ${when}, ${change}`, () => {
        withLayerCluster({ ...ONE_NODE, shards }, (it) => {
          const { id } = must(it.machine.node?.engine.tables.definitions.table('default', 't'), 'table')
          const client = it.reach(phase)
          const admin = it.connect(null)
          admin.send(change)
          it.cluster.pass(1_500)
          assert.equal(admin.answer !== null, shards > 0)
          it.proceed()
          assert.doesNotMatch(admin.wait(), /ERROR/)
          assert.equal(client.wait(), isEnded ? 'ERROR 40001' : 'COMMIT')
          if (!removesRows) return it.verify(isEnded ? 'old' : 'new')
          it.settle()
          assert.deepEqual(it.records(it.machine, tableRange(id)), [])
          assert.equal(it.messages().length, isEnded ? 0 : CHANGED_ROWS)
        })
      })
    }
  }
}

test('L12, M13: a long outbox pauses the merge, and the client is answered meanwhile', (t) => {
  withLayerCluster({ shards: 1 }, (it) => {
    const { cluster } = it
    t.after(lowerLimits({ outboxBytes: 1_000 }))
    const client = it.reach('committed')
    const resume = stallFrames(cluster.network, cluster.machines, cluster.machines, META_GROUP)
    it.proceed()
    cluster.pass(2_000)
    const paused = must(it.layerOn(), 'paused layer')
    assert.ok(paused.mergedBlocks > 0)
    assert.equal(client.answer, 'COMMIT')
    cluster.pass(1_000)
    assert.equal(it.layerOn(), paused)
    resume()
    it.verify('new')
  })
})

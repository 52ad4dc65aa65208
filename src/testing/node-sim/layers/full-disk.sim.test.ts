/** Layers on nearly full disks (L12). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../extended.ts'
import { LOW_SPACE_BYTES } from '../machine.ts'
import { CHANGE, withLayerCluster } from './layer-cluster.ts'
import { leaveFree, mergeOnFullDisk, ONE_NODE, untilGrowthIs } from './scenarios.ts'

test('L12: a full disk stops the staging with a certain rollback, and deletions still commit', () => {
  withLayerCluster({}, (it) => {
    const client = it.reach('staging', it.followers[0])
    leaveFree(it, 0.9 * LOW_SPACE_BYTES)
    untilGrowthIs(true, it)
    it.proceed()
    assert.equal(client.wait(), 'ERROR 53100')
    it.verify('old')
    assert.equal(it.connect().run(`BEGIN; ${CHANGE}; COMMIT`), 'ERROR 53100')
    // With room, this many rows would go through a layer.
    assert.equal(client.run('BEGIN; DELETE FROM t WHERE id > 1'), 'BEGIN,DELETE 39')
    assert.equal(client.run('COMMIT'), 'COMMIT')
    leaveFree(it, 8 * LOW_SPACE_BYTES)
    untilGrowthIs(false, it)
    assert.equal(client.run('SELECT id FROM t'), '1')
    it.settle()
  })
})

test('L12: a merge finishes on a disk that has less room than its layer', () => {
  mergeOnFullDisk(ONE_NODE.names, 24)
})

extendedTest('L12: a merge takes no node down, although all disks have less room than its layer', () => {
  mergeOnFullDisk(['n1', 'n2', 'n3'], 32)
})

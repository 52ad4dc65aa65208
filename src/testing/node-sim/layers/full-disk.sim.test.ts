/** Layers on nearly full disks (L12). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../extended.ts'
import { LOW_SPACE_BYTES } from '../machine.ts'
import { lowerLimits, lowerRowLimit } from '../transactions/row-limit.ts'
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

test('L12: deletions that exceed one command commit on low disks, up to a limit that the error names', (t) => {
  const lowSpaceBytes = 16 * 1024 * 1024
  t.after(lowerRowLimit())
  withLayerCluster({ ...ONE_NODE, params: { lowSpaceBytes } }, (it) => {
    it.run(`CREATE TABLE c (id int PRIMARY KEY, parent int REFERENCES t ON DELETE CASCADE);
      INSERT INTO c SELECT n, 1 FROM generate_series(1, 100) n;
      INSERT INTO t SELECT n, n, 'old' FROM generate_series(41, 500) n`)
    it.settle()
    leaveFree(it, 0.6 * lowSpaceBytes)
    untilGrowthIs(true, it)
    const client = it.connect()
    assert.equal(client.run('DELETE FROM t WHERE id > 400'), 'DELETE 100')
    assert.equal(client.run('BEGIN; DELETE FROM t WHERE id > 300; COMMIT'), 'BEGIN,DELETE 100,COMMIT')
    assert.equal(client.run('DELETE FROM t WHERE id = 1'), 'DELETE 1')
    assert.equal(client.run('DELETE FROM t WHERE id > 200 RETURNING id').split(';').length, 100)
    assert.equal(client.run("UPDATE t SET v = 'new'"), 'ERROR 53100')
    assert.equal(client.run('DELETE FROM t WHERE id > 100; INSERT INTO t VALUES (999)'), 'ERROR 53100')
    const restore = lowerLimits({ sqlLowDiskLayerBytes: 5_000 })
    assert.equal(client.run('DELETE FROM t'), 'ERROR 53100')
    restore()
    assert.match(`${client.result?.error?.hint}`, /^delete at most \d+ rows at a time/i)
    it.settle()
    assert.equal(client.run('SELECT count(*), (SELECT count(*) FROM c) FROM t'), '199,0')
  })
})

test('L12: a merge finishes on a disk that has less room than its layer', () => {
  mergeOnFullDisk(ONE_NODE.names, 24)
})

extendedTest('L12: a merge takes no node down, although all disks have less room than its layer', () => {
  mergeOnFullDisk(['n1', 'n2', 'n3'], 32)
})

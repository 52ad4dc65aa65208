/** Tests of object names at a backup destination: formatting, parsing and rejection of foreign names. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TEST_HEAD } from '../../testing/storage/backup-fixture.ts'
import {
  backupId,
  backupName,
  compareIds,
  idOfBackup,
  idOfInProgress,
  inProgressName,
  isObjectName,
  isSSTableObject,
  parseBackupId,
  sstableObjectName,
} from './names.ts'

/** Ends with its checksum. */
const manifest = Buffer.from([0xab, 0, 0, 0])

test('an id says when the backup was made, up to the second', () => {
  for (const time of ['2026-12-24T01:02:03.999Z', '2028-02-29T23:59:59.000Z', '1999-01-01T00:00:00.001Z']) {
    const id = backupId(Date.parse(time), { head: { ...TEST_HEAD, index: 48_211 }, manifest })
    assert.equal(id, `${time.slice(0, 19).replace(/[-:]/g, '')}Z-48211-01234567-000000ab`)
    const timeMs = Date.parse(`${time.slice(0, 19)}Z`)
    assert.deepEqual(parseBackupId(id), { timeMs, index: 48_211, cluster: '01234567' })
    assert.equal(idOfBackup(backupName(id)), id)
    assert.equal(idOfInProgress(inProgressName(id)), id)
    assert.equal(idOfInProgress(backupName(id)), null)
    assert.equal(idOfBackup(inProgressName(id)), null)
  }
})

test('ids are in order of time, then of entries', () => {
  const ids = [
    '20261224T011500Z-9-01234567-00000000',
    '20261224T011500Z-10-01234567-00000000',
    '20261224T011500Z-10-11234567-00000000',
    '20270101T000000Z-1-01234567-00000000',
  ]
  assert.deepEqual(ids.toReversed().sort(compareIds), ids)
})

test('names of others are no names of ours', () => {
  for (const name of ['notes.backup', '20261224T011500Z-9-0123456.backup', '.backup', 'a/20261224.backup'])
    assert.equal(idOfBackup(name), null, name)
  for (const name of ['tables/notes.txt', 'tables/a-1.tbl', 'tables/x/a-1-00000000.tbl', 'a-1-00000000.tbl'])
    assert.equal(isSSTableObject(name), false, name)
  assert.equal(isSSTableObject(sstableObjectName({ name: 'a1-2.tbl', crc: 0xab })), true)
  assert.equal(sstableObjectName({ name: 'a1-2.tbl', crc: 0xab }), 'tables/a1-2-000000ab.tbl')
})

test('no name leads out of the place', () => {
  for (const name of ['', '/', '..', '../x', 'a/../b', 'a//b', '/a', 'a/', '.x', 'a/.x', 'a\\b', 'a\nb', 'ä'])
    assert.equal(isObjectName(name), false, name)
  for (const name of ['a', 'tables/a-1.tbl', 'log/0123/1-2.log', '-a_b.c']) assert.ok(isObjectName(name))
})

/** Tests of the application benchmark's input files and its comparison of answers. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { int16, int32, type WireMessage } from '../../../testing/postgres/wire-client.ts'
import { appStatements, replyDifference, schemaStatements } from './statements.ts'

test('a schema file cannot give Kvorum statistics', () => {
  const file = "-- A note;\nSELECT ';',\n  1;\nVACUUM ANALYZE;\nanalyze t;\n"
  assert.deepEqual(schemaStatements(file), ["SELECT ';',\n  1"])
})

test('only the outermost ORDER BY counts, and a write with parameters is rolled back', () => {
  const file = `-- a\nSELECT 'update' ORDER BY 1;\n-- b [1]\nDELETE FROM t WHERE a = (SELECT abs($1) ORDER BY 1);`
  assert.deepEqual(
    appStatements(file).map((one) => [one.name, one.isRead, one.isOrdered, one.request.includes('ROLLBACK')]),
    [
      ['a', true, true, false],
      ['b', false, false, true],
    ],
  )
})

test('other rows, another order and errors are differences', () => {
  const rows = (cells: string): WireMessage[] =>
    [...cells].map((cell) => ({ type: 'D', body: Buffer.concat([int16(1), int32(1), Buffer.from(cell)]) }))
  assert.equal(replyDifference(rows('ab'), rows('ba'), false), '')
  assert.match(replyDifference(rows('ab'), rows('ba'), true), /"a".*"b"/)
  assert.match(replyDifference(rows('ab'), rows('abb'), false), /returns nothing/)
  const error = [{ type: 'E', body: Buffer.from('Mno\0\0') }]
  assert.equal(replyDifference(error, error, false), 'PostgreSQL fails: no')
})

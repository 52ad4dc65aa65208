/** Test of the memory that the cached encodings of definitions retain. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { decodeTable, encodeTable } from './definition-codec.ts'
import { encodeObject } from './object-codec.ts'

test('an encoded or decoded definition retains only the bytes that the schema limit counts', async () => {
  const session = new LocalSession()
  await session.query('CREATE TABLE t (id serial PRIMARY KEY)')
  const { tables, objects } = session.node.executor.engine.tables.definitions
  const decoded = tables.map((table) => decodeTable(encodeTable(table)))
  const encodings = [...[...tables, ...decoded].map(encodeTable), ...objects.map(encodeObject)]
  assert.deepEqual(
    encodings.map(({ buffer, length }) => buffer.byteLength - length),
    [0, 0, 0],
  )
})

/** NaN, infinities and intervals with fields (F48) outside the text protocol. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'
import { fileColumnOf } from '../parquet/writer/columns.ts'
import { FieldReader } from '../sql/copy/copy-values.ts'
import { decodeKey, encodeKey } from '../sql/rows/key-codec.ts'
import { jsonCell } from '../sql/types/kalam-json.ts'
import { postgresBinary, readPostgresBinary } from '../sql/types/postgres/binary-form.ts'
import { withModifier } from '../sql/types/postgres/builtin-types.ts'
import { postgresText, readPostgresText } from '../sql/types/postgres/text-form.ts'
import type { SqlType } from '../sql/types/sql-type.ts'
import { readValue, writeValue } from '../sql/types/value-codec.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const NUMERIC: SqlType = { kind: 'numeric' }
const INTERVAL: SqlType = { kind: 'interval' }

async function errorOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : ''
}

test("F48: the binary forms are PostgreSQL's, and values and keys are read back", () => {
  for (const [type, text, hex] of [
    [NUMERIC, 'NaN', '00000000c0000000'],
    [NUMERIC, 'Infinity', '00000000d0000020'],
    [NUMERIC, '-Infinity', '00000000f0000020'],
    [INTERVAL, 'infinity', '7fffffffffffffff7fffffff7fffffff'],
    [INTERVAL, '-infinity', '80000000000000008000000080000000'],
  ] as const) {
    const value = readPostgresText(text, type, 'UTC')
    assert.equal(postgresBinary(value, type).toString('hex'), hex)
    assert.deepEqual(readPostgresBinary(Buffer.from(hex, 'hex'), type), value)
    assert.equal(jsonCell(value, type), `"${text}"`)
    assert.deepEqual(decodeKey([type], encodeKey([type], [value])), [value])
    const writer = new ByteWriter()
    writeValue(writer, value)
    assert.deepEqual(readValue(new ByteReader(writer.finish())), value)
  }
})

test('F48: Parquet has NULL for a decimal NaN, except in a key', () => {
  const nan = readPostgresText('NaN', NUMERIC, 'UTC')
  const column = { id: 1, name: 'n', type: { ...NUMERIC, modifiers: [4, 2] } }
  assert.equal(fileColumnOf(column).physical(nan), null)
  assert.equal(fileColumnOf(column, 0).physical(nan), 10_000n)
  assert.equal(fileColumnOf({ ...column, type: NUMERIC }).physical(nan), 'NaN')
})

test('F48: COPY reads a bare number in the last field of the column', () => {
  const days = withModifier(INTERVAL, 0x8ffff)
  const value = new FieldReader(days, { timeZone: 'UTC' }).ofText('3')
  assert.equal(postgresText(value, days, 'UTC'), '3 days')
})

test('F48: an index expression never makes such a value of another type, and DECIMAL cannot hold one', async () => {
  const node = new SqlNode()
  const session = new LocalSession(node)
  await node.rows('CREATE TABLE classic (id INT PRIMARY KEY, d DECIMAL(8, 2))')
  await session.query('CREATE TABLE t (id int PRIMARY KEY, s text); CREATE INDEX ON t ((s::numeric))')
  assert.match(await errorOf(session, "INSERT INTO t VALUES (1, 'NaN')"), /^0A000 NaN or Infinity/)
  assert.match(await errorOf(session, "INSERT INTO classic VALUES (1, 'NaN')"), /^0A000 cannot convert NaN/)
})

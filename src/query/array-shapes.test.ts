/** Arrays with several dimensions (P4) outside the text protocol and in keys. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeKey, encodeKey } from '../sql/rows/key-codec.ts'
import { compareValues } from '../sql/types/compare.ts'
import { jsonCell } from '../sql/types/kalam-json.ts'
import { postgresBinary, readPostgresBinary } from '../sql/types/postgres/binary-form.ts'
import { readPostgresText } from '../sql/types/postgres/text-form.ts'
import type { SqlType } from '../sql/types/sql-type.ts'
import type { Value } from '../sql/types/value.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const INT: SqlType = { kind: 'int' }
const INTS: SqlType = { kind: 'array', element: INT }

test("P4: the binary form is PostgreSQL's, and JSON has nested lists", () => {
  const value = readPostgresText('{{1},{NULL}}', INTS, 'UTC')
  const header = '00000002 00000001 00000017 00000002 00000001 00000001 00000001'
  const bytes = Buffer.from(`${header} 00000004 00000001 ffffffff`.replaceAll(' ', ''), 'hex')
  assert.deepEqual(postgresBinary(value, INTS), bytes)
  assert.deepEqual(readPostgresBinary(bytes, INTS), value)
  assert.throws(() => readPostgresBinary(bytes.subarray(0, -4), INTS), /binary/)
  assert.equal(jsonCell(value, INTS), '[[1],[null]]')
})

test('Q3: keys with shapes sort like their values before another column, and are read back', () => {
  const lowest = {
    int: '-2147483648',
    text: '""',
    numeric: '-1e99',
    double: '-Infinity',
    bytes: '""',
  } as const
  for (const [kind, low] of Object.entries(lowest)) {
    const types: SqlType[] = [{ kind: 'array', element: { kind } } as SqlType, INT]
    const texts = [
      '{1}',
      '{{1}}',
      '{{{1}}}',
      `{1,${low}}`,
      `{{1,${low}}}`,
      '{1,1}',
      '{{1,1}}',
      '{{1},{1}}',
      '{1,NULL}',
    ]
    const rows: Value[][] = texts.map((text, at) => [readPostgresText(text, types[0] as SqlType, 'UTC'), -at])
    const keys = rows.map((row) => encodeKey(types, row))
    assert.deepEqual(rows.toReversed().sort(compareValues), rows, kind)
    assert.deepEqual(keys.toSorted(), keys, kind)
    for (const [at, key] of keys.entries())
      assert.equal(compareValues(decodeKey(types, key), rows[at] ?? null), 0)
  }
})

test('P4: nested lists in a JSON parameter are dimensions', async () => {
  const node = new SqlNode()
  await new LocalSession(node).query('CREATE TABLE t (id int PRIMARY KEY, a int[])')
  await node.rows('INSERT INTO t VALUES (1, $1)', { json: '[[1,2],[3,null]]' })
  assert.deepEqual(await node.rows('SELECT a FROM t'), [[readPostgresText('{{1,2},{3,NULL}}', INTS, 'UTC')]])
})

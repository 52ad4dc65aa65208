/** Tests of the dialect in which a SQL file without --dialect runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { linesOf, textOf } from '../files/text.ts'
import { dialectOfFile } from './file-dialect.ts'

function choice(text: string, timeZone = 'UTC'): Promise<string> {
  async function* chunks(): AsyncGenerator<Buffer> {
    yield Buffer.from(text)
  }
  const lines = linesOf(textOf(chunks(), undefined))
  return dialectOfFile(lines, timeZone, new AbortController().signal).catch(({ remedy }) =>
    /--dialect/.test(remedy) ? 'open' : remedy,
  )
}

const table = (column: string): string => `CREATE TABLE t (id int PRIMARY KEY, ${column});\n`
const OPEN = table('v numeric')

test('a file whose meaning depends on the dialect must name it', async () => {
  const columns =
    'v NUMERIC|v serial|v real|v jsonb|v char(3)|v timestamp(0)|v int GENERATED ALWAYS AS IDENTITY'
  for (const text of [
    ...columns.split('|').map(table),
    `BEGIN; ALTER TABLE t ADD v decimal; COMMIT;`,
    `-- A line may end in a carriage return.\r${OPEN}`,
    'CREATE VIEW v AS SELECT avg(id) FROM t;',
    'INSERT INTO t VALUES (1, ARRAY[1, 2]);',
    "INSERT INTO t VALUES (1, '2024-01-31 10:00+02');",
  ])
    assert.equal(await choice(text), 'open', text)
  for (const text of ["INSERT INTO t VALUES (1, '2024-01-31 10:00');", table('v timestamp DEFAULT now()')])
    assert.deepEqual([await choice(text), await choice(text, 'Asia/Tokyo')], ['classic', 'open'], text)
})

test('a file needs no flag if it shows its dialect, or means the same in both', async () => {
  for (const text of [
    table('a numeric(10, 2), b varchar(9), c timestamptz, d boolean, e double precision, f uuid, g bytea'),
    `${table('v texxt')}SELEC 1;`,
    `\\dialect classic\n${OPEN}`,
    `${OPEN}\\dialect postgres\n`,
    `CREATE NAMESPACE IF NOT EXISTS shop;\n${OPEN}`,
    'CREATE TABLE "default".t (\n  v FLOAT\n);',
    `${OPEN}${table('v DATETIME')}`,
    "INSERT INTO shop.t (a, b) VALUES\n('2024-01-31 10:00:00', '2024-01-31 10:00+02');",
  ])
    assert.equal(await choice(text, 'Asia/Tokyo'), 'classic', text)
  for (const text of [
    table('v inet'),
    table('v int[]'),
    "CREATE TYPE mood AS ENUM ('ok');",
    'DO $$ BEGIN END $$;',
  ])
    assert.equal(await choice(`${OPEN}${text}`), 'postgres', text)
})

/** Tests of the SQL editor's model: what it stores of a text, and how it reads and keeps results. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cellText } from '../../console/model/cell-text.ts'
import { cellOfText, EditorResult, textColumn } from '../../console/model/editor-result.ts'
import { resultFile } from '../../console/model/result-file.ts'
import { withoutSecrets } from '../../console/text/statements.ts'

test('no secret reaches storage, however it is written or half written', () => {
  const texts = [
    "ALTER ROLE a PASSWORD /* hush */ E'hush\\'; hush'",
    "ALTER ROLE a PASSWORD 'hush; hush",
    "SELECT md5('hush') AS password, 'unfinished",
    "SELECT 'unfinished; ALTER ROLE a PASSWORD 'hush'",
    `SELECT "unfinished; SELECT crypt('hush', '')`,
    'ALTER ROLE a PASSWORD hush',
    'CREATE USER a WITH PASSWORD "hush"',
    "CREATE USER a WITH PASSWORD 'a'\n'hush'",
    "DO $$ BEGIN PERFORM 1; CREATE ROLE a PASSWORD 'hush'; END $$",
    "-- ALTER ROLE a PASSWORD 'hush';",
    "INSERT INTO people (name, password) VALUES ('a', 'hush')",
    "SELECT crypt('hush', gen_salt('bf'))",
    "SELECT 'postgres://a:hush@db/shop'",
  ]
  for (const text of texts) {
    const stored = withoutSecrets(`SELECT 'kept' /* too */;\n${text}`)
    assert.doesNotMatch(stored, /hush/)
    assert.ok(stored.startsWith("SELECT 'kept' /* too */;\n"), stored)
  }
  const harmless = 'SELECT id, password FROM people WHERE id = 1'
  assert.equal(withoutSecrets(harmless), harmless)
})

test('arrays are shown as they came, and files have their types', () => {
  const cells = [
    ['text[]', '{{"a,\\"b\\\\",NULL},{"NULL",""}}'],
    ['bigint[]', '{9007199254740993}'],
    ['integer[]', '[0:0]={1}'],
    ['jsonb[]', '{"{\\"a\\": 1}"}'],
    ['date', '2020-01-02'],
  ] as const
  const columns = cells.map(([type], at) => textColumn(`c${at}`, type))
  const row = columns.map((column, at) => cellOfText(column, cells[at]?.[1] ?? null))
  assert.deepEqual(
    columns.map((column, at) => cellText(column, row[at])),
    cells.map(([, text]) => text),
  )
  const result = { columns, rows: [row] }
  assert.equal(
    resultFile(result, 'json').parts[1]?.trim(),
    '{"c0": [["a,\\"b\\\\", null], ["NULL", ""]], "c1": [9007199254740993], "c2": "[0:0]={1}", "c3": [{"a": 1}], "c4": "2020-01-02"}',
  )
  assert.match(resultFile(result, 'spreadsheet').parts[1] ?? '', /,2020-01-02\s*$/)
})

test('the rows that are kept are the first ones, without gaps', () => {
  const result = new EditorResult('', false, { bytes: 1_000 })
  for (const bytes of [400, 900, 1]) result.addRow(bytes, () => [bytes])
  assert.deepEqual([result.rows, result.rowCount], [[[400]], 3])
})

/** Tests of VARCHAR(n): columns reject longer strings, and CAST truncates them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'

async function table(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, short VARCHAR(3), other CHAR(2), rest VARCHAR)')
  await node.rows("INSERT INTO t VALUES (1, 'abc', 'de', 'as long as it likes')")
  return node
}

test('a column refuses texts of more characters than it was declared for', async () => {
  const node = await table()
  const longer = "value too long for column 'short': the maximum is 3 characters, but 4 were given"
  for (const [text, message] of [
    ["INSERT INTO t VALUES (2, 'abc', ''), (3, 'abcd', '')", `${longer} (row 2)`],
    ["INSERT INTO t VALUES (1, 'ok', '') ON CONFLICT (id) DO UPDATE SET short = 'abcd'", longer],
    ["UPDATE t SET short = short || 'd'", longer],
    [
      'UPDATE t SET other = 123',
      "value too long for column 'other': the maximum is 2 characters, but 3 were given",
    ],
  ] as const) {
    await assert.rejects(node.rows(text), { message }, text)
  }
  // Length counts code points, not UTF-16 code units.
  await node.rows("INSERT INTO t VALUES (2, '𝒳𝒴𝒵', NULL)")
  assert.deepEqual(await node.rows('SELECT id, short, other FROM t'), [
    [1, 'abc', 'de'],
    [2, '𝒳𝒴𝒵', null],
  ])
})

test('CAST cuts a text to the length of its type', async () => {
  const cut = "SELECT CAST('abcdef' AS VARCHAR(3)), 'abc'::CHAR(2), 12345::VARCHAR(2), CAST('abc' AS VARCHAR)"
  assert.deepEqual(await new SqlNode().rows(cut), [['abc', 'ab', '12', 'abc']])
  await assert.rejects(new SqlNode().rows("SELECT 'a'::VARCHAR(0)"), /VARCHAR length 0 is not between 1 and/)
})

test('a longer length is set at once; a shorter one is refused while there are rows', async () => {
  const node = await table()
  const modify = (type: string): Promise<unknown> => node.rows(`ALTER TABLE t MODIFY COLUMN short ${type}`)
  await assert.rejects(modify('VARCHAR(2)'), /from VARCHAR\(3\) to VARCHAR\(2\): some values might not fit/)
  await modify('VARCHAR(4)')
  await node.rows("UPDATE t SET short = 'abcd'")
  await assert.rejects(node.rows("UPDATE t SET short = 'abcde'"), /the maximum is 4 characters/)
  await modify('TEXT')
  await node.rows("UPDATE t SET short = 'abcde'")
  await assert.rejects(modify('VARCHAR(9)'), /from TEXT to VARCHAR\(9\)/)
  await assert.rejects(node.rows("ALTER TABLE t ADD COLUMN x VARCHAR(2) DEFAULT 'long'"), /column 'x'/)
  await node.rows("ALTER TABLE t ADD COLUMN x TEXT DEFAULT 'as long as it likes'")
  assert.deepEqual(await node.rows('SELECT x FROM t'), [['as long as it likes']])
  await node.rows('DELETE FROM t')
  await modify('VARCHAR(1)')
  await assert.rejects(node.rows("INSERT INTO t VALUES (1, 'ab')"), /the maximum is 1 characters/)
})

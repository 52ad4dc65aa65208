/** Tests of the sqllogictest runner: files are read as their authors intend, and only the expected result passes. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readRecords } from './records.ts'
import { causesOf, markdownOf, shareOf } from './report.ts'
import { type RecordAnswer, runRecords } from './run-records.ts'

const VALUES = `hash-threshold 8

statement ok
CREATE TABLE t1(a INTEGER)

skipif postgresql
statement ok
never

onlyif mysql # aggregate syntax
query I
never

# a comment
statement error
UPDATE t1 SET z=1

query IRT rowsort label-1
SELECT a, b, c
  FROM t1
----
1
0.062
(empty)
2
NULL
x

query I valuesort
SELECT a FROM t1 WHERE a IN (SELECT 1)
----
3 values hashing to 1e6b86cfa4b0f9c8cdd60ffc4eb8b1a1

query I valuesort
SELECT a+0 FROM t1
----
3 values hashing to c0710d6b4f15dfa88f600b0e6b624077

skipif sqlite
halt

query I
never
`

const ROWS = `include other.slt

query TI rowsort
select a, b from t;
----
b 2
a  1
`

function answer(types: readonly unknown[], ...rows: readonly (readonly unknown[])[]): RecordAnswer {
  return { kind: 'done', types, rows }
}

describe('sqllogictest', () => {
  const none = () => ''

  test("records of SQLite's files: conditions, sorting, values by the letter of their column", async () => {
    const file = readRecords(VALUES, false, 'postgresql', none)
    assert.equal(file.skipped, 3)
    assert.deepEqual(
      file.records.map(({ line, kind, isError }) => [line, kind, isError]),
      [
        [3, 'statement', false],
        [15, 'statement', true],
        [18, 'query', false],
        [29, 'query', false],
        [34, 'query', false],
      ],
    )
    const outcomes = await runRecords(file, async (sql) => {
      if (sql.startsWith('UPDATE')) return { kind: 'error', message: "column 'z' does not exist" }
      if (/IN \(|a\+0/.test(sql)) return answer(['Int'], [3], [1], [2])
      return answer(['BigInt', 'Double', 'Text'], ['2', null, 'x'], ['1', 0.0625, ''])
    })
    assert.deepEqual(
      outcomes.map(({ subject, problem }) => [subject, problem]),
      [
        ['plain', ''],
        ['plain', ''],
        ['plain', ''],
        ['subquery', 'expected 3 values hashing to 1e6b86cfa4b0f9c8cdd60ffc4eb8b1a1, got 1 | 2 | 3'],
        ['plain', ''],
      ],
    )
    const files = [{ name: 'x', skipped: 3, outcomes }]
    assert.match(markdownOf(files), /\| x \| 4 \| 100\.0 % \| 5 \| 80\.0 % \| 3 \|/)
    assert.equal(causesOf(files, true, 9), '')
    assert.match(causesOf(files, false, 9), /^1 subquery: another answer\n {4}x:29: SELECT a/)
  })

  test('records of newer projects: a row on each line, and files that name others', async () => {
    const file = readRecords(ROWS, true, 'postgresql', () => 'statement ok\ncreate table t (a text)')
    assert.equal(file.records.length, 2)
    const outcomes = await runRecords(file, async () => answer(['Text', 'Int'], ['a', 1], ['b', 2]))
    assert.equal(shareOf(outcomes), '100.0 %')
  })

  test('what is not supported is not the error that a record expects', async () => {
    const file = readRecords('statement error\nDROP VIEW v', false, 'postgresql', none)
    const outcomes = await runRecords(file, async () => ({
      kind: 'error',
      message: 'DROP VIEW is not supported',
    }))
    assert.equal(shareOf(outcomes), '0.0 %')
  })
})

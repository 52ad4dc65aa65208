/** Tests of the sqllogictest runner: files are read as their authors intend, and only the expected result passes. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readRecords } from './records.ts'
import { causesOf, markdownOf, missedTargets, percentPassed } from './report.ts'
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
      outcomes.map(({ problem }) => problem),
      ['', '', '', 'expected 3 values hashing to 1e6b86cfa4b0f9c8cdd60ffc4eb8b1a1, got 1 | 2 | 3', ''],
    )
    const files = [{ name: 'x', skipped: 3, outcomes }]
    assert.match(markdownOf(files), /\| x \| 5 \| 1 \| 80\.00% \| 3 \|/)
    assert.match(causesOf(files, 9), /^1 different result\n {4}x:29: SELECT a/)
    assert.deepEqual(missedTargets(files), [
      'x: 80% passed; the target is 96%',
      'All files: 80% passed; the target is 99.5%',
    ])
  })

  test('records of newer projects: a row on each line, and files that name others', async () => {
    const file = readRecords(ROWS, true, 'postgresql', () => 'statement ok\ncreate table t (a text)')
    assert.equal(file.records.length, 2)
    const outcomes = await runRecords(file, async () => answer(['Text', 'Int'], ['a', 1], ['b', 2]))
    assert.equal(percentPassed(outcomes), 100)
  })

  test('what is not supported is not the error that a record expects', async () => {
    const file = readRecords('statement error\nDROP TRIGGER v', false, 'postgresql', none)
    const outcomes = await runRecords(file, async () => ({
      kind: 'error',
      message: 'DROP TRIGGER is not supported',
    }))
    assert.equal(percentPassed(outcomes), 0)
  })

  test('a file that is below its target is reported, whatever its failed records are about', async () => {
    const text = ['CREATE VIEW v AS SELECT 1', 'SELECT 1'].map((sql) => `statement ok\n${sql}\n`).join('\n')
    const outcomes = await runRecords(readRecords(text, false, 'postgresql', none), async (sql) =>
      sql === 'SELECT 1' ? answer([]) : { kind: 'error', message: 'not supported' },
    )
    assert.equal(missedTargets([{ name: 'x', skipped: 0, outcomes }])[0], 'x: 50% passed; the target is 96%')
  })
})

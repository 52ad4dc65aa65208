/** Tests with bytes that cluster version 10 wrote to logs and stores. Every later version must read them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QueryPipeline } from '../../sql/executor/pipeline/pipeline.ts'
import { ResultSink } from '../../sql/executor/result-sink.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { parse } from '../../sql/parser/parse.ts'
import { decodeResultQuery } from '../../sql/write-format/result-query.ts'
import { CountedSlice } from '../../testing/counted-slice.ts'
import { RowList } from '../../testing/queries/sql-node.ts'
import { replayed } from '../request/replayed-answer.ts'

const GROUPED = 'SELECT DISTINCT COUNT(*) + 2 AS c FROM t GROUP BY s ORDER BY 1 DESC LIMIT 1'
const TRANSACTION = `BEGIN; INSERT INTO t VALUES (1,'a'); DELETE FROM t RETURNING s; SELECT 7 AS n; ${GROUPED}; COMMIT`

const bytes = (...lines: string[]) => Buffer.from(lines.join(''), 'base64')
const open = (columns: RowList['columns']) => new RowList(columns)

test('a result query', () => {
  const { plan, width, values } = decodeResultQuery(
    bytes(
      'AQAAAAEBAAAAAgcCAAAAAQAAAAUAAABjb3VudAQAAAAAAAAAAAAAAAEAAAAEBB4AAAACAAAAAgQBAAAAAQMAAAAAAQEAAAAAAAAA',
      'AQAAAAIEAAAAAAEBAQEBBAEAAAAAAgAAAAMCAAAAAwEAAAA=',
    ),
  )
  const memory = { take() {} }
  const result = open([])
  const context = { frame: { values, context: {} as StatementContext }, memory }
  const input = new QueryPipeline(plan).open(context, new ResultSink(result, width, memory))
  for (const s of ['a', 'b', 'b']) input.add({ at: () => s })
  assert.ok(input.finish(new CountedSlice(1_000)))
  assert.deepEqual(result.rows, [[4]])
})

test('the stored answer of a transaction', () => {
  const { outcome } = replayed(
    parse(TRANSACTION),
    bytes(
      'KjENCiQxODANCgMAAAABAQCOAAAABQAAAAAaAAAAVHJhbnNhY3Rpb24gc3RhcnRlZCAoYjEtMSkAAAAAAAAAAAEBAAAAAQAAAHMH',
      'AAAAAAEBAAAAAQAAAG4DAAAAAQEAAAABAAAAAwcAAAABAQAAAAEAAABjBAAAAAAAHAAAAFRyYW5zYWN0aW9uIGNvbW1pdHRlZCAo',
      'YjEtMSkAAAAAAAAAAAECAAAAAQAAAAEAAAAGAQAAAGEAAAAAAAAAAA0K',
    ),
    { rows: open },
  )
  assert.ok(outcome?.kind === 'results')
  const shown = outcome.results.map((result) => {
    if (result.kind === 'done') return result.message
    const table = result.kind === 'rows' ? result : result.returned
    return [result.count, table?.columns[0]?.name, (table?.sink as RowList | undefined)?.rows]
  })
  assert.deepEqual(shown, [
    'Transaction started (b1-1)',
    [1, undefined, undefined],
    [1, 's', [['a']]],
    [1, 'n', [[7]]],
    [0, 'c', []],
    'Transaction committed (b1-1)',
  ])
})

test('a stored failure', () => {
  const { outcome } = replayed(
    parse('SELECT nope'),
    bytes(
      'KjENCiQ3NQ0KAAAAAD4AAAABAAAAAjQAAAB7Im51bWJlciI6MjAwLCJ2YWx1ZXMiOlsibm9wZSIsIiJdLCJhdCI6NDgsInJvdyI6',
      'LTF9AAEAAAAADQo=',
    ),
    { rows: open },
  )
  assert.ok(outcome?.kind === 'error' && outcome.error.kind === 'sql')
  assert.deepEqual([outcome.error.failure.code, outcome.error.failure.values[0]], ['UNKNOWN_COLUMN', 'nope'])
})

/** Tests that filtering and decoding a span gives what the closures give for each of its rows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import type { RowSpan } from '../../../lib/row-span.ts'
import { fixedStatementContext } from '../../../testing/sql/expressions.ts'
import { COLUMN_TYPES, pick, randomValue } from '../../../testing/sql/random-values.ts'
import { tableOf } from '../../../testing/sql/tables.ts'
import { spanOf } from '../../../testing/storage/map-store.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { compile } from '../../expression/compile.ts'
import type { Expression } from '../../expression/expression.ts'
import { coerceForComparison } from '../../expression-binder/call.ts'
import { commonType, condition } from '../../expression-binder/coerce.ts'
import { evaluateHoisted, hoist } from '../../expression-binder/hoist.ts'
import { inputsOf } from '../../expression-binder/inputs.ts'
import { FUNCTION } from '../../functions/function-numbers.ts'
import { encodeKey } from '../../rows/key-codec.ts'
import { encodeRow, StoredRow } from '../../rows/row-codec.ts'
import { TableKeyspace } from '../../rows/storage-keys.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import { castValue } from '../../types/cast.ts'
import { type SqlType, TEXT } from '../../types/sql-type.ts'
import type { Value } from '../../types/value.ts'
import { SpanReader } from '../span-reader.ts'
import { spanFilterOf } from './span-filters.ts'

const { equal, notEqual, less, lessOrEqual, greater, greaterOrEqual, like, not } = FUNCTION
const OPERATORS = [equal, notEqual, less, lessOrEqual, greater, greaterOrEqual, FUNCTION.in]
const TYPES: readonly SqlType[] = [...COLUMN_TYPES, { kind: 'decimal', precision: 19, scale: 0 }]

/** Column 1 is the key. */
function encoded(table: TableDefinition, rows: readonly (readonly Value[])[]): RowSpan {
  const keyspace = TableKeyspace.visibleTo('ann', table)
  return spanOf(
    rows.map((values) => ({
      key: keyspace.row(encodeKey([table.columns[0]?.type as SqlType], values)),
      value: encodeRow(table, (id) => values[id - 1] as Value, 1, 1),
    })),
  )
}

/** Compares the rows that both ways select and decode. Returns false if no span filter applies. */
function check(table: TableDefinition, span: RowSpan, conjunct: Expression): boolean {
  const context = fixedStatementContext()
  const taken: Expression[] = []
  const hoisted = hoist(conjunct, taken)
  const frame = { context, values: evaluateHoisted(taken, { context, values: [] }) }
  const reader = new SpanReader(table, span)
  if (spanFilterOf(hoisted, frame.values)?.(reader) !== true) return false
  const holds = compile(hoisted)
  const expected = Array.from({ length: span.count }, (_, i) =>
    new StoredRow().set(table, span.key(i), span.bytes.subarray(span.starts[i], span.ends[i])),
  ).filter((row) => holds(row, frame) === true)
  for (const { id } of table.columns) {
    const values: Value[] = []
    if (!reader.decode(id, values, 0)) {
      for (let i = 0; i < reader.count; i++) values.push(reader.read(i, new StoredRow()).at(id))
    }
    assert.deepEqual(
      values,
      expected.map((row) => row.at(id)),
    )
  }
  return true
}

test('comparisons with values and with other columns, across types', () => {
  const random = new SeededRandom(1)
  const applied = new Set<string>()
  for (let round = 0; round < 6_000; round++) {
    const type = pick(random, TYPES)
    const other = pick(
      random,
      TYPES.filter((one) => commonType([type, one]) !== null),
    )
    const kind = pick(random, ['shared', 'user'] as const)
    const table = tableOf([{ type }, { type }, { type: other }], { kind })
    const nullable = (of: SqlType): Value => (random.below(6) === 0 ? null : randomValue(random, of))
    const rows = Array.from({ length: 12 }, () => [
      randomValue(random, type),
      nullable(type),
      nullable(other),
    ])
    const column = 1 + random.below(2)
    const operand = (): Expression => {
      if (random.below(8) === 0) return { kind: 'column', type: other, column: 3 }
      // A stored value, converted with rounding, lies on or next to a boundary.
      const isNear = random.below(3) > 0
      const value = isNear ? castValue(pick(random, rows)[column - 1] as Value, type, other) : nullable(other)
      return { kind: 'constant', type: other, value }
    }
    try {
      const operator = pick(random, OPERATORS)
      const operands = Array.from({ length: operator === FUNCTION.in ? 3 : 1 }, operand)
      const args = coerceForComparison(
        [{ kind: 'column', type, column }, ...operands],
        '=',
        -1,
        inputsOf([], []),
      )
      const conjunct =
        random.below(3) === 0 ? condition(not, [condition(operator, args)]) : condition(operator, args)
      if (check(table, encoded(table, rows), conjunct)) applied.add(`${type.kind} ${other.kind}`)
    } catch (error) {
      // Some values do not fit the other type.
      if (!(error instanceof SqlFailure)) throw error
    }
  }
  const common = [
    'int bigint',
    'int decimal',
    'int double',
    'decimal decimal',
    'date timestamp',
    'double int',
    'text text',
  ]
  assert.deepEqual(
    common.filter((pair) => !applied.has(pair)),
    [],
  )
})

test('LIKE patterns with %', () => {
  const random = new SeededRandom(2)
  const textOf = (characters: readonly string[]): string =>
    Array.from({ length: random.below(6) }, () => pick(random, characters)).join('')
  const table = tableOf([{ type: { kind: 'int' } }, {}])
  for (let round = 0; round < 1_000; round++) {
    const rows = Array.from({ length: 20 }, (_, id) => [id, id === 7 ? null : textOf(['a', 'b', 'ä'])])
    const pattern: Expression = { kind: 'constant', type: TEXT, value: textOf(['a', 'b', 'ä', '%', '%']) }
    const matches = condition(like, [{ kind: 'column', type: TEXT, column: 2 }, pattern])
    assert.ok(check(table, encoded(table, rows), round % 2 === 0 ? matches : condition(not, [matches])))
  }
})

/** Tests of the cost limit for evaluating conditions on _deleted during planning. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tableOf } from '../../testing/sql/tables.ts'
import type { Expression } from '../expression/expression.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { DELETED_COLUMN } from '../schema/definition.ts'
import { withDeletedRows } from './deleted-rows.ts'

test('Q8: functions beside _deleted are counted', () => {
  const type = { kind: 'boolean' } as const
  const deleted: Expression = { kind: 'column', type, column: DELETED_COLUMN }
  const args = [0, 1].map((index): Expression => ({ kind: 'value', type: { kind: 'text' }, index }))
  const isLike: Expression = { kind: 'call', type, function: FUNCTION.like, args }
  const oneOf = (count: number): Expression => {
    const others = Array.from({ length: count }, () => isLike)
    return { kind: 'call', type, function: FUNCTION.or, args: [deleted, ...others] }
  }
  const inputs = inputsOf(
    ['a'.repeat(500_000), 'b'].map((text) => ({ kind: 'text', text })),
    [],
  )
  const table = tableOf([{ name: 'id', type: { kind: 'int' } }])
  const from = { kind: 'table', relation: 0, table, isDeleted: false } as const
  assert.deepEqual(withDeletedRows(from, [oneOf(1)], inputs), { ...from, isDeleted: true })
  assert.throws(() => withDeletedRows(from, [oneOf(3000)], inputs), { code: 'CPU_LIMIT' })
})

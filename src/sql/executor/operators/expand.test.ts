/** Tests of P8 for set-returning functions and grouping sets: they can pause anywhere, and long values end a slice. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Slice, WeighedSlice } from '../../../lib/slice.ts'
import { startSelect } from '../../../testing/queries/direct-select.ts'
import type { Definitions } from '../../schema/definition.ts'
import type { Value } from '../../types/value.ts'

const definitions = { namespace: () => null } as unknown as Definitions

function run(text: string, newSlice: () => Slice): { rows: Value[][]; slices: number } {
  const { rows, work } = startSelect(text, { definitions, namespace: 'app', rowsOf: () => 0 }, () =>
    assert.fail('The query reads no table'),
  )
  let slices = 1
  while (work.step(newSlice()) === 'again') assert.ok(++slices < 10_000, `${text} makes no progress`)
  return { rows, slices }
}

function stepsOf(count: number): Slice {
  let left = count
  return { shouldContinue: () => left-- > 0 }
}

test('P8: the rows are the same wherever a query pauses', () => {
  for (const text of [
    "SELECT n, generate_series(1, (SELECT max(g) FROM generate_series(1, n) g)), unnest(ARRAY['a', 'b']) FROM generate_series(0, 5) n",
    'SELECT * FROM generate_series(1, 4) a, generate_series(a, 3) WITH ORDINALITY b',
    'SELECT n % 2, n % 3, GROUPING(n % 3), json_agg(n) FROM generate_series(1, 20) n GROUP BY CUBE (1, 2)',
  ]) {
    const { rows } = run(text, () => stepsOf(Number.POSITIVE_INFINITY))
    assert.ok(rows.length > 5)
    for (const steps of [1, 2, 3, 7]) assert.deepEqual(run(text, () => stepsOf(steps)).rows, rows, text)
  }
})

test('P8: a slice can end between the calls that scan long arguments for one row', () => {
  const calls = Array.from(
    { length: 20 },
    (_none, i) => `string_to_table(repeat('x', 100000), '${i}') IS NULL`,
  )
  const { rows, slices } = run(`SELECT ${calls}`, () => new WeighedSlice(150_000))
  assert.equal(rows.length, 1)
  assert.ok(slices >= calls.length, `${slices} slices`)
})

/** Tests of hash aggregation: its memory accounting, and the groups of spilled rows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { CountedSlice } from '../../../testing/counted-slice.ts'
import { fixedStatementContext } from '../../../testing/sql/expressions.ts'
import { compileAccumulator } from '../../expression/accumulate.ts'
import type { Expression } from '../../expression/expression.ts'
import { aggregatesNamed } from '../../functions/function-table.ts'
import type { Value } from '../../types/value.ts'
import { HashAggregate } from './hash-aggregate.ts'
import { ComputedRow } from './operator.ts'

const GROUPS = 20
const ROWS = 50

test('Q11: what a group makes at its end is counted, and given back with its row', () => {
  const text: Expression = { kind: 'column', type: { kind: 'text' }, column: 1 }
  const list = compileAccumulator({
    aggregate: must(aggregatesNamed('array_agg')[0], 'aggregate'),
    type: { kind: 'json' },
    args: [text],
    isDistinct: false,
    filter: null,
    order: [{ expression: text, isDescending: false, nullsFirst: false }],
  })
  let held = 0
  const take = (bytes: number): void => {
    held += bytes
  }
  const whenPassed: number[] = []
  let listBytes = 0
  const next = {
    add(row: ComputedRow): boolean {
      whenPassed.push(held)
      listBytes = 2 * (row.at(1) as string).length
      return true
    },
    finish: () => true,
  }
  const groups = new HashAggregate(
    { keys: [(row) => row.at(0)], accumulators: [list], first: null, grows: true },
    { frame: { values: [], context: fixedStatementContext() }, memory: { take } },
    next,
  )
  for (let i = 0; i < GROUPS * ROWS; i++) groups.add(new ComputedRow([i % GROUPS, `${i}`.padStart(100)]))
  const before = held
  while (!groups.finish(new CountedSlice(7)));
  assert.equal(whenPassed.length, GROUPS)
  assert.ok((whenPassed[0] as number) >= before + listBytes)
  for (const [at, bytes] of whenPassed.entries()) {
    assert.ok(at === 0 || bytes < (whenPassed[at - 1] as number) - ROWS * 100)
  }
  assert.ok(held < GROUPS * 300, `${held}`)
})

test('O14: keys with the same hash get their own groups, and equal keys share one', () => {
  const groups = new HashAggregate(
    { keys: [(row) => row.at(0)], accumulators: [], first: null, grows: false },
    { frame: { values: [], context: fixedStatementContext() }, memory: { take: () => null } },
    { add: () => true, finish: () => true },
  )
  const ones = [1, 2].map((scale) => ({ units: 10n ** BigInt(scale), scale }))
  const byHash: Value[][] = [['a', 'a'], ['b', 'c', 'b', 'd', 'c'], [null], ones, [NaN, NaN]]
  assert.deepEqual(
    byHash.map((keys) => keys.map((key, at) => groups.openGroup([0, key], 1, at === 0))),
    [[0, 0], [1, 2, 1, 3, 2], [4], [5, 5], [6, 6]],
  )
})

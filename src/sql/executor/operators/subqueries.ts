/**
 * Subqueries in expressions. One that is not correlated runs once. A correlated one runs for each set of outer values,
 * and its results are cached while they fit (P9).
 */

import { GrowingMap } from '../../../lib/growing-map.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { FUNCTION } from '../../functions/function-numbers.ts'
import type { SubqueryPlan } from '../../planner/plan.ts'
import { compareValues } from '../../types/compare.ts'
import { extentOf, type Value } from '../../types/value.ts'
import { sizeOfValue } from '../../types/value-codec.ts'
import { sizeOfKey } from '../pipeline/distinct.ts'
import { type HashKey, hashKeyOfRow } from '../pipeline/hash-key.ts'
import { sizeOfValues } from '../pipeline/retained-values.ts'
import type { Column } from './batch.ts'
import { HashTable, keyFunction, NO_ROW } from './hash-table.ts'
import { type CompileNode, Layout } from './layout.ts'
import {
  type CompiledNode,
  type Execution,
  eachRow,
  OperatorRun,
  type Pauses,
  type RunSubquery,
  type Steps,
  stateOf,
} from './operator-run.ts'
import { compileExactly } from './sets.ts'

const OPERATOR = 'A subquery'
/** The memory for the cached results of all correlated subqueries of one execution. */
const CACHE_BYTES = 8 * 1024 * 1024
/** The memory for the keys of all hashed EXISTS of one execution. */
const HASHED_BYTES = 16 * 1024 * 1024
/** Results are not cached for longer outer values, because their key would be a copy. */
const MAX_OUTER_BYTES = 4_096

function cacheKeyOf(plan: SubqueryPlan, outer: readonly Value[]): HashKey | undefined {
  let bytes = 0
  for (const value of outer) bytes += extentOf(value)
  return plan.isCacheable && bytes <= MAX_OUTER_BYTES ? hashKeyOfRow(outer) : undefined
}

export function compileSubquery(plan: SubqueryPlan, compile: CompileNode): RunSubquery {
  const root = compileExactly(plan.root, plan.columns, compile)
  if (plan.kind === 'any') return anySubquery(plan, root)
  const { hashed } = plan
  if (hashed !== undefined)
    return hashedExists(plan, root, hashed.keys, compileSubquery(hashed.fallback, compile))
  return function* (execution, args) {
    const outer = args.slice(plan.operands)
    const key = cacheKeyOf(plan, outer)
    const cache = stateOf(execution, plan, () => new GrowingMap<HashKey, readonly Value[] | null>())
    let row = key === undefined ? undefined : cache.get(key)
    if (row === undefined) {
      const isExists = plan.kind === 'exists'
      try {
        row = yield* onlyRow(open(execution, plan, root, outer, isExists ? 1 : 2), isExists)
      } finally {
        clearSlots(execution, plan)
      }
      if (key !== undefined) {
        const bytes = (row ?? []).reduce<number>((sum, value) => sum + sizeOfValue(value), 2 * sizeOfKey(key))
        if (reserve(execution, bytes, outer.length === 0)) cache.add(key, row)
      }
    }
    if (plan.kind === 'exists') return row !== null
    if (plan.kind === 'fields') return row
    return row === null
      ? null
      : plan.kind === 'scalar'
        ? (row[0] as Value)
        : compareRows(plan.comparison, args, row)
  }
}

/** Takes memory for a cached result, unless the caches are full and the result can be computed again. */
function reserve(execution: Execution, bytes: number, isRequired: boolean): boolean {
  const caches = stateOf(execution, reserve, () => ({ bytes: 0 }))
  if (!isRequired && caches.bytes + bytes > CACHE_BYTES) return false
  execution.memory.take(bytes, OPERATOR)
  caches.bytes += bytes
  return true
}

function open(
  execution: Execution,
  { slots }: SubqueryPlan,
  root: CompiledNode,
  outer: readonly Value[],
  wanted: number,
): OperatorRun {
  slots.forEach((slot, i) => {
    execution.frame.values[slot] = outer[i] as Value
  })
  return new OperatorRun(execution, root, wanted)
}

function clearSlots({ frame }: Execution, { slots }: SubqueryPlan): void {
  for (const slot of slots) frame.values[slot] = null
}

/** Returns null if there is no row. */
function* onlyRow(rows: OperatorRun, ignoresOthers: boolean): Pauses<readonly Value[] | null> {
  let row: readonly Value[] | null = null
  for (const batch of rows) {
    if (typeof batch === 'string') {
      yield batch
      continue
    }
    if (ignoresOthers) return []
    if (row !== null || batch.count > 1) throw new SqlFailure('SUBQUERY_ROWS')
    row = batch.columns.map(([value]) => value as Value)
  }
  return row
}

/** `positions` are those of the arguments that the columns of `root` must equal. */
function hashedExists(
  plan: SubqueryPlan,
  root: CompiledNode,
  positions: readonly number[],
  fallback: RunSubquery,
): RunSubquery {
  const keyOf = keyFunction([...plan.columns.map(({ type }) => type), ...plan.operandTypes])

  /** Returns null if the keys are too large, or if the subquery fails, perhaps for a row that nothing asks for. */
  function* collect(execution: Execution): Pauses<HashTable | null> {
    const table = new HashTable(0, execution.memory, OPERATOR)
    const all = stateOf(execution, hashedExists, () => ({ bytes: 0 }))
    const fits = (): boolean => all.bytes + table.bytes <= HASHED_BYTES
    const rows = new OperatorRun(execution, root, Number.POSITIVE_INFINITY)
    try {
      yield* eachRow(new OperatorRun(execution, NOTHING, 0), rows, null, (row) => {
        const key = keyOf(positions.map((_position, i) => row.at(i)))
        if (key !== null && table.find(key) === NO_ROW) table.add(key, [], [], 0)
        return fits()
      })
      if (fits()) {
        all.bytes += table.bytes
        return table
      }
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
    }
    table.release()
    return null
  }

  return function* (execution, args) {
    if (!execution.state.has(plan)) execution.state.set(plan, yield* collect(execution))
    const table = execution.state.get(plan) as HashTable | null
    if (table === null) return yield* fallback(execution, args)
    return table.find(keyOf(positions.map((at) => args[at] as Value))) !== NO_ROW
  }
}

/** The rows of an ANY subquery for one set of outer values. */
interface AnyRows {
  readonly outer: HashKey | undefined
  readonly table: HashTable
  /** The rows that have a NULL. */
  readonly withNulls: readonly number[]
}

function anySubquery(plan: SubqueryPlan, all: CompiledNode): RunSubquery {
  const isEquality = plan.comparison === FUNCTION.equal
  const root = isEquality || all.columns.length > 1 ? all : extremesOf(all)
  const keyOf = keyFunction([...plan.columns.map(({ type }) => type), ...plan.operandTypes])
  const closures = plan.columns.map(new Layout(root.columns).compile)
  const positions = root.columns.map((_column, position) => position)

  function* collect(execution: Execution, outer: readonly Value[]): Pauses<AnyRows> {
    const rows = open(execution, plan, root, outer, Number.POSITIVE_INFINITY)
    const table = new HashTable(positions.length, execution.memory, OPERATOR)
    const withNulls: number[] = []
    // The rows are pulled by an operator of their own, so that its steps do not mix with those of `rows`.
    yield* eachRow(new OperatorRun(execution, NOTHING, 0), rows, null, (row) => {
      const key = keyOf(closures.map((closure) => closure(row, execution.frame)))
      const isRepeated =
        key === null ? positions.length === 1 && withNulls.length > 0 : table.find(key) !== NO_ROW
      if (isRepeated) return true
      if (key === null) withNulls.push(table.count)
      table.add(key, row.columns, positions, row.index)
      return true
    })
    return { outer: cacheKeyOf(plan, outer), table, withNulls }
  }

  return function* (execution, args) {
    const outer = args.slice(plan.operands)
    let rows = execution.state.get(plan) as AnyRows | undefined
    if (rows?.outer === undefined || rows.outer !== cacheKeyOf(plan, outer)) {
      rows?.table.release()
      execution.state.delete(plan)
      try {
        rows = yield* collect(execution, outer)
      } finally {
        clearSlots(execution, plan)
      }
      execution.state.set(plan, rows)
    }
    const { table, withNulls } = rows
    const key = isEquality ? keyOf(args.slice(0, plan.operands)) : null
    if (table.find(key) !== NO_ROW) return true
    // With a key that is absent, only rows with a NULL can make the result NULL rather than false.
    const count = key === null ? table.count : withNulls.length
    let result: Value = false
    for (let i = 0; i < count; i++) {
      const index = key === null ? i : (withNulls[i] as number)
      const row = table.columns.map((column: Column) => column[index] as Value)
      const found = compareRows(plan.comparison, args, row)
      if (found === true || (found === null && isEquality)) return found
      if (found === null) result = null
      execution.slice.weigh?.(sizeOfValues(row))
      if (!execution.slice.shouldContinue()) yield 'again'
    }
    return result
  }
}

/**
 * Reduces one column to its least and greatest value, and a NULL if it has any. If some value satisfies <, > or <>, one
 * of these does.
 */
function extremesOf(input: CompiledNode): CompiledNode {
  function* run(operator: OperatorRun): Steps {
    const extremes: [Value, Value] = [null, null]
    let hasNull = false
    const keep = (at: 0 | 1, value: Value): void => {
      operator.take(extentOf(value) - extentOf(extremes[at]), OPERATOR)
      extremes[at] = value
    }
    yield* eachRow(operator, operator.open(input), null, (row) => {
      const value = row.at(0)
      const [least, greatest] = extremes
      if (value === null) hasNull = true
      else {
        if (least === null || compareValues(value, least) < 0) keep(0, value)
        if (greatest === null || compareValues(value, greatest) > 0) keep(1, value)
      }
      return true
    })
    const values = [...extremes.filter((value) => value !== null), ...(hasNull ? [null] : [])]
    if (values.length > 0) yield { count: values.length, columns: [values], bytes: 0 }
  }
  return { node: null, columns: input.columns, run }
}

const NOTHING: CompiledNode = { node: null, columns: [], *run() {} }

const ORDERS: ReadonlyMap<number, (order: number) => boolean> = new Map([
  [FUNCTION.less, (order: number) => order < 0],
  [FUNCTION.lessOrEqual, (order: number) => order <= 0],
  [FUNCTION.greater, (order: number) => order > 0],
  [FUNCTION.greaterOrEqual, (order: number) => order >= 0],
])

/** Compares the first values of `left` with `right`, by the rules for (a, b) < (c, d). */
function compareRows(comparison: number, left: readonly Value[], right: readonly Value[]): boolean | null {
  const holds = ORDERS.get(comparison)
  let isUnknown = false
  for (let i = 0; i < right.length; i++) {
    const [a, b] = [left[i] as Value, right[i] as Value]
    const order = a === null || b === null ? null : compareValues(a, b)
    if (order === null && holds !== undefined) return null
    if (order === null) isUnknown = true
    else if (order !== 0) return holds?.(order) ?? comparison === FUNCTION.notEqual
  }
  return isUnknown ? null : (holds?.(0) ?? comparison === FUNCTION.equal)
}

/** Operators that keep no rows: VALUES, filter, project and limit. */

import { columnNumber } from '../../binder/column-numbers.ts'
import { evaluateOnce } from '../../expression/compile.ts'
import type { Evaluate, Expression } from '../../expression/expression.ts'
import { hasLongCall, isVolatile, maySuspend } from '../../expression-binder/hoist.ts'
import type { LimitNode, NodeOf, RowLimit } from '../../planner/plan.ts'
import type { Value } from '../../types/value.ts'
import { sizeOfKey } from '../pipeline/distinct.ts'
import { hashKeyOfRow } from '../pipeline/hash-key.ts'
import { rowCountOf } from '../pipeline/row-operators.ts'
import { type Batch, BatchBuilder, pickColumns } from './batch.ts'
import { type CompileNode, compileInput, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  BatchRow,
  type CompiledNode,
  eachRow,
  evaluateAll,
  type Input,
  type InputOptions,
  type OperatorRun,
  type Pauses,
  type Steps,
} from './operator-run.ts'

const NO_COLUMNS = new Layout([])

export function compileValues(node: NodeOf<'values'>): CompiledNode {
  const columns = (node.values[0] ?? []).map((_item, i) => columnNumber(node.relation, i))
  // Most items are literals, for which a closure would only take memory.
  const closures = new Map(
    node.values
      .flat()
      .filter((item) => maySuspend(item) || isVolatile(item) || hasLongCall(item))
      .map((item) => [item, NO_COLUMNS.compile(item)]),
  )
  return {
    node,
    columns,
    run: (operator) => {
      const { frame } = operator
      const out = new BatchBuilder(columns.length, operator.wanted)
      const row = new BatchRow(operator)
      return operator.drive(out, () => {
        ;(node.values[row.index] as readonly Expression[]).forEach((item, i) => {
          const closure = closures.get(item)
          out.set(i, closure === undefined ? evaluateOnce(item, frame) : closure(row, frame))
        })
        out.endRow()
        return ++row.index < node.values.length
      })
    },
  }
}

export function compileFilter(node: NodeOf<'filter'>, needed: Needed, compile: CompileNode): CompiledNode {
  const input = compile(node.input, withColumnsOf([node.condition], needed))
  const layout = new Layout(input.columns)
  const condition = layout.compile(node.condition)
  const { columns, positions } = layout.keep(needed)
  return {
    node,
    columns,
    run: (operator) =>
      rowsWhere(
        operator,
        operator.open(input, operator.wanted),
        positions,
        (row) => condition(row, operator.frame) === true,
      ),
  }
}

/** The rows of `input` that pass a test, with the columns at `positions`. */
export function rowsWhere(
  operator: OperatorRun,
  input: Input,
  positions: readonly number[],
  test: (row: BatchRow) => boolean,
): Steps {
  const out = new BatchBuilder(positions.length, operator.wanted)
  return eachRow(operator, input, out, (row) => {
    if (!test(row)) return true
    out.copy(0, row.columns, positions, row.index)
    out.endRow()
    return true
  })
}

export function compileProject(node: NodeOf<'project'>, needed: Needed, compile: CompileNode): CompiledNode {
  // As in PostgreSQL, a volatile call runs even if nothing reads its result, because it may have an effect.
  const used = node.items.filter(({ column, expression }) => needed.has(column) || isVolatile(expression))
  const expressions = used.map(({ expression }) => expression)
  const { input, rewrite } = compileInput(node.input, expressions, needed, compile)
  const items = used.map(({ column, expression }) => ({ column, expression: rewrite(expression) }))
  const layout = new Layout(input.columns)
  const kept = layout.keep(needed)
  const [columns, positions] = [[...kept.columns], [...kept.positions]]
  for (const { column, expression } of items) {
    if (expression.kind !== 'column') continue
    columns.push(column)
    positions.push(layout.positionOf(expression.column))
  }
  const computed = items.filter(({ expression }) => expression.kind !== 'column')
  if (computed.length === 0)
    return {
      node,
      columns,
      run: (operator) =>
        picked(operator.open(input, operator.wanted, skipping(operator.scanned?.skipped)), positions),
    }
  const closures = computed.map(({ expression }) => layout.compile(expression))
  const all = columns.concat(computed.map(({ column }) => column))
  const run = (operator: OperatorRun): Steps => {
    const { frame, wanted } = operator
    const out = new BatchBuilder(all.length, wanted)
    const nearest = operator.scanned?.nearest
    return eachRow(operator, operator.open(input, wanted, nearest && { nearest }), out, (row) => {
      for (let i = 0; i < closures.length; i++)
        out.set(positions.length + i, (closures[i] as Evaluate)(row, frame))
      out.copy(0, row.columns, positions, row.index)
      out.endRow()
      return true
    })
  }
  return { node, columns: all, run }
}

function skipping(skipped = 0): InputOptions | undefined {
  return skipped === 0 ? undefined : { skipped }
}

export function* picked(input: Input, positions: readonly number[]): Steps {
  for (const batch of input) yield typeof batch === 'string' ? batch : pickColumns(batch, positions)
}

export interface Counts {
  readonly limit: number
  readonly offset: number
}

export function compileCounts({ limit, offset }: RowLimit): (operator: OperatorRun) => Pauses<Counts> {
  const closures = [offset, limit].map(
    (count): Evaluate => (count === null ? () => null : NO_COLUMNS.compile(count)),
  )
  return function* (operator) {
    const [skipped = null, taken = null] = yield* evaluateAll(operator, closures)
    return {
      offset: rowCountOf(skipped, 'OFFSET') ?? 0,
      limit: rowCountOf(taken, 'LIMIT') ?? Number.POSITIVE_INFINITY,
    }
  }
}

export function compileLimit(node: LimitNode, needed: Needed, compile: CompileNode): CompiledNode {
  const input = compile(node.input, withColumnsOf(node.ties, needed))
  const counts = compileCounts(node)
  const layout = new Layout(input.columns)
  const ties = node.ties.map(layout.compile)
  const all = input.columns.map((_column, position) => position)
  return {
    node,
    columns: input.columns,
    *run(operator) {
      const { limit, offset } = yield* counts(operator)
      if (limit === 0) return
      const rows = operator.open(input, offset + Math.min(limit, operator.wanted), skipping(offset))
      yield* ties.length === 0
        ? limited(rows, offset, offset + limit)
        : withTies(operator, rows, { limit, offset }, ties, all)
    },
  }
}

function* limited(input: Input, start: number, end: number): Steps {
  let seen = 0
  for (const batch of input) {
    if (typeof batch === 'string') {
      yield batch
      continue
    }
    const [from, to] = [Math.max(0, start - seen), Math.min(batch.count, end - seen)]
    if (from < to) yield rowsBetween(batch, from, to)
    seen += batch.count
    if (seen >= end) return
  }
}

/** The other rows are cut off, because an operator that keeps the batch does not count them. */
export function rowsBetween({ columns }: Batch, from: number, to: number): Batch {
  return {
    count: to - from,
    columns: columns.map((column) => column.slice(from, to)),
    bytes: 0,
  }
}

function withTies(
  operator: OperatorRun,
  input: Input,
  { limit, offset }: Counts,
  ties: readonly Evaluate[],
  positions: readonly number[],
): Steps {
  const out = new BatchBuilder(positions.length, operator.wanted)
  let seen = 0
  let last: Value = null
  return eachRow(operator, input, out, (row) => {
    if (++seen >= offset + limit) {
      const key = hashKeyOfRow(ties.map((tie) => tie(row, operator.frame)))
      if (seen > offset + limit && !Object.is(key, last) && key !== last) return false
      if (seen === offset + limit) {
        operator.take(sizeOfKey(key), 'WITH TIES')
        last = key
      }
    }
    if (seen <= offset) return true
    out.copy(0, row.columns, positions, row.index)
    out.endRow()
    return true
  })
}

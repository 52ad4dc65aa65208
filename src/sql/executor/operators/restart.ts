/**
 * The restart operator (O4). It runs one of two equivalent plans, and holds its rows back. If that plan spends its
 * budget or runs out of memory, the other one runs instead, on the same snapshot.
 */

import { SqlFailure } from '../../errors/failure.ts'
import type { NodeOf } from '../../planner/plan.ts'
import { type Batch, pickColumns } from './batch.ts'
import { sizeOfBatch } from './common-tables.ts'
import { type CompileNode, Layout, type Needed } from './layout.ts'
import type { CompiledNode, Execution, OperatorRun, ScanBudget, Steps } from './operator-run.ts'
import { type MissedRows, type RowSources, SearchAbandoned } from './row-source.ts'
import { picked } from './streaming.ts'

const OPERATOR = 'LIMIT'
/** A plan that has returned this much runs to its end. */
const MAX_HELD_BYTES = 1024 * 1024
/** The estimate of the second plan can be wrong too, so the plans alternate, with budgets that grow by this factor. */
const GROWTH = 8

interface Alternative {
  readonly input: CompiledNode
  readonly positions: readonly number[]
}

export function compileRestart(node: NodeOf<'restart'>, needed: Needed, compile: CompileNode): CompiledNode {
  const inputs = node.inputs.map((input) => compile(input, needed))
  const { columns } = new Layout((inputs[0] as CompiledNode).columns).keep(needed)
  const [first, second] = inputs.map(
    (input): Alternative => ({
      input,
      positions: columns.map(new Layout(input.columns).positionOf),
    }),
  ) as [Alternative, Alternative]
  function* run(operator: OperatorRun): Steps {
    const { state } = operator.execution
    const { budgets, cost } = node
    if (node.isSearch === true) return yield* search(operator, first, second)
    // A subquery must not spend a large budget in vain for each outer row.
    const isDoubted = state.has(node) && budgets[0] > GROWTH * cost
    for (let factor = isDoubted ? (GROWTH * Math.max(1, cost)) / budgets[0] : 1; ; factor *= GROWTH) {
      if (yield* attempt(operator, first, second, factor * budgets[0])) return
      state.set(node, true)
      if (yield* attempt(operator, second, first, factor * budgets[1])) return
    }
  }
  return { node, columns, run }
}

/** D34: a search that is abandoned may have missed rows, so it holds all of its rows back. */
function* search(operator: OperatorRun, approximate: Alternative, exact: Alternative): Steps {
  const held: Batch[] = []
  let bytes = 0
  try {
    for (const batch of operator.open(approximate.input, operator.wanted)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      const size = sizeOfBatch(batch)
      operator.take(size, OPERATOR)
      bytes += size
      held.push(pickColumns(batch, approximate.positions))
    }
  } catch (error) {
    if (!(error instanceof SearchAbandoned) && !isTooLarge(error)) throw error
    held.length = 0
    operator.take(-bytes, OPERATOR)
    const missed = error instanceof SearchAbandoned && error.continuesPages ? error.missed : null
    const execution = missed === null ? operator.execution : without(operator.execution, missed)
    yield* picked(operator.open(exact.input, operator.wanted, undefined, execution), exact.positions)
  }
  yield* held
}

/** The OFFSET must count the rows that earlier pages have had, or this page would repeat some of them. */
function without(execution: Execution, missed: MissedRows): Execution {
  const sources: RowSources = (table, relation) => {
    const source = execution.sources(table, relation)
    if (relation !== missed.relation) return source
    return {
      rowCount: source.rowCount,
      read: ({ visitSpan: _spans, entries: _entries, ...request }, visit) =>
        source.read(request, (row) => (missed.has(row) ? undefined : visit(row))),
    }
  }
  return {
    ...execution,
    sources,
    get slice() {
      return execution.slice
    },
  }
}

function isTooLarge(error: unknown): boolean {
  return error instanceof SqlFailure && error.code === 'QUERY_TOO_LARGE'
}

/** Either yields all rows and returns true, or yields none. If `plan` runs out of memory, `other` runs to its end. */
function* attempt(
  operator: OperatorRun,
  plan: Alternative,
  other: Alternative,
  cost: number,
): Steps<boolean> {
  const { input, positions } = plan
  const outer = operator.scanned?.budget ?? null
  const budget: ScanBudget = { left: cost, isExhausted: false, outer }
  const held: Batch[] = []
  let bytes = 0
  let rows = 0
  try {
    for (const batch of operator.open(input, operator.wanted, { budget })) {
      if (batch === 'again' && outer !== null && outer.left <= 0) outer.isExhausted = true
      else if (budget.isExhausted) {
        operator.take(-bytes, OPERATOR)
        return false
      }
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      held.push(pickColumns(batch, positions))
      rows += batch.count
      const isKept = budget.left < Number.POSITIVE_INFINITY && rows < operator.wanted
      const size = isKept ? sizeOfBatch(batch) : Number.POSITIVE_INFINITY
      if (bytes + size <= MAX_HELD_BYTES) {
        operator.take(size, OPERATOR)
        bytes += size
      } else {
        budget.left = Number.POSITIVE_INFINITY
        yield* held.splice(0)
      }
    }
  } catch (error) {
    if (isTooLarge(error) && budget.left < Number.POSITIVE_INFINITY) {
      held.length = 0
      operator.take(-bytes, OPERATOR)
      return yield* attempt(operator, other, plan, Number.POSITIVE_INFINITY)
    }
    yield* held
    throw error
  }
  yield* held
  return true
}

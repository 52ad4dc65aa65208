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
import { type MissedRows, SearchAbandoned } from './row-source.ts'
import { compileCounts, picked } from './streaming.ts'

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
  if (node.isSearch === true) return { node, columns, run: compileSearch(first, second) }
  function* run(operator: OperatorRun): Steps {
    const { state } = operator.execution
    const { budgets, cost } = node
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

/**
 * D34: the exact plan of an abandoned search leaves out the rows that the search has missed. Other pages may have come
 * from the search, and every OFFSET must count the same rows.
 */
function compileSearch(approximate: Alternative, exact: Alternative): (operator: OperatorRun) => Steps {
  const countsOf = compileCounts(exact.input.node as NodeOf<'limit'>)
  return function* (operator) {
    const rowsOf = ({ input, positions }: Alternative, execution = operator.execution): Steps =>
      picked(operator.open(input, operator.wanted, undefined, execution), positions)
    const failure = yield* allOrNone(operator, rowsOf(approximate), () => true)
    if (failure === null) return
    const missed = failure instanceof SearchAbandoned ? failure.missed : null
    if (missed === null) return yield* rowsOf(exact)
    let isAnyLeftOut = false
    const has: MissedRows['has'] = (row) => {
      const isMissed = missed.has(row)
      isAnyLeftOut ||= isMissed
      return isMissed
    }
    const { limit, offset } = yield* countsOf(operator)
    const rest = rowsOf(exact, without(operator.execution, { ...missed, has }))
    if (offset > 0) return yield* rest
    // A first page that is not full passes for the whole result, so it must lack no row.
    const isPage = (rows: number): boolean => rows >= limit || !isAnyLeftOut
    if ((yield* allOrNone(operator, rest, isPage)) !== null) yield* rowsOf(exact)
  }
}

/** Holds the rows back until all have come and their number is accepted. Returns why it yields none, or null. */
function* allOrNone(
  operator: OperatorRun,
  batches: Steps,
  accepts: (rows: number) => boolean,
): Steps<unknown> {
  const held: Batch[] = []
  let [bytes, rows] = [0, 0]
  try {
    for (const batch of batches) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      const size = sizeOfBatch(batch)
      operator.take(size, OPERATOR)
      bytes += size
      rows += batch.count
      held.push(batch)
    }
    if (!accepts(rows)) throw new SearchAbandoned()
  } catch (error) {
    if (!(error instanceof SearchAbandoned) && !isTooLarge(error)) throw error
    operator.take(-bytes, OPERATOR)
    return error
  }
  yield* held
  return null
}

function without(execution: Execution, missed: MissedRows): Execution {
  return {
    ...execution,
    missed,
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

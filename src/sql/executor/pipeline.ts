/** Query pipeline: builds the chain of operators that turns the source rows of a plan into its result. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import { accumulators } from '../expression/accumulate.ts'
import { compileOutput, evaluateOnce } from '../expression/compile.ts'
import type { EvalFrame, Evaluate, Expression } from '../expression/expression.ts'
import type { SelectPlan } from '../planner/plan.ts'
import { LONG_KINDS } from '../types/sql-type.ts'
import { Distinct } from './distinct.ts'
import { type CompiledGrouping, HashAggregate } from './hash-aggregate.ts'
import type { ComputedRow, Operator, RunContext } from './operator.ts'
import { Filter, Limit, Project } from './row-operators.ts'
import { rowOrder } from './row-order.ts'
import { FullSort, type SortSpec } from './sort.ts'
import { TopN } from './top-n.ts'

/** What a plan does with the rows of its source. */
export type PipelinePlan = Omit<SelectPlan, 'columns' | 'source' | 'taken' | 'isVolatile'>

/** A plan with its expressions compiled, once for all executions. */
export class QueryPipeline {
  readonly #plan: PipelinePlan
  readonly #where: Evaluate | null
  readonly #grouped: CompiledGrouping | null
  readonly #having: Evaluate | null
  readonly #items: readonly Evaluate[]
  readonly #sort: SortSpec | null

  constructor(plan: PipelinePlan, compile: (expression: Expression) => Evaluate = compileOutput) {
    const { items, order, where, grouping, isSortedLast } = plan
    this.#plan = plan
    this.#where = where === null ? null : compile(where)
    this.#grouped =
      grouping === null
        ? null
        : {
            keys: grouping.keys.map(compile),
            factories: grouping.aggregates.map((aggregate) => accumulators(aggregate, compile)),
            first: grouping.isFirst ? compile(must(grouping.aggregates[0]?.args[0], 'argument')) : null,
            grows: grouping.aggregates.some(
              ({ isDistinct, aggregate, type }) =>
                isDistinct || aggregate.dependsOnOrder || LONG_KINDS.has(type.kind),
            ),
          }
    this.#having = grouping === null || grouping.having === null ? null : compile(grouping.having)
    this.#items = items.map(compile)
    this.#sort =
      order.length === 0
        ? null
        : {
            keys: order.map(({ expression }) => compile(expression)),
            order: rowOrder(order),
            values: isSortedLast
              ? items.map(
                  (_item, column): Evaluate =>
                    (row) =>
                      row.at(column),
                )
              : this.#items,
          }
  }

  /**
   * Opens the pipeline for one execution and returns the operator that consumes the source rows. Result rows go to
   * `output`, which drops the values after the plan's columns. `isByAccess` says that rows arrive in the order of the
   * plan's access path.
   */
  open(context: RunContext, output: Operator<ComputedRow>, isByAccess: boolean): Operator {
    const groups = this.openGroups(context, output, isByAccess)
    const grouped = this.#grouped === null || isByAccess ? this.#grouped : { ...this.#grouped, first: null }
    const rows = grouped === null ? groups : new HashAggregate(grouped, context, groups)
    return this.#where === null ? rows : new Filter(this.#where, context.frame, rows)
  }

  /** Like open(), for rows that are already filtered and, if the plan groups, already grouped. */
  openGroups(context: RunContext, output: Operator<ComputedRow>, isByAccess = false): Operator {
    const { frame } = context
    const offset = countOf(this.#plan.offset, 'OFFSET', frame) ?? 0
    const limit = countOf(this.#plan.limit, 'LIMIT', frame) ?? Number.POSITIVE_INFINITY
    const isCut = offset > 0 || limit < Number.POSITIVE_INFINITY
    const end = isCut ? new Limit(limit, offset, output) : output
    const sort = isByAccess && this.#plan.isInOrder ? null : this.#sort
    const rows = this.#sortAndDistinct(sort, offset + limit, context, end)
    return this.#having === null ? rows : new Filter(this.#having, frame, rows)
  }

  /** Builds DISTINCT and ORDER BY. At most `maxRows` rows are needed. */
  #sortAndDistinct(
    sort: SortSpec | null,
    maxRows: number,
    context: RunContext,
    end: Operator<ComputedRow>,
  ): Operator {
    const { distinct, isSortedLast } = this.#plan
    const { frame, memory } = context
    if (isSortedLast) {
      const sorted = sort === null ? end : sortRows(sort, maxRows, context, end)
      return new Project(this.#items, frame, new Distinct(distinct, memory, sorted))
    }
    const next = distinct === null ? end : new Distinct(distinct, memory, end)
    if (sort === null) return new Project(this.#items, frame, next)
    return sortRows(sort, distinct === null ? maxRows : Number.POSITIVE_INFINITY, context, next)
  }
}

function sortRows(
  options: SortSpec,
  maxRows: number,
  context: RunContext,
  next: Operator<ComputedRow>,
): Operator {
  if (maxRows === Number.POSITIVE_INFINITY) return new FullSort(options, context, next)
  return new TopN(maxRows, options, context, next)
}

/** Evaluates LIMIT or OFFSET. Returns null if the clause is absent or NULL. */
function countOf(expression: Expression | null, clause: string, frame: EvalFrame): number | null {
  const value = expression === null ? null : evaluateOnce(expression, frame)
  if (value === null) return null
  if (Number(value) < 0) throw new SqlFailure('NEGATIVE_LIMIT', [clause])
  return Number(value)
}

/**
 * Query pipeline: a chain of row operators for a query on one table. Write plans run it at apply, where the order of
 * evaluation and every charge are part of the replicated result, so they must never change. Plan trees (../operators/)
 * use its grouping and sorting too, but are otherwise free to change.
 */

import { compileOutput, evaluateOnce } from '../../expression/compile.ts'
import type { EvalFrame, Evaluate, Expression, SortKey } from '../../expression/expression.ts'
import type { Aggregate } from '../../functions/aggregate.ts'
import { isPostgresOnly } from '../../types/postgres/cast-rules.ts'
import { Distinct } from './distinct.ts'
import { type CompiledGrouping, compileGrouping, HashAggregate } from './hash-aggregate.ts'
import type { ComputedRow, Operator, RunContext } from './operator.ts'
import { Filter, Limit, Project, rowCountOf } from './row-operators.ts'
import { rowOrder } from './row-order.ts'
import { FullSort, type SortSpec } from './sort.ts'
import { TopN } from './top-n.ts'

/** What a plan does with the rows of its source. */
export interface PipelinePlan {
  readonly where: Expression | null
  readonly grouping: PipelineGrouping | null
  /** Expressions over the source rows or groups. Those beyond the result's columns only serve DISTINCT ON. */
  readonly items: readonly Expression[]
  /** The indexes of the items that DISTINCT compares, or null without DISTINCT. */
  readonly distinct: readonly number[] | null
  /** Over the source rows or groups; or over the items, by index, if `isSortedLast` (SELECT DISTINCT … ORDER BY). */
  readonly order: readonly SortKey[]
  readonly isSortedLast: boolean
  /** Null means no limit. */
  readonly limit: Expression | null
  readonly offset: Expression | null
}

/** A group is a row of its keys, followed by its aggregates. */
export interface PipelineGrouping {
  readonly keys: readonly Expression[]
  readonly aggregates: readonly Aggregate[]
  readonly having: Expression | null
}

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
    this.#grouped = grouping && compileGrouping(grouping.keys, grouping.aggregates, compile)
    this.#having = grouping === null || grouping.having === null ? null : compile(grouping.having)
    this.#items = items.map(compile)
    this.#sort =
      order.length === 0
        ? null
        : {
            keys: order.map(({ expression }) => compile(expression)),
            directions: order,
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
   * `output`, which drops the values after the plan's columns.
   */
  open(context: RunContext, output: Operator<ComputedRow>): Operator {
    const groups = this.#openGroups(context, output)
    const rows = this.#grouped === null ? groups : new HashAggregate(this.#grouped, context, groups)
    return this.#where === null ? rows : new Filter(this.#where, context.frame, rows)
  }

  /** The operators for rows that are already filtered and, if the plan groups, already grouped. */
  #openGroups(context: RunContext, output: Operator<ComputedRow>): Operator {
    const { frame } = context
    const offset = countOf(this.#plan.offset, 'OFFSET', frame) ?? 0
    const limit = countOf(this.#plan.limit, 'LIMIT', frame) ?? Number.POSITIVE_INFINITY
    const isCut = offset > 0 || limit < Number.POSITIVE_INFINITY
    const end = isCut ? new Limit(limit, offset, output) : output
    const rows = this.#sortAndDistinct(this.#sort, offset + limit, context, end)
    return this.#having === null ? rows : new Filter(this.#having, frame, rows)
  }

  /** Builds DISTINCT and ORDER BY. At most `maxRows` rows are needed. */
  #sortAndDistinct(
    sort: SortSpec | null,
    maxRows: number,
    context: RunContext,
    end: Operator<ComputedRow>,
  ): Operator {
    const { distinct, isSortedLast, items } = this.#plan
    // The length of the keys is charged, so those of the classic types must stay as they are.
    const isClassic = !items.some(({ type }) => isPostgresOnly(type))
    const { frame, memory } = context
    if (isSortedLast) {
      const sorted = sort === null ? end : sortRows(sort, maxRows, context, end)
      return new Project(this.#items, frame, new Distinct(distinct, memory, sorted, isClassic))
    }
    const next = distinct === null ? end : new Distinct(distinct, memory, end, isClassic)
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
  return rowCountOf(expression === null ? null : evaluateOnce(expression, frame), clause)
}

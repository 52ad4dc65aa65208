/** Binding of GROUP BY and aggregates: rewrites expressions over rows into expressions over groups. */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, matchByValue } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression/hoist.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { aggregateArguments, leavesOf, type NamedExpression, type QueryBlock } from './bound-query.ts'
import { mapWindow } from './bound-window.ts'
import { columnAt, columnNumber, indexOf, relationOf } from './column-numbers.ts'
import type { StatementBinding } from './statement.ts'

/** Units of the cost meter for comparing two aggregates, without their arguments. */
const AGGREGATE_COST = 20

/** Whether a query computes two of its expressions only once. */
export type IsRepeated = (a: Expression, b: Expression) => boolean

/** The aggregates of a query, without duplicates. Their results are the columns of `relation`. */
export class AggregateList {
  readonly relation: number
  readonly all: Aggregate[] = []
  readonly #inputs: StatementInputs
  readonly #isRepeated: IsRepeated

  constructor(relation: number, inputs: StatementInputs, isRepeated: IsRepeated) {
    this.relation = relation
    this.#inputs = inputs
    this.#isRepeated = isRepeated
  }

  /** The callback for scopes. It returns the column of the aggregate's result. */
  readonly collect = (aggregate: Aggregate): Expression => {
    for (const argument of aggregateArguments(aggregate)) this.refuseIn(argument)
    this.#inputs.meter.charge(AGGREGATE_COST * this.all.length)
    let at = this.all.findIndex((known) => isSameAggregate(known, aggregate, this.#isRepeated))
    if (at < 0) at = this.all.push(aggregate) - 1
    return columnAt(aggregate.type, columnNumber(this.relation, at))
  }

  /** Throws if an expression that is evaluated before grouping contains one of the aggregates. */
  refuseIn(expression: Expression, at = -1): void {
    for (const column of columnsOf(expression)) {
      if (relationOf(column) !== this.relation) continue
      throw new SqlFailure('NO_AGGREGATE_HERE', [this.all[indexOf(column)]?.aggregate.names[0] ?? ''], at)
    }
  }
}

function isSameAggregate(a: Aggregate, b: Aggregate, isRepeated: IsRepeated): boolean {
  const isSameForm =
    a.aggregate === b.aggregate &&
    a.isDistinct === b.isDistinct &&
    a.args.length === b.args.length &&
    (a.filter === null) === (b.filter === null) &&
    a.order.length === b.order.length &&
    a.order.every(
      (key, i) => key.isDescending === b.order[i]?.isDescending && key.nullsFirst === b.order[i]?.nullsFirst,
    )
  if (!isSameForm) return false
  const others = aggregateArguments(b)
  return aggregateArguments(a).every((argument, i) => isRepeated(argument, others[i] as Expression))
}

export interface GroupClauses {
  readonly keys: readonly Expression[]
  readonly aggregates: AggregateList
  readonly having: readonly Expression[]
}

/** Adds the grouping to a block. Throws SqlFailure if it uses a column that has no single value in a group. */
export function groupedBy(block: QueryBlock, clauses: GroupClauses, statement: StatementBinding): QueryBlock {
  const { inputs } = statement.context
  const keyRelation = statement.newRelation()
  const columns = new Map<number, NamedExpression>()
  const computed: NamedExpression[] = []
  for (const expression of clauses.keys) {
    if (expression.kind === 'column')
      columns.set(expression.column, { column: expression.column, expression })
    else computed.push({ column: columnNumber(keyRelation, computed.length), expression })
  }
  // If the keys include a table's primary key, every column of that table has one value per group.
  const isDetermined = new Map(
    leavesOf(block.from).map((leaf) => {
      const key = leaf.kind === 'table' ? leaf.table.primaryKey : []
      return [
        leaf.relation,
        key.length > 0 && key.every((id) => columns.has(columnNumber(leaf.relation, id))),
      ]
    }),
  )
  const overGroup = (part: Expression): Expression | null => {
    if (part.kind === 'column') {
      const { column } = part
      const isAllowed = isDetermined.get(relationOf(column))
      if (isAllowed === undefined || columns.has(column)) return part
      if (!isAllowed) throw new SqlFailure('UNGROUPED_COLUMN', [nameOf(column, statement)])
      columns.set(column, { column, expression: part })
      return part
    }
    // Equal literals match each other, as in SELECT a + 1 … GROUP BY a + 1, so the plan needs those values.
    const key = computed.find(({ expression }) => matchByValue([expression], [part], inputs))
    return key === undefined ? null : columnAt(part.type, key.column)
  }
  const over = (expression: Expression): Expression => rewriteExpression(expression, overGroup)
  const items = block.items.map(over)
  const having = clauses.having.map(over)
  const windows = block.windows.map((window) => mapWindow(window, over))
  const { relation, all: aggregates } = clauses.aggregates
  return {
    ...block,
    items,
    windows,
    grouping: { keys: [...columns.values(), ...computed], relation, aggregates, having },
  }
}

function nameOf(column: number, { labels }: StatementBinding): string {
  const columns = labels.get(relationOf(column))?.columns ?? []
  return (
    columns.find(({ expression }) => expression.kind === 'column' && expression.column === column)?.shown
      .name ?? ''
  )
}

/** Planning of GROUP BY and aggregates: rewrites expressions over rows into expressions over groups. */

import { SqlFailure } from '../errors/failure.ts'
import { isSameExpression } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression/hoist.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { Relation } from './relation.ts'

/** Placeholder column numbers for aggregates until the group keys are final. They exceed all column ids. */
const FIRST_AGGREGATE = 2 ** 20
/** Units of the cost meter for comparing two aggregates, without their arguments. */
const AGGREGATE_COST = 20

/** The aggregates of a query, without duplicates. */
export class AggregateList {
  readonly all: Aggregate[] = []
  /** Omits the input values, because the plan is reused with other ones. */
  readonly #inputs: Pick<StatementInputs, 'meter'>

  constructor({ meter }: StatementInputs) {
    this.#inputs = { meter }
  }

  /** The callback for scopes. It returns a placeholder column for the aggregate's result. */
  readonly collect = (aggregate: Aggregate): Expression => {
    this.#inputs.meter.charge(AGGREGATE_COST * this.all.length)
    let at = this.all.findIndex((known) => isSameAggregate(known, aggregate, this.#inputs))
    if (at < 0) at = this.all.push(aggregate) - 1
    return { kind: 'column', type: aggregate.type, column: FIRST_AGGREGATE + at }
  }
}

function isSameAggregate(a: Aggregate, b: Aggregate, inputs: Partial<StatementInputs>): boolean {
  return (
    a.aggregate === b.aggregate &&
    a.isDistinct === b.isDistinct &&
    a.order.length + b.order.length === 0 &&
    a.args.length === b.args.length &&
    a.args.every((arg, at) => isSameExpression(arg, b.args[at] as Expression, inputs)) &&
    (a.filter === null || b.filter === null
      ? a.filter === b.filter
      : isSameExpression(a.filter, b.filter, inputs))
  )
}

/** Returns `aggregate` with `other` applied to each of its expressions. */
export function mapAggregate(aggregate: Aggregate, other: (part: Expression) => Expression): Aggregate {
  return {
    ...aggregate,
    args: aggregate.args.map(other),
    filter: aggregate.filter === null ? null : other(aggregate.filter),
    order: aggregate.order.map((key) => ({ ...key, expression: other(key.expression) })),
  }
}

/** Rewrites expressions over rows into expressions over groups. A group is a row of its keys, then its aggregates. */
export class GroupRewriter {
  readonly #keys: Expression[]
  readonly #relation: Relation
  readonly #inputs: StatementInputs
  /** The keys include the primary key, so every column of the table has one value per group. */
  readonly #includesPrimaryKey: boolean

  /** Literals that are equal in `inputs` match each other, as in SELECT a + 1 … GROUP BY a + 1. */
  constructor(keys: readonly Expression[], relation: Relation, inputs: StatementInputs) {
    this.#keys = [...keys]
    this.#relation = relation
    this.#inputs = inputs
    const primaryKey = relation.table?.primaryKey ?? []
    const hasKey = (column: number): boolean =>
      keys.some((key) => key.kind === 'column' && key.column === column)
    this.#includesPrimaryKey = primaryKey.length > 0 && primaryKey.every(hasKey)
  }

  /** The keys, plus any referenced columns that are functionally dependent on them. */
  get keys(): readonly Expression[] {
    return this.#keys
  }

  /** Throws SqlFailure for a column that has no single value in a group. */
  over(expression: Expression): Expression {
    return rewriteExpression(expression, (part) => {
      const key = this.#keys.findIndex((one) => isSameExpression(one, part, this.#inputs))
      if (key >= 0) return columnAt(part, key)
      if (part.kind !== 'column' || part.column >= FIRST_AGGREGATE) return null
      if (this.#includesPrimaryKey) return columnAt(part, this.#keys.push(part) - 1)
      throw new SqlFailure('UNGROUPED_COLUMN', [this.#nameOf(part.column)])
    })
  }

  /** Call after all expressions are rewritten. It numbers the aggregates after the last key. */
  resolveAggregates(expression: Expression): Expression {
    return rewriteExpression(expression, (part) =>
      part.kind === 'column' && part.column >= FIRST_AGGREGATE
        ? columnAt(part, this.#keys.length + part.column - FIRST_AGGREGATE)
        : null,
    )
  }

  #nameOf(column: number): string {
    return this.#relation.columns.find((one) => one.column === column)?.name ?? ''
  }
}

export function columnAt({ type }: Expression, position: number): Expression {
  return { kind: 'column', type, column: position }
}

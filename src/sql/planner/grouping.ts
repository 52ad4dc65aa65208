/** Planning of GROUP BY and aggregates: rewrites expressions over rows into expressions over groups. */

import { SqlFailure } from '../errors/failure.ts'
import { isSameExpression } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { replace } from '../expression/hoist.ts'
import type { Inputs } from '../expression/inputs.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { Relation } from './relation.ts'

/** Placeholder column numbers for aggregates until the group keys are final. They exceed all column ids. */
const FIRST_AGGREGATE = 2 ** 20
/** Units of the cost meter for comparing two aggregates, without their arguments. */
const AGGREGATE_COST = 20

/** The aggregates of a query, without duplicates. */
export class Aggregates {
  readonly all: Aggregate[] = []
  /** Omits the input values, because the plan is reused with other ones. */
  readonly #inputs: Pick<Inputs, 'meter'>

  constructor({ meter }: Inputs) {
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

function isSameAggregate(a: Aggregate, b: Aggregate, inputs: Partial<Inputs>): boolean {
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
export class Groups {
  readonly #keys: Expression[]
  readonly #relation: Relation
  readonly #inputs: Inputs
  /** The keys include the primary key, so every column of the table has one value per group. */
  readonly #isByRow: boolean

  /** Literals that are equal in `inputs` match each other, as in SELECT a + 1 … GROUP BY a + 1. */
  constructor(keys: readonly Expression[], relation: Relation, inputs: Inputs) {
    this.#keys = [...keys]
    this.#relation = relation
    this.#inputs = inputs
    const primaryKey = relation.table?.primaryKey ?? []
    const hasKey = (column: number): boolean =>
      keys.some((key) => key.kind === 'column' && key.column === column)
    this.#isByRow = primaryKey.length > 0 && primaryKey.every(hasKey)
  }

  /** The keys, plus any referenced columns that are functionally dependent on them. */
  get keys(): readonly Expression[] {
    return this.#keys
  }

  /** Throws SqlFailure for a column that has no single value in a group. */
  over(expression: Expression): Expression {
    return replace(expression, (part) => {
      const key = this.#keys.findIndex((one) => isSameExpression(one, part, this.#inputs))
      if (key >= 0) return placeExpression(part, key)
      if (part.kind !== 'column' || part.column >= FIRST_AGGREGATE) return null
      if (this.#isByRow) return placeExpression(part, this.#keys.push(part) - 1)
      throw new SqlFailure('UNGROUPED_COLUMN', [this.#nameOf(part.column)])
    })
  }

  /** Call after all expressions are rewritten. It numbers the aggregates after the last key. */
  settle(expression: Expression): Expression {
    return replace(expression, (part) =>
      part.kind === 'column' && part.column >= FIRST_AGGREGATE
        ? placeExpression(part, this.#keys.length + part.column - FIRST_AGGREGATE)
        : null,
    )
  }

  #nameOf(column: number): string {
    return this.#relation.columns.find((one) => one.column === column)?.name ?? ''
  }
}

export function placeExpression({ type }: Expression, place: number): Expression {
  return { kind: 'column', type, column: place }
}

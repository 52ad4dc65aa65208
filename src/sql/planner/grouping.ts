/** GROUP BY and aggregates: what is asked of the rows, said anew of their groups. */

import { SqlFailure } from '../errors/failure.ts'
import { isSameExpression } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { replace } from '../expression/hoist.ts'
import type { Inputs } from '../expression/inputs.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { Relation } from './relation.ts'

/** Above the ids of all columns: what stands for an aggregate until the groups are known. */
const FIRST_AGGREGATE = 2 ** 20
/** Units of the cost meter for comparing two aggregates, without their arguments. */
const AGGREGATE_COST = 20

/** The aggregates of a query, equal ones once. */
export class Aggregates {
  readonly all: Aggregate[] = []
  /** Without their values: a plan is used again for others. */
  readonly #inputs: Pick<Inputs, 'meter'>

  constructor({ meter }: Inputs) {
    this.#inputs = { meter }
  }

  /** For scopes: the column that stands for the result. */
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

/** `aggregate` with each of its expressions exchanged. */
export function mapAggregate(aggregate: Aggregate, other: (part: Expression) => Expression): Aggregate {
  return {
    ...aggregate,
    args: aggregate.args.map(other),
    filter: aggregate.filter === null ? null : other(aggregate.filter),
    order: aggregate.order.map((key) => ({ ...key, expression: other(key.expression) })),
  }
}

/** Expressions over rows become such over groups: a group is a row of its keys and, behind them, its aggregates. */
export class Groups {
  readonly #keys: Expression[]
  readonly #relation: Relation
  readonly #inputs: Inputs
  /** The keys tell the rows of the table apart, so all its columns have one value in a group. */
  readonly #isByRow: boolean

  /** Literals that are equal in `inputs` are the same, as in SELECT a + 1 … GROUP BY a + 1. */
  constructor(keys: readonly Expression[], relation: Relation, inputs: Inputs) {
    this.#keys = [...keys]
    this.#relation = relation
    this.#inputs = inputs
    const primaryKey = relation.table?.primaryKey ?? []
    const hasKey = (column: number): boolean =>
      keys.some((key) => key.kind === 'column' && key.column === column)
    this.#isByRow = primaryKey.length > 0 && primaryKey.every(hasKey)
  }

  /** Columns that were asked for beside them are among them, where the others decide their values. */
  get keys(): readonly Expression[] {
    return this.#keys
  }

  /** Throws SqlFailure for a column that has no one value in a group. */
  over(expression: Expression): Expression {
    return replace(expression, (part) => {
      const key = this.#keys.findIndex((one) => isSameExpression(one, part, this.#inputs))
      if (key >= 0) return placeExpression(part, key)
      if (part.kind !== 'column' || part.column >= FIRST_AGGREGATE) return null
      if (this.#isByRow) return placeExpression(part, this.#keys.push(part) - 1)
      throw new SqlFailure('UNGROUPED_COLUMN', [this.#nameOf(part.column)])
    })
  }

  /** Once all expressions are over groups: aggregates stand behind the last key. */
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

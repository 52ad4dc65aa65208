/**
 * Greedy join ordering (P9). Each inner item starts as a part. The planner repeatedly takes the step that adds the
 * least work and the fewest rows: a join of two parts that a condition connects, or of a part and a dependent item.
 */

import { type ColumnExpression, relationOf } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { hasSubquery, isVolatile } from '../expression/hoist.ts'
import { joinConditions, partition, relationsIn } from './conjuncts.ts'
import { planJoin } from './join-methods.ts'
import type { PlanNode } from './plan.ts'
import { filtered, type PlanScope } from './planning.ts'

/** Some of the relations, already joined. */
export interface Part {
  readonly node: PlanNode
  readonly relations: ReadonlySet<number>
}

/** An item that can only be joined to a part that has the relations which it requires. */
export interface DependentItem {
  readonly relations: ReadonlySet<number>
  readonly requires: readonly number[]
  readonly joinTo: (left: PlanNode, keepsOrder: boolean) => PlanNode
}

export interface JoinProblem {
  readonly parts: readonly Part[]
  readonly dependents: readonly DependentItem[]
  /** The conditions that no part has applied yet. */
  readonly conjuncts: readonly Expression[]
  readonly classes: ReadonlyMap<Expression, readonly ColumnExpression[]>
}

interface Conjunct {
  readonly expression: Expression
  readonly relations: readonly number[]
}

interface Step {
  readonly left: Part
  readonly right: Part | DependentItem
  readonly node: PlanNode
  readonly score: number
}

/** Units of the cost meter for looking at one condition in one round. */
const CONJUNCT_COST = 300

/** With a `driver`, which must be one of the parts, the result keeps the order of its rows. */
export function orderJoins(problem: JoinProblem, scope: PlanScope, driver: Part | null = null): PlanNode {
  return new JoinOrder(problem, scope, driver).plan()
}

class JoinOrder {
  readonly #classes: JoinProblem['classes']
  readonly #scope: PlanScope
  readonly #parts: Set<Part>
  readonly #partOf = new Map<number, Part>()
  readonly #dependents: Set<DependentItem>
  /** The steps that earlier rounds have weighed. */
  readonly #steps = new Map<Part, Map<Step['right'], Step>>()
  /** Subqueries and volatile functions run last, on as few rows as possible. */
  readonly #last: readonly Expression[]
  readonly #leaves: ReadonlySet<Part>
  #pending: readonly Conjunct[]
  #driver: Part | null

  constructor({ parts, dependents, conjuncts, classes }: JoinProblem, scope: PlanScope, driver: Part | null) {
    this.#classes = classes
    this.#scope = scope
    this.#parts = new Set(parts)
    this.#leaves = new Set(parts)
    this.#dependents = new Set(dependents)
    this.#driver = driver
    for (const part of parts) for (const relation of part.relations) this.#partOf.set(relation, part)
    const [last, others] = partition(conjuncts, (one) => hasSubquery(one) || isVolatile(one))
    this.#last = last
    this.#pending = others.map((expression) => ({ expression, relations: relationsIn(expression) }))
  }

  plan(): PlanNode {
    while (this.#parts.size > 1 || this.#dependents.size > 0) this.#take(this.#bestStep())
    const [part] = this.#parts
    return filtered((part as Part).node, [
      ...this.#pending.map(({ expression }) => expression),
      ...this.#last,
    ])
  }

  #bestStep(): Step {
    this.#scope.planning.charge(CONJUNCT_COST * (this.#pending.length + this.#dependents.size))
    const steps: Step[] = []
    const consider = (left: Part | undefined, right: Step['right'] | undefined): void => {
      if (left === undefined || right === undefined) return
      if (right === this.#driver) steps.push(this.#step(this.#driver, left))
      else if (this.#driver === null || left === this.#driver) steps.push(this.#step(left, right))
    }
    for (const { relations } of this.#pending) {
      const parts = this.#partsWith(relations)
      if (parts.length === 2) consider(parts[0], parts[1])
    }
    for (const item of this.#dependents) {
      const parts = item.requires.length === 0 ? [this.#smallest()[0]] : this.#partsWith(item.requires)
      if (parts.length === 1) consider(parts[0], item)
    }
    // Nothing is connected, so a cross join cannot be avoided.
    if (steps.length === 0) consider(this.#smallest()[0], this.#smallest()[1])
    return steps.reduce((best, step) => (step.score < best.score ? step : best))
  }

  #partsWith(relations: readonly number[]): readonly (Part | undefined)[] {
    return [...new Set(relations.map((relation) => this.#partOf.get(relation)))]
  }

  /** The parts by size, after the driver. */
  #smallest(): readonly Part[] {
    const sizeOf = (part: Part): number => (part === this.#driver ? -1 : part.node.rows)
    return [...this.#parts].sort((a, b) => sizeOf(a) - sizeOf(b))
  }

  #step(left: Part, right: Step['right']): Step {
    const known = this.#steps.get(left) ?? new Map<Step['right'], Step>()
    this.#steps.set(left, known)
    const step = known.get(right) ?? this.#weigh(left, right)
    known.set(right, step)
    return step
  }

  #weigh(left: Part, right: Step['right']): Step {
    this.#scope.planning.charge(CONJUNCT_COST * this.#pending.length)
    const conjuncts = this.#pending
      .filter((one) => isCovered(one, left, right))
      .map(({ expression }) => expression)
    const keepsOrder = this.#driver !== null
    const node =
      'joinTo' in right
        ? filtered(right.joinTo(left.node, keepsOrder), conjuncts)
        : this.#join(left, right, conjuncts)
    // Reading a table is not paid for yet, because a lookup join would avoid it.
    const paid = (side: Step['right']): number =>
      'node' in side && !this.#leaves.has(side) ? side.node.cost : 0
    return { left, right, node, score: node.cost - paid(left) - paid(right) + node.rows }
  }

  #join(left: Part, right: Part, conjuncts: readonly Expression[]): PlanNode {
    const { sizes } = this.#scope.planning
    // Within each part, the columns of a class are equal already, so one equality of the class is enough.
    const seen = new Set<readonly ColumnExpression[]>()
    const needed = conjuncts.filter((conjunct) => {
      const members = this.#classes.get(conjunct)
      return members === undefined || seen.size < seen.add(members).size
    })
    const distinctOf = (members: readonly ColumnExpression[]): number =>
      Math.min(
        ...members.map(({ column }) => sizes.get(relationOf(column))?.rows ?? Number.POSITIVE_INFINITY),
      )
    const conditions = joinConditions(needed, right.relations)
    const isBounded = seen.size === conditions.keys.length
    const maxDistinct = isBounded
      ? [...seen].reduce((all, members) => all * distinctOf(members), 1)
      : Number.POSITIVE_INFINITY
    const request = {
      type: 'inner',
      left: left.node,
      right: right.node,
      keepsOrder: this.#driver !== null,
      maxDistinct,
    } as const
    return planJoin({ ...request, ...conditions }, this.#scope)
  }

  #take({ left, right, node }: Step): void {
    const part = { node, relations: new Set([...left.relations, ...right.relations]) }
    this.#pending = this.#pending.filter((one) => !isCovered(one, left, right))
    this.#parts.delete(left)
    if ('joinTo' in right) this.#dependents.delete(right)
    else this.#parts.delete(right)
    this.#parts.add(part)
    for (const relation of part.relations) this.#partOf.set(relation, part)
    if (this.#driver !== null) this.#driver = part
  }
}

function isCovered({ relations }: Conjunct, left: Part, right: Step['right']): boolean {
  return relations.every((relation) => left.relations.has(relation) || right.relations.has(relation))
}

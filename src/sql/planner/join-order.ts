/**
 * Join ordering (P9). Each inner item starts as a part. A step joins two parts that a condition connects, or a part and
 * a dependent item. The planner first takes, again and again, the step that adds the least work and the fewest rows.
 * If that greedy plan is expensive and has few items, it then searches all orders by dynamic programming.
 */

import type { ColumnExpression } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { isVolatile, maySuspend } from '../expression-binder/hoist.ts'
import { joinConditions, partition, relationsIn } from './conjuncts.ts'
import { planJoin } from './join-methods.ts'
import type { Parameterize } from './parameterized.ts'
import type { PlanNode } from './plan.ts'
import { filtered, type PlanScope } from './planning.ts'

/** Some of the relations, already joined. */
export interface Part {
  readonly node: PlanNode
  readonly relations: ReadonlySet<number>
  /** Only a single source has this. */
  readonly parameterize?: Parameterize
}

/** An item that can only be joined to a part that has the relations which it requires. */
export interface DependentItem {
  readonly relations: ReadonlySet<number>
  readonly requires: readonly number[]
  readonly joinTo: (left: PlanNode, keepsOrder: boolean, parameterizeLeft?: Parameterize) => PlanNode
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
/** The search of all orders weighs at most one step for this much cost of the greedy plan, up to a limit. */
const COST_PER_STEP = 500
const MAX_STEPS = 400
const MAX_SEARCHED_ITEMS = 10
const MAX_HELD_PRODUCT = 10_000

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
    const [last, others] = partition(conjuncts, (one) => maySuspend(one) || isVolatile(one))
    this.#last = last
    this.#pending = others.map((expression) => ({ expression, relations: relationsIn(expression) }))
  }

  plan(): PlanNode {
    const items = [...this.#parts, ...this.#dependents]
    const conjuncts = this.#pending
    while (this.#parts.size > 1 || this.#dependents.size > 0) this.#take(this.#bestStep())
    const [{ node: greedy }] = [...this.#parts] as [Part]
    const isSearched = this.#driver === null && items.length > 2 && items.length <= MAX_SEARCHED_ITEMS
    const steps = Math.min(MAX_STEPS, greedy.cost / COST_PER_STEP)
    const found = isSearched && steps > items.length ? this.#search(items, conjuncts, steps) : undefined
    return filtered(found !== undefined && found.cost < greedy.cost ? found : greedy, [
      ...this.#pending.map(({ expression }) => expression),
      ...this.#last,
    ])
  }

  /** Finds the cheapest plan for each set of items. It gives up after `steps`, and if a cross join is needed. */
  #search(
    items: readonly Step['right'][],
    conjuncts: readonly Conjunct[],
    steps: number,
  ): PlanNode | undefined {
    // A set of items is a bit mask.
    const setOf = (relations: readonly number[]): number =>
      items.reduce(
        (set, item, i) => (relations.some((one) => item.relations.has(one)) ? set | (1 << i) : set),
        0,
      )
    const edges = [...new Set(conjuncts.map(({ relations }) => setOf(relations)))]
    const best = new Map(items.map((item, i) => [1 << i, item]))
    const all = 2 ** items.length - 1
    this.#scope.planning.charge(CONJUNCT_COST * all * (1 + edges.length))
    let weighed = 0
    for (let set = 1; set <= all; set++) {
      const inside = edges.filter((edge) => (edge & set) === edge)
      for (let first = set & (set - 1); first > 0; first = set & (first - 1)) {
        const second = set - first
        const left = best.get(first)
        const right = left && best.get(second)
        if (left === undefined || right === undefined || 'joinTo' in left) continue
        const isPossible =
          'joinTo' in right
            ? right.requires.every((relation) => left.relations.has(relation))
            : first < second && inside.some((edge) => (edge & first) !== 0 && (edge & second) !== 0)
        if (!isPossible) continue
        if (++weighed > steps) return undefined
        const step = this.#weigh(left, right, conjuncts)
        const known = (best.get(set) as Part | undefined)?.node
        if (known === undefined || step.node.cost + step.node.rows < known.cost + known.rows)
          best.set(set, partOf(step))
      }
    }
    return (best.get(all) as Part | undefined)?.node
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
    if (steps.length === 0) consider(...this.#crossJoined())
    return steps.reduce((best, step) => (step.score < best.score ? step : best))
  }

  /** The parts to join if nothing is connected. A large product is streamed, so that no later join has to hold it. */
  #crossJoined(): [Part | undefined, Part | undefined] {
    const parts = this.#smallest()
    const [first, second] = parts as [Part, Part]
    const isLarge = this.#driver === null && first.node.rows * second.node.rows > MAX_HELD_PRODUCT
    return [first, isLarge ? parts.at(-1) : second]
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
    const step = known.get(right) ?? this.#weigh(left, right, this.#pending)
    known.set(right, step)
    return step
  }

  #weigh(left: Part, right: Step['right'], candidates: readonly Conjunct[]): Step {
    this.#scope.planning.charge(CONJUNCT_COST * candidates.length)
    const joined = [left, right].filter((side): side is Part => 'node' in side && !this.#leaves.has(side))
    const conjuncts = candidates
      .filter((one) => isCovered(one, left, right) && !joined.some((part) => isCovered(one, part, part)))
      .map(({ expression }) => expression)
    const keepsOrder = this.#driver !== null
    const node =
      'joinTo' in right
        ? filtered(right.joinTo(left.node, keepsOrder, left.parameterize), conjuncts)
        : this.#join(left, right, conjuncts)
    // Reading a table is not paid for yet, because a lookup join would avoid it.
    const paid = joined.reduce((sum, part) => sum + part.node.cost, 0)
    return { left, right, node, score: node.cost - paid + node.rows }
  }

  #join(left: Part, right: Part, conjuncts: readonly Expression[]): PlanNode {
    // Within each part, the columns of a class are equal already, so one equality of the class is enough.
    const seen = new Set<readonly ColumnExpression[]>()
    const needed = conjuncts.filter((conjunct) => {
      const members = this.#classes.get(conjunct)
      return members === undefined || seen.size < seen.add(members).size
    })
    const conditions = joinConditions(needed, right.relations)
    const request = {
      type: 'inner',
      left: left.node,
      right: right.node,
      keepsOrder: this.#driver !== null,
    } as const
    const join = planJoin({ ...request, ...conditions }, this.#scope)
    const best = right.parameterize?.(join, left.node, needed) ?? join
    return request.keepsOrder ? best : (left.parameterize?.(best, right.node, needed) ?? best)
  }

  #take(step: Step): void {
    const { left, right } = step
    const part = partOf(step)
    this.#pending = this.#pending.filter((one) => !isCovered(one, left, right))
    this.#parts.delete(left)
    if ('joinTo' in right) this.#dependents.delete(right)
    else this.#parts.delete(right)
    this.#parts.add(part)
    for (const relation of part.relations) this.#partOf.set(relation, part)
    if (this.#driver !== null) this.#driver = part
  }
}

function partOf({ left, right, node }: Step): Part {
  return { node, relations: new Set([...left.relations, ...right.relations]) }
}

function isCovered({ relations }: Conjunct, left: Part, right: Step['right']): boolean {
  return relations.every((relation) => left.relations.has(relation) || right.relations.has(relation))
}

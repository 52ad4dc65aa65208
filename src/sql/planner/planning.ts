/** What all parts of one statement share while it is planned, and the constructors of the simplest nodes. */

import type { BoundQuery, CommonTable, Expansion, NamedExpression } from '../binder/bound-query.ts'
import {
  type ColumnExpression,
  columnAt,
  columnNumber,
  indexOf,
  relationOf,
  renumbered,
} from '../binder/column-numbers.ts'
import type { Rewrite } from '../binder/rewrites.ts'
import type { StatementBinding } from '../binder/statement.ts'
import { tablesIn } from '../binder/uses.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { conjunction, usesOuterValue } from '../expression-binder/conditions.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { parentOf, withPartitions } from '../schema/partitions.ts'
import type { SqlType } from '../types/sql-type.ts'
import { type AccessPath, MAX_UNION_WORK } from './access-path.ts'
import { CatalogEstimator } from './catalog-estimator.ts'
import { columnUses } from './column-uses.ts'
import { costWithConflicts, ROW_COST } from './costs.ts'
import { EstimateBasis } from './estimate-basis.ts'
import { testOfInputs } from './index-matching.ts'
import type { Reorder } from './order-goal.ts'
import { expressionsOf, inputsOf, type PlanNode, type SharedTable } from './plan.ts'
import type { RoutineIndexes } from './routine-indexes.ts'
import { DEFAULT_ESTIMATOR, type Estimator, selectivityOf } from './selectivity.ts'
import type { Distribution } from './statistics.ts'
import { TableEstimator } from './table-estimator.ts'

/** Where a part of the plan runs. */
export interface PlanScope {
  readonly planning: Planning
  /** The slots of the outer columns, by column number. */
  readonly outer: ReadonlyMap<number, number>
  /** How many times the part is expected to run in one execution. */
  readonly runs: number
  /**
   * Set in a block that locks rows, whose FROM clause may run again (P15). The subqueries there that must run only once
   * are added to it.
   */
  readonly once?: SharedTable[] | undefined
}

/** Plans a query whose columns become those of `relation`. `filters` are conditions on these columns. */
export type PlanQuery = (
  query: BoundQuery,
  relation: number,
  filters: readonly Expression[],
  scope: PlanScope,
) => PlanNode

export interface RelationSize {
  /** For a table, the count before any filter. */
  readonly rows: number
  readonly table: TableDefinition | null
}

/** The assumed number of rows in a group. */
const GROUP_ROWS = 10

export class Planning {
  readonly statement: StatementBinding
  /** It is passed in because queries and their sources refer to each other. */
  readonly planQuery: PlanQuery
  /** The statement locks or writes rows. */
  readonly hasLocks: boolean
  readonly routineIndexes: RoutineIndexes
  readonly taken: Expression[] = []
  readonly sizes = new Map<number, RelationSize>()
  /** For a column that inner joins make equal to others: all of these columns. */
  readonly equalColumns = new Map<number, readonly ColumnExpression[]>()
  /** How inOrder() plans the nodes again that it cannot derive from their inputs. */
  readonly reorders = new Map<PlanNode, Reorder>()
  /** F28: the tables and views whose scans may return hidden rows, which a later operator removes. */
  readonly filteredLate = new Set<number>()
  /** F23: those that pruning has left. */
  readonly partitions = new Set<TableDefinition>()
  readonly shared = new Map<CommonTable, SharedTable>()
  /** The subquery that is being planned is in a branch of CASE or COALESCE, so its constants must not fail early. */
  isInBranch = false
  /** The conditions without which the subquery that is being planned does not run, and those of every subquery. */
  guards: readonly Expression[] = []
  readonly subqueryGuards = new Map<number, readonly Expression[]>()
  readonly basis: EstimateBasis
  /** How often a source has been planned again for a parameterized join. */
  parameterizedPlans = 0
  readonly #estimators = new Map<number, Estimator>()
  readonly #distributions = new Map<Expression, Distribution | null>()
  readonly unionWork = { left: MAX_UNION_WORK }
  /** The paths of lookup joins, by their scans and the equalities of their keys. */
  readonly lookupPaths = new Map<PlanNode, Map<Expression, AccessPath>>()
  readonly #references = new Map<number, Map<number, number>>()
  readonly #lookupSlots: number[] = []
  readonly #correlated = new Map<PlanNode, boolean>()

  constructor(
    statement: StatementBinding,
    planQuery: PlanQuery,
    hasLocks: boolean,
    routineIndexes: RoutineIndexes,
  ) {
    this.hasLocks = hasLocks
    this.routineIndexes = routineIndexes
    this.statement = statement
    this.planQuery = planQuery
    const shared = tablesIn(statement.used).filter(({ kind }) => kind === 'shared')
    this.basis = new EstimateBasis(
      statement.context,
      shared.flatMap((table) => withPartitions(statement.context.definitions, table)).map(({ id }) => id),
    )
  }

  /** Ask this last, once the rewrite applies: tests plan a query again for each rewrite that it asks about. */
  allows(rewrite: Rewrite): boolean {
    return this.statement.context.allows?.(rewrite) ?? true
  }

  /** The cost of a plan that reads beyond the ranges that the conditions select. */
  costOfWide(cost: number): number {
    return this.statement.context.isSerializable === true ? costWithConflicts(cost) : cost
  }

  /** Charges work whose amount does not follow from the size of the statement. One unit is about a nanosecond. */
  charge(units: number): void {
    this.statement.context.inputs.meter.charge(units)
  }

  estimatorOf(table: TableDefinition): Estimator {
    if (table.kind === 'system' && table.oid !== undefined)
      return new CatalogEstimator(table, this.statement.context.definitions)
    const { taken, basis } = this
    const { inputs, definitions } = this.statement.context
    // F29: samples have the values of hidden rows.
    const isSecured = [table, parentOf(definitions, table) ?? table].some((each) =>
      inputs.uses.securedTables?.has(each),
    )
    if (table.kind !== 'shared' || table.partitioning || isSecured) return DEFAULT_ESTIMATOR
    const estimator =
      this.#estimators.get(table.id) ??
      new TableEstimator(table, basis, { inputs: inputs.values, taken, holds: testOfInputs(inputs, taken) })
    this.#estimators.set(table.id, estimator)
    return estimator
  }

  /** Of a column or an indexed expression of a table that has been planned. */
  distributionOf(key: Expression): Distribution | null {
    const known = this.#distributions.get(key)
    if (known !== undefined) return known
    const table = this.#sizeOf(key)?.table
    if (table == null) return null
    const found = this.estimatorOf(table).distributionOf(renumbered(key, indexOf))
    this.#distributions.set(key, found)
    return found
  }

  /** That of the only relation which the expression uses. */
  #sizeOf(expression: Expression): RelationSize | undefined {
    if (expression.kind === 'column') return this.sizes.get(relationOf(expression.column))
    const [relation = -1, other] = new Set([...columnsOf(expression)].map(relationOf))
    return other === undefined ? this.sizes.get(relation) : undefined
  }

  /** The number of distinct values of `keys` among `rows` rows. Their sources must have been planned. */
  groupsOf(keys: readonly Expression[], rows: number): number {
    const byRelation = new Map<RelationSize, number>()
    let least = 1
    for (const key of keys) {
      const [size, found] = [this.#sizeOf(key), this.distributionOf(key)]
      if (size === undefined || found === null) least = Math.max(1, rows / GROUP_ROWS)
      else byRelation.set(size, Math.min(size.rows, (byRelation.get(size) ?? 1) * found.distinct))
    }
    return Math.max(
      least,
      Math.min(
        rows,
        [...byRelation.values()].reduce((all, one) => all * one, 1),
      ),
    )
  }

  countReferences(block: BoundQuery): void {
    for (const [relation, uses] of columnUses(block)) {
      const counts = this.#references.get(relation) ?? new Map<number, number>()
      for (const id of uses.map(({ column }) => indexOf(column.column)))
        counts.set(id, (counts.get(id) ?? 0) + 1)
      this.#references.set(relation, counts)
    }
  }

  /** How often the blocks that have been prepared refer to each column. This serves only estimates. */
  referencesTo(relation: number): ReadonlyMap<number, number> {
    return this.#references.get(relation) ?? new Map()
  }

  newSlot(): number {
    return this.taken.push({ kind: 'constant', type: { kind: 'boolean' }, value: null }) - 1
  }

  /** A lookup join needs its slots only while it computes one range, so all joins share them. */
  lookupSlot(key: number): number {
    while (this.#lookupSlots.length <= key) this.#lookupSlots.push(this.newSlot())
    return this.#lookupSlots[key] as number
  }

  /** Whether the rows of a node may differ between its runs in one execution. */
  isCorrelated(node: PlanNode): boolean {
    const found =
      this.#correlated.get(node) ??
      (node.kind === 'work table' ||
        (node.kind === 'common table' && node.table.isCorrelated) ||
        expressionsOf(node).some(usesOuterValue) ||
        inputsOf(node).some((input) => this.isCorrelated(input)))
    this.#correlated.set(node, found)
    return found
  }
}

export function outerValue(type: SqlType, slot: number): Expression {
  return { kind: 'value', type, index: slot, isOuter: true }
}

/** Replaces outer columns by their slots. */
export function resolveOuter(expression: Expression, { outer }: PlanScope): Expression {
  if (outer.size === 0) return expression
  return rewriteExpression(expression, (part) => {
    const slot = part.kind === 'column' ? outer.get(part.column) : undefined
    return slot === undefined ? null : outerValue(part.type, slot)
  })
}

export function columnsOfRelation({ columns }: BoundQuery, relation: number): readonly ColumnExpression[] {
  return columns.map(({ type }, i) => columnAt(type, columnNumber(relation, i)))
}

/** Plans a query whose rows are computed once, and kept for all readers. */
export function sharedTable(name: string, query: BoundQuery, scope: PlanScope): SharedTable {
  const { planning } = scope
  const relation = planning.statement.newRelation()
  return {
    name,
    root: planning.planQuery(query, relation, [], scope),
    columns: columnsOfRelation(query, relation),
    isCorrelated: query.outer.length > 0,
    isWriting: query.write !== null,
  }
}

export function filtered(input: PlanNode, conjuncts: readonly Expression[]): PlanNode {
  const condition = conjunction(conjuncts)
  if (condition === null) return input
  const rows = Math.max(1, input.rows * selectivityOf(condition))
  return { kind: 'filter', input, condition, rows, cost: input.cost + ROW_COST * input.rows }
}

export function projected(input: PlanNode, items: readonly NamedExpression[]): PlanNode {
  return items.length === 0 ? input : { kind: 'project', input, items, rows: input.rows, cost: input.cost }
}

export function expanded(first: PlanNode, expansions: readonly Expansion[]): PlanNode {
  return expansions.reduce((input: PlanNode, expansion): PlanNode => {
    const rows = Math.min(
      Number.MAX_SAFE_INTEGER,
      input.rows * Math.max(1, ...expansion.calls.map((call) => call.rows)),
    )
    return { kind: 'expand', input, ...expansion, rows, cost: input.cost + ROW_COST * rows }
  }, first)
}

export function distinctOn(input: PlanNode, keys: readonly ColumnExpression[]): PlanNode {
  return { kind: 'distinct', input, keys, rows: Math.max(1, input.rows / 2), cost: input.cost + input.rows }
}

/** One row without columns. */
export const ONE_ROW: PlanNode = { kind: 'values', relation: -1, values: [[]], rows: 1, cost: 0 }

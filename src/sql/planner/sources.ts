/** Planning of one source in FROM, with the conditions that concern only that source pushed into it. */

import type {
  JoinSource,
  RecursiveSource,
  SecuredSource,
  SetSource,
  Source,
  TableSource,
} from '../binder/bound-query.ts'
import { columnNumber, indexOf, MARKER_INDEX, relationOf } from '../binder/column-numbers.ts'
import { columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { comparisonOf, usesOuterValue } from '../expression-binder/conditions.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import { plainIndexes } from '../schema/index-keys.ts'
import type { AccessRequest } from './access-path.ts'
import { correlatedConditions, partition } from './conjuncts.ts'
import { hashJoin } from './join-methods.ts'
import { orderedScan } from './ordered-sources.ts'
import { planPartitions } from './partition-scan.ts'
import type { AppendNode, JoinKey, PlanNode } from './plan.ts'
import { planScan } from './plan-scan.ts'
import {
  columnsOfRelation,
  distinctOn,
  filtered,
  ONE_ROW,
  type PlanScope,
  projected,
  resolveOuter,
  sharedTable,
} from './planning.ts'

/** The order in which a query would like its rows, and how many of them it is going to take. */
export type OrderRequest = Pick<AccessRequest, 'order' | 'take' | 'requiresOrder'>

export const ANY_ORDER: OrderRequest = { order: null, take: Number.POSITIVE_INFINITY }

/** A guess of how often a recursive query iterates. */
const ITERATIONS = 10

/** A source that runs this often is worth a hash table, unless it has more rows than memory is likely to hold. */
export const HASHED_RUNS = 4
const MAX_HASHED_ROWS = 200_000

/** `conjuncts` must have no subqueries. */
export function planSource(
  source: Exclude<Source, JoinSource | SecuredSource>,
  conjuncts: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): PlanNode {
  const marker = scope.planning.statement.markers.get(source.relation)
  const isAdded = marker !== undefined && indexOf(marker.column) === MARKER_INDEX
  const [above, own] = partition(conjuncts, (one) => isAdded && columnsOf(one).has(marker.column))
  const added = isAdded
    ? [{ column: marker.column, expression: { kind: 'constant', type: marker.type, value: 1 } as const }]
    : []
  const node = filtered(projected(planRelation(source, own, request, scope), added), above)
  const { sizes } = scope.planning
  if (!sizes.has(source.relation)) sizes.set(source.relation, { rows: node.rows, table: null })
  return node
}

function planRelation(...[source, conjuncts, request, scope]: Parameters<typeof planSource>): PlanNode {
  const { planning } = scope
  const { relation } = source
  switch (source.kind) {
    case 'table': {
      if (source.table.partitioning !== undefined) {
        const plan = (own: readonly Expression[]): AppendNode =>
          planPartitions(source, own, request, planning)
        const node = plan(conjuncts)
        const isLookedUp = node.inputs.every(({ access }) => access.points.flat().some(usesOuterValue))
        return (
          (isLookedUp
            ? null
            : hashedByOuter(plan, planning.sizes.get(relation)?.rows ?? 0, conjuncts, scope)) ?? node
        )
      }
      const scan = planScan(source, conjuncts, request, planning)
      const { tableRows, points } = scan.access
      const plan = (own: readonly Expression[]): PlanNode => planScan(source, own, request, planning)
      const isLookedUp = points.flat().some(usesOuterValue)
      const node = (isLookedUp ? null : hashedByOuter(plan, tableRows, conjuncts, scope)) ?? scan
      const planned = { scan, source, conjuncts, order: request.order }
      planning.reorders.set(node, (goal) => orderedScan(planned, goal, planning))
      return node
    }
    case 'query': {
      const { query } = source
      if (scope.once === undefined || !query.isVolatile || query.outer.length > 0)
        return planning.planQuery(query, relation, conjuncts, scope)
      const table = sharedTable(planning.statement.labels.get(relation)?.name || 'subquery', query, scope)
      const { rows } = table.root
      scope.once.push(table)
      return filtered({ kind: 'common table', relation, table, rows, cost: rows }, conjuncts)
    }
    case 'common table': {
      const table = planning.shared.get(source.table)
      if (table === undefined) return planning.planQuery(source.table.query, relation, conjuncts, scope)
      const { rows } = table.root
      const plan = (own: readonly Expression[]): PlanNode =>
        filtered({ kind: 'common table', relation, table, rows, cost: rows }, own)
      return hashedByOuter(plan, rows, conjuncts, scope) ?? plan(conjuncts)
    }
    case 'values': {
      const values = source.rows.map((row) => row.map((item) => resolveOuter(item, scope)))
      return filtered(
        { kind: 'values', relation, values, rows: values.length, cost: values.length },
        conjuncts,
      )
    }
    case 'set':
      return planSet(source, conjuncts, scope)
    case 'recursive':
      return filtered(planRecursive(source, scope), conjuncts)
    case 'work table': {
      const slot = scope.outer.get(source.iteration.column) as number
      const rows = planning.sizes.get(relationOf(source.iteration.column))?.rows ?? 1
      return filtered(
        { kind: 'work table', relation, width: source.width, slot, rows, cost: rows },
        conjuncts,
      )
    }
  }
}

/**
 * A source in a correlated subquery that is searched by equality with outer columns is read once into a hash table.
 * `plan` plans it with the other conditions. Returns null if that is not possible or not worthwhile.
 */
function hashedByOuter(
  plan: (conjuncts: readonly Expression[]) => PlanNode,
  rows: number,
  conjuncts: readonly Expression[],
  scope: PlanScope,
): PlanNode | null {
  if (!isWorthHashing(rows, scope)) return null
  const { keys, rest } = correlatedConditions(conjuncts)
  if (keys.length === 0) return null
  const [correlated, own] = partition(rest, usesOuterValue)
  return filtered(probedByOuter('inner', plan(own), keys, scope), correlated)
}

export function isWorthHashing(rows: number, { runs, planning }: PlanScope): boolean {
  return runs >= HASHED_RUNS && rows <= MAX_HASHED_ROWS && planning.allows('hashed subqueries')
}

/** The rows of `right` whose keys equal outer values. */
export function probedByOuter(
  type: 'inner' | 'left',
  right: PlanNode,
  keys: readonly JoinKey[],
  scope: PlanScope,
): PlanNode {
  const request = { type, left: ONE_ROW, right, keys, rest: [], keepsOrder: true }
  const values = scope.planning.groupsOf(
    keys.map(([, own]) => own),
    right.rows,
  )
  return hashJoin(request, 'right', Math.max(1, right.rows / values), scope)
}

/** Whether a key or index of the table starts with the column. */
export function isIndexed({ relation, table }: TableSource | SecuredSource, column: number): boolean {
  const keys = [table.primaryKey, ...plainIndexes(table).map(({ columns }) => columns)]
  return keys.some(([first]) => first !== undefined && columnNumber(relation, first) === column)
}

function planSet(
  { relation, operator, isAll, operands }: SetSource,
  filters: readonly Expression[],
  scope: PlanScope,
): PlanNode {
  const { planning } = scope
  // A condition with a calculation might fail for a row that EXCEPT removes.
  const isPushed = (one: Expression): boolean =>
    operator !== 'except' ||
    (one.kind === 'call' && comparisonOf(one) !== null && one.args.every(({ kind }) => kind !== 'call'))
  const [conjuncts, above] = partition(filters, isPushed)
  const nodes = conjuncts.reduce((sum, conjunct) => sum + nodesOf(conjunct), 0)
  chargeCopies(planning.statement.context.inputs, nodes * operands.length)
  const inputs = operands.map((operand) => planning.planQuery(operand, relation, conjuncts, scope))
  const columns = columnsOfRelation(operands[0] as SetSource['operands'][number], relation)
  const rows =
    operator === 'union' ? inputs.reduce((sum, input) => sum + input.rows, 0) : (inputs[0] as PlanNode).rows
  const cost = inputs.reduce((sum, input) => sum + input.cost + input.rows, 0)
  const set = { kind: 'set', operator, isAll, inputs, mergeKeys: [], columns, rows, cost } as const
  return filtered(operator === 'union' && !isAll ? distinctOn(set, columns) : set, above)
}

function planRecursive(source: RecursiveSource, scope: PlanScope): PlanNode {
  const { relation, isAll, iteration } = source
  const { planning } = scope
  const anchor = planning.planQuery(source.anchor, relation, [], scope)
  const slot = planning.newSlot()
  planning.sizes.set(relationOf(iteration.column), { rows: ITERATIONS * anchor.rows, table: null })
  const outer = new Map(scope.outer).set(iteration.column, slot)
  const step = planning.planQuery(source.step, relation, [], {
    planning,
    outer,
    runs: ITERATIONS * scope.runs,
  })
  const columns = columnsOfRelation(source.anchor, relation)
  const rows = anchor.rows + ITERATIONS * step.rows
  return {
    kind: 'recursive',
    isAll,
    anchor,
    step,
    columns,
    slot,
    rows,
    cost: anchor.cost + ITERATIONS * step.cost,
  }
}

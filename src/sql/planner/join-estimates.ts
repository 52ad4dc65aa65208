/** Join estimates: the number of rows of a join, from unique keys and the distinct counts of its keys. */

import { columnNumber, indexOf, relationOf } from '../binder/column-numbers.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { branchesOf, conjunctsOf, isOr } from '../expression-binder/conditions.ts'
import { CTID_COLUMN } from '../schema/definition.ts'
import { isGinIndex, uniqueKeysOf } from '../schema/index-keys.ts'
import { type JoinConditions, relationsIn } from './conjuncts.ts'
import { inputsOf, type JoinKey, type JoinNode, type PlanNode, type ScanNode } from './plan.ts'
import type { Planning } from './planning.ts'
import { SEARCH, selectivityOf } from './selectivity.ts'
import { fixedColumn } from './table-estimator.ts'
import { isSearch } from './token-matching.ts'

const OR_SELECTIVITY = 0.5
const ROWS_PER_INDEXED_VALUE = 20
/** Distinct counts are too rough to show that an anti-join keeps less than this, with statistics and without. */
const [MIN_UNMATCHED, DEFAULT_UNMATCHED] = [0.1, 0.5]
/** Keeps the estimates of large cross joins finite. */
const MAX_ROWS = 1e15

export function joinedRows(
  { type, left, right, rest, keys: all }: JoinConditions & Pick<JoinNode, 'type' | 'left' | 'right'>,
  planning: Planning,
): number {
  // If both inputs are limited to one tenant, joining them by the tenant discards nothing more.
  const keys = all.filter(
    ([a, b]) => !(planning.distributionOf(b) && isFixedIn(left, a) && isFixedIn(right, b)),
  )
  // Most of what an OR discards is gone already, because the inputs are filtered by what it implies.
  const selectivity = rest.reduce(
    (product, one) =>
      product * (isOr(one) ? OR_SELECTIVITY : isIndexedSearch(one, planning) ? SEARCH : selectivityOf(one)),
    1,
  )
  const distinct = distinctKeys(keys, planning)
  const matches = (right.rows * selectivity) / distinct
  const found = keys.length === 1 ? planning.distributionOf((keys[0] as JoinKey)[1]) : null
  const matched = Math.min(1, matches, found === null ? 1 : found.distinct / distinct)
  const perRow = {
    inner: matches,
    left: Math.max(1, matches),
    full: Math.max(1, matches),
    semi: matched,
    anti: Math.max(found === null ? DEFAULT_UNMATCHED : MIN_UNMATCHED, 1 - matched),
  }
  return Math.min(MAX_ROWS, Math.max(1, left.rows * perRow[type], type === 'full' ? right.rows : 0))
}

/** Whether a join condition searches a table that has a GIN index (F20). */
export function isIndexedSearch(condition: Expression, planning: Planning): boolean {
  if (isOr(condition)) return branchesOf(condition).every((branch) => isIndexedSearch(branch, planning))
  const isIndexed = (relation: number): boolean =>
    planning.sizes.get(relation)?.table?.indexes.some(isGinIndex) === true
  return isSearch(condition) && relationsIn(condition).some(isIndexed)
}

/** The rows that `access` reads for one value of the keys, which alone select the fraction `ofKeys`. */
export function rowsPerLookup(
  scan: ScanNode,
  access: ScanNode['access'],
  keys: readonly JoinKey[],
  ofKeys: number,
  planning: Planning,
): number {
  const estimator = planning.estimatorOf(scan.table)
  const rows = scan.access.tableRows * ofKeys
  if (!estimator.hasStatistics) return Math.max(1, rows)
  // The keys of one join are seldom independent, so the path's estimate shows only what other conditions add.
  const independent = keys.reduce((all, [, key]) => all * (planning.distributionOf(key)?.average ?? 1), 1)
  const narrowed = rows * Math.min(1, estimator.ofRanges(access) / independent)
  // A key that the filter fixes may be a common one.
  return Math.max(keys.every(([, key]) => isFixedIn(scan, key)) ? scan.rows : 1, narrowed)
}

const fixedColumns = new WeakMap<PlanNode, ReadonlySet<number>>()

/** Whether a scan below the node limits the key to one value. */
function isFixedIn(node: PlanNode, key: Expression): boolean {
  return key.kind === 'column' && fixedColumnsOf(node).has(key.column)
}

function fixedColumnsOf(node: PlanNode): ReadonlySet<number> {
  let columns = fixedColumns.get(node)
  if (columns !== undefined) return columns
  if (node.kind === 'scan') {
    const ids = (node.filter === null ? [] : conjunctsOf(node.filter)).flatMap(
      (one) => fixedColumn(one) ?? [],
    )
    columns = new Set(ids.map((id) => columnNumber(node.relation, id)))
  } else {
    // The right side of a lateral join gets another value for each row.
    const inputs = node.kind === 'lateral' ? [node.left] : inputsOf(node)
    columns = new Set(inputs.flatMap((input) => [...fixedColumnsOf(input)]))
  }
  fixedColumns.set(node, columns)
  return columns
}

/**
 * The number of distinct values of the keys. Keys that equal a unique key of a table are assumed to refer to it, and to
 * be independent of the other keys. Otherwise the key with the most values decides. Without statistics, the smaller
 * relation is assumed to have a different value in each row, and an index to have few rows for each value.
 */
export function distinctKeys(keys: readonly JoinKey[], planning: Planning): number {
  const { sizes, equalColumns } = planning
  const keyOf = new Map<number, JoinKey>()
  for (const key of keys) {
    for (const side of key.filter((one) => one.kind === 'column'))
      for (const { column } of equalColumns.get(side.column) ?? [side]) keyOf.set(column, key)
  }
  const rowsOf = (relation: number): number => Math.max(1, sizes.get(relation)?.rows ?? 1)
  const relations = [...new Set([...keyOf.keys()].map(relationOf))].sort((a, b) => rowsOf(b) - rowsOf(a))
  const left = new Set<JoinKey | undefined>(keys)
  let distinct = 1
  for (const relation of relations) {
    const covered = [...uniqueKeysOf(sizes.get(relation)?.table ?? null), [CTID_COLUMN]]
      .map((ids) => ids.map((id) => keyOf.get(columnNumber(relation, id))))
      .find((unique) => unique.length > 0 && unique.every((key) => left.has(key)))
    if (covered === undefined) continue
    for (const key of covered) left.delete(key)
    distinct *= rowsOf(relation)
  }
  const sampled = (key: JoinKey): number =>
    Math.max(...key.map((side) => planning.distributionOf(side)?.distinct ?? 0))
  if (left.size < keys.length) return distinct
  const mostRows = (side: Expression): number => Math.max(1, ...relationsIn(side).map(rowsOf))
  const atLeast = (side: Expression): number => {
    const indexes = side.kind === 'column' ? sizes.get(relationOf(side.column))?.table?.indexes : undefined
    const isIndexed = indexes?.some(
      (index) => !isGinIndex(index) && side.kind === 'column' && index.columns[0] === indexOf(side.column),
    )
    return isIndexed === true ? mostRows(side) / ROWS_PER_INDEXED_VALUE : 1
  }
  const distinctOf = ([a, b]: JoinKey): number =>
    columnsOf(a).size === 0
      ? mostRows(b)
      : Math.max(Math.min(mostRows(a), mostRows(b)), atLeast(a), atLeast(b))
  return keys.reduce((most, key) => Math.max(most, sampled(key) || distinctOf(key)), 1)
}

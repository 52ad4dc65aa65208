/** Vector matching (D34): whether a trained index can return rows in the order of a distance, and at what cost. */

import { indexOf, renumbered } from '../binder/column-numbers.ts'
import { type CallExpression, columnsOf, type Expression, type SortKey } from '../expression/expression.ts'
import { conjunctsOf, matchByValue, usesOuterValue } from '../expression-binder/conditions.ts'
import { isVolatile, rewriteExpression } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { cellCount } from '../rows/vector-cells.ts'
import { dimensionsOf, indexTypes } from '../schema/index-keys.ts'
import type { CellMetric, TrainedCells } from '../schema/trained-cells.ts'
import type { SqlType } from '../types/sql-type.ts'
import { JOIN_LOOKUP_COST, LOOKUP_COST, ROW_COST, SEEK_COST, SORT_COST } from './costs.ts'
import { coversRows, keyColumns, testOfInputs, withKeyColumns } from './index-matching.ts'
import type { ScanNode } from './plan.ts'
import type { Planning } from './planning.ts'

/** As in pgvector, only the operators use an index, so the functions of the same distances give exact results. */
const METRICS: Readonly<Record<string, CellMetric>> = { '<->': 'l2', '<#>': 'ip', '<=>': 'cosine' }
/** Recall is measured for this many neighbors, and fewer get the same search. */
export const MEASURED_NEIGHBORS = 10
/** The sample of a large table has no close neighbors, and says little about a share that is this much smaller. */
const LEAST_SHARE = 0.1
/** A search fetches about this many rows, and this many more for each neighbor. */
const FETCHES = { first: 50, perNeighbor: 4, least: 500, most: 50_000 }

export function isDistanceKey(key: Expression): key is CallExpression {
  return key.kind === 'call' && Object.hasOwn(METRICS, functionOf(key.function).name) && !isVolatile(key)
}

/** A query that ranks its results names their distance twice, and each mention of the vector has a slot of its own. */
export function isSameDistance(a: Expression, b: Expression, { taken, statement }: Planning): boolean {
  const written = (key: Expression): Expression[] => [
    rewriteExpression(key, (part) => (part.kind === 'value' ? (taken[part.index] ?? null) : null)),
  ]
  const isComparable = [a, b].every((key) => isDistanceKey(key) && !usesOuterValue(key))
  return isComparable && matchByValue(written(a), written(b), statement.context.inputs)
}

/** The cells that hold nearly all of the nearest vectors. It extends the two measurements by a power law. */
export function probesFor(cells: TrainedCells, neighbors: number, vectors: number): number {
  const { share, probes, widerProbes } = cells.training
  const factor = Math.max(LEAST_SHARE, Math.max(MEASURED_NEIGHBORS, neighbors) / vectors / share)
  return Math.min(cellCount(cells), Math.ceil(probes * factor ** Math.log10(widerProbes / probes)))
}

/** Beyond this many rows, a table scan is faster than a search, whose rows are scattered like those of a join. */
export function maxFetchesOf(vectors: number): number {
  return Math.ceil(
    Math.min(FETCHES.most, FETCHES.least + (vectors * (ROW_COST + SORT_COST)) / JOIN_LOOKUP_COST),
  )
}

/** An operator takes its argument through a cast that only drops the number of dimensions. */
function withDimensions(key: Expression): Expression {
  const [operand] = key.kind === 'call' && key.function === FUNCTION.cast ? key.args : []
  return operand?.type.kind === key.type.kind && dimensionsOf(key.type) === undefined ? operand : key
}

/** `share` of the rows of `scan` are needed. The estimates of the result cover only these. */
export function nearestScan(
  scan: ScanNode,
  key: SortKey,
  share: number,
  planning: Planning,
): ScanNode | null {
  const { table, filter, access } = scan
  const { expression, isDescending, nullsFirst } = key
  if (isDescending || nullsFirst || !isDistanceKey(expression)) return null
  const query = expression.args.find((arg) => columnsOf(arg).size === 0)
  const indexed = expression.args.find((arg) => arg !== query)
  if (query === undefined || indexed === undefined || scan.isDeleted) return null
  const holds = testOfInputs(planning.statement.context.inputs, planning.taken)
  const index = table.indexes.find((each) => {
    if (each.state !== 'ready' || each.cells?.metric !== METRICS[functionOf(expression.function).name])
      return false
    const column = withKeyColumns(renumbered(withDimensions(indexed), indexOf), each, holds)
    const isKey = column.kind === 'column' && column.column === keyColumns(each)[0]
    return isKey && coversRows(each, filter === null ? [] : conjunctsOf(filter), holds)
  })
  const declared = table.indexes.find(({ id }) => id === index?.companionOf)
  if (index?.cells === undefined || declared === undefined || !planning.allows('vector indexes')) return null
  const { cells } = index
  const vectors = Math.max(1, Math.min(access.tableRows, cells.training.vectors || access.tableRows))
  const neighbors = Math.max(1, share * (index.predicate === undefined ? access.tableRows : vectors))
  const probes = probesFor(cells, neighbors, vectors)
  const fetches = FETCHES.first + FETCHES.perNeighbor * neighbors
  if (fetches > FETCHES.most) return null
  const lists = declared.storageParameters?.find((pair) => pair.startsWith('lists='))?.slice('lists='.length)
  return {
    ...scan,
    rows: Math.max(1, share * scan.rows),
    cost: probes * (SEEK_COST + (ROW_COST * vectors) / cellCount(cells)) + LOOKUP_COST * fetches,
    nearest: {
      index,
      name: declared.name,
      distance: expression,
      query,
      dimensions: dimensionsOf(indexTypes(table, index)[0] as SqlType) ?? 0,
      lists: Number(lists ?? 100),
      vectors,
      neighbors,
      relation: scan.relation,
    },
  }
}

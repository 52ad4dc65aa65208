/** Join methods: the cheapest way to join two given plans, and the estimated size of the result. */

import { isPointLookup } from '../executor/key-ranges.ts'
import type { Expression } from '../expression/expression.ts'
import { conjunction, usesOuterValue } from '../expression-binder/conditions.ts'
import { isSameRepresentation } from '../types/widening.ts'
import type { JoinConditions } from './conjuncts.ts'
import {
  BUILD_COST,
  GET_COST,
  JOIN_LOOKUP_COST,
  KEY_FILTER_SAVING,
  MAX_READ_RANGES,
  OVERFLOW_COST,
  PROBE_COST,
  ROW_COST,
  SEEK_COST,
} from './costs.ts'
import { rangeCount } from './index-ranges.ts'
import { distinctKeys, joinedRows, rowsPerLookup } from './join-estimates.ts'
import {
  type JoinNode,
  type LateralNode,
  MANY_MATCHES,
  marksMatches,
  type PlanNode,
  type ScanNode,
} from './plan.ts'
import { lookupPath } from './plan-scan.ts'
import { distinctOn, type Planning, type PlanScope } from './planning.ts'

/** The rows that a hash table is expected to hold within the memory limit, and that a chunk of a lookup join holds. */
const MAX_BUILD_ROWS = 300_000
const CHUNK_ROWS = 80_000

/** Units of the cost meter for weighing the methods of one join. */
const PLANNING_COST = 30_000

export interface JoinInputs extends JoinConditions {
  readonly type: JoinNode['type']
  readonly left: PlanNode
  readonly right: PlanNode
  /** The rows must come in the order of `left`. */
  readonly keepsOrder: boolean
}

export function planJoin(request: JoinInputs, scope: PlanScope): JoinNode {
  const { type, keepsOrder } = request
  const { planning } = scope
  planning.charge(PLANNING_COST * (1 + request.keys.length))
  const rows = joinedRows(request, planning)
  // A lookup join wins a tie, because it adapts to the actual number of rows.
  const all = [lookupJoin(request, rows, planning)]
  const isFree = !keepsOrder && planning.allows('swapped joins')
  if (isFree && type === 'inner') all.push(lookupJoin(swapped(request), rows, planning))
  if (isFree && type === 'semi') all.push(lookupsFromSubquery(request, rows, planning))
  const hashed = hashJoin(request, 'right', rows, scope)
  const isRepeatable = request.right.kind === 'scan' && request.right.isRepeatable
  all.push({
    ...hashed,
    maySwap: isFree && isRepeatable && type !== 'full' && !hashed.mayChunk && !hashed.isReused,
  })
  if (isFree) all.push(hashJoin(request, 'left', rows, scope))
  const joins = all.filter((node) => node !== null)
  const costOf = ({ cost, lookups }: JoinNode): number =>
    lookups !== null && isNarrow(lookups.access.rows, lookups.scan) ? cost : planning.costOfWide(cost)
  return joins.reduce((best, node) => (costOf(node) < costOf(best) ? node : best))
}

/** P17: whether lookups of this many rows spare a serializable transaction most of the conflicts of the scan. */
function isNarrow(rows: number, scan: ScanNode['access']): boolean {
  return rows <= Math.min(scan.rows / 2, MAX_READ_RANGES)
}

function swapped(request: JoinInputs): JoinInputs {
  return { ...request, left: request.right, right: request.left, keys: request.keys.map(([a, b]) => [b, a]) }
}

export function hashJoin(
  request: JoinInputs,
  builds: JoinNode['builds'],
  rows: number,
  { planning, runs }: PlanScope,
): JoinNode {
  const { type, left, right, keys, rest } = request
  const [build, probe] = builds === 'left' ? [left, right] : [right, left]
  // Unmatched rows of the build side are found by marks, which belong to one run.
  const isMarked = marksMatches(type, builds)
  const isReused =
    runs > 1 &&
    !isMarked &&
    planning.allows('reused hash tables') &&
    !planning.isCorrelated(build) &&
    !keys.some((key) => usesOuterValue(key[builds === 'left' ? 0 : 1]))
  // Each row of the result must belong to one row of the build side, and a scan must return the same rows again.
  const mayChunk =
    (builds === 'left' ? type !== 'full' : type === 'inner') &&
    !request.keepsOrder &&
    !isReused &&
    probe.kind === 'scan' &&
    probe.isRepeatable
  const overflow = OVERFLOW_COST * Math.max(0, build.rows - MAX_BUILD_ROWS)
  const building = (buildCost(build) + overflow) / (isReused ? runs : 1)
  const pairs = keys.length === 0 ? left.rows * right.rows : rows
  const cost = building + probe.cost + PROBE_COST * probe.rows + ROW_COST * pairs
  return {
    kind: 'join',
    type,
    left,
    right,
    keys,
    condition: conjunction(rest),
    builds,
    keepsOrder: request.keepsOrder,
    isReused,
    mayChunk,
    lookups: null,
    rows,
    cost,
  }
}

function buildCost({ cost, rows }: PlanNode): number {
  return cost + BUILD_COST * rows
}

/** Returns null unless the right side is a table with a key or index that starts with one of the join keys. */
function lookupJoin(request: JoinInputs, rows: number, planning: Planning): JoinNode | null {
  const { type, left, right, keys, rest, keepsOrder } = request
  if (right.kind !== 'scan' || right.isDeleted || type === 'full') return null
  const slots = keys.map((_key, i) => planning.lookupSlot(i))
  const values = keys.map(([{ type }], i): Expression => ({ kind: 'value', type, index: slots[i] as number }))
  if (keys.length === 0) return null
  const { tableRows } = right.access
  const access = lookupPath(
    right,
    keys.map(([, operand]) => operand),
    values,
    planning,
  )
  const used = keys.filter((_key, i) =>
    access.points.some(([point]) => point?.kind === 'value' && point.index === slots[i]),
  )
  if (used.length === 0) return null
  const ofKeys = 1 / distinctKeys(used, planning)
  const rowsPerKey = rowsPerLookup(right, access, used, ofKeys, planning)
  // With one key at a time, a semi-join or anti-join stops at its first match.
  const stopsEarly =
    keepsOrder && (type === 'semi' || type === 'anti') && rest.length === 0 && rowsPerKey > MANY_MATCHES
  const fetched = stopsEarly ? Math.min(rowsPerKey, tableRows / right.rows) : rowsPerKey
  const keyCost = isPointLookup(right.table, access)
    ? GET_COST * rangeCount(access.points)
    : SEEK_COST * rangeCount(access.points) +
      fetched * (access.index === null || access.isIndexOnly ? 1 : JOIN_LOOKUP_COST)
  const read = left.rows * rowsPerKey
  const lookedUp = {
    ...right,
    access: { ...access, rows: read },
    rows: Math.max(1, left.rows * Math.max(ofKeys, 1 / Math.max(1, tableRows)) * right.rows),
    cost: left.rows * keyCost,
  }
  // To keep the order, the join holds the matches of a chunk instead of the chunk, so it must not read all rows.
  const probing = keepsOrder ? Number.POSITIVE_INFINITY : probingCost(right, keys, rows, planning)
  const scanning = isNarrow(read, right.access) ? planning.costOfWide(probing) : probing
  // A catalog builds the rows that it returns, which costs a scan as much for each row as a lookup.
  const evenKeys = right.table.kind === 'system' ? tableRows / rowsPerKey : scanning / keyCost
  // An index scan holds the primary keys of all rows that it finds.
  const maxKeys = Math.min(evenKeys, MAX_BUILD_ROWS / (access.index === null ? 1 : rowsPerKey))
  const scans = Math.ceil(left.rows / CHUNK_ROWS) * scanning
  return {
    kind: 'join',
    type,
    left,
    right: lookedUp.cost <= scans ? lookedUp : right,
    keys,
    condition: conjunction(rest),
    builds: keepsOrder ? 'right' : 'left',
    keepsOrder,
    isReused: false,
    mayChunk: true,
    lookups: { access: lookedUp.access, slots, scan: right.access, maxKeys },
    rows,
    cost: buildCost(left) + Math.min(lookedUp.cost, scans) + ROW_COST * rows,
  }
}

/** The cost of scanning a table for `rows` matches. A filter of integer keys drops most other rows at little cost. */
function probingCost(scan: ScanNode, keys: JoinInputs['keys'], rows: number, planning: Planning): number {
  const matches = Math.min(scan.rows, rows)
  const isFiltered =
    scan.access.index === null &&
    keys.some(([, key]) => key.kind === 'column' && isSameRepresentation(key.type.kind, 'int')) &&
    planning.estimatorOf(scan.table).hasStatistics
  const saved = isFiltered ? KEY_FILTER_SAVING * (1 - matches / scan.rows) : 0
  return (1 - saved) * scan.cost + PROBE_COST * matches
}

/** A semi-join equals an inner join with the subquery's distinct keys, which can then be looked up in the table. */
function lookupsFromSubquery(request: JoinInputs, rows: number, planning: Planning): JoinNode | null {
  const right = distinctRight(request)
  return right && lookupJoin(swapped({ ...request, type: 'inner', right }), rows, planning)
}

/** The right side with which an inner join has the rows of a semi-join, or null if there is none. */
export function distinctRight({ right, keys, rest }: JoinInputs): PlanNode | null {
  const columns = keys.flatMap(([, column]) => (column.kind === 'column' ? [column] : []))
  return rest.length > 0 || columns.length < keys.length ? null : distinctOn(right, columns)
}

export function lateralJoin(
  type: LateralNode['type'],
  left: PlanNode,
  right: PlanNode,
  parameters: LateralNode['parameters'],
): LateralNode {
  const rows = left.rows * Math.max(1, right.rows)
  return {
    kind: 'lateral',
    type,
    left,
    right,
    parameters,
    rows,
    cost: left.cost + left.rows * (SEEK_COST + right.cost),
  }
}

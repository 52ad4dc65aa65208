/**
 * Companions (D19): hidden indexes in collated order. Primary keys and B-trees are in the order of bytes, so each of
 * them that has a collated key gets a companion once a plan needs it.
 */

import { isNondeterministic } from '../collation/orders.ts'
import { POSTGRES } from '../environment.ts'
import { columnOf } from '../rows/layout.ts'
import type {
  Definitions,
  IndexDefinition,
  IndexKeyDefinition,
  TableDefinition,
} from '../schema/definition.ts'
import { hiddenColumnsOf } from '../schema/gateway-expressions.ts'
import { droppedIndex, indexedColumns, indexTypes, isCompanion, isGinIndex } from '../schema/index-keys.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { isTemporaryNamespace } from '../schema/temporary.ts'
import { partOrders } from '../types/collated-parts.ts'
import { isSameType } from '../types/compatibility.ts'
import { declaredCollation, hasKind } from '../types/sql-type.ts'
import { keyOrder } from './collated-keys.ts'

/** What `companionOf` holds for the primary key. */
const OF_PRIMARY_KEY = 0

const ASCENDING: IndexKeyDefinition = { isDescending: false, isNullsFirst: false }

/** The companions that a table lacks, each with an id of its own. */
export function missingCompanions(
  definitions: Definitions,
  table: TableDefinition,
  clusterVersion: number,
): readonly IndexDefinition[] {
  if (table.kind !== 'shared' || table.partitioning || isTemporaryNamespace(table.namespace)) return []
  const scope = {
    definitions,
    environment: { ...POSTGRES, clusterVersion, database: databaseOf(table.namespace) },
  }
  const common = { name: '', isUnique: false, state: 'ready', problem: '' } as const
  const sources = [{ ...common, id: OF_PRIMARY_KEY, columns: table.primaryKey }, ...table.indexes]
  let id = Math.max(0, ...table.indexes.map((index) => index.id))
  return sources.flatMap((source: IndexDefinition): IndexDefinition[] => {
    if (source.state !== 'ready' || source.isHidden || source.isHash || isGinIndex(source)) return []
    if (hiddenColumnsOf(table, source).length > 0) return []
    if (table.indexes.some(({ companionOf }) => companionOf === source.id)) return []
    const keys = indexTypes(table, source).map((type, at): IndexKeyDefinition => {
      const key = source.keys?.[at] ?? ASCENDING
      const isBytewise = source.operatorClasses?.[at]?.endsWith('_pattern_ops') === true
      if (isBytewise || hasKind(type, 'collated')) return key
      const order = keyOrder(table, source, at, 'order', scope)
      return order === '' || partOrders(order).some(isNondeterministic) ? key : { ...key, order }
    })
    if (keys.every(({ order }) => order === undefined)) return []
    const { columns, predicate } = source
    const hidden = { isHidden: true, companionOf: source.id }
    return [{ ...common, ...hidden, id: ++id, columns, keys, ...(predicate && { predicate }) }]
  })
}

/** Drops the companions whose index is gone, or one of whose columns has another type or collation than `before`. */
export function withoutStaleCompanions(
  table: TableDefinition,
  before: TableDefinition | null,
): TableDefinition {
  const isRetyped = (id: number): boolean => {
    const old = before?.columns.find((column) => column.id === id)?.type
    if (old === undefined) return false
    const { type } = columnOf(table, id)
    return !isSameType(old, type) || declaredCollation(old)?.order !== declaredCollation(type)?.order
  }
  const isStale = (index: IndexDefinition): boolean => {
    if (!isCompanion(index)) return false
    const columns =
      index.companionOf === OF_PRIMARY_KEY
        ? table.primaryKey
        : table.indexes.find(({ id, state }) => id === index.companionOf && state !== 'dropped')?.columns
    return columns?.join() !== index.columns.join() || [...indexedColumns(index)].some(isRetyped)
  }
  if (!table.indexes.some(isStale)) return table
  return { ...table, indexes: table.indexes.map((index) => (isStale(index) ? droppedIndex(index) : index)) }
}

/** PostgreSQL's catalogs as sources of rows, and the names that results show for values of reg types. */

import type { ResultColumn, RowSink } from '../../api/sql.ts'
import { TABLE_OID_COLUMN } from '../../sql/binder/table-columns.ts'
import { keyRanges } from '../../sql/executor/key-ranges.ts'
import type { ReadRequest } from '../../sql/executor/operators/row-source.ts'
import { objectNames } from '../../sql/expression/catalog-lookup.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import { type NamespaceMember, SEQ_COLUMN, type TableDefinition } from '../../sql/schema/definition.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import { regVariant } from '../../sql/types/postgres/builtin-types.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { SystemRow } from '../system/system-row.ts'
import { informationSchemaRows } from './information-schema.ts'
import { candidatesFor } from './key-lookup.ts'
import { SchemaLookup } from './lookup.ts'
import { CatalogObjects, type CatalogReader } from './objects.ts'
import { type CatalogRows, pgCatalogRows } from './pg-catalog.ts'
import { CatalogCache } from './row-cache.ts'

/** One for the process, like the caches of parsed statements. */
const cache = new CatalogCache(16 * 1024 * 1024)
/** These have counters, which change without the schema. */
const UNCACHED = ['pg_sequences', 'pg_stat_user_tables', 'pg_stats']

export function* catalogTuples(
  table: TableDefinition,
  reader: CatalogReader,
  request: ReadRequest,
): Generator<Tuple> {
  const sources: Readonly<Record<string, CatalogRows>> =
    table.namespace === PG_CATALOG ? pgCatalogRows : informationSchemaRows
  const candidates = candidatesOf(table, reader, request)
  const objects = new CatalogObjects(reader, request.frame.context.meter, candidates)
  function* build(): Generator<readonly Value[]> {
    for (const row of sources[table.name]?.(objects) ?? []) yield valuesOf(table, row)
  }
  // The catalogs without keys are small, and some show the session.
  const isCached = candidates === undefined && table.indexes.length > 0 && !UNCACHED.includes(table.name)
  for (const values of isCached ? cache.rows(table, reader, build) : build()) yield tupleOf(table, values)
}

function candidatesOf(
  table: TableDefinition,
  { definitions }: CatalogReader,
  { access, ranges, frame }: ReadRequest,
): Iterable<NamespaceMember> | undefined {
  const [column] = access.index?.columns ?? []
  if (column === undefined || access.points.length === 0) return undefined
  const keys = (ranges ?? keyRanges(table, access, frame)).map(({ from }) => from)
  return candidatesFor(definitions, table.name, columnOf(table, column), keys)
}

export function catalogTuple(table: TableDefinition, row: SystemRow): Tuple {
  return tupleOf(table, valuesOf(table, row))
}

/** As in a stored table, _seq shows an outer join that there is a row. */
function tupleOf({ oid = 0 }: TableDefinition, values: readonly Value[]): Tuple {
  return {
    at: (id) => (id === SEQ_COLUMN ? 0 : id === TABLE_OID_COLUMN.column ? oid : (values[id - 1] ?? null)),
  }
}

function valuesOf({ namespace, columns }: TableDefinition, row: SystemRow): Value[] {
  return columns.map(({ name, type }) => {
    const value = row[name]
    return value !== undefined ? value : namespace === PG_CATALOG ? zeroOf(type) : null
  })
}

function zeroOf(type: SqlType): Value {
  if (type.kind === 'text') return type.variant === 'char' ? '' : null
  if (type.kind === 'boolean') return false
  return ['oid', 'smallint', 'int', 'real'].includes(type.kind) ? 0 : null
}

/** Wraps the sink of a result, if it has columns of reg types, so that it receives names in place of their OIDs. */
export function withObjectNames(
  sink: RowSink,
  columns: readonly ResultColumn[],
  reader: CatalogReader,
): Pick<RowSink, 'add'> {
  if (columns.every(({ type }) => regVariant(type) === null)) return sink
  const variants = columns.map(({ type }) => regVariant(type))
  const lookup = new SchemaLookup(new CatalogObjects(reader))
  const named = (value: Value, at: number): Value => {
    const variant = variants[at] ?? null
    return variant === null ? value : objectNames(lookup, variant, value)
  }
  return { add: (row) => sink.add(row.map(named)) }
}

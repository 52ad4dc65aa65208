/** PostgreSQL's catalogs as sources of rows, and the names that results show for values of reg types. */

import type { ResultColumn, RowSink } from '../../api/sql.ts'
import { keyRanges } from '../../sql/executor/key-ranges.ts'
import type { ReadRequest } from '../../sql/executor/operators/row-source.ts'
import { objectNames } from '../../sql/expression/catalog-lookup.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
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

export function* catalogTuples(
  table: TableDefinition,
  reader: CatalogReader,
  { access, ranges, frame }: ReadRequest,
): Generator<Tuple> {
  const sources: Readonly<Record<string, CatalogRows>> =
    table.namespace === PG_CATALOG ? pgCatalogRows : informationSchemaRows
  const [key] = access.points.length === 0 ? [] : (access.index?.columns ?? [])
  const keys = key === undefined ? [] : (ranges ?? keyRanges(table, access, frame)).map(({ from }) => from)
  const candidates =
    key === undefined ? undefined : candidatesFor(reader.catalogue, table.name, columnOf(table, key), keys)
  for (const row of sources[table.name]?.(new CatalogObjects(reader, frame.context.meter, candidates)) ?? [])
    yield catalogTuple(table, row)
}

export function catalogTuple({ namespace, columns }: TableDefinition, row: SystemRow): Tuple {
  return {
    at: (id) => {
      const column = columns[id - 1]
      const value = row[column?.name ?? '']
      if (value !== undefined || column === undefined) return value ?? null
      return namespace === PG_CATALOG ? zeroOf(column.type) : null
    },
  }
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

/** PostgreSQL's catalogs as sources of rows, and the names that results show for values of reg types. */

import type { ResultColumn, RowSink } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { TABLE_OID_COLUMN } from '../../sql/binder/table-columns.ts'
import { keyRanges } from '../../sql/executor/key-ranges.ts'
import { InMemoryRows, type ReadRequest, type RowReader } from '../../sql/executor/operators/row-source.ts'
import { objectNames } from '../../sql/expression/catalog-lookup.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import { SEQ_COLUMN, type TableDefinition } from '../../sql/schema/definition.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import { searchConfigsOf } from '../../sql/schema/search-configs.ts'
import { namedVariant, withNamesForOids } from '../../sql/types/postgres/builtin-types.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { cached } from '../runtime/cached.ts'
import { PAGE_BYTES } from '../system/stored-sizes.ts'
import type { SystemRow } from '../system/system-row.ts'
import { informationSchemaRows } from './information-schema.ts'
import { candidatesFor } from './key-lookup.ts'
import { SchemaLookup } from './lookup.ts'
import { type CatalogCandidates, CatalogObjects, type CatalogReader } from './objects.ts'
import { type CatalogRows, pgCatalogRows, type RowParts } from './pg-catalog.ts'
import { CatalogCache } from './row-cache.ts'
import { estimatedSize, rowCountOf } from './sizes.ts'

/** One for the process, like the caches of parsed statements. */
const cache = new CatalogCache(32 * 1024 * 1024)
/** These have counters, which change without the schema. */
const UNCACHED = ['pg_sequences', 'pg_stat_all_tables', 'pg_stat_user_tables', 'pg_stats']
/** The other catalogs without keys are small, and some show the session. */
const CACHED_WITHOUT_KEYS = [
  'pg_aggregate',
  'pg_cast',
  'pg_opclass',
  'pg_operator',
  'pg_opfamily',
  'parameters',
]

export function readCatalog(
  table: TableDefinition,
  reader: CatalogReader,
  request: ReadRequest,
  visit: (row: Tuple) => void,
): RowReader {
  const tuple = new CatalogTuple(table, [])
  const shown =
    table.name === 'pg_class'
      ? withSizes(table, tuple, new CatalogObjects(reader, request.frame.context.meter))
      : tuple
  return new InMemoryRows(rowsOf(table, reader, request), (values) => {
    if (values === null) return
    tuple.values = values
    visit(shown)
  })
}

function rowsOf(
  table: TableDefinition,
  reader: CatalogReader,
  { access, ranges, frame }: ReadRequest,
): Iterable<readonly Value[] | null> {
  const build = (candidates?: CatalogCandidates): Iterable<readonly Value[]> =>
    buildRows(table, new CatalogObjects(reader, frame.context.meter, candidates), frame.context)
  const isCached =
    table.indexes.length > 0 ? !UNCACHED.includes(table.name) : CACHED_WITHOUT_KEYS.includes(table.name)
  const [column] = access.index?.columns ?? []
  if (column === undefined || access.points.length === 0)
    return isCached ? cache.rows(table, reader, build) : build()
  const keys = (ranges ?? keyRanges(table, access, frame)).map(({ from }) => from)
  const buildSome = (): Iterable<readonly Value[]> | undefined => {
    const candidates = candidatesFor(reader.definitions, table.name, columnOf(table, column), keys)
    return candidates && build(candidates)
  }
  if (!isCached) return buildSome() ?? build()
  return cache.lookUp(table, reader, build, { position: column - 1, keys: new Set(keys), build: buildSome })
}

function* buildRows(
  table: TableDefinition,
  objects: CatalogObjects,
  context: StatementContext,
): Generator<readonly Value[]> {
  const sources: Readonly<Record<string, CatalogRows>> =
    table.namespace === PG_CATALOG ? pgCatalogRows : informationSchemaRows
  for (const row of sources[table.name]?.(objects, new SchemaLookup(objects), context) ?? [])
    yield valuesOf(table, row)
}

export function catalogTuple(table: TableDefinition, row: SystemRow): Tuple {
  return new CatalogTuple(table, valuesOf(table, row))
}

class CatalogTuple implements Tuple {
  values: readonly Value[]
  readonly #oid: number

  constructor({ oid = 0 }: TableDefinition, values: readonly Value[]) {
    this.values = values
    this.#oid = oid
  }

  /** As in a stored table, _seq shows an outer join that there is a row. */
  at(id: number): Value {
    return id === SEQ_COLUMN ? 0 : id === TABLE_OID_COLUMN.column ? this.#oid : (this.values[id - 1] ?? null)
  }
}

/** `relpages` and `reltuples` change without the schema, so they are not cached, and computed only when read. */
function withSizes(pgClass: TableDefinition, row: Tuple, objects: CatalogObjects): Tuple {
  const idOf = (name: string): number => must(layoutOf(pgClass).positions.get(name), 'column of pg_class') + 1
  const [oidId, pagesId, tuplesId] = [idOf('oid'), idOf('relpages'), idOf('reltuples')]
  const pages = (): number => (estimatedSize(objects, row.at(oidId) as number, 'own') ?? 0) / PAGE_BYTES
  const tuples = (): number => Math.fround(rowCountOf(objects, row.at(oidId) as number) ?? -1)
  return { at: (id) => (id === pagesId ? pages() : id === tuplesId ? tuples() : row.at(id)) }
}

/** The positions of a catalog's columns, and the values of those that a row omits. */
const layoutOf = cached(({ namespace, columns }: TableDefinition) => ({
  positions: new Map(columns.map(({ name }, at) => [name, at])),
  defaults: columns.map(({ type }) => (namespace === PG_CATALOG ? zeroOf(type) : null)),
}))

function valuesOf(table: TableDefinition, row: RowParts): Value[] {
  const { positions, defaults } = layoutOf(table)
  const values = defaults.slice()
  for (const part of Array.isArray(row) ? row : [row]) {
    for (const name in part) {
      const at = positions.get(name)
      const value = part[name]
      if (at !== undefined && value !== undefined) values[at] = value
    }
  }
  return values
}

function zeroOf(type: SqlType): Value {
  if (type.kind === 'text') return type.variant === 'char' ? '' : null
  if (type.kind === 'boolean') return false
  return ['oid', 'smallint', 'int', 'real'].includes(type.kind) ? 0 : null
}

/** Wraps a client's sink, if its result has columns of reg types, so that it receives names in place of their OIDs. */
export function withObjectNames(
  sink: RowSink,
  columns: readonly ResultColumn[],
  reader: CatalogReader,
): Pick<RowSink, 'add'> {
  const hasNames = ({ type }: ResultColumn): boolean =>
    withNamesForOids(type, namedVariant) !== type &&
    (withNamesForOids(type) !== type || searchConfigsOf(reader).length > 0)
  if (sink.isInternal || !columns.some(hasNames)) return sink
  const lookup = new SchemaLookup(new CatalogObjects(reader))
  const named = (value: Value, at: number): Value =>
    objectNames(lookup, (columns[at] as ResultColumn).type, value)
  return { add: (row) => sink.add(row.map(named)) }
}

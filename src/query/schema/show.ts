/** DESCRIBE and SHOW. */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { findRelation, findTable } from '../../sql/binder/find-table.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { columnTypeText, defaultText, indexKeysText } from '../../sql/printer/describe.ts'
import {
  type Definitions,
  isOwned,
  listedIndexes,
  liveColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { isDeclaredUnique } from '../../sql/schema/index-keys.ts'
import { aliasMode, DEFAULT_NAMESPACE, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { isUnvalidated } from '../../sql/schema/pending-change.ts'
import { lookUpQualifier } from '../../sql/schema/resolver.ts'
import { typeText } from '../../sql/types/print.ts'
import type { Value } from '../../sql/types/value.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { ROW_COUNTS, ShardFacts } from '../shards/shard-facts.ts'
import { EXPORT_STATES } from '../system/export-tables.ts'
import { FACT_OF_TABLE, systemRows } from '../system/rows.ts'
import { answerOf, type ColumnSpec, resultColumn } from '../system/small-answer.ts'
import { readBarrier } from '../waits.ts'
import { settingValue } from './session-settings.ts'

const DESCRIBED: ColumnSpec = {
  column_name: 'text',
  ordinal_position: 'int',
  column_id: 'int',
  data_type: 'text',
  is_nullable: 'boolean',
  is_primary_key: 'boolean',
  column_default: 'text?',
  column_comment: 'text?',
  schema_version: 'int',
}
const STATS: ColumnSpec = {
  table_name: 'text',
  namespace: 'text',
  schema_version: 'int',
  logical_rows: 'bigint',
  flushed_segments: 'int',
  active_streams: 'int',
  memory_bytes: 'bigint?',
}
const INDEXES: ColumnSpec = {
  index_name: 'text',
  columns: 'text',
  is_unique: 'boolean',
  state: 'text',
  problem: 'text?',
}

/** Maps the argument of SHOW to the system table that it lists. */
const LISTS: ReadonlyMap<string, string> = new Map([
  ['tables', 'tables'],
  ['namespaces', 'namespaces'],
  ['storages', 'storages'],
  ['manifest', 'manifest'],
  ['stats', 'stats'],
  ['all', 'settings'],
  ['cluster nodes', 'cluster'],
  ['cluster groups', 'cluster_groups'],
])

export const describe: RunnerOf<'describe'> = function* (call, { table: name, isHistory }) {
  yield* readBarrier(call.host.group, call.options)
  const { definitions } = call.tables
  const found = findRelation({ ...call, definitions }, name)
  if (found.kind === 'view') return answerOf(call, DESCRIBED, viewColumns(found))
  const table = currentTable(call, name)
  const versions = isHistory && table.kind !== 'system' ? definitions.versionsOf(table.id) : [table]
  const rows = versions.flatMap((version) => describedColumns(version, definitions))
  return answerOf(call, DESCRIBED, rows)
}

export const show: RunnerOf<'show'> = function* (call, { what, table: name, namespace, at }) {
  const { host } = call
  const list = LISTS.get(what)
  const shards = new ShardFacts(host)
  const fact = FACT_OF_TABLE.get(list ?? '')
  const facts = fact === undefined ? [] : name === null ? [fact] : [ROW_COUNTS, EXPORT_STATES]
  yield* shards.gather(facts, call)
  yield* readBarrier(host.group, call.options)
  if (name !== null) return showTable(call, what, currentTable(call, name), shards)
  if (list === undefined) return answerOf(call, { [what]: 'text' }, [[settingValue(call, what, at)]])
  const { definitions } = call.tables
  const table = must(definitions.table('system', list), 'system table')
  const position = table.columns.findIndex((column) => column.name === 'namespace_id')
  const wanted = namespace === '' ? null : lookUpQualifier({ ...call, definitions }, namespace)
  if (namespace !== '' && wanted === null) throw new SqlFailure('NAMESPACE_NOT_FOUND', [namespace], at)
  const columns = table.columns.map(({ name: title, type, isNullable }) =>
    resultColumn(title, type, !isNullable),
  )
  const rows = [...systemRows(table, host, call.actor, shards)]
  if (list === 'namespaces' && aliasMode(definitions, PUBLIC_SCHEMA) !== undefined) {
    const aliased = rows.find((row) => row[position] === DEFAULT_NAMESPACE)
    if (aliased) rows.push(aliased.map((value) => (value === DEFAULT_NAMESPACE ? PUBLIC_SCHEMA : value)))
  }
  return answerOf(call, columns, wanted === null ? rows : rows.filter((row) => row[position] === wanted.name))
}

function showTable(
  call: StatementCall,
  what: string,
  table: TableDefinition,
  shards: ShardFacts,
): StatementResult {
  if (what === 'columns') return answerOf(call, DESCRIBED, describedColumns(table, call.tables.definitions))
  if (what === 'indexes') return answerOf(call, INDEXES, describedIndexes(table))
  const { tables } = call.host.group.state
  const isSharded = call.host.hosts.hasShards && isOwned(table)
  const rows = isSharded
    ? shards.all(ROW_COUNTS).reduce((sum, counts) => sum + (counts[table.id] ?? 0), 0)
    : tables.rowsOf(table.id)
  const files = isSharded
    ? shards
        .all(EXPORT_STATES)
        .slice(1)
        .reduce((sum, parts) => sum + (parts[table.id]?.files ?? 0), 0)
    : (tables.maintenance.directoryOf(table.id)?.files ?? 0)
  const { name, namespace, version } = table
  return answerOf(call, STATS, [[name, namespace, version, rows, files, 0, null]])
}

function describedColumns(table: TableDefinition, definitions: Definitions): Value[][] {
  return liveColumns(table).map((column, position) => [
    column.name,
    position + 1,
    column.id,
    columnTypeText(column),
    column.isNullable,
    table.primaryKey.includes(column.id),
    defaultText(column, table, definitions),
    column.comment ?? null,
    table.version,
  ])
}

function viewColumns({ columns }: ViewDefinition): Value[][] {
  return columns.map(({ name, type, comment = null }, at) => [
    name,
    at + 1,
    at + 1,
    typeText(type),
    true,
    false,
    null,
    comment,
    1,
  ])
}

/** The indexes of a pending change are listed as `filling`. */
function describedIndexes(table: TableDefinition): Value[][] {
  const indexes = [...table.indexes, ...(table.pending?.indexes.filter(isUnvalidated) ?? [])]
  return listedIndexes({ indexes }).map((index) => {
    const names = indexKeysText(index, table.pending ?? table)
    return [
      index.name,
      names,
      isDeclaredUnique(index),
      index.state,
      index.problem === '' ? null : index.problem,
    ]
  })
}

function currentTable(
  { namespace, environment, tables }: StatementCall,
  name: QualifiedName,
): TableDefinition {
  return findTable(tables.definitions, namespace, name, [], environment)
}

/**
 * System table definitions: the columns of the virtual tables. `system` has the columns of all KalamDB versions, and
 * `information_schema` those of the SQL standard.
 */

import { must } from '../../lib/assert.ts'
import { SharedMap } from '../../lib/shared-map.ts'
import { POSTGRES_VERSIONS, type PostgresVersion } from '../../protocol/postgres-versions.ts'
import { classicType } from '../types/classic-type.ts'
import { builtinTypes } from '../types/postgres/builtin-types.ts'
import {
  CATALOG_KEYS,
  CATALOG_OIDS,
  type CatalogName,
  INFORMATION_SCHEMA_COLUMNS,
  PG_CATALOG_COLUMNS,
} from './catalog-columns.ts'
import { CATALOG_CHANGES } from './catalog-versions.ts'
import {
  type ColumnDefinition,
  isLiveColumn,
  type NamespaceDefinition,
  type NamespaceMember,
  type TableDefinition,
} from './definition.ts'
import { PG_CATALOG, POSTGRES_INFORMATION_SCHEMA } from './namespace-names.ts'

/** The options of a relation that stores no rows. */
export const NO_OPTIONS = {
  storage: '',
  flushRows: 0,
  flushSeconds: 0,
  deletedRetentionHours: 0,
  accessLevel: 'private',
  compression: '',
  ttlSeconds: 0,
} as const

/** KalamDB has used two names for this table. */
const LIVE = `live_id, connection_id, subscription_id, namespace_id?, table_name?, user_id, query, options JSON?,
  status, created_at TIMESTAMP, last_update TIMESTAMP?, changes BIGINT, node`

/** The columns in order. The default type is TEXT, and '?' marks a nullable column. */
const COLUMNS = {
  system: {
    namespaces: 'namespace_id, name, created_at TIMESTAMP, options JSON?, table_count INT',
    tables: `table_id, table_name, namespace_id, table_type, created_at TIMESTAMP, schema_version INT,
      table_comment?, updated_at TIMESTAMP, access_level?, is_latest BOOLEAN, storage_id?,
      use_user_storage BOOLEAN?, version INT, options JSON?, comment?`,
    schemas: `table_id, table_name, namespace_id, table_type, created_at TIMESTAMP, schema_version INT,
      table_comment?, updated_at TIMESTAMP, access_level?, is_latest BOOLEAN, storage_id?,
      use_user_storage BOOLEAN?, columns JSON, options JSON`,
    columns: `namespace_id, table_name, version INT, column_id INT, column_name, comment?, data_type,
      default_value?, ordinal INT, nullable BOOLEAN, primary_key BOOLEAN, primary_key_pos INT?`,
    definitions: `ordinal INT, oid BIGINT, object_type, namespace_id, object_name, dialect, database_name,
      statements JSON, depends_on JSON, is_classic BOOLEAN, warning?, next_value?, set_counter?`,
    storages: `storage_id, storage_name, description?, storage_type, base_directory, credentials?, config_json JSON?,
      shared_tables_template, user_tables_template, created_at TIMESTAMP, updated_at TIMESTAMP`,
    jobs: `job_id, job_type, status, leader_status?, parameters JSON?, result?, message?, trace?, exception_trace?,
      error_message?, idempotency_key?, queue?, priority INT?, retry_count INT, max_retries INT, memory_used BIGINT?,
      cpu_used BIGINT?, created_at TIMESTAMP, updated_at TIMESTAMP, started_at TIMESTAMP?, completed_at TIMESTAMP?,
      finished_at TIMESTAMP?, node_id?, leader_node_id?`,
    job_nodes: `job_id, node_id, status, error_message?, created_at TIMESTAMP, started_at TIMESTAMP?,
      finished_at TIMESTAMP?, updated_at TIMESTAMP`,
    manifest: `cache_key, namespace_id, table_name, scope, etag?, last_refreshed TIMESTAMP, last_accessed TIMESTAMP,
      in_memory BOOLEAN, source_path, sync_state, manifest_json JSON?`,
    users: `user_id, username, password_hash, role, email?, auth_type, auth_data?, storage_mode, storage_id?,
      created_at TIMESTAMP, updated_at TIMESTAMP, last_seen TIMESTAMP?, deleted_at TIMESTAMP?,
      failed_login_attempts INT, locked_until TIMESTAMP?, last_login_at TIMESTAMP?,
      incarnation INT, lockout BOOLEAN`,
    audit_log: `audit_id, timestamp TIMESTAMP, actor_user_id, actor_username, action, target, details?, ip_address?,
      subject_user_id?, times INT, last_timestamp TIMESTAMP`,
    cluster: `cluster_id, node_id, role, status, rpc_addr, api_addr, is_self BOOLEAN, is_leader BOOLEAN,
      groups_leading INT, total_groups INT, current_term BIGINT?, last_applied_log BIGINT?, replication_lag BIGINT?,
      leader_last_log_index BIGINT?, snapshot_index BIGINT?, catchup_progress_pct INT?, hostname?, version?,
      memory_mb BIGINT?, memory_usage_mb BIGINT?, cpu_usage_percent DOUBLE?, uptime_seconds BIGINT?, uptime_human?,
      os?, arch?`,
    cluster_groups: `group_id, cluster_id, node_id, group_type, current_term BIGINT?, vote JSON?,
      last_log_index BIGINT?, last_applied BIGINT?, snapshot BIGINT?, purged BIGINT?, committed BIGINT?, state?,
      current_leader?, millis_since_quorum_ack BIGINT?, has_quorum BOOLEAN, lag_entries BIGINT, store_bytes BIGINT,
      log_bytes BIGINT, catalog_version BIGINT`,
    topics: `topic_id, name, alias?, partitions INT, retention_seconds BIGINT?, retention_max_bytes BIGINT?,
      routes JSON, created_at TIMESTAMP, updated_at TIMESTAMP`,
    topic_offsets: `topic_id, group_id, partition_id INT, last_acked_offset BIGINT, updated_at TIMESTAMP,
      next_offset BIGINT, pending_messages BIGINT, skipped_messages BIGINT`,
    live: LIVE,
    live_queries: LIVE,
    check_progress: 'object, checked_rows BIGINT, total_rows BIGINT, problems BIGINT',
    sizes: 'kind, database_name?, namespace_id?, name, table_name?, bytes BIGINT?',
    stats: 'metric_name, metric_value',
    settings: 'name, value, description, category',
    datatypes: 'arrow_type, kalam_type, sql_name, description',
  },
  information_schema: {
    schemata: 'catalog_name, schema_name, schema_owner',
    tables: 'table_catalog, table_schema, table_name, table_type, is_insertable_into',
    columns: `table_catalog, table_schema, table_name, column_name, ordinal_position INT, column_default?,
      is_nullable, data_type, character_maximum_length INT?, numeric_precision INT?, numeric_scale INT?,
      datetime_precision INT?`,
    table_constraints: `constraint_catalog, constraint_schema, constraint_name, table_catalog, table_schema,
      table_name, constraint_type, is_deferrable, initially_deferred`,
    key_column_usage: `constraint_catalog, constraint_schema, constraint_name, table_catalog, table_schema,
      table_name, column_name, ordinal_position INT`,
  },
} as const

export type SystemNamespaceName = keyof typeof COLUMNS
export type SystemTableName<N extends SystemNamespaceName> = keyof (typeof COLUMNS)[N]

interface SystemNamespace {
  readonly definition: NamespaceDefinition
  /** Keyed by name. */
  readonly tables: SharedMap<string, TableDefinition>
}

/** PostgreSQL's OID for pg_catalog, and the one that information_schema has in its version 15. */
const [PG_CATALOG_OID, INFORMATION_SCHEMA_OID] = [11, 13_207]

const TYPES_BY_NAME = new Map(builtinTypes.map(({ name, type }) => [name, type]))

export const systemNamespaces: ReadonlyMap<string, SystemNamespace> = new Map([
  ...Object.entries(COLUMNS).map(([name, tables]) => systemNamespace(name, tables, systemColumn)),
  systemNamespace(PG_CATALOG, PG_CATALOG_COLUMNS, (text) => catalogColumn(text, 'oid'), PG_CATALOG_OID),
  systemNamespace(
    POSTGRES_INFORMATION_SCHEMA,
    INFORMATION_SCHEMA_COLUMNS,
    (text) => catalogColumn(text, 'varchar'),
    INFORMATION_SCHEMA_OID,
  ),
])

/** For each catalog that has been asked for, its definitions in the order of POSTGRES_VERSIONS. */
const catalogVersions = new Map<string, readonly TableDefinition[]>()

function versionsOf(member: NamespaceMember): readonly TableDefinition[] {
  if (member.kind !== 'system' || member.namespace !== PG_CATALOG) return []
  const { name } = member
  const known = catalogVersions.get(name)
  if (known !== undefined) return known
  let table = must(systemNamespaces.get(PG_CATALOG)?.tables.get(name), 'catalog')
  const all = POSTGRES_VERSIONS.map((version) => {
    const changes = CATALOG_CHANGES[version][name as CatalogName]?.split(/,\s*/)
    if (changes === undefined) return table
    const added = changes.filter((text) => !text.startsWith('-')).map((text) => catalogColumn(text, 'oid'))
    const columns = [
      ...table.columns.map((old) => (changes.includes(`-${old.name}`) ? { ...old, droppedIn: 1 } : old)),
      ...systemTable(PG_CATALOG, name, added).columns.map((one) => ({
        ...one,
        id: table.columns.length + one.id,
      })),
    ]
    table = { ...table, columns }
    return table
  })
  catalogVersions.set(name, all)
  return all
}

/** P29: a catalog as it is in a version of PostgreSQL. Any other member is returned as it is. */
export function inPostgresVersion<Member extends NamespaceMember>(
  member: Member,
  version: PostgresVersion | undefined,
): Member | TableDefinition {
  return version === undefined ? member : (versionsOf(member)[POSTGRES_VERSIONS.indexOf(version)] ?? member)
}

/** The version of a catalog that has these columns, with which stored text was written. */
export function withCatalogColumns<Member extends NamespaceMember>(
  member: Member,
  columns: readonly { readonly id: number }[],
): Member | TableDefinition {
  const idsOf = (list: typeof columns): string => list.map(({ id }) => id).join()
  return (
    versionsOf(member).find((table) => idsOf(table.columns.filter(isLiveColumn)) === idsOf(columns)) ?? member
  )
}

type DeclaredColumn = Pick<ColumnDefinition, 'name' | 'type' | 'isNullable'>

/** Only PostgreSQL's catalogs have OIDs. */
function systemNamespace(
  name: string,
  declared: Readonly<Record<string, string>>,
  columnOf: (text: string) => DeclaredColumn,
  oid?: number,
): [string, SystemNamespace] {
  const tables = new SharedMap<string, TableDefinition>()
  for (const [table, columns] of Object.entries(declared)) {
    const made = systemTable(name, table, columns.split(/,\s*/).map(columnOf))
    tables.set(table, oid === undefined ? made : asCatalog(made))
  }
  const definition = { name, revision: 1, createdMs: 0, options: {}, isPlain: true }
  return [name, { definition: oid === undefined ? definition : { ...definition, oid }, tables }]
}

function asCatalog(table: TableDefinition): TableDefinition {
  const name = table.name as CatalogName
  const keys = CATALOG_KEYS[name]?.split(' ') ?? []
  const common = { isUnique: false, isHidden: true, state: 'ready', problem: '' } as const
  const indexes = table.columns
    .filter((column) => keys.includes(column.name))
    .map(({ id, name: key }) => ({ id, name: `${name}_${key}_index`, columns: [id], ...common }))
  return { ...table, oid: CATALOG_OIDS[name], indexes }
}

/** The columns have the ids 1, 2, 3 … */
function systemTable(namespace: string, name: string, columns: readonly DeclaredColumn[]): TableDefinition {
  const rest = { earlier: [], default: null, addedIn: 1, initial: null, maxLength: 0, droppedIn: 0 }
  return {
    id: 0,
    namespace,
    name,
    kind: 'system',
    version: 1,
    columns: columns.map((column, at) => ({ id: at + 1, ...column, ...rest, isAlwaysGenerated: false })),
    primaryKey: [],
    indexes: [],
    checks: [],
    options: NO_OPTIONS,
    floorSeq: 0,
    expiredSeq: 0,
    createdMs: 0,
    updatedMs: 0,
  }
}

function systemColumn(text: string): DeclaredColumn {
  const [, name = '', written = 'TEXT', mark] = must(/^(\w+)(?: (\w+))?(\?)?$/.exec(text), 'form of a column')
  const type = classicType({ name: written.toLowerCase(), parameters: [], isArray: false, at: -1 })
  return { name, type, isNullable: mark !== undefined }
}

function catalogColumn(text: string, defaultType: string): DeclaredColumn {
  const [name = '', written = defaultType] = text.split(' ')
  if (written === 'yes_or_no')
    return { name, type: { kind: 'text', variant: 'varchar', modifiers: [3] }, isNullable: true }
  const type = must(
    TYPES_BY_NAME.get(written.startsWith('_') ? written.slice(1) : written),
    'type of a column',
  )
  return { name, type: written.startsWith('_') ? { kind: 'array', element: type } : type, isNullable: true }
}

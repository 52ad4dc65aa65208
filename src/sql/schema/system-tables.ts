/**
 * System table definitions: the columns of the virtual tables. `system` has the columns of all KalamDB versions, and
 * `information_schema` those of the SQL standard.
 */

import { must } from '../../lib/assert.ts'
import { SharedMap } from '../../lib/shared-map.ts'
import { namedType } from '../types/named-type.ts'
import type { ColumnDefinition, NamespaceDefinition, TableDefinition } from './definition.ts'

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
      incarnation INT`,
    audit_log: `audit_id, timestamp TIMESTAMP, actor_user_id, actor_username, action, target, details?, ip_address?,
      subject_user_id?, times INT, last_timestamp TIMESTAMP`,
    cluster: `cluster_id, node_id, role, status, rpc_addr, api_addr, is_self BOOLEAN, is_leader BOOLEAN,
      groups_leading INT, total_groups INT, current_term BIGINT?, last_applied_log BIGINT?, replication_lag BIGINT?,
      leader_last_log_index BIGINT?, snapshot_index BIGINT?, catchup_progress_pct INT?, hostname?, version?,
      memory_mb BIGINT?, memory_usage_mb BIGINT?, cpu_usage_percent DOUBLE?, uptime_seconds BIGINT?, uptime_human?,
      os?, arch?`,
    cluster_groups: `group_id, cluster_id, node_id, group_type, current_term BIGINT?, vote JSON?,
      last_log_index BIGINT?, last_applied BIGINT?, snapshot BIGINT?, purged BIGINT?, committed BIGINT?, state?,
      current_leader?, millis_since_quorum_ack BIGINT?`,
    live: LIVE,
    live_queries: LIVE,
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

export const systemNamespaces: ReadonlyMap<string, SystemNamespace> = new Map(
  Object.entries(COLUMNS).map(([name, tables]) => {
    const made = new SharedMap<string, TableDefinition>()
    for (const [table, columns] of Object.entries(tables)) made.set(table, systemTable(name, table, columns))
    return [
      name,
      { definition: { name, revision: 1, createdMs: 0, options: {}, isPlain: true }, tables: made },
    ]
  }),
)

/** The columns have the ids 1, 2, 3 … */
function systemTable(namespace: string, name: string, columns: string): TableDefinition {
  return {
    id: 0,
    namespace,
    name,
    kind: 'system',
    version: 1,
    columns: columns.split(/,\s*/).map(systemColumn),
    primaryKey: [],
    indexes: [],
    checks: [],
    options: {
      storage: '',
      flushRows: 0,
      flushSeconds: 0,
      deletedRetentionHours: 0,
      accessLevel: 'private',
      compression: '',
      ttlSeconds: 0,
    },
    floorSeq: 0,
    expiredSeq: 0,
    createdMs: 0,
    updatedMs: 0,
  }
}

function systemColumn(text: string, index: number): ColumnDefinition {
  const [, name, type = 'TEXT', mark] = must(/^(\w+)(?: (\w+))?(\?)?$/.exec(text), 'form of a column')
  return {
    id: index + 1,
    name: must(name, 'name of a column'),
    type: namedType({ name: type.toLowerCase(), parameters: [], isArray: false, at: -1 }),
    earlier: [],
    isNullable: mark !== undefined,
    default: null,
    addedIn: 1,
    initial: null,
    maxLength: 0,
    isAlwaysGenerated: false,
    droppedIn: 0,
  }
}

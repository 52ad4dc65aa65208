/** The catalogs of PostgreSQL that we lack. They are refused by name (P26). */

import { WordList } from '../../lib/word-list.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { PG_CATALOG, POSTGRES_INFORMATION_SCHEMA } from '../schema/namespace-names.ts'
import { type NameResolution, searchedFor } from '../schema/resolver.ts'

const IN_CATALOG = new WordList(`pg_available_extension_versions pg_backend_memory_contexts pg_config
  pg_file_settings pg_group pg_hba_file_rules pg_ident_file_mappings pg_prepared_statements pg_replication_origin
  pg_replication_origin_status pg_shmem_allocations pg_stat_gssapi pg_stat_progress_analyze
  pg_stat_progress_basebackup pg_stat_progress_cluster pg_stat_recovery_prefetch
  pg_stat_replication_slots pg_stat_slru pg_stat_ssl pg_stat_subscription_stats pg_stat_sys_indexes
  pg_stat_sys_tables pg_stat_wal pg_stat_xact_all_tables pg_stat_xact_sys_tables pg_stat_xact_user_functions
  pg_stat_xact_user_tables pg_statio_all_sequences pg_statio_sys_indexes pg_statio_sys_sequences pg_statio_sys_tables
  pg_statio_user_sequences pg_statistic pg_statistic_ext_data pg_stats_ext pg_stats_ext_exprs
  pg_aios pg_shmem_allocations_numa pg_stat_checkpointer pg_stat_io pg_wait_events`)

const CATALOG_INDEX = /^pg_\w+_index$/

const IN_INFORMATION_SCHEMA =
  new WordList(`_pg_foreign_data_wrappers _pg_foreign_servers _pg_foreign_table_columns
  _pg_foreign_tables _pg_user_mappings administrable_role_authorizations applicable_roles
  check_constraint_routine_usage collation_character_set_applicability column_column_usage column_options
  column_udt_usage data_type_privileges domain_udt_usage element_types enabled_roles
  foreign_data_wrapper_options foreign_data_wrappers foreign_server_options foreign_servers foreign_table_options
  information_schema_catalog_name role_routine_grants role_table_grants role_udt_grants
  role_usage_grants routine_privileges
  sql_features sql_implementation_info sql_parts sql_sizing table_privileges transforms
  triggered_update_columns udt_privileges usage_privileges user_mapping_options user_mappings view_column_usage
  view_routine_usage`)

/** Throws SqlFailure if `name`, which was not found, is one of them. */
export function refuseMissingCatalog(resolution: NameResolution, name: QualifiedName): void {
  if (resolution.environment.dialect !== 'postgres') return
  const isMissing = searchedFor(resolution, name).some(
    (schema) =>
      (schema.name === PG_CATALOG && (IN_CATALOG.has(name.name) || CATALOG_INDEX.test(name.name))) ||
      (schema.name === POSTGRES_INFORMATION_SCHEMA && IN_INFORMATION_SCHEMA.has(name.name)),
  )
  if (isMissing) throw new SqlFailure('NOT_SUPPORTED', [`the catalog ${name.name}`, ''], name.at)
}

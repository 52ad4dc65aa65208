/**
 * The catalogs of PostgreSQL 16 to 18 (P29), as changes to those of catalog-columns.ts and in its notation.
 * A column has the same id in every version, because views store ids. New columns therefore follow the others.
 */

import type { PostgresVersion } from '../../protocol/postgres-versions.ts'
import type { CatalogName } from './catalog-columns.ts'

/** A name after a minus sign is removed. */
type CatalogChanges = Readonly<Partial<Record<CatalogName, string>>>

const SCAN_TIMES = 'last_seq_scan timestamptz, last_idx_scan timestamptz, n_tup_newpage_upd int8'
const VACUUM_TIMES = `total_vacuum_time float8, total_autovacuum_time float8, total_analyze_time float8,
  total_autoanalyze_time float8`

export const CATALOG_CHANGES: Readonly<Record<PostgresVersion, CatalogChanges>> = {
  15: {},
  16: {
    pg_auth_members: 'oid, inherit_option bool, set_option bool',
    pg_collation: 'collicurules text',
    pg_database: 'daticurules text',
    pg_replication_slots: 'conflicting bool',
    pg_stat_all_indexes: 'last_idx_scan timestamptz',
    pg_stat_all_tables: SCAN_TIMES,
    pg_stat_database_conflicts: 'confl_active_logicalslot int8',
    pg_stat_subscription: 'leader_pid int4',
    pg_stat_user_indexes: 'last_idx_scan timestamptz',
    pg_stat_user_tables: SCAN_TIMES,
    pg_subscription:
      '-substream, substream char, subpasswordrequired bool, subrunasowner bool, suborigin text',
  },
  17: {
    pg_collation: '-colliculocale, colllocale text',
    pg_database: '-daticulocale, dathasloginevt bool, datlocale text',
    pg_replication_slots: 'inactive_since timestamptz, invalidation_reason text, failover bool, synced bool',
    pg_stat_bgwriter: `-checkpoints_timed, -checkpoints_req, -checkpoint_write_time, -checkpoint_sync_time,
      -buffers_checkpoint, -buffers_backend, -buffers_backend_fsync`,
    pg_stat_progress_copy: 'tuples_skipped int8',
    pg_stat_progress_vacuum: `-max_dead_tuples, -num_dead_tuples, max_dead_tuple_bytes int8, dead_tuple_bytes int8,
      num_dead_item_ids int8, indexes_total int8, indexes_processed int8`,
    pg_stat_statements:
      '-blk_read_time, -blk_write_time, shared_blk_read_time float8, shared_blk_write_time float8',
    pg_stat_subscription: 'worker_type text',
    pg_stats: 'range_length_histogram _text, range_empty_frac float4, range_bounds_histogram _text',
    pg_subscription: 'subfailover bool',
  },
  18: {
    pg_attribute: '-attcacheoff',
    pg_class: 'relallfrozen int4',
    pg_constraint: 'conenforced bool, conperiod bool',
    pg_publication: 'pubgencols char',
    pg_replication_slots: 'two_phase_at pg_lsn',
    pg_stat_all_tables: VACUUM_TIMES,
    pg_stat_database: 'parallel_workers_to_launch int8, parallel_workers_launched int8',
    pg_stat_progress_vacuum: 'delay_time float8',
    pg_stat_user_tables: VACUUM_TIMES,
  },
}

/** Metrics of the log, the LSM tree, the disk, the keyspace and the lock table. */
import { counted, counter, databases, flag, gauge, gauges, histograms, type MetricFamily } from './family.ts'

const SPACE_STATES = ['ok', 'low', 'full'] as const

const log: readonly MetricFamily[] = [
  gauge(
    'kvorum_log_segments',
    'Segment files of the write-ahead log, including preallocated ones.',
    counted('log_segments'),
  ),
  gauge('kvorum_log_bytes', 'Bytes of entries in the log.', counted('log_bytes')),
  counter('kvorum_log_written_bytes_total', 'Bytes written to the log.', counted('log_bytes_written')),
  counter(
    'kvorum_log_batches_total',
    'Batches written to the log. Each batch takes one write and one sync.',
    counted('log_syncs'),
  ),
  histograms(
    'kvorum_log_sync_duration_seconds',
    'Time to write a batch to the log, including fdatasync.',
    [],
    ({ measured }) => [[[], measured.logSync]],
  ),
  gauge(
    'kvorum_log_sync_age_seconds',
    'Age of the log write in progress. 0 if there is none.',
    ({ status }) => (status.counters.log_sync_age_ms ?? 0) / 1000,
  ),
]

const store: readonly MetricFamily[] = [
  gauge('kvorum_store_memtable_bytes', 'Bytes in memtables.', counted('memtable_bytes')),
  gauge('kvorum_store_tables', 'Number of SSTables.', counted('tables')),
  gauge('kvorum_store_table_bytes', 'Total size of the SSTables.', counted('table_bytes')),
  gauge(
    'kvorum_store_table_entries',
    'Records in SSTables, including obsolete versions and tombstones.',
    counted('table_entries'),
  ),
  gauge('kvorum_store_cache_bytes', 'Bytes in the block cache.', counted('cache_bytes')),
  counter('kvorum_store_cache_hits_total', 'Block cache hits.', counted('cache_hits')),
  counter('kvorum_store_cache_misses_total', 'Block cache misses.', counted('cache_misses')),
  counter(
    'kvorum_store_warm_reads_total',
    'Blocks read synchronously, without the thread pool.',
    counted('warm_reads'),
  ),
  counter(
    'kvorum_store_cold_reads_total',
    'Synchronous block reads that were slow. The reads that follow one use the thread pool.',
    counted('cold_reads'),
  ),
  counter('kvorum_store_flushes_total', 'Memtables flushed to SSTables.', counted('flushes')),
  counter('kvorum_store_flushed_bytes_total', 'SSTable bytes written by flushes.', counted('bytes_flushed')),
  counter('kvorum_store_compactions_total', 'Completed compactions.', counted('compactions')),
  counter(
    'kvorum_store_compacted_bytes_total',
    'SSTable bytes written by compactions.',
    counted('bytes_compacted'),
  ),
  counter(
    'kvorum_store_job_failures_total',
    'Flushes and compactions that failed and were retried.',
    counted('job_failures'),
  ),
  gauge(
    'kvorum_damaged_places',
    "Corrupt locations found in this node's files since it started. Replace the node if this is above 0.",
    counted('damaged_places'),
  ),
]

const keyspace: readonly MetricFamily[] = [
  gauge(
    'kvorum_revision',
    'Current revision of the keyspace. It increases by one with each write that changes data.',
    ({ status }) => status.revision,
  ),
  gauges('kvorum_keys', 'Keys by database.', ['db'], ({ status }) =>
    databases(status).map(({ database, keys }) => [[`db${database}`], keys]),
  ),
  gauges('kvorum_expiring_keys', 'Keys with a TTL, by database.', ['db'], ({ status }) =>
    databases(status).map(({ database, expires }) => [[`db${database}`], expires]),
  ),
  counter(
    'kvorum_expired_keys_total',
    'Keys deleted on this node because they expired.',
    counted('expired_keys'),
  ),
  gauge(
    'kvorum_sessions',
    'Open node sessions in the replicated table that deduplicates retried writes.',
    counted('sessions'),
  ),
  gauge(
    'kvorum_sql_lock_holders',
    'Connections and HTTP requests in the cluster that hold or wait for SQL locks.',
    counted('lock_holders'),
  ),
  gauge('kvorum_sql_locks', 'Granted SQL locks in the cluster.', counted('lock_grants')),
  gauge(
    'kvorum_sql_lock_waiters',
    'Requests in the cluster that wait for a SQL lock.',
    counted('lock_waiters'),
  ),
  gauge(
    'kvorum_sql_lock_bytes',
    'Size of the SQL lock table, as its limit counts it.',
    counted('lock_bytes'),
  ),
  counter(
    'kvorum_sql_deadlocks_total',
    'Deadlocks in the cluster among the commands that this node has applied.',
    counted('deadlocks'),
  ),
]

export const storageFamilies: readonly MetricFamily[] = [
  ...log,
  ...store,
  ...keyspace,
  // Unknown until the first disk space check.
  gauge(
    'kvorum_disk_free_bytes',
    'Free space on the file system of the data directory. Absent until it has been measured.',
    ({ status }) => {
      const free = status.counters.disk_free_bytes ?? Number.NaN
      return free === Number.MAX_SAFE_INTEGER ? Number.NaN : free
    },
  ),
  gauges(
    'kvorum_disk_space_state',
    'Disk space state: 1 for the current state. In the states low and full, writes that add data are refused.',
    ['state'],
    ({ status }) => SPACE_STATES.map((state) => [[state], flag(status.space === state)] as const),
  ),
]

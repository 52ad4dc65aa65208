/** Counters: the named numbers of a node's status, from which the metrics, INFO and `system.stats` are made. */

import type { Engine } from '../engine/types.ts'
import type { DamageRegistry } from '../storage/damage.ts'
import type { Store } from '../storage/lsm/types.ts'
import type { Log } from '../storage/wal/types.ts'
import type { SpaceMonitor } from './guards/space-monitor.ts'
import type { Replica } from './replica.ts'

export interface CountedReplica {
  readonly replica: Replica
  readonly engine: Engine
  readonly store: Store
}

/** The meta group's replica, those of the shards, and what they share. */
export interface CounterSources extends CountedReplica {
  readonly shards: readonly CountedReplica[]
  /** The work of deleted replicas. Monitoring would take a counter that falls for a restart. */
  readonly deletedWork: Readonly<Record<string, number>>
  readonly log: Log
  readonly damage: DamageRegistry
  readonly space: SpaceMonitor
}

export function nodeCounters(sources: CounterSources): Record<string, number> {
  const sums = { ...sources.deletedWork }
  for (const group of [sources, ...sources.shards]) {
    addCounters(sums, workCounters(group))
    addCounters(sums, resourceGauges(group))
  }
  return { ...sums, ...singleCounters(sources) }
}

export function addCounters(sums: Record<string, number>, added: Record<string, number>): void {
  for (const [name, value] of Object.entries(added)) sums[name] = (sums[name] ?? 0) + value
}

/** What a replica holds now. */
function resourceGauges({ replica, engine, store }: CountedReplica): Record<string, number> {
  const storeStatus = store.status()
  return {
    writes_held: replica.clients.forwarder.heldCount,
    writes_unresolved: replica.clients.forwarder.unresolvedCount,
    reads_waiting: replica.clients.gate.waiting,
    lock_holders: engine.locks.stats.holders,
    lock_grants: engine.locks.stats.grants,
    lock_waiters: engine.locks.stats.waiters,
    lock_bytes: engine.locks.stats.bytes,
    memtable_bytes: storeStatus.memtableBytes,
    tables: storeStatus.tables,
    table_bytes: storeStatus.tableBytes,
    table_entries: storeStatus.tableEntries,
    index_bytes: storeStatus.indexBytes,
    pinned_bytes: storeStatus.pinnedBytes,
  }
}

/** What a replica has done since it started. */
export function workCounters({ replica, engine, store }: CountedReplica): Record<string, number> {
  const storeStatus = store.status()
  return {
    entries_proposed: replica.leaderSide.proposer.entriesCut,
    commands_proposed: replica.leaderSide.proposer.commandsCut,
    commands_applied: replica.applier.commandsApplied,
    apply_misses: replica.applier.misses,
    writes_resolved: replica.clients.forwarder.resolved,
    stream_restarts: replica.clients.forwarder.restarts,
    read_rounds: replica.clients.gate.rounds,
    apply_stalls: replica.applier.stalls,
    deadlocks: engine.locks.stats.deadlocks,
    snapshots_sent: replica.leaderSide.sender.sent,
    snapshots_received: replica.installer.receiver.received,
    snapshot_bytes_sent: replica.leaderSide.sender.bytesSent,
    flushes: storeStatus.flushes,
    compactions: storeStatus.compactions,
    bytes_flushed: storeStatus.bytesFlushed,
    bytes_compacted: storeStatus.bytesCompacted,
    job_failures: storeStatus.jobFailures,
  }
}

/** What a node has once. Elections are those of the meta group, so that one failover does not count as several. */
function singleCounters({
  replica,
  engine,
  store,
  log,
  damage,
  space,
}: CounterSources): Record<string, number> {
  const logStatus = log.status()
  const storeStatus = store.status()
  return {
    elections: replica.elections.elections,
    leader_changes: replica.elections.leaderChanges,
    sessions: engine.sessionCount,
    keyspace_hits: engine.keyspaceStats.hits,
    keyspace_misses: engine.keyspaceStats.misses,
    expired_keys: engine.keyspaceStats.expiredKeys,
    log_syncs: logStatus.syncs,
    log_bytes: logStatus.logBytes,
    log_bytes_written: logStatus.bytesWritten,
    log_segments: logStatus.segments,
    log_sync_age_ms: logStatus.syncAgeMs,
    entry_cache_bytes: logStatus.cacheBytes,
    cache_bytes: storeStatus.cacheBytes,
    cache_hits: storeStatus.cacheHits,
    cache_misses: storeStatus.cacheMisses,
    warm_reads: storeStatus.warmReads,
    cold_reads: storeStatus.coldReads,
    damaged_places: damage.count,
    disk_free_bytes: Math.min(space.report.freeBytes, Number.MAX_SAFE_INTEGER),
  }
}

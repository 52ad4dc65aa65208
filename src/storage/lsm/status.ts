/** Store statistics, collected from the parts of the LSM tree. */
import type { CompactionRunner } from './compaction-runner.ts'
import type { StatePins } from './pinned-state.ts'
import type { SnapshotFileReceiver } from './snapshot-receiver.ts'
import type { LsmState } from './state.ts'
import type { StoreResources } from './store-resources.ts'
import type { StoreStatus } from './types.ts'

export function storeStatus(
  state: LsmState,
  { cache, warmBlocks }: StoreResources,
  maintenance: CompactionRunner,
  statePins: StatePins,
  transfer: SnapshotFileReceiver,
): StoreStatus {
  const { active, sealed, version } = state
  const { tables } = version
  return {
    memtableBytes: sealed.reduce((sum, { memtable }) => sum + memtable.bytes, active.bytes),
    sealedMemtables: sealed.length,
    tables: tables.length,
    tableBytes: tables.reduce((sum, table) => sum + table.info.size, 0),
    tableEntries: tables.reduce((sum, table) => sum + table.info.entries, 0),
    sortedRuns: version.runs.length,
    cacheBytes: cache.bytes,
    cacheHits: cache.hits,
    cacheMisses: cache.misses,
    warmReads: warmBlocks.reads,
    coldReads: warmBlocks.coldReads,
    indexBytes: tables.reduce((sum, table) => sum + table.residentBytes, 0),
    flushes: maintenance.flushes,
    compactions: maintenance.compactions,
    bytesFlushed: maintenance.bytesFlushed,
    bytesCompacted: maintenance.bytesCompacted,
    jobFailures: maintenance.jobFailures,
    pins: statePins.size,
    pinnedBytes: statePins.bytes,
    receivedFiles: transfer.count,
  }
}

/** System tables of the Parquet export: system.storages, jobs, job_nodes and manifest. */

import type { ExportDirectory, TableJob } from '../../engine/tables/maintenance/definitions.ts'
import { isUnfinished, jobId } from '../../engine/tables/maintenance/definitions.ts'
import { isPerOwner } from '../../engine/tables/maintenance/directories.ts'
import { MANIFEST } from '../../parquet/paths.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'
import { type ShardFacts, shardFact } from '../shards/shard-facts.ts'
import { type SystemRow, type SystemRows, timestampOrNull } from './system-row.ts'

/** The worst comes first. A sharded table has that of its worst shard. */
const SYNC_STATES = ['error', 'syncing', 'stale', 'pending_write', 'in_sync'] as const

export const GROUP_JOBS = shardFact('jobs', ({ group }) => {
  const { leader, members } = group.cluster
  const leaderName = members.find(({ peerId }) => peerId === leader)?.name ?? ''
  return group.state.tables.maintenance.jobs.map((job) => ({ ...job, archive: null, leaderName }))
})

/** By table id: the group's part of each export directory. */
export const EXPORT_STATES = shardFact('export states', (host) =>
  Object.fromEntries(
    [...host.hosts.tables.maintenance.directories].map((archive) => {
      const own = host.group.state.tables.maintenance.directoryOf(archive.tableId)
      const { updatedMs, version } = own ?? archive
      return [
        archive.tableId,
        { updatedMs, version, files: own?.files ?? 0, state: syncState(host, archive) },
      ]
    }),
  ),
)

export const exportTables = {
  storages: ({ host }) => {
    const files = host.files()
    return host.group.state.tables.maintenance.storages.map((storage) => ({
      storage_id: storage.name,
      storage_name: storage.title,
      description: storage.description || null,
      storage_type: files?.destinationOf(storage.folder).type ?? 'filesystem',
      base_directory: files?.destinationOf(storage.folder).pathOf(storage.folder) ?? storage.folder,
      shared_tables_template: storage.sharedTemplate,
      user_tables_template: storage.userTemplate,
      created_at: timestampOrNull(host, storage.createdMs),
      updated_at: timestampOrNull(host, storage.updatedMs),
    }))
  },

  jobs: ({ host, shards }) =>
    jobsOf(shards).map((job) => ({
      job_id: jobId(job),
      job_type: job.kind,
      status: job.state,
      leader_status: job.state,
      parameters: job.parameters || JSON.stringify({ namespace_id: job.namespace, table_name: job.table }),
      message: job.message || null,
      result: job.state === 'completed' ? job.message || null : null,
      error_message: job.state === 'failed' ? job.message || null : null,
      retry_count: 0,
      max_retries: 0,
      ...timesOf(host, job),
      completed_at: timestampOrNull(host, job.finishedMs),
      node_id: job.node || null,
      leader_node_id: isUnfinished(job) ? job.leaderName : job.node || null,
    })),

  /** For each flush, the nodes that had all its files when the job ended. */
  job_nodes: ({ host, shards }) =>
    jobsOf(shards).flatMap((job) =>
      job.holders.map((node) => ({
        job_id: jobId(job),
        node_id: node,
        status: job.state,
        error_message: null,
        ...timesOf(host, job),
      })),
    ),

  manifest: ({ host, shards }) => {
    const groups = shards.all(EXPORT_STATES)
    const files = host.files()
    const { maintenance, definitions } = host.group.state.tables
    const rows: SystemRow[] = []
    for (const archive of maintenance.directories) {
      const table = definitions.tableById(archive.tableId)
      if (table === null || files === null) continue
      const { namespace, name } = table
      const homes = host.hosts.hasShards && isOwned(table) ? groups.slice(1) : groups.slice(0, 1)
      const parts = homes.flatMap((home) => home[table.id] ?? [])
      const updatedMs = Math.max(0, ...parts.map((part) => part.updatedMs))
      const states = parts.map(({ state }) => state)
      rows.push({
        cache_key: `${namespace}:${name}`,
        namespace_id: namespace,
        table_name: name,
        // A USER table gets a single row, because it has a manifest for each of its possibly many users.
        scope: isPerOwner(archive.folder) ? 'user' : 'shared',
        etag: String(parts.reduce((sum, { version }) => sum + version, 0)),
        last_refreshed: timestampOrNull(host, updatedMs),
        last_accessed: timestampOrNull(host, updatedMs),
        in_memory: files.manifestOf(archive.folder) !== '',
        source_path: `${files.destinationOf(archive.folder).pathOf(archive.folder)}/${MANIFEST}`,
        sync_state: SYNC_STATES.find((state) => states.includes(state)) ?? null,
        manifest_json: files.manifestOf(archive.folder) || null,
      })
    }
    return rows.sort((a, b) => (String(a.cache_key) < String(b.cache_key) ? -1 : 1))
  },
} as const satisfies Readonly<Record<string, SystemRows>>

/** Oldest first. */
function jobsOf(shards: ShardFacts): ReturnType<typeof GROUP_JOBS.of> {
  return shards
    .all(GROUP_JOBS)
    .flat()
    .sort((a, b) => a.number - b.number)
}

/** 'stale' means that this node's directory or its manifest.json lacks some committed files. */
function syncState(host: QueryHost, { folder, tableId }: ExportDirectory): (typeof SYNC_STATES)[number] {
  const { tables } = host.group.state
  const files = host.files()
  if (files?.hasFailed(folder) === true) return 'error'
  if (tables.maintenance.flushOf(tableId) !== null) return 'syncing'
  if (files?.isReconciled(folder) === false) return 'stale'
  return tables.maintenance.unwritten(tableId, tables.changesOf(tableId)) === 0 ? 'in_sync' : 'pending_write'
}

function timesOf(host: QueryHost, job: TableJob): SystemRow {
  return {
    created_at: timestampOrNull(host, job.createdMs),
    started_at: timestampOrNull(host, job.startedMs),
    updated_at: timestampOrNull(host, job.updatedMs),
    finished_at: timestampOrNull(host, job.finishedMs),
  }
}

/** System tables about the cluster, this node, its live queries, its settings and the data types. */

import type { GroupStatus, NodeStatus, PeerStatus } from '../../api/execute.ts'
import { groupCountFields, groupName, isGroupAvailable } from '../../api/group-summary.ts'
import type { LiveQueryStatus } from '../../api/live.ts'
import { machineFields } from '../../api/machine-metrics.ts'
import { peerSummary } from '../../api/peer-status.ts'
import {
  DEFAULT_LIMITS,
  isStreamSetting,
  type LimitSetting,
  SPARSE_LIMIT,
} from '../../engine/cluster/settings.ts'
import { limits } from '../../protocol/limits.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { shardFact } from '../shards/shard-facts.ts'
import {
  type SystemRow,
  type SystemRows,
  type SystemScope,
  timestampOf,
  timestampOrNull,
} from './system-row.ts'

export const nodeTables = {
  live,
  live_queries: live,

  cluster({ host }) {
    const status = host.status()
    // The status has only the groups of this node's replicas.
    const others = host.shardMap.status()?.shards.filter(({ id }) => host.hosts.get(id) === undefined) ?? []
    return status.peers.map((peer) => {
      const counts = groupCountFields(status, peer.member.name)
      counts.groups_leading += others.filter(({ leader }) => leader === peer.member.name).length
      return { ...peerRow(status, peer), ...counts }
    })
  },

  /** A replica of each Raft group: this node's, if it has one. The meta group has the SHARED tables, hence its type. */
  cluster_groups({ host, shards }) {
    const status = host.status()
    return shards.outcomes(GROUP_ROW).map((outcome, id, all) => ({
      group_id: groupName(id, all.length),
      cluster_id: status.clusterId,
      group_type: id === META_GROUP ? 'shared_data' : 'user_data',
      ...(outcome.kind === 'answer' ? outcome.answer : UNREACHABLE),
    }))
  },

  check_progress({ host }) {
    return [...host.checks].map(({ object, checkedRows, totalRows, problems }) => ({
      object,
      checked_rows: checkedRows(),
      total_rows: totalRows,
      problems,
    }))
  },

  *stats({ host, definitions, shards }) {
    const { tables, revision, engineLevel } = host.group.state
    const all = definitions.namespaces.flatMap(({ name }) => definitions.tablesOf(name))
    const rows = all.reduce((sum, { id }) => sum + (shards.rowsOf(id) ?? Number.NaN), 0)
    const status = host.status()
    const own = {
      total_namespaces: definitions.namespaces.length,
      total_tables: all.length,
      ...(!Number.isNaN(rows) && { total_rows: rows }),
      temporary_tables: tables.definitions.tableCount - tables.definitions.usage.sqlTables,
      schema_bytes: tables.definitions.bytes,
      last_seq: tables.lastSeq,
      revision,
      engine_level: engineLevel,
      nodes: status.peers.length,
    }
    for (const [name, value] of Object.entries({ ...own, ...status.counters })) {
      yield { metric_name: name, metric_value: String(value) }
    }
  },

  *settings({ host: { group } }) {
    for (const [name, description] of Object.entries(LIMITS)) {
      yield { name, value: String(limits[name as keyof typeof limits]), description, category: 'limits' }
    }
    const notices = 'enabled classes of keyspace notifications, as set with CONFIG SET'
    yield { name: NOTICES, value: group.state.setting(NOTICES) ?? '', description: notices, category: 'keys' }
    for (const [name, defaultValue] of Object.entries(DEFAULT_LIMITS)) {
      const value = group.state.setting(name as LimitSetting) ?? String(defaultValue)
      yield { name, value, description: describeLimit(name), category: 'keys' }
    }
  },

  datatypes() {
    return TYPES.map(([arrow_type, kalam_type, sql_name, description]) => {
      return { arrow_type, kalam_type, sql_name, description }
    })
  },
} as const satisfies Readonly<Record<string, SystemRows>>

function peerRow(status: NodeStatus, peer: PeerStatus): SystemRow {
  const { member, httpAddress } = peer
  const { isSelf, isLeader, isActive, role, lag } = peerSummary(status, peer)
  return {
    cluster_id: status.clusterId,
    node_id: member.name,
    role,
    status: isActive ? 'active' : 'offline',
    rpc_addr: member.peerAddress,
    api_addr: httpAddress === '' ? '' : `http://${httpAddress}`,
    is_self: isSelf,
    is_leader: isLeader,
    current_term: status.term,
    last_applied_log: isSelf ? status.appliedIndex : null,
    replication_lag: lag,
    leader_last_log_index: status.role === 'leader' ? status.lastIndex : null,
    version: isSelf ? status.version : null,
    ...machineFields(isSelf ? status.machine : null),
  }
}

export const GROUP_ROW = shardFact('group row', ({ group, status }): SystemRow => {
  const { name, groups: all } = status()
  const own = all.find(({ id }) => id === group.id)
  return own === undefined ? UNREACHABLE : replicaRow(name, own)
})

/** These columns cannot be NULL. */
const UNREACHABLE = {
  node_id: '',
  state: 'unreachable',
  has_quorum: false,
  lag_entries: 0,
  store_bytes: 0,
  log_bytes: 0,
  catalog_version: 0,
}

function replicaRow(node: string, group: GroupStatus): SystemRow {
  return {
    node_id: node,
    current_term: group.term,
    last_log_index: group.lastIndex,
    last_applied: group.appliedIndex,
    purged: group.firstIndex - 1,
    committed: group.commitIndex,
    state: group.role,
    current_leader: group.leader === '' ? null : group.leader,
    has_quorum: isGroupAvailable(group),
    lag_entries: group.lagEntries,
    store_bytes: group.storeBytes,
    log_bytes: group.logBytes,
    catalog_version: group.catalogVersion,
  }
}

/** The id that KILL LIVE QUERY takes. It is unique in the cluster. */
export function liveId(node: string, { user, request }: LiveQueryStatus): string {
  return `${user}-${node}.${request.connection}-${request.id}`
}

/** Lists this node's live queries. Query texts contain values, so other users' texts show only the table. */
function* live({ host, actor }: SystemScope): Generator<SystemRow> {
  const { name: node } = host.status()
  for (const facts of host.live()) {
    const { user, request, namespace, table, isCurrent, createdMs, updatedMs, changes } = facts
    const { from, lastRows, batchRows } = request
    yield {
      live_id: liveId(node, facts),
      connection_id: request.connection,
      subscription_id: request.id,
      namespace_id: namespace === '' ? null : namespace,
      table_name: table === '' ? null : table,
      user_id: user,
      query: user === actor.user ? request.sql : `SELECT … FROM ${namespace}.${table}`,
      options: JSON.stringify({ from, last_rows: lastRows, batch_size: batchRows }),
      status: isCurrent ? 'active' : 'loading',
      created_at: timestampOf(host, createdMs),
      last_update: timestampOrNull(host, updatedMs),
      changes,
      node,
    }
  }
}

const NOTICES = 'notify-keyspace-events'
/** Limits of SQL, which are the same for every node. */
const LIMITS: Readonly<Partial<Record<keyof typeof limits, string>>> = {
  sqlBytes: 'maximum size of the SQL text in a request, in bytes',
  sqlParameters: 'maximum number of parameters in a request',
  sqlNamespaces: 'maximum number of namespaces in the cluster',
  sqlTables: 'maximum number of tables in the cluster',
  sqlColumns: 'maximum number of columns in a table',
  sqlIndexes: 'maximum number of indexes on a table',
  sqlNameLength: 'maximum length of a name, in characters',
  sqlKeyBytes: 'maximum size of an encoded primary key, in bytes',
}

function describeLimit(name: string): string {
  if (name === SPARSE_LIMIT) return 'size above which a sparse HyperLogLog becomes dense'
  return isStreamSetting(name)
    ? 'number of entries that XTRIM with ~ removes at a time'
    : 'threshold at which OBJECT ENCODING reports a different encoding'
}

/** The names in Arrow, KalamDB and Kvorum, and a description. */
const TYPES: readonly (readonly [string, string, string, string])[] = [
  ['Boolean', 'Boolean', 'BOOLEAN', 'true or false'],
  ['Int16', 'SmallInt', 'SMALLINT', '16-bit integer'],
  ['Int32', 'Int', 'INT', '32-bit integer'],
  ['Int64', 'BigInt', 'BIGINT', '64-bit integer'],
  ['Float32', 'Float', 'FLOAT', 'floating-point number, stored with double precision'],
  ['Float64', 'Double', 'DOUBLE', 'double-precision floating-point number'],
  ['Decimal128', 'Decimal', 'DECIMAL(p, s)', 'exact number with up to 38 digits'],
  ['Utf8', 'Text', 'TEXT', 'UTF-8 text'],
  ['Utf8', 'Json', 'JSON', 'JSON document'],
  ['Binary', 'Bytes', 'BYTES', 'binary data'],
  ['Timestamp(Microsecond)', 'Timestamp', 'TIMESTAMP', 'date and time with microsecond precision'],
  ['Timestamp(Microsecond, UTC)', 'DateTime', 'DATETIME', 'date and time in UTC'],
  ['Date32', 'Date', 'DATE', 'calendar date'],
  ['Time64(Microsecond)', 'Time', 'TIME', 'time of day'],
  ['FixedSizeBinary(16)', 'Uuid', 'UUID', 'universally unique identifier'],
  ['FixedSizeList(Float32)', 'Embedding', 'EMBEDDING(n)', 'vector of n single-precision numbers'],
  ['Utf8', 'File', 'FILE', 'file reference, stored as JSON'],
]

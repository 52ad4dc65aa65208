/** System tables about the cluster, this node, its settings and the data types, as this node sees them. */

import type { NodeStatus, PeerStatus } from '../../api/execute.ts'
import { machineFields } from '../../api/machine-metrics.ts'
import { peerSummary } from '../../api/peer-status.ts'
import { DEFAULT_LIMITS, isStreamSetting, type LimitSetting } from '../../engine/cluster/settings.ts'
import { limits } from '../../protocol/limits.ts'
import type { Catalogue } from '../../sql/schema/definition.ts'
import type { QueryHost } from '../host.ts'
import type { SystemRow } from './system-row.ts'

export const nodeTables = {
  cluster,
  cluster_groups: groups,
  stats,
  settings,
  datatypes,
} as const

/** There is one Raft group. */
const GROUPS = 1

function cluster(host: QueryHost): readonly SystemRow[] {
  const status = host.status()
  return status.peers.map((peer) => peerRow(status, peer))
}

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
    groups_leading: isLeader ? GROUPS : 0,
    total_groups: GROUPS,
    current_term: status.term,
    last_applied_log: isSelf ? status.appliedIndex : null,
    replication_lag: lag,
    leader_last_log_index: status.role === 'leader' ? status.lastIndex : null,
    version: isSelf ? status.version : null,
    ...machineFields(isSelf ? status.machine : null),
  }
}

/** This node's view of the Raft group. */
function groups(host: QueryHost): readonly SystemRow[] {
  const { clusterId, name, term, lastIndex, firstIndex, appliedIndex, commitIndex, role, leader } =
    host.status()
  return [
    {
      group_id: 'data',
      cluster_id: clusterId,
      node_id: name,
      group_type: 'shared_data',
      current_term: term,
      last_log_index: lastIndex,
      last_applied: appliedIndex,
      purged: firstIndex - 1,
      committed: commitIndex,
      state: role,
      current_leader: leader === '' ? null : leader,
    },
  ]
}

function* stats(host: QueryHost, catalogue: Catalogue): Generator<SystemRow> {
  const { tables, revision, engineLevel } = host.group.state
  let [count, rows] = [0, 0]
  for (const { name } of catalogue.namespaces) {
    for (const { id } of catalogue.tablesOf(name)) {
      count++
      rows += tables.rowsOf(id)
    }
  }
  const status = host.status()
  const own = {
    total_namespaces: catalogue.namespaces.length,
    total_tables: count,
    total_rows: rows,
    schema_bytes: catalogue.bytes,
    last_seq: tables.lastSeq,
    revision,
    engine_level: engineLevel,
    nodes: status.peers.length,
  }
  for (const [name, value] of Object.entries({ ...own, ...status.counters })) {
    yield { metric_name: name, metric_value: String(value) }
  }
}

const NOTICES = 'notify-keyspace-events'
/** Limits of SQL, which are the same for every node. */
const LIMITS: Readonly<Partial<Record<keyof typeof limits, string>>> = {
  sqlBytes: 'bytes of one request',
  sqlParameters: 'parameters of one request',
  sqlNamespaces: 'namespaces of a cluster',
  sqlTables: 'tables of a cluster',
  sqlColumns: 'columns of a table, dropped ones included',
  sqlIndexes: 'indexes of a table',
  sqlNameLength: 'characters of a name',
  sqlKeyBytes: 'bytes of a primary key, encoded',
}

function* settings({ group }: QueryHost): Generator<SystemRow> {
  for (const [name, description] of Object.entries(LIMITS)) {
    yield { name, value: String(limits[name as keyof typeof limits]), description, category: 'limits' }
  }
  const notices = 'classes of keyspace notices, as CONFIG SET has them'
  yield { name: NOTICES, value: group.state.setting(NOTICES) ?? '', description: notices, category: 'keys' }
  for (const [name, defaultValue] of Object.entries(DEFAULT_LIMITS)) {
    const value = group.state.setting(name as LimitSetting) ?? String(defaultValue)
    yield {
      name,
      value,
      description: isStreamSetting(name)
        ? 'how many entries XTRIM with ~ removes together'
        : 'where the encoding that OBJECT ENCODING tells changes',
      category: 'keys',
    }
  }
}

/** The names in Arrow, KalamDB and Kvorum, and a description. */
const TYPES: readonly (readonly [string, string, string, string])[] = [
  ['Boolean', 'Boolean', 'BOOLEAN', 'true or false'],
  ['Int16', 'SmallInt', 'SMALLINT', 'whole numbers of 16 bits'],
  ['Int32', 'Int', 'INT', 'whole numbers of 32 bits'],
  ['Int64', 'BigInt', 'BIGINT', 'whole numbers of 64 bits'],
  ['Float32', 'Float', 'FLOAT', 'floating-point numbers, kept with double precision'],
  ['Float64', 'Double', 'DOUBLE', 'floating-point numbers of double precision'],
  ['Decimal128', 'Decimal', 'DECIMAL(p, s)', 'exact numbers of up to 38 digits'],
  ['Utf8', 'Text', 'TEXT', 'text in UTF-8'],
  ['Utf8', 'Json', 'JSON', 'JSON documents'],
  ['Binary', 'Bytes', 'BYTES', 'bytes'],
  ['Timestamp(Microsecond)', 'Timestamp', 'TIMESTAMP', 'date and time to the microsecond'],
  ['Timestamp(Microsecond, UTC)', 'DateTime', 'DATETIME', 'a moment, in UTC'],
  ['Date32', 'Date', 'DATE', 'days'],
  ['Time64(Microsecond)', 'Time', 'TIME', 'times of the day'],
  ['FixedSizeBinary(16)', 'Uuid', 'UUID', 'UUIDs'],
  ['FixedSizeList(Float32)', 'Embedding', 'EMBEDDING(n)', 'n numbers of single precision'],
  ['Utf8', 'File', 'FILE', 'references to files, as JSON'],
]

function datatypes(): readonly SystemRow[] {
  return TYPES.map(([arrow_type, kalam_type, sql_name, description]) => {
    return { arrow_type, kalam_type, sql_name, description }
  })
}

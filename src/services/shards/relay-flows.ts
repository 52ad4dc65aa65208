/**
 * The relay's decisions (M7, M13): pure functions from the applied states of a shard replica and a meta replica to the
 * commands that one of the groups lacks. Either replica may lag.
 */

import type { AppliedState, ClusterView, OwnCommand, RowBounds } from '../../api/group.ts'
import {
  applyRecordCommand,
  deliverCommand,
  reportCommand,
  trimCommand,
} from '../../engine/shards/commands.ts'
import { CATALOG_LOG, decodeItem, type NumberedLog, OUTBOX } from '../../engine/shards/numbered-log.ts'
import { withRecoveredShard } from '../../engine/shards/placement.ts'
import { placementCommand } from '../../engine/shards/set-placement.ts'
import type { ShardingView } from '../../engine/shards/sharding.ts'
import type { Row } from '../../engine/state/store.ts'
import { limits } from '../../protocol/limits.ts'

export const BATCH_ITEMS = 1_000
/** A small outbox is trimmed only this often, so that a write does not cost the shard two entries. */
const TRIM_MS = 1_000

export interface ShardReplicaView {
  readonly state: Pick<AppliedState, 'sharding'>
  readonly cluster: ClusterView
}

export interface RelayStep {
  /** Changes whenever any relay has advanced this flow. */
  readonly progress: number
  /** How long to wait for more work to accumulate. */
  readonly pauseMs?: number
  /** The rows of the other group that the commands carry, and about their size. */
  readonly items?: { readonly range: RowBounds; readonly bytes: number }
  commands(items: readonly Buffer[]): OwnCommand[]
}

/** One kind of thing that the relay carries. Flows do not wait for each other. */
export interface RelayFlow {
  readonly target: 'shard' | 'meta'
  /** Null if the target lacks nothing. */
  next(shard: ShardReplicaView, meta: ShardingView): RelayStep | null
}

const records: RelayFlow = {
  target: 'shard',
  next({ state: { sharding } }, meta) {
    const reported = meta.reportOf(sharding.group)
    const { version, bytes } = reported.version > sharding.version ? reported : sharding.head
    if (version >= meta.version) return null
    return {
      progress: version,
      items: itemsOf(
        CATALOG_LOG,
        version,
        meta.version,
        (meta.head.bytes - bytes) / (meta.version - version),
      ),
      commands: (items) => items.map(applyRecordCommand),
    }
  },
}

const status: RelayFlow = {
  target: 'meta',
  next({ state: { sharding }, cluster: { voters, members, appliedIndex: index, isRemoved } }, meta) {
    // M5: the others may need this replica's vote until one of them knows of its removal.
    if (isRemoved === true) return null
    // M23: a recovered shard reports only when the placement has it. If `meta` merely lags, the command does nothing.
    const recovered = withRecoveredShard(meta.placement, sharding.placement, sharding.group)
    if (recovered !== null)
      return { progress: -recovered.version, commands: () => [placementCommand(recovered)] }
    const { version, configuration: known } = meta.reportOf(sharding.group)
    const learners = members.map(({ peerId }) => peerId).filter((peer) => !voters.includes(peer))
    const isKnown =
      index <= known.index || (isSameSet(voters, known.voters) && isSameSet(learners, known.learners))
    if (sharding.version === 0 || (sharding.version <= version && isKnown)) return null
    return {
      progress: version + known.index,
      commands: () => [
        reportCommand(sharding.group, { ...sharding.head, configuration: { index, voters, learners } }),
      ],
    }
  },
}

const deliveries: RelayFlow = {
  target: 'meta',
  next({ state: { sharding } }, meta) {
    const { trimmed, last, bytes } = sharding.outbox
    const delivered = Math.max(trimmed, meta.reportOf(sharding.group).delivered)
    if (delivered >= last) return null
    return {
      progress: delivered,
      items: itemsOf(OUTBOX, delivered, last, bytes / (last - trimmed)),
      commands: (items) => [deliverCommand(sharding.group, items)],
    }
  },
}

const trims: RelayFlow = {
  target: 'shard',
  next({ state: { sharding } }, meta) {
    const { trimmed, last, bytes } = sharding.outbox
    const { delivered } = meta.reportOf(sharding.group)
    const { version } = meta
    if (Math.min(delivered, last) <= trimmed) return null
    return {
      progress: trimmed,
      pauseMs: delivered - trimmed < BATCH_ITEMS && bytes < limits.relayBatchBytes ? TRIM_MS : 0,
      commands: () => [trimCommand(delivered, version)],
    }
  },
}

export const RELAY_FLOWS = { records, status, deliveries, trims } as const

/** The first rows that fit into one batch, and at least one. Their values may have been cut after the header. */
export function firstBatch(rows: readonly Row[]): readonly Row[] {
  let bytes = 0
  return rows.filter(({ value }, at) => {
    bytes += decodeItem(value).size
    return at === 0 || bytes <= limits.relayBatchBytes
  })
}

/** About one batch. Even reading a header loads its whole block, so the range must not be much longer. */
function itemsOf(
  log: NumberedLog,
  after: number,
  last: number,
  averageBytes: number,
): NonNullable<RelayStep['items']> {
  const count = Math.min(last - after, BATCH_ITEMS, Math.ceil(limits.relayBatchBytes / averageBytes))
  return { range: log.range(after, after + count), bytes: count * averageBytes }
}

function isSameSet(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((one) => b.includes(one))
}

/** What a group's replica is given by its node: its dependencies, its settings and the node's callbacks. */

import type { NodeReports } from '../api/node-reports.ts'
import type { Engine } from '../engine/types.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import type { CoreLimits } from '../raft/state.ts'
import type { DamageRegistry } from '../storage/damage.ts'
import type { Disk } from '../storage/disk.ts'
import type { Store } from '../storage/lsm/types.ts'
import type { Log } from '../storage/wal/types.ts'
import type { DialledPeer, GroupTransport, Transport } from '../transport/types.ts'
import type { ApplyTrace } from './apply-trace.ts'
import type { EffectsHub } from './effects-hub.ts'
import type { SpaceMonitor } from './guards/space-monitor.ts'
import type { AddressBookOptions } from './members/address-book.ts'
import type { Configuration } from './members/configuration.ts'
import type { ReplicaLoop } from './replica-loop.ts'
import type { MetaCatalog } from './shards/catalog-order.ts'
import type { CopyThrottle } from './shards/copy-throttle.ts'
import type { Timing } from './timing.ts'

/** What is known from the start of the process. */
export interface GroupOptions {
  readonly group: number
  /** The replica. In a shard, its peer id can differ from the node's (M25). */
  readonly self: Member
  readonly bootId: string
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly transport: GroupTransport
  readonly nodeReports: NodeReports
  /** M24: the --replicas flag, which counts only until the placement has stored a number. */
  readonly replicas: number
  readonly disk: Disk
  /** The data directory. */
  readonly folder: string
  readonly log: Log
  readonly store: Store
  readonly trace: ApplyTrace
  readonly damage: DamageRegistry
  readonly engine: Engine
  readonly timing: Timing
  readonly coreLimits: Partial<CoreLimits>
  readonly trailingLogBytes: number
  readonly lowSpaceBytes: number
  /** C13: the total size of the replies of all reads that run in time slices. */
  readonly slicedReplyBytes: number
  /** R12: see NodeSettings. */
  readonly confirmOutageUntil: number
  /** R7: the highest cluster version that this binary can execute. */
  readonly engineLevelMax: number
  readonly onFatal: (error: Error) => void
  /** R4: the log's disk hangs for good; every socket must close and the process must die. */
  readonly onDead: () => void
  /** M24: this replica has yet to fetch Parquet files from the others. */
  readonly awaitsFiles?: () => boolean
  /** The leader that this node knows has changed, or it knows none any more. */
  readonly onLeaderChange?: () => void
}

/** The same in terms of the node, from which a group derives its replica's view. */
export interface NodeGroupOptions extends GroupOptions {
  readonly transport: Transport
  /** M25: that of the replica; FIRST_GENERATION in the meta group. */
  readonly generation: number
}

/** What is known once the cluster is bootstrapped. */
export interface GroupStart extends Pick<AddressBookOptions, 'listed' | 'movedRemedy'> {
  readonly clusterId: string
  /** R8: the voters of the configuration at index 0. */
  readonly initialMembers: readonly Member[]
  readonly random: Random
  /** R9: the log archive has all entries up to here; Infinity if there is no archive. */
  readonly archivedIndex: () => number
  /** M21: the log archive still needs the replica from which the shard is moving. */
  readonly archiveNeeds?: (shard: number) => boolean
  /** R6: disk space is short, so checkpoints must be released. */
  readonly onLowSpace: () => void
  /** The peers to connect to have changed: the members, and a node that is joining. */
  readonly onPeers: (peers: readonly DialledPeer[], members: readonly Member[]) => void
  /** Tells a fresh node that it is about to become a member of this cluster. */
  readonly invite: (peer: PeerId) => void
  /** Called with monotonic time at each tick, for the node's own periodic work. */
  readonly onTick: (nowMs: number) => void
}

/** What a shard's replica uses of its node's replica of the meta group. */
export interface MetaReplica extends MetaCatalog {
  readonly configuration: Configuration
  readonly space: SpaceMonitor
  /** M5: the shards that this node has not finished copying. */
  readonly copying: Set<number>
  readonly copyThrottle: CopyThrottle
  readonly loop: ReplicaLoop
  /** R4: the disk of the shared log is not responding. */
  readonly isDiskStalled: () => boolean
}

export interface ReplicaOptions extends GroupOptions, GroupStart {
  /** Null in the meta group. */
  readonly meta: MetaReplica | null
  readonly effects: EffectsHub
  readonly loop: ReplicaLoop
  /** The configuration or the leader has changed. */
  readonly onChange: () => void
}

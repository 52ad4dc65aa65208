/** What a node is made of and told: the seams, the settings, and what it reports upwards. */

import type { BackupPlan } from '../api/backup-plan.ts'
import type { MachineFigures } from '../api/machine-metrics.ts'
import type { Shape } from '../engine/keyspace/collections/collection-ids.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import type { FileLimits } from '../query/parquet/changed-rows.ts'
import type { CoreLimits } from '../raft/state.ts'
import type { Timing } from '../replica/timing.ts'
import type { PasswordWork } from '../services/accounts/passwords.ts'
import type { Disk } from '../storage/disk.ts'
import type { Jobs } from '../storage/jobs.ts'
import type { Address, Network } from '../transport/network.ts'

export interface NodeSeams {
  readonly clock: Clock
  readonly random: Random
  readonly disk: Disk
  readonly network: Network
  readonly jobs: Jobs
  /** For the log's own jobs, which must never wait behind a compaction; default: `jobs`. */
  readonly logJobs?: Jobs
  readonly passwordWork: PasswordWork
  /** For files of tables, which take long; it runs what the others do not know. Default: `jobs`. */
  readonly fileJobs?: Jobs
}

export interface NodeDiscovery {
  readonly name: string
  /** Of nodes that A and AAAA records name; SRV records say their own. */
  readonly port: number
  readonly expect: number
}

/** What a node is told (server/config-settings.ts has the meaning and the defaults). */
export interface NodeSettings {
  /** '': the name that the folder has; a new folder gets one. */
  readonly name: string
  readonly folder: string
  /** Below which the files of tables lie. */
  readonly storageRoot: string
  /** Null: no port of its own; other nodes come through the HTTP port (Node.acceptPeer). */
  readonly peerListen: Address | null
  /** Where other nodes reach the peer door, 'host:port'. */
  readonly peerAddress: string
  /**
   * The --cluster list, this node included; empty = a cluster of one. Names may be '' (all of them): then only the
   * addresses are known, this node's may be missing, and the names are learned.
   */
  readonly cluster: readonly { readonly name: string; readonly address: string }[]
  /** Instead of the list: a name at which DNS has the nodes, `expect` of which found the cluster. */
  readonly discovery?: NodeDiscovery | null
  readonly redisAddress: string
  readonly httpAddress: string
  readonly clusterSecret: string
  /** TransportOptions.clusterSecrets. */
  readonly clusterSecrets?: () => readonly string[]
  readonly segmentBytes: number
  readonly entryCacheBytes: number
  readonly memtableBytes: number
  readonly memtableLogBytes: number
  readonly blockCacheBytes: number
  readonly trailingLogBytes: number
  /** Recent changes kept for watches. */
  readonly watchHistoryBytes: number
  /** What only pinned states hold; default: protocol/limits.ts. */
  readonly snapshotMemoryBytes?: number
  /** What the node holds for its clients; default: protocol/limits.ts. */
  readonly clientBytes?: number
  /** 0 = twice what two segments, a flush and a compaction need. */
  readonly lowSpaceBytes: number
  readonly timing: Timing
  /** R12: the start in UTC of the date up to which an outage of any length counts; 0 or absent = none. */
  readonly confirmOutageUntil?: number
  /** Backups that it shall make while it leads, as that is now; null or left out: none. */
  readonly backups?: () => BackupPlan | null
  /** How much is under way to a member at once; default: protocol/limits.ts. */
  readonly coreLimits?: Partial<CoreLimits>
  /** What one file of a table holds; default: protocol/limits.ts. */
  readonly fileLimits?: FileLimits
  /** What its program executes (R7). Default: all of engine/level.ts; less stands for an older program. */
  readonly engineLevel?: number
  /** When collections change their form; the same on every node. Default: that of the engine level. */
  readonly collectionShape?: Partial<Shape>
}

export interface NodeOptions {
  readonly settings: NodeSettings
  readonly seams: NodeSeams
  readonly logger: Logger
  readonly version: string
  readonly machine?: () => MachineFigures
  /** A log write failed or data is damaged: the process must end (R6). */
  readonly onFatal: (error: Error) => void
  /** R4: the disk hangs for good: the process must kill itself, for an exit would wait for it. */
  readonly onDead: () => void
  /** SHUTDOWN came through a door: run R17. */
  readonly onShutdown: (now: boolean) => void
}

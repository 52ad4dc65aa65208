/**
 * The leader side of a replica: proposes the commands of all nodes, confirms their reads, opens their sessions, and
 * sends them Raft snapshots and the commit index. It is idle while another node leads.
 */

import type { PeerId } from '../../protocol/members.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { SnapshotReply } from '../durable/snapshot-frames.ts'
import type { ForwardHeader, ReadIndexRequest, ReadIndexResponse, RefuseReason } from '../frames.ts'
import type { Configuration } from '../members/configuration.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { LogTime } from '../time/log-time.ts'
import { Backlog } from './backlog.ts'
import { ClusterVersionUpgrader, SALT_SIZE } from './cluster-version.ts'
import { CommitNotifier } from './commit-notifier.ts'
import { LeaderState } from './leader-state.ts'
import { Proposer } from './proposer.ts'
import { ReadIndexRequests } from './read-index.ts'
import { SnapshotSender } from './snapshot-sender.ts'
import { SyncAnnouncer } from './sync-announcer.ts'

/** An entry is old to linearizable reads after this share of the hold limit. docs/guides/retries.md relies on it. */
const OLD_SHARE = 0.75

/** How the leader side answers nodes, this one included. */
export interface GatewayLink {
  refuse(gateway: PeerId, header: ForwardHeader, reason: RefuseReason): void
  respond(gateway: PeerId, response: ReadIndexResponse): void
  snapshot(to: PeerId, reply: SnapshotReply, bytes?: Buffer): unknown
}

export interface LeaderSideOptions
  extends Pick<ReplicaOptions, 'group' | 'clock' | 'random' | 'store' | 'engine' | 'loop' | 'transport'> {
  readonly self: PeerId
  readonly core: RaftCore
  readonly time: LogTime
  readonly configuration: Configuration
  readonly link: GatewayLink
  /** R15: the longest that anybody waits for a command. */
  readonly holdMs: number
  /** R7: the highest cluster version that this binary supports, and that of a connected peer. */
  readonly levelMax: number
  readonly levelOf: (peer: PeerId) => number | null
  /** The core has something to do. */
  readonly schedule: () => void
  readonly pump: () => void
}

export class LeaderSide {
  readonly leaderState: LeaderState
  readonly proposer: Proposer
  readonly readIndex: ReadIndexRequests
  readonly sender: SnapshotSender
  readonly commitNotifier: CommitNotifier
  readonly announcer: SyncAnnouncer
  readonly upgrader: ClusterVersionUpgrader
  readonly #core: RaftCore
  readonly #backlog: Backlog

  constructor(options: LeaderSideOptions) {
    const { group, self, clock, core, store, engine, time, configuration, link, schedule } = options
    this.#core = core
    this.#backlog = new Backlog(OLD_SHARE * options.holdMs)
    this.leaderState = new LeaderState({
      group,
      core,
      engine,
      configuration,
      time,
      newSalt: () => options.random.bytes(SALT_SIZE),
      began: () => {
        this.upgrader.maybeUpgrade()
        this.readIndex.began()
      },
      changed: schedule,
    })
    this.upgrader = new ClusterVersionUpgrader({
      self,
      levelMax: options.levelMax,
      configuration,
      leaderState: this.leaderState,
      confPending: () => core.status().confPending,
      levelOf: options.levelOf,
    })
    this.proposer = new Proposer({
      group,
      self,
      rounds: options.loop.proposals,
      target: core,
      stampMs: () => time.nowMs(),
      isLeader: () => core.role === 'leader',
      holdMs: options.holdMs,
      refuse: (gateway, header, reason) => link.refuse(gateway, header, reason),
    })
    this.readIndex = new ReadIndexRequests({
      core,
      isLeading: () => this.leaderState.leading,
      stampMs: () => time.nowMs(),
      tick: (stampMs) => this.leaderState.wantTick(stampMs),
      respond: (to, response) => {
        // This may be the first thing that the process does after a stall.
        this.#backlog.note(core.lastIndex, clock.monotonicMs())
        const index = Math.max(response.index, this.#backlog.oldIndex)
        link.respond(to, { ...response, index })
        if (to !== self) this.commitNotifier.notifySoon(to)
      },
    })
    this.sender = new SnapshotSender({
      store,
      reply: (to, reply, bytes) => link.snapshot(to, reply, bytes),
      finished: (to, ok) => {
        core.reportSnapshot(to, ok)
        schedule()
      },
    })
    this.commitNotifier = new CommitNotifier({
      clock,
      core,
      proposer: this.proposer,
      pump: options.pump,
      schedule,
    })
    this.announcer = new SyncAnnouncer({ core, proposer: this.proposer, transport: options.transport })
  }

  /** Leadership began, ended, or passed through another term: nothing queued or waiting survives. */
  restart(firstIndex: number, appliedIndex: number): void {
    this.proposer.clear()
    this.#backlog.clear()
    this.readIndex.clear()
    this.announcer.clear()
    this.sender.drop(null)
    this.leaderState.restart(firstIndex, appliedIndex)
  }

  /** False when this node does not lead. */
  readRequested(gateway: PeerId, request: ReadIndexRequest): boolean {
    return this.readIndex.request(gateway, request)
  }

  /** Cuts entries if it may (R1); the milliseconds after which to call again, or 0. */
  cut(nowMs: number): number {
    if (!this.leaderState.leading) return 0
    this.#backlog.note(this.#core.lastIndex, nowMs)
    return this.proposer.cut(nowMs)
  }

  forgetPeer(peer: PeerId): void {
    this.proposer.forgetGateway(peer)
    this.sender.drop(peer)
  }
}

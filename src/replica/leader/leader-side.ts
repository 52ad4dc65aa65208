/**
 * The leader side of a replica: proposes the commands of all nodes, confirms their reads, opens their sessions, and
 * sends them Raft snapshots and the commit index. It is idle while another node leads.
 */

import type { Engine } from '../../engine/types.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Random } from '../../lib/random.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { Store } from '../../storage/store/types.ts'
import type { SnapshotReply } from '../durable/snapshot-frames.ts'
import type { ForwardHeader, ReadRequest, ReadResponse, RefuseReason } from '../frames.ts'
import type { Configuration } from '../members/configuration.ts'
import type { LogTime } from '../time/log-time.ts'
import { Backlog } from './backlog.ts'
import { EngineLevels, SALT_SIZE } from './cluster-version.ts'
import { CommitNews } from './commit-notifier.ts'
import { Reign } from './leader-state.ts'
import { Proposer } from './proposer.ts'
import { RoundRequests } from './read-index.ts'
import { SnapshotSender } from './snapshot-sender.ts'

/** An entry is old to linearizable reads after this share of the hold limit. docs/outcomes.md relies on it. */
const OLD_SHARE = 0.75

/** How the leader side answers nodes, this one included. */
export interface OriginLink {
  refuse(origin: PeerId, header: ForwardHeader, reason: RefuseReason): void
  respond(origin: PeerId, response: ReadResponse): void
  snapshot(to: PeerId, reply: SnapshotReply, bytes?: Buffer): unknown
}

export interface LeaderSideOptions {
  readonly group: number
  readonly self: PeerId
  readonly clock: Clock
  readonly core: RaftCore
  readonly store: Store
  readonly engine: Engine
  readonly time: LogTime
  readonly random: Random
  readonly configuration: Configuration
  readonly link: OriginLink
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
  readonly reign: Reign
  readonly proposer: Proposer
  readonly rounds: RoundRequests
  readonly sender: SnapshotSender
  readonly commitNews: CommitNews
  readonly levels: EngineLevels
  readonly #core: RaftCore
  readonly #backlog: Backlog

  constructor(options: LeaderSideOptions) {
    const { group, self, clock, core, store, engine, time, configuration, link, schedule } = options
    this.#core = core
    this.#backlog = new Backlog(OLD_SHARE * options.holdMs)
    this.reign = new Reign({
      group,
      core,
      engine,
      configuration,
      time,
      newSalt: () => options.random.bytes(SALT_SIZE),
      began: () => {
        this.levels.consider()
        this.rounds.began()
      },
      changed: schedule,
    })
    this.levels = new EngineLevels({
      self,
      levelMax: options.levelMax,
      configuration,
      reign: this.reign,
      confPending: () => core.status().confPending,
      levelOf: options.levelOf,
    })
    this.proposer = new Proposer({
      group,
      self,
      target: core,
      stampMs: () => time.nowMs(),
      isLeader: () => core.role === 'leader',
      holdMs: options.holdMs,
      refuse: (origin, header, reason) => link.refuse(origin, header, reason),
    })
    this.rounds = new RoundRequests({
      readIndex: () => (this.reign.leading ? core.readIndex() : null),
      isElected: () => core.role === 'leader',
      stampMs: () => time.nowMs(),
      tick: (stampMs) => this.reign.wantTick(stampMs),
      respond: (to, response) => {
        const index = Math.max(response.index, this.#backlog.oldIndex)
        link.respond(to, { ...response, index })
        if (to !== self) this.commitNews.hurry(to)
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
    this.commitNews = new CommitNews({ clock, core, proposer: this.proposer, pump: options.pump, schedule })
  }

  /** Leadership began, ended, or passed through another term: nothing queued or waiting survives. */
  restart(firstIndex: number, appliedIndex: number): void {
    this.proposer.clear()
    this.#backlog.clear()
    this.rounds.clear()
    this.sender.drop(null)
    this.reign.restart(firstIndex, appliedIndex)
  }

  /** False when this node does not lead. */
  readRequested(origin: PeerId, request: ReadRequest): boolean {
    return this.rounds.request(origin, request)
  }

  /** Cuts entries if it may (R1); the milliseconds after which to call again, or 0. */
  cut(nowMs: number): number {
    if (!this.reign.leading) return 0
    this.#backlog.note(this.#core.lastIndex, nowMs)
    return this.proposer.cut(nowMs)
  }

  forgetPeer(peer: PeerId): void {
    this.proposer.forgetOrigin(peer)
    this.sender.drop(peer)
  }
}

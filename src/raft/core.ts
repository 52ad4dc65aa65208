/**
 * Raft core: one replica as a pure state machine. It takes messages, ticks and acknowledgements, and produces numbered
 * Ready objects. It has no I/O, clock or randomness of its own. docs/internals/raft.md has the contract, and the role
 * modules have the rules.
 */

import { assert, must } from '../lib/assert.ts'
import type { Entry } from '../protocol/entry.ts'
import type { PeerId } from '../protocol/members.ts'
import { campaign, campaignIfWaiting, followerTicksAhead, stepCandidate, tickFollower } from './election.ts'
import {
  acknowledge,
  answerPreVote,
  answerVote,
  commitIfAnnounced,
  deposeStaleLeader,
  hearLeader,
  receiveAppend,
  receiveHeartbeat,
  receiveSnapshotOffer,
} from './follower.ts'
import * as leader from './leader.ts'
import { changeConf } from './membership.ts'
import type { Message } from './messages.ts'
import { ReadyBuilder } from './ready.ts'
import {
  announceSync,
  broadcastCommitIndex,
  broadcastHeartbeats,
  commitIsBehind,
  commitIsUneven,
  sendDueAppends,
  takeHeartbeats,
} from './replication.ts'
import { type CoreOptions, CoreState } from './state.ts'
import { type CoreStatus, coreStatus } from './status.ts'
import { becomeFollower, campaignShortly } from './transitions.ts'
import {
  type ConfChange,
  type ConfState,
  type HardState,
  type Index,
  NO_PEER,
  type Ready,
  type Role,
  type SnapshotMeta,
  type Term,
} from './types.ts'

export class RaftCore {
  readonly #state: CoreState
  readonly #ready: ReadyBuilder

  constructor(options: CoreOptions) {
    const state = new CoreState(options)
    this.#state = state
    this.#ready = new ReadyBuilder(state, options.hardState)
    becomeFollower(state, options.hardState.term, NO_PEER)
  }

  get peerId(): PeerId {
    return this.#state.peerId
  }

  get role(): Role {
    return this.#state.role
  }

  get term(): Term {
    return this.#state.term
  }

  /** The leader of this term, or NO_PEER while none is known. */
  get leader(): PeerId {
    return this.#state.leader
  }

  get commitIndex(): Index {
    return this.#state.log.commitIndex
  }

  get appliedIndex(): Index {
    return this.#state.log.appliedIndex
  }

  /** The newest entry, durable or not. The next proposal has lastIndex + 1. */
  get lastIndex(): Index {
    return this.#state.log.lastIndex
  }

  /** Everything up to here is on this node's disk and part of its log. */
  get stableIndex(): Index {
    return this.#state.log.stableIndex
  }

  /** R22: the highest index that the leader has announced as synced. A follower may have applied it already. */
  get announcedIndex(): Index {
    return this.#state.announcedIndex
  }

  /** The active configuration, which is the last one applied. */
  get confState(): ConfState {
    return this.#state.tracker.conf
  }

  /** The hard state that the next synced batch must make durable. */
  get hardState(): HardState {
    const { term, votedFor, log } = this.#state
    return { term, votedFor, commitIndex: log.commitIndex }
  }

  /** A follower lacks the newest commit index. Call broadcastCommit() if nothing else is sent within 1 ms. */
  get commitBroadcastDue(): boolean {
    return this.#state.isLeader && commitIsBehind(this.#state)
  }

  /** Only some followers were told to apply an entry that this leader has yet to apply. See broadcastCommit(). */
  get commitIsUneven(): boolean {
    return this.#state.isLeader && commitIsUneven(this.#state)
  }

  get heartbeatsWithheld(): boolean {
    return this.#state.heartbeatsWithheld
  }

  status(): CoreStatus {
    return coreStatus(this.#state)
  }

  /** R6, on the leader: the disk space state that a member last reported, or 0 if it has reported none. */
  spaceOf(peer: PeerId): number {
    return this.#state.tracker.get(peer)?.space ?? 0
  }

  /** How many tick() calls (at least 1) until one may do more than count. A message may change the result. */
  get ticksAhead(): number {
    return this.#state.isLeader ? leader.ticksAhead(this.#state) : followerTicksAhead(this.#state)
  }

  /** How many tick() calls until the next periodic heartbeats; Infinity unless this node leads. */
  get ticksToHeartbeat(): number {
    const state = this.#state
    return state.isLeader ? state.heartbeatTicks - state.heartbeatElapsed : Number.POSITIVE_INFINITY
  }

  /** Leader: brings the next periodic heartbeats forward, so that they are sent within `ticks` (>= 1) ticks. */
  heartbeatWithin(ticks: number): void {
    if (this.#state.isLeader && ticks < this.ticksToHeartbeat)
      leader.advanceHeartbeat(this.#state, this.ticksToHeartbeat - ticks)
  }

  /** Advances time by 10 ms. After a process pause, call it once or twice, not once for each missed tick. */
  tick(): void {
    if (this.#state.isLeader) leader.tickLeader(this.#state)
    else tickFollower(this.#state)
  }

  /** Handles a message for this node; anything stale, duplicate or misplaced is ignored. */
  step(message: Message): void {
    const state = this.#state
    assert(message.to === state.peerId, () => `Message for ${message.to} was delivered to ${state.peerId}`)
    state.trace?.({ kind: 'received', message })
    if (message.term > state.term && !this.#handleHigherTerm(message)) return
    if (message.term < state.term) this.#answerLowerTerm(message)
    else this.#stepInTerm(message)
  }

  /** False when the message is to be ignored. */
  #handleHigherTerm(message: Message): boolean {
    const state = this.#state
    const { kind } = message
    if (kind === 'requestVote' || kind === 'requestPreVote') {
      const transfer = kind === 'requestVote' && message.transfer
      if (state.hasLiveLeader && !transfer) return false
    }
    if (kind === 'requestPreVote') {
      // A PreVote request changes neither side's term.
      answerPreVote(state, message)
      return false
    }
    if (kind === 'preVoteResponse' && !message.reject) {
      stepCandidate(state, message)
      return false
    }
    becomeFollower(state, message.term, NO_PEER)
    return true
  }

  #answerLowerTerm(message: Message): void {
    const { kind, from } = message
    if (kind === 'heartbeat' || kind === 'appendEntries') deposeStaleLeader(this.#state, from)
    else if (kind === 'requestPreVote') answerPreVote(this.#state, message)
  }

  #stepInTerm(message: Message): void {
    const state = this.#state
    switch (message.kind) {
      case 'appendEntries':
        hearLeader(state, message.from)
        receiveAppend(state, message)
        return
      case 'heartbeat':
        hearLeader(state, message.from)
        receiveHeartbeat(state, message)
        return
      case 'installSnapshot':
        hearLeader(state, message.from)
        receiveSnapshotOffer(state, message)
        return
      case 'requestVote':
        answerVote(state, message)
        return
      case 'requestPreVote':
        answerPreVote(state, message)
        return
      case 'timeoutNow':
        if (state.role === 'follower') campaign(state, true)
        return
      default:
        if (state.isLeader) leader.stepLeader(state, message)
        else stepCandidate(state, message)
    }
  }

  /** True when takeReady() has work for the host. */
  hasReady(): boolean {
    return this.#ready.isDue()
  }

  /** Returns the host's next work; see Ready. The object is reused, and valid until the next call. */
  takeReady(): Ready<Message> {
    const state = this.#state
    if (state.sendDue) {
      state.sendDue = false
      sendDueAppends(state)
    }
    if (leader.readRoundIsDue(state)) leader.startReadRound(state)
    return this.#ready.make()
  }

  /** Reports that every Ready up to `number` is durable. A Ready without mustSync needs no call of its own. */
  persisted(number: number): void {
    const state = this.#state
    state.log.stableTo(state.persistence.acknowledge(number))
    state.log.commitDurable(state.persistence.durableCommit)
    for (const message of state.outbox.release(number, state.peerId)) this.step(message)
    if (state.isLeader) leader.countOwnCopy(state)
    else commitIfAnnounced(state)
  }

  /** Reports that entries up to `index` are applied. A configuration entry needs applyConfChange() first. */
  appliedTo(index: Index): void {
    this.#state.log.appliedTo(index)
    leader.leaveJointIfDue(this.#state)
    campaignIfWaiting(this.#state)
  }

  /** Leader: appends an entry made by encodeEntry() with `term` and `lastIndex + 1`. */
  propose(entry: Entry): leader.ProposeResult {
    return leader.propose(this.#state, entry)
  }

  /** Leader: encodes and appends a configuration entry. Returns 'pending' if another one is not applied yet. */
  proposeConfChange(change: ConfChange): leader.ConfProposal {
    return leader.proposeConfChange(this.#state, change)
  }

  /**
   * Activates `change` when the host applies its configuration entry. The host must then call appliedTo() with that
   * entry's index before it applies any later entry.
   */
  applyConfChange(change: ConfChange): ConfState {
    const conf = changeConf(this.#state.tracker.conf, change)
    assert(typeof conf !== 'string', () => `Committed configuration change is not valid: ${conf}`)
    this.#adoptConf(conf)
    return conf
  }

  #adoptConf(conf: ConfState): void {
    const state = this.#state
    state.tracker.setConf(conf, state.log.lastIndex)
    state.trace?.({ kind: 'conf', conf })
    if (state.isLeader) leader.applyConfAsLeader(state, conf)
    else this.#stopCampaignUnless(state.tracker.selfIsVoter)
  }

  #stopCampaignUnless(allowed: boolean): void {
    const { role, term } = this.#state
    if (!allowed && (role === 'candidate' || role === 'preCandidate'))
      becomeFollower(this.#state, term, NO_PEER)
  }

  /**
   * ReadIndex (R3): queues a linearizable read and returns its strictly increasing position, or null if this node is
   * not the leader or too many reads are waiting. The answer comes in Ready.reads. If leadership is lost,
   * Ready.readsLostTo reaches the position instead.
   */
  readIndex(): number | null {
    return this.#state.isLeader ? this.#state.reads.queue() : null
  }

  /**
   * R22: returns the index for the reads of a follower, if its request needs no ReadIndex round, and otherwise null.
   * `term` is the one that `peer` had after those reads were queued.
   */
  readIndexOf(peer: PeerId, term: Term): Index | null {
    return this.#state.isConfirmedBy(peer, term) ? this.#state.readIndex : null
  }

  /** R22, on the leader of three voters: lets each follower commit what both have synced. Reads then wait for that. */
  announceSync(): void {
    if (this.#state.isLeader) announceSync(this.#state)
  }

  /** Transfers leadership to `target`, giving up after one election timeout. Proposals are refused meanwhile. */
  transferLeadership(target: PeerId): 'ok' | 'notLeader' | 'invalid' {
    return leader.transferLeadership(this.#state, target)
  }

  /**
   * Hints that the leader died (its connection closed). This node forgets the leader and campaigns after a short random
   * delay, unless it hears from it again. PreVote makes a wrong hint harmless. It has no effect on the leader.
   */
  forgetLeader(): void {
    const state = this.#state
    if (state.role !== 'follower' || state.leader === NO_PEER) return
    state.leader = NO_PEER
    campaignShortly(state)
  }

  /** Repeats that hint: if there is no leader, the next campaign begins within `ticks` (>= 1) ticks. */
  campaignSoon(ticks: number): void {
    const state = this.#state
    if (state.isLeader || state.role === 'candidate' || state.leader !== NO_PEER) return
    state.electionTimeout = Math.min(state.electionTimeout, state.electionElapsed + ticks)
  }

  /**
   * Changes the electionTicks option at run time, when the latency between members has changed. It must exceed the
   * longest round trip, or no leader could keep its quorum.
   */
  setElectionTicks(ticks: number): void {
    const state = this.#state
    const isShort = state.electionTimeout < state.electionTicks
    if (ticks === state.electionTicks) return
    state.electionTicks = ticks
    if (!isShort) state.electionTimeout = state.randomTicks(ticks)
  }

  /** R4: while set, a leader sends nothing that shows it is alive, except to the target of a leadership transfer. */
  setHeartbeatsWithheld(withheld: boolean): void {
    const state = this.#state
    state.heartbeatsWithheld = withheld
    if (!withheld && state.isLeader) state.sendDue = true
  }

  /** If false, this node (damaged, or full) never campaigns. A leader stays leader until it transfers leadership. */
  setPromotable(promotable: boolean): void {
    this.#state.promotable = promotable
    this.#stopCampaignUnless(promotable)
  }

  /**
   * R6: sets the disk space state, one byte that is sent with every acknowledgement and shown by the leader's status().
   */
  setSpace(space: number): void {
    assert(space >= 0 && space < 256, () => `Space state ${space} does not fit into a byte`)
    this.#state.space = space
  }

  /** Leader: messages to `peer` were probably lost; go back to probing. */
  reportUnreachable(peer: PeerId): void {
    const progress = this.#state.tracker.get(peer)
    if (this.#state.isLeader && progress?.state === 'replicate') progress.becomeProbe()
  }

  /** Leader: reports that the snapshot transfer to `peer` ended. The peer's own acknowledgement works as well. */
  reportSnapshot(peer: PeerId, ok: boolean): void {
    const progress = this.#state.tracker.get(peer)
    if (!this.#state.isLeader || progress?.state !== 'snapshot') return
    if (!ok) progress.pendingSnapshot = 0
    progress.becomeProbe()
    // Wait for a response first, because the peer may still be installing the snapshot.
    progress.probeSent = true
  }

  /** Leader: RaftLogReader.snapshot() was null and no longer is. */
  snapshotReady(): void {
    this.#state.sendDue = this.#state.isLeader
  }

  /** Leader: RaftLogReader.entries() was 'pending' and the entries are in memory now. */
  entriesFetched(): void {
    this.#state.sendDue = this.#state.isLeader
  }

  /** Follower: the snapshot of Ready.installSnapshot, or a newer one, is durable, and the log now begins after it. */
  snapshotInstalled(meta: SnapshotMeta): void {
    const state = this.#state
    const { index } = must(state.installing, 'offered snapshot').meta
    assert(meta.index >= index, () => `Installed snapshot ${meta.index}, but ${index} was offered`)
    state.installing = null
    state.log.restore(meta)
    state.outbox.dropAppendResponses()
    this.#adoptConf(meta.confState)
    if (state.leader !== NO_PEER) acknowledge(state, state.leader, meta.index)
  }

  /** Follower: the snapshot of Ready.installSnapshot will not be installed; the leader may offer another. */
  snapshotAbandoned(): void {
    this.#state.installing = null
    this.#state.log.thaw()
  }

  /** Leader: sends the commit index to every follower that lacks it, or to those among `only`. */
  broadcastCommit(only: readonly PeerId[] | null = null): void {
    if (this.#state.isLeader && !this.#state.heartbeatsWithheld) broadcastCommitIndex(this.#state, only)
  }

  /** The messages that show that this node is alive, for a caller that is blocked and cannot process a Ready. */
  takeHeartbeats(): Message[] {
    return takeHeartbeats(this.#state)
  }

  /** Leader: sends heartbeats immediately, because ticks do not make up for time in which the caller was blocked. */
  heartbeatNow(): void {
    if (this.#state.isLeader) broadcastHeartbeats(this.#state, false)
  }

  /** Leader: the followers are busy for up to `ticks`, during which they get one more election timeout to answer. */
  expectSilence(ticks: number): void {
    const state = this.#state
    state.quorumGraceTicks = Math.max(state.quorumGraceTicks, ticks)
  }
}

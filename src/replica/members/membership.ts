/**
 * Membership changes on the leader: a node joins as a learner, is promoted when it has caught up, and replaces an older
 * incarnation of its name (or a named member) in one joint consensus change (section 6 of the Raft paper). Each stage
 * is derived from the committed configuration, so that a new leader continues where the old one stopped. No change is
 * proposed unless a majority of the resulting voters responds, because a group without a quorum could not undo it.
 *
 * With shards (M5, M24), the meta group promotes or removes a node only when no shard waits for it, and may keep it as
 * a permanent learner. In a shard, this class promotes learners and transfers leadership, and the placement
 * decides the rest.
 */

import { type AdminRequest, isJoin, type JoinRequest } from '../../api/execute.ts'
import { assert } from '../../lib/assert.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import { LEADER_CHANGED, LEADS_NO_MORE, type Learning } from '../../protocol/membership-answers.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { ConfChangeStep } from '../../raft/types.ts'
import { isConnectable } from '../../transport/address.ts'
import { isOldBinaryRefusal } from '../../transport/hello.ts'
import { olderBinaryError } from '../leader/cluster-version.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Placer } from '../shards/placer.ts'
import { type Configuration, majority } from './configuration.ts'
import { MembershipOperation } from './operation.ts'
import { isBegun, isDone, type MemberChange, memberThere, type NamedPeer } from './repeated-change.ts'

const INTERVAL_MS = 50
/** A former member that was heard this recently is really running. */
const ALIVE_MS = 500
/** The most concurrent changes: learners that catch up, nodes that are drained, and at most one other change. */
const OPERATIONS_MAX = 8
const BUSY = 'another membership change is in progress; try again when it has finished'
/** A learner is promoted when it lacks at most this many entries, not counting recently committed ones. */
const CAUGHT_UP_ENTRIES = 200
/** A distant learner's progress is known a round trip late, so it may lack the last one or two such intervals. */
const RECENT_MS = 500

export interface MembershipOptions
  extends Pick<
    ReplicaOptions,
    'transport' | 'clock' | 'logger' | 'self' | 'clusterId' | 'invite' | 'timing'
  > {
  readonly core: RaftCore
  readonly configuration: Configuration
  /** Only the meta group of a sharded cluster has one. */
  readonly placer?: Placer | null
  /** In a shard: the change that promotes a learner, which is empty if that must wait. */
  readonly promotionInShard?: ((learner: PeerId) => readonly ConfChangeStep[]) | null
  readonly leads: () => boolean
  /** The highest cluster version that is applied or proposed (R7). */
  readonly level: () => number
  /** The progress of the Raft snapshot that a member is being sent; null if there is none. */
  readonly copied: (peer: PeerId) => { readonly done: number; readonly total: number } | null
  /** The set of peers to connect to changed. */
  readonly peersChanged: () => void
  /** Drives the core after a proposal. */
  readonly schedule: () => void
}

type MoveRequest = Extract<AdminRequest, { kind: 'moveNode' }>

export class Membership {
  readonly #options: MembershipOptions
  #operations: readonly MembershipOperation[] = []
  #nextMs = 0
  /** The commit index at the last two samples, RECENT_MS apart. */
  #commits: readonly [earlier: number, last: number] = [0, 0]
  #commitsMs = Number.NEGATIVE_INFINITY

  constructor(options: MembershipOptions) {
    this.#options = options
  }

  /** A node to connect to although it is no member yet. */
  joining(): { name: string; address: string } | null {
    const request = this.#operations.find(({ learner, request }) => learner === 0 && isJoin(request))?.request
    return request !== undefined && isJoin(request)
      ? { name: request.name, address: request.peerAddress }
      : null
  }

  /** The handshake has refused a dialled node. One with an old binary would otherwise just seem absent. */
  onPeerRefused(reason: string): void {
    for (const operation of this.#operations) {
      const { request } = operation
      if (isJoin(request) && isOldBinaryRefusal(reason, request.name)) this.#finish(operation, reason)
    }
  }

  /** On the leader: the commit index of up to a second ago, which even a distant member should have acknowledged. */
  get earlierCommitIndex(): number {
    return this.#commits[0]
  }

  request(request: Exclude<AdminRequest, { kind: 'rebalance' }>, done: (error: string | null) => void): void {
    const { leads, placer } = this.#options
    if (!leads()) return done(LEADS_NO_MORE)
    if (request.kind === 'setPlacement')
      return placer ? placer.configure(request.settings, done) : done('the cluster has no shards')
    if (request.kind === 'moveNode') return done(this.#move(request))
    const nowMs = this.#options.clock.monotonicMs()
    const same = this.#operations.find((operation) => operation.isSame(request))
    // A repeated request is answered together with the first one.
    if (same?.wait(request, done, nowMs) === true) return
    if (request.kind === 'addNode' && this.#isLeaving(request.name))
      return done(
        `${request.name} is being removed; when that is done, it can join with an empty data directory`,
      )
    const isDone = this.#isDone(request, Number.NEGATIVE_INFINITY)
    // A new leader receives again all requests that its predecessor was working on.
    const isNew = !isDone && !this.#isDraining(request) && !isBegun(request, this.#options.configuration)
    const isBusy = this.#operations.some(({ learner, request: other }) => {
      if (!this.#isDraining(other)) return isNew && learner === 0
      // The removal goes by name, so it would drain the new member too.
      return other.kind === 'removeNode' && isJoin(request) && request.name === other.name
    })
    if (same !== undefined || isBusy || this.#operations.length >= OPERATIONS_MAX) return done(BUSY)
    // A replacement counts as done only once it is heard again, which the operation waits for.
    if (isDone && request.kind !== 'replaceNode') return done(null)
    const refusal = isDone ? null : this.#check(request)
    if (refusal !== null) return done(refusal)
    const operation = new MembershipOperation(request, nowMs, this.#joined)
    operation.wait(request, done, nowMs)
    this.#operations = [...this.#operations, operation]
    this.#options.peersChanged()
    this.#nextMs = 0
  }

  /** Proposes the member in its current role with a new address. Returns null, or why nothing was changed. */
  #move({ name, peerId, peerAddress }: MoveRequest): string | null {
    const { configuration, transport, logger, self } = this.#options
    const member = configuration.member(peerId)
    if (member === undefined) return `${name} is not a member`
    const from = member.peerAddress
    if (from === peerAddress) return null
    if (!isConnectable(peerAddress)) return unusable(peerAddress)
    const found = peerId === self.peerId ? null : transport.peerAt(from)
    if (found !== null && found !== 'self' && found.peerId === peerId)
      return `the leader can still reach it at ${from}`
    const kind = configuration.isVoter(peerId) ? 'addVoter' : 'addLearner'
    if (!this.propose([{ kind, peer: peerId }], [{ ...member, peerAddress }]))
      return 'another membership change is in progress'
    logger.info('A member has a new address', {
      event: 'member_address_changed',
      name: member.name,
      from,
      to: peerAddress,
    })
    return null
  }

  /** A drain may take hours, or need another node to be replaced or removed, so other changes do not wait for it. */
  #isDraining(request: MemberChange): boolean {
    return request.kind === 'removeNode' && this.#isLeaving(request.name)
  }

  #isLeaving(name: string): boolean {
    const { configuration, placer } = this.#options
    return placer?.leaving.includes(configuration.named(name)?.peerId ?? 0) === true
  }

  #isDone(request: MemberChange, sinceMs: number): boolean {
    return isDone(request, this.#options.configuration, this.#connected(sinceMs), this.#joined)
  }

  /** The members that have finished joining. A learner has not while an older incarnation of it remains. */
  get #joined(): PeerId[] {
    const { configuration, placer } = this.#options
    const { voters, learners } = configuration.confState
    const isPermanent = (peer: PeerId): boolean =>
      placer?.isPermanentLearner(peer) === true && this.#replacedBy(peer).length === 0
    return [...voters, ...learners.filter(isPermanent)]
  }

  /**
   * The connected peers, and whether each was heard since `sinceMs`. Removed peers are left out, because the connection
   * of a wiped node's earlier incarnation takes a while to time out.
   */
  #connected(sinceMs: number): NamedPeer[] {
    const { transport, self, configuration } = this.#options
    const peers = transport.peers().map(({ info: { name, peerId }, lastHeardMs }) => {
      return { name, peerId, isHeard: lastHeardMs >= sinceMs }
    })
    const own = { name: self.name, peerId: self.peerId, isHeard: true }
    return [own, ...peers.filter(({ peerId }) => !configuration.removed.includes(peerId))]
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    if (!this.#options.leads()) {
      for (const operation of this.#operations) this.#finishAsFollower(operation, nowMs)
      return this.#options.placer?.stepDown()
    }
    for (const operation of this.#operations) this.#advance(operation, nowMs)
    this.#noteCommit(nowMs)
    this.#promoteLearners()
    this.#removeLeaving()
    this.#options.placer?.tick(nowMs)
  }

  /** Answers the requests in progress, which another leader may still complete. */
  stop(): void {
    for (const operation of this.#operations) this.#finish(operation, LEADER_CHANGED)
  }

  /** Completes the removals that have lost their request. A member that is being replaced goes with the promotion. */
  #removeLeaving(): void {
    const { configuration, placer = null } = this.#options
    if (placer === null) return
    const joining = configuration.confState.learners.filter((peer) => !placer.leaving.includes(peer))
    const replaced = joining.flatMap((learner) => this.#replacedBy(learner))
    for (const peer of placer.leaving)
      if (configuration.contains(peer) && !replaced.includes(peer)) this.#proposeRemoval(peer)
  }

  #proposeRemoval(peer: PeerId, isForced = false): void {
    if (isForced || this.#options.placer?.evict(peer) !== false) this.propose([{ kind: 'remove', peer }], [])
  }

  #check(request: MemberChange): string | null {
    const { configuration } = this.#options
    switch (request.kind) {
      case 'addNode':
        if (!/^[A-Za-z0-9._-]{1,64}$/.test(request.name))
          return `invalid node name '${request.name}': expected 1 to 64 characters from A-Z a-z 0-9 . _ -`
        if (!isConnectable(request.peerAddress)) return unusable(request.peerAddress)
        return configuration.named(request.name) === undefined ||
          memberThere(request, configuration, this.#connected(0)) !== undefined
          ? null
          : `${request.name} is already a member; ` +
              "to replace it with an empty node of the same name, use 'kvorum node replace'"
      case 'replaceNode':
        if (!isConnectable(request.peerAddress)) return unusable(request.peerAddress)
        return configuration.named(request.old) === undefined ? this.#unknown(request.old) : null
      case 'removeNode': {
        const member = configuration.named(request.name)
        if (member === undefined) return this.#unknown(request.name)
        const isLast = configuration.confState.voters.length === 1 && configuration.isVoter(member.peerId)
        if (isLast) return 'the last voter cannot be removed'
        return (
          this.#options.placer?.checkRemoval(member, request.force === true, request.allowsQuorumLoss) ?? null
        )
      }
      case 'transferLeader':
        return request.to === null ? null : this.#checkSuccessor(request.to)
    }
  }

  #unknown(name: string): string {
    const names = this.#options.configuration.members.map((member) => member.name)
    return `${name} is not a member; the members are ${names.join(', ')}`
  }

  #checkSuccessor(name: string): string | null {
    const { configuration } = this.#options
    const member = configuration.named(name)
    if (member === undefined) return this.#unknown(name)
    return configuration.isVoter(member.peerId)
      ? null
      : `${name} is not a voter${this.#joined.includes(member.peerId) ? '' : ' yet'}`
  }

  #advance(operation: MembershipOperation, nowMs: number): void {
    if (operation.isLate(nowMs)) return this.#finish(operation, operation.timeoutText)
    const { request } = operation
    switch (request.kind) {
      case 'addNode':
      case 'replaceNode':
        return this.#advanceJoin(operation, request, nowMs)
      case 'removeNode':
        return this.#remove(operation, request.name, request.force === true, nowMs)
      case 'transferLeader':
        return this.#transfer(operation, request.to)
    }
  }

  #advanceJoin(operation: MembershipOperation, request: JoinRequest, nowMs: number): void {
    const { initialVoters, sinceMs, learner } = operation
    if (this.#isDone(request, sinceMs)) return this.#finish(operation, null)
    const { configuration, transport, clusterId, invite, clock } = this.#options
    if (configuration.removed.includes(learner) && configuration.named(request.name) === undefined)
      return this.#finish(operation, `${request.name} was removed before it had caught up`)
    // A replacement with a different name may already be a voter, if an earlier attempt got that far.
    const mayBeVoter = request.kind === 'replaceNode' && request.old !== request.name
    const fresh = transport
      .peers()
      .filter(({ info, lastHeardMs }) => info.name === request.name && lastHeardMs >= sinceMs)
      .filter(({ info }) => mayBeVoter || !initialVoters.has(info.peerId))
    const isFormer = (peer: PeerId): boolean => configuration.removed.includes(peer)
    const aliveMs = clock.monotonicMs() - ALIVE_MS
    const peer =
      fresh.find(({ info }) => !isFormer(info.peerId)) ??
      fresh.find(({ lastHeardMs }) => lastHeardMs >= aliveMs)
    if (peer === undefined) {
      if (learner === 0) operation.timeoutReason = this.#whyAbsent(request)
      return
    }
    const { info } = peer
    const older = olderBinaryError(info, this.#options.level())
    if (older !== null) return this.#finish(operation, older)
    if (info.clusterId === '') {
      operation.timeoutReason = 'it was invited but has not joined; check its log'
      return invite(info.peerId)
    }
    if (info.clusterId !== clusterId)
      return this.#finish(operation, `${request.name} belongs to another cluster (${info.clusterId})`)
    const { peerId } = info
    if (isFormer(peerId)) {
      return this.#finish(
        operation,
        `${request.name} is a former member; empty its data directory and start it again`,
      )
    }
    if (configuration.contains(peerId))
      operation.onProgress(info.name, peerId, this.#catchUpProgress(peerId), nowMs)
    const settled = configuration.confState.votersOutgoing.length === 0
    if (this.#joined.includes(peerId)) {
      const old = this.#replaced(request, peerId)
      if (settled && old === null) this.#finish(operation, null)
      else if (settled && old !== null && this.#mayRemove(operation, old, nowMs))
        this.#proposeRemoval(old.peerId)
      return
    }
    if (this.#options.placer?.isUnfit(peerId))
      return this.#finish(
        operation,
        `${info.name} is low on disk space or has damaged files; it finishes joining once that is fixed`,
      )
    if (configuration.isLearner(peerId) || !settled) return
    const member: Member = {
      peerId,
      name: info.name,
      incarnation: info.incarnation,
      peerAddress: request.peerAddress,
    }
    this.propose([{ kind: 'addLearner', peer: peerId }], [member])
  }

  /** Explains why no node of that name can join. */
  #whyAbsent({ name, peerAddress }: JoinRequest): string {
    const sinceMs = this.#options.clock.monotonicMs() - ALIVE_MS
    return this.#connected(sinceMs).some((peer) => peer.name === name && peer.isHeard)
      ? 'it is still running with its old data; stop it, empty its data directory, and start it again'
      : 'no node with that name responds; ' +
          `check that it is running and that ${this.#options.self.name} can reach ${peerAddress}`
  }

  #catchUpProgress(peer: PeerId): Learning {
    const copied = this.#options.copied(peer)
    if (copied !== null) return { ...copied, unit: 'bytes' }
    const { core, placer } = this.#options
    const placed = placer?.progressOf(peer, this.#replacedBy(peer)) ?? null
    if (placed !== null) return { ...placed, unit: 'shards' }
    const match = core.status().progress.find((progress) => progress.peer === peer)?.match ?? 0
    return { done: match, total: core.commitIndex, unit: 'entries' }
  }

  /** The member to be replaced, while it is still there. */
  #replaced(request: JoinRequest, newPeer: PeerId): Member | null {
    if (request.kind !== 'replaceNode') return null
    const { members } = this.#options.configuration
    return members.find((member) => member.name === request.old && member.peerId !== newPeer) ?? null
  }

  #remove(operation: MembershipOperation, name: string, isForced: boolean, nowMs: number): void {
    const { configuration, placer } = this.#options
    const member = configuration.named(name)
    if (member === undefined) return this.#finish(operation, null)
    // During a replacement two members have the name, and the request was checked only for the first.
    const isSecond = isForced && ![0, member.peerId].includes(operation.removing)
    const refusal = isSecond ? this.#check(operation.request) : null
    if (refusal !== null)
      return this.#finish(operation, `one member named ${name} was removed, and the other stays: ${refusal}`)
    if (!this.#mayRemove(operation, member, nowMs)) return
    operation.removing = member.peerId
    operation.timeoutReason = placer?.whyWaiting(member) ?? operation.timeoutReason
    this.#proposeRemoval(member.peerId, isForced)
  }

  /**
   * Whether the remaining voters have shown a quorum. They must have responded since the request, because one that has
   * just failed still looks healthy. If they do not, the request is refused. A drain cannot be undone, so it waits.
   */
  #mayRemove(operation: MembershipOperation, { name, peerId }: Member, nowMs: number): boolean {
    const { configuration, placer, timing } = this.#options
    if (operation.removing === peerId || placer?.leaving.includes(peerId)) return true
    const silent = this.#missingForQuorum([{ kind: 'remove', peer: peerId }], operation.sinceMs)
    if (silent.length === 0) return true
    if (nowMs - operation.sinceMs < timing.silenceMs) return false
    const names = silent.map((peer) => configuration.member(peer)?.name).join(', ')
    const [verb, them] = silent.length === 1 ? ['does', 'it'] : ['do', 'them']
    this.#finish(
      operation,
      `without ${name}, the cluster would have no quorum, because ${names} ${verb} not respond; ` +
        `start, replace or remove ${them} first`,
    )
    return false
  }

  /** If the steps change the voters and leave no majority that was heard since `sinceMs`: the silent ones. */
  #missingForQuorum(steps: readonly ConfChangeStep[], sinceMs: number): PeerId[] {
    const { configuration, transport, self } = this.#options
    const before = new Set(configuration.confState.voters)
    const after = new Set(before)
    for (const { kind, peer } of steps) after[kind === 'addVoter' ? 'add' : 'delete'](peer)
    const isHeard = (peer: PeerId): boolean => peer === self.peerId || transport.lastHeardMs(peer) >= sinceMs
    if (after.symmetricDifference(before).size === 0 || majority([...after], isHeard)) return []
    return [...after].filter((peer) => !isHeard(peer))
  }

  #transfer(operation: MembershipOperation, to: string | null): void {
    const named = to === null ? null : (this.#options.configuration.named(to)?.peerId ?? null)
    if (named === this.#options.self.peerId) return this.#finish(operation, null)
    // Each quorum check resets the activity flags, so finding no target proves nothing before the deadline.
    const target = this.bestSuccessor(named)
    if (target === null) return
    this.#options.core.transferLeadership(target)
    this.#options.schedule()
  }

  /** The reachable voter with the longest log and free disk space, or null. If `wanted` is set, only it counts. */
  bestSuccessor(wanted: PeerId | null = null): PeerId | null {
    let best: PeerId | null = null
    let bestMatch = -1
    for (const progress of this.#options.core.status().progress) {
      if (progress.peer === this.#options.self.peerId || !progress.recentActive || progress.space !== 0)
        continue
      if (!this.#options.configuration.confState.voters.includes(progress.peer)) continue
      if (wanted !== null && wanted !== progress.peer) continue
      if (progress.match > bestMatch) {
        best = progress.peer
        bestMatch = progress.match
      }
    }
    return best
  }

  #noteCommit(nowMs: number): void {
    const sinceMs = nowMs - this.#commitsMs
    if (sinceMs < RECENT_MS) return
    const { commitIndex } = this.#options.core
    this.#commits = [sinceMs < 2 * RECENT_MS ? this.#commits[1] : commitIndex, commitIndex]
    this.#commitsMs = nowMs
  }

  #promoteLearners(): void {
    const { core, configuration, placer, promotionInShard } = this.#options
    const { learners, votersOutgoing } = configuration.confState
    if (votersOutgoing.length > 0) return
    const all = learners.length === 0 ? [] : core.status().progress
    for (const learner of learners) {
      const progress = all.find(({ peer }) => peer === learner)
      if (progress === undefined || !progress.recentActive) continue
      if (progress.match === 0 || progress.match + CAUGHT_UP_ENTRIES < this.#commits[0]) continue
      const steps = promotionInShard ? promotionInShard(learner) : this.#promotionOf(learner)
      if (steps.length > 0) return void this.propose(steps, [])
    }
    const demotion = placer?.voterSteps([], []) ?? []
    if (demotion.length > 0) this.propose(demotion, [])
  }

  #promotionOf(learner: PeerId): ConfChangeStep[] {
    const { placer } = this.#options
    const replaced = this.#replacedBy(learner)
    if (placer?.place(learner, replaced) === false) return []
    const votes = placer?.voterSteps([learner], replaced) ?? [{ kind: 'addVoter', peer: learner }]
    return [...votes, ...replaced.map((peer) => ({ kind: 'remove', peer }) as const)]
  }

  /**
   * Older incarnations of the learner's name, and the member that an operation under way names. A permanent learner
   * may itself be the older one: it has a place then, and the other is not leaving.
   */
  #replacedBy(learner: PeerId): PeerId[] {
    const { configuration, placer } = this.#options
    const name = configuration.member(learner)?.name
    const isNewer = (other: Member): boolean =>
      other.name === name && placer?.isPlaced(learner) === true && !placer.leaving.includes(other.peerId)
    const replaced = this.#operations.flatMap(({ request }) =>
      request.kind === 'replaceNode' && request.name === name ? [request.old] : [],
    )
    return configuration.members
      .filter(
        (member) =>
          member.peerId !== learner && [name, ...replaced].includes(member.name) && !isNewer(member),
      )
      .map((member) => member.peerId)
  }

  /** False if the change cannot be proposed now. `members` names the peers that are new. */
  propose(steps: readonly ConfChangeStep[], members: readonly Member[]): boolean {
    const known = [...members, ...this.#options.configuration.members]
    const unnamed = steps.find(({ peer }) => !known.some(({ peerId }) => peerId === peer))
    assert(unnamed === undefined, () => `Peer ${unnamed?.peer} has no name and address`)
    const { clock, timing } = this.#options
    if (this.#missingForQuorum(steps, clock.monotonicMs() - timing.silenceMs).length > 0) return false
    const outcome = this.#options.core.proposeConfChange({ steps, members })
    if (outcome === 'ok')
      this.#options.logger.info('Membership change proposed', {
        event: 'membership_change_proposed',
        steps: JSON.stringify(steps),
      })
    this.#options.schedule()
    return outcome === 'ok'
  }

  /**
   * This node no longer leads. Its own removal has succeeded, a transfer may have, and the rest may go on elsewhere.
   */
  #finishAsFollower(operation: MembershipOperation, nowMs: number): void {
    const { request } = operation
    const { configuration } = this.#options
    if (request.kind === 'transferLeader') return this.#finishTransfer(operation, request.to, nowMs)
    const isOut = request.kind === 'removeNode' && configuration.named(request.name) === undefined
    if (isOut) return this.#finish(operation, null)
    this.#finish(operation, LEADER_CHANGED)
  }

  /** A transfer succeeds only when another node leads: this node may have stepped down for lack of a quorum. */
  #finishTransfer(operation: MembershipOperation, to: string | null, nowMs: number): void {
    const { core, configuration } = this.#options
    const leader = core.leader === 0 ? null : (configuration.member(core.leader)?.name ?? 'another member')
    if (leader === null && !operation.isLate(nowMs)) return
    if (leader === null)
      this.#finish(operation, 'this node is no longer the leader, and no new leader is known')
    else
      this.#finish(
        operation,
        to === null || to === leader ? null : `${leader} became the leader instead of ${to}`,
      )
  }

  #finish(operation: MembershipOperation, error: string | null): void {
    assert(
      this.#operations.includes(operation),
      () => `Cannot finish ${operation.request.kind}: it is not in progress`,
    )
    this.#operations = this.#operations.filter((other) => other !== operation)
    this.#options.peersChanged()
    operation.finish(error)
  }
}

function unusable(address: string): string {
  return `invalid peer address '${address}': expected a host:port that the other nodes can connect to`
}

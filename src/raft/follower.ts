/**
 * Follower: handles the leader's messages, and answers vote requests in any role. Acknowledgements promise durability,
 * so they wait for the disk. Heartbeats are answered immediately, so that a slow disk causes no election.
 */
import { assert } from '../lib/assert.ts'
import type { PeerId } from '../protocol/members.ts'
import type { AppendEntries, Heartbeat, InstallSnapshot, RequestPreVote, RequestVote } from './messages.ts'
import type { CoreState } from './state.ts'
import { becomeFollower, waitForElection } from './transitions.ts'
import { type Index, NO_PEER } from './types.ts'

/** Follows the sender of a message that only the leader of this term can send. */
export function hearLeader(state: CoreState, leader: PeerId): void {
  assert(state.role !== 'leader', () => `Peer ${leader} and this node are both leaders of term ${state.term}`)
  if (state.role !== 'follower' || state.leader !== leader) becomeFollower(state, state.term, leader)
  state.electionElapsed = 0
}

/** Raft 5.3. While a snapshot is being installed the log is frozen and appends go unanswered. */
export function receiveAppend(state: CoreState, message: AppendEntries): void {
  const { log } = state
  if (state.installing !== null) return
  if (message.prevIndex < log.commitIndex) {
    acknowledge(state, message.from, log.commitIndex)
    return
  }
  const last = log.appendAfter(message.prevIndex, message.prevTerm, message.entries)
  if (last === null) {
    rejectAppend(state, message)
    return
  }
  commitFromLeader(state, Math.min(message.commitIndex, last))
  acknowledge(state, message.from, last)
}

function rejectAppend(state: CoreState, message: AppendEntries): void {
  const hint = state.log.findConflict(message.prevIndex, message.prevTerm)
  state.outbox.sendWhenDurable({
    kind: 'appendResponse',
    from: state.peerId,
    to: message.from,
    term: state.term,
    index: message.prevIndex,
    reject: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
    space: state.space,
  })
}

/** Acknowledges the log up to `index` to `leader`, once it is durable here. */
export function acknowledge(state: CoreState, leader: PeerId, index: Index): void {
  state.outbox.sendWhenDurable({
    kind: 'appendResponse',
    from: state.peerId,
    to: leader,
    term: state.term,
    index,
    reject: false,
    hintIndex: 0,
    hintTerm: 0,
    space: state.space,
  })
}

function commitFromLeader(state: CoreState, index: Index): void {
  if (index <= state.log.commitIndex) return
  state.log.commitTo(index)
  state.trace?.({ kind: 'commit', index, byCounting: false })
}

/** R22: the announcement may arrive before or after this node's own sync, and even before the entries. */
export function commitIfAnnounced(state: CoreState): void {
  if (state.installing === null && state.commitAnnounced())
    state.trace?.({ kind: 'commit', index: state.log.commitIndex, byCounting: true })
}

export function receiveHeartbeat(state: CoreState, message: Heartbeat): void {
  if (state.installing === null) commitFromLeader(state, message.commitIndex)
  if (message.syncedIndex !== undefined) {
    state.announcedIndex = Math.max(state.announcedIndex, message.syncedIndex)
    commitIfAnnounced(state)
  }
  if (message.isNews) return
  state.outbox.send({
    kind: 'heartbeatResponse',
    from: state.peerId,
    to: message.from,
    term: state.term,
    position: message.position,
    space: state.space,
  })
}

/** Accepts a snapshot offer only if the log cannot continue without it, and only one at a time. */
export function receiveSnapshotOffer(state: CoreState, message: InstallSnapshot): void {
  const { meta } = message
  if (state.installing !== null) return
  if (state.log.matchTerm(meta.index, meta.term)) commitFromLeader(state, meta.index)
  if (meta.index <= state.log.commitIndex) acknowledge(state, message.from, state.log.commitIndex)
  else {
    state.installing = { meta, from: message.from }
    state.log.freeze()
  }
}

/** Tells the leader of an older term about the current term. With PreVote it would not find out otherwise. */
export function deposeStaleLeader(state: CoreState, leader: PeerId): void {
  state.outbox.sendWhenDurable({
    kind: 'appendResponse',
    from: state.peerId,
    to: leader,
    term: state.term,
    index: 0,
    reject: true,
    hintIndex: 0,
    hintTerm: 0,
    space: state.space,
  })
}

/** A node votes once per term, and for no new candidate once the term's leader is known. */
function canVoteFor(state: CoreState, candidate: PeerId): boolean {
  return state.votedFor === candidate || (state.votedFor === NO_PEER && state.leader === NO_PEER)
}

/** Raft 5.2, 5.4.1. Every node that is asked votes, even a learner, which may have been promoted without knowing. */
export function answerVote(state: CoreState, message: RequestVote): void {
  const reject =
    !canVoteFor(state, message.from) || !state.log.isUpToDate(message.lastIndex, message.lastTerm)
  if (!reject) {
    state.votedFor = message.from
    waitForElection(state)
  }
  state.outbox.sendWhenDurable({
    kind: 'voteResponse',
    from: state.peerId,
    to: message.from,
    term: state.term,
    reject,
  })
}

/**
 * Yields to another node's campaign. Otherwise nodes that lose their leader together would keep splitting the vote when
 * the message delay exceeds the difference between their random timeouts. A node that is not campaigning gives the
 * other an election timeout to win; of two pre-candidates, the one with the lower id gives up.
 */
function yieldToCandidate(state: CoreState, other: PeerId): void {
  if (state.role === 'preCandidate' && other > state.peerId) becomeFollower(state, state.term, NO_PEER)
  else if (state.role === 'follower' && state.leader === NO_PEER) waitForElection(state)
}

/**
 * Answers a PreVote request (Raft thesis 9.6). A rejection carries this node's term, so that a lagging candidate
 * catches up. A request from an older term is rejected rather than ignored, or both sides could wait for each other.
 */
export function answerPreVote(state: CoreState, message: RequestPreVote): void {
  const mayVote =
    message.term > state.term || (message.term === state.term && canVoteFor(state, message.from))
  const reject = !mayVote || !state.log.isUpToDate(message.lastIndex, message.lastTerm)
  if (!reject) yieldToCandidate(state, message.from)
  state.outbox.sendWhenDurable({
    kind: 'preVoteResponse',
    from: state.peerId,
    to: message.from,
    term: reject ? state.term : message.term,
    reject,
  })
}

/** Role transitions: the steps common to every role change, and becoming a follower, which any role can do. */
import { assert } from '../lib/assert.ts'
import type { PeerId } from '../protocol/members.ts'
import type { CoreState } from './state.ts'
import { NO_PEER, type Role, type Term } from './types.ts'

/** The delay before a campaign after a lost or split election, or after a hint that the leader died. */
const SHORT_DELAY_TICKS = 2

/** Enters `role` in `term`; forgets everything that belonged to the old role. */
export function enterRole(state: CoreState, role: Role, term: Term): void {
  assert(term >= state.term, () => `Term would decrease from ${state.term} to ${term}`)
  if (term !== state.term) {
    state.term = term
    state.votedFor = NO_PEER
  }
  if (state.role === 'leader') {
    state.reads.drop()
    state.uncommitted.reset()
    state.tracker.reset(state.log.lastIndex)
  }
  state.role = role
  state.leader = role === 'leader' ? state.peerId : NO_PEER
  state.votes.clear()
  state.heartbeatElapsed = 0
  state.quorumGraceTicks = 0
  state.hasMissedQuorum = false
  waitForElection(state)
  state.transferTarget = NO_PEER
  state.transferElapsed = 0
  state.termCommitted = false
  state.sendDue = false
  state.heldBack = false
  state.announcedIndex = 0
  state.campaignWhenApplied = false
}

/** Follows `leader` (NO_PEER: not known yet) in `term`. */
export function becomeFollower(state: CoreState, term: Term, leader: PeerId): void {
  enterRole(state, 'follower', term)
  state.leader = leader
  traceRole(state)
}

/** The next campaign begins after a short random delay unless a leader is heard before. */
export function campaignShortly(state: CoreState): void {
  state.electionElapsed = 0
  state.electionTimeout = SHORT_DELAY_TICKS + state.random.below(3 * SHORT_DELAY_TICKS)
}

/** Restarts the election timer, as when another node campaigns. This node campaigns only if that fails. */
export function waitForElection(state: CoreState): void {
  state.electionElapsed = 0
  state.electionTimeout = state.randomTicks(state.electionTicks)
}

export function traceRole(state: CoreState): void {
  state.trace?.({ kind: 'role', role: state.role, term: state.term, leader: state.leader })
}

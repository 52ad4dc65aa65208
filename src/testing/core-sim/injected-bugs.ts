/**
 * Injected Raft bugs, which prove that the simulation would find them. They patch prototypes of the core or of the
 * simulated host; the product has no switch for any of them. `injectBug` returns a function that removes the bug.
 */

import type { PeerId } from '../../protocol/members.ts'
import { allPeers } from '../../raft/membership.ts'
import { Outbox } from '../../raft/outbox.ts'
import { Persistence } from '../../raft/persistence.ts'
import { majorityIndex, majorityVote } from '../../raft/quorum.ts'
import { RaftLog } from '../../raft/raft-log.ts'
import { ReadIndexRounds } from '../../raft/read-index.ts'
import { CoreState } from '../../raft/state.ts'
import { ProgressTracker } from '../../raft/tracker.ts'
import type { ConfState } from '../../raft/types.ts'
import { intercept, patch, patchGetter, undoAll } from '../patch.ts'
import { RaftSimDisk } from './disk.ts'
import type { RaftSimParams } from './params.ts'

type PairRule = (conf: ConfState, peer: PeerId) => boolean

const isLearnerOfThree: PairRule = (conf, peer) => conf.voters.length === 3 && conf.learners.includes(peer)
const isOneOfFive: PairRule = ({ voters }, peer) => voters.length === 5 && voters.includes(peer)
const isOneOfThree: PairRule = ({ voters }, peer) => voters.length === 3 && voters.includes(peer)

/** Lets the peers that `isQuorum` accepts use one of the two shortcuts of R22. */
function wrongPair(shortcut: 'commit' | 'read', isQuorum: PairRule): () => void {
  let isReading = false
  return undoAll(
    intercept(CoreState.prototype, 'isConfirmedBy', ({ original }, peer, term) => {
      isReading = true
      const isConfirmed = original(peer, term)
      isReading = false
      return isConfirmed
    }),
    intercept(ProgressTracker.prototype, 'isQuorumWith', ({ self, original }, peer) => {
      const isOther = self.others.some((other) => other.peer === peer)
      const hasBug = isReading === (shortcut === 'read')
      return original(peer) || (hasBug && isOther && isQuorum(self.conf, peer))
    }),
  )
}

const BUGS = {
  /** The vote is not written (Raft 5.2). */
  voteNotPersisted: () =>
    intercept(RaftSimDisk.prototype, 'append', ({ original }, write) => {
      const { hardState } = write
      original(hardState === null ? write : { ...write, hardState: { ...hardState, votedFor: 0 } })
    }),
  /** Acknowledgements and votes do not wait for the disk. */
  acknowledgedBeforeSync: () =>
    intercept(Outbox.prototype, 'sendWhenDurable', ({ self, original }, message) => {
      if (message.from === message.to) original(message)
      else self.send(message)
    }),
  /** A late answer to an earlier round confirms the current one (etcd's stale reads of 2020-2026). */
  lateAckConfirmsRead: () =>
    intercept(ReadIndexRounds.prototype, 'acknowledge', ({ self, original }, peer) =>
      original(peer, self.position),
    ),
  /** Reads are confirmed without a quorum. */
  readWithoutQuorum: () => patch(ReadIndexRounds.prototype, 'hasAcknowledged', () => () => true),
  /** A new leader serves reads before its first commit. */
  readBeforeFirstCommit: () =>
    patchGetter(CoreState.prototype, 'canStartReads', (self) => self.role === 'leader'),
  /** Entries of earlier terms are committed by counting (Raft figure 8). */
  oldTermByCounting: () =>
    intercept(RaftLog.prototype, 'commitInTerm', ({ self }, index) => {
      if (index <= self.commitIndex || index > self.lastIndex) return false
      self.commitTo(index)
      return true
    }),
  /** In a joint configuration the new majority alone decides. */
  singleMajorityInJoint: () =>
    undoAll(
      intercept(ProgressTracker.prototype, 'tally', ({ self }, voteOf) =>
        majorityVote(self.conf.voters, voteOf),
      ),
      intercept(ProgressTracker.prototype, 'committedIndex', ({ self }) =>
        majorityIndex(self.conf.voters, (peer) => self.get(peer)?.match ?? 0),
      ),
    ),
  /** Committed entries are applied before they are durable on this node. */
  appliedBeyondDisk: () => intercept(RaftLog.prototype, 'applicable', ({ self }) => self.commitIndex),
  /** An append is accepted without checking prevTerm. */
  prevTermIgnored: () =>
    intercept(RaftLog.prototype, 'appendAfter', ({ self, original }, prevIndex, _term, entries) =>
      original(prevIndex, self.term(prevIndex) ?? 0, entries),
    ),
  /** An append that matches the log but ends earlier truncates the entries after it. */
  shorterAppendTruncates: () =>
    intercept(RaftLog.prototype, 'appendAfter', ({ self, original }, prevIndex, prevTerm, entries) => {
      const last = original(prevIndex, prevTerm, entries)
      if (last === null || last >= self.lastIndex || last <= self.commitIndex) return last
      const found = entries.at(-1) ?? self.entries(last, 1)[0]
      const before = self.term(last - 1)
      if (typeof found !== 'object' || before === null) return last
      // Append the entry again, as if it conflicted with itself.
      const undo = patch(RaftLog.prototype, 'matchTerm', () => (index) => index < last)
      original(last - 1, before, [found])
      undo()
      return last
    }),
  /** Learners count towards the majority that commits. */
  learnersCommit: () =>
    intercept(ProgressTracker.prototype, 'committedIndex', ({ self }) => {
      const { voters, votersOutgoing } = self.conf
      const matches = allPeers(self.conf).map((peer) => self.get(peer)?.match ?? 0)
      matches.sort((a, b) => b - a)
      const reachedBy = (half: readonly PeerId[]): number =>
        half.length === 0 ? Infinity : (matches[half.length >>> 1] as number)
      return Math.min(reachedBy(voters), reachedBy(votersOutgoing))
    }),
  /** A peer that acknowledged one ReadIndex round also counts in later rounds. */
  readAcksKept: () => {
    const kept = new WeakMap<ReadIndexRounds, Set<PeerId>>()
    return undoAll(
      intercept(ReadIndexRounds.prototype, 'acknowledge', ({ self, original }, peer, position) => {
        const isNews = original(peer, position)
        if (isNews) kept.set(self, (kept.get(self) ?? new Set()).add(peer))
        return isNews
      }),
      intercept(
        ReadIndexRounds.prototype,
        'hasAcknowledged',
        ({ self }, peer) => kept.get(self)?.has(peer) === true,
      ),
      intercept(ReadIndexRounds.prototype, 'drop', ({ self, original }) => {
        kept.delete(self)
        original()
      }),
    )
  },
  /** The acknowledgement of an overwritten write makes its successor count as durable (the ABA case). */
  staleWriteAttests: () => patch(Persistence.prototype, 'truncated', () => () => undefined),
  /** A snapshot loses the joint half of its configuration. */
  snapshotForgetsJoint: () =>
    intercept(RaftLog.prototype, 'snapshot', ({ original }) => {
      const meta = original()
      if (meta === null) return null
      const confState = { ...meta.confState, votersOutgoing: [], learnersNext: [], autoLeave: false }
      return { ...meta, confState }
    }),
  /** The commit index is never written, so a restart may go back to an older configuration. */
  commitNotPersisted: () =>
    intercept(RaftSimDisk.prototype, 'append', ({ self, original }, write) => {
      const hardState = write.hardState && { ...write.hardState, commitIndex: self.hardState.commitIndex }
      original({ ...write, hardState })
    }),
  /** Anyone campaigns: learners, nodes that install a snapshot, nodes that were removed. */
  anyoneCampaigns: () => patchGetter(CoreState.prototype, 'canCampaign', () => true),
  /** A candidate becomes leader on the votes of others before its own vote is durable. */
  leadsBeforeOwnVote: () => patchGetter(CoreState.prototype, 'ownVoteDurable', () => true),
  /** Entries after a pending configuration are sent before they are durable on the leader. */
  unsafeWhileConfWaits: () => patchGetter(RaftLog.prototype, 'sendableTo', (self) => self.lastIndex),
  /** A node campaigns with an outdated configuration. */
  outdatedConfCampaigns: () => patchGetter(RaftLog.prototype, 'hasUnappliedConfig', () => false),
  /** Proposals follow a configuration entry that is not applied yet. */
  proposalsBehindConf: () => patchGetter(RaftLog.prototype, 'hasPendingConfig', () => false),
  /** R22: a learner and the leader count as a quorum. */
  learnerCommitsEarly: () => wrongPair('commit', isLearnerOfThree),
  learnerConfirmsRead: () => wrongPair('read', isLearnerOfThree),
  /** R22: two of five voters count as a quorum. */
  twoOfFiveCommit: () => wrongPair('commit', isOneOfFive),
  twoOfFiveConfirmRead: () => wrongPair('read', isOneOfFive),
  /** R22: two of the three new voters count as a quorum of a joint configuration. */
  jointCommitsEarly: () => wrongPair('commit', isOneOfThree),
  jointConfirmsRead: () => wrongPair('read', isOneOfThree),
  /** R22: a leader announces entries while a configuration is pending. */
  pendingConfAnnounced: () =>
    patchGetter(CoreState.prototype, 'announceableIndex', (self) => self.log.stableIndex),
  /** R22: a leader announces entries before its own sync. */
  announcedBeforeSync: () =>
    patchGetter(CoreState.prototype, 'announceableIndex', ({ log }) =>
      log.hasPendingConfig ? 0 : log.lastIndex,
    ),
  /** R22: an announcement commits a follower's entries of an older term. */
  oldTermCommitsEarly: () =>
    intercept(CoreState.prototype, 'commitAnnounced', ({ self }) => {
      self.log.commitTo(Math.min(self.announcedIndex, self.log.stableIndex))
      return false
    }),
  /** R22: a read gets the leader's commit index, although a follower may know a higher one. */
  readUsesCommitIndex: () => patchGetter(CoreState.prototype, 'readIndex', (self) => self.log.commitIndex),
  /** R22: a request confirms its reads whatever its term. */
  requestTermIgnored: () =>
    intercept(CoreState.prototype, 'isConfirmedBy', ({ self, original }, peer) => original(peer, self.term)),
  /** R22: a follower's request also confirms the reads of other nodes that wait for a round. */
  requestConfirmsOthers: () =>
    intercept(CoreState.prototype, 'isConfirmedBy', ({ self, original }, peer, term) => {
      const isConfirmed = original(peer, term)
      while (isConfirmed && self.reads.inFlight) self.reads.confirm()
      return isConfirmed
    }),
} satisfies Record<string, () => () => void>

export type RaftBug = keyof typeof BUGS

/**
 * Bugs that need a chain of rare events. One seed in thousands shows them, so only long runs find them. The scenario
 * tests of raft/ (core.elections.test.ts, core.membership.test.ts) cover the rules that they break.
 */
const RARE: readonly RaftBug[] = [
  'leadsBeforeOwnVote',
  'unsafeWhileConfWaits',
  'outdatedConfCampaigns',
  'proposalsBehindConf',
]

/** Bugs that a few hundred seeds find. */
export const raftBugs = (Object.keys(BUGS) as RaftBug[]).filter((name) => !RARE.includes(name))

const CHANGING_MEMBERS = {
  voters: 3,
  spares: 4,
  membershipMs: 30,
  announcements: 1,
  strandMs: 200,
  crashMs: 0,
  loss: 0,
}

/** Learners and joint configurations are short-lived in most seeds, so the search for their bugs is directed. */
export const paramsOfBugs: Partial<Record<RaftBug, Partial<RaftSimParams>>> = {
  learnerConfirmsRead: CHANGING_MEMBERS,
  jointCommitsEarly: CHANGING_MEMBERS,
  jointConfirmsRead: CHANGING_MEMBERS,
}

export function isRaftBug(name: string): name is RaftBug {
  return name in BUGS
}

/** Injects the bug into the whole process. Returns a function that removes it. */
export function injectBug(name: RaftBug): () => void {
  return BUGS[name]()
}

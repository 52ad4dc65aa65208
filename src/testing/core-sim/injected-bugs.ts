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
import { patch, patchGetter } from '../patch.ts'
import { RaftSimDisk } from './disk.ts'

const BUGS = {
  /** The vote is not written (Raft 5.2). */
  voteNotPersisted: () =>
    patch(
      RaftSimDisk.prototype,
      'append',
      (append) =>
        function (this: RaftSimDisk, write) {
          const { hardState } = write
          append.call(
            this,
            hardState === null ? write : { ...write, hardState: { ...hardState, votedFor: 0 } },
          )
        },
    ),
  /** Acknowledgements and votes do not wait for the disk. */
  acknowledgedBeforeSync: () =>
    patch(
      Outbox.prototype,
      'sendWhenDurable',
      (wait) =>
        function (this: Outbox, message) {
          if (message.from === message.to) wait.call(this, message)
          else this.send(message)
        },
    ),
  /** A late answer to an earlier round confirms the current one (etcd's stale reads of 2020-2026). */
  lateAckConfirmsRead: () =>
    patch(
      ReadIndexRounds.prototype,
      'acknowledge',
      (acknowledge) =>
        function (this: ReadIndexRounds, peer) {
          return acknowledge.call(this, peer, this.position)
        },
    ),
  /** Reads are confirmed without a quorum. */
  readWithoutQuorum: () => patch(ReadIndexRounds.prototype, 'hasAcknowledged', () => () => true),
  /** A new leader serves reads before its first commit. */
  readBeforeFirstCommit: () =>
    patchGetter(
      CoreState.prototype,
      'canStartReads',
      () =>
        function (this: CoreState) {
          return this.role === 'leader'
        },
    ),
  /** Entries of earlier terms are committed by counting (Raft figure 8). */
  oldTermByCounting: () =>
    patch(
      RaftLog.prototype,
      'commitInTerm',
      () =>
        function (this: RaftLog, index) {
          if (index <= this.commitIndex || index > this.lastIndex) return false
          this.commitTo(index)
          return true
        },
    ),
  /** In a joint configuration the new majority alone decides. */
  singleMajorityInJoint: () => {
    const tally = patch(
      ProgressTracker.prototype,
      'tally',
      () =>
        function (this: ProgressTracker, voteOf) {
          return majorityVote(this.conf.voters, voteOf)
        },
    )
    const commit = patch(
      ProgressTracker.prototype,
      'committedIndex',
      () =>
        function (this: ProgressTracker) {
          return majorityIndex(this.conf.voters, (peer) => this.get(peer)?.match ?? 0)
        },
    )
    return () => {
      tally()
      commit()
    }
  },
  /** Committed entries are applied before they are durable on this node. */
  appliedBeyondDisk: () =>
    patch(
      RaftLog.prototype,
      'applicable',
      () =>
        function (this: RaftLog) {
          return this.commitIndex
        },
    ),
  /** An append is accepted without checking prevTerm. */
  prevTermIgnored: () =>
    patch(
      RaftLog.prototype,
      'appendAfter',
      (append) =>
        function (this: RaftLog, prevIndex, _term, entries) {
          return append.call(this, prevIndex, this.term(prevIndex) ?? 0, entries)
        },
    ),
  /** An append that matches the log but ends earlier truncates the entries after it. */
  shorterAppendTruncates: () =>
    patch(
      RaftLog.prototype,
      'appendAfter',
      (append) =>
        function (this: RaftLog, prevIndex, prevTerm, entries) {
          const last = append.call(this, prevIndex, prevTerm, entries)
          if (last === null || last >= this.lastIndex || last <= this.commitIndex) return last
          const found = entries.at(-1) ?? this.entries(last, 1)[0]
          const before = this.term(last - 1)
          if (typeof found !== 'object' || before === null) return last
          // Append the entry again, as if it conflicted with itself.
          const undo = patch(RaftLog.prototype, 'matchTerm', () => (index) => index < last)
          append.call(this, last - 1, before, [found])
          undo()
          return last
        },
    ),
  /** Learners count towards the majority that commits. */
  learnersCommit: () =>
    patch(
      ProgressTracker.prototype,
      'committedIndex',
      () =>
        function (this: ProgressTracker) {
          const { voters, votersOutgoing } = this.conf
          const matches = allPeers(this.conf).map((peer) => this.get(peer)?.match ?? 0)
          matches.sort((a, b) => b - a)
          const reachedBy = (half: readonly PeerId[]): number =>
            half.length === 0 ? Infinity : (matches[half.length >>> 1] as number)
          return Math.min(reachedBy(voters), reachedBy(votersOutgoing))
        },
    ),
  /** A peer that acknowledged one ReadIndex round also counts in later rounds. */
  readAcksKept: () => {
    const kept = new WeakMap<ReadIndexRounds, Set<PeerId>>()
    const undos = [
      patch(
        ReadIndexRounds.prototype,
        'acknowledge',
        (acknowledge) =>
          function (this: ReadIndexRounds, peer, position) {
            const isNews = acknowledge.call(this, peer, position)
            if (isNews) kept.set(this, (kept.get(this) ?? new Set()).add(peer))
            return isNews
          },
      ),
      patch(
        ReadIndexRounds.prototype,
        'hasAcknowledged',
        () =>
          function (this: ReadIndexRounds, peer) {
            return kept.get(this)?.has(peer) === true
          },
      ),
      patch(
        ReadIndexRounds.prototype,
        'drop',
        (drop) =>
          function (this: ReadIndexRounds) {
            kept.delete(this)
            drop.call(this)
          },
      ),
    ]
    return () => {
      for (const undo of undos) undo()
    }
  },
  /** The acknowledgement of an overwritten write makes its successor count as durable (the ABA case). */
  staleWriteAttests: () => patch(Persistence.prototype, 'truncated', () => () => undefined),
  /** A snapshot loses the joint half of its configuration. */
  snapshotForgetsJoint: () =>
    patch(
      RaftLog.prototype,
      'snapshot',
      (snapshot) =>
        function (this: RaftLog) {
          const meta = snapshot.call(this)
          if (meta === null) return null
          const confState = { ...meta.confState, votersOutgoing: [], learnersNext: [], autoLeave: false }
          return { ...meta, confState }
        },
    ),
  /** The commit index is never written, so a restart may go back to an older configuration. */
  commitNotPersisted: () =>
    patch(
      RaftSimDisk.prototype,
      'append',
      (append) =>
        function (this: RaftSimDisk, write) {
          const hardState = write.hardState && { ...write.hardState, commitIndex: this.hardState.commitIndex }
          append.call(this, { ...write, hardState })
        },
    ),
  /** Anyone campaigns: learners, nodes that install a snapshot, nodes that were removed. */
  anyoneCampaigns: () => patchGetter(CoreState.prototype, 'canCampaign', () => () => true),
  /** A candidate becomes leader on the votes of others before its own vote is durable. */
  leadsBeforeOwnVote: () => patchGetter(CoreState.prototype, 'ownVoteDurable', () => () => true),
  /** Entries after a pending configuration are sent before they are durable on the leader. */
  unsafeWhileConfWaits: () =>
    patchGetter(
      RaftLog.prototype,
      'sendableTo',
      () =>
        function (this: RaftLog) {
          return this.lastIndex
        },
    ),
  /** A node campaigns with an outdated configuration. */
  outdatedConfCampaigns: () => patchGetter(RaftLog.prototype, 'hasUnappliedConfig', () => () => false),
  /** Proposals follow a configuration entry that is not applied yet. */
  proposalsBehindConf: () => patchGetter(RaftLog.prototype, 'hasPendingConfig', () => () => false),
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

export function isRaftBug(name: string): name is RaftBug {
  return name in BUGS
}

/** Injects the bug into the whole process. Returns a function that removes it. */
export function injectBug(name: RaftBug): () => void {
  return BUGS[name]()
}

/**
 * Quorum checker: tracks which disks hold which entries and which nodes can reach each other. It checks that a
 * committed entry is durable on a majority of the voters, in both halves of a joint configuration; that no follower
 * drops an entry that its leader has; that no voter is deleted; and that nothing is decided while every node is cut off
 * from a majority.
 */

import { must } from '../../lib/assert.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { ConfState, Index, Term } from '../../raft/types.ts'
import type { Replica } from '../../replica/replica.ts'
import type { LogTime } from '../../replica/time/log-time.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import type { SimNetwork } from '../sim/network.ts'
import type { SimProcess } from '../sim/process.ts'
import { check } from './violation.ts'

/** The log of one process. It is kept after the process ends, because the disk still holds what was durable. */
interface ReplicaView {
  readonly name: string
  readonly process: SimProcess
  readonly time: LogTime
  /** When it first knew log time; Infinity until then. */
  timedMs: number
  readonly core: RaftCore
  readonly log: LogGroup
  commitIndex: Index
  stableIndex: Index
  /** The term of the entry at `stableIndex`. */
  stableTerm: Term
  conf: ConfState
  /** The term that it led after the previous event; otherwise 0. */
  ledTerm: Term
  /** Its node has deleted it, so `log` is empty or belongs to a later replica. */
  isDeleted: boolean
}

/** Gets each change of a group's configuration, when the first replica applies it. */
export type VotersListener = (before: ConfState['voters'], after: ConfState['voters']) => void

export class QuorumChecker {
  /** By peer id. A wiped machine becomes a new peer, and its earlier acknowledgements still count. */
  readonly #copies = new Map<number, ReplicaView>()
  readonly #leaders = new Map<Term, ReplicaView>()
  readonly #network: SimNetwork
  readonly #onVoters: VotersListener
  /** The highest index that any replica has applied, and the configuration there. */
  #newest: { readonly index: Index; readonly conf: ConfState } | null = null

  constructor(network: SimNetwork, onVoters: VotersListener = () => {}) {
    this.#onVoters = onVoters
    this.#network = network
  }

  /** Call after every event, for every participating node. */
  observe(process: SimProcess, { core, time, applier }: Replica, log: LogGroup): void {
    let copy = this.#copies.get(core.peerId)
    if (copy?.core !== core) {
      const { commitIndex, confState } = core
      const { name } = process
      // M25: a replica whose deletion was not yet durable returns with its log.
      const isRevived = copy?.isDeleted === true && copy.stableIndex > 0 && core.lastIndex === 0
      check(!isRevived, () => `${name} revived the deleted replica ${core.peerId} without its log`)
      copy = {
        name,
        process,
        time,
        timedMs: Infinity,
        core,
        log,
        commitIndex,
        stableIndex: 0,
        stableTerm: 0,
        conf: confState,
        ledTerm: 0,
        isDeleted: false,
      }
      this.#copies.set(core.peerId, copy)
    }
    if (copy.timedMs === Infinity && time.skewMs() !== null) copy.timedMs = process.world.nowMs
    const { stableIndex } = core
    if (stableIndex < copy.stableIndex) this.#checkTruncation(copy, stableIndex)
    if (stableIndex !== copy.stableIndex) {
      copy.stableIndex = stableIndex
      copy.stableTerm = log.term(stableIndex) ?? 0
    }
    if (core.role === 'leader') this.#checkCommit(copy)
    else if (core.commitIndex !== copy.commitIndex) this.#checkEarlyCommit(copy)
    copy.commitIndex = core.commitIndex
    copy.conf = core.confState
    copy.ledTerm = core.role === 'leader' ? core.term : 0
    if (applier.index <= (this.#newest?.index ?? -1)) return
    if (this.#newest !== null && this.#newest.conf !== copy.conf)
      this.#onVoters(this.#newest.conf.voters, copy.conf.voters)
    this.#newest = { index: applier.index, conf: copy.conf }
  }

  /** M25: a node deletes a replica only after the shard has stopped counting its vote. */
  noteDeleted(peer: number): void {
    const copy = must(this.#copies.get(peer), 'deleted replica')
    const { voters, votersOutgoing } = must(this.#newest, 'configuration').conf
    check(![...voters, ...votersOutgoing].includes(peer), () => `${copy.name} deleted the voter ${peer}`)
    copy.isDeleted = true
  }

  #checkCommit(copy: ReplicaView): void {
    const { core, log } = copy
    this.#leaders.set(core.term, copy)
    const index = core.commitIndex
    if (index === copy.commitIndex || log.term(index) !== core.term) return
    // The configuration may have changed in the same event, after the commit.
    const isEnough = [core.confState, copy.conf].some((conf) => this.#isOnQuorum(conf, index, core.term))
    check(isEnough, () => `${copy.name} committed entry ${index}: ${this.#describe(core.confState, index)}`)
  }

  /** R22: a follower may know of a commit before its leader, under the leader's configuration. */
  #checkEarlyCommit({ name, core, log, ledTerm }: ReplicaView): void {
    const index = core.commitIndex
    // A snapshot from another follower may be of a term that this node has not heard of yet.
    const term = Math.max(core.term, log.term(index) ?? 0)
    const leader = this.#leaders.get(term)?.core
    if (leader === undefined || index <= leader.commitIndex || leader.term !== term) return
    // A leader can commit an entry of its own term, and learn of the next term in the same event.
    const isOwnEntry = ledTerm !== 0 && log.term(index) === ledTerm
    check(
      this.#isOnQuorum(leader.confState, index, isOwnEntry ? ledTerm : term),
      () => `${name} committed entry ${index} before its leader: ${this.#describe(leader.confState, index)}`,
    )
  }

  #isOnQuorum({ voters, votersOutgoing }: ConfState, index: Index, term: Term): boolean {
    return [voters, votersOutgoing].every((half) => {
      const holders = half.filter((peer) => this.#holds(peer, index, term))
      return half.length === 0 || holders.length > half.length / 2
    })
  }

  #holds(peer: number, index: Index, term: Term): boolean {
    const copy = this.#copies.get(peer)
    if (copy === undefined || copy.stableIndex < index) return false
    // A paused leader may still receive the acknowledgements of a replica that has since been deleted.
    if (copy.isDeleted) return copy.stableTerm >= term
    return index < copy.log.firstIndex() || copy.log.term(index) === term
  }

  /** False if no node can have completed a round trip with a majority since `sinceMs`. */
  couldDecide(sinceMs: number): boolean {
    const copies = [...this.#copies.values()]
    return copies.some(
      (leader) =>
        leader.process.silentSinceMs > sinceMs &&
        copies.some(({ conf }) => this.#reachesMajority(leader, conf, sinceMs)),
    )
  }

  /** Whether every majority holds a process that has known log time since `sinceMs` (R12). */
  isTimeCarried(sinceMs: number): boolean {
    const knows = (peer: number): boolean => {
      const copy = this.#copies.get(peer)
      return copy?.process.alive === true && copy.timedMs <= sinceMs
    }
    return [...this.#copies.values()].every(({ conf: { voters, votersOutgoing } }) =>
      [voters, votersOutgoing].every((half) => half.filter(knows).length >= half.length / 2),
    )
  }

  #reachesMajority(leader: ReplicaView, { voters, votersOutgoing }: ConfState, sinceMs: number): boolean {
    return [voters, votersOutgoing].every((half) => {
      const heard = half.filter((peer) => this.#canReach(leader, this.#copies.get(peer), sinceMs))
      return half.length === 0 || heard.length > half.length / 2
    })
  }

  #canReach(leader: ReplicaView, other: ReplicaView | undefined, sinceMs: number): boolean {
    if (other === undefined || other.process.silentSinceMs <= sinceMs) return false
    if (other === leader) return true
    const isOpen = (from: ReplicaView, to: ReplicaView): boolean =>
      this.#network.blockedSinceMs(from.name, to.name) > sinceMs
    return isOpen(leader, other) && isOpen(other, leader)
  }

  #describe({ voters, votersOutgoing }: ConfState, index: Index): string {
    const durable = [...this.#copies].map(
      ([peer, { name, stableIndex }]) => `${peer} (${name}) to ${stableIndex}`,
    )
    return `voters ${voters} and ${votersOutgoing}, ${index} is durable on ${durable.join(', ')}`
  }

  /** Raft 5.3: only what conflicts with the leader's log is removed. */
  #checkTruncation(copy: ReplicaView, to: Index): void {
    const { name, core, stableIndex, stableTerm } = copy
    const leader = this.#leaders.get(core.term)
    if (leader === undefined || leader === copy || leader.isDeleted) return
    const isShared = stableIndex >= leader.log.firstIndex() && leader.log.term(stableIndex) === stableTerm
    check(
      !isShared,
      () => `${name} dropped entries ${to + 1} to ${stableIndex}, which its leader ${leader.name} has`,
    )
  }
}

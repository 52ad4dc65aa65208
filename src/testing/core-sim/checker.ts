/**
 * Invariant checker of the Raft simulation. It sees every node's log, disk and messages, and after every step asserts
 * what no node can check alone. A broken invariant throws RaftViolation.
 */
import { EntryKind } from '../../protocol/entry.ts'
import { allPeers, EMPTY_CONF } from '../../raft/membership.ts'
import type { Message } from '../../raft/messages.ts'
import type { ConfState, Ready } from '../../raft/types.ts'
import type { RaftSimNode } from './node.ts'

export class RaftViolation extends Error {
  override readonly name = 'Violation'
}

function check(condition: boolean, invariant: string, detail: () => string): asserts condition {
  if (!condition) throw new RaftViolation(`${invariant}: ${detail()}`)
}

const TERMS = 65_536

/** What the checker remembers of one node between steps, crashes included. */
interface NodeHistory {
  term: number
  commitIndex: number
  appliedIndex: number
  leading: boolean
  /** The node became leader and its log has not been checked yet. */
  newLeader: boolean
}

export class RaftChecker {
  readonly #nodes = new Map<number, RaftSimNode>()
  readonly #seen = new Map<number, NodeHistory>()
  readonly #leaderOfTerm = new Map<number, number>()
  readonly #appenderOfTerm = new Map<number, number>()
  /** (node, term) -> candidate. */
  readonly #votes = new Map<number, number>()
  /** (index, term) -> chain. */
  readonly #chains = new Map<number, number>()
  /** The chain of every committed index; index 0 is the empty log. */
  readonly #committed: number[] = [0]
  /** The term of the leader that committed it. */
  readonly #committedIn: number[] = [0]
  /** The configuration in force after applying an index, as text. */
  readonly #confs = new Map<number, string>()
  /** The last one that any node has applied. A lagging follower may commit an entry of it without knowing it. */
  #newestConf = { index: 0, conf: EMPTY_CONF }
  /** Reads in flight: (node, position) -> the commit index known anywhere when it was asked for. */
  readonly #reads = new Map<string, number>()
  leaders = 0
  reads = 0
  directReads = 0
  earlyCommits = 0

  /** The highest index committed on any node. */
  get maxCommitted(): number {
    return this.#committed.length - 1
  }

  add(node: RaftSimNode): void {
    this.#nodes.set(node.id, node)
    this.#seen.set(node.id, { term: 0, commitIndex: 0, appliedIndex: 0, leading: false, newLeader: false })
  }

  #of(node: RaftSimNode): NodeHistory {
    return this.#seen.get(node.id) as NodeHistory
  }

  /** Records the bootstrap: index 1 is committed. */
  bootstrapped(chain: number): void {
    this.#committed.push(chain)
    this.#committedIn.push(1)
  }

  /** Checks that a node that starts or restarts has kept its durable state. */
  started(node: RaftSimNode): void {
    const seen = this.#of(node)
    const { hardState, manifest, durable } = node.disk
    const core = node.running
    check(core.term === hardState.term, 'term survives a restart', () => `${core.term}, ${hardState.term}`)
    check(core.commitIndex >= manifest.index, 'commit index covers the manifest', () => `node ${node.id}`)
    seen.term = core.term
    seen.commitIndex = core.commitIndex
    seen.appliedIndex = manifest.index
    seen.leading = false
    seen.newLeader = false
    check(manifest.index >= durable.base.index, 'snapshot index <= applied', () => `node ${node.id}`)
    this.#configurations(node, core.commitIndex)
  }

  /** After every call into a core. */
  observe(node: RaftSimNode): void {
    const seen = this.#of(node)
    const core = node.running
    check(core.term >= seen.term, 'terms never fall', () => `node ${node.id}: ${seen.term} to ${core.term}`)
    seen.term = core.term
    if (core.role === 'leader') this.#leader(node, seen)
    else seen.leading = false
    check(core.commitIndex >= seen.commitIndex, 'commit index never falls', () => `node ${node.id}`)
    if (core.role === 'leader') {
      if (core.commitIndex > seen.commitIndex) this.#checkCountedCommit(node, seen, core.confState)
    } else if (core.commitIndex > this.maxCommitted) {
      this.earlyCommits++
      this.#checkCountedCommit(node, seen, this.#newestConf.conf)
    }
  }

  #leader(node: RaftSimNode, seen: NodeHistory): void {
    if (seen.leading) return
    seen.leading = true
    seen.newLeader = true
    this.leaders++
    const { term, confState } = node.running
    const before = this.#leaderOfTerm.get(term) ?? node.id
    check(before === node.id, 'one leader per term', () => `${before} and ${node.id} in term ${term}`)
    this.#leaderOfTerm.set(term, node.id)
    this.#vote(node.id, term, node.id)
    const voters = [...confState.voters, ...confState.votersOutgoing]
    check(voters.includes(node.id), 'learners never lead', () => `node ${node.id}`)
  }

  #vote(voter: number, term: number, candidate: number): void {
    const key = voter * TERMS + term
    const before = this.#votes.get(key) ?? candidate
    check(
      before === candidate,
      'one vote per term',
      () => `${voter}: ${before}, ${candidate} in term ${term}`,
    )
    this.#votes.set(key, candidate)
  }

  /** Checks a commit index that a leader found by counting replicas, or a follower by an announcement (R22). */
  #checkCountedCommit(node: RaftSimNode, seen: NodeHistory, confState: ConfState): void {
    const { commitIndex, term } = node.running
    seen.commitIndex = commitIndex
    const { visible } = node.disk
    check(visible.term(commitIndex) === term, 'commits by counting its own term', () => `${commitIndex}`)
    const chain = visible.chain(commitIndex)
    for (const voters of [confState.voters, confState.votersOutgoing]) {
      const holders = voters.filter((peer) => this.#holds(peer, commitIndex, chain)).length
      const enough = voters.length === 0 || holders > voters.length / 2
      check(
        enough,
        'committed entries are durable on a quorum',
        () => `${commitIndex} on ${holders} of ${voters}`,
      )
    }
    this.#commit(node, commitIndex)
    for (const other of this.#nodes.values()) {
      if (other.core?.role === 'leader' && other.core.term > term)
        this.#checkLeaderCompleteness(other, commitIndex)
    }
  }

  #holds(peer: number, index: number, chain: number | null): boolean {
    const disk = this.#nodes.get(peer)?.disk
    if (disk === undefined) return false
    return disk.durable.base.index > index || disk.durable.chain(index) === chain
  }

  #checkLeaderCompleteness(leader: RaftSimNode, index: number): void {
    const { visible } = leader.disk
    if (this.#of(leader).newLeader || visible.base.index > index) return
    const same = visible.chain(index) === this.#committed[index]
    check(same, 'leaders hold every committed entry', () => `node ${leader.id} lacks ${index}`)
  }

  /** Compares a node's log with the known committed entries, and records newly committed ones. */
  #commit(node: RaftSimNode, index: number): void {
    const { visible } = node.disk
    const known = Math.min(index, this.maxCommitted)
    const chain = visible.chain(known)
    if (chain !== null) {
      const same = chain === this.#committed[known]
      check(same, 'committed entries never change', () => `node ${node.id}, ${known}`)
    }
    for (let next = this.maxCommitted + 1; next <= index; next++) {
      const added = visible.chain(next)
      check(added !== null, 'commit index <= last index', () => `node ${node.id}: ${next}`)
      this.#committed.push(added)
      this.#committedIn.push(node.running.term)
    }
  }

  /** A Ready was taken; its entries are visible now. */
  ready(node: RaftSimNode, ready: Ready<Message>): void {
    const seen = this.#of(node)
    const core = node.running
    const first = ready.entries[0]
    if (first !== undefined) {
      check(
        first.index > seen.commitIndex,
        'nothing committed is replaced',
        () => `node ${node.id} ${first.index}`,
      )
      for (const entry of ready.entries) this.#checkLogMatching(node, entry.index, entry.term)
    }
    seen.commitIndex = core.commitIndex
    this.#commit(node, core.commitIndex)
    if (seen.newLeader && core.role === 'leader') {
      seen.newLeader = false
      // This leader may have won late, after leaders of later terms committed more.
      let index = this.maxCommitted
      while (index > 0 && (this.#committedIn[index] as number) >= core.term) index--
      this.#checkLeaderCompleteness(node, index)
    }
    const durable = node.disk.durable.lastIndex
    check(
      ready.applyTo <= Math.min(core.commitIndex, durable),
      'applies only what is durable here',
      () => `${ready.applyTo}`,
    )
    this.#configurations(node, core.commitIndex)
    for (const message of ready.messages) this.#message(node, message)
    if (core.role === 'leader') this.#progress(node)
  }

  #checkLogMatching(node: RaftSimNode, index: number, term: number): void {
    const chain = node.disk.visible.chain(index) as number
    const key = index * TERMS + term
    const before = this.#chains.get(key) ?? chain
    check(before === chain, 'log matching', () => `node ${node.id} at ${index}, term ${term}`)
    this.#chains.set(key, chain)
  }

  #configurations(node: RaftSimNode, commitIndex: number): void {
    const { visible } = node.disk
    let pending = 0
    for (let index = Math.max(commitIndex, visible.base.index) + 1; index <= visible.lastIndex; index++) {
      if (visible.entry(index)?.kind === EntryKind.config) pending++
    }
    check(pending <= 1, 'at most one configuration is uncommitted', () => `node ${node.id} has ${pending}`)
  }

  /** Checks that no message is sent before the state it depends on is durable. */
  #message(node: RaftSimNode, message: Message): void {
    const { hardState, durable } = node.disk
    const { kind, term, to } = message
    if (kind === 'voteResponse' && !message.reject) {
      const voted = hardState.term > term || (hardState.term === term && hardState.votedFor === to)
      check(voted, 'a vote is durable before it leaves', () => `node ${node.id} for ${to} in term ${term}`)
      this.#vote(node.id, term, to)
    } else if (kind === 'appendResponse' && !message.reject) {
      check(
        hardState.term >= term,
        'a term is durable before it is promised',
        () => `node ${node.id}: ${term}`,
      )
      const holds = hardState.term > term || durable.lastIndex >= message.index
      check(holds, 'an acknowledged entry is durable', () => `node ${node.id}: ${message.index}`)
    } else if (kind === 'appendEntries') {
      const before = this.#appenderOfTerm.get(term) ?? node.id
      check(before === node.id, 'one appender per term', () => `${before} and ${node.id} in term ${term}`)
      this.#appenderOfTerm.set(term, node.id)
    } else if (kind === 'heartbeat' && message.syncedIndex !== undefined) {
      this.#announcement(node, message.syncedIndex)
    }
  }

  /** R22: an announcement covers only entries for which the applied configuration is in force. */
  #announcement(node: RaftSimNode, syncedIndex: number): void {
    for (let index = this.#of(node).appliedIndex + 1; index <= syncedIndex; index++) {
      const isConfig = node.disk.visible.entry(index)?.kind === EntryKind.config
      check(!isConfig, 'no pending configuration is announced', () => `node ${node.id}: ${index}`)
    }
  }

  #progress(node: RaftSimNode): void {
    const { limits } = node.params
    for (const { peer, match, next, inflightMessages, inflightBytes } of node.running.status().progress) {
      check(match < next, 'match < next', () => `node ${node.id} of ${peer}: ${match}, ${next}`)
      check(
        inflightMessages <= limits.inflightMessages,
        'inflight messages are bounded',
        () => `${inflightMessages}`,
      )
      const bytesMax = limits.inflightBytes + 70_000
      check(
        inflightBytes >= 0 && inflightBytes <= bytesMax,
        'inflight bytes are bounded',
        () => `${inflightBytes}`,
      )
      const disk = this.#nodes.get(peer)?.disk
      const chain = node.disk.visible.chain(match)
      // A leader of a later term may have replaced the entries that the peer acknowledged.
      if (disk === undefined || match === 0 || chain === null || disk.hardState.term > node.running.term)
        continue
      check(
        this.#holds(peer, match, chain),
        'match is durable there',
        () => `${peer} at ${match}, leader ${node.id}`,
      )
    }
  }

  /** The state machine of `node` ran the entry at `index`. */
  applied(node: RaftSimNode, index: number, chain: number): void {
    const seen = this.#of(node)
    check(index === seen.appliedIndex + 1, 'entries are applied in order', () => `node ${node.id}: ${index}`)
    seen.appliedIndex = index
    check(index <= node.running.commitIndex, 'applied <= commit index', () => `node ${node.id}: ${index}`)
    check(index <= node.disk.durable.lastIndex, 'applied <= durable log', () => `node ${node.id}: ${index}`)
    check(chain === this.#committed[index], 'state machines agree', () => `node ${node.id} at ${index}`)
  }

  /** A node that has applied a configuration must still know after a crash that it is committed. */
  reconfigured(node: RaftSimNode, index: number, conf: ConfState): void {
    const durable = Math.max(node.disk.hardState.commitIndex, node.disk.manifest.index)
    check(
      durable >= index,
      'an applied configuration is durably committed',
      () => `node ${node.id}: ${index}`,
    )
    this.configured(node, index, conf)
  }

  /** The configuration in force on `node` after applying `index`. */
  configured(node: RaftSimNode, index: number, conf: ConfState): void {
    const text = JSON.stringify(conf)
    const before = this.#confs.get(index) ?? text
    check(
      before === text,
      'configurations agree',
      () => `node ${node.id} at ${index}: ${text}, not ${before}`,
    )
    this.#confs.set(index, text)
    if (index > this.#newestConf.index) this.#newestConf = { index, conf }
    for (const peer of allPeers(conf)) {
      const member = this.#nodes.get(peer)
      if (member !== undefined) member.joined = true
    }
  }

  /** A snapshot replaced the log and the state of `node`. */
  installed(node: RaftSimNode): void {
    const seen = this.#of(node)
    const { index, chain, conf } = node.disk.manifest
    check(chain === this.#committed[index], 'a snapshot equals the log it stands for', () => `${index}`)
    check(index >= seen.appliedIndex, 'applied never falls', () => `node ${node.id}: ${index}`)
    seen.appliedIndex = index
    seen.commitIndex = Math.max(seen.commitIndex, index)
    this.configuredBySnapshot(node, index, conf)
  }

  /** A snapshot carries the configuration of its index: that of the last change at or before it. */
  configuredBySnapshot(node: RaftSimNode, index: number, conf: ConfState): void {
    let last = -1
    for (const at of this.#confs.keys()) if (at <= index && at > last) last = at
    if (last >= 0) this.configured(node, last, conf)
  }

  readAsked(node: RaftSimNode, position: number, required: number): void {
    this.#reads.set(`${node.id}/${node.generation}/${position}`, required)
  }

  readAnswered(node: RaftSimNode, position: number, index: number): void {
    const key = `${node.id}/${node.generation}/${position}`
    const required = this.#reads.get(key)
    check(required !== undefined, 'a read is answered once', () => `node ${node.id}, position ${position}`)
    this.#reads.delete(key)
    this.#checkRead(node, index, required)
  }

  /** R22: a follower's request was answered without a round. */
  readConfirmedItself(node: RaftSimNode, index: number, required: number): void {
    this.directReads++
    this.#checkRead(node, index, required)
  }

  /** R3: the answer covers everything that any node knew to be committed when the read was asked for. */
  #checkRead(node: RaftSimNode, index: number, required: number): void {
    this.reads++
    check(
      index >= required,
      'reads see every earlier commit',
      () => `node ${node.id}: ${index} of ${required}`,
    )
  }

  /** True if every member of the configuration of `leader` has applied the leader's whole log. */
  converged(leader: RaftSimNode): boolean {
    const core = leader.running
    if (core.confState.votersOutgoing.length > 0 || core.commitIndex !== core.lastIndex) return false
    return allPeers(core.confState).every((peer) => {
      const node = this.#nodes.get(peer)
      return node?.core != null && node.core.appliedIndex === core.lastIndex
    })
  }
}

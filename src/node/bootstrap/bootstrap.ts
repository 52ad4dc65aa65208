/**
 * Cluster bootstrap (R8): turns nodes that were started with the same list into one cluster, exactly once. This is a
 * pure state machine; bootstrap-driver.ts performs its outputs.
 *
 *   gathering --accept--> accepted --form--> formed
 *       \------------------join-----------------^
 *
 * - accept: every listed node was heard recently, with the same list and number of shards (M1). The set of
 *   (name, incarnation, address) is made durable before it is announced, and is never revoked or replaced.
 * - form: every member of the set has accepted it, or any node says that the cluster with this id is formed.
 *   This is safe because two different sets with a common (name, incarnation) cannot both be accepted by all
 *   their members, so at most one of them forms. A node that adopts 'formed' has accepted the same set,
 *   because the id is its hash.
 * - join: a node that has accepted nothing is added to an existing cluster (`kvorum node add` or `replace`).
 *
 * Messages carry the sender's whole state, so loss, duplication and delay only cost time.
 */
import { assert } from '../../lib/assert.ts'
import { type Member, peerIdOf } from '../../protocol/members.ts'
import type { PeerInfo } from '../../transport/types.ts'
import {
  type BootstrapMessage,
  type BootstrapRecord,
  clusterIdOf,
  type ListedNode,
  type ShardCount,
  shardCount,
  sortedByName,
} from './bootstrap-record.ts'
import type { SeedDirectory } from './seed-directory.ts'

export interface BootstrapResult extends ShardCount {
  readonly clusterId: string
  /** The initial members: the configuration at index 0. The log or a Raft snapshot leads to the current one. */
  readonly members: readonly Member[]
}

export type BootstrapOutput =
  /** Make it durable, then call persisted(). One at a time. */
  | { readonly kind: 'persist'; readonly record: BootstrapRecord }
  /** Send to every address in addresses(). */
  | { readonly kind: 'announce'; readonly message: BootstrapMessage }
  /** Send to one connected peer. */
  | { readonly kind: 'reply'; readonly to: number; readonly message: BootstrapMessage }
  /** Emitted once, when this node knows that the cluster exists. */
  | { readonly kind: 'formed'; readonly result: BootstrapResult }

export interface BootstrapOptions {
  readonly self: Member
  /** The --cluster list, this node included or not; empty = a cluster of one. */
  readonly listed: readonly ListedNode[]
  /** Replaces `listed` when the list has to be learned from seed addresses. */
  readonly directory?: SeedDirectory | null
  /** The --shards flag, which counts only until there is a record. */
  readonly shards?: number
  /** The record on disk; null on the first start. */
  readonly record: BootstrapRecord | null
}

/** The last message from another node. */
export interface HeardNode {
  readonly peer: Pick<PeerInfo, 'name' | 'incarnation'>
  readonly message: BootstrapMessage
  readonly heardMs: number
}

/** A node that was not heard for this long does not count as present. */
export const PRESENT_MS = 3_000
/**
 * A list that replaced another must be stable this long before it is accepted, so that no live node still relies on the
 * old one. Otherwise two nodes could accept different sets, and neither set would ever form.
 */
const STEADY_MS = PRESENT_MS + 1_000

export class Bootstrap {
  readonly self: Member
  /** Sorted by name, this node included. */
  #list: readonly ListedNode[]
  /** Nothing can be accepted until it is complete. Null if the list was given. */
  readonly directory: SeedDirectory | null
  #isLearning: boolean
  /** Some list has been learned, possibly an earlier one. */
  #hasLearned = false
  /** The earliest time at which the current list may be accepted. */
  #steadyMs = -Infinity
  /** The last message of each node, by name. */
  readonly heard = new Map<string, HeardNode>()
  #record: BootstrapRecord | null
  #persisting: BootstrapRecord | null = null
  #outputs: BootstrapOutput[] = []
  /** The current members of the cluster, only for the status messages of other nodes. */
  #members: readonly Member[] = []
  #started = false
  readonly #wantedShards: number

  constructor(options: BootstrapOptions) {
    this.self = options.self
    this.#record = options.record
    this.#wantedShards = options.shards ?? 0
    const others = options.listed.filter((node) => node.name !== options.self.name)
    const names = new Set(others.map((node) => node.name))
    assert(names.size === others.length, 'Cannot bootstrap a cluster: a name is listed twice')
    const own = options.listed.find((node) => node.name === options.self.name)
    const address = own?.address ?? options.self.peerAddress
    this.#list = sortedByName([...others, { name: options.self.name, address }])
    this.directory = options.directory ?? null
    this.#isLearning = this.directory !== null
  }

  get list(): readonly ListedNode[] {
    return this.#list
  }

  /** The number of shards that this node proposes or has agreed to. */
  get shards(): number {
    return this.#record === null ? this.#wantedShards : (this.#record.shards ?? 0)
  }

  /** The list is not known yet, so nothing can be accepted. */
  get isLearning(): boolean {
    return this.#isLearning
  }

  /** Adopts what the seed directory has learned. The list can change until the first decision. */
  learn(nowMs: number): void {
    if (this.directory === null || this.#record !== null || this.#persisting !== null) return
    const agreed = this.#agreedList(nowMs)
    const list = agreed ?? this.directory.list()
    this.#isLearning = list === null
    if (list === null) return
    if (agreed !== null) this.#steadyMs = nowMs
    else if (this.#hasLearned && !isSameList(list, this.#list)) this.#steadyMs = nowMs + STEADY_MS
    this.#hasLearned = true
    this.#list = list
    for (const name of this.heard.keys()) if (!this.#isListed(name)) this.heard.delete(name)
  }

  /** A node that has accepted a set with this node cannot change it, but this node can still adopt it. */
  #agreedList(nowMs: number): readonly ListedNode[] | null {
    for (const { message, heardMs } of this.heard.values()) {
      const isOpen = message.state === 'accepted' && nowMs - heardMs <= PRESENT_MS
      if (isOpen && message.list.some(({ name }) => name === this.self.name)) return message.list
    }
    return null
  }

  /** The address at which the others reach this node. */
  get ownAddress(): string {
    const own = this.list.find((node) => node.name === this.self.name)
    return this.directory?.ownAddress || own?.address || this.self.peerAddress
  }

  /** The durable state; null while this node agreed to nothing. */
  get record(): BootstrapRecord | null {
    return this.#record
  }

  get isFormed(): boolean {
    return this.#record !== null && this.#record.state !== 'accepted'
  }

  /** A decision is being written to disk. */
  get isPersisting(): boolean {
    return this.#persisting !== null
  }

  /** The addresses to dial during bootstrap: listed and accepted ones, except this node's. Unknown names are ''. */
  addresses(): readonly ListedNode[] {
    const all = new Map<string, ListedNode>()
    for (const address of this.directory?.toDial() ?? []) all.set(address, { name: '', address })
    for (const node of [...this.list, ...this.#acceptedList()]) {
      if (node.name !== this.self.name) all.set(node.address, node)
    }
    return [...all.values()]
  }

  /** Call once, first. */
  start(nowMs: number): void {
    assert(!this.#started, 'Bootstrap was already started')
    this.#started = true
    if (this.isFormed) this.#reportFormed()
    else if (this.#record === null && this.list.length === 1 && !this.#isLearning)
      this.#persist(this.#formedRecord([this.#ownMember()]))
    else this.#advance(nowMs)
    this.#announce()
  }

  /** Call every few hundred milliseconds until formed. */
  tick(nowMs: number): void {
    if (this.isFormed) return
    this.#advance(nowMs)
    this.#announce()
  }

  receive(from: PeerInfo, message: BootstrapMessage, nowMs: number): void {
    if (this.isFormed) {
      if (message.state !== 'formed') {
        this.#outputs.push({ kind: 'reply', to: from.peerId, message: this.#message() })
      }
      return
    }
    if (!this.#isListed(from.name)) {
      // The sender lists this node, or it would not have written. Reply, so that it learns that the lists differ.
      this.#outputs.push({ kind: 'reply', to: from.peerId, message: this.#message() })
      return
    }
    this.directory?.receive(from.name, message.view ?? [])
    const before = this.heard.get(from.name)
    this.heard.set(from.name, { peer: from, message, heardMs: nowMs })
    this.learn(nowMs)
    this.#advance(nowMs)
    const isNews = before?.peer.incarnation !== from.incarnation || before.message.state !== message.state
    if (isNews) this.#announce()
  }

  /**
   * Handles an invitation from the leader of `clusterId`. Returns false if this node belongs to another cluster, has
   * accepted another set or is about to, or if the id is not the hash of `initialMembers` and `shards`.
   */
  join(clusterId: string, initialMembers: readonly Member[], shards = 0): boolean {
    assert(clusterId !== '', 'Cannot join a cluster without an id')
    if (clusterIdOf(initialMembers, shards) !== clusterId) return false
    if (this.#persisting !== null) return clusterIdIn(this.#persisting) === clusterId
    const record = this.#record
    if (record === null)
      this.#persist({
        state: 'joined',
        clusterId,
        members: sortedByName(initialMembers),
        ...shardCount(shards),
      })
    else if (clusterIdIn(record) !== clusterId) return false
    else if (record.state === 'accepted') this.#persist(this.#formedRecord(record.members))
    return true
  }

  /** The record of the last 'persist' output is durable. */
  persisted(nowMs: number): void {
    assert(this.#persisting !== null, 'No bootstrap record was being persisted')
    this.#record = this.#persisting
    this.#persisting = null
    if (this.isFormed) this.#reportFormed()
    else this.#advance(nowMs)
    this.#announce()
  }

  /** Sets the current configuration, which is reported to nodes outside the cluster. */
  setMembers(members: readonly Member[]): void {
    this.#members = members
  }

  takeOutputs(): readonly BootstrapOutput[] {
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }

  /** The member set from the current list and recent messages, or null while a node is missing. */
  #gatheredSet(nowMs: number): Member[] | null {
    if (this.#isLearning || nowMs < this.#steadyMs) return null
    const members: Member[] = []
    for (const node of this.list) {
      if (node.name === this.self.name) {
        members.push(this.#ownMember())
        continue
      }
      const heard = this.heard.get(node.name)
      if (heard === undefined || nowMs - heard.heardMs > PRESENT_MS) return null
      if (heard.message.state === 'formed' || !isSameList(heard.message.list, this.list)) return null
      if ((heard.message.shards ?? 0) !== this.shards) return null
      members.push(memberOf(heard.peer, node.address))
    }
    const clusterId = clusterIdOf(members, this.shards)
    for (const { message } of this.heard.values()) {
      if (message.state === 'accepted' && message.clusterId !== clusterId) return null
    }
    return members
  }

  #advance(nowMs: number): void {
    if (this.#persisting !== null) return
    const record = this.#record
    if (record === null) {
      const members = this.#gatheredSet(nowMs)
      if (members !== null) this.#persist({ state: 'accepted', members, ...shardCount(this.shards) })
      return
    }
    if (record.state === 'accepted' && this.#mayForm(record.members))
      this.#persist(this.#formedRecord(record.members))
  }

  #mayForm(members: readonly Member[]): boolean {
    const clusterId = clusterIdOf(members, this.shards)
    let acceptedCount = 0
    for (const { peer, message } of this.heard.values()) {
      if (message.clusterId !== clusterId) continue
      if (message.state === 'formed') return true
      if (message.state === 'accepted' && isMember(peer, members)) acceptedCount++
    }
    return acceptedCount === members.length - 1
  }

  #formedRecord(members: readonly Member[]): BootstrapRecord {
    return {
      state: 'formed',
      clusterId: clusterIdOf(members, this.shards),
      members: sortedByName(members),
      ...shardCount(this.shards),
    }
  }

  #persist(record: BootstrapRecord): void {
    assert(this.#persisting === null, 'Another bootstrap record is still being persisted')
    const isInitialMember = isMember(this.self, record.members)
    assert(
      isInitialMember || record.state === 'joined',
      () => `${this.self.name} accepted a set of initial members that does not include it`,
    )
    const old = this.#record
    const isFirst = old === null
    assert(
      isFirst || clusterIdIn(old) === clusterIdIn(record),
      'R8: a node must not accept a second set of initial members',
    )
    this.#persisting = record
    this.#outputs.push({ kind: 'persist', record })
  }

  #reportFormed(): void {
    const record = this.#record
    assert(
      record !== null && record.state !== 'accepted',
      'A bootstrapped node must have a durable bootstrap record',
    )
    const { members } = record
    if (this.#members.length === 0) this.#members = members
    this.#outputs.push({
      kind: 'formed',
      result: { clusterId: record.clusterId, members, ...shardCount(this.shards) },
    })
  }

  #announce(): void {
    if (this.addresses().length > 0 || this.directory !== null)
      this.#outputs.push({ kind: 'announce', message: this.#message() })
  }

  #message(): BootstrapMessage {
    const record = this.#record
    const members = this.isFormed ? this.#members.map(({ name, incarnation }) => ({ name, incarnation })) : []
    const found = this.isFormed ? [] : (this.directory?.view() ?? [])
    const optional = { ...(found.length === 0 ? {} : { view: found }), ...shardCount(this.shards) }
    if (record === null) {
      const list = this.#isLearning ? [] : this.list
      return { state: 'gathering', list, clusterId: '', members, ...optional }
    }
    const state = record.state === 'accepted' ? 'accepted' : 'formed'
    return { state, list: this.#acceptedList(), clusterId: clusterIdIn(record), members, ...optional }
  }

  #acceptedList(): readonly ListedNode[] {
    const record = this.#record
    if (record === null || record.state === 'joined') return []
    return sortedByName(record.members).map(({ name, peerAddress }) => ({ name, address: peerAddress }))
  }

  #ownMember(): Member {
    const own = this.list.find((node) => node.name === this.self.name)
    return memberOf(this.self, own?.address ?? this.self.peerAddress)
  }

  #isListed(name: string): boolean {
    const isNamed = (node: ListedNode): boolean => node.name === name
    if (this.#list.some(isNamed) || this.#acceptedList().some(isNamed)) return true
    return this.directory?.isExpected(name) ?? false
  }
}

function memberOf(node: { name: string; incarnation: string }, peerAddress: string): Member {
  const { name, incarnation } = node
  return { peerId: peerIdOf(name, incarnation), name, incarnation, peerAddress }
}

/** The id of the set or cluster that a record stands for. */
export function clusterIdIn(record: BootstrapRecord): string {
  return record.state === 'accepted' ? clusterIdOf(record.members, record.shards) : record.clusterId
}

export function isMember(peer: { name: string; incarnation: string }, members: readonly Member[]): boolean {
  return members.some(({ name, incarnation }) => name === peer.name && incarnation === peer.incarnation)
}

/** Both sorted by name. */
export function isSameList(a: readonly ListedNode[], b: readonly ListedNode[]): boolean {
  return (
    a.length === b.length && a.every((node, i) => node.name === b[i]?.name && node.address === b[i]?.address)
  )
}

/**
 * KeyQueues: for each key that clients are blocked on, their queue (C14) and the key's local state. It follows the
 * effects of commands (C17), so it is as fresh as the state. It never replies to clients itself.
 *
 * Each consumer group of a stream has a queue of its own. Effects do not show how far a group has read, so a change
 * makes its state unknown, and it is read again.
 */

import type { KeyState } from '../../engine/blocking/key-states.ts'
import type { DatabaseChange, KeyChange, RecordChange } from '../../engine/effects/effects.ts'
import { membersOf } from '../../engine/keyspace/collections/head.ts'
import { KeyRecord, RecordType } from '../../engine/keyspace/records.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { BlockedClient } from './waiter.ts'

/** What clients wait for: a key, or one consumer group of it. */
export interface AwaitedKey {
  readonly key: ByteString
  readonly group: ByteString | null
}

export interface KeyQueue extends KeyState, AwaitedKey {
  readonly database: number
  /** In arrival order. A waiter with a command in flight keeps its position. */
  readonly waiters: Set<BlockedClient>
  isKnown: boolean
  /** How many members the commands in flight that were submitted because of this key may take. */
  inFlight: number
  /** The value of KeyQueues.changes when the key last changed. */
  changedAt: number
}

/** The approximate memory of one queue. */
const QUEUE_BYTES = 640
const NOTHING: Readonly<KeyState> = { type: null, members: 0, expiresAt: 0 }

export class KeyQueues {
  /** By database, key and group. */
  readonly #queues = new Map<number, Map<ByteString, Map<AwaitedKey['group'], KeyQueue>>>()
  #touched = new Set<KeyQueue>()
  readonly #unknown = new Set<KeyQueue>()
  /** Counts the changes of all keys, to detect whether a key has changed since an earlier reading. */
  changes = 0
  #count = 0

  /** Counts the keys that have a queue, and those that have one for a consumer group. */
  countKeys(): { readonly all: number; readonly ofGroups: number } {
    const counts = { all: 0, ofGroups: 0 }
    for (const keys of this.#queues.values()) {
      counts.all += keys.size
      for (const ofKey of keys.values()) if (ofKey.size > 1 || !ofKey.has(null)) counts.ofGroups++
    }
    return counts
  }

  /** The approximate memory of all queues. */
  get bytes(): number {
    return this.#count * QUEUE_BYTES
  }

  /** Appends the waiter to the queue of each of its keys. */
  join(waiter: BlockedClient): void {
    const { command, blocking } = waiter.request
    const group = blocking.group === undefined ? null : toByteString(blocking.group.name)
    waiter.queues = blocking.keys.map((key) => this.#queueOf(command.database, toByteString(key), group))
    for (const { waiters } of waiter.queues) waiters.add(waiter)
  }

  leave(waiter: BlockedClient): void {
    for (const queue of waiter.queues) {
      queue.waiters.delete(waiter)
      if (queue.waiters.size > 0) continue
      this.#touched.delete(queue)
      this.#unknown.delete(queue)
      const keys = this.#queues.get(queue.database)
      const ofKey = keys?.get(queue.key)
      if (ofKey?.delete(queue.group) === true) this.#count--
      if (ofKey?.size === 0) keys?.delete(queue.key)
    }
  }

  find(database: number, key: ByteString): KeyQueue | null {
    return this.#queues.get(database)?.get(key)?.get(null) ?? null
  }

  /** The queues that have changed or were touched since the last call. */
  takeTouched(): ReadonlySet<KeyQueue> {
    const touched = this.#touched
    if (touched.size > 0) this.#touched = new Set()
    return touched
  }

  get isTouched(): boolean {
    return this.#touched.size > 0
  }

  touch(queue: KeyQueue): void {
    this.#touched.add(queue)
  }

  touchAll(): void {
    for (const queue of this.#all()) this.touch(queue)
  }

  /** Whether the state of some keys is not known yet. */
  get hasUnknown(): boolean {
    return this.#unknown.size > 0
  }

  /** Returns up to `count` queues of one database whose state is unknown. All or none are for groups. */
  unknown(count: number): KeyQueue[] {
    const found: KeyQueue[] = []
    for (const queue of this.#unknown) {
      if (found.length === count) break
      const { database, group } = found[0] ?? queue
      if (queue.database === database && (queue.group === null) === (group === null)) found.push(queue)
    }
    return found
  }

  /** Records the key's current local state. */
  learn(queue: KeyQueue, state: Readonly<KeyState>): void {
    queue.type = state.type
    queue.members = state.members
    // A deleted key keeps its expiry time here, because its last element may be put back (C16).
    if (state.type !== null) queue.expiresAt = state.expiresAt
    queue.isKnown = true
    this.#unknown.delete(queue)
    this.touch(queue)
  }

  /** Called when the state was replaced, which invalidates all known key states. */
  forget(): void {
    for (const queue of this.#all()) this.forgetOne(queue)
  }

  /** The last count stays in use until the next one is known. Otherwise constant changes would starve the waiters. */
  forgetOne(queue: KeyQueue): void {
    queue.isKnown = false
    queue.changedAt = ++this.changes
    this.#unknown.add(queue)
  }

  #change(queue: KeyQueue, state: Readonly<KeyState>): void {
    if (queue.group !== null) return this.forgetOne(queue)
    queue.changedAt = ++this.changes
    this.learn(queue, state)
  }

  follow(changes: readonly KeyChange[]): void {
    for (const change of changes) {
      if ('other' in change) this.#followDatabases(change)
      else this.#followRecord(change)
    }
  }

  #followRecord({ database, key, record }: RecordChange): void {
    const queues = this.#queues.get(database)
    if (queues === undefined || queues.size === 0) return
    const ofKey = queues.get(toByteString(key))
    if (ofKey === undefined) return
    const state = record === null ? NOTHING : stateOf(record)
    for (const queue of ofKey.values()) this.#change(queue, state)
  }

  #followDatabases({ kind, database, other }: DatabaseChange): void {
    for (const queue of this.#all()) {
      if (queue.database !== database && queue.database !== other) continue
      if (kind === 'flush') this.#change(queue, NOTHING)
      else this.forgetOne(queue)
    }
  }

  *#all(): Generator<KeyQueue> {
    for (const queues of this.#queues.values()) for (const ofKey of queues.values()) yield* ofKey.values()
  }

  #queueOf(database: number, key: ByteString, group: AwaitedKey['group']): KeyQueue {
    let queues = this.#queues.get(database)
    if (queues === undefined) {
      queues = new Map()
      this.#queues.set(database, queues)
    }
    const ofKey = queues.get(key) ?? new Map<AwaitedKey['group'], KeyQueue>()
    queues.set(key, ofKey)
    let queue = ofKey.get(group)
    if (queue === undefined) {
      queue = {
        ...NOTHING,
        database,
        key,
        group,
        waiters: new Set(),
        isKnown: false,
        inFlight: 0,
        changedAt: 0,
      }
      ofKey.set(group, queue)
      this.#count++
      this.#unknown.add(queue)
    }
    return queue
  }
}

/** `bytes` is an encoded key record. */
function stateOf(bytes: Buffer): KeyState {
  const record = new KeyRecord(bytes)
  const { type, expiresAt } = record
  return { type, members: type === RecordType.string ? 0 : membersOf(record), expiresAt }
}

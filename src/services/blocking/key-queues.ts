/**
 * KeyQueues: for each key that clients are blocked on, their queue (C14) and the key's local state. It follows the
 * effects of commands (C17), so it is as fresh as the state. It never replies to clients itself.
 */

import type { KeyState } from '../../engine/blocking/key-states.ts'
import type { DatabaseChange, KeyChange, RecordChange } from '../../engine/effects/effects.ts'
import { membersOf } from '../../engine/keyspace/collections/head.ts'
import { KeyRecord, RecordType } from '../../engine/keyspace/records.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { BlockedClient } from './waiter.ts'

export interface KeyQueue extends KeyState {
  readonly database: number
  readonly key: ByteString
  /** In arrival order. A waiter with a command in flight keeps its position. */
  readonly waiters: Set<BlockedClient>
  isKnown: boolean
  /** The number of commands in flight that were submitted because of this key. */
  inFlight: number
  /** The value of KeyQueues.changes when the key last changed. */
  changedAt: number
}

/** The approximate memory of one queue. */
const QUEUE_BYTES = 512
const NOTHING: Readonly<KeyState> = { type: null, members: 0, expiresAt: 0 }

export class KeyQueues {
  /** By database. */
  readonly #queues = new Map<number, Map<ByteString, KeyQueue>>()
  #touched = new Set<KeyQueue>()
  readonly #unknown = new Set<KeyQueue>()
  /** Counts the changes of all keys, to detect whether a key has changed since an earlier reading. */
  changes = 0
  #count = 0

  get count(): number {
    return this.#count
  }

  /** The approximate memory of all queues. */
  get bytes(): number {
    return this.#count * QUEUE_BYTES
  }

  /** Appends the waiter to the queue of each of its keys. */
  join(waiter: BlockedClient): void {
    const { command, blocking } = waiter.request
    waiter.queues = blocking.keys.map((key) => this.#queueOf(command.database, toByteString(key)))
    for (const { waiters } of waiter.queues) waiters.add(waiter)
  }

  leave(waiter: BlockedClient): void {
    for (const queue of waiter.queues) {
      queue.waiters.delete(waiter)
      if (queue.waiters.size > 0) continue
      this.#touched.delete(queue)
      this.#unknown.delete(queue)
      if (this.#queues.get(queue.database)?.delete(queue.key) === true) this.#count--
    }
  }

  find(database: number, key: ByteString): KeyQueue | null {
    return this.#queues.get(database)?.get(key) ?? null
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

  /** Returns up to `count` queues of one database whose key state is unknown. */
  unknown(count: number): KeyQueue[] {
    const found: KeyQueue[] = []
    for (const queue of this.#unknown) {
      if (found.length === count) break
      if (queue.database === (found[0] ?? queue).database) found.push(queue)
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
    for (const queue of this.#all()) this.#forgetOne(queue)
  }

  #forgetOne(queue: KeyQueue): void {
    queue.isKnown = false
    queue.changedAt = ++this.changes
    this.#unknown.add(queue)
  }

  #change(queue: KeyQueue, state: Readonly<KeyState>): void {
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
    const queue = queues.get(toByteString(key))
    if (queue !== undefined) this.#change(queue, record === null ? NOTHING : stateOf(record))
  }

  #followDatabases({ kind, database, other }: DatabaseChange): void {
    for (const queue of this.#all()) {
      if (queue.database !== database && queue.database !== other) continue
      if (kind === 'flush') this.#change(queue, NOTHING)
      else this.#forgetOne(queue)
    }
  }

  *#all(): Generator<KeyQueue> {
    for (const queues of this.#queues.values()) yield* queues.values()
  }

  #queueOf(database: number, key: ByteString): KeyQueue {
    let queues = this.#queues.get(database)
    if (queues === undefined) {
      queues = new Map()
      this.#queues.set(database, queues)
    }
    let queue = queues.get(key)
    if (queue === undefined) {
      queue = { ...NOTHING, database, key, waiters: new Set(), isKnown: false, inFlight: 0, changedAt: 0 }
      queues.set(key, queue)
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
  return { type, members: type === RecordType.string ? 0 : membersOf(record.value), expiresAt }
}

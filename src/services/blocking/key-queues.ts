/**
 * KeyQueues: for each key that clients are blocked on, their queue (C14) and the key's local state. It follows the
 * effects of commands (C17), so it is as fresh as the state. It never replies to clients itself.
 */

import type { KeyState } from '../../engine/blocking/look.ts'
import type { DatabaseChange, KeyChange, RecordChange } from '../../engine/effects/effects.ts'
import { membersOf } from '../../engine/keyspace/collections/head.ts'
import { KeyRecord, RecordType } from '../../engine/keyspace/records.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { Waiter } from './waiter.ts'

export interface KeyLine extends KeyState {
  readonly database: number
  readonly key: ByteString
  /** In arrival order. A waiter with a command in flight keeps its position. */
  readonly waiters: Set<Waiter>
  isKnown: boolean
  /** The number of commands in flight that were submitted because of this key. */
  underWay: number
  /** The value of KeyQueues.changes when the key last changed. */
  changedAt: number
}

/** The approximate memory of one queue. */
const LINE_BYTES = 512
const NOTHING: Readonly<KeyState> = { type: null, members: 0, expiresAt: 0 }

export class KeyLines {
  /** By database. */
  readonly #lines = new Map<number, Map<ByteString, KeyLine>>()
  #touched = new Set<KeyLine>()
  readonly #unknown = new Set<KeyLine>()
  /** Counts the changes of all keys, to detect whether a key has changed since an earlier reading. */
  changes = 0
  #count = 0

  /** The approximate memory of all queues. */
  get bytes(): number {
    return this.#count * LINE_BYTES
  }

  /** Appends the waiter to the queue of each of its keys. */
  join(waiter: Waiter): void {
    const { command, wish } = waiter.request
    waiter.lines = wish.keys.map((key) => this.#lineOf(command.database, toByteString(key)))
    for (const { waiters } of waiter.lines) waiters.add(waiter)
  }

  leave(waiter: Waiter): void {
    for (const line of waiter.lines) {
      line.waiters.delete(waiter)
      if (line.waiters.size > 0) continue
      this.#touched.delete(line)
      this.#unknown.delete(line)
      if (this.#lines.get(line.database)?.delete(line.key) === true) this.#count--
    }
  }

  find(database: number, key: ByteString): KeyLine | null {
    return this.#lines.get(database)?.get(key) ?? null
  }

  /** The queues that have changed or were touched since the last call. */
  takeTouched(): ReadonlySet<KeyLine> {
    const touched = this.#touched
    if (touched.size > 0) this.#touched = new Set()
    return touched
  }

  get isTouched(): boolean {
    return this.#touched.size > 0
  }

  touch(line: KeyLine): void {
    this.#touched.add(line)
  }

  touchAll(): void {
    for (const line of this.#all()) this.touch(line)
  }

  /** Whether the state of some keys is not known yet. */
  get isIgnorant(): boolean {
    return this.#unknown.size > 0
  }

  /** Returns up to `count` queues of one database whose key state is unknown. */
  unknown(count: number): KeyLine[] {
    const found: KeyLine[] = []
    for (const line of this.#unknown) {
      if (found.length === count) break
      if (line.database === (found[0] ?? line).database) found.push(line)
    }
    return found
  }

  /** Records the key's current local state. */
  learn(line: KeyLine, state: Readonly<KeyState>): void {
    line.type = state.type
    line.members = state.members
    // A deleted key keeps its expiry time here, because its last element may be put back (C16).
    if (state.type !== null) line.expiresAt = state.expiresAt
    line.isKnown = true
    this.#unknown.delete(line)
    this.touch(line)
  }

  /** Called when the state was replaced, which invalidates all known key states. */
  forget(): void {
    for (const line of this.#all()) this.#forgetOne(line)
  }

  #forgetOne(line: KeyLine): void {
    line.isKnown = false
    line.changedAt = ++this.changes
    this.#unknown.add(line)
  }

  #change(line: KeyLine, state: Readonly<KeyState>): void {
    line.changedAt = ++this.changes
    this.learn(line, state)
  }

  follow(changes: readonly KeyChange[]): void {
    for (const change of changes) {
      if ('other' in change) this.#followDatabases(change)
      else this.#followRecord(change)
    }
  }

  #followRecord({ database, key, record }: RecordChange): void {
    const lines = this.#lines.get(database)
    if (lines === undefined || lines.size === 0) return
    const line = lines.get(toByteString(key))
    if (line !== undefined) this.#change(line, record === null ? NOTHING : stateOf(record))
  }

  #followDatabases({ kind, database, other }: DatabaseChange): void {
    for (const line of this.#all()) {
      if (line.database !== database && line.database !== other) continue
      if (kind === 'flush') this.#change(line, NOTHING)
      else this.#forgetOne(line)
    }
  }

  *#all(): Generator<KeyLine> {
    for (const lines of this.#lines.values()) yield* lines.values()
  }

  #lineOf(database: number, key: ByteString): KeyLine {
    let lines = this.#lines.get(database)
    if (lines === undefined) {
      lines = new Map()
      this.#lines.set(database, lines)
    }
    let line = lines.get(key)
    if (line === undefined) {
      line = { ...NOTHING, database, key, waiters: new Set(), isKnown: false, underWay: 0, changedAt: 0 }
      lines.set(key, line)
      this.#count++
      this.#unknown.add(line)
    }
    return line
  }
}

/** `bytes` is an encoded key record. */
function stateOf(bytes: Buffer): KeyState {
  const record = new KeyRecord(bytes)
  const { type, expiresAt } = record
  return { type, members: type === RecordType.string ? 0 : membersOf(record.value), expiresAt }
}

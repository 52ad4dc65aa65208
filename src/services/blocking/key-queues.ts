/**
 * The keys that somebody waits for, each with its line of clients (C14) and with what this node's own state has there.
 * It follows the effects of commands (C17), so it is as new as the state; nobody is told from here.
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
  /** In the order in which they came. Whose command is under way keeps his place. */
  readonly waiters: Set<Waiter>
  isKnown: boolean
  /** Commands under way that were given for the sake of this key. */
  underWay: number
  /** KeyLines.changes when it changed last. */
  changedAt: number
}

/** What a line takes in memory, about. */
const LINE_BYTES = 512
const NOTHING: Readonly<KeyState> = { type: null, members: 0, expiresAt: 0 }

export class KeyLines {
  /** By database. */
  readonly #lines = new Map<number, Map<ByteString, KeyLine>>()
  #touched = new Set<KeyLine>()
  readonly #unknown = new Set<KeyLine>()
  /** Of all lines together: it tells whether something changed behind a moment. */
  changes = 0
  #count = 0

  /** What all lines take in memory, about. */
  get bytes(): number {
    return this.#count * LINE_BYTES
  }

  /** The waiter stands behind all others at each of its keys. */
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

  /** The lines that have changed, or were touched, since the last call. */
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

  /** Of some lines nothing is known. */
  get isIgnorant(): boolean {
    return this.#unknown.size > 0
  }

  /** Lines of one database of which nothing is known, `count` at most. */
  unknown(count: number): KeyLine[] {
    const found: KeyLine[] = []
    for (const line of this.#unknown) {
      if (found.length === count) break
      if (line.database === (found[0] ?? line).database) found.push(line)
    }
    return found
  }

  /** This node has that there now. */
  learn(line: KeyLine, state: Readonly<KeyState>): void {
    line.type = state.type
    line.members = state.members
    // Of a key that went it stays known when it would have expired: what was its last may come back (C16).
    if (state.type !== null) line.expiresAt = state.expiresAt
    line.isKnown = true
    this.#unknown.delete(line)
    this.touch(line)
  }

  /** The state was replaced: what was known may be wrong. */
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

/** Of an encoded record. */
function stateOf(bytes: Buffer): KeyState {
  const record = new KeyRecord(bytes)
  const { type, expiresAt } = record
  return { type, members: type === RecordType.string ? 0 : membersOf(record.value), expiresAt }
}

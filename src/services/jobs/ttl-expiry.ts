/**
 * The leader's expiry loop (R12): looks for due rows of an index and proposes replicated commands, which delete only
 * what is still due and unchanged. Deletion is housekeeping: what is due is invisible without it.
 *
 * It goes through the index in passes. Within one it goes on behind what it has proposed, so commands can follow each
 * other at any distance to the other nodes; each pass begins at the front, where it finds again what was refused, was
 * changed meanwhile or came late. The store leads it past what is deleted there (store/gaps.ts).
 */

import type { ExecuteDone } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import type { Row, Store } from '../../storage/store/types.ts'
import type { DueRows } from './due-rows.ts'

/** Between two passes. */
const INTERVAL_MS = 100
/** One command per tick, each some milliseconds of every replica's time: 40 000 keys a second, clients in between. */
const COMMAND_KEYS = 400
/** Of the keys of one command. */
const COMMAND_BYTES = 256 * 1024
/** Commands without an answer. */
const PENDING_MAX = 16
/** A pass that finds no end begins again: nothing behind it waits for ever. */
const PASS_COMMANDS = 256

export interface ExpirerOptions {
  readonly due: DueRows
  readonly store: Pick<Store, 'fetchRange'>
  /** The leader's log clock, or null when this node does not lead. */
  readonly stampMs: () => number | null
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

export class Expirer {
  readonly #options: ExpirerOptions
  #isReading = false
  /** Commands that are not answered. */
  #pending = 0
  /** Where the pass goes on; null = the next one begins. */
  #place: ByteString | null = null
  /** Commands of this pass. */
  #proposed = 0
  #nextMs = 0

  constructor(options: ExpirerOptions) {
    this.#options = options
  }

  /** Called every 10 ms while something is under way. */
  tick(nowMs: number): void {
    if (this.#isReading || nowMs < this.#nextMs) return
    const { due, store } = this.#options
    const stampMs = this.#options.stampMs()
    if (stampMs === null) return this.#endPass(nowMs)
    // What is under way would be found again.
    if (this.#pending >= (this.#place === null ? 1 : PENDING_MAX)) return
    const { from, to } = due.range(stampMs)
    this.#isReading = true
    store.fetchRange(this.#place ?? from, to, COMMAND_KEYS, (error, rows) => {
      this.#isReading = false
      const taken = error === null ? firstBytes(rows, COMMAND_BYTES) : []
      if (taken.length > 0) this.#propose(taken, nowMs)
      if (taken.length === rows.length && rows.length < COMMAND_KEYS) this.#endPass(nowMs)
    })
  }

  #endPass(nowMs: number): void {
    this.#place = null
    this.#proposed = 0
    this.#nextMs = nowMs + INTERVAL_MS
  }

  #propose(rows: readonly Row[], nowMs: number): void {
    const { due, submit } = this.#options
    this.#place = `${must(rows.at(-1), 'row that is due').key}\0`
    if (++this.#proposed === PASS_COMMANDS) this.#endPass(nowMs)
    const command = due.command(rows)
    if (command === null) return
    this.#pending++
    submit(command, ({ error, reply }) => {
      this.#pending--
      if (error !== null) this.#endPass(nowMs)
      // The next pass finds it at the front, as soon as all is answered.
      else if (due.hasMore?.(reply) === true) this.#endPass(nowMs - INTERVAL_MS)
    })
  }
}

/** The first rows whose keys have `bytes` together; one at least. */
function firstBytes(rows: readonly Row[], bytes: number): readonly Row[] {
  let sum = 0
  const end = rows.findIndex((row, i) => {
    sum += row.key.length
    return i > 0 && sum > bytes
  })
  return end < 0 ? rows : rows.slice(0, end)
}

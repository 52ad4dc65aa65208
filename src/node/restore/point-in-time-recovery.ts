/**
 * Runs what an archive of the log holds behind a backup, up to a time of people's clocks. What such a time means to an
 * entry may change with each tick, so the entries are looked at from tick to tick.
 */

import { must } from '../../lib/assert.ts'
import { type CodedError, codedError, errorCode } from '../../lib/coded-error.ts'
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import { decodeTick } from '../../protocol/tick.ts'
import type { ArchivedEntries } from '../../storage/backup/log-reader.ts'
import type { Callback } from '../../storage/disk.ts'
import type { LogGroup } from '../../storage/log/types.ts'
import type { OfflineState } from './offline-state.ts'
import type { EntryReplay } from './replay.ts'

/** Behind these errors nothing can follow what there is; they are mistakes only for who wants more. */
const ENDS = new Set(['GAP', 'OTHER_LOG'])

/** A time was asked for that no entry of the archive has reached. */
export class TooLateError extends Error implements CodedError {
  override readonly name = 'TooLateError'
  readonly code = 'TOO_LATE'
  /** Of the newest entry that there is. */
  readonly timeMs: number

  constructor(timeMs: number) {
    super('The kept log ends before that time')
    this.timeMs = timeMs
  }
}

export interface ArchivedLogOptions {
  readonly state: OfflineState
  readonly archive: ArchivedEntries
  /** Entries of later times are left out; Infinity: what there is without a gap. */
  readonly untilMs: number
  /** Of the state that is there. */
  readonly timeMs: number
}

export class ArchivedLog implements Pick<LogGroup, 'entries' | 'read'> {
  readonly #options: ArchivedLogOptions
  #entries: readonly Entry[] = []
  /** How many of them were looked at. */
  #seen = 0
  /** Of the last entry that was taken, and its term. */
  timeMs: number
  term = 0

  constructor(options: ArchivedLogOptions) {
    this.#options = options
    this.timeMs = options.timeMs
  }

  run(replay: EntryReplay, done: Callback): void {
    const { archive, untilMs } = this.#options
    archive.next((error, entries) => {
      const isEnough = untilMs === Number.POSITIVE_INFINITY || untilMs <= this.timeMs
      if (ENDS.has(errorCode(error)) && isEnough) return done(null)
      if (error !== null) return done(error)
      if (entries.length === 0) return done(isEnough ? null : new TooLateError(this.timeMs))
      this.#entries = entries
      this.#seen = 0
      this.#go(replay, done)
    })
  }

  entries(low: number, high: number): readonly Entry[] {
    const first = must(this.#entries[0], 'entry').index
    return this.#entries.slice(low - first, high - first)
  }

  /** Never asked for: entries() has them all. */
  read(_low: number, _high: number, _bytes: number, done: Callback<readonly Entry[]>): void {
    done(codedError('COMPACTED', 'these entries are gone'), [])
  }

  #go(replay: EntryReplay, done: Callback): void {
    const from = this.#seen
    const isOver = this.#look()
    const last = this.#entries[this.#seen - 1]
    if (this.#seen > from && last !== undefined) {
      this.term = last.term
      return replay.advance(last.index, (error) => {
        if (error !== null || isOver) done(error)
        else this.#go(replay, done)
      })
    }
    if (isOver) done(null)
    else this.run(replay, done)
  }

  /** Takes entries up to the next tick; true when the next one is too late. */
  #look(): boolean {
    for (let entry = this.#entries[this.#seen]; entry !== undefined; entry = this.#entries[this.#seen]) {
      const timeMs = this.#timeOf(entry)
      if (timeMs > this.#options.untilMs) return true
      this.timeMs = Math.max(this.timeMs, timeMs)
      this.#seen++
      if (entry.kind === EntryKind.tick) return false
    }
    return false
  }

  /** As clocks showed it; 0: it says none. */
  #timeOf(entry: Entry): number {
    const { wallTime } = this.#options.state.engine
    const payload = entryPayload(entry)
    if (entry.kind === EntryKind.commands) return wallTime.toWall(decodeStamp(payload))
    if (entry.kind !== EntryKind.tick) return 0
    const { stampMs, wallMs } = decodeTick(payload)
    return wallMs ?? wallTime.toWall(stampMs)
  }
}

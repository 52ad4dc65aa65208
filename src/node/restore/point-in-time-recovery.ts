/**
 * Point-in-time recovery (PITR): replays the archived log after a backup, up to a target wall-clock time. A tick entry
 * can change the mapping from log time to wall-clock time, so the entries are examined and applied from tick to tick.
 */

import { must } from '../../lib/assert.ts'
import { type CodedError, codedError, errorCode } from '../../lib/coded-error.ts'
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import { decodeTick } from '../../protocol/tick.ts'
import type { ArchivedEntries } from '../../storage/backup/archive-reader.ts'
import type { Callback } from '../../storage/disk.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import type { OfflineState } from './offline-state.ts'
import type { EntryReplay } from './replay.ts'

/** These errors end the usable archive. They matter only if the target time has not been reached. */
export const END_OF_ARCHIVE = new Set(['GAP', 'OTHER_LOG'])

/** The target time is later than every entry in the archive. */
export class TooLateError extends Error implements CodedError {
  override readonly name = 'TooLateError'
  readonly code = 'TOO_LATE'
  /** The time of the newest entry. */
  readonly timeMs: number

  constructor(timeMs: number) {
    super('The archived log ends before the requested time')
    this.timeMs = timeMs
  }
}

export interface PointInTimeRecoveryOptions {
  readonly state: OfflineState
  readonly archive: ArchivedEntries
  /** The target time. Infinity replays everything up to the first gap. */
  readonly untilMs: number
  /** The time of the starting state. */
  readonly timeMs: number
}

export class PointInTimeRecovery implements Pick<LogGroup, 'entries' | 'read'> {
  readonly #options: PointInTimeRecoveryOptions
  #entries: readonly Entry[] = []
  /** How many of #entries have been examined. */
  #seen = 0
  /** The time of the last entry taken, and the term of the last one applied. */
  timeMs: number
  term = 0

  constructor(options: PointInTimeRecoveryOptions) {
    this.#options = options
    this.timeMs = options.timeMs
  }

  run(replay: EntryReplay, done: Callback): void {
    const { archive, untilMs } = this.#options
    archive.next((error, entries) => {
      const isEnough = untilMs === Number.POSITIVE_INFINITY || untilMs <= this.timeMs
      if (END_OF_ARCHIVE.has(errorCode(error)) && isEnough) return done(null)
      if (error !== null) return done(error)
      if (entries.length === 0) return done(isEnough ? null : new TooLateError(this.timeMs))
      this.#entries = entries
      this.#seen = 0
      this.#replayBatch(replay, done)
    })
  }

  entries(low: number, high: number): readonly Entry[] {
    const first = must(this.#entries[0], 'entry').index
    return this.#entries.slice(low - first, high - first)
  }

  /** Never called, because entries() has them all. */
  read(_low: number, _high: number, _bytes: number, done: Callback<readonly Entry[]>): void {
    done(codedError('COMPACTED', 'these entries have been compacted'), [])
  }

  #replayBatch(replay: EntryReplay, done: Callback): void {
    const from = this.#seen
    const isOver = this.#takeUntilTick()
    const last = this.#entries[this.#seen - 1]
    if (this.#seen > from && last !== undefined) {
      return replay.advance(last.index, (error) => {
        this.term = this.entries(replay.index, replay.index + 1)[0]?.term ?? this.term
        if (error !== null || isOver || replay.hasEnded) done(error)
        else this.#replayBatch(replay, done)
      })
    }
    if (isOver) done(null)
    else this.run(replay, done)
  }

  /** Takes entries up to the next tick. Returns true if the next entry is after the target time. */
  #takeUntilTick(): boolean {
    for (let entry = this.#entries[this.#seen]; entry !== undefined; entry = this.#entries[this.#seen]) {
      const timeMs = this.#timeOf(entry)
      if (timeMs > this.#options.untilMs) return true
      this.timeMs = Math.max(this.timeMs, timeMs)
      this.#seen++
      if (entry.kind === EntryKind.tick) return false
    }
    return false
  }

  /** The entry's wall-clock time; 0 if it has none. */
  #timeOf(entry: Entry): number {
    const { wallTime } = this.#options.state.engine
    const payload = entryPayload(entry)
    if (entry.kind === EntryKind.commands) return wallTime.toWall(decodeStamp(payload))
    if (entry.kind !== EntryKind.tick) return 0
    const { stampMs, wallMs } = decodeTick(payload)
    return wallMs ?? wallTime.toWall(stampMs)
  }
}

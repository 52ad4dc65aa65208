/**
 * Offline log replay: applies entries to an offline state with the same applier that a node uses, but without clients
 * or peers.
 */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { assert } from '../../lib/assert.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import type { CommandCursor } from '../../protocol/command-cursor.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import { decodeConfChange } from '../../raft/conf-change.ts'
import { changeConf } from '../../raft/membership.ts'
import { saveAppliedState } from '../../replica/applied-state.ts'
import { Applier } from '../../replica/applier.ts'
import {
  type ApplyFailure,
  type ApplyTrace,
  entryText,
  type LogPosition,
  worstFailure,
} from '../../replica/apply-trace.ts'
import { decodeSessionEntry } from '../../replica/session-entry.ts'
import type { Callback } from '../../storage/disk.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import type { OfflineState } from './offline-state.ts'
import { isSkipped, type SkippedCommand, skippedAt } from './skipped-commands.ts'

const POLL_MS = 100
const NO_EFFECTS = { isOn: false, setAuthor(): void {} }
/** Takes the sequence number of a skipped command, so that a resent copy in a later entry counts as a duplicate. */
const NOOP: DecodedCommand = { code: internalCommands.noop.code, database: 0, args: [] }

/** Applying an entry threw an exception. */
export class ReplayCrash extends Error {
  readonly position: LogPosition

  constructor(cause: Error, position: LogPosition) {
    super(`Applying ${entryText(position)} threw an exception: ${cause.message}`, { cause })
    this.position = position
  }
}

/** R21: what recovery and restore offer against an entry that crashes the replay. */
export interface SkipOptions {
  /** The commands to leave out. */
  readonly skips?: readonly LogPosition[]
  /** Earlier attempts ended at an entry that is about to be applied again. */
  readonly onEarlierFailure?: (failure: ApplyFailure) => void
}

export function reportEarlierFailure(trace: ApplyTrace, { skips = [], onEarlierFailure }: SkipOptions): void {
  const failure = worstFailure(
    trace.failures.filter(({ index, command }) => !isSkipped(skips, index, command)),
  )
  if (failure !== null) onEarlierFailure?.(failure)
}

export interface ReplayOptions {
  readonly trace: ApplyTrace
  readonly skips: readonly LogPosition[]
  /** M20: no command after the one that applies this catalog record is executed, even within its entry. */
  readonly restorePoint?: number | undefined
  /** The log goes on after the restore point, and the replay ends with the entry that reaches it. */
  readonly endsAtPoint?: boolean
  /** M23: selects further commands that are not executed. */
  readonly omits?: ((cursor: CommandCursor) => boolean) | undefined
  readonly state: OfflineState
  readonly log: Pick<LogGroup, 'entries' | 'read'>
  readonly clock: Clock
  readonly fail: (error: Error) => void
  readonly onApplied: (index: number) => void
}

export class EntryReplay {
  /** The commands that were left out so far. */
  readonly skipped: SkippedCommand[] = []
  readonly #options: ReplayOptions
  readonly #applier: Applier
  #waiting: { readonly index: number; readonly done: Callback } | null = null
  #timer: Timer | null = null

  constructor(options: ReplayOptions) {
    this.#options = options
    const { state, clock, log, fail, trace } = options
    const { store, engine } = state
    this.#applier = new Applier({
      clock,
      engine,
      store,
      log,
      effects: NO_EFFECTS,
      ownSession: () => 0,
      authorOf: () => null,
      readsBefore: () => null,
      serveRead: () => true,
      resolve: () => {},
      applyOther: (entry) => this.#applyOther(entry),
      onApplied: (index) => this.#applied(index),
      mustWait: () => store.stalled && store.shouldSeal(0),
      onOverrun: () => {},
      onFatal: fail,
      trace,
      onCrash: (error, position) => fail(new ReplayCrash(error, position)),
      substitute: (cursor) => this.#substitute(cursor),
    })
    this.#applier.reset(store.manifestIndex)
    store.onManifest(() => this.#applier.resume())
    store.onBudget(() => this.#applier.resume())
  }

  get index(): number {
    return this.#applier.index
  }

  get hasEnded(): boolean {
    const { endsAtPoint, state, restorePoint } = this.#options
    return endsAtPoint === true && state.engine.sharding.version === restorePoint
  }

  /** Applies everything up to `index`, unless the replay ends earlier; one call at a time. */
  advance(index: number, done: Callback): void {
    const { clock } = this.#options
    if (index <= this.index) return clock.defer(() => done(null))
    this.#waiting = { index, done }
    this.#watchForStuck()
    this.#applier.advance(index)
  }

  /** Nothing is applied any more. */
  stop(): void {
    this.#timer?.cancel()
    this.#waiting = null
    this.#applier.stop()
  }

  #substitute(cursor: CommandCursor): DecodedCommand | null {
    const { skips, state, restorePoint } = this.#options
    if (state.engine.sharding.version === restorePoint) return NOOP
    if (this.#options.omits?.(cursor) === true) return NOOP
    if (!isSkipped(skips, cursor.index, cursor.number)) return null
    const last = this.skipped.at(-1)
    // After a miss the applier comes to the same command again.
    if (last?.index !== cursor.index || last.command !== cursor.number)
      this.skipped.push(skippedAt(cursor, state.engine))
    return NOOP
  }

  /** The applier stops silently when data that it needs is damaged. */
  #watchForStuck(): void {
    const { clock, fail, state } = this.#options
    this.#timer?.cancel()
    this.#timer = clock.setTimer(POLL_MS, () => {
      if (!this.#applier.isStuck) return this.#watchForStuck()
      fail(
        new Error(
          `Cannot apply entry ${this.index + 1}: ${state.damage[0] ?? 'the data that it reads is damaged'}`,
        ),
      )
    })
  }

  #applied(index: number): void {
    const { state, onApplied, clock } = this.#options
    const { store } = state
    if (store.shouldSeal(0) && !store.stalled) store.seal(saveAppliedState(state))
    onApplied(index)
    const waiting = this.#waiting
    if (waiting === null || (index < waiting.index && !this.hasEnded)) return
    if (this.hasEnded) this.#applier.stop()
    this.#waiting = null
    this.#timer?.cancel()
    clock.defer(() => waiting.done(null))
  }

  /** Applies session and configuration entries as far as they affect commands. There is no Raft core here. */
  #applyOther(entry: Entry): void {
    const { engine, configuration } = this.#options.state
    const payload = entryPayload(entry)
    if (entry.kind === EntryKind.session) {
      const { peerId, bootId } = decodeSessionEntry(payload)
      engine.openSession(entry.index, peerId, bootId)
    }
    if (entry.kind !== EntryKind.config) return
    const change = decodeConfChange(payload)
    const conf = changeConf(configuration.confState, change)
    assert(typeof conf !== 'string', () => `Configuration entry ${entry.index} is not valid: ${conf}`)
    for (const peer of configuration.applied(change, conf)) engine.closeSessionsOf(peer)
  }
}

/**
 * The backup destination as the leader uses it. Writes are refused if this node does not lead (except for the log at
 * shutdown), or if the node needs the disk space itself. Calls run one at a time, so a destination that hangs blocks
 * only one thread of this process.
 */

import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { idOfBackup, isCleanupMarker, isSSTableObject } from '../storage/backup/names.ts'
import type { BackupTarget, ObjectWriter, StoredObject } from '../storage/backup/types.ts'
import { asCallback, type Callback, type ValueCallback } from '../storage/disk.ts'
import { mapValue } from '../storage/steps.ts'

/** Free space is checked again after this many bytes. */
const SPACE_CHECK_BYTES = 16 * 1024 * 1024

/** SSTables may be removed only for a bounded time (retention.ts), which must not run out behind other writes. */
const REMOVAL_WAIT_MS = 5_000

/** The error code of work that this node should no longer do. It is not a failure of the destination. */
export const NOT_WANTED = 'NOT_WANTED'

export interface LeaderDestinationOptions {
  readonly target: BackupTarget
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly leads: () => boolean
  /** Called before a backup's last object is written. Fails if the backup is no longer wanted. */
  readonly mayFinish: (done: Callback) => void
  /** Fails if this node needs the disk space itself. */
  readonly hasRoom: (done: Callback) => void
}

export class LeaderDestination implements BackupTarget {
  readonly location: string
  readonly #options: LeaderDestinationOptions
  readonly #waiting: (() => void)[] = []
  /** When the call in progress began, or null. */
  #calledMs: number | null = null

  constructor(options: LeaderDestinationOptions) {
    this.location = options.target.location
    this.#options = options
  }

  /** A call is in progress. */
  get isBusy(): boolean {
    return this.#calledMs !== null
  }

  /** How long the destination has not responded. */
  silentMs(nowMs: number): number {
    return this.#calledMs === null ? 0 : nowMs - this.#calledMs
  }

  list(prefix: string, done: Callback<readonly StoredObject[]>): void {
    this.#call<readonly StoredObject[]>((next) => this.#options.target.list(prefix, next), done)
  }

  read(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    this.#call<Buffer>((next) => this.#options.target.read(name, offset, length, next), done)
  }

  remove(name: string, done: Callback): void {
    const { target, clock } = this.#options
    const untilMs = isSSTableObject(name) ? clock.monotonicMs() + REMOVAL_WAIT_MS : Number.POSITIVE_INFINITY
    this.#call((next) => {
      if (clock.monotonicMs() <= untilMs) target.remove(name, next)
      else
        next(
          codedError(
            'BUSY',
            'the backup destination was busy for too long; the next backup will remove the remaining files',
          ),
        )
    }, done)
  }

  removeUnfinished(beforeMs: number, done: Callback): void {
    this.#call((next) => this.#options.target.removeUnfinished(beforeMs, next), done)
  }

  write(name: string, done: Callback<ObjectWriter>): void {
    const begin = (refusal: Error | null): void => {
      if (refusal !== null) return done(refusal, undefined)
      this.#change<ObjectWriter>(
        (next) => this.#options.target.write(name, next),
        mapValue(done, (writer: ObjectWriter) => this.#guarded(writer)),
      )
    }
    // Removing old backups frees space, so its marker needs no check.
    if (isCleanupMarker(name)) return begin(null)
    this.#checkSpace((error) => {
      if (error !== null || idOfBackup(name) === null) begin(error)
      else this.#options.mayFinish(begin)
    })
  }

  #guarded(writer: ObjectWriter): ObjectWriter {
    let left = SPACE_CHECK_BYTES
    return {
      append: (bytes, done) => {
        const append = (error: Error | null): void => {
          if (error === null) this.#change((next) => writer.append(bytes, next), done)
          else done(error)
        }
        left -= bytes.length
        if (left > 0) return append(null)
        left = SPACE_CHECK_BYTES
        this.#checkSpace(append)
      },
      commit: (done) =>
        this.#call((next) => {
          if (this.#options.leads()) writer.commit(next)
          else writer.abort(() => next(notLeading()))
        }, done),
      abort: (done) => this.#call<void>((next) => writer.abort(() => next(null)), done),
    }
  }

  #checkSpace(done: Callback): void {
    this.#call(this.#options.hasRoom, done)
  }

  #change<T = void>(call: (next: Callback<T>) => void, done: NoInfer<ValueCallback<T>>): void {
    this.#call<T>((next) => {
      if (this.#options.leads()) call(next)
      else next(notLeading(), undefined)
    }, done)
  }

  #call<T = void>(call: (next: Callback<T>) => void, done: NoInfer<ValueCallback<T>>): void {
    const begin = (): void => {
      this.#calledMs = this.#options.clock.monotonicMs()
      call(
        asCallback<T>((...completion) => {
          this.#calledMs = null
          this.#waiting.shift()?.()
          done(...completion)
        }),
      )
    }
    if (this.#calledMs === null) begin()
    else this.#waiting.push(begin)
  }
}

export function notLeading(): Error {
  return codedError(NOT_WANTED, 'this node is no longer the leader')
}

/** Group capture (M21): one group's part of a backup with shards, which is a checkpoint and the log after it. */
import type { ExecuteOptions } from '../api/execute.ts'
import type { Checkpoint, Group, RetainedLog } from '../api/group.ts'
import { type StateSummary, summarize } from '../engine/state-summary.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import { type ErrorCode, errorMeaning } from '../protocol/errors.ts'
import { META_GROUP } from '../protocol/shards.ts'
import type { LogTail } from '../storage/backup/sharded-manifest.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import type { Callback, ValueCallback } from '../storage/disk.ts'
import { SnapshotGoneError } from '../storage/lsm/errors.ts'
import { LogTailSource } from './log-tail-source.ts'

/** How long a replica may take to apply the restore point's record. */
const RESTORE_POINT_MS = 15_000
const POLL_MS = 10

export interface CapturedTail extends LogTail {
  readonly lastTerm: number
  /** The group's state at the restore point. */
  readonly summary: StateSummary
}

/** Calls must not overlap, except release(). */
export interface GroupCapture extends Pick<BackupSource, 'read' | 'release'> {
  /** Gives the checkpoint's manifest. */
  checkpoint(done: Callback<Buffer>): void
  /** Waits for a record that was proposed after the checkpoint. read() then serves the log up to it as `name`. */
  tail(restorePoint: number, name: string, done: Callback<CapturedTail>): void
}

export function passBarrier(group: Group, options: ExecuteOptions, done: Callback): void {
  const detail = group.id === META_GROUP ? '' : `a backup requires shard ${group.id}`
  group.readBarrier({ ...options, consistency: 'linearizable' }, (error) =>
    done(error === null ? null : backupRefusal(error, detail)),
  )
}

/** The message is shown to users unchanged. */
export function backupRefusal(code: ErrorCode, detail: string): Error {
  return Object.assign(new Error([errorMeaning(code), detail].filter(Boolean).join(': ')), { code })
}

export function notFlushed(): Error {
  return backupRefusal('NOT_READY', 'its state could not be flushed to disk in time')
}

export interface ReplicaCaptureOptions {
  readonly group: Group
  readonly clock: Clock
  readonly barrier: ExecuteOptions
  readonly onEnd: () => void
}

/** The capture of a replica on this node. */
export class ReplicaCapture implements GroupCapture {
  readonly #options: ReplicaCaptureOptions
  /** By the number of a catalog record: its entry, and the state right after it. */
  readonly #marks = new Map<number, { readonly index: number; readonly summary: StateSummary }>()
  #stopWatching = (): void => {}
  #log: RetainedLog | null = null
  #checkpoint: Checkpoint | null = null
  #tail: LogTailSource | null = null
  #ended: Error | null = null
  /** Answers the call in progress, which a deleted replica might never do. */
  #pending: ((error: Error, value: undefined) => void) | null = null

  constructor(options: ReplicaCaptureOptions) {
    this.#options = options
  }

  checkpoint(done: Callback<Buffer>): void {
    const { group, barrier } = this.#options
    this.#run(done, (answer) =>
      passBarrier(group, barrier, (error) => {
        const failure = error ?? this.#ended
        if (failure !== null) return answer(failure, undefined)
        this.#log = group.retainLog()
        this.#watchRecords(this.#log)
        group.checkpoint((checkpoint) => {
          if (this.#ended !== null) return checkpoint?.snapshot.release()
          if (checkpoint === null) return answer(notFlushed(), undefined)
          this.#checkpoint = checkpoint
          answer(null, checkpoint.snapshot.manifest)
        })
      }),
    )
  }

  tail(restorePoint: number, name: string, done: Callback<CapturedTail>): void {
    const { group, clock } = this.#options
    const untilMs = clock.monotonicMs() + RESTORE_POINT_MS
    const wait = (answer: Callback<CapturedTail>): void => {
      if (this.#ended !== null) return
      const isLate = group.state.sharding.version < restorePoint
      if (isLate && clock.monotonicMs() < untilMs) return void clock.setTimer(POLL_MS, () => wait(answer))
      this.#stopWatching()
      const mark = this.#marks.get(restorePoint)
      if (mark === undefined) {
        const what = isLate
          ? "did not reach the backup's restore point in time"
          : 'installed a Raft snapshot during the backup'
        const who = group.id === META_GROUP ? 'the meta group' : `shard ${group.id}`
        return answer(backupRefusal('BEHIND', `${who} ${what}`), undefined)
      }
      const tail = new LogTailSource(name, must(this.#log, 'log'), mark.index)
      this.#tail = tail
      tail.measure(must(this.#checkpoint, 'checkpoint').snapshot.index + 1, (error) =>
        answer(error, { ...tail, summary: mark.summary }),
      )
    }
    this.#run(done, wait)
  }

  read(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    this.#run(done, (answer) => {
      if (name === this.#tail?.name) this.#tail.read(offset, length, answer)
      else must(this.#checkpoint, 'checkpoint').read(name, offset, length, answer)
    })
  }

  /** The call in progress and all later ones fail with `reason`. */
  release(reason: Error = new SnapshotGoneError()): void {
    if (this.#ended !== null) return
    this.#ended = reason
    this.#stopWatching()
    this.#checkpoint?.snapshot.release()
    this.#log?.release()
    this.#options.onEnd()
    this.#options.clock.defer(() => this.#pending?.(reason, undefined))
  }

  #run<T>(done: ValueCallback<T>, work: (answer: ValueCallback<T>) => void): void {
    if (this.#ended !== null) return done(this.#ended, undefined)
    const answer: ValueCallback<T> = (...completion) => {
      if (this.#pending !== answer) return
      this.#pending = null
      if (this.#ended === null) done(...completion)
      else done(this.#ended, undefined)
    }
    this.#pending = answer
    work(answer)
  }

  #watchRecords(log: RetainedLog): void {
    const { state } = this.#options.group
    let { version } = state.sharding
    this.#stopWatching = state.sharding.onChange(() => {
      if (state.sharding.version === version) return
      version = state.sharding.version
      const index = log.currentIndex()
      if (index !== null) this.#marks.set(version, { summary: summarize(state), index })
    })
  }
}

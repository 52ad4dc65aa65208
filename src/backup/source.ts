/**
 * Backup sources of a running node: a linearizable read barrier, then a checkpoint, which is the first durable manifest
 * that covers it. Manifests and SSTables are immutable, so a backup only needs the node to retain the SSTables until it
 * ends. Any member can serve one.
 */

import type { BackupApi, ExecuteOptions } from '../api/execute.ts'
import type { Checkpoint, Group } from '../api/group.ts'
import { summarizeState } from '../engine/state-summary.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { type ErrorCode, errorMeaning } from '../protocol/errors.ts'
import { limits } from '../protocol/limits.ts'
import type { BackupHeader, BackupSource } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { SnapshotGoneError } from '../storage/lsm/errors.ts'
import type { StoreSnapshot } from '../storage/lsm/types.ts'
import { ReadThrottle } from './read-throttle.ts'

export interface BackupSourcesOptions {
  readonly clock: Clock
  readonly group: Group
  /** This node and its cluster, for the backup's header. */
  readonly identity: () => Pick<BackupHeader, 'clusterId' | 'node' | 'version'>
}

export class BackupSources implements BackupApi {
  readonly #options: BackupSourcesOptions
  readonly #throttle: ReadThrottle
  readonly #held = new Set<HeldSource>()
  #open = 0

  constructor(options: BackupSourcesOptions) {
    this.#options = options
    this.#throttle = new ReadThrottle(options.clock)
  }

  /** The number of open sources. */
  get size(): number {
    return this.#open
  }

  open(options: ExecuteOptions, done: Callback<BackupSource>): void {
    if (this.#open >= limits.openBackups)
      return refuse('OVERLOADED', 'too many backups are in progress', done)
    this.#open++
    const refused = (code: ErrorCode, detail: string): void => {
      this.#open--
      refuse(code, detail, done)
    }
    const { group } = this.#options
    group.readBarrier({ ...options, consistency: 'linearizable' }, (error) => {
      if (error !== null) return refused(error, '')
      group.checkpoint((checkpoint) => {
        if (checkpoint !== null) done(null, this.#hold(checkpoint))
        else refused('NOT_READY', 'its state could not be flushed to disk in time')
      })
    })
  }

  /** Disk space is short (R6), so backups must release their files. They fail, but a new one may succeed. */
  releaseAll(): void {
    for (const source of [...this.#held]) source.end(codedError('GONE', 'the node is low on disk space'))
  }

  #hold({ snapshot, engineState, lastChecksum, read }: Checkpoint): BackupSource {
    const { index, term } = snapshot
    const held = new HeldSource({
      head: { ...this.#options.identity(), index, term, lastChecksum, ...summarizeState(engineState) },
      snapshot,
      pace: this.#throttle,
      read,
      onRelease: () => {
        this.#held.delete(held)
        this.#open--
      },
    })
    this.#held.add(held)
    return held
  }
}

interface HeldOptions {
  readonly head: BackupHeader
  readonly snapshot: StoreSnapshot
  readonly pace: ReadThrottle
  readonly read: BackupSource['read']
  readonly onRelease: () => void
}

class HeldSource implements BackupSource {
  readonly head: BackupHeader
  readonly manifest: Buffer
  readonly #options: HeldOptions
  readonly #tables: ReadonlySet<string>
  /** Why the source was closed; null while it is open. */
  #ended: Error | null = null

  constructor(options: HeldOptions) {
    this.head = options.head
    this.manifest = options.snapshot.manifest
    this.#options = options
    this.#tables = new Set(options.snapshot.files.map(({ name }) => name))
  }

  read(table: string, offset: number, length: number, done: Callback<Buffer>): void {
    const { pace, read } = this.#options
    pace.run((ended) => {
      const answer: Callback<Buffer> = (error, value) => {
        done(error, value)
        ended()
      }
      if (this.#ended !== null) answer(this.#ended, Buffer.alloc(0))
      else if (this.#tables.has(table)) read(table, offset, length, answer)
      else answer(withCode('NOT_FOUND', `the backup has no SSTable '${table}'`), Buffer.alloc(0))
    })
  }

  release(): void {
    this.end(new SnapshotGoneError())
  }

  /** Later reads fail with `reason`. */
  end(reason: Error): void {
    if (this.#ended !== null) return
    this.#ended = reason
    this.#options.snapshot.release()
    this.#options.onRelease()
  }
}

function refuse(code: ErrorCode, detail: string, done: Callback<BackupSource>): void {
  const message = [errorMeaning(code), detail].filter(Boolean).join(': ')
  done(withCode(code, message), null as unknown as BackupSource)
}

/** The message is shown to users unchanged. */
function withCode(code: ErrorCode, message: string): Error {
  return Object.assign(new Error(message), { code })
}

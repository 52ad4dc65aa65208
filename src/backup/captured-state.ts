/**
 * State capture: the files from which a backup is copied. Each group passes a linearizable read barrier and takes a
 * checkpoint, which is the first durable manifest that covers it. That is all without shards. With shards, the
 * checkpoints are from different times, so an empty catalog record then marks a restore point, and each group's log up
 * to that record is captured too (M20, M21).
 */

import type { ExecuteOptions } from '../api/execute.ts'
import type { Groups } from '../api/groups.ts'
import { emptyRecordCommand } from '../engine/shards/commands.ts'
import { summarizeGroups, summarizeState } from '../engine/state-summary.ts'
import { must } from '../lib/assert.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { logTailName } from '../storage/backup/names.ts'
import { encodeShardedManifest } from '../storage/backup/sharded-manifest.ts'
import type { BackupHeader, BackupSource } from '../storage/backup/types.ts'
import { asCallback, type Callback } from '../storage/disk.ts'
import { decodeManifest, manifestSSTables } from '../storage/lsm/manifest.ts'
import { type CallbackStep, steps } from '../storage/steps.ts'
import {
  backupRefusal,
  type CapturedTail,
  type GroupCapture,
  notFlushed,
  passBarrier,
} from './group-capture.ts'

export interface CaptureOptions {
  readonly groups: Groups
  readonly identity: () => Pick<BackupHeader, 'clusterId' | 'node' | 'version'>
  readonly barrier: ExecuteOptions
  /** With shards: chooses the replica from which a group is copied. */
  readonly captureOf: (group: number) => GroupCapture
}

/** The source must be released exactly once. */
export function captureState(options: CaptureOptions, done: Callback<BackupSource>): void {
  // A node that is still starting knows its shards only when the meta group answers.
  passBarrier(options.groups.meta, options.barrier, (error) => {
    if (error !== null) done(error, undefined)
    else if (options.groups.shardCount === 0) captureCheckpoint(options, done)
    else new ShardedCapture(options).run(done)
  })
}

function captureCheckpoint({ groups, identity }: CaptureOptions, done: Callback<BackupSource>): void {
  groups.meta.checkpoint((checkpoint) => {
    if (checkpoint === null) return done(notFlushed(), undefined)
    const { snapshot, lastChecksum, engineState } = checkpoint
    const { index, term, manifest, files } = snapshot
    done(null, {
      head: { ...identity(), index, term, lastChecksum, ...summarizeState(engineState) },
      manifest,
      read: readerOf(new Map(files.map(({ name }) => [name, checkpoint]))),
      release: () => snapshot.release(),
    })
  })
}

function readerOf(parts: ReadonlyMap<string, Pick<BackupSource, 'read'>>): BackupSource['read'] {
  return (name, offset, length, done) => {
    const part = parts.get(name)
    if (part !== undefined) return part.read(name, offset, length, done)
    done(
      Object.assign(new Error(`the backup has no SSTable '${name}'`), { code: 'NOT_FOUND' }),
      Buffer.alloc(0),
    )
  }
}

class ShardedCapture {
  readonly #options: CaptureOptions
  /** All three are indexed by group. */
  readonly #captures: readonly GroupCapture[]
  readonly #manifests: Buffer[] = []
  readonly #tails: CapturedTail[] = []
  #restorePoint = 0

  constructor(options: CaptureOptions) {
    this.#options = options
    this.#captures = Array.from({ length: options.groups.shardCount + 1 }, (_, id) => options.captureOf(id))
  }

  run(done: Callback<BackupSource>): void {
    const { clusterId } = this.#options.identity()
    steps(
      [
        this.#collect(this.#manifests, (capture, _id, next) => capture.checkpoint(next)),
        (next) => this.#markRestorePoint(next),
        this.#collect(this.#tails, (capture, id, next) =>
          capture.tail(this.#restorePoint, logTailName(clusterId, this.#restorePoint, id), next),
        ),
      ],
      (error) => {
        if (error === null) return done(null, this.#source())
        this.#release()
        done(error, undefined)
      },
    )
  }

  /** A step that works on the groups concurrently, and waits for all. */
  #collect<T>(
    results: T[],
    work: (capture: GroupCapture, id: number, next: Callback<T>) => void,
  ): CallbackStep {
    return (done) => {
      let left = this.#captures.length
      let failure: Error | null = null
      for (const [id, capture] of this.#captures.entries()) {
        work(
          capture,
          id,
          asCallback<T>((error, result) => {
            if (error === null) results[id] = result
            else failure ??= error
            if (--left === 0) done(failure)
          }),
        )
      }
    }
  }

  /** The record is proposed after all checkpoints, so it follows each of them. Only its reply tells its number. */
  #markRestorePoint(done: Callback): void {
    this.#options.groups.meta.submit(emptyRecordCommand(), ({ reply, error }) => {
      const text = reply.toString('utf8', 1).trim()
      this.#restorePoint = Number(text)
      if (error === null && this.#restorePoint > 0) done(null)
      else done(backupRefusal('NOT_READY', `the backup's restore point could not be recorded: ${text}`))
    })
  }

  #source(): BackupSource {
    const groups = this.#manifests.map((manifest, id) => ({ manifest, tail: must(this.#tails[id], 'tail') }))
    const parts = new Map<string, GroupCapture>()
    for (const [id, { manifest, tail }] of groups.entries())
      for (const { name } of [tail, ...manifestSSTables(decodeManifest(manifest))])
        parts.set(name, must(this.#captures[id], 'capture'))
    const { lastIndex: index, lastTerm: term } = must(this.#tails[META_GROUP], 'tail')
    const summary = summarizeGroups(this.#tails.map((tail) => tail.summary))
    return {
      head: {
        ...this.#options.identity(),
        index,
        term,
        lastChecksum: null,
        ...summary,
        shards: groups.length - 1,
      },
      manifest: encodeShardedManifest({ restorePoint: this.#restorePoint, groups }),
      read: readerOf(parts),
      release: () => this.#release(),
    }
  }

  #release(): void {
    for (const capture of this.#captures) capture.release()
  }
}

/**
 * State capture: the files from which a backup is copied. Each group passes a linearizable read barrier and takes a
 * checkpoint, which is the first durable manifest that covers it. That is all without shards. With shards, the
 * checkpoints are from different times, so an empty catalog record then marks a restore point, and each group's log up
 * to that record is captured too (M20, M21).
 */

import type { ExecuteOptions } from '../api/execute.ts'
import type { Checkpoint, Group, RetainedLog } from '../api/group.ts'
import type { Groups } from '../api/groups.ts'
import type { ShardMap } from '../api/shard-map.ts'
import { emptyRecordCommand } from '../engine/shards/commands.ts'
import { type StateSummary, summarize, summarizeGroups, summarizeState } from '../engine/state-summary.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import { type ErrorCode, errorMeaning } from '../protocol/errors.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { logTailName } from '../storage/backup/names.ts'
import { encodeShardedManifest } from '../storage/backup/sharded-manifest.ts'
import type { BackupHeader, BackupSource } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { type CallbackStep, steps } from '../storage/steps.ts'
import { LogTailSource } from './log-tail-source.ts'

/** How long the local replicas may take to apply the restore point's record. */
const RESTORE_POINT_MS = 15_000
const POLL_MS = 10

export interface CaptureOptions {
  readonly clock: Clock
  readonly groups: Groups
  readonly shardMap: ShardMap
  readonly identity: () => Pick<BackupHeader, 'clusterId' | 'node' | 'version'>
  readonly barrier: ExecuteOptions
}

/** The source must be released exactly once. */
export function captureState(options: CaptureOptions, done: Callback<BackupSource>): void {
  // A node that is still starting knows its shards only when the meta group answers.
  passBarrier(options.groups.meta, options.barrier, (error) => {
    const refusal = error ?? checkShards(options)
    if (refusal === null) new StateCapture(options).run(done)
    else done(refusal, undefined as never)
  })
}

/** Backups and archived logs come from local replicas, so the node must serve every shard. */
export function checkShards({ groups, shardMap }: Pick<CaptureOptions, 'groups' | 'shardMap'>): Error | null {
  for (let shard = 1; shard <= groups.shardCount; shard++)
    if (shardMap.localState(shard) !== 'serving') return missingShard(shard)
  return null
}

export function missingShard(shard: number): Error {
  return backupRefusal(
    'NOT_READY',
    `it does not serve shard ${shard}, and backups require a node that has every shard`,
  )
}

function passBarrier(group: Group, options: ExecuteOptions, done: Callback): void {
  const detail = group.id === META_GROUP ? '' : `a backup requires shard ${group.id}`
  group.readBarrier({ ...options, consistency: 'linearizable' }, (error) =>
    done(error === null ? null : backupRefusal(error, detail)),
  )
}

/** A step that works on the groups concurrently. It waits for all, so that nothing is acquired after an error. */
function inGroups(groups: readonly Group[], work: (group: Group, next: Callback) => void): CallbackStep {
  return (done) => {
    let left = groups.length
    let failure: Error | null = null
    for (const group of groups) {
      work(group, (error) => {
        failure ??= error
        if (--left === 0) done(failure)
      })
    }
  }
}

/** The message is shown to users unchanged. */
export function backupRefusal(code: ErrorCode, detail: string): Error {
  return Object.assign(new Error([errorMeaning(code), detail].filter(Boolean).join(': ')), { code })
}

/** A group's state right after a catalog record, and the entry that has the record. */
interface RecordMark extends StateSummary {
  readonly index: number
}

class StateCapture {
  readonly #options: CaptureOptions
  /** All four are indexed by group. */
  readonly #checkpoints: Checkpoint[] = []
  readonly #logs: RetainedLog[] = []
  readonly #marks: RecordMark[] = []
  readonly #tails: LogTailSource[] = []
  #restorePoint = 0
  /** Set when a replica is deleted. No further step runs. */
  #lost: Error | null = null

  constructor(options: CaptureOptions) {
    this.#options = options
  }

  run(done: Callback<BackupSource>): void {
    const { groups, barrier } = this.#options
    const checkpoints = inGroups(groups.all, (group, next) => this.#checkpoint(group, next))
    const withShards: CallbackStep[] = [
      inGroups(groups.shards, (group, next) => passBarrier(group, barrier, next)),
      checkpoints,
      (next) => this.#markRestorePoint(next),
      ...groups.all.map(
        ({ id }) =>
          (next: Callback) =>
            this.#measureTail(id, next),
      ),
    ]
    const stop = groups.listen({
      added: () => {},
      removed: ({ id }) => {
        this.#lost = missingShard(id)
        this.#release()
      },
    })
    const unlessLost = (step: CallbackStep) => (next: Callback) => step((error) => next(this.#lost ?? error))
    steps(groups.shardCount === 0 ? [checkpoints] : withShards.map(unlessLost), (error) => {
      stop()
      if (error === null) return done(null, this.#source())
      this.#release()
      done(error, undefined as never)
    })
  }

  #checkpoint(group: Group, done: Callback): void {
    if (this.#options.groups.shards.length > 0) this.#logs[group.id] = group.retainLog()
    group.checkpoint((checkpoint) => {
      if (checkpoint === null)
        return done(backupRefusal('NOT_READY', 'its state could not be flushed to disk in time'))
      this.#checkpoints[group.id] = checkpoint
      done(null)
    })
  }

  /** The record is proposed after all checkpoints, so it follows each of them. Only its reply tells its number. */
  #markRestorePoint(done: Callback): void {
    const { groups, clock } = this.#options
    const watches = groups.all.map((group) => watchRecords(group, must(this.#logs[group.id], 'log')))
    const end = (error: Error | null): void => {
      for (const { stop } of watches) stop()
      done(error)
    }
    const wait = (untilMs: number): void => {
      const late = groups.all.find(({ state }) => state.sharding.version < this.#restorePoint)
      if (late !== undefined) {
        if (clock.monotonicMs() < untilMs) return void clock.setTimer(POLL_MS, () => wait(untilMs))
        return end(
          backupRefusal('BEHIND', `shard ${late.id} did not reach the backup's restore point in time`),
        )
      }
      this.#marks.push(...watches.flatMap(({ marks }) => marks.get(this.#restorePoint) ?? []))
      end(
        this.#marks.length === watches.length
          ? null
          : backupRefusal('BEHIND', 'it installed a Raft snapshot during the backup'),
      )
    }
    groups.meta.submit(emptyRecordCommand(), ({ reply, error }) => {
      const text = reply.toString('utf8', 1).trim()
      this.#restorePoint = Number(text)
      if (error === null && this.#restorePoint > 0) wait(clock.monotonicMs() + RESTORE_POINT_MS)
      else end(backupRefusal('NOT_READY', `the backup's restore point could not be recorded: ${text}`))
    })
  }

  #measureTail(group: number, done: Callback): void {
    const name = logTailName(this.#options.identity().clusterId, this.#restorePoint, group)
    const tail = new LogTailSource(
      name,
      must(this.#logs[group], 'log'),
      must(this.#marks[group], 'mark').index,
    )
    this.#tails.push(tail)
    tail.measure(must(this.#checkpoints[group], 'checkpoint').snapshot.index + 1, done)
  }

  #source(): BackupSource {
    const readers = new Map<string, BackupSource['read']>()
    for (const { snapshot, read } of this.#checkpoints)
      for (const { name } of snapshot.files) readers.set(name, read)
    for (const tail of this.#tails)
      readers.set(tail.name, (_name, offset, length, done) => tail.read(offset, length, done))
    return {
      ...this.#description(),
      read(name, offset, length, done) {
        const read = readers.get(name)
        if (read !== undefined) return read(name, offset, length, done)
        done(
          Object.assign(new Error(`the backup has no SSTable '${name}'`), { code: 'NOT_FOUND' }),
          Buffer.alloc(0),
        )
      },
      release: () => this.#release(),
    }
  }

  #description(): Pick<BackupSource, 'head' | 'manifest'> {
    const identity = this.#options.identity()
    const [metaTail] = this.#tails
    if (metaTail === undefined) {
      const { snapshot, lastChecksum, engineState } = must(this.#checkpoints[META_GROUP], 'checkpoint')
      const { index, term, manifest } = snapshot
      return { head: { ...identity, index, term, lastChecksum, ...summarizeState(engineState) }, manifest }
    }
    const groups = this.#checkpoints.map(({ snapshot }, id) => ({
      manifest: snapshot.manifest,
      tail: must(this.#tails[id], 'tail'),
    }))
    const entry = { index: metaTail.lastIndex, term: metaTail.lastTerm, lastChecksum: null }
    return {
      head: { ...identity, ...entry, ...summarizeGroups(this.#marks), shards: groups.length - 1 },
      manifest: encodeShardedManifest({ restorePoint: this.#restorePoint, groups }),
    }
  }

  /** After an error, some groups have no checkpoint. */
  #release(): void {
    for (const checkpoint of this.#checkpoints.splice(0)) checkpoint?.snapshot.release()
    for (const log of this.#logs.splice(0)) log.release()
  }
}

/** Collects a mark for each catalog record that the group applies from its log, by the record's number. */
function watchRecords(
  { state }: Group,
  log: RetainedLog,
): { marks: ReadonlyMap<number, RecordMark>; stop: () => void } {
  const marks = new Map<number, RecordMark>()
  let { version } = state.sharding
  const stop = state.sharding.onChange(() => {
    if (state.sharding.version === version) return
    version = state.sharding.version
    const index = log.currentIndex()
    if (index !== null) marks.set(version, { ...summarize(state), index })
  })
  return { marks, stop }
}

/**
 * Restore point replay (M21): chooses the point, supplies each group's log up to it, and checks that the group
 * arrives there. The meta group's records appear only when its log is applied. If it turns out to lack the chosen one,
 * the restore starts over with the last that it has.
 */
import type { ShardingView } from '../../engine/shards/sharding.ts'
import { withoutStore } from '../../engine/state-summary.ts'
import { must } from '../../lib/assert.ts'
import { codedError } from '../../lib/coded-error.ts'
import { type Entry, entryChecksum } from '../../protocol/entry.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import { type ArchivedEntries, readArchive } from '../../storage/backup/archive-reader.ts'
import {
  RESTORE_POINT_AGE_MAX_MS,
  RESTORE_POINT_INTERVAL_MS,
  type ShardedManifest,
} from '../../storage/backup/sharded-manifest.ts'
import type { BackupSource, BackupTarget } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { decodeManifest } from '../../storage/lsm/manifest.ts'
import { eachInSeries } from '../../storage/steps.ts'
import type { StateSource } from './copy-state.ts'
import { LogTailReader } from './log-tail-reader.ts'
import type { OfflineState } from './offline-state.ts'
import { type ArchivedPoint, commonPoints, findRestorePoints, pointsUntil } from './restore-points.ts'

/** The code of the error after which the restore must start over. */
export const EARLIER_POINT = 'EARLIER_POINT'

export interface RestorePointReplayOptions {
  readonly backup: BackupSource & StateSource
  readonly archive?: BackupTarget | null
  readonly untilMs: number
  readonly onWarning?: (text: string) => void
}

export class RestorePointReplay {
  readonly #options: RestorePointReplayOptions
  readonly #manifest: ShardedManifest
  /** The restore points after the backup's own, up to the chosen one; null before the search. */
  #points: readonly ArchivedPoint[] | null = null
  /** How many of them the group that is being replayed has passed, with the same digest. */
  #passed = 0

  constructor(options: RestorePointReplayOptions, manifest: ShardedManifest) {
    this.#options = options
    this.#manifest = manifest
  }

  get point(): Pick<ArchivedPoint, 'number' | 'timeMs'> {
    return (
      this.#points?.at(-1) ?? {
        number: this.#manifest.restorePoint,
        timeMs: this.#options.backup.head.timeMs,
      }
    )
  }

  get usesArchive(): boolean {
    return this.point.number > this.#manifest.restorePoint
  }

  /** `onEntries` is told how many more entries have been searched. */
  choosePoint(onEntries: (count: number) => void, done: Callback): void {
    const { archive = null, untilMs } = this.#options
    const { groups, restorePoint: after } = this.#manifest
    if (archive === null || this.#points !== null) return done(null)
    let newestMs = 0
    const search = (group: number, next: Callback): void => {
      const { meta } = decodeManifest(must(groups[group], 'group').manifest)
      const { offsetMs } = withoutStore(decodeMeta(meta).engine).wallTime
      findRestorePoints(
        { log: this.#logOf(group, archive), offsetMs, after, untilMs, onEntries },
        (error, found) => {
          if (error !== null) return next(error)
          this.#points = commonPoints(this.#points ?? found, found)
          newestMs = Math.max(newestMs, found.at(-1)?.markedMs ?? 0)
          next(null)
        },
      )
    }
    eachInSeries([...groups.keys()].slice(1), search, (error) => {
      this.#points = pointsUntil(this.#points ?? [], untilMs)
      if (error === null) this.#warnOfMissingWrites(newestMs)
      done(error)
    })
  }

  /** Returns the group's entries after its manifest. They may go on after the restore point. */
  beginReplay(group: number, sharding: ShardingView): ArchivedEntries {
    this.#passed = 0
    const stop = sharding.onChange(() => {
      const next = this.#points?.[this.#passed]
      if (next?.number === sharding.version && next.digest === sharding.head.digest.toString('base64'))
        this.#passed++
      if (sharding.version >= this.point.number) stop()
    })
    return this.#logOf(group, this.usesArchive ? (this.#options.archive ?? null) : null)
  }

  /** M20: every group must have reached the same catalog record. Call it right after the group's replay. */
  mismatch(states: readonly OfflineState[], group: number): Error | null {
    const what = `group ${group} does not reach restore point ${this.point.number}`
    if (this.#points !== null && this.#passed < this.#points.length) {
      this.#points = this.#points.slice(0, this.#passed)
      this.#warn(`the archived log of ${what}, so the restore starts over with an earlier one`)
      return codedError(EARLIER_POINT, what)
    }
    const { sharding } = must(states[group], 'state').engine
    const { digest } = must(states[META_GROUP], 'state').engine.sharding.head
    const isThere = sharding.group === group && sharding.version === this.point.number
    return isThere && sharding.head.digest.equals(digest) ? null : new CorruptError('backup', 0, what)
  }

  /** `newestMs` is when the last restore point that any shard has was marked. */
  #warnOfMissingWrites(newestMs: number): void {
    const { untilMs } = this.#options
    const { timeMs } = this.point
    const markedMs = this.#points?.at(-1)?.markedMs ?? timeMs
    const [goalMs, goal] = Number.isFinite(untilMs)
      ? [untilMs, '--until']
      : [newestMs, 'the last one of another shard']
    const since = (ms: number): string => `${Math.round((ms - markedMs) / 1000)} s`
    if (goalMs - markedMs > RESTORE_POINT_AGE_MAX_MS)
      this.#warn(`the last restore point that all groups have is ${since(goalMs)} before ${goal}`)
    if (timeMs - markedMs > RESTORE_POINT_INTERVAL_MS)
      this.#options.onWarning?.(
        `a shard applied the restore point ${since(timeMs)} after it was marked. Writes to other groups in that time are not restored`,
      )
  }

  #warn(what: string): void {
    this.#options.onWarning?.(`${what}. Later writes are not restored`)
  }

  /** The group's log tail, and then the archived log that continues its last entry. */
  #logOf(group: number, target: BackupTarget | null): ArchivedEntries {
    const { backup } = this.#options
    const { manifest, tail } = must(this.#manifest.groups[group], 'group')
    const tailReader = new LogTailReader(backup, tail, decodeManifest(manifest).index + 1)
    if (target === null) return tailReader
    let last: Entry | undefined
    let archived: ArchivedEntries | null = null
    const next = (done: Callback<readonly Entry[]>): void => {
      if (archived !== null) return archived.next(done)
      tailReader.next((error, entries) => {
        if (error !== null) return done(error, undefined)
        last = entries.at(-1) ?? last
        if (entries.length > 0 || last === undefined) return done(null, entries)
        const { index, term } = last
        const head = { clusterId: backup.head.clusterId, index, term, lastChecksum: entryChecksum(last) }
        archived = readArchive({ target, group, head })
        archived.next(done)
      })
    }
    return { next }
  }
}

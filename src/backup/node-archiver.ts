/**
 * Node archiver: archives the logs of all groups, wherever their replicas are (M21). A restore needs every group, so
 * the archive is as recent as its oldest log, and a gap in one log is a gap in all.
 */
import { must } from '../lib/assert.ts'
import { codedError, errorCode } from '../lib/coded-error.ts'
import type { PeerId } from '../protocol/members.ts'
import { backupName } from '../storage/backup/names.ts'
import { readBackupFile } from '../storage/backup/read-backup.ts'
import { lastEntries } from '../storage/backup/sharded-manifest.ts'
import type { BackupTarget } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { eachInSeries } from '../storage/steps.ts'
import { type ArchiveOutcome, LogArchiver, type LogArchiverOptions } from './log-archiver.ts'
import type { OwnBackup } from './own-backups.ts'
import type { ShardLogs } from './shard-logs.ts'

/** Such a backup cannot be restored, so no log needs to follow it. */
const UNUSABLE = new Set(['ENOENT', 'CORRUPT'])

export class NodeArchiver {
  /** Indexed by group. */
  readonly #archivers: readonly LogArchiver[]
  /** Each group's last entry, from the descriptors that were read. */
  readonly #lastEntries = new WeakMap<OwnBackup, readonly number[]>()
  /** Null without shards. */
  readonly #shardLogs: ShardLogs | null

  constructor(logs: readonly LogArchiverOptions[], shardLogs: ShardLogs | null) {
    this.#shardLogs = shardLogs
    this.#archivers = logs.map((options) => new LogArchiver(options))
  }

  get untilMs(): number {
    return Math.min(...this.#archivers.map(({ untilMs }) => untilMs))
  }

  get waitingBytes(): number {
    return this.#archivers.reduce((sum, { waitingBytes }) => sum + waitingBytes, 0)
  }

  /** A new replica lacks unarchived entries, so the archive depends on the older ones until it has caught up. */
  get isExposed(): boolean {
    return this.#archivers.some(
      ({ index }, group) => index > 0 && this.#shardLogs?.isMissedBySome(group, index),
    )
  }

  dependsOn(node: PeerId, shard: number): boolean {
    return !this.#shardLogs?.isHeldWithout(node, shard, must(this.#archivers[shard], 'archiver').index)
  }

  poll(done: () => void): void {
    if (this.#shardLogs === null) done()
    else
      this.#shardLogs.poll(
        this.#archivers.map(({ index }) => index),
        done,
      )
  }

  freeIndex(group: number): number {
    return must(this.#archivers[group], 'archiver').freeIndex
  }

  forget(): void {
    for (const archiver of this.#archivers) archiver.forget()
  }

  requestRecheck(): void {
    for (const archiver of this.#archivers) archiver.requestRecheck()
  }

  archive(target: BackupTarget, backups: readonly OwnBackup[], done: Callback<ArchiveOutcome>): void {
    this.poll(() =>
      this.#archiveAll(target, backups, (error, outcome) => {
        if (error !== null) return done(error, undefined)
        const lost = this.#archivers.findIndex((archiver) => archiver.goal().index === 0)
        done(lost > 0 ? codedError('GONE', `no replica of shard ${lost} is reachable`) : null, outcome)
      }),
    )
  }

  /**
   * All goals are fixed at once, and the meta group goes first. No shard is ahead of it (M10), so the archive has the
   * origin of every record in a shard's log, and nothing is written next to another history.
   */
  #archiveAll(target: BackupTarget, backups: readonly OwnBackup[], done: Callback<ArchiveOutcome>): void {
    const goals = this.#archivers.map((archiver) => archiver.goal())
    const from = (group: number, soFar: ArchiveOutcome): void => {
      const archiver = this.#archivers[group]
      if (archiver === undefined) return done(null, soFar)
      const bases = this.#basesOf(group, backups)
      if (bases.length === 0 && backups.length > 0) return done(null, 'gap')
      const next: Callback<ArchiveOutcome> = (error, outcome) => {
        if (error !== null) done(error, undefined)
        else if (outcome === 'gap' || outcome === 'unknown') done(null, outcome)
        else from(group + 1, outcome === 'behind' ? outcome : soFar)
      }
      archiver.archive(target, bases, next, goals[group])
    }
    if (this.#archivers.length === 1) return from(0, 'archived')
    const read = (backup: OwnBackup, next: Callback): void => this.#readDescriptor(target, backup, next)
    const unread = backups.filter((backup) => this.#entriesOf(backup) === undefined)
    eachInSeries(unread, read, (error) => (error === null ? from(0, 'archived') : done(error, 'unknown')))
  }

  #entriesOf(backup: OwnBackup): readonly number[] | undefined {
    return backup.lastEntries ?? this.#lastEntries.get(backup)
  }

  /** The backups, each with the group's last entry as its index. */
  #basesOf(group: number, backups: readonly OwnBackup[]): readonly OwnBackup[] {
    if (this.#archivers.length === 1) return backups
    return backups.flatMap((backup) => {
      const index = this.#entriesOf(backup)?.[group]
      return index === undefined ? [] : [{ ...backup, index }]
    })
  }

  #readDescriptor(target: BackupTarget, backup: OwnBackup, done: Callback): void {
    readBackupFile(target, backupName(backup.id), (error, contents) => {
      if (error !== null && !UNUSABLE.has(errorCode(error))) return done(error)
      this.#lastEntries.set(backup, error === null ? lastEntries(contents) : [])
      done(null)
    })
  }
}

/**
 * Backup scrub: slowly verifies the objects at the backup destination, so that damage is found before a restore needs
 * them. After each backup it reads the objects that became due since the previous one. A damaged SSTable triggers
 * another backup, which rewrites those that it needs (take-backup.ts) and so repairs all backups that share them.
 */
import type { Clock } from '../lib/clock.ts'
import { errorCode } from '../lib/coded-error.ts'
import { crc32 } from '../lib/crc32.ts'
import type { Logger } from '../lib/logger.ts'
import { parseArchiveSegmentName } from '../storage/backup/archive-format.ts'
import { verifyArchiveSegment } from '../storage/backup/archive-verify.ts'
import { SSTABLES_PREFIX, sstableCrc } from '../storage/backup/names.ts'
import { type BackupTarget, pathIn, type ReadableTarget, type StoredObject } from '../storage/backup/types.ts'
import { verifyStoredSSTable } from '../storage/backup/verify-sstable.ts'
import type { OnDamage } from '../storage/damage.ts'
import type { Callback } from '../storage/disk.ts'
import { eachInSeries } from '../storage/steps.ts'
import { notLeading } from './leader-destination.ts'

/** Each object is verified once in this period. */
export const ROUND_MS = 7 * 24 * 60 * 60 * 1000
/** The pause before each read of up to 1 MiB. */
const PAUSE_MS = 200

export interface BackupScrubberOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly leads: () => boolean
  readonly destination: (done: Callback<BackupTarget>) => void
}

export class BackupScrubber {
  readonly #options: BackupScrubberOptions
  /** Names of the objects that are damaged. */
  readonly damaged = new Set<string>()
  /** The last pass found newly damaged SSTables, which the newest backup may need. */
  wantsBackup = false
  #hasFoundTable = false
  #isBusy = false
  /** The log time of the newest backup at the last pass; null before the first pass as leader. */
  #lastBackupMs: number | null = null
  /** All objects that were due before this time have been read. */
  #readMs = 0

  constructor(options: BackupScrubberOptions) {
    this.#options = options
  }

  onLeadership(): void {
    this.#lastBackupMs = null
    this.damaged.clear()
    this.wantsBackup = false
  }

  /** `newestMs` is the log time at which the newest backup started. */
  tick(newestMs: number): void {
    if (this.#isBusy || newestMs === this.#lastBackupMs) return
    if (this.#lastBackupMs === null) this.#readMs = newestMs
    this.#lastBackupMs = newestMs
    this.#isBusy = true
    this.#hasFoundTable = false
    const sinceMs = this.#readMs
    this.#options.destination((error, destination) => {
      const end = (failure: Error | null): void => {
        this.#isBusy = false
        this.wantsBackup ||= this.#hasFoundTable
        // The backup job reports problems with the destination as a whole.
        if (failure === null) this.#readMs = newestMs
      }
      if (error === null) this.#read(destination, (name) => isScrubDue(name, sinceMs, newestMs), end)
      else end(error)
    })
  }

  #read(destination: BackupTarget, isWanted: (name: string) => boolean, done: Callback): void {
    destination.list(SSTABLES_PREFIX, (error, tables) => {
      if (error !== null) return done(error)
      destination.list('log/', (failure, segments) => {
        if (failure !== null) return done(failure)
        const objects = [...tables, ...segments]
        const present = new Set(objects.map(({ name }) => name))
        for (const name of this.damaged) if (!present.has(name)) this.damaged.delete(name)
        const wanted = objects.filter(({ name }) => isWanted(name) || this.damaged.has(name))
        eachInSeries(wanted, (object, next) => this.#check(destination, object, next), done)
      })
    })
  }

  #check(destination: BackupTarget, object: StoredObject, done: Callback): void {
    const { clock, logger, leads } = this.#options
    const { name } = object
    const file = pathIn(destination, name)
    let found = ''
    /** Another process may remove it meanwhile. */
    let isGone = false
    const onDamage: OnDamage = (_, offset, what) => {
      found ||= `${what} at offset ${offset}`
    }
    const slow: ReadableTarget = {
      location: destination.location,
      read: (_, offset, length, answer) =>
        void clock.setTimer(PAUSE_MS, () => {
          const none = Buffer.alloc(0)
          if (!leads()) return answer(notLeading(), none)
          destination.read(name, offset, length, (...completion) => {
            isGone ||= errorCode(completion[0]) === 'ENOENT'
            answer(...completion)
          })
        }),
    }
    const crc = sstableCrc(name)
    const end = (error: Error | null): void => {
      if (error !== null && !isGone) return done(error)
      if (found === '' || isGone) this.damaged.delete(name)
      else if (!this.damaged.has(name)) {
        this.damaged.add(name)
        this.#hasFoundTable ||= crc !== null
        logger.error('A backup file is damaged', { event: 'backup_damaged', file, what: found })
      }
      done(null)
    }
    const segment = parseArchiveSegmentName(name)
    if (crc !== null) {
      verifyStoredSSTable(slow, { ...object, path: file, crc, onRead: () => {} }, onDamage, end)
    } else if (segment !== null) verifyArchiveSegment(slow, { ...object, ...segment }, onDamage, end)
    else done(null)
  }
}

/** A hash of the name fixes its time in each round, so successive leaders need no shared state. */
export function isScrubDue(name: string, sinceMs: number, untilMs: number): boolean {
  const offsetMs = (crc32(Buffer.from(name)) / 2 ** 32) * ROUND_MS
  const rounds = (atMs: number): number => Math.floor((atMs - offsetMs) / ROUND_MS)
  return rounds(untilMs) > rounds(sinceMs)
}

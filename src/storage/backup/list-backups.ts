/** Listing of the backups at a destination. It reads only their headers, so that a long list is fast. */
import { errorCode } from '../../lib/coded-error.ts'
import type { Callback } from '../disk.ts'
import { eachInSeries } from '../steps.ts'
import { type BackupSummary, decodeSummary, HEAD_BYTES } from './backup-file.ts'
import { checkedListing } from './checked-listing.ts'
import { decodeInto } from './decode-into.ts'
import { backupName, compareIds, idOfBackup, idOfInProgress, parseBackupId } from './names.ts'
import { type BackupTarget, pathIn } from './types.ts'

export interface StoredBackup extends BackupSummary {
  readonly id: string
  /** When the backup was taken. `head.timeMs` is the time of the last write in it. */
  readonly madeMs: number
}

/** A file that is named like a backup but cannot be read as one. */
export interface UnreadableBackup {
  readonly id: string
  readonly error: Error
}

export interface BackupListing {
  /** Oldest first. */
  readonly backups: readonly StoredBackup[]
  readonly unreadable: readonly UnreadableBackup[]
}

/**
 * Fails if the destination cannot be listed, or with WRONG_KEY: all its objects have the same key, or none. A
 * destination that does not exist yet is empty.
 */
export function listBackups(target: BackupTarget, done: Callback<BackupListing>): void {
  const backups: StoredBackup[] = []
  const unreadable: UnreadableBackup[] = []
  checkedListing(target, '', [], (error, objects) => {
    if (error !== null) return done(error, { backups, unreadable })
    const ids = objects.flatMap(({ name }) => idOfBackup(name) ?? []).toSorted(compareIds)
    const read = (id: string, next: Callback): void =>
      readBackupSummary(target, id, (failure, summary) => {
        if (failure === null) backups.push({ id, madeMs: parseBackupId(id)?.timeMs ?? 0, ...summary })
        else if (errorCode(failure) === 'WRONG_KEY') return next(failure)
        // Removed since it was listed.
        else if (errorCode(failure) !== 'ENOENT') unreadable.push({ id, error: failure })
        next(null)
      })
    eachInSeries(ids, read, (failure) => done(failure, { backups, unreadable }))
  })
}

function readBackupSummary(target: BackupTarget, id: string, done: Callback<BackupSummary>): void {
  const name = backupName(id)
  target.read(name, 0, HEAD_BYTES, (error, bytes) => {
    if (error === null) decodeInto(() => decodeSummary(bytes, pathIn(target, name)), done)
    else done(error, undefined)
  })
}

/**
 * Fails with WRONG_KEY if the stored backups use a different key from `target`, or if only one side has a key. Call it
 * before writing or deleting anything.
 */
export function checkKey(target: BackupTarget, done: Callback): void {
  checkedListing(target, '', [], (error, objects) => {
    if (error !== null) return done(error)
    const found = objects.flatMap(({ name }) => {
      const id = idOfBackup(name) ?? idOfInProgress(name)
      return id === null ? [] : [{ id, name }]
    })
    const newest = found.toSorted((a, b) => compareIds(a.id, b.id)).at(-1)?.name
    if (newest === undefined) return done(null)
    target.read(newest, 0, HEAD_BYTES, (failure, bytes) => {
      if (failure !== null) return done(errorCode(failure) === 'WRONG_KEY' ? failure : null)
      decodeInto(
        () => decodeSummary(bytes, pathIn(target, newest)),
        (refusal, _) => done(errorCode(refusal) === 'WRONG_KEY' ? refusal : null),
      )
    })
  })
}

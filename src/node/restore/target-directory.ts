/**
 * The target directory of a restore. It must be empty or hold an unfinished restore; any other contents belong to
 * someone else and are never deleted.
 */

import type { Clock } from '../../lib/clock.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { TRACE_FILE } from '../../replica/apply-trace.ts'
import { readIdentity } from '../../storage/data-directory.ts'
import type { Callback, Disk } from '../../storage/disk.ts'
import { removeTree } from '../../storage/remove-tree.ts'
import { type CallbackStep, eachInSeries, steps } from '../../storage/steps.ts'

/** Leftovers of locks and of a write cut off by a power loss, and what file systems keep in their roots. */
const IGNORED_NAMES = /^(lock-.*|LOCK-.*|IDENTITY\.tmp|lost\+found)$/
/** The subdirectories that a restore creates. */
export const RESTORED_PARTS: readonly string[] = ['store', 'log']

/** The subdirectory that holds the old groups while a restore changes the number of shards (M22). */
export const OLD_GROUPS = 'old-groups'

const SPACE_WAIT_MS = 10_000
const SPACE_POLL_MS = 500

/** Whether a directory with this entry still counts as empty. */
export function isIgnoredName(name: string): boolean {
  return IGNORED_NAMES.test(name)
}

/** Fails with NOT_EMPTY if the directory holds anything other than the leftovers of a restore. */
export function requireEmpty(disk: Disk, folder: string, done: Callback): void {
  disk.list(folder, (error, names) => {
    if (error !== null) return done(error)
    const found = names.filter((name) => !isIgnoredName(name)).sort()
    if (found.length === 0) return done(null)
    readIdentity(disk, folder, (failure, identity) => {
      const command = failure === null ? identity?.unfinished?.command : undefined
      if (command === 'restore') return done(null)
      const what =
        command === undefined
          ? `it contains ${found.slice(0, 3).join(', ')}`
          : `it contains an unfinished 'kvorum ${command}'`
      const refusal = codedError('NOT_EMPTY', `${folder} is not empty: ${what}`)
      if (found.some((name) => !RESTORED_PARTS.includes(name))) return done(refusal)
      countIn(
        disk,
        found.map((part) => `${folder}/${part}`),
        (count) => done(count === 0 ? null : refusal),
      )
    })
  })
}

/** The total number of entries in the directories. Those that a failed restore leaves are empty. */
function countIn(disk: Disk, folders: readonly string[], done: (count: number) => void): void {
  let count = 0
  const check = (folder: string, next: Callback): void =>
    disk.list(folder, (error, names) => {
      count += error === null ? names.length : 1
      next(null)
    })
  eachInSeries(folders, check, () => done(count))
}

/** Fails with ENOSPC if the bytes do not fit. Some file systems take seconds to free the space of removed files. */
export function requireSpace(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  folder: string,
  neededBytes: number,
  done: Callback,
): void {
  const untilMs = clock.monotonicMs() + SPACE_WAIT_MS
  const check = (): void =>
    disk.space(folder, (error, space) => {
      if (error !== null || space.freeBytes >= neededBytes) return done(error)
      if (clock.monotonicMs() < untilMs) return void clock.setTimer(SPACE_POLL_MS, check)
      const what = `${folder} has ${space.freeBytes} bytes free, but the backup needs ${neededBytes}`
      done(codedError('ENOSPC', what))
    })
  check()
}

/** Removes what an unfinished restore has written, but keeps the unfinished mark. */
export function clearDirectory(disk: Disk, folder: string, done: Callback): void {
  const parts = RESTORED_PARTS.map((part) => clearPart(disk, `${folder}/${part}`))
  const trees = ['shards', OLD_GROUPS].map((name): CallbackStep => {
    return (next) => removeTree(disk, `${folder}/${name}`, next)
  })
  steps([...parts, ...trees, removed(disk, `${folder}/formation`)], done)
}

/** Like clearDirectory(), but removes the mark as well. */
export function discardRestore(disk: Disk, folder: string, done: Callback): void {
  steps(
    [
      (next) => clearDirectory(disk, folder, next),
      traceRemoved(disk, folder),
      removed(disk, `${folder}/IDENTITY`),
      (next) => disk.syncFolder(folder, next),
    ],
    done,
  )
}

/** The positions in the apply trace belong to the former cluster's log. */
export function traceRemoved(disk: Disk, folder: string): CallbackStep {
  return removed(disk, `${folder}/${TRACE_FILE}`)
}

function clearPart(disk: Disk, folder: string): CallbackStep {
  return (next) =>
    disk.list(folder, (error, names) => {
      if (errorCode(error) === 'ENOENT') return next(null)
      if (error !== null) return next(error)
      steps(
        [...names.map((name) => removed(disk, `${folder}/${name}`)), (then) => disk.syncFolder(folder, then)],
        next,
      )
    })
}

function removed(disk: Disk, path: string): CallbackStep {
  return (next) => disk.remove(path, (error) => next(errorCode(error) === 'ENOENT' ? null : error))
}

/**
 * Listings for callers that draw conclusions from what is absent: cleanup, restore and the log archiver. A store can
 * omit objects without reporting an error, and a directory listing can miss a file that is being replaced. So a listing
 * is trusted only if it contains every object that is known to exist.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { Callback } from '../disk.ts'
import { eachInSeries } from '../steps.ts'
import { DestinationError } from './destination-error.ts'
import { type BackupTarget, pathIn, type StoredObject } from './types.ts'

/** How many listings are checked before an omission becomes an error. */
const TRIES = 3

/**
 * `known` names objects that existed earlier; if there are none, a first listing supplies them. Fails with INCOMPLETE
 * if the listings keep omitting one that can still be read.
 */
export function checkedListing(
  target: BackupTarget,
  prefix: string,
  known: readonly string[],
  done: Callback<readonly StoredObject[]>,
): void {
  const check = (expected: readonly string[], tries: number): void =>
    target.list(prefix, (error, objects) => {
      if (error !== null) return done(error, [])
      const listed = new Set(objects.map(({ name }) => name))
      const missing = expected.filter((name) => !listed.has(name))
      if (missing.length === 0) return done(null, objects)
      // Even if they were deleted, this listing may also have missed what replaced them.
      if (tries < TRIES) return check([...listed, ...missing], tries + 1)
      const confirm = (name: string, next: Callback): void => confirmDeleted(target, name, next)
      eachInSeries(missing, confirm, (failure) => done(failure, failure === null ? objects : []))
    })
  if (known.length > 0) return check(known, 1)
  target.list(prefix, (error, objects) => {
    if (error !== null) return done(error, [])
    const names = objects.map(({ name }) => name)
    check(names, 1)
  })
}

function confirmDeleted(target: BackupTarget, name: string, done: Callback): void {
  target.read(name, 0, 1, (error, _) => {
    if (error !== null) return done(errorCode(error) === 'ENOENT' ? null : error)
    const what = `The listing of ${target.location} is incomplete: it omits ${pathIn(target, name)}`
    done(new DestinationError('INCOMPLETE', what))
  })
}

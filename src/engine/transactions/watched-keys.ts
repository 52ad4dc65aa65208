/**
 * What WATCH remembers of a key and EXEC compares (R14): its modRevision; of one that is absent or due the negated
 * revision of the state that says so.
 */
import type { CommandContext } from '../context.ts'

export function watchTokenOf(context: CommandContext, key: Buffer): number {
  return context.header(key)?.modRevision ?? 0 - context.revision
}

/** True when the key of `database` has changed since watchTokenOf() gave `token`; coming and going are a change too. */
export function hasChangedSince(
  context: CommandContext,
  database: number,
  key: Buffer,
  token: number,
): boolean {
  return context.within(database, () => {
    const modRevision = context.header(key)?.modRevision ?? 0
    if (token > 0 || modRevision !== 0) return modRevision !== token
    const { record: due, physicalKey } = context.stored(key)
    if (due !== null) return due.modRevision > -token
    return context.presence.mayHaveComeAndGone(database, physicalKey, -token)
  })
}

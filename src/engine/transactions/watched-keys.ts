/**
 * Watch tokens: what WATCH records for a key and EXEC compares (R14). A token is the key's modRevision or, for an
 * absent or expired key, the negated revision of the state.
 */
import type { CommandContext } from '../context.ts'

export function watchTokenOf(context: CommandContext, key: Buffer): number {
  return context.header(key)?.modRevision ?? 0 - context.revision
}

/**
 * True if the key has changed since watchTokenOf() returned `token`. Creating and deleting it again is a change too.
 */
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

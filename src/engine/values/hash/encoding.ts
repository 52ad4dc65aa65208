/** The encoding that OBJECT ENCODING reports for a hash. It follows Redis' rules and never shrinks (C5). */
import type { CommandContext } from '../../context.ts'
import { type CollectionHead, Encoding } from '../../keyspace/collections/head.ts'

/** The listpack limits: the number of fields, and the length of any name or value. */
export function listpackLimits({ settings }: CommandContext): {
  readonly entries: number
  readonly value: number
} {
  return {
    entries: settings.limit('hash-max-listpack-entries'),
    value: settings.limit('hash-max-listpack-value'),
  }
}

/** Updates the encoding before a command sets fields. `words` alternates names and values. */
export function convertBeforeSet(
  context: CommandContext,
  head: CollectionHead,
  words: readonly Buffer[],
): void {
  if (head.encoding === Encoding.hashtable) return
  const { entries, value } = listpackLimits(context)
  if (words.length > 2 * entries || words.some(({ length }) => length > value)) {
    head.encoding = Encoding.hashtable
  }
}

/** Updates the encoding before a command gives a field an expiry time. */
export function convertBeforeExpire(head: CollectionHead): void {
  if (head.encoding === Encoding.listpack) head.encoding = Encoding.listpackex
}

/** Updates the encoding after the fields are set. */
export function convertAfterSet(context: CommandContext, head: CollectionHead): void {
  if (head.members > listpackLimits(context).entries) head.encoding = Encoding.hashtable
}

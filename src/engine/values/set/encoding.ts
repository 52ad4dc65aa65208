/** The encoding that OBJECT ENCODING reports for a set. It follows Redis' rules and never shrinks (C5). */
import { parseInteger } from '../../../protocol/integers.ts'
import type { CommandContext } from '../../context.ts'
import { Encoding } from '../../keyspace/collections/head.ts'

/** Redis caps the size of an intset at this, regardless of the setting. */
const INTSET_MAX = 2 ** 30
/** Bytes of the longest integer. */
const INTEGER_BYTES_MAX = 20
const MINUS = 0x2d

export function isInteger(member: Buffer): boolean {
  return parseInteger(member) !== null
}

/** The maximum number of integers in an intset. */
export function intsetMax({ settings }: CommandContext): number {
  return Math.min(settings.limit('set-max-intset-entries'), INTSET_MAX)
}

/** The encoding of a new set to which a command adds `count` members, starting with `first`. */
export function firstEncoding(context: CommandContext, first: Buffer, count: number): Encoding {
  const { settings } = context
  if (isInteger(first) && count <= settings.limit('set-max-intset-entries')) return Encoding.intset
  return count <= settings.limit('set-max-listpack-entries') ? Encoding.listpack : Encoding.hashtable
}

/** The encoding of an existing set before a command adds `count` members. */
export function encodingFor({ settings }: CommandContext, encoding: Encoding, count: number): Encoding {
  const isAbove =
    (encoding === Encoding.listpack && count > settings.limit('set-max-listpack-entries')) ||
    (encoding === Encoding.intset && count > settings.limit('set-max-intset-entries'))
  return isAbove ? Encoding.hashtable : encoding
}

/** The encoding after adding `member` made the size `count`. `longest` returns the longest member's length. */
export function encodingWith(
  context: CommandContext,
  encoding: Encoding,
  member: Buffer,
  count: number,
  longest: () => number,
): Encoding {
  if (encoding === Encoding.hashtable) return encoding
  if (encoding === Encoding.intset && isInteger(member)) {
    return count > intsetMax(context) ? Encoding.hashtable : encoding
  }
  const bytesMax = context.settings.limit('set-max-listpack-value')
  const fits =
    count <= context.settings.limit('set-max-listpack-entries') &&
    member.length <= bytesMax &&
    (encoding === Encoding.listpack || bytesMax >= INTEGER_BYTES_MAX || longest() <= bytesMax)
  return fits ? Encoding.listpack : Encoding.hashtable
}

/** Compares the integer in bytes [start, end) of `text` with `other`. Both must be in canonical decimal form. */
export function compareIntegers(text: Buffer, start: number, end: number, other: Buffer): number {
  const isNegative = text[start] === MINUS
  if (isNegative !== (other[0] === MINUS)) return isNegative ? -1 : 1
  let order = end - start - other.length
  for (let i = 0; order === 0 && i < other.length; i++) {
    order = (text[start + i] as number) - (other[i] as number)
  }
  return isNegative ? -order : order
}

/** Sorts in place, in ascending order. */
export function sortIntegers(members: Buffer[]): Buffer[] {
  return members.sort((a, b) => compareIntegers(a, 0, a.length, b))
}

/**
 * Members by chance, as SRANDMEMBER, SPOP and HRANDFIELD give them. What is drawn follows from context.draw(), so it is
 * the same on every node and when the command runs again; buckets that are not in memory are one miss for many members.
 */
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply, errorReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import { CommandAborted } from '../../state/abort.ts'
import { PRICE } from '../../state/work.ts'
import type { Collection } from './collection.ts'
import type { EntryPlace } from './entries.ts'

/** From so many members for each that is wanted on, these are drawn one by one; below it all are gone through. */
const MEMBERS_PER_DRAWN = 32
/** Draws in vain, one behind the other, after which all are gone through: most of them are not there. */
const VAIN_ROUNDS = 16
/** The heap that an EntryPlace takes. */
const PLACE_BYTES = 64

/** The lowest count that there is, below 0. */
export const COUNT_MIN = 1n - 2n ** 63n
export const COUNT_OUT_OF_RANGE = errorReply(
  `ERR value is out of range, value must between ${COUNT_MIN} and ${-COUNT_MIN}`,
)

/** The same few may come again and again: this bounds plain reads, too. */
const TOO_MANY = errorCodeReply(
  'TOO_LARGE',
  `a negative count may select at most ${limits.commandEntries} elements; repeat the command with a smaller count`,
)

/** C13: for so many draws, the same few again and again. */
export function countDraws({ work }: CommandContext, count: number): void {
  if (count > limits.commandEntries) throw new CommandAborted(TOO_MANY)
  work.entries(count)
}

type IsThere = (one: EntryPlace) => boolean

/**
 * `count` members, perhaps the same again, in random order. Those for which `isThere` says no are passed over; without
 * others there is no answer: [].
 */
export function drawAny(
  context: CommandContext,
  collection: Collection,
  count: number,
  isThere: IsThere = () => true,
): EntryPlace[] {
  countDraws(context, count)
  const found = drawWhile(context, collection, count, isThere)
  if (found.length === count) return found
  const all = allOf(collection, isThere)
  while (all.length > 0 && found.length < count) {
    found.push(all[context.draw() % all.length] as EntryPlace)
  }
  return found
}

/** `count` different members; when there are not more, all of them in their own order. */
export function drawDifferent(
  context: CommandContext,
  collection: Collection,
  count: number,
  isThere: IsThere = () => true,
): EntryPlace[] {
  if (MEMBERS_PER_DRAWN * count < collection.head.members) {
    const seen = new Set<string>()
    const found = drawWhile(context, collection, count, (one) => {
      const name = context.work.keyOf(one.entries.subarray(one.nameAt, one.nameEnd))
      return !seen.has(name) && isThere(one) && seen.add(name).has(name)
    })
    if (found.length === count) return found
  }
  const all = allOf(collection, isThere)
  let wanted = Math.min(count, all.length)
  return all.filter((_, i) => {
    const isTaken = (context.draw() / 2 ** 32) * (all.length - i) < wanted
    if (isTaken) wanted--
    return isTaken
  })
}

/** Draws until `count` were taken, or hardly any is. */
function drawWhile(
  context: CommandContext,
  { names }: Collection,
  count: number,
  takes: IsThere,
): EntryPlace[] {
  const found: EntryPlace[] = []
  for (let vain = 0; found.length < count && vain < VAIN_ROUNDS; vain++) {
    names.draw(count - found.length, context.draw, (entries, nameAt, nameEnd, end) => {
      const one = { entries, nameAt, nameEnd, end }
      if (!takes(one)) return
      found.push(one)
      vain = -1
    })
  }
  return found
}

function allOf({ head, names, work }: Collection, isThere: IsThere): EntryPlace[] {
  work.gather(head.members, PLACE_BYTES)
  work.charge(head.members * PRICE.object)
  const all: EntryPlace[] = []
  names.each((entries, nameAt, nameEnd, end) => {
    const one = { entries, nameAt, nameEnd, end }
    if (isThere(one)) all.push(one)
  })
  return all
}

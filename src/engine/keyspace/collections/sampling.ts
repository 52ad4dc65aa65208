/**
 * Random sampling of members, for SRANDMEMBER, SPOP and HRANDFIELD. The sample depends only on context.draw(), so it is
 * the same on every node and when the command runs again. Buckets that are not in memory are fetched in batches.
 */

import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply, errorReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import { CommandAborted } from '../../state/abort.ts'
import { PRICE } from '../../state/work.ts'
import type { Collection } from './collection.ts'
import type { EntrySpan } from './entries.ts'

/** With more members than this per requested one, they are drawn singly. Otherwise all members are scanned. */
const MEMBERS_PER_DRAWN = 32
/** After this many consecutive rounds without a hit, most members must be hidden, so all are scanned instead. */
const EMPTY_ROUNDS_MAX = 16
/** The heap that an EntrySpan takes. */
const SPAN_BYTES = 64

/** The lowest valid count. */
export const COUNT_MIN = 1n - 2n ** 63n
export const COUNT_OUT_OF_RANGE = errorReply(
  `ERR value is out of range, value must between ${COUNT_MIN} and ${-COUNT_MIN}`,
)
const PAIRS_OUT_OF_RANGE = errorReply('ERR value is out of range')

/** A negative count can repeat a few members endlessly, so this limit applies to plain reads too. */
const TOO_MANY = errorCodeReply(
  'TOO_LARGE',
  `a negative count may select at most ${limits.commandEntries} elements; repeat the command with a smaller count`,
)

/** Parses the count of HRANDFIELD or ZRANDMEMBER. `options` may hold `pairWord`, which doubles the reply's length. */
export function parseSampleCount(
  word: Buffer,
  options: readonly Buffer[],
  pairWord: string,
): number | Buffer {
  const count = parseInteger(word)
  if (count === null) return NOT_AN_INTEGER
  if (count < COUNT_MIN) return COUNT_OUT_OF_RANGE
  const [option] = options
  if (option === undefined) return Number(count)
  if (options.length > 1 || optionWord(option) !== pairWord) return SYNTAX_ERROR
  return count < COUNT_MIN / 2n || count > -COUNT_MIN / 2n ? PAIRS_OUT_OF_RANGE : Number(count)
}

/** C13: checks the limit and charges for `count` draws with replacement. */
export function countDraws({ work }: CommandContext, count: number): void {
  if (count > limits.commandEntries) throw new CommandAborted(TOO_MANY)
  work.entries(count)
}

type IsThere = (one: EntrySpan) => boolean

/**
 * Draws `count` members with replacement, in random order. Members that `isThere` rejects are skipped, and the result
 * is empty if it rejects all.
 */
export function drawAny(
  context: CommandContext,
  collection: Collection,
  count: number,
  isThere: IsThere = () => true,
): EntrySpan[] {
  countDraws(context, count)
  const found = drawWhile(context, collection, count, isThere)
  if (found.length === count) return found
  const all = allOf(collection, isThere)
  while (all.length > 0 && found.length < count) {
    found.push(all[context.draw() % all.length] as EntrySpan)
  }
  return found
}

/** Draws `count` distinct members. If there are no more than that, returns all of them in their stored order. */
export function drawDistinct(
  context: CommandContext,
  collection: Collection,
  count: number,
  isThere: IsThere = () => true,
): EntrySpan[] {
  if (MEMBERS_PER_DRAWN * count < collection.head.members) {
    const seen = new Set<string>()
    const found = drawWhile(context, collection, count, (one) => {
      const name = context.work.keyOf(one.entries.subarray(one.nameAt, one.nameEnd))
      return !seen.has(name) && isThere(one) && seen.add(name).has(name)
    })
    if (found.length === count) return found
  }
  const all = allOf(collection, isThere)
  let remaining = Math.min(count, all.length)
  return all.filter((_, i) => {
    const isTaken = (context.draw() / 2 ** 32) * (all.length - i) < remaining
    if (isTaken) remaining--
    return isTaken
  })
}

/** Draws until `count` members were accepted, or until hardly any are. */
function drawWhile(
  context: CommandContext,
  { names }: Collection,
  count: number,
  takes: IsThere,
): EntrySpan[] {
  const found: EntrySpan[] = []
  for (let emptyRounds = 0; found.length < count && emptyRounds < EMPTY_ROUNDS_MAX; emptyRounds++) {
    names.draw(count - found.length, context.draw, (entries, nameAt, nameEnd, end) => {
      const one = { entries, nameAt, nameEnd, end }
      if (!takes(one)) return
      found.push(one)
      emptyRounds = -1
    })
  }
  return found
}

function allOf({ head, names, work }: Collection, isThere: IsThere): EntrySpan[] {
  work.gather(head.members, SPAN_BYTES)
  work.charge(head.members * PRICE.object)
  const all: EntrySpan[] = []
  names.each((entries, nameAt, nameEnd, end) => {
    const one = { entries, nameAt, nameEnd, end }
    if (isThere(one)) all.push(one)
  })
  return all
}

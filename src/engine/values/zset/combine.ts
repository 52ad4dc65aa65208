/** Sorted set algebra: ZUNION, ZINTER, ZDIFF, ZINTERCARD and their STORE variants. */
import { NOT_AN_INTEGER, optionWord, REPLY_TOO_LARGE, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseDouble } from '../../../protocol/doubles.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { PRICE, type Work } from '../../state/work.ts'
import { inOrder, membersReply, type ScoredMember, storeMembers } from './members.ts'
import { allOf, type CombineSource, openSources } from './sources.ts'

const NOT_A_WEIGHT = errorReply('ERR weight value is not a float')
const NEGATIVE_LIMIT = errorReply("ERR LIMIT can't be negative")

type Aggregate = (a: number, b: number) => number

/** Combines the scores of a member of several sources. Infinity * 0 is NaN: SUM yields 0, MIN and MAX ignore it. */
const AGGREGATES: ReadonlyMap<string, Aggregate> = new Map([
  ['SUM', (a, b) => orZero(a + b)],
  ['MIN', (a, b) => (b >= a || Number.isNaN(b) ? a : b)],
  ['MAX', (a, b) => (b <= a || Number.isNaN(b) ? a : b)],
])

interface Weighted {
  readonly source: CombineSource
  readonly weight: number
}

interface Query {
  readonly work: Work
  /** Null for a missing key. */
  readonly sources: readonly (CombineSource | null)[]
  weights: readonly number[]
  aggregate: Aggregate
  withScores: boolean
  /** The LIMIT of ZINTERCARD. */
  limit: number
}

/** The options that may follow the keys. */
interface AllowedOptions {
  readonly withWeights?: boolean
  readonly withScores?: boolean
  readonly withLimit?: boolean
}

/** Returns null if the result exceeds the reply size limit. */
type Combine = (query: Query) => ScoredMember[] | null

/** ZUNION numkeys key... [WEIGHTS weight...] [AGGREGATE <SUM | MIN | MAX>] [WITHSCORES]. */
function respond(
  combine: Combine,
  withWeights: boolean,
): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const query = parseQuery(context, args, { withWeights, withScores: true })
    if (Buffer.isBuffer(query)) return query
    const found = combine(query)
    return found === null
      ? REPLY_TOO_LARGE
      : membersReply(context.work, inOrder(context.work, found), query.withScores)
  }
}

/** ZUNIONSTORE destination numkeys key... [WEIGHTS weight...] [AGGREGATE <SUM | MIN | MAX>]: replies with the size. */
function store(
  combine: Combine,
  withWeights: boolean,
): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, [destination, ...args]) => {
    const query = parseQuery(context, args, { withWeights })
    if (Buffer.isBuffer(query)) return query
    // A union is at least as large as its largest source, so an oversized one is rejected before it is built.
    if (combine === union) {
      context.work.legacy?.expectChanges(
        query.sources.reduce((most, source) => Math.max(most, source?.length ?? 0), 0),
      )
    }
    const found = combine(query)
    if (found === null) return REPLY_TOO_LARGE
    return integerReply(
      storeMembers(context, destination as Buffer, inOrder(context.work, found), context.spec.name),
    )
  }
}

/** ZINTERCARD numkeys key... [LIMIT limit]: 0 = no limit. */
function zintercard(context: CommandContext, args: readonly Buffer[]): Buffer {
  const query = parseQuery(context, args, { withLimit: true })
  if (Buffer.isBuffer(query)) return query
  const [smallest, ...others] = bySize(query)
  if (smallest === undefined || query.sources.includes(null)) return integerReply(0)
  return integerReply(countInAll(query, smallest.source, others))
}

/** Counts the intersection in pages of doubling size, stopping at `limit`. */
function countInAll({ work, limit }: Query, smallest: CombineSource, others: readonly Weighted[]): number {
  let found = 0
  let cursor = 0
  for (let size = Math.min(limit, smallest.length); ; size *= 2) {
    work.assureRoomFor(size)
    const { next, members } = smallest.page(cursor, size)
    found += inAll(others, members).length
    if (next === 0 || found >= limit) return Math.min(found, limit)
    cursor = next
  }
}

function union(query: Query): ScoredMember[] | null {
  const found = new Map<string, ScoredMember>()
  let bytes = 0
  for (const { source, weight } of bySize(query)) {
    if (Math.max(source.bytes, bytes) > limits.multipleReplyBytes) return null
    for (const { member, score } of allOf(query.work, source)) {
      const name = query.work.keyOf(member)
      const value = orZero(weight * score)
      const before = found.get(name)
      if (before === undefined) {
        bytes += member.length
        query.work.hold(member.length)
      }
      found.set(name, { member, score: before === undefined ? value : query.aggregate(before.score, value) })
    }
    query.work.assureRoomFor(found.size)
  }
  return [...found.values()]
}

function intersection(query: Query): ScoredMember[] {
  const [smallest, ...others] = bySize(query)
  if (smallest === undefined || query.sources.includes(null)) return []
  const common = inAll(others, allOf(query.work, smallest.source)).map(({ member, score }) => {
    return { member, score: orZero(smallest.weight * score) }
  })
  return others.reduce((found, { source, weight }) => {
    query.work.charge(found.length * PRICE.object)
    source.need(found.map(({ member }) => member))
    return found.map(({ member, score }) => {
      return { member, score: query.aggregate(score, (source.scoreOf(member) as number) * weight) }
    })
  }, common)
}

function difference({ work, sources: [first, ...others] }: Query): ScoredMember[] {
  if (first == null || others.includes(first)) return []
  const sources = [...new Set(others)].filter((source) => source !== null)
  const sizes = sources.reduce((sum, { length }) => sum + length, 0)
  // Either look up each member in the other sources or scan them all, whichever is cheaper.
  if ((first.length * (sources.length - 1)) / 2 <= sizes || sizes > LEGACY_LIMITS.gatheredMembers) {
    return sources.reduce(
      (found, source) => {
        source.need(found.map(({ member }) => member))
        return found.filter(({ member }) => source.scoreOf(member) === null)
      },
      allOf(work, first),
    )
  }
  const nameOf = ({ member }: ScoredMember): string => work.keyOf(member)
  const gone = new Set(sources.flatMap((source) => allOf(work, source)).map(nameOf))
  return allOf(work, first).filter((one) => !gone.has(nameOf(one)))
}

/** Those of `members` that all of the others have. */
function inAll(others: readonly Weighted[], members: ScoredMember[]): ScoredMember[] {
  return [...new Set(others.map(({ source }) => source))].reduce((found, source) => {
    source.need(found.map(({ member }) => member))
    return found.filter(({ member }) => source.scoreOf(member) !== null)
  }, members)
}

/** The sources that exist, smallest first. Scores are summed in this order. */
function bySize({ sources, weights }: Query): Weighted[] {
  const found = sources.flatMap((source, i) => (source === null ? [] : { source, weight: weights[i] ?? 1 }))
  return found.sort((a, b) => a.source.length - b.source.length)
}

function orZero(score: number): number {
  return Number.isNaN(score) ? 0 : score
}

function parseQuery(
  context: CommandContext,
  [word, ...args]: readonly Buffer[],
  words: AllowedOptions,
): Query | Buffer {
  const count = parseInteger(word as Buffer)
  if (count === null) return NOT_AN_INTEGER
  if (count < 1) return errorReply(`ERR at least 1 input key is needed for '${context.spec.name}' command`)
  if (count > args.length) return SYNTAX_ERROR
  const sources = openSources(context, args.slice(0, Number(count)))
  if (Buffer.isBuffer(sources)) return sources
  const query: Query = {
    work: context.work,
    sources,
    weights: [],
    aggregate: AGGREGATES.get('SUM') as Aggregate,
    withScores: false,
    limit: Number.POSITIVE_INFINITY,
  }
  const wrong = readOptions(query, args.slice(Number(count)), words)
  return wrong ?? query
}

/** Parses the options into `query` and returns an error reply or null. The last of a repeated option wins. */
function readOptions(query: Query, args: readonly Buffer[], words: AllowedOptions): Buffer | null {
  const { withWeights = false, withScores = false, withLimit = false } = words
  const count = query.sources.length
  for (let i = 0; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    const left = args.length - i - 1
    if (word === 'WEIGHTS' && withWeights && left >= count) {
      const weights = args.slice(i + 1, i + 1 + count).map(parseDouble)
      if (!weights.every((weight) => weight !== null)) return NOT_A_WEIGHT
      query.weights = weights
      i += count
    } else if (word === 'AGGREGATE' && withWeights && left >= 1) {
      const aggregate = AGGREGATES.get(optionWord(args[++i] as Buffer))
      if (aggregate === undefined) return SYNTAX_ERROR
      query.aggregate = aggregate
    } else if (word === 'WITHSCORES' && withScores) {
      query.withScores = true
    } else if (word === 'LIMIT' && withLimit && left >= 1) {
      const limit = parseInteger(args[++i] as Buffer)
      if (limit === null || limit < 0) return NEGATIVE_LIMIT
      query.limit = limit === 0 ? Number.POSITIVE_INFINITY : Number(limit)
    } else {
      return SYNTAX_ERROR
    }
  }
  return null
}

const KEYS = 'numkeys:integer key:key...'
const SCORING = '[WEIGHTS weight:integer...] [AGGREGATE ( SUM | MIN | MAX )]'
const row = {
  group: 'sorted-set',
  since: '6.2.0',
  level: ORDERS_LEVEL,
} as const
const storing = { ...row, does: 'grow', uses: 'OW update, RO access' } as const

export const combineCommands = [
  command(725, 'zunion', {
    ...row,
    does: 'read',
    syntax: `${KEYS} ${SCORING} [WITHSCORES]`,
    summary: 'Returns the union of sorted sets.',
    execute: respond(union, true),
  }),
  command(726, 'zinter', {
    ...row,
    does: 'read',
    syntax: `${KEYS} ${SCORING} [WITHSCORES]`,
    summary: 'Returns the intersection of sorted sets.',
    execute: respond(intersection, true),
  }),
  command(727, 'zdiff', {
    ...row,
    does: 'read',
    syntax: `${KEYS} [WITHSCORES]`,
    summary: 'Returns the difference between the first sorted set and the others.',
    execute: respond(difference, false),
  }),
  command(728, 'zunionstore', {
    ...storing,
    syntax: `destination:key ${KEYS} ${SCORING}`,
    since: '2.0.0',
    summary: 'Stores the union of sorted sets in a key.',
    execute: store(union, true),
  }),
  command(729, 'zinterstore', {
    ...storing,
    syntax: `destination:key ${KEYS} ${SCORING}`,
    since: '2.0.0',
    summary: 'Stores the intersection of sorted sets in a key.',
    execute: store(intersection, true),
  }),
  command(730, 'zdiffstore', {
    ...storing,
    syntax: `destination:key ${KEYS}`,
    summary: 'Stores the difference between the first sorted set and the others in a key.',
    execute: store(difference, false),
  }),
  command(731, 'zintercard', {
    ...row,
    does: 'read',
    syntax: `${KEYS} [LIMIT limit:integer]`,
    since: '7.0.0',
    summary: 'Returns the number of members in the intersection of sorted sets.',
    execute: zintercard,
  }),
]

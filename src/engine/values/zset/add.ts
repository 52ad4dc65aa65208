/** ZADD and ZINCRBY: add members or update their scores. */
import { optionWord, refuseLongNames, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { doubleReply, parseDouble } from '../../../protocol/doubles.ts'
import { errorReply, integerReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { newSortedSet, openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { NOT_A_FLOAT } from '../string/increment-float.ts'
import { encodingWith } from './encoding.ts'
import type { ScoredMember } from './members.ts'

const NX_AND_XX = errorReply('ERR XX and NX options at the same time are not compatible')
const TOO_MANY_CONDITIONS = errorReply('ERR GT, LT, and/or NX options at the same time are not compatible')
const ONE_INCREMENT = errorReply('ERR INCR option supports a single increment-element pair')
const NOT_A_NUMBER = errorReply('ERR resulting score is not a number (NaN)')
const CONDITIONS: readonly string[] = ['NX', 'GT', 'LT']
const WORDS: readonly string[] = [...CONDITIONS, 'XX', 'CH', 'INCR']
const NINE = 0x39

/** The options before the first score, in upper case. */
type Options = readonly string[]

/** ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member...: counts new members, and with CH also updated ones. */
export function zadd(context: CommandContext, args: readonly Buffer[]): Buffer {
  return add(context, args, [])
}

/** ZINCRBY key increment member: as in Redis, it also accepts the options of ZADD. */
function zincrby(context: CommandContext, args: readonly Buffer[]): Buffer {
  return add(context, args, ['INCR'])
}

function add(context: CommandContext, args: readonly Buffer[], options: string[]): Buffer {
  const key = args[0] as Buffer
  let first = 1
  // A word that begins with a digit or a sign is a score.
  for (; (args[first]?.[0] ?? 0) > NINE; first++) {
    const word = optionWord(args[first] as Buffer)
    if (!WORDS.includes(word)) break
    if (!options.includes(word)) options.push(word)
  }
  const pairs = args.slice(first)
  const refused = refuse(options, pairs.length)
  if (refused !== null) return refused
  const members = parsePairs(pairs)
  if (Buffer.isBuffer(members)) return members
  const set = openSortedSet(context, key)
  if (Buffer.isBuffer(set)) return set
  if (options.includes('INCR')) return increment(context, key, set, members[0] as ScoredMember, options)
  if (set === null && options.includes('XX')) return integerReply(0)
  return integerReply(addAll(context, key, set, members, options))
}

/** Validates the options in the same order as Redis. Returns an error reply or null. */
function refuse(options: Options, pairWords: number): Buffer | null {
  if (pairWords === 0 || pairWords % 2 !== 0) return SYNTAX_ERROR
  if (options.includes('NX') && options.includes('XX')) return NX_AND_XX
  if (options.filter((word) => CONDITIONS.includes(word)).length > 1) return TOO_MANY_CONDITIONS
  return options.includes('INCR') && pairWords > 2 ? ONE_INCREMENT : null
}

function parsePairs(words: readonly Buffer[]): ScoredMember[] | Buffer {
  const members: ScoredMember[] = []
  for (let i = 0; i < words.length; i += 2) {
    const score = parseDouble(words[i] as Buffer)
    if (score === null) return NOT_A_FLOAT
    members.push({ member: words[i + 1] as Buffer, score })
  }
  return refuseLongNames(members.map(({ member }) => member)) ?? members
}

/** `found` is the set at `key`, or null. Nothing is written unless something changes. */
function addAll(
  context: CommandContext,
  key: Buffer,
  found: SortedSet | null,
  members: readonly ScoredMember[],
  options: Options,
): number {
  const set = found ?? newSortedSet(context, key)
  const { head } = set.collection
  const first = found === null ? (members[0] as ScoredMember).member.length : 0
  head.encoding = encodingWith(context, head.encoding, members.length, first)
  context.work.legacy?.expectChanges(members.length)
  const names = members.map(({ member }) => member)
  set.need(names)
  set.needLeaves(names, (before, index) => {
    const { score } = members[index] as ScoredMember
    return meetsConditions(options, before, score) ? score : before
  })
  let added = 0
  let moved = 0
  for (const one of members) {
    const before = set.scoreOf(one.member)
    if (before === one.score || !meetsConditions(options, before, one.score)) continue
    put(context, set, one, before === null)
    if (before === null) added++
    else moved++
  }
  if (added + moved === 0) return 0
  set.save()
  context.notify('z', 'zadd', key)
  return options.includes('CH') ? added + moved : added
}

/** The new score, or null when a condition does not hold. */
function increment(
  context: CommandContext,
  key: Buffer,
  found: SortedSet | null,
  { member, score }: ScoredMember,
  options: Options,
): Buffer {
  const before = found?.scoreOf(member) ?? null
  const next = before === null ? score : before + score
  if (Number.isNaN(next) && !options.includes('NX')) return NOT_A_NUMBER
  if (!meetsConditions(options, before, next)) return NULL_REPLY
  if (before !== next) {
    const set = found ?? newSortedSet(context, key)
    put(context, set, { member, score: next }, before === null)
    set.save()
    context.notify('z', 'zincr', key)
  }
  return doubleReply(next)
}

/** Whether the conditions allow a member to get this score. `before` is null for a new member. */
function meetsConditions(options: Options, before: number | null, score: number): boolean {
  if (before === null) return !options.includes('XX')
  if (options.includes('NX')) return false
  return !(options.includes('GT') && score <= before) && !(options.includes('LT') && score >= before)
}

function put(context: CommandContext, set: SortedSet, { member, score }: ScoredMember, isNew: boolean): void {
  set.set(member, score)
  const { head } = set.collection
  if (isNew) head.encoding = encodingWith(context, head.encoding, set.length, member.length)
}

const row = { group: 'sorted-set', does: 'grow', isFast: true, since: '1.2.0', level: ORDERS_LEVEL } as const

export const addCommands = [
  command(700, 'zadd', {
    ...row,
    syntax: 'key:key [( NX | XX )] [( GT | LT )] [CH] [INCR] ( score:double member:string )...',
    uses: 'RW update',
    summary: 'Adds members to a sorted set, or updates their scores.',
    execute: zadd,
  }),
  command(701, 'zincrby', {
    ...row,
    syntax: 'key:key increment:double member:string',
    summary: 'Increments the score of a member of a sorted set.',
    execute: zincrby,
  }),
]

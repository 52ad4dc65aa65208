/**
 * SORT and SORT_RO: sort the elements of a list, set or sorted set, and optionally look up other keys by pattern. Those
 * keys are discovered at run time. Each pattern costs one miss, however many elements there are (R2).
 */
import {
  NOT_AN_INTEGER,
  optionWord,
  REPLY_TOO_LARGE,
  refuseLongNames,
  SYNTAX_ERROR,
  WRONG_TYPE,
} from '../../../protocol/arguments.ts'
import { parseDouble } from '../../../protocol/doubles.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorCodeReply, errorReply, integerReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { RecordType } from '../../keyspace/records.ts'
import { PRICE, type Work } from '../../state/work.ts'
import { makeList, openList, readElements } from '../list/elements.ts'
import { membersOf, openSet } from '../set/members.ts'
import { SortPattern } from './pattern.ts'

const NO_NUMBERS = errorReply("ERR One or more scores can't be converted into double")
const TOO_MANY = errorCodeReply(
  'TOO_LARGE',
  `more than ${LEGACY_LIMITS.changedEntries} entries to sort or to look up in one step`,
)
const NAMES_TOO_LONG = errorCodeReply(
  'TOO_LARGE',
  `the key names built from BY and GET patterns exceed ${limits.requestBytes} bytes; use shorter patterns or sort fewer elements`,
)
const NOTHING = Buffer.alloc(0)

/** SORT key [BY pattern] [LIMIT offset count] [GET pattern]... [ASC|DESC] [ALPHA] [STORE destination]. */
function sort(context: CommandContext, args: readonly Buffer[]): Buffer {
  return sortBy(context, args, true)
}

/** SORT_RO: the same without STORE. */
function sortRo(context: CommandContext, args: readonly Buffer[]): Buffer {
  return sortBy(context, args, false)
}

function sortBy(context: CommandContext, args: readonly Buffer[], mayStore: boolean): Buffer {
  const [key, ...words] = args as [Buffer, ...Buffer[]]
  const options = parseSortOptions(words, mayStore, (option) => refusePattern(context, args, option))
  if (Buffer.isBuffer(options)) return options
  const source = openSource(context, key)
  if (Buffer.isBuffer(source)) return source
  const elements = source === null ? [] : inOrder(context, source, options)
  if (Buffer.isBuffer(elements)) return elements
  const values = valuesOf(context, elements, options.gets)
  if (Buffer.isBuffer(values)) return values
  const { destination } = options
  return destination === null ? valuesReply(context, values) : store(context, destination, values)
}

/** The keys that a pattern reads are known only at run time, so it needs all keys, and the privilege to read them. */
function refusePattern(
  { rules, sharding }: CommandContext,
  args: readonly Buffer[],
  option: string,
): Buffer | null {
  if (sharding.isShard) return errorReply(`ERR ${option} option of SORT denied in Cluster mode.`)
  // Frontends may submit SORT as SORT_RO, so the privilege for either command suffices.
  if (rules === null || sortCommands.some((row) => rules.mayReadAll(row, args))) return null
  return errorReply(`ERR ${option} option of SORT denied due to insufficient ACL permissions.`)
}

/** A collection that can be sorted. */
interface Source {
  readonly length: number
  /** A set always returns all of its members, in no significant order. */
  readonly isSet: boolean
  /** Returns null if the elements exceed the reply size limit. */
  readonly read: (rank: number, count: number, isBackwards: boolean) => Buffer[] | null
}

/** Returns null if the key does not exist. */
function openSource(context: CommandContext, key: Buffer): Source | null | Buffer {
  switch (context.read(key)?.type) {
    case undefined:
      return null
    case RecordType.list:
      return sourceOf(openList(context, key), (list) => {
        return { length: list.order.length, isSet: false, read: (...part) => readElements(list, ...part) }
      })
    case RecordType.set:
      return sourceOf(openSet(context, key), (set) => {
        const isShort = set.head.bytes <= limits.multipleReplyBytes
        return { length: set.head.members, isSet: true, read: () => (isShort ? membersOf(set) : null) }
      })
    case RecordType.sortedSet:
      return sourceOf(openSortedSet(context, key), (set) => {
        return { length: set.length, isSet: false, read: (...part) => membersIn(set, ...part) }
      })
    default:
      return WRONG_TYPE
  }
}

function sourceOf<T extends Collection | SortedSet>(
  found: T | null | Buffer,
  make: (collection: T) => Source,
): Source | null | Buffer {
  return found === null || Buffer.isBuffer(found) ? found : make(found)
}

function membersIn(set: SortedSet, rank: number, count: number, isBackwards: boolean): Buffer[] | null {
  const members: Buffer[] = []
  let bytes = 0
  const visit = (member: Buffer): boolean => {
    members.push(member)
    bytes += member.length
    return bytes <= limits.multipleReplyBytes
  }
  if (isBackwards) set.eachBack(rank, count, visit)
  else set.each(rank, count, visit)
  return bytes > limits.multipleReplyBytes ? null : members
}

/** The elements of the result, after sorting and LIMIT. */
function inOrder(context: CommandContext, source: Source, options: SortCommandOptions): Buffer[] | Buffer {
  const { length, isSet } = source
  const { offset, count, isDescending } = options
  const start = Math.max(0, Number(offset))
  const size = Math.max(0, Math.min(length - start, count < 0 ? length : Number(count)))
  // As in Redis, a result that is stored or read by a script must not depend on a set's internal order.
  const isForced = options.isUnsorted && isSet && (options.destination !== null || context.effects.isScripted)
  if (options.isUnsorted && !isForced) {
    context.work.assureRoomFor(isSet ? length : size)
    const found = isSet
      ? source.read(0, length, false)?.slice(start, start + size)
      : source.read(isDescending ? length - 1 - start : start, size, isDescending)
    return found ?? REPLY_TOO_LARGE
  }
  if (length > LEGACY_LIMITS.changedEntries && !context.isMetered) return TOO_MANY
  context.work.gather(length)
  const elements = source.read(0, length, false)
  if (elements === null) return REPLY_TOO_LARGE
  const by = isForced ? null : options.by
  if (by !== null && namesTooMuch([by], elements)) return NAMES_TOO_LONG
  const weights = by?.valuesOf(context, elements)
  if (weights === null) return REPLY_TOO_LARGE
  const found = sorted(context.work, elements, weights ?? null, isForced || options.isByText, isDescending)
  return found === null ? NO_NUMBERS : found.slice(start, start + size)
}

/** The output for each element: the element itself, or the values of its GET patterns. */
function valuesOf(
  context: CommandContext,
  elements: readonly Buffer[],
  gets: readonly SortPattern[],
): readonly (Buffer | null)[] | Buffer {
  if (gets.length === 0) return elements
  if (elements.length * gets.length > LEGACY_LIMITS.changedEntries && !context.isMetered) return TOO_MANY
  context.work.objects(elements.length * gets.length)
  if (namesTooMuch(gets, elements)) return NAMES_TOO_LONG
  const columns: (readonly (Buffer | null)[])[] = []
  let bytes = 0
  for (const pattern of gets) {
    const values = pattern.valuesOf(context, elements)
    if (values === null) return REPLY_TOO_LARGE
    for (const value of values) bytes += value?.length ?? 0
    if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
    columns.push(values)
  }
  return elements.flatMap((_, i) => columns.map((values) => values[i] as Buffer | null))
}

/** A long pattern costs work for every element, so all generated names together must fit the request size limit. */
function namesTooMuch(patterns: readonly SortPattern[], elements: readonly Buffer[]): boolean {
  return patterns.reduce((sum, pattern) => sum + pattern.nameBytes(elements), 0) > limits.requestBytes
}

function valuesReply({ work }: CommandContext, values: readonly (Buffer | null)[]): Buffer {
  const bytes = values.reduce((sum, value) => sum + (value?.length ?? 0), 0)
  const reply = work.replyWriter(bytes + FRAME_BYTES * values.length)
  reply.header('*', values.length)
  for (const value of values) {
    if (value === null) reply.reply(NULL_REPLY)
    else reply.bulk(value)
  }
  return reply.finish()
}

/** Replaces the value of `key` with a list of the values, and replies with their count. */
function store(context: CommandContext, key: Buffer, values: readonly (Buffer | null)[]): Buffer {
  // Frontends check the length only of keys at fixed argument positions.
  const refused = refuseLongNames([key])
  if (refused !== null) return refused
  if (values.length > 0) {
    makeList(
      context,
      key,
      values.map((value) => value ?? NOTHING),
    ).save()
    context.notify('l', 'sortstore', key)
  } else if (context.remove(key)) {
    context.notify('g', 'del', key)
  }
  return integerReply(values.length)
}

interface SortCommandOptions {
  /** The pattern of the weights to sort by; null = sort by the elements themselves. */
  readonly by: SortPattern | null
  /** The elements keep their existing order. */
  readonly isUnsorted: boolean
  readonly isDescending: boolean
  /** ALPHA: compare bytes rather than numbers. */
  readonly isByText: boolean
  readonly offset: Int64
  /** Negative = all. */
  readonly count: Int64
  /** The GET patterns. Without any, the elements themselves are returned. */
  readonly gets: readonly SortPattern[]
  /** The key in which the result is stored as a list; null = reply with the result. */
  readonly destination: Buffer | null
}

/** Returns the options or an error reply. `mayStore` is false for SORT_RO. `refuse` is asked about each pattern. */
function parseSortOptions(
  words: readonly Buffer[],
  mayStore: boolean,
  refuse: (option: string) => Buffer | null,
): SortCommandOptions | Buffer {
  const options = { ...NONE, gets: [] as SortPattern[] }
  for (let i = 0; i < words.length; i++) {
    const name = optionWord(words[i] as Buffer)
    const [first, second] = words.slice(i + 1, i + 3)
    if (name === 'ASC' || name === 'DESC') {
      options.isDescending = name === 'DESC'
    } else if (name === 'ALPHA') {
      options.isByText = true
    } else if (name === 'LIMIT' && first !== undefined && second !== undefined) {
      const [offset, count] = [parseInteger(first), parseInteger(second)]
      if (offset === null || count === null) return NOT_AN_INTEGER
      Object.assign(options, { offset, count })
      i += 2
    } else if (first === undefined) {
      return SYNTAX_ERROR
    } else if (name === 'STORE' && mayStore) {
      options.destination = first
      i++
    } else if (name === 'BY') {
      options.by = new SortPattern(first)
      const refusal = options.by.isFixed ? null : refuse(name)
      if (refusal !== null) return refusal
      // As in Redis, a later pattern does not undo it.
      if (options.by.isFixed) options.isUnsorted = true
      i++
    } else if (name === 'GET') {
      const refusal = refuse(name)
      if (refusal !== null) return refusal
      options.gets.push(new SortPattern(first))
      i++
    } else {
      return SYNTAX_ERROR
    }
  }
  return options
}

const NONE = {
  by: null as SortPattern | null,
  isUnsorted: false,
  isDescending: false,
  isByText: false,
  offset: 0 as Int64,
  count: -1 as Int64,
  destination: null as Buffer | null,
}

/** An element and its sort key. */
interface Item {
  readonly element: Buffer
  readonly number: number
  /** Null if the BY pattern found no value. */
  readonly text: Buffer | null
}

/** Sorts by `weights`, or by the elements themselves if it is null. Returns null if a number cannot be parsed. */
function sorted(
  work: Work,
  elements: readonly Buffer[],
  weights: readonly (Buffer | null)[] | null,
  isByText: boolean,
  isDescending: boolean,
): Buffer[] | null {
  const lengthOf = (texts: readonly (Buffer | null)[]): number =>
    texts.reduce((sum, text) => sum + (text?.length ?? 0), 0)
  const bytes = lengthOf(elements) + lengthOf(weights ?? [])
  work.sort(elements.length, bytes)
  if (!isByText) work.charge(elements.length * 3 * PRICE.object + bytes * PRICE.scannedByte)
  const items: Item[] = []
  for (const [i, element] of elements.entries()) {
    const text = weights === null ? element : (weights[i] ?? null)
    const number = isByText || text === null ? 0 : numberOf(text)
    if (number === null) return null
    items.push({ element, number, text })
  }
  const compare = isByText ? compareTexts : compareNumbers
  items.sort(isDescending ? (a, b) => -compare(a, b) : compare)
  return items.map(({ element }) => element)
}

/** A missing weight counts as 0. Ties are broken by the bytes of the elements. */
function compareNumbers(a: Item, b: Item): number {
  if (a.number !== b.number) return a.number < b.number ? -1 : 1
  return a.element.compare(b.element)
}

/** Elements without a weight come first. Ties keep their original order. */
function compareTexts({ text: a }: Item, { text: b }: Item): number {
  if (a !== null && b !== null) return a.compare(b)
  return (a === null ? 0 : 1) - (b === null ? 0 : 1)
}

/** Parses as C does: up to a zero byte, skipping leading whitespace. The empty string is 0. */
function numberOf(text: Buffer): number | null {
  const zero = text.indexOf(0)
  const end = zero < 0 ? text.length : zero
  let start = 0
  while (start < end && isSpace(text[start] as number)) start++
  return end === 0 ? 0 : parseDouble(text.subarray(start, end))
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d)
}

const row = {
  group: 'generic',
  level: ORDERS_LEVEL,
  note: '`ALPHA` compares bytes. Elements with equal weights keep their order.',
} as const
const SORTING =
  '[BY by-pattern:pattern] [LIMIT offset:integer count:integer] [GET get-pattern:pattern]... [ASC | DESC] [ALPHA]'
const ABOUT = ['@set', '@sortedset', '@list', '@slow', '@dangerous']

export const sortCommands: readonly CommandRow[] = [
  command(131, 'sort', {
    ...row,
    syntax: `key:key ${SORTING} [STORE destination:key]`,
    does: 'grow',
    uses: 'RO access, OW update',
    flags: ['write', 'denyoom', 'movablekeys'],
    categories: ['@write', ...ABOUT],
    since: '1.0.0',
    summary: 'Sorts a list, set or sorted set, and optionally stores the result.',
    execute: sort,
  }),
  command(132, 'sort_ro', {
    ...row,
    syntax: `key:key ${SORTING}`,
    does: 'read',
    flags: ['readonly', 'movablekeys'],
    categories: ['@read', ...ABOUT],
    since: '7.0.0',
    summary: 'Returns the sorted elements of a list, set or sorted set.',
    execute: sortRo,
  }),
]

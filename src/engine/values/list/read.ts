/** LLEN, LRANGE, LINDEX and LPOS: the read commands on lists. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import {
  arrayReply,
  bulkReply,
  EMPTY_ARRAY_REPLY,
  errorReply,
  integerReply,
  NULL_REPLY,
} from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { nameIn, textOf } from '../../keyspace/collections/entries.ts'
import { ranksReply } from '../../keyspace/collections/long-range-read.ts'
import { LIST_ORDER } from '../../keyspace/collections/ordered-entries.ts'
import type { EntryReplyFormat } from '../../keyspace/collections/range-reply.ts'
import { COUNT_MIN, COUNT_OUT_OF_RANGE } from '../../keyspace/collections/sampling.ts'
import { eachEqual, openList } from './elements.ts'
import { rangeOf } from './range.ts'

const NO_RANK = errorReply(
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start " +
    'from the end of the list',
)
const NEGATIVE_COUNT = errorReply("ERR COUNT can't be negative")
const NEGATIVE_LENGTH = errorReply("ERR MAXLEN can't be negative")

/** LLEN key. */
function llen(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const list = openList(context, key as Buffer)
  return Buffer.isBuffer(list) ? list : integerReply(list?.head.members ?? 0)
}

/** LRANGE key start stop. */
function lrange(context: CommandContext, [key, start, stop]: readonly Buffer[]): Buffer {
  const range = rangeOf(start as Buffer, stop as Buffer)
  if (range === null) return NOT_AN_INTEGER
  const list = openList(context, key as Buffer)
  if (Buffer.isBuffer(list)) return list
  if (list === null) return EMPTY_ARRAY_REPLY
  const { rank, count } = range(list.order.length)
  return ranksReply(context, list, { start: rank, count, isBackwards: false }, REPLY_FORMAT)
}

const REPLY_FORMAT: EntryReplyFormat = {
  form: LIST_ORDER,
  write: (reply, entries, at, isLong) => {
    if (isLong) return
    const { nameAt, nameEnd } = nameIn(entries, at)
    reply.bulk(entries, nameAt, nameEnd)
  },
  longText: bulkReply,
}

/** LINDEX key index. */
function lindex(context: CommandContext, [key, word]: readonly Buffer[]): Buffer {
  const list = openList(context, key as Buffer)
  if (list === null) return NULL_REPLY
  if (Buffer.isBuffer(list)) return list
  const index = parseInteger(word as Buffer)
  if (index === null) return NOT_AN_INTEGER
  const rank = rankOf(list, index)
  return rank === null ? NULL_REPLY : bulkReply(textOf(list.rows, list.order.entryAt(rank), 0))
}

/** Converts an index, where -1 is the tail, to a rank. Returns null if it is out of range. */
export function rankOf({ order }: Collection, index: number | bigint): number | null {
  const rank = index < 0 ? order.length + Number(index) : Number(index)
  return rank >= 0 && rank < order.length ? rank : null
}

interface Search {
  /** The first match to return. A negative rank searches from the tail. */
  readonly rank: number
  /** Null = return a single position rather than an array. */
  readonly count: number | null
  readonly most: number
}

/** LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len]: finds the positions of an element. */
function lpos(context: CommandContext, [key, element, ...options]: readonly Buffer[]): Buffer {
  const search = parseSearch(options)
  if (Buffer.isBuffer(search)) return search
  const list = openList(context, key as Buffer)
  if (Buffer.isBuffer(list)) return list
  const { rank, count, most } = search
  const found: Buffer[] = []
  let left = Math.abs(rank)
  if (list !== null) {
    eachEqual(context, list, element as Buffer, { isBackwards: rank < 0, most }, (position) => {
      context.work.objects(1)
      if (--left <= 0) found.push(integerReply(position))
      return found.length < (count ?? 1)
    })
  }
  return count === null ? (found[0] ?? NULL_REPLY) : arrayReply(found)
}

function parseSearch(options: readonly Buffer[]): Search | Buffer {
  const search = { rank: 1, count: null as number | null, most: Number.POSITIVE_INFINITY }
  for (let i = 0; i < options.length; i += 2) {
    const name = optionWord(options[i] as Buffer)
    const given = options[i + 1]
    if (given === undefined) return SYNTAX_ERROR
    const value = parseInteger(given)
    if (name === 'RANK') {
      if (value === null) return NOT_AN_INTEGER
      if (value < COUNT_MIN) return COUNT_OUT_OF_RANGE
      if (value === 0) return NO_RANK
      search.rank = Number(value)
    } else if (name === 'COUNT') {
      if (value === null || value < 0) return NEGATIVE_COUNT
      search.count = unlessZero(value)
    } else if (name === 'MAXLEN') {
      if (value === null || value < 0) return NEGATIVE_LENGTH
      search.most = unlessZero(value)
    } else {
      return SYNTAX_ERROR
    }
  }
  return search
}

/** 0 = no bound. */
function unlessZero(value: number | bigint): number {
  return value === 0 ? Number.POSITIVE_INFINITY : Number(value)
}

const row = { group: 'list', does: 'read', since: '1.0.0', level: ORDERS_LEVEL } as const

export const readCommands = [
  command(506, 'llen', {
    ...row,
    syntax: 'key:key',
    isFast: true,
    uses: 'RO',
    summary: 'Returns the length of a list.',
    execute: llen,
  }),
  command(507, 'lrange', {
    ...row,
    syntax: 'key:key start:integer stop:integer',
    summary: 'Returns a range of elements from a list.',
    execute: lrange,
  }),
  command(508, 'lindex', {
    ...row,
    syntax: 'key:key index:integer',
    summary: 'Returns the list element at an index.',
    execute: lindex,
  }),
  command(513, 'lpos', {
    ...row,
    syntax: 'key:key element:string [RANK rank:integer] [COUNT num-matches:integer] [MAXLEN len:integer]',
    since: '6.0.6',
    summary: 'Returns the indexes of matching elements in a list.',
    execute: lpos,
  }),
]

/** Set algebra: SINTER, SINTERCARD, SUNION, SDIFF and their STORE variants. */

import { optionWord, REPLY_TOO_LARGE, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorReply, integerReply, setReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { membersReply } from '../../commands/members-reply.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { PRICE, VIEW_BYTES } from '../../state/work.ts'
import { makeSet, membersOf, openSet } from './members.ts'
import { SetBuilder } from './set-builder.ts'

const EMPTY_SET = setReply([])
const NO_KEYS = errorReply('ERR numkeys should be greater than 0')
const TOO_FEW_KEYS = errorReply("ERR Number of keys can't be greater than number of args")
const NEGATIVE_LIMIT = errorReply("ERR LIMIT can't be negative")

/** The set of each key, or null if it is missing. A repeated key yields the same object. */
type Sets = readonly (Collection | null)[]

/** SINTER key...: in the order of the smallest set. */
function sinter(context: CommandContext, keys: readonly Buffer[]): Buffer {
  const sets = openSets(context, keys)
  if (Buffer.isBuffer(sets)) return sets
  const [smallest, ...others] = bySize(sets)
  return smallest === undefined
    ? EMPTY_SET
    : membersReply(context.work, '~', inAll(others, membersOf(smallest)))
}

/** SINTERSTORE destination key... */
function sinterstore(context: CommandContext, [key, ...keys]: readonly Buffer[]): Buffer {
  const sets = openSets(context, keys)
  if (Buffer.isBuffer(sets)) return sets
  const [smallest, ...others] = bySize(sets)
  const isIntset = smallest?.head.encoding === Encoding.intset
  const found = new SetBuilder(context, isIntset ? Encoding.intset : Encoding.listpack)
  if (smallest !== undefined) for (const member of inAll(others, membersOf(smallest))) found.add(member)
  found.preferIntset()
  return store(context, key as Buffer, found, 'sinterstore')
}

/** SINTERCARD numkeys key... [LIMIT limit]: 0 = no limit. */
function sintercard(context: CommandContext, [word, ...args]: readonly Buffer[]): Buffer {
  const count = parseInteger(word as Buffer)
  if (count === null || count < 1) return NO_KEYS
  if (count > args.length) return TOO_FEW_KEYS
  const limit = parseLimit(args.slice(Number(count)))
  if (Buffer.isBuffer(limit)) return limit
  const sets = openSets(context, args.slice(0, Number(count)))
  if (Buffer.isBuffer(sets)) return sets
  const [smallest, ...others] = bySize(sets)
  return integerReply(smallest === undefined ? 0 : countInAll(smallest, others, limit))
}

/** SUNION key... */
function sunion(context: CommandContext, keys: readonly Buffer[]): Buffer {
  const sets = openSets(context, keys)
  if (Buffer.isBuffer(sets)) return sets
  const found = union(context, sets)
  return found === null ? REPLY_TOO_LARGE : membersReply(context.work, '~', found.members)
}

/** SUNIONSTORE destination key... */
function sunionstore(context: CommandContext, [key, ...keys]: readonly Buffer[]): Buffer {
  const sets = openSets(context, keys)
  if (Buffer.isBuffer(sets)) return sets
  const found = union(context, sets)
  return found === null ? REPLY_TOO_LARGE : store(context, key as Buffer, found, 'sunionstore')
}

/** SDIFF key...: the members of the first set that are in no other. */
function sdiff(context: CommandContext, keys: readonly Buffer[]): Buffer {
  const sets = openSets(context, keys)
  return Buffer.isBuffer(sets) ? sets : membersReply(context.work, '~', difference(context, sets).members)
}

/** SDIFFSTORE destination key... */
function sdiffstore(context: CommandContext, [key, ...keys]: readonly Buffer[]): Buffer {
  const sets = openSets(context, keys)
  if (Buffer.isBuffer(sets)) return sets
  return store(context, key as Buffer, difference(context, sets), 'sdiffstore')
}

function openSets(context: CommandContext, keys: readonly Buffer[]): Sets | Buffer {
  const known = new Map<string, Collection | null>()
  const sets: (Collection | null)[] = []
  for (const key of keys) {
    const name = context.work.keyOf(key)
    const before = known.get(name)
    const set = before === undefined ? openSet(context, key) : before
    if (Buffer.isBuffer(set)) return set
    known.set(name, set)
    sets.push(set)
  }
  return sets
}

/** The distinct sets, smallest first. The result is empty if any set is missing. */
function bySize(sets: Sets): Collection[] {
  const different = [...new Set(sets)].filter((set) => set !== null)
  if (sets.includes(null)) return []
  return different.sort((a, b) => a.head.members - b.head.members)
}

/** Those of `members` that all of the sets have. */
function inAll(sets: readonly Collection[], members: Buffer[]): Buffer[] {
  return sets.reduce((found, { names }) => {
    names.need(found)
    return found.filter((member) => names.has(member))
  }, members)
}

/** Counts the intersection in pages of doubling size, stopping at `limit`. */
function countInAll(smallest: Collection, others: readonly Collection[], limit: number): number {
  let found = 0
  let cursor = 0
  for (let size = Math.min(limit, smallest.head.members); ; size *= 2) {
    smallest.work.gather(size, VIEW_BYTES)
    smallest.work.charge(size * PRICE.object)
    const members: Buffer[] = []
    cursor = smallest.names.page(cursor, size, (entries, nameAt, nameEnd) => {
      members.push(entries.subarray(nameAt, nameEnd))
    })
    found += inAll(others, members).length
    if (cursor === 0 || found >= limit) return Math.min(found, limit)
  }
}

/** Returns null if the union exceeds the reply size limit. */
function union(context: CommandContext, sets: Sets): SetBuilder | null {
  const found = new SetBuilder(context)
  for (const set of new Set(sets)) {
    if (set === null) continue
    if (Math.max(set.head.bytes, found.bytes) > limits.multipleReplyBytes) return null
    for (const member of membersOf(set)) found.add(member)
  }
  return found
}

function difference(context: CommandContext, [first, ...others]: Sets): SetBuilder {
  const found = new SetBuilder(context)
  if (first == null || others.includes(first)) return found
  const sets = others.filter((set) => set !== null)
  const size = first.head.members
  const sizes = sets.reduce((sum, { head }) => sum + head.members, size)
  // Redis chooses between two algorithms by this rule, and the choice determines the stored encoding.
  if (Math.floor((size * (sets.length + 1)) / 2) <= sizes) {
    for (const member of inNone(new Set(sets), membersOf(first))) found.add(member)
    return found
  }
  for (const member of membersOf(first)) found.add(member)
  for (const set of new Set(sets)) for (const member of membersOf(set)) found.delete(member)
  return found
}

/** Those of `members` that none of the sets has. */
function inNone(sets: Iterable<Collection>, members: Buffer[]): Buffer[] {
  let found = members
  for (const { names } of sets) {
    names.need(found)
    found = found.filter((member) => !names.has(member))
  }
  return found
}

/** Replaces the value of `key` with the result, and replies with its size. */
function store(context: CommandContext, key: Buffer, found: SetBuilder, event: string): Buffer {
  if (found.size > 0) {
    makeSet(context, key, found.members, found.encoding).save()
    context.notify('s', event, key)
  } else if (context.remove(key)) {
    context.notify('g', 'del', key)
  }
  return integerReply(found.size)
}

/** Parses [LIMIT limit]. If it is repeated, the last one wins. */
function parseLimit(words: readonly Buffer[]): number | Buffer {
  let limit = Number.POSITIVE_INFINITY
  for (let i = 0; i < words.length; i += 2) {
    const value = words[i + 1]
    if (optionWord(words[i] as Buffer) !== 'LIMIT' || value === undefined) return SYNTAX_ERROR
    const given = parseInteger(value)
    if (given === null || given < 0) return NEGATIVE_LIMIT
    limit = given === 0 ? Number.POSITIVE_INFINITY : Number(given)
  }
  return limit
}

const row = { group: 'set', since: '1.0.0', level: COLLECTIONS_LEVEL } as const
const read = { ...row, syntax: 'key:key...', does: 'read' } as const
const storing = {
  ...row,
  syntax: 'destination:key key:key...',
  does: 'grow',
  uses: 'OW update, RO access',
} as const

export const combineCommands = [
  command(609, 'sinter', { ...read, summary: 'Returns the intersection of sets.', execute: sinter }),
  command(610, 'sinterstore', {
    ...storing,
    summary: 'Stores the intersection of sets in a key.',
    execute: sinterstore,
  }),
  command(611, 'sintercard', {
    ...read,
    syntax: 'numkeys:integer key:key... [LIMIT limit:integer]',
    since: '7.0.0',
    summary: 'Returns the number of members in the intersection of sets.',
    execute: sintercard,
  }),
  command(612, 'sunion', { ...read, summary: 'Returns the union of sets.', execute: sunion }),
  command(613, 'sunionstore', {
    ...storing,
    summary: 'Stores the union of sets in a key.',
    execute: sunionstore,
  }),
  command(614, 'sdiff', {
    ...read,
    summary: 'Returns the difference between the first set and the others.',
    execute: sdiff,
  }),
  command(615, 'sdiffstore', {
    ...storing,
    summary: 'Stores the difference between the first set and the others in a key.',
    execute: sdiffstore,
  }),
]

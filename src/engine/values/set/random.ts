/** SPOP and SRANDMEMBER: pick random members. */
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import {
  bulkReply,
  EMPTY_ARRAY_REPLY,
  errorReply,
  isErrorReply,
  NULL_REPLY,
  setReply,
} from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { membersReply } from '../../commands/members-reply.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import type { EntrySpan } from '../../keyspace/collections/entries.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { COUNT_MIN, COUNT_OUT_OF_RANGE, drawAny, drawDistinct } from '../../keyspace/collections/sampling.ts'
import { allMembersReply, makeSet, membersOf, openSet, removeMember } from './members.ts'
import { SetBuilder } from './set-builder.ts'

const NOT_POSITIVE = errorReply('ERR value is out of range, must be positive')
const EMPTY_SET = setReply([])
/** As in Redis, a set that loses this many members per remaining one is rebuilt from those that remain. */
const GONE_PER_STAYING = 5

/** SPOP key [count]. */
function spop(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, word] = args as [Buffer, Buffer?]
  if (args.length > 2) return SYNTAX_ERROR
  const count = word === undefined ? 1 : parseInteger(word)
  if (count === null || count < 0) return NOT_POSITIVE
  const set = openSet(context, key)
  if (Buffer.isBuffer(set)) return set
  if (set === null) return word === undefined ? NULL_REPLY : EMPTY_SET
  if (count === 0) return EMPTY_SET
  if (count >= set.head.members) return popAll(context, set, word === undefined)
  const popped = drawDistinct(context, set, Number(count)).map(nameOf)
  const reply = word === undefined ? bulkReply(popped[0] as Buffer) : membersReply(context.work, '~', popped)
  if (isErrorReply(reply)) return reply
  if (GONE_PER_STAYING * (set.head.members - popped.length) <= popped.length) {
    keepOthers(context, set, popped)
  } else {
    for (const member of popped) removeMember(set, member)
    set.saveAfterRemoval('spop')
  }
  return reply
}

function popAll(context: CommandContext, set: Collection, isSingle: boolean): Buffer {
  const reply = isSingle ? bulkReply(membersOf(set)[0] as Buffer) : allMembersReply(context, set)
  if (isErrorReply(reply)) return reply
  context.remove(set.key)
  context.notify('s', 'spop', set.key)
  context.notify('g', 'del', set.key)
  return reply
}

/** Replaces a set that loses most of its members with a new set of the remaining ones. */
function keepOthers(context: CommandContext, set: Collection, popped: readonly Buffer[]): void {
  const gone = new Set(popped.map((member) => context.work.keyOf(member)))
  const isIntset = set.head.encoding === Encoding.intset
  const others = new SetBuilder(context, isIntset ? Encoding.intset : Encoding.listpack)
  for (const member of membersOf(set)) if (!gone.has(context.work.keyOf(member))) others.add(member)
  const expiresAt = context.read(set.key)?.expiresAt ?? 0
  makeSet(context, set.key, others.members, others.encoding).save(expiresAt)
  context.notify('s', 'spop', set.key)
}

/** SRANDMEMBER key [count]: a negative count returns exactly that many members and allows repeats. */
function srandmember(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, word] = args as [Buffer, Buffer?]
  if (args.length > 2) return SYNTAX_ERROR
  const count = word === undefined ? 1 : parseInteger(word)
  if (count === null) return NOT_AN_INTEGER
  if (count < COUNT_MIN) return COUNT_OUT_OF_RANGE
  const set = openSet(context, key)
  if (Buffer.isBuffer(set)) return set
  if (set === null || count === 0) return word === undefined ? NULL_REPLY : EMPTY_ARRAY_REPLY
  const draw = count < 0 ? drawAny : drawDistinct
  const drawn = draw(context, set, Math.abs(Number(count))).map(nameOf)
  return word === undefined ? bulkReply(drawn[0] as Buffer) : membersReply(context.work, '*', drawn)
}

function nameOf({ entries, nameAt, nameEnd }: EntrySpan): Buffer {
  return entries.subarray(nameAt, nameEnd)
}

const row = { group: 'set', since: '1.0.0', level: COLLECTIONS_LEVEL } as const

export const randomCommands = [
  command(606, 'spop', {
    ...row,
    syntax: 'key:key [count:integer]',
    does: 'write',
    isFast: true,
    uses: 'RW access delete',
    summary: 'Removes and returns random members of a set.',
    execute: spop,
  }),
  command(607, 'srandmember', {
    ...row,
    syntax: 'key:key [count:integer]',
    does: 'read',
    summary: 'Returns random members of a set.',
    note: 'A negative count can select at most 65,536 members.',
    execute: srandmember,
  }),
]

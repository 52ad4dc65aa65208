/** LPOP, RPOP and LMPOP: remove elements from one end of a list. */
import { REPLY_TOO_LARGE, wrongArity } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import {
  arrayReply,
  bulkReply,
  EMPTY_ARRAY_REPLY,
  errorReply,
  NULL_ARRAY_REPLY,
  NULL_REPLY,
} from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { membersReply } from '../../commands/members-reply.ts'
import { type MultiplePop, parseMultiplePop } from '../../commands/multiple-pop.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { ENDS, type ListEnd, openList, readElements } from './elements.ts'
import { removeRange } from './remove.ts'

const NOT_POSITIVE = errorReply('ERR value is out of range, must be positive')

/** LPOP or RPOP key [count]: with a count, the reply is always an array. */
function pop(end: ListEnd) {
  return (context: CommandContext, args: readonly Buffer[]): Buffer => {
    const [key, word] = args as [Buffer, Buffer?]
    if (args.length > 2) return wrongArity(context.spec)
    const count = word === undefined ? 1 : parseInteger(word)
    if (count === null || count < 0) return NOT_POSITIVE
    const list = openList(context, key)
    if (Buffer.isBuffer(list)) return list
    if (list === null) return word === undefined ? NULL_REPLY : NULL_ARRAY_REPLY
    if (count === 0) return EMPTY_ARRAY_REPLY
    const elements = popElements(context, list, end, Number(count))
    if (elements === null) return REPLY_TOO_LARGE
    return word === undefined ? bulkReply(elements[0] as Buffer) : membersReply(context.work, '*', elements)
  }
}

/** LMPOP numkeys key... LEFT|RIGHT [COUNT count]: pops from the first list that exists. */
function lmpop(context: CommandContext, args: readonly Buffer[]): Buffer {
  const request = parseMultiplePop(args, ENDS)
  return Buffer.isBuffer(request) ? request : (popFirst(context, request) ?? NULL_ARRAY_REPLY)
}

/** The key and its elements, an error reply, or null when no key has a list. */
export function popFirst(context: CommandContext, { keys, end, count }: MultiplePop<ListEnd>): Buffer | null {
  for (const key of keys) {
    const list = openList(context, key)
    if (Buffer.isBuffer(list)) return list
    if (list === null) continue
    const elements = popElements(context, list, end, count)
    return elements === null
      ? REPLY_TOO_LARGE
      : arrayReply([bulkReply(key), membersReply(context.work, '*', elements)])
  }
  return null
}

/**
 * Pops up to `count` elements, outermost first, and saves the list. Returns null, and changes nothing, if they exceed
 * the reply size limit.
 */
export function popElements(
  context: CommandContext,
  list: Collection,
  end: ListEnd,
  count: number,
): Buffer[] | null {
  const { length } = list.order
  const size = Math.min(count, length)
  const elements = end === 'LEFT' ? readElements(list, 0, size) : readElements(list, length - 1, size, true)
  if (elements === null) return null
  removeRange(context, list, end === 'LEFT' ? 0 : length - size, size, popEvent(end))
  return elements
}

export function popEvent(end: ListEnd): string {
  return end === 'LEFT' ? 'lpop' : 'rpop'
}

const row = { group: 'list', does: 'write', uses: 'RW access delete', level: ORDERS_LEVEL } as const

export const popCommands = [
  command(504, 'lpop', {
    ...row,
    syntax: 'key:key [count:integer]',
    isFast: true,
    since: '1.0.0',
    summary: 'Removes and returns the first elements of a list.',
    execute: pop('LEFT'),
  }),
  command(505, 'rpop', {
    ...row,
    syntax: 'key:key [count:integer]',
    isFast: true,
    since: '1.0.0',
    summary: 'Removes and returns the last elements of a list.',
    execute: pop('RIGHT'),
  }),
  command(516, 'lmpop', {
    ...row,
    syntax: 'numkeys:integer key:key... ( LEFT | RIGHT ) [COUNT count:integer]',
    since: '7.0.0',
    summary: 'Removes and returns elements from the first non-empty list.',
    execute: lmpop,
  }),
]

/** LREM and LTRIM, and the helper with which other commands remove elements. */
import { NOT_AN_INTEGER } from '../../../protocol/arguments.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { integerReply, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { COUNT_MIN, COUNT_OUT_OF_RANGE } from '../../keyspace/collections/sampling.ts'
import { eachEqual, openList } from './elements.ts'
import { shrinkEncoding } from './encoding.ts'
import { rangeOf } from './range.ts'

/** Emptying a list of at least this length deletes the key and leaves its rows to collection GC. */
const MANY = 64

/** LREM key count element: removes the first matches, the last ones if `count` is negative, or all if it is 0. */
function lrem(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, word, element] = args as [Buffer, Buffer, Buffer]
  const count = parseInteger(word)
  if (count === null) return NOT_AN_INTEGER
  if (count < COUNT_MIN) return COUNT_OUT_OF_RANGE
  const list = openList(context, key)
  if (Buffer.isBuffer(list)) return list
  const ranks = list === null ? [] : ranksOf(context, list, element, count)
  if (list === null || ranks.length === 0) return integerReply(0)
  removeEach(context, list, ranks)
  return integerReply(ranks.length)
}

/** The ranks to remove, in ascending order. */
function ranksOf(context: CommandContext, list: Collection, element: Buffer, count: Int64): number[] {
  const ranks: number[] = []
  const isBackwards = count < 0
  const limit = count === 0 ? Number.POSITIVE_INFINITY : Math.abs(Number(count))
  const most = list.order.length
  eachEqual(context, list, element, { isBackwards, most }, (rank) => ranks.push(rank) < limit)
  return isBackwards ? ranks.reverse() : ranks
}

function removeEach(context: CommandContext, list: Collection, ranks: readonly number[]): void {
  if (ranks.length === list.order.length) return removeRange(context, list, 0, ranks.length, 'lrem')
  list.order.deleteEach(ranks)
  shrinkEncoding(context, list.head)
  list.saveAfterRemoval('lrem')
}

/** LTRIM key start stop: keeps only this range. */
function ltrim(context: CommandContext, [key, start, stop]: readonly Buffer[]): Buffer {
  const range = rangeOf(start as Buffer, stop as Buffer)
  if (range === null) return NOT_AN_INTEGER
  const list = openList(context, key as Buffer)
  if (Buffer.isBuffer(list)) return list
  if (list === null) return OK_REPLY
  const { length } = list.order
  const { rank, count } = range(length)
  if (count === 0) removeRange(context, list, 0, length, 'ltrim')
  else keepRange(context, list, rank, count)
  return OK_REPLY
}

function keepRange(context: CommandContext, list: Collection, rank: number, count: number): void {
  list.order.keep(rank, count)
  shrinkEncoding(context, list.head)
  list.saveAfterRemoval('ltrim')
}

/** Removes `count` elements from `rank` on, saves the list or deletes it if empty, and notifies `event`. */
export function removeRange(
  context: CommandContext,
  list: Collection,
  rank: number,
  count: number,
  event: string,
): void {
  if (count < MANY || count < list.order.length) {
    if (count > 0) list.order.delete(rank, count)
    shrinkEncoding(context, list.head)
    return list.saveAfterRemoval(event)
  }
  context.remove(list.key)
  context.notify('l', event, list.key)
  context.notify('g', 'del', list.key)
}

const row = { group: 'list', does: 'write', uses: 'RW delete', since: '1.0.0', level: ORDERS_LEVEL } as const

export const removeCommands = [
  command(511, 'lrem', {
    ...row,
    syntax: 'key:key count:integer element:string',
    summary: 'Removes matching elements from a list.',
    execute: lrem,
  }),
  command(512, 'ltrim', {
    ...row,
    syntax: 'key:key start:integer stop:integer',
    summary: 'Trims a list to the given range.',
    execute: ltrim,
  }),
]

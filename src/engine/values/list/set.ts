/** LSET and LINSERT: replace an element, or insert one next to a pivot. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { longText } from '../../keyspace/collections/entries.ts'
import { eachEqual, openList } from './elements.ts'
import { growEncoding, shrinkEncoding } from './encoding.ts'
import { rankOf } from './read.ts'

const NO_KEY = errorReply('ERR no such key')
const OUT_OF_RANGE = errorReply('ERR index out of range')

/** LSET key index element. */
function lset(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, word, element] = args as [Buffer, Buffer, Buffer]
  const list = openList(context, key)
  if (list === null) return NO_KEY
  if (Buffer.isBuffer(list)) return list
  const index = parseInteger(word)
  if (index === null) return NOT_AN_INTEGER
  const rank = rankOf(list, index)
  if (rank === null) return OUT_OF_RANGE
  growEncoding(context, list.head, [element])
  list.order.replace(rank, longText(list.rows, element))
  shrinkEncoding(context, list.head)
  list.save()
  context.notify('l', 'lset', key)
  return OK_REPLY
}

/** LINSERT key BEFORE|AFTER pivot element: replies with the new length, -1 without the pivot, 0 without the list. */
function linsert(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, word, pivot, element] = args as [Buffer, Buffer, Buffer, Buffer]
  const side = optionWord(word)
  if (side !== 'BEFORE' && side !== 'AFTER') return SYNTAX_ERROR
  const list = openList(context, key)
  if (list === null) return integerReply(0)
  if (Buffer.isBuffer(list)) return list
  let rank = -1
  eachEqual(context, list, pivot, { isBackwards: false, most: list.order.length }, (found) => {
    rank = found
    return false
  })
  if (rank < 0) return integerReply(-1)
  growEncoding(context, list.head, [element])
  list.order.insert(side === 'BEFORE' ? rank : rank + 1, [longText(list.rows, element)])
  list.save()
  context.notify('l', 'linsert', key)
  return integerReply(list.order.length)
}

const row = { group: 'list', does: 'grow', level: ORDERS_LEVEL } as const

export const setCommands = [
  command(509, 'lset', {
    ...row,
    syntax: 'key:key index:integer element:string',
    uses: 'RW update',
    since: '1.0.0',
    summary: 'Sets the list element at an index.',
    execute: lset,
  }),
  command(510, 'linsert', {
    ...row,
    syntax: 'key:key ( BEFORE | AFTER ) pivot:string element:string',
    uses: 'RW insert',
    since: '2.2.0',
    summary: 'Inserts an element before or after another element in a list.',
    execute: linsert,
  }),
]

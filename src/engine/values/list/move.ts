/** LMOVE and RPOPLPUSH: move an element to another list, or to an end of the same list. */

import { must } from '../../../lib/assert.ts'
import { sameBytes } from '../../../lib/bytes.ts'
import { SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { bulkReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { parseEnd } from '../../commands/multiple-pop.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { ENDS, type ListEnd, newList, openList, pushElements, readElements } from './elements.ts'
import { popEvent } from './pop.ts'
import { pushEvent } from './push.ts'
import { removeRange } from './remove.ts'

/** LMOVE source destination LEFT|RIGHT LEFT|RIGHT. */
function lmove(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [source, destination, from, to] = args as [Buffer, Buffer, Buffer, Buffer]
  const ends = { from: parseEnd(from, ENDS), to: parseEnd(to, ENDS) }
  if (ends.from === undefined || ends.to === undefined) return SYNTAX_ERROR
  return moveElement(context, source, destination, ends.from, ends.to) ?? NULL_REPLY
}

/** RPOPLPUSH source destination. */
function rpoplpush(context: CommandContext, [source, destination]: readonly Buffer[]): Buffer {
  return moveElement(context, source as Buffer, destination as Buffer, 'RIGHT', 'LEFT') ?? NULL_REPLY
}

/** The element that was moved, an error reply, or null when there is no list at `source`. */
export function moveElement(
  context: CommandContext,
  source: Buffer,
  destination: Buffer,
  from: ListEnd,
  to: ListEnd,
): Buffer | null {
  const list = openList(context, source)
  if (list === null || Buffer.isBuffer(list)) return list
  const isSame = sameBytes(source, destination)
  const found = isSame ? list : openList(context, destination)
  if (Buffer.isBuffer(found)) return found
  const target = found ?? newList(context, destination)
  const rank = from === 'LEFT' ? 0 : list.order.length - 1
  const elements = must(readElements(list, rank, 1), 'one element')
  const reply = bulkReply(elements[0] as Buffer)
  if (isSame) {
    list.order.delete(rank, 1)
    pushElements(context, list, elements, to)
    list.save()
    context.notify('l', pushEvent(to), destination)
    context.notify('l', popEvent(from), source)
    return reply
  }
  pushElements(context, target, elements, to)
  target.save()
  context.notify('l', pushEvent(to), destination)
  removeRange(context, list, rank, 1, popEvent(from))
  return reply
}

const row = {
  group: 'list',
  does: 'grow',
  uses: 'RW access delete, RW insert',
  level: ORDERS_LEVEL,
} as const

export const moveCommands = [
  command(514, 'lmove', {
    ...row,
    syntax: 'source:key destination:key ( LEFT | RIGHT ) ( LEFT | RIGHT )',
    since: '6.2.0',
    summary: 'Pops an element from one list and pushes it to another.',
    execute: lmove,
  }),
  command(515, 'rpoplpush', {
    ...row,
    syntax: 'source:key destination:key',
    since: '1.2.0',
    summary: 'Moves the last element of one list to the head of another.',
    execute: rpoplpush,
  }),
]

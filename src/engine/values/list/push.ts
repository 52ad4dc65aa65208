/** LPUSH, RPUSH, LPUSHX and RPUSHX. */

import { integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { type ListEnd, newList, openList, pushElements } from './elements.ts'

/** The command replies with the new length. `mayCreate` allows it to create a missing list. */
function push(end: ListEnd, mayCreate: boolean) {
  return (context: CommandContext, [key, ...elements]: readonly Buffer[]): Buffer => {
    const found = openList(context, key as Buffer)
    if (Buffer.isBuffer(found)) return found
    if (found === null && !mayCreate) return integerReply(0)
    const list = found ?? newList(context, key as Buffer)
    pushElements(context, list, elements, end)
    list.save()
    context.notify('l', pushEvent(end), list.key)
    return integerReply(list.order.length)
  }
}

export function pushEvent(end: ListEnd): string {
  return end === 'LEFT' ? 'lpush' : 'rpush'
}

const row = {
  syntax: 'key:key element:string...',
  group: 'list',
  does: 'grow',
  isFast: true,
  uses: 'RW insert',
  level: ORDERS_LEVEL,
} as const

export const pushCommands = [
  command(500, 'lpush', {
    ...row,
    since: '1.0.0',
    summary: 'Prepends elements to a list.',
    execute: push('LEFT', true),
  }),
  command(501, 'rpush', {
    ...row,
    since: '1.0.0',
    summary: 'Appends elements to a list.',
    execute: push('RIGHT', true),
  }),
  command(502, 'lpushx', {
    ...row,
    since: '2.2.0',
    summary: 'Prepends elements to a list only if the list exists.',
    execute: push('LEFT', false),
  }),
  command(503, 'rpushx', {
    ...row,
    since: '2.2.0',
    summary: 'Appends elements to a list only if the list exists.',
    execute: push('RIGHT', false),
  }),
]

/** DEL, UNLINK, EXISTS, TOUCH and TYPE: keys of any type. */
import { grouped } from '../../../lib/grouped.ts'
import { limits } from '../../../protocol/limits.ts'
import { integerReply, simpleReply } from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'

/** A key named twice is deleted, and counted, once. */
function del(context: CommandContext, args: readonly Buffer[]): Buffer {
  let count = 0
  for (const key of args) {
    if (!context.remove(key)) continue
    context.notify('g', 'del', key)
    count++
  }
  return integerReply(count)
}

const deleting = {
  syntax: 'key:key...',
  group: 'generic',
  does: 'write',
  uses: 'RM delete',
  isNeverRefused: true,
  note: `With more than ${grouped(limits.atomicDeleteKeys)} keys, the keys are deleted in batches, not atomically.`,
  execute: del,
} as const

export const delCommands: readonly CommandRow[] = [
  command(100, 'del', { ...deleting, since: '1.0.0', summary: 'Deletes keys.' }),
  command(101, 'delete', {
    ...deleting,
    since: '1.0.0',
    summary: 'Deletes keys. An alias for DEL.',
    note: 'Kvorum only. An alias for `DEL`.',
  }),
  command(109, 'unlink', {
    ...deleting,
    isFast: true,
    since: '4.0.0',
    summary: 'Deletes keys. Their space is reclaimed later.',
  }),
]

/** A key named twice counts twice. Access times are not tracked, so TOUCH is the same as EXISTS. */
function exists(context: CommandContext, args: readonly Buffer[]): Buffer {
  let count = 0
  for (const key of args) if (context.header(key) !== null) count++
  return integerReply(count)
}

const looking = { group: 'generic', does: 'read', isFast: true, uses: 'RO' } as const
const counting = {
  ...looking,
  syntax: 'key:key...',
  summary: 'Returns how many of the given keys exist.',
  execute: exists,
}

export const existsCommands: readonly CommandRow[] = [
  command(102, 'exists', { ...counting, since: '1.0.0' }),
  command(110, 'touch', { ...counting, since: '3.2.1' }),
]

export const type = command(108, 'type', {
  ...looking,
  syntax: 'key:key',
  since: '1.0.0',
  summary: 'Returns the type of the value stored at a key.',
  execute: (context, args) => simpleReply(context.header(args[0] as Buffer)?.typeName ?? 'none'),
})

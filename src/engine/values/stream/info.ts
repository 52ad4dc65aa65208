/** XINFO STREAM and XINFO HELP: report a stream's metadata. */
import { NOT_AN_INTEGER, optionWord } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import {
  arrayReply,
  EMPTY_ARRAY_REPLY,
  errorReply,
  integerReply,
  mapReply,
  simpleReply,
  textReply,
} from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { CONSUMER_GROUPS_LEVEL, ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { NO_SUCH_KEY } from './change.ts'
import { openStream, outerId } from './entries.ts'
import { fullGroupsReply } from './groups/info.ts'
import { StreamGroups } from './groups/stream-groups.ts'
import { FIRST_ID, idText } from './ids.ts'
import { EVERY_ENTRY, entriesReply, outerReply } from './reply.ts'
import { entriesOfGroup } from './trim.ts'

const UNKNOWN = errorReply(
  "ERR unknown subcommand or wrong number of arguments for 'STREAM'. Try XINFO HELP.",
)
const USUAL_COUNT = 10
const HELP = [
  'XINFO <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'STREAM <key> [FULL [COUNT <count>]]',
  '    Numbers and ids of a stream, and its first and last entry; with FULL its first entries.',
]
const GROUPS_HELP = [
  'GROUPS <key>',
  '    The consumer groups of a stream.',
  'CONSUMERS <key> <group>',
  '    The consumers of a group.',
]

/** Scripts can store the text, so it depends on the cluster version. */
function xinfoHelp({ engineLevel }: CommandContext): Buffer {
  const groups = engineLevel >= CONSUMER_GROUPS_LEVEL ? GROUPS_HELP : []
  return arrayReply([...HELP, ...groups, 'HELP', '    Print this help.'].map(simpleReply))
}

/** XINFO STREAM key [FULL [COUNT count]]: 0 = every entry. */
function xinfoStream(context: CommandContext, args: readonly Buffer[]): Buffer {
  const stream = openStream(context, args[0] as Buffer)
  if (stream === null) return NO_SUCH_KEY
  if (Buffer.isBuffer(stream)) return stream
  if (args.length === 1) return shortReply(context, stream)
  const count = parseFull(args)
  return Buffer.isBuffer(count) ? count : fullReply(context, stream, count)
}

function parseFull([, full, word, value, ...further]: readonly Buffer[]): number | Buffer {
  if (optionWord(full as Buffer) !== 'FULL' || further.length > 0) return UNKNOWN
  if (word === undefined) return USUAL_COUNT
  if (optionWord(word) !== 'COUNT' || value === undefined) return UNKNOWN
  const count = parseInteger(value)
  if (count === null) return NOT_AN_INTEGER
  if (count < 0) return USUAL_COUNT
  return count === 0 ? Number.POSITIVE_INFINITY : Number(count)
}

function shortReply(context: CommandContext, stream: Collection): Buffer {
  return mapReply([
    ...facts(context, stream),
    textReply('groups'),
    integerReply(new StreamGroups(context, stream.head).count),
    textReply('first-entry'),
    outerReply(context, stream, 'first'),
    textReply('last-entry'),
    outerReply(context, stream, 'last'),
  ])
}

function fullReply(context: CommandContext, stream: Collection, count: number): Buffer {
  // Build the reply without entries, then split it at the point where they go.
  const whole = mapReply([
    ...facts(context, stream),
    textReply('entries'),
    EMPTY_ARRAY_REPLY,
    textReply('groups'),
    EMPTY_ARRAY_REPLY,
  ])
  const name = textReply('groups')
  const before = whole.subarray(0, whole.length - name.length - 2 * EMPTY_ARRAY_REPLY.length)
  const groups = stream.head.groupsId === 0 ? EMPTY_ARRAY_REPLY : fullGroupsReply(context, stream, count)
  const after = Buffer.concat([name, groups])
  return entriesReply(context, stream, { ...EVERY_ENTRY, count }, { type: '*', before, after })
}

function facts(context: CommandContext, { head, order }: Collection): Buffer[] {
  const nodes = Math.ceil(order.length / entriesOfGroup(context, head))
  const numbers: readonly (readonly [name: string, value: number | Buffer])[] = [
    ['length', order.length],
    ['radix-tree-keys', nodes],
    ['radix-tree-nodes', nodes + 1],
    ['last-generated-id', head.lastId],
    ['max-deleted-entry-id', head.highestDeletedId],
    ['entries-added', head.added],
    ['recorded-first-entry-id', outerId(order, 'first') ?? FIRST_ID],
  ]
  return numbers.flatMap(([name, value]) => {
    return [textReply(name), Buffer.isBuffer(value) ? textReply(idText(value)) : integerReply(value)]
  })
}

const row = { group: 'stream', does: 'read', since: '5.0.0', level: ORDERS_LEVEL } as const

export const infoCommands = [
  command(808, 'xinfo|stream', {
    ...row,
    syntax: 'key:key [FULL [COUNT count:integer]]',
    summary: 'Returns information about a stream.',
    note: 'The radix tree statistics are estimates of what Redis would report.',
    execute: xinfoStream,
  }),
  command(809, 'xinfo|help', {
    ...row,
    syntax: '',
    flags: ['loading', 'stale'],
    categories: ['@stream', '@slow'],
    summary: 'Lists the subcommands of XINFO.',
    execute: xinfoHelp,
  }),
]

/**
 * XGROUP: creates, moves and deletes groups and consumers. The subcommands that change a group's position or existence
 * also write the stream's record, which is how blocked clients learn of it (C17).
 */
import { NOT_AN_INTEGER, optionWord, refuseLongNames } from '../../../../protocol/arguments.ts'
import { parseInteger } from '../../../../protocol/integers.ts'
import { arrayReply, errorReply, integerReply, OK_REPLY, simpleReply } from '../../../../protocol/reply.ts'
import { command } from '../../../commands/command.ts'
import type { CommandContext } from '../../../context.ts'
import { Collection } from '../../../keyspace/collections/collection.ts'
import { RecordType } from '../../../keyspace/records.ts'
import { openStream } from '../entries.ts'
import { INVALID_ID, parseEnd, parseId } from '../ids.ts'
import { UNKNOWN_COUNT } from './consumer-group.ts'
import { ENTRIES_READ_MAX } from './progress.ts'
import { GROUP_ROW, noGroup, seeConsumer } from './shared.ts'
import { type OpenedGroup, StreamGroups } from './stream-groups.ts'

const NO_KEY = errorReply(
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM ' +
    'option to create an empty stream automatically.',
)
const EXISTS = errorReply('BUSYGROUP Consumer Group name already exists')
const NEGATIVE_COUNT = errorReply('ERR value for ENTRIESREAD must be positive or -1')
const LAST = Buffer.from('$')
const FIRST_OPTION = 3
const HELP = [
  'XGROUP <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]',
  '    Creates a group that reads the entries after the id. MKSTREAM creates a missing stream.',
  'CREATECONSUMER <key> <group> <consumer>',
  '    Adds a consumer to a group.',
  'DELCONSUMER <key> <group> <consumer>',
  '    Deletes a consumer and its pending entries.',
  'DESTROY <key> <group>',
  '    Deletes a group.',
  'SETID <key> <group> <id|$> [ENTRIESREAD <count>]',
  '    Moves a group, so that it reads the entries after the id.',
  'HELP',
  '    Print this help.',
]

type Subcommand = 'CREATE' | 'SETID'

interface PositionOptions {
  mkStream: boolean
  entriesRead: number
}

/** XGROUP CREATE key group (id | $) [MKSTREAM] [ENTRIESREAD count]. */
function create(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, name, word] = args as [Buffer, Buffer, Buffer]
  const options = refuseLongNames([name]) ?? parseOptions(args, 'CREATE')
  if (Buffer.isBuffer(options)) return options
  const found = openStream(context, key)
  if (Buffer.isBuffer(found)) return found
  if (found === null && !options.mkStream) return NO_KEY
  if (args.length > FIRST_OPTION + 3) return syntaxError('CREATE')
  const stream = found ?? new Collection(context, key, RecordType.stream, null)
  const id = word.equals(LAST) ? stream.head.lastId : parseId(word)
  if (id === null) return INVALID_ID
  const groups = new StreamGroups(context, stream.head)
  if (groups.find(name) !== null) return EXISTS
  const opened = { stream, group: groups.add(name) }
  groups.save()
  return moveGroup(context, opened, id, options, 'xgroup-create')
}

/** XGROUP SETID key group (id | $) [ENTRIESREAD count]. */
function setId(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, name, word] = args as [Buffer, Buffer, Buffer]
  const options = parseOptions(args, 'SETID')
  if (Buffer.isBuffer(options)) return options
  const opened = requireGroup(context, key, name)
  if (Buffer.isBuffer(opened)) return opened
  if (args.length > FIRST_OPTION + 2) return syntaxError('SETID')
  const id = word.equals(LAST) ? opened.stream.head.lastId : parseEnd(word, 'first')
  return id === null ? INVALID_ID : moveGroup(context, opened, id, options, 'xgroup-setid')
}

function moveGroup(
  context: CommandContext,
  { stream, group }: OpenedGroup,
  id: Buffer,
  { entriesRead }: PositionOptions,
  event: string,
): Buffer {
  group.lastId = id
  group.entriesRead = entriesRead
  group.save()
  stream.save()
  context.notify('t', event, stream.key)
  return OK_REPLY
}

/** XGROUP DESTROY key group: 1 if the group existed. */
function destroy(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, name] = args as [Buffer, Buffer]
  const stream = openStream(context, key) ?? NO_KEY
  if (Buffer.isBuffer(stream)) return stream
  const groups = new StreamGroups(context, stream.head)
  const group = groups.find(name)
  if (group === null) return integerReply(0)
  groups.destroy(group)
  groups.save()
  stream.save()
  context.notify('t', 'xgroup-destroy', key)
  return integerReply(1)
}

/** XGROUP CREATECONSUMER key group consumer: 1 if the consumer is new. */
function createConsumer(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, name, consumerName] = args as [Buffer, Buffer, Buffer]
  const opened = refuseLongNames([consumerName]) ?? requireGroup(context, key, name)
  if (Buffer.isBuffer(opened)) return opened
  if (opened.group.consumer(consumerName) !== null) return integerReply(0)
  seeConsumer(context, opened, consumerName)
  opened.group.save()
  return integerReply(1)
}

/** XGROUP DELCONSUMER key group consumer: the number of pending entries that it had. */
function deleteConsumer(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, name, consumerName] = args as [Buffer, Buffer, Buffer]
  const opened = requireGroup(context, key, name)
  if (Buffer.isBuffer(opened)) return opened
  const consumer = opened.group.consumer(consumerName)
  if (consumer === null) return integerReply(0)
  const { length } = consumer.pending
  opened.group.deleteConsumer(consumer)
  opened.group.save()
  context.notify('t', 'xgroup-delconsumer', key)
  return integerReply(length)
}

function requireGroup(context: CommandContext, key: Buffer, name: Buffer): OpenedGroup | Buffer {
  const stream = openStream(context, key) ?? NO_KEY
  if (Buffer.isBuffer(stream)) return stream
  const group = new StreamGroups(context, stream.head).find(name)
  return group === null ? noGroup(key, name) : { stream, group }
}

function parseOptions(args: readonly Buffer[], subcommand: Subcommand): PositionOptions | Buffer {
  const options: PositionOptions = { mkStream: false, entriesRead: UNKNOWN_COUNT }
  for (let i = FIRST_OPTION; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'MKSTREAM' && subcommand === 'CREATE') {
      options.mkStream = true
    } else if (word === 'ENTRIESREAD' && i + 1 < args.length) {
      const count = parseInteger(args[++i] as Buffer)
      if (count === null) return NOT_AN_INTEGER
      if (count < UNKNOWN_COUNT) return NEGATIVE_COUNT
      options.entriesRead = Math.min(Number(count), ENTRIES_READ_MAX)
    } else return syntaxError(subcommand)
  }
  return options
}

function syntaxError(subcommand: Subcommand): Buffer {
  return errorReply(
    `ERR unknown subcommand or wrong number of arguments for '${subcommand}'. Try XGROUP HELP.`,
  )
}

export const xgroupCommands = [
  command(810, 'xgroup|create', {
    ...GROUP_ROW,
    syntax: 'key:key group:string ( id:string | $ ) [MKSTREAM] [ENTRIESREAD entries-read:integer]',
    does: 'grow',
    uses: 'RW insert',
    summary: 'Creates a consumer group.',
    execute: create,
  }),
  command(811, 'xgroup|setid', {
    ...GROUP_ROW,
    syntax: 'key:key group:string ( id:string | $ ) [ENTRIESREAD entries-read:integer]',
    does: 'write',
    uses: 'RW update',
    summary: 'Sets the last delivered ID of a consumer group.',
    execute: setId,
  }),
  command(812, 'xgroup|destroy', {
    ...GROUP_ROW,
    syntax: 'key:key group:string',
    does: 'write',
    uses: 'RW delete',
    summary: 'Deletes a consumer group.',
    execute: destroy,
  }),
  command(813, 'xgroup|createconsumer', {
    ...GROUP_ROW,
    since: '6.2.0',
    syntax: 'key:key group:string consumer:string',
    does: 'grow',
    uses: 'RW insert',
    summary: 'Creates a consumer in a consumer group.',
    execute: createConsumer,
  }),
  command(814, 'xgroup|delconsumer', {
    ...GROUP_ROW,
    syntax: 'key:key group:string consumer:string',
    does: 'write',
    uses: 'RW delete',
    summary: 'Deletes a consumer and its pending entries.',
    execute: deleteConsumer,
  }),
  command(815, 'xgroup|help', {
    ...GROUP_ROW,
    syntax: '',
    does: 'read',
    flags: ['loading', 'stale'],
    categories: ['@stream', '@slow'],
    summary: 'Lists the subcommands of XGROUP.',
    execute: () => arrayReply(HELP.map(simpleReply)),
  }),
]

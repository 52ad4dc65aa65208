/** RENAME, RENAMENX, COPY and MOVE: give a key's value and TTL to another key or database. */
import { databaseOf, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { errorCodeReply, errorReply, integerReply, OK_REPLY } from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { LEGACY_ENTRY_BYTES } from '../../history/limits.ts'
import { giveRowsTo } from '../../keyspace/collections/collection.ts'
import { decodeHead, hasOrder, membersOf } from '../../keyspace/collections/head.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import { notInClusterMode } from '../../shards/own-rows.ts'
import { CommandAborted } from '../../state/abort.ts'
import { putCollection, readFullValue } from './full-value.ts'

const FIRST_OPTION = 2
const NO_SUCH_KEY = errorReply('ERR no such key')
const SAME_OBJECT = errorReply('ERR source and destination objects are the same')
const TOO_LARGE = errorCodeReply(
  'TOO_LARGE',
  `the key holds more than ${LEGACY_ENTRY_BYTES} bytes: read it and write it in parts`,
)

/** RENAME key newkey: replaces what `newkey` held. */
export function rename(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, target] = args as [Buffer, Buffer]
  const record = context.read(key)
  if (record === null) return NO_SUCH_KEY
  if (!key.equals(target)) moveTo(context, key, record, target)
  return OK_REPLY
}

/** RENAMENX key newkey: replies 0 if `newkey` exists. */
export function renamenx(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, target] = args as [Buffer, Buffer]
  const record = context.read(key)
  if (record === null) return NO_SUCH_KEY
  if (context.header(target) !== null) return integerReply(0)
  moveTo(context, key, record, target)
  return integerReply(1)
}

/** COPY key newkey [DB index] [REPLACE]: 1 when it was copied. */
export function copy(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, target] = args as [Buffer, Buffer]
  let { database } = context
  let replace = false
  for (let i = FIRST_OPTION; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'REPLACE') {
      replace = true
    } else if (word === 'DB' && i + 1 < args.length) {
      const index = databaseOf(args[++i] as Buffer)
      if (typeof index !== 'number') return index
      database = index
    } else {
      return SYNTAX_ERROR
    }
  }
  if (database !== 0 && context.sharding.isShard) return notInClusterMode('Copying to another database')
  if (database === context.database && key.equals(target)) return SAME_OBJECT
  const record = context.read(key)
  if (record === null) return integerReply(0)
  if (!putInto(context, key, record, { database, key: target, replace })) return integerReply(0)
  context.within(database, () => context.notify('g', 'copy_to', target))
  return integerReply(1)
}

/** MOVE key database: replies 1 if the key exists here and not in the target database. */
export function move(context: CommandContext, args: readonly Buffer[]): Buffer {
  if (context.sharding.isShard) return notInClusterMode('MOVE')
  const [key, index] = args as [Buffer, Buffer]
  const database = databaseOf(index)
  if (typeof database !== 'number') return database
  if (database === context.database) return SAME_OBJECT
  const record = context.read(key)
  if (record === null || !putInto(context, key, record, { database, key, replace: false }))
    return integerReply(0)
  context.remove(key)
  context.notify('g', 'move_from', key)
  context.within(database, () => context.notify('g', 'move_to', key))
  return integerReply(1)
}

function moveTo(context: CommandContext, key: Buffer, record: KeyRecord, target: Buffer): void {
  // Redis deletes the old target first, so the target counts as a new key.
  if (context.header(target) !== null) context.notify('n', 'new', target)
  context.put(target, record.type, record.value, record.expiresAt, record.contentType)
  giveRowsTo(context, record, target)
  context.removeEmptied(key)
  context.notify('g', 'rename_from', key)
  context.notify('g', 'rename_to', target)
}

interface Target {
  readonly database: number
  readonly key: Buffer
  readonly replace: boolean
}

/** Copies the value of `source`. Returns false if the target exists and must not be replaced. */
function putInto(
  context: CommandContext,
  source: Buffer,
  record: KeyRecord,
  { database, key, replace }: Target,
): boolean {
  const isTaken = context.within(database, () => context.header(key) !== null)
  if (isTaken && !replace) return false
  if (record.type !== RecordType.string) context.work.legacy?.expectChanges(membersOf(record))
  // A limit on rows does not bound long elements, which every node would hold in memory all at once.
  if (hasOrder(record.type) && decodeHead(record.type, record.value).bytes > LEGACY_ENTRY_BYTES) {
    throw new CommandAborted(TOO_LARGE)
  }
  const fullValue = readFullValue(context, source, record)
  context.within(database, () => {
    if (isTaken) context.notify('n', 'new', key)
    if (fullValue.type === 'string')
      context.put(key, record.type, fullValue.value, record.expiresAt, record.contentType)
    else
      putCollection(context, key, fullValue, record.expiresAt, decodeHead(record.type, record.value).encoding)
  })
  return true
}

const REBUILT = 'A collection is rewritten in full, subject to the [cost limit](#cost-limit).'

export const renameCommands: readonly CommandRow[] = [
  command(115, 'rename', {
    syntax: 'key:key newkey:key',
    group: 'generic',
    does: 'write',
    since: '1.0.0',
    summary: 'Renames a key.',
    uses: 'RW access delete, OW update',
    execute: rename,
  }),
  command(116, 'renamenx', {
    syntax: 'key:key newkey:key',
    group: 'generic',
    does: 'write',
    isFast: true,
    since: '1.0.0',
    summary: 'Renames a key only if the new name does not exist.',
    uses: 'RW access delete, OW insert',
    execute: renamenx,
  }),
  command(117, 'copy', {
    syntax: 'source:key destination:key [DB destination-db:integer] [REPLACE]',
    group: 'generic',
    does: 'grow',
    since: '6.2.0',
    summary: 'Copies a key, optionally to another database.',
    note: REBUILT,
    uses: 'RO access, OW update',
    execute: copy,
  }),
  command(118, 'move', {
    syntax: 'key:key db:integer',
    group: 'generic',
    does: 'write',
    isFast: true,
    since: '1.0.0',
    summary: 'Moves a key to another database.',
    note: REBUILT,
    execute: move,
  }),
]

/** XDEL and XSETID: delete stream entries and set a stream's metadata. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { openStream, outerId, rankOf } from './entries.ts'
import { FIRST_ID, INVALID_ID, parseId } from './ids.ts'

export const NO_SUCH_KEY = errorReply('ERR no such key')
const NEGATIVE_ADDED = errorReply('ERR entries_added must be positive')
const BELOW_GIVEN = errorReply(
  'ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id',
)
const BELOW_DELETED = errorReply(
  'ERR The ID specified in XSETID is smaller than current max_deleted_entry_id',
)
const BELOW_LAST = errorReply('ERR The ID specified in XSETID is smaller than the target stream top item')
const BELOW_LENGTH = errorReply(
  'ERR The entries_added specified in XSETID is smaller than the target stream length',
)
const FIRST_OPTION = 2

/** XDEL key id...: replies with the number of entries removed. */
function xdel(context: CommandContext, [key, ...words]: readonly Buffer[]): Buffer {
  const stream = openStream(context, key as Buffer)
  if (stream === null) return integerReply(0)
  if (Buffer.isBuffer(stream)) return stream
  const ids = words.map((word) => parseId(word))
  if (!ids.every((id) => id !== null)) return INVALID_ID
  context.work.legacy?.expectChanges(ids.length)
  return integerReply(deleteEntries(context, stream, ids).length)
}

/** Deletes entries and saves the stream. Returns those of `ids` that it had, without repetitions. */
export function deleteEntries(context: CommandContext, stream: Collection, ids: readonly Buffer[]): Buffer[] {
  const { head, order } = stream
  const found = new Map<number, Buffer>()
  context.rows.needEach(ids, (id) => {
    const rank = rankOf(order, id)
    if (rank === null) return
    found.set(rank, id)
    if (id.compare(head.highestDeletedId) > 0) head.highestDeletedId = id
  })
  if (found.size === 0) return []
  order.deleteEach([...found.keys()].sort((a, b) => a - b))
  stream.saveAfterRemoval('xdel')
  return [...found.values()]
}

interface SetIdOptions {
  /** Null = unchanged. */
  added: number | null
  /** 0-0 = unchanged. */
  highestDeletedId: Buffer
}

/** XSETID key last-id [ENTRIESADDED count] [MAXDELETEDID id]: meant for tools that copy streams. */
function xsetid(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, word] = args as [Buffer, Buffer]
  const id = parseId(word)
  if (id === null) return INVALID_ID
  const options = parseSetId(args, id)
  if (Buffer.isBuffer(options)) return options
  const stream = openStream(context, key)
  if (stream === null) return NO_SUCH_KEY
  if (Buffer.isBuffer(stream)) return stream
  const { head, order } = stream
  if (id.compare(head.highestDeletedId) < 0) return BELOW_DELETED
  const last = outerId(order, 'last')
  if (last !== null && id.compare(last) < 0) return BELOW_LAST
  if (last !== null && options.added !== null && options.added < order.length) return BELOW_LENGTH
  head.lastId = id
  head.added = options.added ?? head.added
  if (!options.highestDeletedId.equals(FIRST_ID)) head.highestDeletedId = options.highestDeletedId
  stream.save()
  context.notify('t', 'xsetid', key)
  return OK_REPLY
}

function parseSetId(args: readonly Buffer[], id: Buffer): SetIdOptions | Buffer {
  const options: SetIdOptions = { added: null, highestDeletedId: FIRST_ID }
  for (let i = FIRST_OPTION; i < args.length; i += 2) {
    const word = optionWord(args[i] as Buffer)
    const value = args[i + 1]
    if (value === undefined) return SYNTAX_ERROR
    if (word === 'ENTRIESADDED') {
      const added = parseInteger(value)
      if (added === null) return NOT_AN_INTEGER
      if (added < 0) return NEGATIVE_ADDED
      // The count is stored in 53 bits, which no real stream exceeds.
      options.added = Math.min(Number(added), Number.MAX_SAFE_INTEGER)
    } else if (word === 'MAXDELETEDID') {
      const deleted = parseId(value)
      if (deleted === null) return INVALID_ID
      if (id.compare(deleted) < 0) return BELOW_GIVEN
      options.highestDeletedId = deleted
    } else return SYNTAX_ERROR
  }
  return options
}

const row = { group: 'stream', isFast: true, since: '5.0.0', level: ORDERS_LEVEL } as const

export const changeCommands = [
  command(802, 'xdel', {
    ...row,
    syntax: 'key:key id:string...',
    does: 'write',
    uses: 'RW delete',
    summary: 'Removes entries from a stream.',
    execute: xdel,
  }),
  command(807, 'xsetid', {
    ...row,
    syntax:
      'key:key last-id:string [ENTRIESADDED entries-added:integer] [MAXDELETEDID max-deleted-id:string]',
    does: 'grow',
    uses: 'RW update',
    summary: 'Sets the last ID of a stream.',
    execute: xsetid,
  }),
]

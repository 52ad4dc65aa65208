/** XADD: appends an entry to a stream. */
import { wrongArity } from '../../../protocol/arguments.ts'
import { byteStringReply, errorReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import { isSame } from '../../keyspace/collections/entries.ts'
import { RecordType } from '../../keyspace/records.ts'
import { appendEntry, openStream, packFields, refuseLargeEntry, type StreamEntry } from './entries.ts'
import { FIRST_ID, type GivenId, idText, LAST_ID, nextId, withSequence } from './ids.ts'
import { parseAdd, type StreamTrim, TRIM_SYNTAX } from './options.ts'
import { POLICY_SYNTAX } from './references.ts'
import { countToTrim, trimStream } from './trim.ts'

const ZERO_ID = errorReply('ERR The ID specified in XADD must be greater than 0-0')
const EXHAUSTED = errorReply('ERR The stream has exhausted the last possible ID, unable to add more items')
const TOO_SMALL = errorReply(
  'ERR The ID specified in XADD is equal or smaller than the target stream top item',
)

/** XADD key [NOMKSTREAM] [MAXLEN | MINID …] (* | id) field value...: the id. */
function xadd(context: CommandContext, args: readonly Buffer[]): Buffer {
  const options = parseAdd(args, context.engineLevel)
  if (Buffer.isBuffer(options)) return options
  const words = args.slice(options.fieldsAt)
  if (words.length < 2 || words.length % 2 === 1) return wrongArity(context.spec)
  if (options.id?.hasSequence === true && options.id.id.equals(FIRST_ID)) return ZERO_ID
  const packed = packFields(words)
  const refused = refuseLargeEntry(packed)
  if (refused !== null) return refused
  const key = args[0] as Buffer
  const found = openStream(context, key)
  if (Buffer.isBuffer(found)) return found
  if (found === null && options.noMkStream) return NULL_REPLY
  const stream = found ?? new Collection(context, key, RecordType.stream, null)
  const { lastId } = stream.head
  if (isSame(lastId, 0, LAST_ID)) return EXHAUSTED
  const id = newId(context, lastId, options.id)
  if (id === null) return TOO_SMALL
  const trimCount = appendAndTrim(context, stream, { id, packed }, options.trim)
  stream.save()
  context.notify('t', 'xadd', key)
  if (trimCount > 0) context.notify('t', 'xtrim', key)
  return byteStringReply(idText(id))
}

/** Returns the number of entries that it trims, which may include the new one. */
function appendAndTrim(
  context: CommandContext,
  stream: Collection,
  { id, packed }: StreamEntry,
  trim: StreamTrim | null,
): number {
  if (trim !== null && trim.policy !== 'KEEPREF') {
    appendEntry(stream, id, packed)
    return trimStream(context, stream, trim)
  }
  const trimCount = trim === null ? 0 : countToTrim(context, stream, trim, id)
  const { length } = stream.order
  stream.order.delete(0, Math.min(trimCount, length))
  appendEntry(stream, id, trimCount > length ? null : packed)
  return trimCount
}

/** Returns null if the id would not exceed `last`. `*` uses the wall-clock time that all replicas agree on (R12). */
function newId({ wallTime, nowMs }: CommandContext, last: Buffer, given: GivenId | null): Buffer | null {
  if (given === null) return nextId(last, wallTime.toWall(nowMs))
  if (!given.hasSequence) return withSequence(given.id, last)
  return given.id.compare(last) > 0 ? given.id : null
}

export const xaddCommand = command(800, 'xadd', {
  group: 'stream',
  does: 'grow',
  isFast: true,
  since: '5.0.0',
  level: ORDERS_LEVEL,
  syntax: `key:key [NOMKSTREAM] ${POLICY_SYNTAX} [ ${TRIM_SYNTAX}] ( * | id:string ) ( field:string value:string )...`,
  uses: 'RW update',
  summary: 'Appends an entry to a stream.',
  note: 'An entry can be at most 16 MiB.',
  execute: xadd,
})

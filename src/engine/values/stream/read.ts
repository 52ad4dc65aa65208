/** XREAD: reads the entries that follow a given id in one or more streams. */
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { bulkReply, errorCodeReply, isErrorReply, NULL_ARRAY_REPLY } from '../../../protocol/reply.ts'
import type { BlockingRequest } from '../../blocking/blocking-request.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { RecordType } from '../../keyspace/records.ts'
import { outerId } from './entries.ts'
import { idAfter } from './ids.ts'
import { parseStreamRead, type StartedRead, startRead } from './read-options.ts'
import { EVERY_ENTRY, entriesReply } from './reply.ts'

/** A reply for several streams is built in one event-loop iteration, so its size is limited. */
const TOGETHER_MAX = limits.commandEntries
const TOO_MANY = errorCodeReply(
  'TOO_LARGE',
  `XREAD returns at most ${TOGETHER_MAX} entries from several streams; use COUNT, or read one stream at a time`,
)
const NOTHING = Buffer.alloc(0)

/** XREAD [COUNT count] [BLOCK ms] STREAMS key... id...: the engine itself never blocks. */
function xread(context: CommandContext, args: readonly Buffer[]): Buffer {
  const read = parseStreamRead(args)
  if (Buffer.isBuffer(read)) return read
  const started = startRead(context, read)
  if (Buffer.isBuffer(started)) return started
  const found = started.flatMap(newEntries)
  if (found.length === 0) return NULL_ARRAY_REPLY
  const isPart = found.length > 1
  const entries = found.reduce((sum, { stream, from }) => {
    return isPart ? sum + Math.min(read.count, stream.order.length - stream.order.countBelow(from)) : 0
  }, 0)
  if (entries > TOGETHER_MAX) return TOO_MANY
  const parts: Buffer[] = []
  let bytes = 0
  for (const { key, stream, from } of found) {
    const head = parts.length === 0 ? `@${found.length}\r\n^2\r\n` : '^2\r\n'
    const before = Buffer.concat([Buffer.from(head), bulkReply(key)])
    const range = { ...EVERY_ENTRY, from, count: read.count }
    const part = entriesReply(context, stream, range, { type: '*', before, after: NOTHING, isPart })
    if (isErrorReply(part)) return part
    context.work.allocate(part.length)
    parts.push(part)
    bytes += part.length
    if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  }
  return isPart ? Buffer.concat(parts) : (parts[0] as Buffer)
}

interface NewEntries {
  readonly key: Buffer
  readonly stream: Collection
  readonly from: Buffer
}

/** Returns nothing if no entry follows the id. This is the common case, because most readers are caught up. */
function newEntries({ key, stream, after }: StartedRead): NewEntries[] {
  const last = stream === null ? null : outerId(stream.order, 'last')
  const from = idAfter(after)
  if (stream === null || last === null || from === null || last.compare(from) < 0) return []
  return [{ key, stream, from }]
}

/** With BLOCK, the client waits for a change to one of the streams. */
function waitsFor(args: readonly Buffer[]): BlockingRequest | Buffer | null {
  const read = parseStreamRead(args)
  if (Buffer.isBuffer(read)) return read
  if (read.blockMs === null) return null
  const timeoutMs = read.blockMs === 0 ? Number.POSITIVE_INFINITY : read.blockMs
  const keys = read.streams.map(({ key }) => key)
  return { keys, type: RecordType.stream, isTaking: false, takenFrom: 'nowhere', timeoutMs }
}

export const xreadCommand = command(806, 'xread', {
  group: 'stream',
  does: 'read',
  since: '5.0.0',
  level: ORDERS_LEVEL,
  note: 'Can block on at most 1,024 streams.',
  syntax: '[COUNT count:integer] [BLOCK milliseconds:integer] STREAMS ( key:key... id:string... )',
  flags: ['readonly', 'blocking'],
  categories: ['@read', '@stream', '@slow', '@blocking'],
  summary: 'Returns the entries after the given IDs from one or more streams.',
  execute: xread,
  waitsFor,
})

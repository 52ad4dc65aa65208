/** DUMP and RESTORE: serialization of a key's value in a format that is compatible with Redis. */
import { grouped } from '../../../lib/grouped.ts'
import { invalidExpireTime, NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { bulkReply, errorCodeReply, errorReply, NULL_REPLY, OK_REPLY } from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL, FIXES_18_LEVEL } from '../../history/versions.ts'
import { decodeHead, hasOrder } from '../../keyspace/collections/head.ts'
import { anyExpiry, MILLISECOND_MS } from '../../keyspace/expiry-time.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import type { HashField } from '../hash/fields.ts'
import { countGroupItems, type FullGroup } from '../stream/full-group.ts'
import { STRING_BYTES_MAX, STRING_TOO_LONG } from '../string/strings.ts'
import { type FullValue, putCollection, readFullValue } from './full-value.ts'
import { DumpVersion, decodeDump, encodeDump, isDump } from './rdb/dump-format.ts'
import { DUMP_BYTE_PRICE } from './rdb/rdb-reader.ts'
import { streamDumpCost } from './rdb/stream-format.ts'

const FIRST_OPTION = 3
const FREQ_MAX = 255
/** Checksumming a byte costs more than scanning it. */
const CHECKSUM_WEIGHT = 8
const BUSY = errorReply('BUSYKEY Target key name already exists.')
const INVALID_TTL = errorReply('ERR Invalid TTL value, must be >= 0')
const INVALID_IDLETIME = errorReply('ERR Invalid IDLETIME value, must be >= 0')
const INVALID_FREQ = errorReply('ERR Invalid FREQ value, must be >= 0 and <= 255')
const WRONG_PAYLOAD = errorReply('ERR DUMP payload version or checksum are wrong')
const GROUPS_TOO_LARGE = errorCodeReply(
  'TOO_LARGE',
  `the stream has more than ${limits.commandEntries} groups, consumers and pending entries; copy it with kvorum export`,
)
/** Memory overhead of one entry while the dump is built. */
const ENTRY_BYTES = 256
/** Field expiry times are stored in 48 bits. */
const FIELD_TIME_MAX = 2 ** 48 - 1

interface RestoreOptions {
  replace: boolean
  /** The TTL argument is an absolute Unix time. */
  absolute: boolean
  /** Which of IDLETIME and FREQ was given. It has no effect, because recency is not replicated (D12). */
  hint: 'IDLETIME' | 'FREQ' | null
}

function tooLarge({ type }: KeyRecord): Buffer {
  const readers = hasOrder(type) ? 'ZSCAN, LRANGE or XRANGE' : 'HSCAN or SSCAN'
  return errorCodeReply(
    'TOO_LARGE',
    `the dump would exceed ${limits.requestBytes} bytes; read the key with ${readers} and write it in parts`,
  )
}

/** DUMP key: replies null if the key does not exist. */
export function dump(context: CommandContext, args: readonly Buffer[]): Buffer {
  const key = args[0] as Buffer
  const record = context.read(key)
  if (record === null) return NULL_REPLY
  const bytes = estimatedDumpBytes(record)
  if (bytes > limits.requestBytes) return tooLarge(record)
  const isStream = record.type === RecordType.stream
  if (isStream && countGroupItems(context, decodeHead(record.type, record.value)) > limits.commandEntries) {
    return GROUPS_TOO_LARGE
  }
  chargeDumped(context, bytes)
  const fullValue = readFullValue(context, key, record)
  if (fullValue.type === 'stream') {
    const groupBytes = estimatedGroupBytes(fullValue.groups)
    if (bytes + groupBytes > limits.requestBytes) return tooLarge(record)
    chargeDumped(context, groupBytes)
    if (context.engineLevel >= FIXES_18_LEVEL) context.work.charge(streamDumpCost(fullValue))
  }
  const toWall = (ms: number): number => context.wallTime.toWall(ms)
  const dumped: FullValue =
    fullValue.type === 'hash' ? { ...fullValue, fields: mapExpiryTimes(fullValue.fields, toWall) } : fullValue
  const stringVersion = context.engineLevel >= COLLECTIONS_LEVEL ? DumpVersion.plain : DumpVersion.strings
  return bulkReply(encodeDump(dumped, stringVersion))
}

function chargeDumped(context: CommandContext, bytes: number): void {
  context.scannedBytes += bytes * CHECKSUM_WEIGHT
  context.work.hold(2 * bytes)
  context.work.charge(bytes * DUMP_BYTE_PRICE)
}

/** A stream's record does not count the bytes of its groups. */
function estimatedGroupBytes(groups: readonly FullGroup[]): number {
  let bytes = 0
  for (const group of groups) {
    for (const { name } of [group, ...group.consumers]) bytes += ENTRY_BYTES + name.length
    bytes += ENTRY_BYTES * group.pending.length
  }
  return bytes
}

function estimatedDumpBytes({ type, value }: KeyRecord): number {
  if (type === RecordType.string) return value.length
  const { bytes, members } = decodeHead(type, value)
  return bytes + ENTRY_BYTES * members
}

/** RESTORE key ms dump [REPLACE] [ABSTTL] [IDLETIME s | FREQ n]; 0 ms = no expiry. */
export function restore(context: CommandContext, args: readonly Buffer[]): Buffer {
  const options = parseOptions(args)
  if (Buffer.isBuffer(options)) return options
  const [key, time, payload] = args as [Buffer, Buffer, Buffer]
  const isTaken = context.header(key) !== null
  if (!options.replace && isTaken) return BUSY
  const ms = parseInteger(time)
  if (ms === null) return NOT_AN_INTEGER
  if (ms < 0) return INVALID_TTL
  const fullValue = readPayload(context, payload)
  if (Buffer.isBuffer(fullValue)) return fullValue
  if (fullValue.type === 'string' && fullValue.value.length > STRING_BYTES_MAX) return STRING_TOO_LONG
  const fromMs = options.absolute ? context.wallTime.offsetMs : context.nowMs
  const expiresAt = ms === 0 ? 0 : anyExpiry(ms, MILLISECOND_MS, fromMs)
  if (expiresAt === null) return invalidExpireTime(context.spec)
  const left = withoutExpiredFields(context, fullValue)
  if (left === null || (expiresAt !== 0 && expiresAt <= context.nowMs)) {
    if (context.remove(key)) context.notify('g', 'del', key)
    return OK_REPLY
  }
  if (isTaken) context.notify('n', 'new', key)
  if (left.type === 'string') context.put(key, RecordType.string, left.value, expiresAt)
  else putCollection(context, key, left, expiresAt, null)
  context.notify('g', 'restore', key)
  return OK_REPLY
}

/** Verifies and decodes a dump. Returns the error reply if that fails. */
export function readPayload({ work, engineLevel }: CommandContext, payload: Buffer): FullValue | Buffer {
  work.charge(payload.length * DUMP_BYTE_PRICE)
  return isDump(payload, engineLevel) ? decodeDump(payload, engineLevel, work) : WRONG_PAYLOAD
}

/** Converts field expiry times to log time and drops expired fields. Returns null if none remain. */
function withoutExpiredFields({ wallTime, nowMs }: CommandContext, fullValue: FullValue): FullValue | null {
  if (fullValue.type !== 'hash') return fullValue
  const toLog = (ms: number): number => Math.min(wallTime.toLog(ms), FIELD_TIME_MAX)
  const fields = mapExpiryTimes(fullValue.fields, toLog).filter(
    ({ expiresAt }) => expiresAt === 0 || expiresAt > nowMs,
  )
  return fields.length === 0 ? null : { ...fullValue, fields }
}

function mapExpiryTimes(fields: readonly HashField[], change: (ms: number) => number): readonly HashField[] {
  return fields.map((field) => {
    return field.expiresAt === 0 ? field : { ...field, expiresAt: change(field.expiresAt) }
  })
}

function parseOptions(args: readonly Buffer[]): RestoreOptions | Buffer {
  const options: RestoreOptions = { replace: false, absolute: false, hint: null }
  for (let i = FIRST_OPTION; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'REPLACE') options.replace = true
    else if (word === 'ABSTTL') options.absolute = true
    else if ((word === 'IDLETIME' || word === 'FREQ') && i + 1 < args.length) {
      if (options.hint !== null && options.hint !== word) return SYNTAX_ERROR
      options.hint = word
      const refused = checkHint(word, args[++i] as Buffer)
      if (refused !== null) return refused
    } else return SYNTAX_ERROR
  }
  return options
}

function checkHint(word: 'IDLETIME' | 'FREQ', argument: Buffer): Buffer | null {
  const value = parseInteger(argument)
  if (value === null) return NOT_AN_INTEGER
  if (word === 'IDLETIME') return value < 0 ? INVALID_IDLETIME : null
  return value < 0 || value > FREQ_MAX ? INVALID_FREQ : null
}

export const dumpCommands: readonly CommandRow[] = [
  command(126, 'dump', {
    syntax: 'key:key',
    group: 'generic',
    does: 'read',
    since: '2.6.0',
    summary: 'Returns the serialized value of a key, for use with RESTORE.',
    execute: dump,
  }),
  command(127, 'restore', {
    syntax:
      'key:key ttl:integer serialized-value:string [REPLACE] [ABSTTL] [IDLETIME seconds:integer] [FREQ frequency:integer]',
    group: 'generic',
    does: 'grow',
    since: '2.6.0',
    summary: 'Creates a key from a value that DUMP serialized.',
    note: `Accepts at most ${grouped(limits.commandEntries)} elements, and as many groups, consumers and pending entries together.`,
    uses: 'OW update',
    categories: ['@keyspace', '@write', '@slow', '@dangerous'],
    execute: restore,
  }),
]

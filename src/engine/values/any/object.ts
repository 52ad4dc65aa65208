/**
 * The OBJECT subcommands. They report the representation that Redis would use for the same value, as far as the value
 * determines it. Values are never shared, and the replicated state has no record of reads (D12).
 */
import { RELEASE_19_LEVEL } from '../../../protocol/cluster-versions.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import {
  arrayReply,
  bulkReply,
  errorReply,
  integerReply,
  NULL_REPLY,
  simpleReply,
} from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { encodingName } from '../../keyspace/collections/head.ts'
import { RecordType } from '../../keyspace/records.ts'

/** The longest string that Redis embeds in its object header. */
const EMBEDDED_BYTES_MAX = 44
const INTEGER = bulkReply(Buffer.from('int'))
const EMBEDDED = bulkReply(Buffer.from('embstr'))
const RAW = bulkReply(Buffer.from('raw'))
const NOT_TRACKED = errorReply(
  'ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.',
)
const NOT_REPLICATED = errorReply(
  'ERR OBJECT FREQ is not supported: each node tracks access frequency by itself',
)
const NO_IDLE_TIME = errorReply(
  'ERR OBJECT IDLETIME is not supported: reads are not replicated, so no node knows the last one',
)
const OLD_IDLETIME_HELP = '    Seconds since the key was changed: reads do not count.'
const IDLETIME_HELP = '    Seconds since the key was used: not tracked, always an error.'
const helpLines = (idleTime: string): string[] => [
  'OBJECT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'ENCODING <key>',
  '    The representation that Redis would choose for the value of the key.',
  'FREQ <key>',
  '    How often the key is used: not tracked, always an error.',
  'IDLETIME <key>',
  idleTime,
  'REFCOUNT <key>',
  '    References to the value of the key: always 1.',
  'HELP',
  '    Print this help.',
]

/** OBJECT ENCODING key: int, embstr or raw for a string; for a collection, the encoding under Redis' rules. */
export function objectEncoding(context: CommandContext, args: readonly Buffer[]): Buffer {
  const record = context.read(args[0] as Buffer)
  if (record === null) return NULL_REPLY
  const { value } = record
  if (record.type !== RecordType.string) return bulkReply(Buffer.from(encodingName(record)))
  if (parseInteger(value) !== null) return INTEGER
  return value.length <= EMBEDDED_BYTES_MAX ? EMBEDDED : RAW
}

/** OBJECT REFCOUNT key. */
export function objectRefcount(context: CommandContext, args: readonly Buffer[]): Buffer {
  return context.read(args[0] as Buffer) === null ? NULL_REPLY : integerReply(1)
}

/** OBJECT IDLETIME key. The time since the last write would make a key that is only read look abandoned. */
export function objectIdletime(context: CommandContext, args: readonly Buffer[]): Buffer {
  const record = context.read(args[0] as Buffer)
  if (record === null) return NULL_REPLY
  if (context.engineLevel >= RELEASE_19_LEVEL) return NO_IDLE_TIME
  return integerReply(Math.max(0, Math.floor((context.nowMs - record.updatedAt) / 1000)))
}

/** OBJECT FREQ key. */
export function objectFreq(context: CommandContext, args: readonly Buffer[]): Buffer {
  if (context.read(args[0] as Buffer) === null) return NULL_REPLY
  return context.usage.limit.policy.endsWith('lfu') ? NOT_REPLICATED : NOT_TRACKED
}

/** OBJECT HELP. */
export function objectHelp({ engineLevel }: CommandContext): Buffer {
  const idleTime = engineLevel < RELEASE_19_LEVEL ? OLD_IDLETIME_HELP : IDLETIME_HELP
  return arrayReply(helpLines(idleTime).map(simpleReply))
}

const row = { syntax: 'key:key', group: 'generic', does: 'read', uses: 'RO' } as const

export const objectCommands: readonly CommandRow[] = [
  command(119, 'object|encoding', {
    ...row,
    since: '2.2.3',
    summary: 'Returns the encoding that Redis would use for a value.',
    execute: objectEncoding,
  }),
  command(120, 'object|refcount', {
    ...row,
    since: '2.2.3',
    summary: 'Returns the reference count of a value, which is always 1.',
    execute: objectRefcount,
  }),
  command(121, 'object|idletime', {
    ...row,
    since: '2.2.3',
    summary: 'Returns an error, because reads are not replicated.',
    note: 'Returns an error for a key that exists, because reads are not replicated.',
    execute: objectIdletime,
  }),
  command(122, 'object|freq', {
    ...row,
    since: '4.0.0',
    summary: 'Returns an error, because access frequency is not replicated.',
    note: 'Always returns an error, because access frequency is not replicated.',
    execute: objectFreq,
  }),
  command(123, 'object|help', {
    syntax: '',
    group: 'generic',
    does: 'read',
    since: '6.2.0',
    summary: 'Lists the subcommands of OBJECT.',
    flags: ['loading', 'stale'],
    categories: ['@keyspace', '@slow'],
    execute: objectHelp,
  }),
]

/** Database commands: DBSIZE, FLUSHDB, FLUSHALL and SWAPDB. Each changes state in O(1), with one revision (R11). */

import { databaseOf, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { DATABASE_COUNT } from '../../../protocol/commands.ts'
import { errorReply, integerReply, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { notInClusterMode } from '../../shards/own-rows.ts'

const INVALID_FIRST = errorReply('ERR invalid first DB index')
const INVALID_SECOND = errorReply('ERR invalid second DB index')

/** Counts the records of the current database, including expired ones until their removal is applied (R11). */
export const dbsize = command(950, 'dbsize', {
  syntax: '',
  group: 'server',
  does: 'read',
  isFast: true,
  since: '1.0.0',
  summary: 'Returns the number of keys in the database.',
  note: 'An expired key is counted until its deletion has been applied.',
  categories: ['@keyspace', '@read', '@fast'],
  execute: (context) => integerReply(context.keyCount),
})

const flush = {
  syntax: '[( ASYNC | SYNC )]',
  group: 'server',
  does: 'write',
  since: '1.0.0',
  categories: ['@keyspace', '@write', '@slow', '@dangerous'],
} as const

export const flushdb = command(952, 'flushdb', {
  ...flush,
  summary: 'Deletes all keys in the current database.',
  execute: (context, args) => {
    if (!isFlushMode(args)) return SYNTAX_ERROR
    context.flush(context.database)
    return OK_REPLY
  },
})

export const flushall = command(951, 'flushall', {
  ...flush,
  summary: 'Deletes all keys in all databases.',
  execute: (context, args) => {
    if (!isFlushMode(args)) return SYNTAX_ERROR
    for (let database = 0; database < DATABASE_COUNT; database++) context.flush(database)
    return OK_REPLY
  },
})

export const swapdb = command(953, 'swapdb', {
  syntax: 'index1:integer index2:integer',
  group: 'server',
  does: 'write',
  isFast: true,
  since: '4.0.0',
  summary: 'Swaps two databases.',
  note: '`EXEC` aborts if a watched key has a different revision after the swap.',
  categories: ['@keyspace', '@write', '@fast', '@dangerous'],
  execute: (context, args) => {
    if (context.sharding.isShard) return notInClusterMode('SWAPDB')
    const [one, other] = args as [Buffer, Buffer]
    const first = databaseOf(one, INVALID_FIRST)
    if (first === INVALID_FIRST) return INVALID_FIRST
    const second = databaseOf(other, INVALID_SECOND)
    if (second === INVALID_SECOND) return INVALID_SECOND
    if (typeof first !== 'number') return first
    if (typeof second !== 'number') return second
    context.swap(first, second)
    return OK_REPLY
  },
})

/** ASYNC and SYNC behave the same: the flush itself is free, and compaction reclaims the space. */
function isFlushMode(args: readonly Buffer[]): boolean {
  if (args.length === 0) return true
  const word = optionWord(args[0] as Buffer)
  return args.length === 1 && (word === 'ASYNC' || word === 'SYNC')
}

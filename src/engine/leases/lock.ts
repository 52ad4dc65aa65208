/**
 * The lock command: joins the queue of a lock in one write. A queue is the keys `NAME#WAITER`, each under a lease of
 * its own, and the key that was created first holds the lock. Older clients join with a grant and a put.
 */
import { toByteString } from '../../lib/bytes.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import { LOCKS_LEVEL } from '../history/versions.ts'
import { recordKey } from '../keyspace/keys.ts'
import { RecordType } from '../keyspace/records.ts'
import { grantWithKey } from './leased-keys.ts'

const WAITER_BYTES = 32
const WAITER_SUFFIX = /^#[0-9a-f]{32}$/
const EXISTS = errorCodeReply('PRECONDITION_FAILED', 'the key already exists')

export function isWaiterKey(key: Buffer): boolean {
  return WAITER_SUFFIX.test(toByteString(key.subarray(-1 - WAITER_BYTES)))
}

/** The `NAME#` of a key that passed isWaiterKey(). */
export function queuePrefixOf(key: Buffer): Buffer {
  return key.subarray(0, -WAITER_BYTES)
}

/**
 * Replies with its revision, which is both the lease's id and the key's createRevision, and with 1 if no other key has
 * the queue's prefix. It reads at most one of those keys, so after a 0 the caller must read the queue.
 */
export const joinLock = internalCommand(59, 'internal|joinlock', {
  syntax: 'key:key value:string ttl:string asker:string [type:string]',
  does: 'grow',
  level: LOCKS_LEVEL,
  summary: 'Creates a lease and puts a key under it into the queue of a lock.',
  execute: (context, args) => {
    const [key, value, ttl, owner, contentType] = args as [Buffer, Buffer, Buffer, Buffer, Buffer?]
    const from = recordKey(context.databases.prefixOf(context.database), queuePrefixOf(key))
    // '$' is the byte after '#'.
    const isAlone = context.rows.range(from, `${from.slice(0, -1)}$`, 1, 0).length === 0
    // An existing key would keep its createRevision, and with it another waiter's position.
    if (!isAlone && context.header(key) !== null) return EXISTS
    context.put(key, RecordType.string, value, 0, contentType)
    context.notify('$', 'set', key)
    grantWithKey(context, Number(toByteString(ttl)), owner.toString(), key)
    return Buffer.from(`*2\r\n:${context.revision}\r\n:${isAlone ? 1 : 0}\r\n`)
  },
})

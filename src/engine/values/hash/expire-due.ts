/** Hash field TTL expiry: the internal command that the leader proposes to remove expired fields (C9). */
import { toByteString } from '../../../lib/bytes.ts'
import { integerReply } from '../../../protocol/reply.ts'
import { internalCommand } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { expiryOf } from '../../keyspace/collections/entries.ts'
import { type DueField, type DueFields, decodeDueFields } from '../../keyspace/collections/field-expiry.ts'
import { openHash, removeField } from './fields.ts'

interface DueHash {
  readonly database: number
  /** Null if the hash no longer exists. */
  readonly hash: Collection | null
  readonly fields: readonly DueField[]
}

/**
 * A field is removed only if its expiry time equals that of its index row and has passed in log time. An index row
 * without a matching field is simply deleted. Replies with the number of fields removed.
 */
function removeDue(context: CommandContext, args: readonly Buffer[]): Buffer {
  const hashes = findHashes(context, decodeDueFields(args))
  // Batch the reads, so that each step causes one miss rather than one per hash.
  context.rows.needEach(hashes, ({ hash, fields }) => {
    hash?.names.need(fields.map(({ name }) => name))
    for (const { name } of fields) hash?.names.has(name)
  })
  let removed = 0
  for (const { database, hash, fields } of hashes) {
    if (hash === null) for (const { row } of fields) context.rows.putIndex(row, null)
    else removed += context.within(database, () => expireIn(context, hash, fields))
  }
  return integerReply(removed)
}

export const expireFields = internalCommand(23, 'internal|expirefields', {
  isNeverRefused: true,
  syntax: 'due:string...',
  does: 'write',
  level: COLLECTIONS_LEVEL,
  summary: 'Removes expired hash fields.',
  execute: removeDue,
})

function expireIn(context: CommandContext, hash: Collection, fields: readonly DueField[]): number {
  let removed = 0
  for (const { row, name, expiresAt } of fields) {
    const rest = hash.names.get(name)
    if (rest === null || expiryOf(rest, 0) !== expiresAt) {
      context.rows.putIndex(row, null)
    } else if (context.hides(expiresAt)) {
      removeField(context, hash, name)
      removed++
    }
  }
  if (removed > 0) hash.saveAfterRemoval('hexpired')
  return removed
}

function findHashes(context: CommandContext, due: readonly DueFields[]): DueHash[] {
  const { databases, rows } = context
  rows.need(due.map(({ userKeyRow }) => userKeyRow))
  const found = due.map(({ physicalDatabase, id, userKeyRow, fields }) => {
    const database = databases.logicalOf(physicalDatabase)
    return { id, database, fields, key: database < 0 ? null : rows.get(userKeyRow) }
  })
  rows.need(
    found.flatMap(({ database, key }) => {
      return key === null ? [] : databases.prefixOf(database) + toByteString(key)
    }),
  )
  return found.map(({ id, database, key, fields }) => {
    const hash = key === null ? null : context.within(database, () => openHash(context, key))
    const isSame = hash !== null && !Buffer.isBuffer(hash) && hash.head.id === id
    return { database, fields, hash: isSame ? hash : null }
  })
}

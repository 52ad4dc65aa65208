/** Housekeeping commands: TTL expiry, collection GC, no-op, and the switch that rejects growth. */

import { integerReply, OK_REPLY } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import { COLLECTIONS_LEVEL } from '../history/versions.ts'
import { removeOrphanedRows } from '../keyspace/collections/collection-gc.ts'
import { decodeDueKey, encodeDueKey, parseExpiryRow } from '../keyspace/expiry-index.ts'
import type { Row } from '../state/store.ts'

/** R12: deletes the given keys if they are unchanged and expired by the stamp. Replies with their number. */
export const expire = internalCommand(2, 'internal|expire', {
  isNeverRefused: true,
  syntax: '[due:string]...',
  does: 'write',
  summary: 'Deletes expired keys.',
  execute: (context, args) => {
    let count = 0
    for (const arg of args) if (context.expire(decodeDueKey(arg))) count++
    return integerReply(count)
  },
})

/**
 * The command that deletes the keys of these expiry index rows. Rows of flushed databases are included, and the command
 * removes them without a revision.
 */
export function expireCommand(rows: readonly Row[]): { code: number; args: Buffer[] } {
  const due = rows.flatMap(({ key, value }) => parseExpiryRow(key, value) ?? [])
  return { code: expire.code, args: due.map(encodeDueKey) }
}

/** C11: collection GC. Removes the remaining rows of collections whose keys are gone. */
export const removeCollectionRows = internalCommand(22, 'internal|removerows', {
  isNeverRefused: true,
  syntax: 'mark:string before:string after:string [row:string]...',
  does: 'write',
  level: COLLECTIONS_LEVEL,
  summary: 'Removes rows.',
  execute: (context, args) => {
    removeOrphanedRows(context, args)
    return OK_REPLY
  },
})

/** Only occupies a position in the log and a sequence number in its session. */
export const noop = internalCommand(1, 'internal|noop', {
  syntax: '',
  does: 'write',
  summary: 'Changes nothing.',
  execute: () => OK_REPLY,
})

/** R6: starts or stops rejecting commands that grow data. The keyspace and the revision do not change. */
export const growth = internalCommand(6, 'internal|growth', {
  syntax: 'refused:string',
  does: 'write',
  summary: 'Blocks or allows writes that add data.',
  execute: (context, args) => {
    context.growthRefused = (args[0] as Buffer)[0] === 1
    return OK_REPLY
  },
})

/** The argument of `growth`. */
export function encodeGrowth(refused: boolean): Buffer {
  return Buffer.from([refused ? 1 : 0])
}

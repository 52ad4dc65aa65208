/**
 * Retention sweep: processes entries of the retention queue, a batch of changes per command. In STREAM tables it
 * removes expired rows (stream-expiry.ts). In other tables it is the tombstone GC for each owner, and raises the
 * owner's floor, below which no subscriber can resume (Q14).
 */

import { type ByteString, toByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { integerReply } from '../../protocol/reply.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { kinds, seqOfChange } from '../../sql/rows/storage-keys.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { ACCOUNTS_LEVEL } from '../history/versions.ts'
import type { Row } from '../state/store.ts'
import { writtenSeqOf } from '../tables/maintenance/owner-records.ts'
import {
  CHANGES_MAX,
  isBatchFull,
  parseDueEntry,
  RECHECK_MS,
  readOwnerState,
  retentionMs,
  writeOwnerState,
} from './retention-queue.ts'
import { sweepStream } from './stream-expiry.ts'

/** The work charged for an owner whose rows miss. They are fetched together with those of other owners. */
const MISSED = 20
const MINUTE_MS = 60_000

function execute(context: CommandContext, args: readonly Buffer[]): Buffer {
  let left = CHANGES_MAX
  // C2: the rows of all owners that are not in memory cause a single miss.
  context.rows.needEach(args, (arg) => {
    if (left <= 0) return
    const limit = left
    left -= MISSED
    left = limit - sweepOwner(context, toByteString(arg), limit)
    if (isBatchFull(context)) left = Math.min(left, 0)
  })
  return integerReply(CHANGES_MAX - left)
}

/** Whether the command used its whole batch, so that more work is due at once. */
export function wasFull(reply: Buffer): boolean {
  return Number(reply.toString('latin1', 1, reply.length - 2)) >= CHANGES_MAX
}

/** Processes at most `limit` changes, and returns its work in changes. */
function sweepOwner(context: CommandContext, entry: ByteString, limit: number): number {
  const { rows, tables, stampMs } = context
  const { minute, table: id, keyspace } = parseDueEntry(entry)
  const table = tables.definitions.tableById(id)
  // Dropping a table also dropped the owner's state.
  const facts = table === null ? null : readOwnerState(rows, keyspace)
  rows.putIndex(entry, null)
  if (table === null || facts?.minute !== minute) return 1
  if (table.kind === 'stream') return sweepStream(context, table, keyspace, facts.floorSeq, limit)
  const retainMs = retentionMs(table)
  const expiredSeq = tables.seqAt(stampMs - retainMs)
  const writtenSeq = table.kind === 'user' ? writtenSeqOf(context, id, keyspace) : expiredSeq
  const lastSeq = Math.max(facts.floorSeq, Math.min(expiredSeq, writtenSeq))
  const { from, to } = keyspace.changes(facts.floorSeq, lastSeq)
  // Always request the same number, so that a range that was fetched after a miss matches the retry.
  const changes = rows.range(from, to, CHANGES_MAX, limits.sqlKeyBytes + 1).slice(0, limit)
  for (const { key: changeKey, value } of changes) {
    const { isDeletion, key } = readChange(value)
    if (!isDeletion) continue
    rows.putIndex(changeKey, null)
    rows.putIndex(keyspace.deleted(key), null)
  }
  const isAll = changes.length < limit
  const floorSeq = isAll ? lastSeq : seqOfChange((changes.at(-1) as Row).key)
  const deleted = keyspace.range(kinds.deleted)
  const hasMore = rows.range(deleted.from, deleted.to, 1, 0).length > 0
  // After a restore of an older cluster, `_seq` is up to an hour ahead of the time, and nothing expires until then.
  const restMs = Math.max(MINUTE_MS, Math.min(retainMs, RECHECK_MS))
  const againMs = writtenSeq < expiredSeq ? RECHECK_MS : restMs
  const nextMs = stampMs + (isAll ? againMs : 0)
  writeOwnerState(rows, keyspace, floorSeq, hasMore ? nextMs : null)
  return changes.length + 1
}

export const sweep = internalCommand(47, 'internal|sweep', {
  syntax: 'entry:string...',
  does: 'write',
  isNeverRefused: true,
  level: ACCOUNTS_LEVEL,
  summary: 'Runs due maintenance on the rows of row owners.',
  execute,
})

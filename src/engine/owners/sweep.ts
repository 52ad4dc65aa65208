/**
 * Does what the due list names, some changes with each command: removes the expired rows of streams (stream.ts), and
 * forgets what an owner has deleted elsewhere, when its time is over. The owner's floor goes along there, and nobody
 * can resume from below it (Q14).
 */

import { type ByteString, toByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { integerReply } from '../../protocol/reply.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { kinds, seqOfChange } from '../../sql/rows/places.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { ACCOUNTS_LEVEL } from '../level.ts'
import type { Row } from '../state/store.ts'
import { writtenSeqOf } from '../tables/parquet/owner-records.ts'
import { AGAIN_MS, CHANGES_MAX, isBatchFull, readEntry, readFacts, retentionMs, writeFacts } from './due.ts'
import { sweepStream } from './stream.ts'

/** What an owner counts as while something of his is not in memory: it is fetched with that of others. */
const MISSED = 20
const MINUTE_MS = 60_000

function execute(context: CommandContext, args: readonly Buffer[]): Buffer {
  let left = CHANGES_MAX
  // C2: what is not in memory of many owners is one miss.
  context.rows.needEach(args, (arg) => {
    if (left <= 0) return
    const most = left
    left -= MISSED
    left = most - sweepOwner(context, toByteString(arg), most)
    if (isBatchFull(context)) left = Math.min(left, 0)
  })
  return integerReply(CHANGES_MAX - left)
}

/** Whether the command did as much as one may: there is more to do at once. */
export function wasFull(reply: Buffer): boolean {
  return Number(reply.toString('latin1', 1, reply.length - 2)) >= CHANGES_MAX
}

/** Looks at `most` changes at most, and says what it did, in changes. */
function sweepOwner(context: CommandContext, entry: ByteString, most: number): number {
  const { rows, tables, stampMs } = context
  const { minute, table: id, places } = readEntry(entry)
  const table = tables.catalogue.tableById(id)
  // A table that is gone took the facts along.
  const facts = table === null ? null : readFacts(rows, places)
  rows.putIndex(entry, null)
  if (table === null || facts?.minute !== minute) return 1
  if (table.kind === 'stream') return sweepStream(context, table, places, facts.floorSeq, most)
  const keptMs = retentionMs(table)
  const overSeq = tables.seqAt(stampMs - keptMs)
  const writtenSeq = table.kind === 'user' ? writtenSeqOf(context, id, places) : overSeq
  const lastSeq = Math.max(facts.floorSeq, Math.min(overSeq, writtenSeq))
  const { from, to } = places.changes(facts.floorSeq, lastSeq)
  // As many, however many are left: what was fetched for a miss is the answer then.
  const changes = rows.range(from, to, CHANGES_MAX, limits.sqlKeyBytes + 1).slice(0, most)
  for (const { key: place, value } of changes) {
    const { isDeletion, key } = readChange(value)
    if (!isDeletion) continue
    rows.putIndex(place, null)
    rows.putIndex(places.deleted(key), null)
  }
  const isAll = changes.length < most
  const floorSeq = isAll ? lastSeq : seqOfChange((changes.at(-1) as Row).key)
  const deleted = places.range(kinds.deleted)
  const hasMore = rows.range(deleted.from, deleted.to, 1, 0).length > 0
  // Where an older cluster was restored `_seq` is ahead of the time for up to an hour: nothing is over until then.
  const restMs = Math.max(MINUTE_MS, Math.min(keptMs, AGAIN_MS))
  const againMs = writtenSeq < overSeq ? AGAIN_MS : restMs
  const nextMs = stampMs + (isAll ? againMs : 0)
  writeFacts(rows, places, floorSeq, hasMore ? nextMs : null)
  return changes.length + 1
}

export const sweep = internalCommand(47, 'internal|sweep', {
  syntax: 'entry:string...',
  does: 'write',
  isNeverRefused: true,
  level: ACCOUNTS_LEVEL,
  summary: 'Does what falls due of the rows of owners.',
  execute,
})

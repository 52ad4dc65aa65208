/**
 * Tombstone GC at apply: removes a batch of tombstones whose retention has passed. The leader names them by `_seq`. The
 * highest one becomes the table's floor, below which no subscriber can resume.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { readU64, writeU64 } from '../../lib/bytes.ts'
import { integerReply } from '../../protocol/reply.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { PLAN_AGAIN } from '../../sql/write-format/outcome.ts'
import type { CommandContext } from '../context.ts'
import { BULK_BUILD_LEVEL } from '../history/versions.ts'

export function encodeTombstoneGc(table: number, seqs: readonly number[]): Buffer[] {
  const writer = new ByteWriter()
  writer.u32(table)
  for (const seq of seqs) writer.u64(seq)
  return [writer.finish()]
}

export function removeTombstones(context: CommandContext, [bytes]: readonly Buffer[]): Buffer {
  const reader = new ByteReader(bytes as Buffer)
  const id = reader.u32()
  const { rows, tables } = context
  const table = tables.definitions.tableById(id)
  if (table === null) return integerReply(0)
  // Q22: an index build learns of deletions from the change log.
  if (table.pending !== undefined && context.engineLevel >= BULK_BUILD_LEVEL) return PLAN_AGAIN
  const keyspace = TableKeyspace.of(table, '')
  const seqs = Array.from({ length: ((bytes as Buffer).length - 4) / 8 }, () => reader.u64())
  rows.need([keyspace.metadataKey, ...seqs.map((seq) => keyspace.change(seq))])
  let floor = floorOf(rows.get(keyspace.metadataKey))
  let count = 0
  for (const seq of seqs) {
    const bytesOfChange = rows.get(keyspace.change(seq))
    // The key has been inserted again, or deleted again later.
    if (bytesOfChange === null) continue
    const { isDeletion, key } = readChange(bytesOfChange)
    if (!isDeletion) continue
    rows.putIndex(keyspace.change(seq), null)
    rows.putIndex(keyspace.deleted(key), null)
    floor = Math.max(floor, seq)
    count++
  }
  if (count > 0) rows.put(keyspace.metadataKey, encodeFloor(floor))
  return integerReply(count)
}

/** The table's `facts` row: all deletions after this `_seq` still have their tombstones. */
function encodeFloor(seq: number): Buffer {
  const bytes = Buffer.allocUnsafe(8)
  writeU64(bytes, 0, seq)
  return bytes
}

export function floorOf(facts: Buffer | null): number {
  return facts === null ? 0 : readU64(facts, 0)
}

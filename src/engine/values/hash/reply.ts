/** Reply encoding for hash fields: the names, the values or both of the entries that a command found. */
import { must } from '../../../lib/assert.ts'
import type { ReplyWriter } from '../../../protocol/reply-writer.ts'
import type { CommandContext } from '../../context.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import {
  type EntrySpan,
  expiryOf,
  rowOfText,
  textStart,
  valueAt,
} from '../../keyspace/collections/entries.ts'
import { RowKind } from '../../keyspace/collections/row-keys.ts'

export type FieldParts = 'names' | 'values' | 'both'

/** Whether clients can see the field, that is, it has not expired. */
export function isVisible(context: CommandContext, { entries, nameEnd }: EntrySpan): boolean {
  return !context.hides(expiryOf(entries, nameEnd))
}

/** Appends the fields to the reply in order. */
export function writeFields(
  reply: ReplyWriter,
  hash: Collection,
  fields: readonly EntrySpan[],
  parts: FieldParts,
): void {
  const long = parts === 'names' ? [] : longValues(hash, fields)
  let next = 0
  for (const { entries, nameAt, nameEnd, end } of fields) {
    if (parts !== 'values') reply.bulk(entries, nameAt, nameEnd)
    if (parts === 'names') continue
    const at = valueAt(entries, nameEnd)
    if (rowOfText(entries, at) === 0) reply.bulk(entries, textStart(entries, at), end)
    else reply.bulk(must(long[next++], 'long value'))
  }
}

/** Reads the out-of-line values, in order. */
function longValues(hash: Collection, fields: readonly EntrySpan[]): (Buffer | null)[] {
  // This hash has never had an out-of-line value.
  if (hash.head.nextRow === 1) return []
  const numbers = fields.map(({ entries, nameEnd }) => rowOfText(entries, valueAt(entries, nameEnd)))
  return hash.rows.getAll(
    RowKind.value,
    numbers.filter((row) => row !== 0),
  )
}

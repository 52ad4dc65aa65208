/** The duplicate check of a dry run. The cluster cannot compare rows of different requests, since it keeps none. */
import { BadInput, mapRecords, quoteValue, type RecordBatches } from '../bad-input.ts'
import type { TableRow } from './row-reader.ts'
import type { TransferTable } from './table.ts'

/** Later keys are compared with the remembered ones, but not with each other. */
const KEYS_MAX = 1_000_000
const KEYS_LENGTH_MAX = 64 * 1024 * 1024

export function rejectRepeatedKeys(
  rows: RecordBatches<TableRow>,
  { columns, primaryKey }: TransferTable,
): RecordBatches<TableRow> {
  const indexes = primaryKey.map((name) => columns.findIndex((column) => column.name === name))
  const seen = new Set<string>()
  let length = 0
  return mapRecords(rows, (row) => {
    const values = indexes.map((index) => row.values[index])
    if (values.length === 0 || values.includes(undefined)) return row
    // This also copies the values, which would otherwise keep their part of the file in memory.
    const key = JSON.stringify(values)
    if (seen.has(key))
      throw new BadInput(
        `the primary key ${quoteValue(values.join(', '))} is also in an earlier row of the file`,
        'use --on-conflict skip or --on-conflict replace',
      )
    length += key.length
    if (seen.size < KEYS_MAX && length <= KEYS_LENGTH_MAX) seen.add(key)
    return row
  })
}

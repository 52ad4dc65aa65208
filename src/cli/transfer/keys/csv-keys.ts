/** The CSV format for keys: text strings only, each with its expiry, database and media type. */
import { isUtf8 } from 'node:buffer'
import { CliError, exitCodes } from '../../exit.ts'
import { mapRecords, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import { csvLine } from '../files/csv.ts'
import type { ExportContent } from '../files/output.ts'
import type { RowFile } from '../files/rows.ts'
import type { KeyImportOptions } from './import-keys.ts'
import { formatExpiry, KeyColumns } from './key-columns.ts'
import type { TextOrBytes, TransferKey } from './key-record.ts'

/** The columns of a file without a header. */
export const POSITIONAL_NAMES = ['key', 'value', 'ttl']
const WRITTEN_NAMES = ['key', 'value', 'expires_at', 'db', 'media_type']

export async function* keysInCsv(
  { names, namesAt, rows }: RowFile,
  options: KeyImportOptions,
): RecordBatches<TransferKey> {
  if (names === null || names.length === 0) return
  let columns: KeyColumns
  try {
    columns = new KeyColumns(names, options)
  } catch (error) {
    throw withInputPosition(error, namesAt)
  }
  yield* mapRecords(rows, (row) => columns.record(row))
}

export async function* keysAsCsv(
  keys: AsyncIterable<readonly TransferKey[]>,
  delimiter: string,
): ExportContent {
  yield csvLine(WRITTEN_NAMES, delimiter)
  for await (const batch of keys) yield batch.map((record) => csvLine(cellsOf(record), delimiter)).join('')
}

function cellsOf(record: TransferKey): (string | null)[] {
  const { key, expiresAt, database } = record
  const refusal = (what: string, remedy: string): CliError =>
    new CliError(
      exitCodes.failed,
      `Key ${quoteValue(key)} ${what}, which CSV cannot represent`,
      `use --format jsonl, or ${remedy}`,
    )
  if (record.type !== 'string') throw refusal(`is a ${record.type}`, '--type string')
  const textOf = (word: TextOrBytes): string => {
    if (typeof word === 'string' || isUtf8(word)) return word.toString()
    throw refusal('contains binary data', 'exclude the key with --match')
  }
  const end = expiresAt === 0 ? null : formatExpiry(expiresAt)
  return [textOf(key), textOf(record.value), end, `${database}`, record.mediaType]
}

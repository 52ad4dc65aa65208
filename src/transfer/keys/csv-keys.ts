/** The CSV format for keys: text strings only, each with its expiry, database and media type. */
import { isUtf8 } from 'node:buffer'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { mapRecords, quoteValue, type RecordBatches, withInputPosition } from '../bad-input.ts'
import type { CsvWriter } from '../files/csv.ts'
import type { ExportContent } from '../files/output.ts'
import { type RowFile, spelledName, UNNAMED_IGNORED } from '../files/rows.ts'
import type { TransferStats } from '../task.ts'
import type { KeyImportOptions } from './key-columns.ts'
import { formatExpiry, KeyColumns } from './key-columns.ts'
import type { TextOrBytes, TransferKey } from './key-record.ts'

/** The columns of a file without a header. */
export const POSITIONAL_NAMES = ['key', 'value', 'ttl']
const WRITTEN_NAMES = ['key', 'value', 'expires_at', 'db', 'media_type']
const IS_VALUE = WRITTEN_NAMES.map((name) => name === 'expires_at' || name === 'db')

export async function* keysInCsv(
  { names, namesAt, rows }: RowFile,
  options: KeyImportOptions,
  tally: TransferStats,
): RecordBatches<TransferKey> {
  if (names === null || names.length === 0) return
  const isIndexKey = names[0] === '' && options.keyColumn === spelledName('', 0)
  let columns: KeyColumns
  try {
    columns = new KeyColumns(isIndexKey ? names.with(0, spelledName('', 0)) : names, options)
  } catch (error) {
    throw withInputPosition(error, namesAt)
  }
  yield* mapRecords(rows, (row) => {
    if (columns.names[0] === '' && row.cells[0] !== null) tally.warn(UNNAMED_IGNORED)
    return columns.record(row)
  })
}

export async function* keysAsCsv(
  keys: AsyncIterable<readonly TransferKey[]>,
  lineOf: CsvWriter,
): ExportContent {
  yield lineOf(WRITTEN_NAMES)
  for await (const batch of keys) yield batch.map((record) => lineOf(cellsOf(record), IS_VALUE)).join('')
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

/**
 * Memo: the part of a stored answer that only the gateway knows, such as messages and column names. Replicas store it
 * without reading it. With it a repeat is answered without planning. Any later version may have to read a memo, so the
 * encoding is permanent. Its entries may be followed by the step's session changes (request/session-changes.ts).
 */

import type { ResultColumn, StatementError } from '../../api/sql.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { readType, writeType } from '../../sql/types/type-codec.ts'
import { readOptional, writeOptional } from '../../sql/write-format/codec.ts'
import { type ResultRows, readRows, writeRows } from '../../sql/write-format/results-reply.ts'

/** There is one entry for each statement, except for writes that return only a count; or one for a failure. */
export type MemoEntry =
  | { readonly kind: 'done'; readonly message: string; readonly count: number }
  /** `rows` is null when the replicas compute them. */
  | { readonly kind: 'rows'; readonly columns: readonly ResultColumn[]; readonly rows: ResultRows | null }
  /** `statement`: its index in the transaction, if that is known. */
  | { readonly kind: 'error'; readonly error: StatementError; readonly statement?: number }

const KINDS = ['done', 'rows', 'error'] as const

export function encodeMemo(entries: readonly MemoEntry[]): Buffer {
  const writer = new ByteWriter()
  writer.list(entries, (entry) => {
    writer.u8(KINDS.indexOf(entry.kind))
    if (entry.kind === 'done') {
      writer.text(entry.message)
      writer.u64(entry.count)
    } else if (entry.kind === 'rows') {
      writer.list(entry.columns, (column) => writeColumn(writer, column))
      writeOptional(writer, entry.rows, (rows) => writeRows(writer, rows))
    } else {
      writer.text(JSON.stringify(errorJson(entry.error)))
      writeOptional(writer, entry.statement ?? null, (statement) => writer.u32(statement))
    }
  })
  return writer.finish()
}

export function decodeMemo(bytes: Buffer): { readonly entries: MemoEntry[]; readonly changes: Buffer } {
  if (bytes.length === 0) return { entries: [], changes: bytes }
  const reader = new ByteReader(bytes)
  const entries = reader.list((): MemoEntry => {
    const kind = KINDS[reader.u8()]
    if (kind === 'done') return { kind, message: reader.text(), count: reader.u64() }
    if (kind === 'rows') {
      const columns = reader.list(() => readColumn(reader))
      return { kind, columns, rows: readOptional(reader, () => readRows(reader)) }
    }
    const error = errorOfJson(JSON.parse(reader.text()) as ErrorJson)
    const statement = readOptional(reader, () => reader.u32())
    return statement === null ? { kind: 'error', error } : { kind: 'error', error, statement }
  })
  return { entries, changes: reader.rest() }
}

export function writeColumn(
  writer: ByteWriter,
  { name, type, isKey, isRequired, isUnique }: ResultColumn,
): void {
  writer.text(name)
  writeType(writer, type)
  for (const flag of [isKey, isRequired, isUnique]) writer.u8(Number(flag))
}

export function readColumn(reader: ByteReader): ResultColumn {
  const flag = (): boolean => reader.u8() === 1
  return { name: reader.text(), type: readType(reader), isKey: flag(), isRequired: flag(), isUnique: flag() }
}

type ErrorJson =
  | { readonly number: number; readonly values: readonly string[]; readonly at: number; readonly row: number }
  | {
      readonly code: ErrorCode
      readonly detail: string
      readonly routine?: readonly [ErrorJson, ErrorReport]
    }

function errorJson({ report, ...error }: StatementError): ErrorJson {
  // Versions before 17 do not know all errors of routines. They read only the code and the detail.
  if (report !== undefined)
    return { code: 'COMMAND_FAILED', detail: report.message, routine: [errorJson(error), report] }
  if (error.kind === 'cluster') return { code: error.code, detail: error.detail }
  const { form, values, at, row } = error.failure
  return { number: form.number, values, at, row }
}

/** Only failures without an effect are stored. */
function errorOfJson(json: ErrorJson): StatementError {
  if ('routine' in json) return { ...errorOfJson(json.routine[0]), report: json.routine[1] }
  if ('code' in json) return { kind: 'cluster', ...json, effect: 'none' }
  return {
    kind: 'sql',
    failure: SqlFailure.ofNumber(json.number, json.values, json.row).withPosition(json.at),
  }
}

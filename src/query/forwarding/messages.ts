/**
 * Codec for forwarded SQL (M26). The sender opens a tunnel with a request, and may follow it with signals. Each message
 * of the target is a series of records, and the last record is the answer.
 */

import type {
  ParameterizedSql,
  RequestEffect,
  ResultColumn,
  RowSink,
  SqlRequest,
  SqlRunResult,
  StatementResult,
} from '../../api/sql.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { readType, writeType } from '../../sql/types/type-codec.ts'
import type { Integer } from '../../sql/types/value.ts'
import { readValue, writeValue } from '../../sql/types/value-codec.ts'
import { readOptional, writeOptional } from '../../sql/write-format/codec.ts'
import {
  readExactText,
  readParameter,
  readStatementError,
  writeExactText,
  writeParameter,
  writeStatementError,
} from '../results/tunnel-codec.ts'

export const SQL_SERVICE = 'sql'

/** A message ends with `more`, `answer` or `busy`. Sinks are numbered in the order of their `open` records. */
export const ReplyRecord = {
  more: 0,
  open: 1,
  row: 2,
  discard: 3,
  notice: 4,
  session: 5,
  answer: 6,
  busy: 7,
  /** See SessionState.isIncomplete. */
  incomplete: 8,
} as const

/** `full` is followed by the number of a sink that has exceeded its limit. */
export const SenderSignal = { cancel: 1, disconnect: 2, full: 3 } as const

/** The part of a session that a step can read and change. A null setting has been reset. */
export interface SessionValues {
  readonly settings: readonly (readonly [string, string | null])[]
  readonly sequences: readonly (readonly [number, Integer])[]
}

/** What a step needs of the request or connection that it was taken from. */
export interface StepContext {
  readonly session: SessionValues
  /** See ResultType. */
  readonly columns: readonly DescribedColumn[] | undefined
  /** The source position of its first statement in the client's text. */
  readonly position: number
  readonly transactionMs: number | null
  readonly isFirst: boolean
  /** It stores its answer even if it only reads. */
  readonly usesKey: boolean
  /** See SessionState. */
  readonly isRepeatable: boolean
  /** See SessionState. */
  readonly isIncomplete: boolean
}

export interface ForwardedRequest extends Omit<SqlRequest, 'transaction'> {
  readonly transaction?: Pick<NonNullable<SqlRequest['transaction']>, 'id' | 'isNew' | 'peer'> | undefined
  readonly step?: StepContext | undefined
  readonly processId?: number | undefined
}

/** A sink of the target. */
export interface NumberedSink extends RowSink {
  readonly number: number
}

export interface OpenedSink {
  readonly columns: readonly ResultColumn[]
  readonly sink: RowSink
}

/** For the fields that most requests lack. */
export function writeJsonField(writer: ByteWriter, value: unknown): void {
  writer.text(value === undefined ? '' : JSON.stringify(value))
}

export function readJsonField<T>(reader: ByteReader): T | undefined {
  const text = reader.text()
  return text === '' ? undefined : (JSON.parse(text) as T)
}

/** Throws SqlFailure, like writeType(). */
export function encodeForwarded(request: ForwardedRequest): Buffer {
  const writer = new ByteWriter()
  const writeSql = ({ text, parameters }: ParameterizedSql): void => {
    writeExactText(writer, text)
    writer.list(parameters, (value) => writeParameter(writer, value))
  }
  writeSql(request)
  writeOptional(writer, request.batch ?? null, (batch) => writer.list(batch, writeSql))
  writeJsonField(writer, request.transaction)
  writeJsonField(writer, request.files && [...request.files])
  writeJsonField(writer, request.database)
  writer.text(request.namespace)
  writer.text(request.address ?? '')
  writeOptional(writer, request.idempotency, ({ key, fingerprint }) => {
    writer.bytes(key)
    writer.bytes(fingerprint)
  })
  for (const flag of [
    request.dialect === 'postgres',
    request.skipsInsertTriggers,
    request.isRootOpen,
    request.isSecure,
  ])
    writer.u8(Number(flag === true))
  writeOptional(writer, request.step ?? null, ({ session, columns, ...rest }) => {
    writeJsonField(writer, rest)
    writeSessionValues(writer, session)
    writeOptional(writer, columns ?? null, (all) =>
      writer.list(all, ({ name, type }) => {
        writer.text(name)
        writeType(writer, type)
      }),
    )
  })
  writer.u32(request.processId ?? 0)
  if (request.ignoredSettings !== undefined) writeJsonField(writer, request.ignoredSettings)
  return writer.finish()
}

export function decodeForwarded(payload: Buffer, rows: SqlRequest['rows']): ForwardedRequest {
  const reader = new ByteReader(payload)
  const readSql = (): ParameterizedSql => ({
    text: readExactText(reader),
    parameters: reader.list(() => readParameter(reader)),
  })
  const { text, parameters } = readSql()
  const batch = readOptional(reader, () => reader.list(readSql)) ?? undefined
  const transaction = readJsonField<ForwardedRequest['transaction']>(reader)
  const files = readJsonField<SqlRequest['files']>(reader)
  return {
    text,
    parameters,
    batch,
    transaction,
    rows,
    files: files && new Map(files),
    database: readJsonField(reader),
    namespace: reader.text(),
    address: reader.text(),
    idempotency: readOptional(reader, () => ({
      key: Buffer.from(reader.bytes()),
      fingerprint: Buffer.from(reader.bytes()),
    })),
    dialect: reader.u8() === 1 ? 'postgres' : undefined,
    skipsInsertTriggers: reader.u8() === 1,
    isRootOpen: reader.u8() === 1,
    isSecure: reader.u8() === 1,
    step: readOptional(reader, () => readStepContext(reader)) ?? undefined,
    processId: reader.u32(),
    ignoredSettings: reader.isAtEnd ? undefined : readJsonField(reader),
  }
}

function readStepContext(reader: ByteReader): StepContext {
  const rest = readJsonField(reader) as StepContext
  const session = readSessionValues(reader)
  const columns = readOptional(reader, () =>
    reader.list(() => ({ name: reader.text(), type: readType(reader) })),
  )
  return { ...rest, session, columns: columns ?? undefined }
}

export function writeSessionValues(writer: ByteWriter, { settings, sequences }: SessionValues): void {
  writeJsonField(writer, settings)
  writer.list(sequences, ([oid, value]) => {
    writer.u32(oid)
    writeValue(writer, value)
  })
}

export function readSessionValues(reader: ByteReader): SessionValues {
  return {
    settings: readJsonField(reader) ?? [],
    sequences: reader.list(() => [reader.u32(), readValue(reader) as Integer]),
  }
}

export function writeAnswer(writer: ByteWriter, answer: SqlRunResult, revision: number): void {
  writer.list(answer.results, (result) => {
    writer.text(result.kind === 'changed' ? result.verb : result.kind)
    if (result.kind === 'done') return writeJsonField(writer, result)
    writer.u64(result.count)
    writeOptional(writer, result.kind === 'rows' ? result : result.returned, ({ sink, count }) => {
      writer.u32((sink as NumberedSink).number)
      writer.u64(count)
    })
  })
  writer.list(answer.users, (user) => writer.text(user))
  writeOptional(writer, answer.error, (error) => writeStatementError(writer, error))
  writer.text(answer.effect)
  writeValue(writer, answer.failed)
  writer.u32(answer.statements)
  writer.u8(Number(answer.isReplay))
  writer.u64(Math.round(1000 * answer.workMs))
  writeJsonField(writer, answer.transaction)
  writer.u64(revision)
}

export function readAnswer(reader: ByteReader, sinks: readonly OpenedSink[]): SqlRunResult {
  const readResult = (): StatementResult => {
    const kind = reader.text() as 'done' | 'rows' | 'insert' | 'update' | 'delete' | 'merge'
    if (kind === 'done') return readJsonField(reader) as StatementResult
    const count = reader.u64()
    const returned = readOptional(reader, () => {
      const { columns, sink } = sinks[reader.u32()] as OpenedSink
      return { kind: 'rows', columns, sink, count: reader.u64() } as const
    })
    return kind === 'rows' ? (returned as StatementResult) : { kind: 'changed', verb: kind, count, returned }
  }
  return {
    results: reader.list(readResult),
    users: reader.list(() => reader.text()),
    error: readOptional(reader, () => readStatementError(reader)),
    effect: reader.text() as RequestEffect,
    failed: readValue(reader) as number,
    statements: reader.u32(),
    isReplay: reader.u8() === 1,
    workMs: reader.u64() / 1000,
    transaction: readJsonField(reader),
    revision: reader.u64(),
  }
}

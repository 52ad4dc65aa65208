/** The multipart form of POST /v1/api/sql: its text parts are the request, and its files are staged as they arrive. */

import { isUtf8 } from 'node:buffer'
import type { Upload, UploadedFile, UsableParts } from '../../../api/files.ts'
import type { StatementError } from '../../../api/sql.ts'
import { type Json, readJson } from '../../../lib/exact-json.ts'
import { limits } from '../../../protocol/limits.ts'
import { inSlices } from '../../in-slices.ts'
import type { HttpCall } from '../call.ts'
import { badRequest, ProblemError, quoted } from '../problem.ts'
import { SqlHttpError, statementFailure } from '../sql/failures.ts'
import { sqlBodyOf } from '../sql/request-body.ts'
import { type FormPart, formParts } from './multipart.ts'

const FILE_PREFIX = 'file:'
const TEXT_PARTS = ['sql', 'params', 'namespace_id', 'dialect', 'database']
const STAGED_ELSEWHERE =
  'The files arrived before their table was known, and were not stored in its Raft group; ' +
  'send the parts sql, namespace_id, dialect and database before the files'
const INTERRUPTED: StatementError = {
  kind: 'cluster',
  code: 'NO_QUORUM',
  detail: 'the upload was interrupted',
}

export interface SqlForm {
  /** The text parts, as the members of a JSON request. */
  readonly members: Json
  readonly files: Upload['files']
  /** The same for every repetition of the request, although its boundary and the ids of its files differ. */
  readonly fingerprint: string
}

/** Reads the whole form, whose parts may come in any order. Throws ProblemError or SqlHttpError. */
export async function readSqlForm(call: HttpCall, upload: Upload): Promise<SqlForm> {
  const { clock, config } = call.frontend
  const texts = new Map<string, string>()
  let room = limits.formTextBytes
  let usable: readonly string[] | null = null
  let checkedTexts = -1
  /** The group that the files are staged in, and the number of text parts that it was chosen by. */
  let staging: { readonly group: number | undefined; readonly texts: number } | undefined
  for await (const part of formParts(call.request.raw, clock, config.httpHeadersMs)) {
    if (part.name.startsWith(FILE_PREFIX)) {
      if (checkedTexts < texts.size && usable?.length !== 0) {
        const { parts, group } = await usableParts(call, texts)
        usable = parts
        staging ??= { group, texts: texts.size }
      }
      checkedTexts = texts.size
      // One file without a placeholder fails the whole request.
      if (usable?.includes(part.name.slice(FILE_PREFIX.length)) === false) usable = []
      await stage(call, upload, part, { isUnused: usable?.length === 0, group: staging?.group })
      continue
    }
    if (!TEXT_PARTS.includes(part.name))
      throw badRequest('the name of a part', part.name, `one of ${TEXT_PARTS.join(', ')}, ${FILE_PREFIX}NAME`)
    if (texts.has(part.name))
      throw new ProblemError('BAD_REQUEST', `the part ${quoted(part.name)} is given more than once`)
    const bytes = await textOf(part, room)
    room -= bytes.length
    texts.set(part.name, bytes.toString())
  }
  if (!texts.get('sql')?.trim()) throw invalid('EMPTY_SQL', 'No SQL statements provided')
  if (staging?.group !== undefined && staging.texts < texts.size) {
    const { parts, group } = await usableParts(call, texts)
    if (parts?.length && group !== staging.group) throw invalid('CROSS_GROUP', STAGED_ELSEWHERE)
  }
  const files = [...upload.files].map(([part, { name, mime, sha256 }]) => [part, name, mime, sha256])
  return {
    members: membersOf(texts),
    files: upload.files,
    fingerprint: JSON.stringify([...texts, ...files]),
  }
}

/** The largest form: its files and its text, and as much again as the text for the headers of the parts. */
export function formBytes(files: number): number {
  return files * limits.uploadedFileBytes + 2 * limits.formTextBytes
}

function membersOf(texts: ReadonlyMap<string, string>): Record<string, Json> {
  return { ...Object.fromEntries(texts), params: parametersOf(texts.get('params') ?? '[]') }
}

/** See FileService.usableParts(). Throws if one of the text parts so far is invalid. */
async function usableParts(call: HttpCall, texts: ReadonlyMap<string, string>): Promise<UsableParts> {
  // These defaults are valid with any other parts.
  const body = await inSlices(
    call.frontend.executor.scheduler,
    sqlBodyOf({ sql: '', dialect: 'postgres', ...membersOf(texts) }),
  )
  const preview = {
    text: texts.get('sql'),
    parameters: texts.has('params') ? body.parameters : undefined,
    namespace: texts.has('namespace_id') ? body.namespace : undefined,
    dialect: texts.has('dialect') || body.database !== undefined ? (body.dialect ?? 'classic') : undefined,
    database: body.database,
  }
  const { parts, group } = await call.runFileStep<UsableParts>('read', body.text.length, (options, done) =>
    call.frontend.executor.fileStore.usableParts(preview, options, done),
  )
  if (parts === null) return { parts, group }
  const { size } = new Set(parts)
  const isTooMuch = size > limits.requestFiles || Number(call.header('content-length')) > formBytes(size)
  return { parts: isTooMuch ? [] : parts, group }
}

async function stage(
  call: HttpCall,
  upload: Upload,
  { name, filename, type, content }: FormPart,
  use: Pick<UploadedFile, 'isUnused' | 'group'>,
): Promise<void> {
  const part = name.slice(FILE_PREFIX.length)
  const writer = upload.add({ part, name: filename || part, mime: type, ...use })
  const store = async (
    bytes: number,
    step: (done: (error: StatementError | null) => void) => void,
  ): Promise<void> => {
    const error = await call.runFileStep<StatementError | null>('write', bytes, (_options, done) =>
      step(done),
    )
    if (error === null) return
    // Whatever became of the chunk, the statement has not run.
    const cause = error.kind === 'cluster' && error.code === 'UNKNOWN_OUTCOME' ? INTERRUPTED : error
    throw new SqlHttpError(statementFailure(cause, -1, '', 'none'))
  }
  for await (const bytes of content) await store(bytes.length, (done) => writer.write(bytes, done))
  await store(0, (done) => writer.end(done))
}

async function textOf({ name, content }: FormPart, room: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of content) {
    length += chunk.length
    if (length > room)
      throw new ProblemError(
        'TOO_LARGE',
        `the text parts exceed ${limits.formTextBytes} bytes (limit formTextBytes)`,
      )
    chunks.push(chunk)
  }
  const bytes = Buffer.concat(chunks)
  if (!isUtf8(bytes)) throw new ProblemError('BAD_REQUEST', `the part ${quoted(name)} is not UTF-8`)
  return bytes
}

function parametersOf(text: string): Json {
  let reason = 'it must be a JSON array'
  try {
    const parameters = readJson(text)
    if (Array.isArray(parameters)) return parameters
  } catch (error) {
    reason = (error as Error).message
  }
  throw invalid('INVALID_PARAMETER', `The part params is invalid: ${reason}`)
}

function invalid(code: string, message: string): SqlHttpError {
  return new SqlHttpError({ status: 400, isRetryable: false, error: { code, message, effect: 'none' } })
}

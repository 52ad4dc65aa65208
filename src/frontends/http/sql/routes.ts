/** POST /v1/api/sql: the route for all SQL statements, in KalamDB's protocol. */

import type { FastifyInstance } from 'fastify'
import type { ResultColumn, SqlRunResult } from '../../../api/sql.ts'
import { atOnce } from '../../../lib/long-work.ts'
import { limits } from '../../../protocol/limits.ts'
import { REFUSE_MILLISECONDS } from '../../../protocol/milliseconds.ts'
import type { Dialect } from '../../../sql/environment.ts'
import { peerOf } from '../../connection/addresses.ts'
import type { FrontendContext } from '../../context.ts'
import type { MultiplexedRoutes } from '../../multiplex/routes.ts'
import { type ApiCall, type HttpCall, type HttpCalls, takeRawBodies } from '../call.ts'
import { FORM_TYPE } from '../files/multipart.ts'
import { formBytes, readSqlForm, type SqlForm } from '../files/upload.ts'
import { hasLongBody, jsonBody, readLongBody } from '../json-body.ts'
import { beginLongRequest } from '../long-request.ts'
import { ProblemError } from '../problem.ts'
import { coalesce } from '../responses/json-chunks.ts'
import { sendChunks } from '../responses/send-chunks.ts'
import { parseQuery } from '../v1/query.ts'
import { idempotencyOf, readConsistencyOf } from '../v1/request.ts'
import { successChunks } from './envelope.ts'
import {
  batchFailure,
  refuse,
  requestFailure,
  type SqlHttpFailure,
  sendFailure,
  sendThrown,
  statementFailure,
} from './failures.ts'
import { JsonRows } from './json-rows.ts'
import { sqlBodyOf } from './request-body.ts'
import { ResultBudget } from './result-budget.ts'
import { transactionClientOf } from './transaction-client.ts'

const PATH = '/v1/api/sql'
const PARAMETERS = new Set(['consistency', REFUSE_MILLISECONDS])
const FORM_BYTES = formBytes(limits.requestFiles)
const IGNORED_SETTINGS = 32
/** Only request ids of this form are echoed. */
const REQUEST_ID = /^[\x21-\x7e]{1,128}$/

export function sqlRoutes(
  app: FastifyInstance,
  frontend: FrontendContext,
  calls: HttpCalls,
  multiplexed: MultiplexedRoutes,
): void {
  takeRawBodies(app)
  app.addContentTypeParser(FORM_TYPE, (_request, stream, done) => done(null, stream))
  app.setErrorHandler((error, _request, reply) => sendThrown(frontend, reply, error as Error))
  const failCall = ({ reply }: ApiCall, error: Error): void => sendThrown(frontend, reply, error)
  const config = { refuse, privilege: 'own', formBytes: FORM_BYTES }
  const overHttp = (call: HttpCall): Promise<void> =>
    call.request.body === call.request.raw ? queryWithFiles(call) : query(call, () => beginLongRequest(call))
  app.post(PATH, { bodyLimit: limits.jsonBodyBytes, config, handler: calls.handler(overHttp, failCall) })
  multiplexed.add({
    method: 'POST',
    url: PATH,
    config,
    handle: (call) => query(call, null),
    fail: failCall,
    refuse,
  })
}

async function queryWithFiles(call: HttpCall): Promise<void> {
  if (Number(call.header('content-length')) > FORM_BYTES) {
    call.reply.header('connection', 'close')
    throw new ProblemError('TOO_LARGE', `the body is larger than ${FORM_BYTES} bytes`)
  }
  const upload = call.frontend.executor.fileStore.upload()
  try {
    await query(
      call,
      () => beginLongRequest(call),
      () => {
        // These throw if the request's headers are invalid, which should not wait until its files are stored.
        idempotencyOf(call, '')
        readConsistencyOf(call)
        return readSqlForm(call, upload)
      },
    )
  } finally {
    upload.close()
  }
}

/** `beginWait` is called before the statements run, and its result after them. A multiplexed call has none. */
async function query(
  call: ApiCall,
  beginWait: (() => () => void) | null,
  readForm?: () => Promise<SqlForm>,
): Promise<void> {
  const { frontend, reply } = call
  const sinceMs = frontend.clock.monotonicMs()
  const tookMs = (): number => frontend.clock.monotonicMs() - sinceMs
  keepRequestId(call)
  call.query = parseQuery(call.request.originalUrl, PARAMETERS)
  const form = readForm === undefined ? undefined : await readForm()
  const refusesMilliseconds = call.query.flag(REFUSE_MILLISECONDS)
  const body =
    form === undefined && hasLongBody(call)
      ? await readLongBody(call, (members) => sqlBodyOf(members, refusesMilliseconds))
      : atOnce(sqlBodyOf(form?.members ?? jsonBody(call), refusesMilliseconds))
  const { text, batch, dialect } = body
  const budget = new ResultBudget(frontend.responseBudget, reply.raw, text)
  const cellDialect = call.header('x-kvorum-non-finite') === 'strings' ? 'postgres' : dialect
  let last: JsonRows | null = null
  const rows = (columns: readonly ResultColumn[]): JsonRows => {
    last = last?.next(columns) ?? new JsonRows(columns, (bytes) => budget.grow(bytes), dialect, cellDialect)
    return last
  }
  const idempotency = idempotencyOf(call, form?.fingerprint)
  const transaction = transactionClientOf(call, body.transactionId, beginWait === null)
  if (transaction !== undefined && idempotency !== null)
    throw new ProblemError(
      'BAD_REQUEST',
      'a request of an interactive transaction cannot have an Idempotency-Key',
    )
  const skipsInsertTriggers = call.header('x-kvorum-skip-insert-triggers') === 'true'
  if (transaction !== undefined && skipsInsertTriggers)
    throw new ProblemError('BAD_REQUEST', 'an interactive transaction cannot skip triggers')
  const ignoredSettings = ignoredSettingsOf(call)
  const answered = beginWait?.()
  const answer = await call
    .runSql(
      { ...body, idempotency, transaction, rows, files: form?.files, skipsInsertTriggers, ignoredSettings },
      readConsistencyOf(call),
    )
    .finally(answered)
  const user = call.principal.name
  // In a batch that did not parse, an open quote could hide the literals of later statements from redaction.
  if (batch === undefined || answer.statements > 0)
    frontend.slow.noteSql(text, { peer: peerOf(call.request.raw.socket), user }, answer.workMs)
  // The request's writes are visible on any node that has reached this revision.
  reply.header('x-kvorum-revision', Math.max(answer.revision ?? 0, frontend.executor.position().revision))
  if (answer.isReplay) reply.header('idempotency-replayed', 'true')
  const failure =
    budget.failure(answer) ??
    (batch === undefined ? failureIn(answer, text, dialect) : batchFailure(answer, batch, dialect))
  if (failure !== null) {
    // KalamDB has this code only for uploads.
    const isTableMissing = answer.error?.kind === 'sql' && answer.error.failure.code === 'TABLE_NOT_FOUND'
    const code = isTableMissing && form?.files.size ? 'TABLE_NOT_FOUND' : failure.error.code
    return sendFailure(reply, { ...failure, error: { ...failure.error, code } }, tookMs(), answer.transaction)
  }
  reply.code(200).header('content-type', 'application/json')
  sendChunks(frontend.responseBudget, reply, coalesce(successChunks(answer, tookMs(), batch !== undefined)))
}

/** The consistency that a request names takes precedence over a stored one. */
function ignoredSettingsOf(call: ApiCall): readonly string[] | undefined {
  const names =
    call
      .header('x-kvorum-ignore-settings')
      ?.toLowerCase()
      .match(/[^\s,]+/g) ?? undefined
  if (names !== undefined && names.length > IGNORED_SETTINGS)
    throw new ProblemError(
      'BAD_REQUEST',
      `X-Kvorum-Ignore-Settings can name at most ${IGNORED_SETTINGS} settings`,
    )
  return call.query.has('consistency') ? [...(names ?? []), 'read_consistency'] : names
}

export function failureIn(
  { error, effect, failed, statements, transaction }: SqlRunResult,
  text: string,
  dialect?: Dialect,
): SqlHttpFailure | null {
  if (error !== null) {
    const isUnread = error.kind === 'sql' && statements === 0
    return isUnread
      ? requestFailure(error.failure, text, dialect)
      : statementFailure(error, failed, text, effect, dialect)
  }
  if (statements > 0 || transaction !== undefined) return null
  const message = 'No SQL statements provided'
  return { status: 400, isRetryable: false, error: { code: 'EMPTY_SQL', message, effect } }
}

function keepRequestId(call: ApiCall): void {
  const id = call.header('x-request-id')
  if (id !== null && REQUEST_ID.test(id)) call.reply.header('x-request-id', id)
}

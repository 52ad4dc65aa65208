/** Strict parser of the JSON body of /v1/api/sql. */

import type { ParameterizedSql, ParameterValue, SqlRequest } from '../../../api/sql.ts'
import { isJsonObject, type Json, JsonNumber, writeJson, writeJsonInSteps } from '../../../lib/exact-json.ts'
import type { LongWork } from '../../../lib/long-work.ts'
import { limits } from '../../../protocol/limits.ts'
import { mayBeMilliseconds } from '../../../protocol/milliseconds.ts'
import { ProblemError } from '../problem.ts'
import { JsonFields } from '../v1/fields.ts'
import { dialectChoiceOf } from './dialect.ts'

const DEFAULT_NAMESPACE = 'default'
const MEMBERS = ['sql', 'params', 'statements', 'namespace_id', 'dialect', 'database', 'transaction']
const STATEMENT_MEMBERS = ['sql', 'params']
const STEP_ITEMS = 32

export type SqlBody = Pick<
  SqlRequest,
  'text' | 'parameters' | 'batch' | 'namespace' | 'dialect' | 'database'
> & {
  /** The id of an interactive transaction, or 'new'. */
  readonly transactionId: string | null
}

/** Throws ProblemError. */
export function* sqlBodyOf(body: Json, refusesMilliseconds = false): LongWork<SqlBody> {
  const fields = new JsonFields('the body', body, MEMBERS)
  const isGiven = (name: string): boolean => ((body as Record<string, unknown>)[name] ?? null) !== null
  const namespace = fields.text('namespace_id') || DEFAULT_NAMESPACE
  const choice = {
    ...dialectChoiceOf((name) => fields.text(name)),
    transactionId: fields.text('transaction'),
  }
  if (!isGiven('statements'))
    return { namespace, ...choice, ...(yield* textOf('the body', fields, refusesMilliseconds)) }
  if (isGiven('sql') || isGiven('params'))
    throw new ProblemError('BAD_REQUEST', 'the body cannot contain sql or params together with statements')
  if (choice.transactionId !== null)
    throw new ProblemError('BAD_REQUEST', 'the body cannot contain transaction together with statements')
  const batch: ParameterizedSql[] = []
  for (const item of fields.list('statements', limits.sqlStatements)) {
    const path = `statements[${batch.length}]`
    batch.push(yield* textOf(path, new JsonFields(path, item, STATEMENT_MEMBERS), refusesMilliseconds))
    if (batch.length % STEP_ITEMS === 0) yield
  }
  // The line break ends a trailing comment.
  const text = `BEGIN; ${batch.map((item) => `${item.text}\n; `).join('')}COMMIT`
  return { text, parameters: [], batch, namespace, ...choice }
}

function* textOf(path: string, fields: JsonFields, refusesMilliseconds: boolean): LongWork<ParameterizedSql> {
  const text = fields.text('sql')
  if (text === null) throw new ProblemError('BAD_REQUEST', `${path} must contain the string field sql`)
  const parameters: ParameterValue[] = []
  for (const value of fields.list('params', Number.POSITIVE_INFINITY) as readonly Json[]) {
    const isNested = Array.isArray(value) || isJsonObject(value)
    parameters.push(
      isNested ? { json: yield* writeJsonInSteps(value) } : parameterOf(value, refusesMilliseconds),
    )
    if (parameters.length % STEP_ITEMS === 0) yield
  }
  return { text, parameters }
}

/** Numbers keep their digits. Arrays and objects become JSON text. */
export function parameterOf(value: Json, refusesMilliseconds: boolean): ParameterValue {
  if (refusesMilliseconds && mayBeMilliseconds(value)) return new JsonNumber(`${value}`)
  if (typeof value !== 'object' || value === null || value instanceof JsonNumber) return value
  return { json: writeJson(value) }
}

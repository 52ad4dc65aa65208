/** Strict parser of the JSON body of /v1/api/sql. */

import type { ParameterValue } from '../../../api/sql.ts'
import { type Json, JsonNumber, writeJson } from '../../../lib/exact-json.ts'
import type { ApiCall } from '../call.ts'
import { ProblemError } from '../problem.ts'
import { JsonFields } from '../v1/fields.ts'
import { jsonBody } from '../v1/txn.ts'

const DEFAULT_NAMESPACE = 'default'
const MEMBERS = ['sql', 'params', 'namespace_id']

export interface SqlBody {
  readonly text: string
  readonly parameters: readonly ParameterValue[]
  readonly namespace: string
}

/** Throws ProblemError. */
export function sqlBodyOf(call: ApiCall): SqlBody {
  if (/^\s*multipart\//i.test(call.header('content-type') ?? '')) {
    throw new ProblemError(
      'UNSUPPORTED_TYPE',
      'file uploads (multipart/form-data) are not supported; send application/json',
    )
  }
  const fields = new JsonFields('the body', jsonBody(call), MEMBERS)
  const text = fields.text('sql')
  if (text === null) throw new ProblemError('BAD_REQUEST', 'the body must contain the string field sql')
  const parameters = fields.list('params', Number.POSITIVE_INFINITY)
  const namespace = fields.text('namespace_id') ?? ''
  return {
    text,
    parameters: (parameters as readonly Json[]).map(parameterOf),
    namespace: namespace === '' ? DEFAULT_NAMESPACE : namespace,
  }
}

/** Numbers keep their digits. Arrays of numbers are embeddings, and other nested values become JSON text. */
export function parameterOf(value: Json): ParameterValue {
  if (typeof value !== 'object' || value === null || value instanceof JsonNumber) return value
  if (Array.isArray(value) && value.every((element) => typeof element === 'number')) return value
  return writeJson(value)
}

/** POST /v1/batch and /v1/txn: atomic lists of operations, the latter with conditions. */
import { isUtf8 } from 'node:buffer'
import { type Json, readJson } from '../../../lib/exact-json.ts'
import type { KvOperation, KvRequest } from '../../../protocol/kv.ts'
import { limits } from '../../../protocol/limits.ts'
import type { HttpCall } from '../call.ts'
import { ProblemError } from '../problem.ts'
import { JsonFields } from './fields.ts'
import { parseCompare, parseOperation, resultsJson } from './operations.ts'
import { idempotencyOf, kv } from './request.ts'
import { sendJson } from './response.ts'

/** Parses the body as JSON, preserving all digits of numbers. */
export function jsonBody(call: HttpCall): Json {
  const type = (call.header('content-type') ?? '').split(';')[0]?.trim().toLowerCase()
  if (type !== 'application/json') throw new ProblemError('UNSUPPORTED_TYPE', 'wanted application/json')
  if (!isUtf8(call.body)) throw new ProblemError('BAD_REQUEST', 'the body is not UTF-8')
  try {
    return readJson(call.body.toString())
  } catch (error) {
    throw new ProblemError('BAD_REQUEST', `the body is not JSON: ${(error as Error).message}`)
  }
}

/** Applies all operations at one revision, or none if one fails. */
export async function batch(call: HttpCall): Promise<void> {
  const then = operationsOf(call)
  const reply = await kv(call, { then, idempotency: idempotencyOf(call) })
  sendJson(call, { revision: reply.revision, results: resultsJson(then, reply) })
}

function operationsOf(call: HttpCall): KvOperation[] {
  const fields = new JsonFields('the body', jsonBody(call), ['ops'])
  const then = fields
    .list('ops', limits.kvOperations)
    .map((value, i) => parseOperation(call, `ops[${i}]`, value))
  if (then.length === 0) throw new ProblemError('BAD_REQUEST', 'ops wants at least one operation')
  return then
}

export async function transact(call: HttpCall): Promise<void> {
  const { compares, then, otherwise } = transactionOf(call)
  const reply = await kv(call, { compares, then, otherwise, idempotency: idempotencyOf(call) })
  sendJson(call, {
    succeeded: reply.succeeded,
    failed_compare: reply.failedCompare < 0 ? null : reply.failedCompare,
    revision: reply.revision,
    results: resultsJson(reply.succeeded ? then : otherwise, reply),
  })
}

function transactionOf(call: HttpCall): Omit<KvRequest, 'idempotency'> {
  const fields = new JsonFields('the body', jsonBody(call), ['compare', 'then', 'else'])
  const parse = <T>(name: string, one: (path: string, value: unknown) => T): T[] =>
    fields.list(name, limits.kvOperations).map((value, i) => one(`${name}[${i}]`, value))
  const compares = parse('compare', parseCompare)
  const operation = (path: string, value: unknown): KvOperation => parseOperation(call, path, value)
  const then = parse('then', operation)
  const otherwise = parse('else', operation)
  if (compares.length + then.length + otherwise.length === 0) {
    throw new ProblemError('BAD_REQUEST', 'wanted at least one of compare, then and else')
  }
  return { compares, then, otherwise }
}

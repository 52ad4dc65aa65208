/**
 * VikDB's HTTP API: /kv/{key}, /kv/batch and /kv/range, with its bodies, statuses and redirects
 * (docs/migration/vikdb.md). Keys and values are bytes, sent in base64.
 */

import type { Readable } from 'node:stream'
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { ExecuteResult } from '../../../api/execute.ts'
import { isJsonObject, type Json } from '../../../lib/exact-json.ts'
import { errors } from '../../../protocol/errors.ts'
import { errorCodeOf } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import type { FrontendContext } from '../../context.ts'
import { errorText, type HttpCall, type HttpCalls, takeRawBodies } from '../../http/call.ts'
import { clientJson } from '../../http/json-body.ts'
import { logFailure, ProblemError } from '../../http/problem.ts'
import { jsonText } from '../../http/responses/json-chunks.ts'
import { decodePercent } from '../../http/v1/percent.ts'
import { readFreshest } from '../freshness.ts'
import { sendJson, sendJsonChunks } from '../http.ts'
import { commandOf } from '../text/commands.ts'
import { boundOf, decodeStandard, illegalAt, keyOf } from './base64.ts'
import { routeWrite } from './leader.ts'
import { type Bounds, sendRange } from './range.ts'

const PREFIX = '/kv/'
const RANGE = '/kv/range'
const BATCH = '/kv/batch'
const NO_LEADER = 'not the leader, leader address unknown'
const REDIRECTING = 'not the leader, redirecting to leader'

interface Success {
  readonly message?: string
  /** 0 is left out. */
  readonly count?: number
}

export function vikRoutes(app: FastifyInstance, frontend: FrontendContext, calls: HttpCalls): void {
  takeRawBodies(app)
  const fail = (reply: FastifyReply, error: Error): void => answerError(frontend, reply, error)
  app.setErrorHandler((error, _request, reply) => fail(reply, error as Error))
  const streams = new Set<Readable>()
  const handler = calls.handler(
    (call) => dispatch(call, streams),
    ({ reply }, error) => fail(reply, error),
  )
  const options = { bodyLimit: limits.jsonBodyBytes, config: { privilege: 'own' } }
  app.all(PREFIX, options, handler)
  app.all(`${PREFIX}*`, options, handler)
}

/** Handles errors thrown by a route, or by fastify for a body that is too large or truncated. */
function answerError(
  frontend: FrontendContext,
  reply: FastifyReply,
  error: Error & { statusCode?: number },
): void {
  if (error instanceof FormError) return failed(reply, error.status, error.message)
  if (error instanceof ProblemError) {
    const { http, resp } = errors[error.code]
    return failed(reply, http, `failed to ${actionOf(reply)}: ${resp}`)
  }
  const status = error.statusCode ?? 500
  if (status < 500) return failed(reply, status, `invalid request body: ${error.message}`)
  logFailure(frontend, error)
  failed(reply, 500, 'internal error')
}

/** The name of the action in error messages. */
function actionOf({ request: { method, originalUrl } }: FastifyReply): string {
  const path = pathOf(originalUrl)
  if (path === RANGE) return 'get range'
  return path === BATCH ? 'batch put' : method.toLowerCase()
}

function pathOf(url: string): string {
  return url.split('?', 1)[0] as string
}

async function dispatch(call: HttpCall, streams: Set<Readable>): Promise<void> {
  const { method, originalUrl } = call.request
  const path = pathOf(originalUrl)
  if (path === PREFIX) return failed(call.reply, 400, 'key is required')
  if (path === RANGE && method === 'GET') return sendRange(call, boundsOf(originalUrl), streams)
  if (path === RANGE && method === 'POST')
    return sendRange(call, rangeFields(await decodeBody(call)), streams)
  if (path === BATCH && method === 'POST') return putBatch(call)
  const isKey = path !== RANGE && path !== BATCH
  if (isKey && method === 'GET') return getKey(call, keyIn(path))
  if (isKey && method === 'PUT') return putKey(call, keyIn(path))
  if (isKey && method === 'DELETE') {
    return write(call, 'del', [keyIn(path)], { message: 'key deleted successfully' })
  }
  call.reply.header('allow', isKey ? 'GET, PUT, DELETE' : path === BATCH ? 'POST' : 'GET, POST')
  failed(call.reply, 405, `method ${method} not allowed`)
}

async function getKey(call: HttpCall, key: Buffer): Promise<void> {
  const command = commandOf(call.frontend, 'get', [key])
  const { reply, error } = await readFreshest(call, (reading) => call.execute(command, reading))
  if (isErrorReply(reply)) return refused(call, { reply, error })
  // '$-1' is null; otherwise '$<length>', the bytes and a line end.
  if (reply[1] === 0x2d) return failed(call.reply, 404, 'key not found')
  sendValue(call, reply.subarray(reply.indexOf(0x0a) + 1, reply.length - 2))
}

async function putKey(call: HttpCall, key: Buffer): Promise<void> {
  const value = decodeStandard(textField(await decodeBody(call), 'value'))
  if (typeof value === 'number') throw new FormError(400, `invalid base64 value: ${illegalAt(value)}`)
  checkSizes([key], [value])
  return write(call, 'set', [key, value], { message: 'key stored successfully' })
}

/** The batch is one command, so it is atomic. For a duplicate key, the last value wins. */
async function putBatch(call: HttpCall): Promise<void> {
  const { keys, values } = decodeBatch(await decodeBody(call))
  if (keys.length === 0) return succeeded(call)
  checkSizes(keys, values)
  const args = keys.flatMap((key, at) => [key, values[at] as Buffer])
  return write(call, 'mset', args, { count: keys.length })
}

function boundsOf(originalUrl: string): Bounds {
  const query = originalUrl.split('?').slice(1).join('?')
  const start = parameter(query, 'start')
  const end = parameter(query, 'end')
  if (start === null || start.length === 0) throw new FormError(400, 'start parameter is required')
  return { start: boundOf(start), end: end === null || end.length === 0 ? null : boundOf(end) }
}

/** Executes a write here, or redirects it to the leader. */
async function write(call: HttpCall, name: string, args: readonly Buffer[], success: Success): Promise<void> {
  const { request, reply } = call
  const route = await routeWrite(call.frontend)
  if (route.kind === 'none') return failed(reply, 503, NO_LEADER)
  if (route.kind === 'redirect') {
    reply.header('location', `${request.protocol}://${route.address}${pathOf(request.originalUrl)}`)
    return failed(reply, 307, REDIRECTING)
  }
  const result = await call.execute(commandOf(call.frontend, name, args))
  if (isErrorReply(result.reply)) return refused(call, result)
  succeeded(call, success)
}

/** Extracts the key from a path. */
function keyIn(path: string): Buffer {
  const raw = decodePercent(path.slice(PREFIX.length), false)
  if (raw === null) throw new FormError(400, 'invalid URL escape in key')
  return keyOf(raw)
}

/** The first value of a query's parameter, decoded; null when it is not there. */
function parameter(query: string, name: string): Buffer | null {
  for (const part of query.split('&')) {
    const [given, ...value] = part.split('=')
    if (given !== name) continue
    const raw = decodePercent(value.join('='), true)
    if (raw === null) throw new FormError(400, `invalid URL escape in ${name}`)
    return raw
  }
  return null
}

function checkSizes(keys: readonly Buffer[], values: readonly Buffer[]): void {
  const long = keys.find(({ length }) => length > limits.keyBytes)
  if (long !== undefined) throw new FormError(413, `key is ${long.length} bytes, limit is ${limits.keyBytes}`)
  const large = values.find(({ length }) => length > limits.valueBytes)
  if (large !== undefined)
    throw new FormError(413, `value is ${large.length} bytes, limit is ${limits.valueBytes}`)
}

/** This API reports a lost majority as "no leader". An unknown outcome is never reported as a rejection. */
function refused({ reply }: HttpCall, { reply: answer, error }: ExecuteResult): void {
  if (error === 'NO_LEADER' || error === 'NO_QUORUM') return failed(reply, 503, NO_LEADER)
  const code = error ?? errorCodeOf(answer.toString('latin1', 1))
  const status = code === null ? 500 : errors[code].http
  failed(reply, status, `failed to ${actionOf(reply)}: ${errorText(answer)}`)
}

/** VikDB's responses are compact JSON with a trailing newline. Empty fields are omitted. */
function succeeded({ reply }: HttpCall, { message, count }: Success = {}): void {
  const body = {
    success: true,
    message,
    count: count === 0 ? undefined : count,
  }
  sendJson(reply, 200, `${JSON.stringify(body)}\n`)
}

/** Sends the value in base64. An empty value is omitted. */
function sendValue(call: HttpCall, value: Buffer): void {
  const body = { success: true, value: value.length === 0 ? undefined : jsonText(value, 'base64') }
  sendJsonChunks(call, body, '\n')
}

function failed(reply: FastifyReply, status: number, error: string): void {
  if (status === 503 || status === 429) reply.header('retry-after', 1)
  sendJson(reply, status, `${JSON.stringify({ success: false, error })}\n`)
}

/** An invalid request. The message is sent to the client. */
class FormError extends Error {
  override readonly name = 'FormError'
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

type Fields = Readonly<Record<string, unknown>>

const MAX_ITEMS = limits.requestArguments / 2

/**
 * Request bodies are parsed as VikDB's JSON decoder did: field names ignore case, the last duplicate wins, unknown
 * fields are skipped and missing ones are empty.
 */
async function decodeBody({ frontend, body }: HttpCall): Promise<Fields> {
  if (body.length === 0) throw invalid('EOF')
  let value: Json
  try {
    value = await clientJson(frontend, body)
  } catch (error) {
    if (error instanceof ProblemError && error.code === 'OVERLOADED') throw error
    throw invalid((error as Error).message)
  }
  if (value === null) return {}
  if (!isJsonObject(value)) throw invalid('expected an object')
  return value
}

function textField(fields: Fields, name: string): string {
  const value = fieldOf(fields, name) ?? ''
  if (typeof value !== 'string') throw invalid(`field ${name}: expected a string`)
  return value
}

/** Decodes equally many keys and values. */
function decodeBatch(fields: Fields): { readonly keys: Buffer[]; readonly values: Buffer[] } {
  const keys = listField(fields, 'keys')
  const values = listField(fields, 'values')
  if (keys.length !== values.length) {
    throw new FormError(400, 'keys and values arrays must have the same length')
  }
  if (keys.length > MAX_ITEMS) throw new FormError(413, `a batch may contain at most ${MAX_ITEMS} keys`)
  const decode = (what: string) => (text: string, at: number) => bytesOf(text, `${what} at index ${at}`)
  return { keys: keys.map(decode('key')), values: values.map(decode('value')) }
}

/** The bounds of POST /kv/range. */
function rangeFields(fields: Fields): Bounds {
  const start = textField(fields, 'start_key')
  const end = textField(fields, 'end_key')
  if (start === '') throw new FormError(400, 'start_key is required')
  return { start: bytesOf(start, 'start_key'), end: end === '' ? null : bytesOf(end, 'end_key') }
}

function bytesOf(text: string, what: string): Buffer {
  const bytes = decodeStandard(text)
  if (typeof bytes === 'number') throw new FormError(400, `invalid base64 ${what}: ${illegalAt(bytes)}`)
  return bytes
}

function listField(fields: Fields, name: string): readonly string[] {
  const value = fieldOf(fields, name) ?? []
  if (!Array.isArray(value) || !value.every((item) => typeof item === 'string')) {
    throw invalid(`field ${name}: expected an array of strings`)
  }
  return value
}

/** VikDB accepted `Value`. Skipping it as an unknown field would store an empty value. */
function fieldOf(fields: Fields, name: string): unknown {
  const given = Object.keys(fields).findLast((key) => key.toLowerCase() === name)
  return given === undefined ? undefined : fields[given]
}

function invalid(reason: string): FormError {
  return new FormError(400, `invalid request body: ${reason}`)
}

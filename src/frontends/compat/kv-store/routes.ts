/**
 * The Django store's HTTP API under /kv-store/v1/ (docs/migration/kv-store.md). Keys and values are text, any node
 * accepts writes, and ranges include both ends. Its "Replication failed" error is used only for writes that certainly
 * did not happen.
 */
import { isUtf8 } from 'node:buffer'
import type { FastifyInstance, FastifyReply } from 'fastify'
import { kvCommand } from '../../../engine/kv/kv-command.ts'
import type { Command } from '../../../protocol/commands.ts'
import { type ErrorCode, errors } from '../../../protocol/errors.ts'
import type { KvOperation } from '../../../protocol/kv.ts'
import { decodeKvReply, isKvFailure, type KvFailure, type KvReply } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import type { FrontendContext } from '../../context.ts'
import { type HttpCall, type HttpCalls, takeRawBodies } from '../../http/call.ts'
import { logFailure, ProblemError } from '../../http/problem.ts'
import { decodePercent } from '../../http/v1/percent.ts'
import { readFreshest } from '../freshness.ts'
import { DATABASE, sendJsonChunks } from '../http.ts'
import { batchItems, keyProblem, putValue } from './bodies.ts'
import { documentRoutes } from './documents.ts'
import { reachedNodes, storeHealth } from './health.ts'
import { keyAfter, pageSize, rangePage, rangeQuery } from './range.ts'
import { detail, entryJson, KvStoreError, notFound, send, valueText } from './replies.ts'

const BASE = '/kv-store/v1/'
const KEYS = `${BASE}kv/`
const RANGE = KEYS
const BATCH = `${KEYS}batch/`
const HEALTH = `${BASE}health/`

export function kvStoreRoutes(app: FastifyInstance, frontend: FrontendContext, calls: HttpCalls): void {
  takeRawBodies(app)
  const fail = (reply: FastifyReply, error: Error): void => answerError(frontend, reply, error)
  app.setErrorHandler((error, _request, reply) => fail(reply, error as Error))
  const handler = calls.handler(dispatch, ({ reply }, error) => fail(reply, error))
  const config = { privilege: 'own' }
  const options = { bodyLimit: limits.jsonBodyBytes, config }
  app.all(HEALTH, { config: { isOpen: true } }, handler)
  app.all(KEYS, options, handler)
  app.all(`${KEYS}*`, options, handler)
  app.all(`${BASE}*`, { config }, handler)
  documentRoutes(app, frontend.executor.status().version)
}

function answerError(
  frontend: FrontendContext,
  reply: FastifyReply,
  error: Error & { statusCode?: number },
): void {
  if (error instanceof ProblemError) {
    const { http, resp } = errors[error.code]
    return answerError(frontend, reply, detail(http, resp))
  }
  if (error instanceof KvStoreError) {
    if (error.status === 503 || error.status === 429) reply.header('retry-after', 1)
    return send(reply, error.status, error.body)
  }
  const status = error.statusCode ?? 500
  if (status >= 500) logFailure(frontend, error)
  send(reply, status, { detail: status < 500 ? error.message : 'Internal server error' })
}

type Methods = Readonly<Record<string, (call: HttpCall) => Promise<void>>>

const RANGE_METHODS: Methods = { GET: getRange }
const BATCH_METHODS: Methods = { POST: putBatch }
const HEALTH_METHODS: Methods = { GET: getHealth }
const KEY_METHODS: Methods = { GET: getKey, PUT: putKey, DELETE: deleteKey }

async function dispatch(call: HttpCall): Promise<void> {
  const { request, reply } = call
  const path = pathOf(call)
  const methods = methodsAt(path)
  if (methods === null) {
    // Every URL ends with a slash. The redirect preserves the method and the body.
    if (methodsAt(`${path}/`) === null) throw notFound()
    const query = request.originalUrl.slice(path.length)
    const status = request.method === 'GET' || request.method === 'HEAD' ? 301 : 308
    return void reply.code(status).header('location', `${path}/${query}`).send()
  }
  const handle = methods[request.method === 'HEAD' ? 'GET' : request.method]
  if (handle !== undefined) return handle(call)
  reply.header('allow', [...Object.keys(methods), 'HEAD', 'OPTIONS'].join(', '))
  if (request.method !== 'OPTIONS') throw detail(405, `Method "${request.method}" not allowed.`)
  reply.code(204).send()
}

function methodsAt(path: string): Methods | null {
  if (path === RANGE) return RANGE_METHODS
  if (path === BATCH) return BATCH_METHODS
  if (path === HEALTH) return HEALTH_METHODS
  return path.startsWith(KEYS) && keyIn(path) !== null ? KEY_METHODS : null
}

async function getKey(call: HttpCall): Promise<void> {
  const key = keyOf(call)
  const command = commandOf([{ kind: 'get', key: Buffer.from(key), metadataOnly: false }])
  const { reply } = await readFreshest(call, (reading) => call.execute(command, reading))
  const decoded = decodeKvReply(reply)
  if (isKvFailure(decoded)) throw detail(errors[decoded.error].http, decoded.text)
  const item = decoded.results[0]?.item ?? null
  if (item === null) throw notFound()
  if (item.collection !== null) throw detail(409, `This key holds a ${item.collection.type}, not text.`)
  sendJsonChunks(call, entryJson(key, valueText(item), item))
}

async function putKey(call: HttpCall): Promise<void> {
  const key = keyOf(call)
  const problem = keyProblem(key)
  if (problem !== null) throw new KvStoreError(400, { key: [problem] })
  const value = await putValue(call)
  const [result] = (await write(call, 'to quorum', [putOf(key, value)])).results
  if (result === undefined || result.item === null) throw detail(500, 'Internal server error')
  send(call.reply, result.found ? 200 : 201, entryJson(key, value, result.item))
}

async function deleteKey(call: HttpCall): Promise<void> {
  const key = Buffer.from(keyOf(call))
  const { results } = await write(call, 'delete to quorum', [{ kind: 'delete', key, previous: false }])
  if (results[0]?.found !== true) throw notFound()
  call.reply.code(204).send()
}

/** The batch is one command, so it is atomic. */
async function putBatch(call: HttpCall): Promise<void> {
  const items = await batchItems(call)
  const operations = items.map(({ key, value }) => putOf(key, value))
  const { results } = await write(call, 'batch to quorum', operations)
  const entries = items.map(({ key, value }, at) => {
    const item = results[at]?.item ?? null
    if (item === null) throw detail(500, 'Internal server error')
    return entryJson(key, value, item)
  })
  send(call.reply, 200, entries)
}

async function getRange(call: HttpCall): Promise<void> {
  const query = rangeQuery(new URLSearchParams(call.request.originalUrl.slice(pathOf(call).length)))
  const room = await call.reservePage(pageSize(query))
  const range = { from: query.start, to: keyAfter(query.end) }
  const { snapshot, error } = await readFreshest(call, (reading) => call.snapshot(DATABASE, range, reading))
  if (snapshot === null) throw new ProblemError(error, '')
  try {
    sendJsonChunks(call, (await call.fit(room, () => rangePage(snapshot, query, room.size))).body)
  } finally {
    snapshot.release()
  }
}

async function getHealth({ frontend, request, reply }: HttpCall): Promise<void> {
  send(reply, 200, storeHealth(frontend.executor.status(), request.protocol))
}

/** `what` completes the sentence of the documented error. */
async function write(call: HttpCall, what: string, operations: readonly KvOperation[]): Promise<KvReply> {
  const { reply, error } = await call.execute(commandOf(operations))
  const decoded = decodeKvReply(reply)
  if (isKvFailure(decoded)) throw failureOf(call, what, error ?? decoded.error, decoded)
  return decoded
}

function failureOf({ frontend }: HttpCall, what: string, code: ErrorCode, { text }: KvFailure): KvStoreError {
  if (code !== 'NO_LEADER' && code !== 'NO_QUORUM') return detail(errors[code].http, text)
  const count = reachedNodes(frontend.executor.status())
  return detail(500, `Replication failed: Failed to replicate ${what} of nodes. Successful: ${count} nodes`)
}

function commandOf(then: readonly KvOperation[]): Command {
  return kvCommand(DATABASE, { compares: [], then, otherwise: [], idempotency: null })
}

function putOf(key: string, value: string): KvOperation {
  const bytes = { key: Buffer.from(key), value: Buffer.from(value) }
  return { kind: 'put', ...bytes, contentType: null, expiry: { kind: 'none' }, previous: false }
}

function pathOf({ request }: HttpCall): string {
  return request.originalUrl.split('?', 1)[0] as string
}

function keyOf(call: HttpCall): string {
  const key = keyIn(pathOf(call))
  if (key === null) throw notFound()
  return key
}

/** Extracts the key from '/kv-store/v1/kv/<key>/', or null. A key is percent-encoded text without a slash. */
function keyIn(path: string): string | null {
  if (!path.endsWith('/')) return null
  const bytes = decodePercent(path.slice(KEYS.length, -1), false)
  if (bytes === null || bytes.length === 0 || !isUtf8(bytes) || bytes.includes(0x2f)) return null
  return bytes.toString()
}

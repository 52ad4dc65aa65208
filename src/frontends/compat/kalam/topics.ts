/** POST /v1/api/topics/*: the routes that consume topics, in KalamDB's protocol. */

import type { FastifyInstance } from 'fastify'
import { effectOfError } from '../../../api/sql.ts'
import type {
  ConsumeRequest,
  LongPoll,
  MessageBatch,
  ResponseMemory,
  TopicCall,
  TopicDone,
} from '../../../api/topics.ts'
import { exactNumber, isJsonObject } from '../../../lib/exact-json.ts'
import { limits } from '../../../protocol/limits.ts'
import type { FrontendContext } from '../../context.ts'
import { type HttpCall, type HttpCalls, takeRawBodies } from '../../http/call.ts'
import type { CallReply } from '../../http/exchange.ts'
import { jsonBody } from '../../http/json-body.ts'
import { beginLongRequest } from '../../http/long-request.ts'
import { badRequest, ProblemError } from '../../http/problem.ts'
import { onResponseEnd } from '../../http/responses/response-end.ts'
import { sendBytes } from '../../http/responses/send-chunks.ts'
import {
  failureOfThrown,
  refusalFailure,
  SqlHttpError,
  type SqlHttpFailure,
  statementFailure,
} from '../../http/sql/failures.ts'
import { JsonFields, shown } from '../../http/v1/fields.ts'
import type { RequestRejection } from '../../security/auth-failures.ts'

const BODY_BYTES = 64 * 1024
/** KalamDB's limit for /latest-offsets. */
const SELECTORS_MAX = 128
const TARGET = ['topic_id', 'group_id']
const CONSUME = [
  ...TARGET,
  'partition_id',
  'start',
  'limit',
  'timeout_seconds',
  'consumer_id',
  'claim_seconds',
]
const OPERATIONS = { insert: 'Insert', update: 'Update', delete: 'Delete' } as const
/** The statuses and codes that these routes have in KalamDB, by SQLSTATE. */
const BY_STATE: Readonly<Record<string, readonly [status: number, code: string]>> = {
  '42501': [403, 'FORBIDDEN'],
  '42704': [404, 'NOT_FOUND'],
}

export function topicRoutes(app: FastifyInstance, frontend: FrontendContext, calls: HttpCalls): void {
  takeRawBodies(app)
  app.setErrorHandler((error, _request, reply) => fail(frontend, reply, error as Error))
  const polls = new Set<LongPoll>()
  frontend.closeHooks.push(() => {
    for (const poll of polls) poll.stop(false)
  })
  const config = { refuse, privilege: 'own' }
  const add = (name: string, handle: (call: HttpCall) => Promise<object>): void => {
    const handler = calls.handler(
      async (call) => {
        const body = Buffer.from(JSON.stringify(await handle(call)))
        // A batch has claimed its memory before it was encoded.
        if (name !== 'consume') call.count(body, false)
        sendBytes(frontend.responseBudget, call.reply.type('application/json'), body)
      },
      ({ reply }, error) => fail(frontend, reply, error),
    )
    app.post(`/v1/api/topics/${name}`, { bodyLimit: BODY_BYTES, config, handler })
  }
  add('consume', (call) => consume(call, polls))
  add('ack', acknowledge)
  add('release', release)
  add('latest-offsets', latestOffsets)
}

async function consume(call: HttpCall, polls: Set<LongPoll>): Promise<object> {
  const body = jsonBody(call) as Readonly<Record<string, unknown>>
  const fields = new JsonFields('the body', body, CONSUME)
  const request: ConsumeRequest = {
    group: fields.text('group_id') || null,
    partition: body.partition_id === 'any' ? 'any' : (fields.count('partition_id') ?? 0),
    start: startOf(body.start ?? 'Latest'),
    limit: fields.count('limit'),
    claimSeconds: fields.count('claim_seconds'),
    consumer: fields.count('consumer_id') ?? 0,
  }
  const seconds = exactNumber(body.timeout_seconds ?? 0) ?? -1
  if (seconds < 0) throw badRequest('timeout_seconds', shown(body.timeout_seconds), 'a number of seconds')
  const { frontend, reply } = call
  const answered = beginLongRequest(call)
  const batch = await ask<MessageBatch>(call, fields, true, (topic, done) => {
    const waitMs = frontend.isClosing ? 0 : Math.min(1_000 * seconds, limits.topicPollMs)
    const poll = frontend.executor.topics.consume({ ...topic, memory: memoryOf(call) }, request, waitMs, done)
    polls.add(poll)
    onResponseEnd(reply.raw, () => {
      polls.delete(poll)
      poll.stop(true)
    })
  }).finally(answered)
  const { topic, partition, partitions, nextOffset, hasMore, skipped } = batch
  const messages = batch.messages.map(({ offset, payload, key, timestampMs, user, op }) => ({
    topic_id: topic,
    partition_id: partition,
    offset,
    payload: payload.toString('base64'),
    key,
    timestamp_ms: timestampMs,
    user,
    op: OPERATIONS[op],
  }))
  return {
    messages,
    next_offset: nextOffset,
    has_more: hasMore,
    skipped,
    partition_id: partition,
    partitions,
  }
}

function memoryOf(call: HttpCall): ResponseMemory {
  let granted = 0
  return {
    claim: (bytes) => bytes <= granted || call.frontend.responseBudget.admit(call.reply.raw, heldFor(bytes)),
    wait: (bytes, done) => {
      granted = bytes
      call.reserve(heldFor(bytes)).then(
        () => done(true),
        () => done(false),
      )
    },
  }
}

/** A response holds its messages, and their text in base64. */
function heldFor(bytes: number): number {
  return bytes + Math.ceil((4 * bytes) / 3)
}

function startOf(start: unknown): ConsumeRequest['start'] {
  const word = typeof start === 'string' ? start.toLowerCase() : ''
  if (word === 'earliest' || word === 'latest') return word
  const fields = isJsonObject(start) ? new JsonFields('start', start, ['Offset', 'offset']) : null
  const offset = fields?.count('Offset') ?? fields?.count('offset') ?? null
  if (offset === null) throw badRequest('start', shown(start), '"Earliest", "Latest" or {"Offset": n}')
  return offset
}

async function acknowledge(call: HttpCall): Promise<object> {
  const fields = new JsonFields('the body', jsonBody(call), [
    ...TARGET,
    'partition_id',
    'upto_offset',
    'consumer_id',
  ])
  const position = {
    group: required('group_id', fields.text('group_id')),
    partition: fields.count('partition_id') ?? 0,
    offset: required('upto_offset', fields.count('upto_offset')),
    consumer: fields.count('consumer_id') ?? 0,
  }
  const committed = await ask<number>(call, fields, true, (topic, done) =>
    call.frontend.executor.topics.acknowledge(topic, position, done),
  )
  return { success: true, acknowledged_offset: position.offset, committed_offset: committed }
}

async function release(call: HttpCall): Promise<object> {
  const fields = new JsonFields('the body', jsonBody(call), [...TARGET, 'consumer_id'])
  const group = required('group_id', fields.text('group_id'))
  const consumer = required('consumer_id', fields.count('consumer_id') || null)
  await ask(call, fields, true, (topic, done) =>
    call.frontend.executor.topics.release(topic, group, consumer, done),
  )
  return { success: true }
}

async function latestOffsets(call: HttpCall): Promise<object> {
  const selectors = new JsonFields('the body', jsonBody(call), ['partitions']).list(
    'partitions',
    SELECTORS_MAX,
  )
  const offsets = new Map<string, { readonly topic_id: string; readonly partition_id: number }>()
  for (const [index, selector] of selectors.entries()) {
    const fields = new JsonFields(`partitions[${index}]`, selector, ['topic_id', 'partition_id'])
    const id = { topic_id: fields.text('topic_id') ?? '', partition_id: fields.count('partition_id') ?? 0 }
    const next = await ask<number>(call, fields, false, (topic, done) =>
      call.frontend.executor.topics.endOffset(topic, id.partition_id, done),
    )
    const found = { ...id, next_offset: next, last_offset: next === 0 ? null : next - 1 }
    offsets.set(JSON.stringify(id), found)
  }
  const sorted = [...offsets.values()].sort((a, b) =>
    a.topic_id === b.topic_id ? a.partition_id - b.partition_id : a.topic_id < b.topic_id ? -1 : 1,
  )
  return { offsets: sorted }
}

function required<T>(name: string, value: T | null): T {
  if (value === null) throw new ProblemError('BAD_REQUEST', `the body must contain ${name}`)
  return value
}

/** Starts a request for the topic that `fields` name, once the node admits it. */
async function ask<T>(
  call: HttpCall,
  fields: JsonFields,
  isWrite: boolean,
  start: (topic: TopicCall, done: TopicDone<T>) => void,
): Promise<T> {
  const topic = required('topic_id', fields.text('topic_id'))
  await call.admit(isWrite)
  return new Promise((resolve, reject) => {
    start({ topic, options: () => call.options({ consistency: 'linearizable' }) }, (result) => {
      if (result.error === null) return resolve(result.value)
      reject(new SqlHttpError(statementFailure(result.error, -1, '', effectOfError(result.error))))
    })
  })
}

function fail(frontend: FrontendContext, reply: CallReply, error: Error): void {
  send(reply, failureOfThrown(frontend, error))
}

function refuse(reply: CallReply, refusal: RequestRejection): void {
  send(reply, refusalFailure(refusal))
}

/** KalamDB's clients read `error` and `code`. `detail` and `effect` are as in the problems of the native API. */
function send(reply: CallReply, { status, isRetryable, error }: SqlHttpFailure): void {
  if (reply.sent) return
  const { message, hint, sqlstate, effect } = error
  const [ownStatus, code] =
    sqlstate === undefined ? [status, error.code] : (BY_STATE[sqlstate] ?? [400, 'INVALID_INPUT'])
  if (isRetryable) reply.header('retry-after', 1)
  reply.code(ownStatus).type('application/json')
  reply.send(JSON.stringify({ error: message, code, detail: message, hint, effect }))
}

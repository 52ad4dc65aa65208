/** Parser of /v1/ws client messages: KalamDB's protocol, plus watches. Unknown members are ignored. */

import type { IncomingHttpHeaders } from 'node:http'
import type { LiveRequest } from '../../api/live.ts'
import { type Json, readJson } from '../../lib/exact-json.ts'
import { REFUSE_MILLISECONDS } from '../../protocol/milliseconds.ts'
import type { DialectChoice } from '../../sql/environment.ts'
import { liveParameters } from '../http/live/parameters.ts'
import { ProblemError } from '../http/problem.ts'
import { dialectChoiceOf } from '../http/sql/dialect.ts'

/** The default number of rows in a batch. */
const BATCH_ROWS = 1_000
const BATCH_ROWS_MAX = 10_000
const DIGITS = /^\d{1,16}$/
/** The prefix of a token that is offered as a subprotocol. */
const TOKEN_PROTOCOL = 'kalamdb.jwt.'

export type SocketRequest =
  /** `authorization` as the header has it. */
  | { readonly kind: 'authenticate'; readonly authorization: string }
  | { readonly kind: 'subscribe'; readonly subscription: SubscribeRequest }
  /** `query` as that of GET /v1/watch. */
  | { readonly kind: 'watch'; readonly id: string; readonly query: string }
  | { readonly kind: 'unsubscribe'; readonly id: string }
  /** Batches are sent unrequested and every message counts as a heartbeat, so some requests need no action. */
  | { readonly kind: 'nothing' }

export interface SubscribeRequest extends DialectChoice {
  readonly id: string
  readonly sql: string
  readonly namespace: string
  readonly parameters: LiveRequest['parameters']
  readonly from: number | null
  readonly lastRows: number | null
  readonly batchRows: number
  readonly restarts: boolean
}

/** A malformed message, which closes the connection. */
export class UnreadableMessage extends Error {}

/** One subscription is rejected, with a KalamDB error code. */
export class RefusedSubscription extends Error {
  readonly id: string
  readonly code: string

  constructor(id: string, code: string, message: string) {
    super(message)
    this.id = id
    this.code = code
  }
}

type Members = Readonly<Record<string, unknown>>

/** Throws one of the two above. */
export function readRequest(text: string): SocketRequest {
  const message = objectOf(parsed(text), 'a message')
  switch (message.type) {
    case 'authenticate':
      return { kind: 'authenticate', authorization: authorizationOf(message) }
    case 'subscribe':
      return {
        kind: 'subscribe',
        subscription: subscriptionOf(objectOf(message.subscription, 'subscription'), text),
      }
    case 'watch':
      return {
        kind: 'watch',
        id: idOf(textOf(message.subscription_id, 'subscription_id')),
        query: textOf(message.query, 'query'),
      }
    case 'unsubscribe':
      return { kind: 'unsubscribe', id: textOf(message.subscription_id, 'subscription_id') }
    case 'next_batch':
    case 'ping':
      return { kind: 'nothing' }
  }
  throw new UnreadableMessage('unknown message type')
}

/**
 * The credentials of an upgrade as an Authorization value. Browsers cannot set headers, but can offer a subprotocol.
 */
export function upgradeAuthorization(headers: IncomingHttpHeaders): string | undefined {
  const offered = headers['sec-websocket-protocol']?.split(',').map((protocol) => protocol.trim())
  const token = offered?.find((protocol) => protocol.startsWith(TOKEN_PROTOCOL))
  return headers.authorization ?? (token && `Bearer ${token.slice(TOKEN_PROTOCOL.length)}`)
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new UnreadableMessage('not valid JSON')
  }
}

function authorizationOf({ method, token, username, user, password }: Members): string {
  if (method === 'jwt') return `Bearer ${textOf(token, 'token')}`
  if (method !== 'basic') throw new UnreadableMessage("method must be 'jwt' or 'basic'")
  const pair = `${textOf(username ?? user, 'username')}:${textOf(password, 'password')}`
  return `Basic ${Buffer.from(pair).toString('base64')}`
}

function idOf(id: string): string {
  if (id.trim() !== '') return id
  throw new RefusedSubscription('subscribe', 'INVALID_SUBSCRIPTION_ID', 'Subscription ID cannot be empty')
}

/** The message is read once more, so that numbers keep their digits. */
function parametersIn(id: string, message: string, refusesMilliseconds: boolean): LiveRequest['parameters'] {
  try {
    const { subscription } = readJson(message) as unknown as { subscription: { params: Json } }
    const parameters = liveParameters(subscription.params, refusesMilliseconds)
    if (parameters !== null) return parameters
  } catch {
    // Nested too deep.
  }
  throw new RefusedSubscription(id, 'INVALID_SQL', 'params must be an array')
}

function dialectIn(id: string, members: Members): DialectChoice {
  try {
    return dialectChoiceOf((name) =>
      members[name] == null ? null : textOf(members[name], `subscription.${name}`),
    )
  } catch (error) {
    throw error instanceof ProblemError ? new RefusedSubscription(id, 'INVALID_SQL', error.message) : error
  }
}

function subscriptionOf(members: Members, message: string): SubscribeRequest {
  const { id: given, sql, namespace_id, params, options } = members
  const id = idOf(textOf(given, 'subscription.id'))
  const said = options === undefined || options === null ? {} : objectOf(options, 'options')
  const number = (name: string, least: number): number | null => {
    const value = said[name]
    if (value === undefined || value === null) return null
    const count = typeof value === 'string' && DIGITS.test(value) ? Number(value) : value
    if (Number.isSafeInteger(count) && (count as number) >= least) return count as number
    throw new RefusedSubscription(id, 'INVALID_SQL', `${name} must be an integer of at least ${least}`)
  }
  return {
    id,
    sql: textOf(sql, 'subscription.sql'),
    namespace: textOf(namespace_id ?? '', 'subscription.namespace_id'),
    ...dialectIn(id, members),
    parameters:
      params === undefined || params === null
        ? undefined
        : parametersIn(id, message, said[REFUSE_MILLISECONDS] === true),
    from: number('from', 0) ?? number('from_seq_id', 0),
    lastRows: number('last_rows', 0),
    batchRows: Math.min(number('batch_size', 1) ?? BATCH_ROWS, BATCH_ROWS_MAX),
    restarts: said.restart === true,
  }
}

function objectOf(value: unknown, what: string): Members {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Members
  throw new UnreadableMessage(`${what} must be an object`)
}

function textOf(value: unknown, what: string): string {
  if (typeof value === 'string') return value
  throw new UnreadableMessage(`${what} must be a string`)
}

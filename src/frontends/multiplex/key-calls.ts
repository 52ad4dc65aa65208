/**
 * The short calls `get` and `set` (protocol/multiplex.ts). Each submits the KV command that POST /v1/txn would submit
 * for its operation, so a write can be retried in either form. They exist because that route's JSON and promises cost
 * three times as much as the command.
 */
import { isUtf8 } from 'node:buffer'
import type { Socket } from 'node:net'
import type { Consistency, ExecuteResult, Principal, Session } from '../../api/execute.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { DATABASE_COUNT } from '../../protocol/commands.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import { checkKvOperation, type KvIdempotency, type KvOperation } from '../../protocol/kv.ts'
import { decodeKvReply, isKvFailure, type KvItem } from '../../protocol/kv-reply.ts'
import { OTHER_FORM_STATUS } from '../../protocol/multiplex.ts'
import { BUSY, type HttpCalls } from '../http/call.ts'
import { problemOf } from '../http/problem.ts'
import { COUNTED_BYTES } from '../http/responses/response-budget.ts'
import { slotOf } from '../http/v1/request.ts'
import { contentJson } from '../http/v1/values.ts'

const GET = /^(\d\d?) (linearizable|leader|stale) /
const SET = /^(\d\d?) ([!-~]+) (\d{1,15}) ([^\t]+)\t([^\t]*)\t/
const NONE: readonly never[] = []
const NO_EXPIRY = { kind: 'none' } as const

export interface KeyCaller {
  readonly socket: Socket
  readonly peer: string
  readonly principal: Principal
  readonly session: Session
  /** Called once. */
  answer(status: number, body: string): void
}

interface KeyCall {
  readonly database: number
  readonly consistency: Consistency
  readonly operation: KvOperation
  readonly idempotency: KvIdempotency | null
}

/** `fields` is the rest of the line. The route explains what is wrong with a call, so an invalid one is sent there. */
export function runKeyCall(calls: HttpCalls, caller: KeyCaller, name: string, fields: string): void {
  const call = name === 'get' ? getOf(fields) : setOf(fields, caller.principal)
  if (call === null || call.database >= DATABASE_COUNT || checkKvOperation(call.operation) !== null)
    return caller.answer(OTHER_FORM_STATUS, '')
  const { database, consistency, operation, idempotency } = call
  const command = kvCommand(database, { compares: NONE, then: [operation], otherwise: NONE, idempotency })
  calls.queue.enter(caller.socket, (isAdmitted) => {
    if (!isAdmitted) return refuseKeyCall(caller, 'OVERLOADED', BUSY)
    const { gate, loopClock } = calls.frontend
    const options = gate.executeOptions(caller.session, caller.principal, loopClock.nowMs(), consistency)
    calls.queue.execute(command, options, caller.peer, (result) => answer(caller, operation, result))
  })
}

export function refuseKeyCall(caller: KeyCaller, code: ErrorCode, detail: string): void {
  caller.answer(errors[code].http, JSON.stringify(problemOf(code, detail)))
}

function getOf(fields: string): KeyCall | null {
  const found = GET.exec(fields)
  if (found === null) return null
  const operation = {
    kind: 'get',
    key: Buffer.from(fields.slice(found[0].length)),
    metadataOnly: false,
  } as const
  return { database: Number(found[1]), consistency: found[2] as Consistency, operation, idempotency: null }
}

function setOf(fields: string, principal: Principal): KeyCall | null {
  const [head, database, slot = '', ttlMs, contentType = '', key = ''] = SET.exec(fields) ?? NONE
  const idempotency = slotOf(principal, slot)
  if (head === undefined || idempotency === null) return null
  const operation: KvOperation = {
    kind: 'put',
    key: Buffer.from(key),
    value: Buffer.from(fields.slice(head.length)),
    contentType,
    expiry: ttlMs === '0' ? NO_EXPIRY : { kind: 'ttl', ms: Number(ttlMs) },
    previous: false,
  }
  return { database: Number(database), consistency: 'linearizable', operation, idempotency }
}

function answer(caller: KeyCaller, { kind }: KvOperation, { reply }: ExecuteResult): void {
  // A large value needs the response budget, and the route sends it in parts.
  if (reply.length >= COUNTED_BYTES) return caller.answer(OTHER_FORM_STATUS, '')
  const decoded = decodeKvReply(reply)
  if (isKvFailure(decoded)) return refuseKeyCall(caller, decoded.error, decoded.text)
  caller.answer(200, kind === 'get' ? itemText(decoded.results[0]?.item ?? null) : `${decoded.revision}`)
}

/** Most values have the type of the one before. */
let lastType: { readonly type: string | null; readonly json: string } = { type: null, json: 'null' }

function itemText(item: KvItem | null): string {
  if (item?.value == null || !isUtf8(item.value)) return JSON.stringify(item && contentJson(item))
  const type = item.contentType
  if (type !== lastType.type) lastType = { type, json: JSON.stringify(type) }
  return `{"value":${JSON.stringify(item.value.toString())},"type":${lastType.json}}`
}

/**
 * The short calls `get` and `set` (protocol/multiplex.ts). They exist because the JSON and promises of POST /v1/txn
 * cost three times as much as the command. `set` submits the KV command like that route, so it can be retried in either
 * form.
 */
import { isUtf8 } from 'node:buffer'
import type { Socket } from 'node:net'
import type { Consistency, Principal, Session } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { type Command, DATABASE_COUNT } from '../../protocol/commands.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import { checkKvOperation, type KvOperation } from '../../protocol/kv.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { OTHER_FORM_STATUS } from '../../protocol/multiplex.ts'
import { isErrorReply, NULL_REPLY } from '../../protocol/reply.ts'
import { BUSY, type HttpCalls } from '../http/call.ts'
import { logFailure, problemOf } from '../http/problem.ts'
import { slotOf } from '../http/v1/request.ts'

const GET = /^(\d\d?) (linearizable|leader|stale) /
const SET = /^(\d\d?) ([!-~]+) (\d{1,15}) ([^\t]+)\t([^\t]*)\t/
const BULK = 0x24
const LINE_FEED = 0x0a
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

/** `fields` is the rest of the line. The route explains what is wrong with a call, so an invalid one is sent there. */
export function runKeyCall(calls: HttpCalls, caller: KeyCaller, name: string, fields: string): void {
  const isGet = name === 'get'
  const found = (isGet ? GET : SET).exec(fields)
  const command = found && (isGet ? getOf(found, fields) : setOf(found, fields, caller.principal))
  if (found === null || command === null || command.database >= DATABASE_COUNT)
    return caller.answer(OTHER_FORM_STATUS, '')
  calls.queue.enter(caller.socket, (isAdmitted) => {
    // A canceled write must not be applied much later.
    if (!isAdmitted || caller.session.closed) return refuseKeyCall(caller, 'OVERLOADED', BUSY)
    const { gate, loopClock } = calls.frontend
    const consistency = isGet ? (found[2] as Consistency) : 'linearizable'
    const options = gate.executeOptions(caller.session, caller.principal, loopClock.nowMs(), consistency)
    calls.queue.execute(command, options, caller.peer, ({ reply }) => {
      try {
        if (isGet && !isErrorReply(reply)) answerGet(caller, reply)
        else answerKv(caller, reply)
      } catch (error) {
        // As in a route, a bug fails only its own call.
        logFailure(calls.frontend, error as Error)
        refuseKeyCall(caller, 'INTERNAL', '')
      }
    })
  })
}

export function refuseKeyCall(caller: KeyCaller, code: ErrorCode, detail: string): void {
  caller.answer(errors[code].http, JSON.stringify(problemOf(code, detail)))
}

function getOf(found: RegExpExecArray, fields: string): Command | null {
  const key = Buffer.from(fields.slice(found[0].length))
  if (key.length > limits.keyBytes) return null
  return { spec: internalCommands.kvGet, database: Number(found[1]), args: [key] }
}

function setOf(found: RegExpExecArray, fields: string, principal: Principal): Command | null {
  const [head, database, slot = '', ttlMs, contentType = '', key = ''] = found
  const idempotency = slotOf(principal, slot)
  const operation: KvOperation = {
    kind: 'put',
    key: Buffer.from(key),
    value: Buffer.from(fields.slice(head.length)),
    contentType,
    expiry: ttlMs === '0' ? NO_EXPIRY : { kind: 'ttl', ms: Number(ttlMs) },
    previous: false,
    omitsItem: true,
  }
  if (idempotency === null || checkKvOperation(operation) !== null) return null
  return kvCommand(Number(database), { compares: NONE, then: [operation], otherwise: NONE, idempotency })
}

function answerKv(caller: KeyCaller, reply: Buffer): void {
  const decoded = decodeKvReply(reply)
  if (isKvFailure(decoded)) refuseKeyCall(caller, decoded.error, decoded.text)
  else caller.answer(200, `${decoded.revision}`)
}

/** Most values have the type of the one before. */
let lastType = { bytes: Buffer.alloc(0), json: 'null' }

/** `reply` is that of engine/kv/get.ts. */
function answerGet(caller: KeyCaller, reply: Buffer): void {
  if (reply[0] !== BULK) return caller.answer(OTHER_FORM_STATUS, '')
  if (reply.length === NULL_REPLY.length) return caller.answer(200, 'null')
  let typeAt = 1
  while (reply[typeAt - 1] !== LINE_FEED) typeAt++
  const valueAt = typeAt + 1 + (reply[typeAt] as number)
  const end = reply.length - 2
  if (lastType.bytes.compare(reply, typeAt + 1, valueAt) !== 0) {
    const bytes = Buffer.from(reply.subarray(typeAt + 1, valueAt))
    lastType = { bytes, json: JSON.stringify(bytes.toString() || null) }
  }
  const text = reply.toString('utf8', valueAt, end)
  const isText = !text.includes('\ufffd') || isUtf8(reply.subarray(valueAt, end))
  const value = isText
    ? `"value":${JSON.stringify(text)}`
    : `"value_base64":"${reply.toString('base64', valueAt, end)}"`
  caller.answer(200, `{${value},"type":${lastType.json}}`)
}

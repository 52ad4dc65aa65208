/** Tests of R20: request bodies that wait for memory, under a manual clock. */
import assert from 'node:assert/strict'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { beforeEach, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'
import { ByteBudget } from '../gate/byte-budget.ts'
import { BodyBudget } from './body-budget.ts'

const WAIT_MS = 30_000
const LARGE = limits.valueBytes
const ROOM = limits.httpBodiesBytes / LARGE

let clock: ManualClock
let bytes: ByteBudget
let budget: BodyBudget
let log: string[]
beforeEach(() => {
  clock = new ManualClock()
  bytes = new ByteBudget()
  budget = new BodyBudget(clock, WAIT_MS, bytes)
  log = []
})

const held = (): number | undefined => bytes.shares.get('bodies')?.bytes

interface Sender {
  readonly request: IncomingMessage
  /** Its answer is sent. */
  end(): void
}

function send(name: string, headers: Record<string, string>): Sender {
  const request = new IncomingMessage(new Socket())
  Object.assign(request.headers, headers)
  const response = new ServerResponse(request)
  budget.admit(request, response, (isAdmitted) => log.push(`${name} ${isAdmitted ? 'in' : 'out'}`))
  return { request, end: () => void response.emit('close') }
}

const large = (name: string): Sender => send(name, { 'content-length': String(LARGE) })
const fill = (): Sender[] => Array.from({ length: ROOM }, () => large('first'))

test('come in by their order when others are answered; small ones need not wait', () => {
  const first = fill()
  assert.equal(held(), limits.httpBodiesBytes)
  log = []
  large('a')
  send('b', { 'content-length': '100000' })
  send('small', { 'content-length': '1000' })
  send('empty', {})
  assert.deepEqual(log, ['small in', 'empty in'])
  first[0]?.end()
  assert.deepEqual(log, ['small in', 'empty in'])
  first[1]?.end()
  assert.deepEqual(log.slice(2), ['a in', 'b in'])
})

test('are refused after a time, and forgotten when their client is gone', () => {
  const first = fill()
  log = []
  const gone = large('gone')
  clock.pass(WAIT_MS - 1)
  large('late')
  gone.request.socket.destroy()
  first[0]?.end()
  assert.deepEqual(log, ['gone out', 'late in'])
  large('last')
  clock.pass(WAIT_MS)
  assert.deepEqual(log.slice(2), ['last out'])
})

test('that came in chunks count for what they are', () => {
  const chunked = send('chunked', { 'transfer-encoding': 'chunked' })
  assert.equal(held(), limits.jsonBodyBytes)
  budget.arrived(chunked.request, 10)
  assert.equal(held(), 10)
  chunked.end()
  assert.equal(held(), 0)
})

test('of senders that say nothing make room when others wait', () => {
  const first = fill()
  const isCut = (): boolean => first[0]?.request.socket.destroyed === true
  clock.pass(60_000)
  assert.equal(isCut(), false)
  large('next')
  for (let look = 0; look < 9; look++) clock.pass(500)
  assert.equal(isCut(), false)
  for (const { request } of first.slice(1)) request.complete = true
  clock.pass(500)
  assert.deepEqual([isCut(), first[1]?.request.socket.destroyed], [true, false])
})

/** Tests of the HTTP link against a mock server: which requests are retried, and the error when it gives up. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, beforeEach, test } from 'node:test'
import { RetryPolicy } from '../retry-policy.ts'
import { httpLink } from './http-link.ts'

const FULL =
  '{"status":"error","results":[],"error":{"code":"DISK_FULL","message":"OOM the disks are full","effect":"none"}}'

/** Idempotency keys of the requests. */
let keys: unknown[]
/** The number of requests to refuse. */
let refused: number
let url: string
const server = createServer((request, response) => {
  keys.push(request.headers['idempotency-key'])
  request.resume()
  const isFull = keys.length <= refused
  response.statusCode = isFull ? 507 : 200
  response.end(isFull ? FULL : '{"asked":"again"}')
})

beforeEach(async () => {
  keys = []
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterEach(() => server.close())

test('disks that are nearly full are waited for, and the same is asked again', async () => {
  refused = 1
  const link = httpLink({ url: [url] })
  const { status, text, isRepeated } = await link.post('/v1/api/sql', { sql: 'SELECT 1' }, 'once', 'key')
  link.close()
  assert.deepEqual([status, JSON.parse(text), isRepeated], [200, { asked: 'again' }, false])
  assert.deepEqual(keys, ['key', 'key'])
})

test('who waits in vain is told why, in words', async () => {
  refused = Number.POSITIVE_INFINITY
  let nowMs = 0
  const link = httpLink(
    { url: [url] },
    new RetryPolicy({ isResumable: true, nowMs: () => (nowMs += 121_000) }),
  )
  await assert.rejects(
    link.post('/v1/api/sql', {}, 'harmless'),
    /not accepted a request for 120 s: 127\.0\.0\.1:\d+: OOM the disks are full$/,
  )
  link.close()
})

/** Tests of R19 and R20: password checks, including during a rotation, and the rate limit on failures. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { AuthLimiter } from './auth-limiter.ts'
import { Credentials } from './credentials.ts'
import { AuthTokens } from './tokens.ts'

const standing: Clock = {
  monotonicMs: () => 0,
  wallMs: () => 0,
  uptimeMs: () => 0,
  setTimer: () => ({ cancel() {} }),
  defer() {},
}

function wrongAt(limiter: AuthLimiter, address: string, nowMs: number): number {
  let count = 0
  while (limiter.allows(address, nowMs)) {
    limiter.failed(address, nowMs)
    count++
  }
  return count
}

test('R20: an address may be wrong twenty times at once, then five times a second', () => {
  const limiter = new AuthLimiter()
  assert.equal(wrongAt(limiter, '10.0.0.1', 0), 20)
  assert.equal(wrongAt(limiter, '10.0.0.1', 100), 0)
  assert.equal(wrongAt(limiter, '10.0.0.1', 1_000), 5)
  assert.equal(wrongAt(limiter, '10.0.0.1', 3_600_000), 20)
})

test('R20: other addresses are not concerned; an IPv6 network is one address, a mapped IPv4 address is itself', () => {
  const limiter = new AuthLimiter()
  wrongAt(limiter, '10.0.0.1', 0)
  assert.equal(limiter.allows('10.0.0.2', 0), true)
  assert.equal(limiter.allows('::ffff:10.0.0.1', 0), false)
  wrongAt(limiter, '2001:db8::1', 0)
  assert.equal(limiter.allows('2001:db8:0:0:ffff::2', 0), false)
  assert.equal(limiter.allows('2001:db8:0:1::1', 0), true)
  assert.equal(limiter.allows('fe80::1%eth0', 0), true)
})

test('R20: the addresses that are remembered are bounded, the quiet ones go first', () => {
  const limiter = new AuthLimiter()
  for (let i = 0; i < limits.authAddresses; i++)
    limiter.failed(`10.${i >> 16}.${(i >> 8) & 255}.${i & 255}`, i)
  wrongAt(limiter, '10.0.0.0', limits.authAddresses)
  limiter.failed('192.0.2.1', limits.authAddresses)
  assert.equal(limiter.size, limits.authAddresses)
  assert.equal(limiter.allows('10.0.0.0', limits.authAddresses), false, 'it was busy lately')
})

test('R19: during a rotation both passwords are right, before and after it one', () => {
  const credentials = new Credentials(standing, 'old', '')
  const check = (password: string): string => credentials.check('10.0.0.1', Buffer.from(password))
  assert.deepEqual([check('old'), check('new')], ['right', 'wrong'])
  credentials.change('new', 'old')
  assert.deepEqual([check('old'), check('new')], ['right', 'right'])
  credentials.change('new', '')
  assert.deepEqual([check('old'), check('new')], ['wrong', 'right'])
  credentials.change('', 'old')
  assert.equal(credentials.hasPassword, false)
})

test('R19: a byte order mark that a client has read with the password is no part of it', () => {
  const credentials = new Credentials(standing, 'p', '')
  assert.equal(credentials.check('a', Buffer.from('\uFEFFp')), 'right')
  assert.equal(credentials.check('a', Buffer.from('\uFEFF')), 'wrong')
  credentials.change('\uFEFFp', '')
  assert.equal(credentials.check('a', Buffer.from('p')), 'right')
})

test('R19: no password of an address is looked at after too many wrong ones', () => {
  const credentials = new Credentials(standing, 'p', '')
  for (let i = 0; i < 20; i++) credentials.check('a', Buffer.from(`${i}`))
  assert.equal(credentials.check('a', Buffer.from('p')), 'later')
  assert.equal(credentials.check('b', Buffer.from('p')), 'right')
})

test('R19: a node that was asked before it knew its cluster takes the tokens of the others afterwards', () => {
  const tokensOf = (clusterId: () => string): AuthTokens =>
    new AuthTokens(standing, new Credentials(standing, 'secret', ''), clusterId)
  const { text } = tokensOf(() => 'c1').issue('access')
  let clusterId = ''
  const joining = tokensOf(() => clusterId)
  assert.equal(joining.read(text, 'access'), 'INVALID_SIGNATURE')
  clusterId = 'c1'
  assert.equal(typeof joining.read(text, 'access'), 'object')
})

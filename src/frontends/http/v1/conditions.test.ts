/** Tests of date preconditions (RFC 9110, 13.1.3 and 13.1.4): one-second resolution must not hide a change. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { KvItem } from '../../../protocol/kv-reply.ts'
import { parseHttpDate } from '../http-date.ts'
import { evaluateRead, lastModified, readConditionsOf } from './conditions.ts'

const NOW = Date.UTC(2026, 11, 23, 12, 0, 0)

function item(updatedAt: number, version: number): KvItem {
  return {
    value: null,
    contentType: null,
    collection: null,
    createRevision: 7,
    modRevision: 7,
    version,
    createdAt: updatedAt,
    updatedAt,
    expiresAt: 0,
  }
}

const evaluate = (headers: Record<string, string>, of: KvItem): string =>
  evaluateRead(readConditionsOf(headers, NOW), of)
const dateOf = (ms: number): string => new Date(ms).toUTCString()

describe('If-Modified-Since', () => {
  test('whoever has the date of a value gets the next one, however soon that came', () => {
    for (const [first, second] of [
      [200, 700],
      [200, 1_700],
      [999, 1_000],
    ] as const) {
      const old = item(NOW + first, 1)
      const changed = item(NOW + second, 2)
      for (let readAt = NOW + first; readAt < NOW + second; readAt += 100) {
        const headers = { 'if-modified-since': lastModified(old, readAt) }
        assert.equal(evaluate(headers, old), 'not modified')
        assert.equal(evaluate(headers, changed), 'send', `${first} ${second}`)
        assert.equal(evaluate({ 'if-modified-since': dateOf(readAt) }, changed), 'send')
      }
      // The date is final once no other write of that second can be in flight.
      assert.equal(
        evaluate({ 'if-modified-since': lastModified(changed, NOW + second + 6_000) }, changed),
        'not modified',
      )
    }
  })

  test('a write that was on its way when the value before it was read is no exception', () => {
    const old = item(NOW + 200, 2)
    const changed = item(NOW + 900, 3)
    for (const readAt of [NOW + 1_000, NOW + 4_900, null]) {
      assert.equal(
        evaluate({ 'if-modified-since': lastModified(old, readAt) }, changed),
        'send',
        String(readAt),
      )
    }
  })

  test('Last-Modified is never later than now', () => {
    for (const version of [1, 2]) {
      for (const now of [NOW + 500, NOW + 999, NOW + 5_000]) {
        assert.ok(Date.parse(lastModified(item(NOW + 500, version), now)) <= now)
      }
    }
  })

  test('counts only without If-None-Match, and only when it is a date', () => {
    const since = { 'if-modified-since': dateOf(NOW) }
    const old = item(NOW - 60_000, 3)
    assert.equal(evaluate(since, old), 'not modified')
    assert.equal(evaluate({ ...since, 'if-none-match': '"1"' }, old), 'send')
    assert.equal(evaluate({ 'if-modified-since': 'yesterday' }, old), 'send')
    assert.equal(evaluate({ 'if-modified-since': dateOf(NOW - 120_000) }, old), 'send')
  })
})

test('If-Unmodified-Since counts only without If-Match, and before what comes later (RFC 9110, 13.2.2)', () => {
  const since = { 'if-unmodified-since': dateOf(NOW) }
  assert.equal(evaluate(since, item(NOW - 60_000, 3)), 'send')
  assert.equal(evaluate(since, item(NOW + 100, 3)), 'failed')
  assert.equal(evaluate({ ...since, 'if-match': '"7"' }, item(NOW + 100, 3)), 'send')
  assert.equal(evaluate({ ...since, 'if-none-match': '"7"' }, item(NOW + 100, 3)), 'failed')
  assert.equal(evaluate({ 'if-match': '"8"', 'if-none-match': '"7"' }, item(NOW, 3)), 'failed')
})

test('dates have three forms, and nothing else is one', () => {
  const expected = Date.UTC(1994, 10, 6, 8, 49, 37)
  for (const text of [
    'Sun, 06 Nov 1994 08:49:37 GMT',
    'Sunday, 06-Nov-94 08:49:37 GMT',
    'Sun Nov  6 08:49:37 1994',
  ]) {
    assert.equal(parseHttpDate(text, NOW), expected, text)
  }
  assert.equal(parseHttpDate('Friday, 06-Nov-76 08:49:37 GMT', NOW), Date.UTC(2076, 10, 6, 8, 49, 37))
  assert.equal(parseHttpDate('Saturday, 06-Nov-77 08:49:37 GMT', NOW), Date.UTC(1977, 10, 6, 8, 49, 37))
  for (const text of [
    '',
    '0',
    '1994-11-06T08:49:37Z',
    'Sun, 31 Feb 2026 08:49:37 GMT',
    'Sun, 06 ovD 1994 08:49:37 GMT',
    'Sun, 06 Nov 1994 24:00:00 GMT',
    'Sun, 06 Nov 1994 08:49:37 CET',
  ]) {
    assert.equal(parseHttpDate(text, NOW), null, text)
  }
})

/** Tests of timestamp parsing for --until. They use Kolkata time, whose half-hour offset differs from common zones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseTimestampFlag } from './timestamp.ts'

process.env.TZ = 'Asia/Kolkata'

const NOW = Date.parse('2026-12-24T10:00:00+05:30')

const timestamps: readonly (readonly [text: string, timestamp: string])[] = [
  ['2026-12-24T14:03:00Z', '2026-12-24T14:03:00Z'],
  ['20261224T011100Z', '2026-12-24T01:11:00Z'],
  ['2026-12-24T14:03:00.123+01:00', '2026-12-24T13:03:00.123Z'],
  ['2026-12-24 14:03:07 -0330', '2026-12-24T17:33:07Z'],
  ['2026-12-23 14:03', '2026-12-23T14:03:00+05:30'],
  ['  2026-12-23   4:03:09 ', '2026-12-23T04:03:09+05:30'],
  ['23.12.2026 14:03 UTC', '2026-12-23T14:03:00Z'],
  ['9:59', '2026-12-24T09:59:00+05:30'],
  ['10:01', '2026-12-23T10:01:00+05:30'],
  ['04:29Z', '2026-12-24T04:29:00Z'],
  ['04:31Z', '2026-12-23T04:31:00Z'],
  ['20 minutes ago', '2026-12-24T09:40:00+05:30'],
  ['90s ago', '2026-12-24T09:58:30+05:30'],
  ['2 days ago', '2026-12-22T10:00:00+05:30'],
]

for (const [text, timestamp] of timestamps)
  test(`'${text}' is ${timestamp}`, () => assert.equal(parseTimestampFlag(text, NOW), Date.parse(timestamp)))

test('what is no moment is none', () => {
  const texts = [
    '',
    'now',
    '2026-12-24',
    '2026-02-30 10:00',
    '2026-13-01 10:00',
    '24:00',
    '10:60',
    '12/24/2026 10:00',
  ]
  for (const text of [...texts, '2026-12-24T10:00:00+1', '5 years ago', '1e3 s ago'])
    assert.ok(Number.isNaN(parseTimestampFlag(text, NOW)), text)
})

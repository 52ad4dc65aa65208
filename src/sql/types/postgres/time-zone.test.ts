/** Tests of time zone names and offsets. The expected values are PostgreSQL's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { canonicalTimeZone, frozenZoneNamed, sessionZone, zoneNamed } from './time-zone.ts'

test('P4: the setting TimeZone has the name and the sign that PostgreSQL gives it', () => {
  for (const [setting, name, hoursEast] of [
    ['utc', 'UTC', 0],
    ['etc/utc', 'Etc/UTC', 0],
    ['europe/berlin', 'Europe/Berlin', 1],
    ['us/eastern', 'US/Eastern', -5],
    ['Asia/Kolkata', 'Asia/Kolkata', 5.5],
    ['est5edt', 'EST5EDT', -5],
    ['Etc/GMT-3', 'Etc/GMT-3', 3],
    ['gmt+2', 'GMT+2', -2],
    ['+02:00', '+02:00', -2],
    ['2', '<+02>-02', 2],
    ['-2.5', '<-02:30>+02:30', -2.5],
  ] as const) {
    assert.equal(canonicalTimeZone(setting), name)
    assert.equal(sessionZone(name).offsetAt(Date.UTC(2026, 0) / 1000), hoursEast * 3600, name)
  }
  for (const setting of ['', 'z', 'PST', '200', 'Mars/Olympus', 'x'.repeat(1000)])
    assert.equal(canonicalTimeZone(setting), null, setting)
})

test('the cached offsets change at the exact second, also in years beyond the rules', () => {
  const zone = zoneNamed('Europe/Berlin')
  for (const year of [2026, 2426, 202_026]) {
    const change = Date.UTC(year, 2, 29, 1) / 1000
    assert.deepEqual([zone.offsetAt(change - 1), zone.offsetAt(change)], [3600, 7200], `${year}`)
  }
})

test('P5: replicas resolve only fixed zones', () => {
  assert.equal(frozenZoneNamed('CEST').offsetAt(0), 7200)
  assert.throws(() => frozenZoneNamed('Europe/Berlin'), { code: 'NOT_SUPPORTED' })
})

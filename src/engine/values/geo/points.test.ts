/** Tests of the geospatial commands: examples from Redis' manual, and cases that the differential tests miss. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { script } from '../../../testing/engine/engine-script.ts'
import { pointOfScore } from './geohash.ts'

test('places are found, told and measured', () => {
  script([
    ['GEOADD Sicily 13.361389 38.115556 Palermo 15.087269 37.502669 Catania', ':2'],
    ['ZSCORE Sicily Palermo', ',3479099956230698'],
    ['GEODIST Sicily Palermo Catania km', '$8\r\n166.2742'],
    ['GEOHASH Sicily Palermo none', '*2\r\n$11\r\nsqc8b49rny0\r\n$-1'],
    ['GEOPOS Sicily Palermo none', '*2\r\n*2\r\n,13.36138933897018433\r\n,38.11555639549629859\r\n*-1'],
    ['GEOSEARCH Sicily FROMLONLAT 15 37 BYRADIUS 200 km ASC', '*2\r\n$7\r\nCatania\r\n$7\r\nPalermo'],
    ['GEOSEARCHSTORE near Sicily FROMLONLAT 15 37 BYBOX 200 200 km STOREDIST', ':1'],
    ['ZRANGEBYSCORE near 56 57', '*1\r\n$7\r\nCatania'],
    ['GEOSEARCHSTORE near Sicily FROMLONLAT 0 0 BYRADIUS 1 m', ':0'],
    ['EXISTS near', ':0'],
  ])
})

test('any score is some place', () => {
  for (const score of [Number.NEGATIVE_INFINITY, -1, 0.5, 2 ** 53, 1e18, 1e300, Number.POSITIVE_INFINITY]) {
    const { longitude, latitude } = pointOfScore(score)
    assert.ok(Math.abs(longitude) <= 180 && Math.abs(latitude) <= 86, `${score}`)
  }
  const client = new EngineClient()
  client.run('ZADD', 'a', '-inf', 'x', 'inf', 'y', '1.5', 'z')
  const found = client.run('GEOSEARCH', 'a', 'FROMMEMBER', 'z', 'BYRADIUS', '1e300', 'm', 'WITHHASH')
  assert.equal(found, '*1\r\n*2\r\n$1\r\nz\r\n:1\r\n')
})

test('R20: the key to store in is no longer than any other', () => {
  const client = new EngineClient()
  const longest = 'k'.repeat(limits.keyBytes)
  client.run('GEOADD', 'a', 1, 1, 'x')
  assert.equal(client.run('GEORADIUS', 'a', 1, 1, 1, 'km', 'STORE', longest), ':1\r\n')
  assert.match(client.run('GEORADIUS', 'a', 1, 1, 1, 'km', 'STORE', `${longest}k`), /^-.*limit is 65536/)
})

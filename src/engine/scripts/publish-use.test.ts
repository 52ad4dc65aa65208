/** Tests of the detection of scripts that use the result of PUBLISH. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { usesReceivers } from './publish-use.ts'

const statements = [
  "redis.call('publish', 'a', 'b')",
  "local rcall = redis.call\nrcall('PUBLISH', KEYS[1], 'b') return 1",
  "if x then redis.pcall('SPUBLISH', 'a', 'b') else redis.call('publish', 'a', 'b') end",
  "local n\nredis.call('publish', 'a', 'b')",
  "local n = f(1)\nredis.call([[publish]], 'a', 'b') -- publish",
  "-- tells publishers\nreturn redis.call('get', 'a')",
  "#!lua flags=no-writes\nredis.call('publish', 'a', 'b')",
  'local publisher = 1 return publisher',
]
const uses = [
  "return redis.call('publish', 'a', 'b')",
  "local n =\n  redis.call('publish', 'a', 'b')",
  "local n = 1 + redis.call('publish', 'a', 'b')",
  "local t = { n, redis.call('publish', 'a', 'b') }",
  "if redis.call('publish', 'a', 'b') > 0 then end",
  "while not redis.call('publish', 'a', 'b') do end",
  "f(redis.call('publish', 'a', 'b'))",
  "pcall(redis.call, 'publish', 'a', 'b')",
  "local command = 'publish' return redis.call(command, 'a', 'b')",
  "redis.call('publish', 'a', 'b') return redis.call('publish', 'a', 'b')",
]

test('a script that only publishes does not use the receivers', () => {
  for (const source of statements) assert.equal(usesReceivers(source), false, source)
})

test('a script that may look at them does', () => {
  for (const source of uses) assert.equal(usesReceivers(source), true, source)
})

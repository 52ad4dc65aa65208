/** Tests of HyperLogLogs that need no redis-server: known bytes, the differences from Redis, and hostile values. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { HYPERLOGLOG_LEVEL } from '../../history/versions.ts'
import { EMPTY_HYPERLOGLOG, HEADER_SIZE } from './format.ts'

const CORRUPTED = '-INVALIDOBJ Corrupted HLL object detected\r\n'

test('PFCOUNT is a read: the value keeps the bytes that Redis has before its first PFCOUNT', () => {
  const client = new EngineClient()
  client.run('PFADD', 'a', 'a', 'b', 'c')
  const { revision } = client.engine
  assert.equal(client.run('PFCOUNT', 'a'), ':3\r\n')
  assert.equal(client.run('PFADD', 'a', 'b'), ':0\r\n')
  assert.equal(client.engine.revision, revision)
  assert.equal(
    client.run('GET', 'a'),
    `$27\r\nHYLL\x01${'\0'.repeat(10)}\x80\`\xf3\x80P\xb1\x84K\xfb\x80BZ\r\n`,
  )
})

test('PFADD that meets a corrupted run changes nothing, whatever it added before', () => {
  const client = new EngineClient()
  // One run of 10,240 registers: 'c' falls into it, and 'b' does not.
  client.run(
    'SET',
    'a',
    Buffer.concat([EMPTY_HYPERLOGLOG.subarray(0, HEADER_SIZE), Buffer.from([0x67, 0xff])]),
  )
  const before = client.run('GET', 'a')
  assert.equal(client.run('PFADD', 'a', 'c', 'b'), CORRUPTED)
  assert.equal(client.run('GET', 'a'), before)
  assert.equal(client.run('PFADD', 'a', 'c'), ':1\r\n')
})

test('a sparse value with more runs than registers is refused without being read', () => {
  const client = new EngineClient()
  client.run('PFADD', 'a', 'x')
  client.run('SETRANGE', 'a', limits.valueBytes - 1, '\x80')
  for (const line of [
    'PFADD a y',
    'PFCOUNT a',
    'PFCOUNT a b',
    'PFMERGE b a',
    'PFDEBUG DECODE a',
    'PFDEBUG GETREG a',
  ])
    assert.equal(client.run(...line.split(' ')), CORRUPTED, line)
})

test('R7: below its cluster version, scripts do not know HyperLogLog', () => {
  const client = new EngineClient(undefined, undefined, HYPERLOGLOG_LEVEL - 1)
  assert.match(client.run('EVAL', "return redis.call('PFADD', 'a', 'x')", 0), /Unknown Redis command/)
})

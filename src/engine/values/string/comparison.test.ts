/** Tests of conditional writes to strings. The replies and digests are those of Redis 8.8 and Valkey 9.1. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { assertNotifications, assertSameRevision, script } from '../../../testing/engine/engine-script.ts'
import { CONDITIONAL_WRITES_LEVEL } from '../../history/versions.ts'

const WRONG_TYPE = '-WRONGTYPE Operation against a key holding the wrong kind of value'
const SYNTAX = '-ERR syntax error'
const DIGEST_OF_V = 'f7042be43fb80714'

test('DIGEST is XXH3 for each class of lengths', () => {
  const client = new EngineClient()
  for (const [length, digest] of [
    [0, '2d06800538d394c2'],
    [3, '2f94db557f832780'],
    [8, '82209848a78ed23c'],
    [16, '427038f199b9d094'],
    [17, '7b1fd20acd569b07'],
    [128, 'fd8dd5e58040ddc2'],
    [129, 'feb23fc301a32374'],
    [240, 'fd96f46754032fe8'],
    [241, '4ae78a9a3942a7de'],
    [1024, '8628097d0015ffab'],
    [1025, '168f99bae9d17ea3'],
    [5000, 'ae27e68ef9e4deb0'],
  ] as const) {
    client.run('SET', 'a', Buffer.alloc(length, 'kvorum!'))
    assert.equal(client.run('DIGEST', 'a'), `$16\r\n${digest}\r\n`, `${length} bytes`)
  }
})

test('SET writes only if the comparison holds', () => {
  script([
    ['SET a v IFEQ v', '$-1'],
    ['SET a v IFNE v', '+OK'],
    ['SET a w IFNE v GET', '$1\r\nv'],
    [`SET a w IFDNE ${DIGEST_OF_V}`, '$-1'],
    ['SET a w IFDEQ abc GET', '-ERR must be exactly 16 hexadecimal characters'],
    [`SET a w IFDEQ ${DIGEST_OF_V.toUpperCase()} EX 50`, '+OK'],
    ['SET a x IFEQ w KEEPTTL GET', '$1\r\nw'],
    ['TTL a', ':50'],
    ['SET a y XX IFEQ x', SYNTAX],
    ['SET a y IFEQ x IFNE z', SYNTAX],
    ['RPUSH l x', ':1'],
    ['SET l v IFNE x', WRONG_TYPE],
  ])
})

test('DELEX and DELIFEQ delete only if the comparison holds', () => {
  const client = script([
    ['MSET a v b v c v d v', '+OK'],
    ['RPUSH l x', ':1'],
    ['DELEX a IFEQ v', ':1'],
    ['DELEX a IFNE v', ':0'],
    [`DELEX b IFDEQ ${DIGEST_OF_V}`, ':1'],
    ['DELIFEQ c v', ':1'],
    ['DELEX d IF v', '-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE'],
    ['DELEX d IFEQ', "-ERR wrong number of arguments for 'delex' command"],
    ['DELEX l IFEQ x', '-ERR Key should be of string type if conditions are specified'],
    ['DELIFEQ l x', WRONG_TYPE],
    ['DELEX l', ':1'],
    ['DBSIZE', ':1'],
  ])
  assertSameRevision(client, ['DELEX d IFEQ w', 'DELIFEQ d w', 'SET d w IFEQ w', 'MSETEX 2 d w e w XX'])
})

test('MSETEX sets all keys or none, and its keys are limited like any other', () => {
  const client = script([
    ['MSETEX 2 a 1 b 2 EX 50 NX', ':1'],
    ['MSETEX 2 c 3 a 3 NX', ':0'],
    ['MSETEX 2 a 4 c 4 KEEPTTL', ':1'],
    ['TTL a', ':50'],
    ['TTL c', ':-1'],
    ['MSETEX 0 a 1', '-ERR invalid numkeys value'],
    ['MSETEX 2 a 1 b', '-ERR wrong number of key-value pairs'],
    ['MSETEX 1 a 1 GET', SYNTAX],
    ['MSETEX 1 a 1 EX 0', "-ERR invalid expire time in 'msetex' command"],
  ])
  const long = Buffer.alloc(limits.keyBytes + 1)
  assert.equal(client.run('MSETEX', 2, 'a', long, 'b', long), ':1\r\n')
  assert.match(client.run('MSETEX', 2, 'a', 1, long, 1), /key is 65537 bytes/)
})

test('conditional writes notify only when they write', () => {
  assertNotifications([
    ['MSETEX 1 a v EX 50', 'new a', 'expire a', 'set a'],
    ['SET a w IFEQ w'],
    ['SET a w IFEQ v', 'set a'],
    ['DELEX a IFEQ v'],
    ['DELIFEQ a w', 'del a'],
  ])
})

test('a script can ask for the slot of a key, but for nothing else of CLUSTER', () => {
  const call = (...words: string[]) => ['EVAL', 'return redis.pcall(unpack(ARGV))', 0, ...words]
  const refused = '-ERR This Redis command is not allowed from script'
  script([
    [call('cluster', 'KEYSLOT', 'x{a}'), ':15495'],
    [call('cluster', 'keyslot'), '-ERR Wrong number of args calling Redis command from script'],
    [call('cluster', 'slots'), refused],
    [['EVAL', "return redis.acl_check_cmd('cluster', 'keyslot', 'a')", 0], ':1'],
  ])
  script(
    [
      [call('cluster', 'keyslot', 'a'), refused],
      [call('delex', 'a'), "-ERR Unknown Redis command called from script: 'delex'"],
      ['SET a v IFNE v', SYNTAX],
    ],
    new EngineClient(undefined, undefined, CONDITIONAL_WRITES_LEVEL - 1),
  )
})

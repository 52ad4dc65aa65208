/** Tests of SORT behaviour that the differential tests miss: privileges, keyspace notifications, limits and writes. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { toByteString } from '../../../lib/bytes.ts'
import { commandKeys } from '../../../protocol/command-keys.ts'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { recordNotifications } from '../../../testing/engine/engine-script.ts'
import { AclRules } from '../../accounts/acl/rules.ts'
import { commandTable } from '../../commands/command-table.ts'
import { LEASES_LEVEL } from '../../history/versions.ts'

function filled(level?: number): EngineClient {
  const client = new EngineClient(undefined, undefined, level)
  client.run('RPUSH', 'a', 3, 1, 2)
  client.run('MSET', 'w_1', 9, 'w_2', 5, 'w_3', 7)
  return client
}

describe('who may not read every key', () => {
  const find = (name: string): 'command' | null => (commandTable.has(name) ? 'command' : null)

  /** The reply to SORT_RO for a user with these ACL rules. */
  function asked(words: readonly string[], line: string): string {
    const rules = words.reduce((before, word) => {
      const changed = before.changed(word, find)
      return typeof changed === 'string' ? assert.fail(changed) : changed
    }, AclRules.of(''))
    const client = filled()
    const command = must(client.command(...line.split(' ')), 'command')
    const outcome = client.engine.executeRead(command, client.nowMs, false, rules)
    return outcome.kind === 'long' ? assert.fail('long') : toByteString(outcome.reply)
  }

  test('may use no pattern, as in Redis', () => {
    const denied = (option: string): string =>
      `-ERR ${option} option of SORT denied due to insufficient ACL permissions.\r\n`
    const some = ['~a', '~w_*', '+@all']
    assert.equal(asked(some, 'SORT_RO a'), '*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n')
    assert.equal(asked(some, 'SORT_RO a BY x LIMIT 0 1'), '*1\r\n$1\r\n3\r\n')
    assert.equal(asked(some, 'SORT_RO a BY w_*'), denied('BY'))
    assert.equal(asked(some, 'SORT_RO a GET #'), denied('GET'))
    assert.equal(asked(['~a', '+@all', '(~* +get)'], 'SORT_RO a BY w_*'), denied('BY'))
  })

  test('is not who reads all, whatever he may write', () => {
    for (const rules of [
      ['~*', '+@all'],
      ['%R~*', '+sort_ro'],
      ['~b', '+get', '(%R~* +sort)'],
    ]) {
      assert.equal(asked(rules, 'SORT_RO a BY w_* LIMIT 0 1'), '*1\r\n$1\r\n2\r\n', rules.join(' '))
    }
  })
})

test('the key to store in is found as SORT finds it', () => {
  const keys = (...words: string[]): string[] => {
    const { spec, args } = must(new EngineClient().command(...words), 'command')
    return commandKeys(spec, args).map(String)
  }
  assert.deepEqual(keys('SORT', 'a', 'ALPHA', 'store', 'b'), ['a', 'b'])
  assert.deepEqual(keys('SORT', 'a', 'STORE', 'b', 'STORE', 'c'), ['a', 'c'])
  assert.deepEqual(keys('SORT', 'a', 'STORE', 'limit', 'STORE', 'c', 'ALPHA'), ['a', 'c'])
  assert.deepEqual(keys('SORT', 'a', 'BY', 'store', 'GET', 'STORE', 'LIMIT', '0', '1'), ['a'])
  assert.deepEqual(keys('SORT_RO', 'a', 'STORE', 'b'), ['a'])
})

test('what is stored replaces the key, whatever it was, and is told', () => {
  const client = filled()
  const notifications = recordNotifications(client, 'EA')
  client.run('SET', 'b', 'x', 'EX', 100)
  assert.equal(client.run('SORT', 'a', 'STORE', 'b'), ':3\r\n')
  assert.equal(client.run('TTL', 'b'), ':-1\r\n')
  assert.equal(client.run('SORT', 'a', 'DESC', 'STORE', 'a'), ':3\r\n')
  assert.equal(client.run('LINDEX', 'a', 0), '$1\r\n3\r\n')
  assert.equal(client.run('SORT', 'none', 'STORE', 'b'), ':0\r\n')
  assert.equal(client.run('SORT', 'none', 'STORE', 'b'), ':0\r\n')
  assert.deepEqual(notifications, ['set b', 'expire b', 'sortstore b', 'sortstore a', 'del b'])
})

test('LIMIT may begin behind the end of a long list or sorted set', () => {
  const client = new EngineClient()
  const elements = Array.from({ length: 200 }, (_, i) => `element ${i}`)
  client.run('RPUSH', 'list', ...elements)
  client.run('ZADD', 'scores', ...elements.flatMap((element, i) => [i, element]))
  for (const key of ['list', 'scores']) {
    for (const order of ['ASC', 'DESC']) {
      for (const offset of [200, 201, '9223372036854775807']) {
        assert.equal(client.run('SORT_RO', key, 'BY', 'x', 'LIMIT', offset, 10, order), '*0\r\n')
      }
    }
  }
})

test('scripts and transactions sort, and a set has an order there', () => {
  const client = filled()
  client.run('SADD', 's', 'c', 'b', 'a')
  const script = "return redis.call('sort', 's', 'by', 'x', 'get', '#')"
  assert.equal(client.run('EVAL', script, 0), '*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n')
  const reply = client.transaction([
    ['SORT', 'a', 'BY', 'w_*', 'STORE', 'b'],
    ['LRANGE', 'b', 0, -1],
  ])
  assert.equal(reply, '*2\r\n:3\r\n*3\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\n1\r\n')
})

test('R20, before the cost meter: so many are sorted and looked up in one step, and no more', () => {
  const client = filled(LEASES_LEVEL)
  const some = limits.commandEntries / 8
  for (let from = 0; from < limits.commandEntries; from += some) {
    client.run('RPUSH', 's', ...Array.from({ length: some }, (_, i) => from + i))
  }
  assert.match(client.run('SORT_RO', 's', 'LIMIT', 0, 1), /^\*1\r\n/)
  assert.match(client.run('SORT_RO', 's', 'GET', '#', 'GET', 'w_*'), /^-.*more than 65536 entries/)
  client.run('RPUSH', 's', 'x')
  assert.match(client.run('SORT_RO', 's', 'LIMIT', 0, 1), /^-.*more than 65536 entries/)
  assert.match(client.run('SORT_RO', 's', 'BY', 'x', 'LIMIT', 0, 1), /^\*1\r\n/)
})

test('R20: the key to store in is no longer than any other', () => {
  const client = filled()
  const longest = 'k'.repeat(limits.keyBytes)
  assert.equal(client.run('SORT', 'a', 'STORE', longest), ':3\r\n')
  assert.match(client.run('SORT', 'a', 'STORE', `${longest}k`), /^-.*limit is 65536/)
})

test('C13: a long pattern is no work without end', () => {
  const client = new EngineClient()
  client.run('RPUSH', 'a', ...Array.from({ length: 100 }, (_, i) => i))
  const long = 'x'.repeat(1_000_000)
  for (const option of ['BY', 'GET']) {
    for (const pattern of [`${long}*`, `*->${long}`]) {
      assert.match(
        client.run('SORT', 'a', option, pattern, 'STORE', 'b'),
        /^-.*names built from BY and GET patterns/,
      )
    }
  }
})

/** Tests of scripts and the cost meter: what shares it, what cannot escape it, and what must fit into it. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { attemptCosts, withCostLimit } from '../../testing/cost/script-meter.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { MapStore, MISS } from '../../testing/storage/map-store.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { KvEngine } from '../engine.ts'
import { COST_METER_LEVEL } from '../history/versions.ts'
import { cachedScriptCount, clearScriptCache, mayUseReceivers } from './compiled.ts'

const CPU = /^-ERR .*CPU time/
const MEMORY = /^-ERR .*MiB of memory/
const NULL = '$-1\r\n'
const LOW_LIMIT = 20_000_000

function names(prefix: string, count: number): string {
  return Array.from({ length: count }, (_, i) => prefix + i).join(', ')
}

describe('R20: a script that exceeds a limit is undone whole', () => {
  const exceeding = {
    'a loop': ['(function() while true do end end)', CPU],
    'a string': [
      "(function() local a, b = ('x'):rep(1e6) while true do b = redis.pcall('x', a) end end)",
      CPU,
    ],
    'a command': [
      "(function() redis.pcall('bitop', 'or', 'b', ('a'):rep(30):match(('(.)'):rep(30))) end)",
      CPU,
    ],
  } as const
  for (const [name, [work, error]] of Object.entries(exceeding)) {
    test(`pcall and xpcall do not catch it: ${name}`, () => {
      const client = new EngineClient()
      client.run('SET', 'a', 'x'.repeat(1_000_000))
      for (const call of [`${work}()`, `pcall(${work})`, `xpcall(${work}, type)`, `xpcall(error, ${work})`]) {
        const script = `redis.call('set', 'k', 1); ${call} return 'caught'`
        assert.match(
          withCostLimit(LOW_LIMIT, () => client.run('EVAL', script, 0)),
          error,
          call,
        )
        assert.equal(client.run('GET', 'k'), NULL)
      }
    })
  }

  test('pcall does not catch the limit on what a script writes', () => {
    const client = new EngineClient()
    const script = `
      redis.call('set', 'k', 1)
      for i = 1, 20 do pcall(redis.pcall, 'setbit', 'b' .. i, 2 ^ 27 - 1, 1) end return 'caught'`
    assert.match(client.run('EVAL', script, 0), /^-ERR .*nothing was changed/)
    assert.equal(client.run('DBSIZE'), ':0\r\n')
  })

  test('the scripts and commands of a transaction share the meter', () => {
    const client = new EngineClient()
    client.run('SET', 'a', 'x'.repeat(1_000_000))
    const script = ['EVAL', "redis.call('incr', 'k') for i = 1, 300000 do end", 0]
    withCostLimit(LOW_LIMIT, () => {
      assert.equal(client.transaction([script]), `*1\r\n${NULL}`)
      assert.match(client.transaction([script, script]), CPU)
      assert.match(client.transaction([script, ...Array.from({ length: 20 }, () => ['BITCOUNT', 'a'])]), CPU)
    })
    assert.equal(client.run('GET', 'k'), '$1\r\n1\r\n')
  })
})

describe('R20: memory', () => {
  const growing = {
    'words of a command':
      "local s, t = ('x'):rep(1e6), {} for i = 1, 700 do t[i] = s end redis.call('del', unpack(t))",
    'arguments of nested calls': "local function f(...) f(...) end f(cmsgpack.unpack(('\\1'):rep(2e5)))",
    'messages with a long chunk name':
      "local name, t = '=' .. ('x'):rep(1e6), {} for i = 1, 999 do t[i] = {loadstring('+', name)} end",
    'compiled programs': "local s, t = ('a=1 '):rep(60000), {} t[1] = loadstring(s)",
    'copies of cjson': 'local t = {} for i = 1, 40000 do t[i] = cjson.new() end',
  }
  for (const [name, script] of Object.entries(growing)) {
    test(name, () => assert.match(new EngineClient().run('EVAL', script, 0), MEMORY))
  }

  test('what a script held is free for the next one of its transaction', () => {
    const script = ['EVAL', "return #('x'):rep(1e8)", 0]
    assert.equal(new EngineClient().transaction([script, script]), '*2\r\n:100000000\r\n:100000000\r\n')
  })
})

describe('R20: inputs that made one step arbitrarily slow', () => {
  test('a size that is NaN does not switch the meter off', () => {
    const reply = new EngineClient().run('EVAL', "struct.unpack('dc0', struct.pack('d', 0/0))", 0)
    assert.match(reply, /data string too short/)
  })

  test('a plain search whose needle almost matches everywhere', () => {
    const script = "return (('a'):rep(1e6)):find(('a'):rep(1e5) .. 'b' .. ('a'):rep(300), 1, true)"
    assert.match(
      withCostLimit(LOW_LIMIT, () => new EngineClient().run('EVAL', script, 0)),
      CPU,
    )
  })

  test('a plain search finds what lies across its windows', () => {
    const script = `
      for _, length in ipairs({1, 2, 127, 128, 129, 300}) do
        local needle = ('a'):rep(length - 1) .. 'b'
        for at = 850, 1200 do
          local found = (('a'):rep(at) .. needle .. needle):find(needle, 1, true)
          if found ~= at + 1 then return {length, at, found} end
        end
      end`
    assert.equal(new EngineClient().run('EVAL', script, 0), NULL)
  })

  test('a function gets at most 60 upvalues, also through the functions inside it, as in Redis', () => {
    const inner = (prefix: string) => `local function g() return ${names(prefix, 50)} end`
    const script = `local ${names('a', 50)}, ${names('b', 50)} local function f() ${inner('a')} ${inner('b')} end`
    assert.match(new EngineClient().run('EVAL', script, 0), /function at line 1 has more than 60 upvalues/)
    assert.equal(new EngineClient(undefined, undefined, COST_METER_LEVEL - 1).run('EVAL', script, 0), NULL)
  })
})

test('compilation is charged whether or not the script is cached, and once in a transaction', () => {
  const client = new EngineClient()
  const script = `return 1 --${'x'.repeat(20_000)}`
  const sha = client.run('SCRIPT', 'LOAD', script).slice(5, 45)
  const [cached, compiled, repeated] = attemptCosts(() => {
    client.run('EVALSHA', sha, 0)
    clearScriptCache()
    client.run('EVALSHA', sha, 0)
    client.transaction(Array.from({ length: 100 }, () => ['EVALSHA', sha, 0]))
  }) as [number, number, number]
  assert.equal(compiled, cached)
  assert.ok(cached > 20_000 * 1_000, `${cached}`)
  assert.ok(repeated < 2 * cached, `${repeated}`)
})

test('R20: a frontend compiles nothing, and the cache is bounded by the heap that programs take', () => {
  const client = new EngineClient()
  clearScriptCache()
  assert.equal(mayUseReceivers(client.command('EVAL', 'return 1', 0) ?? assert.fail()), false)
  assert.equal(cachedScriptCount(), 0)
  for (let i = 0; i < 5; i++) client.run('SCRIPT', 'LOAD', `a=${i} ${'a=1 '.repeat(10_000)}`)
  assert.equal(cachedScriptCount(), 3)
})

describe('R2: misses', () => {
  function coldClient(keys: number): EngineClient {
    const client = new EngineClient(new MapStore({ random: new SeededRandom(5) }))
    client.run('EVAL', `for i = 1, ${keys} do redis.call('set', i, 'x') end`, 0)
    client.store.missShare = 1
    return client
  }

  test('all attempts of a script over 20 000 cold keys cost a few times as much as the last one', () => {
    const client = coldClient(20_000)
    const script = "local n = 0 for i = 1, 20000 do n = n + (redis.call('exists', i) or 0) end return n"
    const costs = attemptCosts(() => assert.equal(client.run('EVAL', script, 0), ':20000\r\n'))
    const total = costs.reduce((sum, cost) => sum + cost)
    assert.ok(costs.length > 1 && total < 4 * (costs.at(-1) ?? 0), `${costs}`)
  })

  /** Another engine with the same state, all of it in files that no cache holds. */
  function onColdDisk(client: EngineClient) {
    const fixture = new StoreFixture({ blockCacheBytes: 0, disk: { warmth: { warm: 0, cold: 1 } } })
    const store = fixture.open()
    for (const { key, value } of client.store.range('', null, Number.POSITIVE_INFINITY)) store.put(key, value)
    store.endEntry(1, 1)
    fixture.flush(1)
    const engine = new KvEngine(store)
    engine.load(client.engine.save())
    return { fixture, store, engine }
  }

  test('G5: a command that waits for the disk reads each row once, however often it asks for it', () => {
    const client = new EngineClient()
    client.run('SET', 'big', 'x'.repeat(100_000))
    const { store, engine } = onColdDisk(client)
    const get = store.get.bind(store)
    let reads = 0
    store.get = (key) => {
      const value = get(key)
      if (value !== null) reads++
      return value
    }
    const script =
      "for i = 1, 500000 do end for i = 1, 20 do redis.call('strlen', 'big') redis.call('getbit', 'big', 1) end"
    engine.executeRead(client.command('EVAL_RO', script, 0) ?? assert.fail(), client.nowMs)
    assert.equal(reads, 2, 'its header, then its value')
  })

  for (const { read, keys, bytes, next } of [
    { read: 'value', keys: 4_000, bytes: 500, next: "tonumber(redis.call('get', key))" },
    { read: 'header', keys: 20, bytes: 100_000, next: "key + redis.call('exists', key)" },
  ]) {
    test(`G5: a script whose keys each depend on the last ${read} waits for a cold disk and does not restart`, () => {
      const client = new EngineClient()
      client.run('EVAL', `for i = 1, ${keys} do redis.call('set', i, i + 1 .. (' '):rep(${bytes})) end`, 0)
      const { fixture, store, engine } = onColdDisk(client)
      const script = `
      for i = 1, 500000 do end
      local key = 1 for i = 1, ${keys} do key = ${next} end return key`
      const command = client.command('EVAL_RO', script, 0) ?? assert.fail()
      for (let attempt = 1; ; attempt++) {
        try {
          assert.deepEqual(engine.executeRead(command, client.nowMs), {
            kind: 'reply',
            reply: Buffer.from(`:${keys + 1}\r\n`),
          })
          break
        } catch (error) {
          if (error !== MISS) throw error
          assert.ok(attempt < 3, 'it starts over')
          fixture.fetch(engine.missedKeys)
        }
      }
      assert.equal(store.blockingReads.leftMs, 0)
    })
  }

  test('an attempt that met a miss decides nothing, and does not use up the limit', () => {
    for (const blind of ['while true do end', "string.rep('x', 1e8):rep(1)", "error('no')", 'return 0']) {
      const client = coldClient(1)
      const script = `if not redis.call('get', 1) then ${blind} end return 1`
      const costs = attemptCosts(() => assert.equal(client.run('EVAL', script, 0), ':1\r\n', blind))
      if (blind.startsWith('while')) assert.ok(Math.max(...costs) < LOW_LIMIT, `${costs}`)
    }
  })
})

test('one script removes 49 000 completed jobs the way BullMQ does for removeOnComplete', () => {
  const client = new EngineClient()
  const prefix = 'bull:emails:'
  const add = `
    for id = ARGV[1], ARGV[1] + 9999 do
      redis.call('hset', KEYS[1] .. id, 'name', 'send', 'data', ('x'):rep(200))
      redis.call('zadd', KEYS[1] .. 'completed', id, id)
    end`
  for (let id = 0; id < 50_000; id += 10_000) assert.equal(client.run('EVAL', add, 1, prefix, id), NULL)
  const remove = `
    local rcall, completed = redis.call, KEYS[1] .. 'completed'
    for _, id in ipairs(rcall('ZREVRANGE', completed, 1000, -1)) do
      local key = KEYS[1] .. id
      if type(rcall('HGET', key, 'parentKey')) == 'string' then error('a child') end
      rcall('DEL', key, key .. ':logs', key .. ':dependencies', key .. ':processed',
        key .. ':failed', key .. ':unsuccessful')
    end
    return rcall('ZREMRANGEBYRANK', completed, 0, -1001)`
  assert.equal(client.run('EVAL', remove, 1, prefix), ':49000\r\n')
  assert.equal(client.run('DBSIZE'), ':1001\r\n')
})

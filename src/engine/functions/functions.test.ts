/** Tests of what functions do differently from Redis: library state, costs, limits, owners and cluster versions. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { SeededRandom } from '../../lib/random.ts'
import { encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { limits } from '../../protocol/limits.ts'
import { withCostLimit } from '../../testing/cost/script-meter.ts'
import { EngineClient, type TestArgument } from '../../testing/engine/engine-client.ts'
import { libraryCode } from '../../testing/engine/function-cases.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { newAccount } from '../accounts/account.ts'
import { accountChange } from '../accounts/commands.ts'
import { internalCommands } from '../commands/command-table.ts'
import { FUNCTIONS_LEVEL } from '../history/versions.ts'

const NOT_FOUND = '-ERR Function not found\r\n'

function withLibrary(bodies: Record<string, string>, prelude = '', store = new MapStore()): EngineClient {
  const client = new EngineClient(store)
  assert.equal(client.run('FUNCTION', 'LOAD', libraryCode('lib', bodies, prelude)), '$3\r\nlib\r\n')
  return client
}

/** Drops the loaded libraries, as a restart or a snapshot does. */
function restart({ engine }: EngineClient): void {
  engine.load(engine.save())
}

/** The lowest cost limit under which the call succeeds. `prepare` runs before each try. */
function costOf(client: EngineClient, name: string, prepare = (): void => {}): number {
  let [low, high] = [0, 2 ** 24]
  while (low + 1 < high) {
    const middle = (low + high) / 2
    prepare()
    if (withCostLimit(middle, () => client.run('FCALL', name, 0)).startsWith('-')) low = middle
    else high = middle
  }
  assert.ok(high < 2 ** 24, 'the call never succeeded')
  return high
}

describe('the state of a library', () => {
  const PRELUDE = `local call, isReady, count = nil, false, 0
    local cache, config = {}, {limit = 5, inner = {1, 2}, [{}] = 1}
    local function counter() local n = 1 return function() n = n + 1 end end
    local hidden = {step = counter()}`
  const FILL = `local found = {#cache, call and 1 or 0, isReady and 1 or 0, getmetatable(cache) and 1 or 0}
    call, isReady, count, config.limit = redis.call, true, 0, 5
    for i = 1, 30 do cache[i], config[i + 0.5], config['k' .. i] = i, i, i end
    for i = 1, 30 do config['k' .. i] = nil end
    config.last = call('get', 'k')
    setmetatable(cache, {})
    for key in pairs(next(config, 'inner')) do found[5] = key end
    next(config, 'inner').mark = 1`

  test('what was nil or false can be set, and is undone however the call ends', () => {
    const bodies = {
      fill: `${FILL} return found`,
      fail: `${FILL} error('boom')`,
      spin: `${FILL} while true do end`,
    }
    const store = new MapStore({ random: new SeededRandom(1), missShare: 0.5 })
    const client = withLibrary(bodies, PRELUDE, store)
    for (const name of ['fill', 'fail', 'spin', 'fill']) {
      withCostLimit(20_000_000, () => client.run('FCALL', name, 0))
      assert.equal(client.run('FCALL', 'fill', 0), '*4\r\n:0\r\n:0\r\n:0\r\n:0\r\n', name)
    }
  })

  test('a call costs the same on a node that has just started', () => {
    const read = 'for i = 1, 30 do local x = config[i + 0.5] end for _ in pairs(config) do end'
    const client = withLibrary({ fill: FILL, read }, PRELUDE)
    for (const name of ['fill', 'read']) {
      assert.equal(
        costOf(client, name, () => client.run('FCALL', 'fill', 0)),
        costOf(client, name, () => restart(client)),
      )
    }
  })

  test('a call into a large library costs no more than one into a small library', () => {
    const large = `local t = {} for i = 1, 20000 do t[i] = {i} end\n${'t[1] = 1\n'.repeat(2_000)}`
    const [small, big] = ['local t = {1}', large].map((prelude) => withLibrary({ f: 'return t[1]' }, prelude))
    assert.equal(costOf(must(big, 'client'), 'f'), costOf(must(small, 'client'), 'f'))
  })

  test('changing any other value rolls the call back, even inside pcall', () => {
    const changes = [
      ['count = count + 1', "the variable 'count'"],
      ['call, cache = 1, {}', "the variable 'cache'"],
      ['hidden.step()', "the variable 'n'"],
      ['config.limit = nil', "the field 'limit'"],
      ["rawset(config, 'limit', 6)", "the field 'limit'"],
      ['table.remove(config.inner)', 'a table item'],
      ['table.insert(config.inner, 1, 0)', 'a table item'],
      ['table.sort(config.inner, function(a, b) return a > b end)', 'a table item'],
    ]
    for (const [change, what] of changes) {
      const client = withLibrary({ f: `redis.call('set', 'k', 1) pcall(function() ${change} end)` }, PRELUDE)
      const expected = `^-ERR user_function:\\d: cannot change ${what}, .*; nothing was changed. script: f`
      assert.match(client.run('FCALL', 'f', 0), new RegExp(expected), change)
      assert.equal(client.run('EXISTS', 'k'), ':0\r\n')
    }
  })

  test('an iterator cannot be kept', () => {
    const code = libraryCode('lib', { f: 'return t.next()' }, "local t = {next = ('abc'):gmatch('.')}")
    assert.match(new EngineClient().run('FUNCTION', 'LOAD', code), /cannot keep an iterator/)
  })
})

describe('stored libraries', () => {
  test('a transaction that is rolled back leaves the old library', () => {
    const client = withLibrary({ f: 'return 1' })
    const statistics = client.run('FUNCTION', 'STATS')
    const code = libraryCode('lib', { f: 'return 2', spin: 'while true do end' })
    const commands = [
      ['FUNCTION', 'LOAD', 'REPLACE', code],
      ['FCALL', 'spin', 0],
    ]
    assert.match(
      withCostLimit(20_000_000, () => client.transaction(commands)),
      /nothing was changed/,
    )
    assert.equal(client.run('FCALL', 'f', 0), ':1\r\n')
    assert.equal(client.run('FCALL', 'spin', 0), NOT_FOUND)
    restart(client)
    assert.equal(client.run('FUNCTION', 'STATS'), statistics)
  })

  test('R20: a removal that is rolled back does not make the node load the library again', (t) => {
    const client = withLibrary({ f: 'return 1' })
    const get = t.mock.method(client.store, 'get')
    const commands = [
      ['FUNCTION', 'DELETE', 'lib'],
      ['EVAL', 'while true do end', 0],
    ]
    const readsOfCall = (): number => {
      get.mock.resetCalls()
      assert.equal(client.run('FCALL', 'f', 0), ':1\r\n')
      return get.mock.callCount()
    }
    const whenLoaded = readsOfCall()
    withCostLimit(20_000_000, () => client.transaction(commands))
    assert.equal(readsOfCall(), whenLoaded)
    restart(client)
    assert.equal(readsOfCall(), whenLoaded + 1)
  })

  test('FUNCTION FLUSH leaves no rows', () => {
    const client = withLibrary({ f: '', g: '' })
    client.run('FUNCTION', 'LOAD', 'REPLACE', libraryCode('lib', { H: '' }))
    client.run('FUNCTION', 'FLUSH')
    assert.deepEqual(client.store.range('', null, 10), [])
  })

  test('R20: each limit rejects a library, and changes nothing', () => {
    const client = withLibrary({ f: '' })
    const load = (prelude: string, name = 'more'): string =>
      client.run('FUNCTION', 'LOAD', libraryCode(name, { [name]: 'return kept' }, `local kept ${prelude}`))
    const comment = (bytes: number): string => `--${'x'.repeat(bytes)}`
    assert.match(load(comment(limits.libraryBytes)), /library is \d+ bytes, limit is/)
    assert.match(load('', 'x'.repeat(257)), /name is 257 bytes, limit is 256/)
    assert.match(load('while true do end'), /FUNCTION LOAD timeout/)
    assert.match(
      load("kept = {} for i = 1, 100 do kept[i] = ('x'):rep(2^20) end"),
      /bytes of memory, limit is/,
    )
    const many = "for i = 1, 8192 do redis.register_function('f' .. i, function() end) end"
    assert.match(load(many), /8194 functions, limit is 8192/)
    assert.equal(client.run('FCALL', 'more', 0), NOT_FOUND)
    for (const name of ['a', 'b']) assert.equal(load(comment(250 * 1024), name), `$1\r\n${name}\r\n`)
    assert.match(load(comment(250 * 1024)), /bytes of code, limit is \d+; remove unused libraries/)
    assert.equal(client.run('FUNCTION', 'DELETE', 'a'), '+OK\r\n')
    assert.equal(load(comment(250 * 1024)), '$4\r\nmore\r\n')
  })

  test('R6: while growth is refused, only functions with no-writes or allow-oom start', () => {
    const remove = "return redis.call('del', 'k')"
    const client = withLibrary({ plain: remove, 'frees allow-oom': remove, 'reads no-writes': 'return 7' })
    client.write({ database: 0, ...client.engine.growthCommand(true) })
    assert.match(client.run('FCALL', 'plain', 0), /^-OOM /)
    assert.equal(client.run('FCALL', 'frees', 0), ':0\r\n')
    assert.equal(client.run('FCALL', 'reads', 0), ':7\r\n')
    assert.match(client.run('FUNCTION', 'LOAD', libraryCode('other', { g: '' })), /^-OOM /)
    assert.equal(client.run('FUNCTION', 'DELETE', 'lib'), '+OK\r\n')
  })
})

describe('accounts', () => {
  function userOf(client: EngineClient, name: string, keys: string): (...words: TestArgument[]) => string {
    const args = accountChange(0, { ...newAccount(name, null), acl: `${keys} resetchannels +@all -del` })
    client.write({ code: internalCommands.changeAccount.code, database: 0, args })
    const authStamp = encodeAuthStamp({
      account: name,
      revision: client.engine.revision,
      note: Buffer.alloc(0),
    })
    return (...words) => {
      const command = must(client.command(...words), 'command')
      return toByteString(
        client.write({ code: command.spec.code, database: 0, args: command.args, authStamp }),
      )
    }
  }

  test('a function has the privileges of its caller', () => {
    const client = withLibrary({ run: 'return redis.call(unpack(args))' })
    const ann = userOf(client, 'ann', '~ann:*')
    assert.equal(ann('FCALL', 'run', 0, 'set', 'ann:1', 1), '+OK\r\n')
    assert.match(ann('FCALL', 'run', 0, 'set', 'bob:1', 1), /No permissions to access a key script: run,/)
    assert.match(ann('FCALL', 'run', 0, 'del', 'ann:1'), /No permissions to run the 'del' command/)
  })

  test("only a user who may write all keys can replace or delete another user's library", () => {
    const client = new EngineClient()
    const [ann, bob, admin] = [
      userOf(client, 'ann', '~ann:*'),
      userOf(client, 'bob', '%R~*'),
      userOf(client, 'al', '~*'),
    ]
    const replace = ['FUNCTION', 'LOAD', 'REPLACE', libraryCode('lib', { f: '' })]
    for (let i = 0; i < 2; i++) assert.equal(ann(...replace), '$3\r\nlib\r\n')
    const dump = client.run('FUNCTION', 'DUMP').replace(/^.*\r\n|\r\n$/g, '')
    const others = [['DELETE', 'lib'], ['FLUSH'], ['RESTORE', dump, 'REPLACE'], ['RESTORE', dump, 'FLUSH']]
    for (const words of [replace.slice(1), ...others])
      assert.match(bob('FUNCTION', ...words), /^-NOPERM Library 'lib' was loaded by another user/)
    assert.equal(admin(...replace), '$3\r\nlib\r\n')
    assert.match(ann(...replace), /^-NOPERM /)
  })
})

test('R7: functions and the alias `server` exist from their cluster version on', () => {
  const client = new EngineClient(new MapStore(), 1_000, FUNCTIONS_LEVEL - 1)
  const code = "#!lua name=lib\nserver.register_function('f', function() return server.call('ping') end)"
  assert.match(client.run('FUNCTION', 'LOAD', code), /^-TRYAGAIN /)
  assert.equal(client.run('FUNCTION', 'LIST'), '*0\r\n')
  assert.match(client.run('EVAL', 'return server', 0), /nonexistent global variable 'server'/)
  assert.equal(client.run('EVAL', 'return redis.SERVER_NAME', 0), '$-1\r\n')
  client.engine.raiseLevel(FUNCTIONS_LEVEL)
  client.run('FUNCTION', 'LOAD', code)
  assert.equal(client.run('FCALL', 'f', 0), '+PONG\r\n')
  assert.equal(client.run('EVAL', 'return server == redis and server.SERVER_NAME', 0), '$6\r\nkvorum\r\n')
})

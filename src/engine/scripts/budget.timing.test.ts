/**
 * Tests that scripts are charged roughly for the time that they take. Each script repeats one operation a few hundred
 * times and must be aborted, both by the cost meter and by the limits of the previous cluster version. If the work were
 * not charged, the script would complete.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { STEP_COST } from '../../lua/budget.ts'
import { withCostLimit } from '../../testing/cost/script-meter.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { COST_METER_LEVEL } from '../history/versions.ts'

const TIMES = 600
const MEGABYTE = "string.rep('x', 1000000)"
const LIST = 'local t = {} for i = 1, 7000 do t[i] = i end'

/** The setup code, and the operation that is repeated. */
const WORK: Readonly<Record<string, readonly [prepare: string, work: string]>> = {
  'comparing long strings for equality': [`local a, b = ${MEGABYTE}, ${MEGABYTE}`, 'local c = a == b'],
  'comparing long strings for order': [`local a, b = ${MEGABYTE}, ${MEGABYTE}`, 'local c = a < b'],
  'rawequal of long strings': [`local a, b = ${MEGABYTE}, ${MEGABYTE}`, 'rawequal(a, b)'],
  'long keys': [`local a, b = ${MEGABYTE}, ${MEGABYTE} local t = {[a] = 1}`, 'local c = t[b]'],
  'rawget with long keys': [`local a, b = ${MEGABYTE}, ${MEGABYTE} local t = {[a] = 1}`, 'rawget(t, b)'],
  'next over holes': [
    'local t = {} for i = 1, 50000 do t[i] = i end for i = 1, 49999 do t[i] = nil end',
    'next(t)',
  ],
  'varargs handed on': [
    `${LIST} local function f(...) for i = 1, 10 do select('#', ...) end end`,
    'f(unpack(t))',
  ],
  'nested pcall with many arguments': [
    'local t = {} for i = 1, 7000 do t[i] = pcall end',
    'pcall(unpack(t))',
  ],
  'chains of __index': [
    'local t = {} for i = 1, 90 do t = setmetatable({}, {__index = t}) end',
    'for i = 1, 30 do local x = t.q end',
  ],
  'bytes of strings': ["local s = string.rep('x', 8000)", 'for i = 1, 4 do s:byte(1, 8000) end'],
  'a set in a pattern, never tried': [`local p = '[' .. ${MEGABYTE} .. ']'`, "string.find('', p)"],
  'a long replacement': [`local r = ${MEGABYTE} .. '%0'`, "string.gsub('x', 'x', r)"],
  'conversions of format': [`${LIST} local f = string.rep('%d', 7000)`, 'f:format(unpack(t))'],
  'texts of numbers': ["local s = string.rep('1', 4000)", 'for i = 1, 10 do local x = s + 1 end'],
  'texts that are no numbers': [
    "local s = 'x' .. string.rep(' ', 4000) .. 'x'",
    'for i = 1, 10 do tonumber(s) end',
  ],
  'spaces in JSON': ["local s = string.rep(' ', 1000000) .. '1'", 'cjson.decode(s)'],
  'JSON that does not end': [`local s = '"' .. ${MEGABYTE}`, 'pcall(cjson.decode, s)'],
  'characters that JSON escapes': ["local s = string.rep('\"', 10000)", 'cjson.encode(s)'],
  'characters that %q marks': ["local s = string.rep('\"', 10000)", "string.format('%q', s)"],
  'formats of struct': ["local s = string.rep('>', 1000000)", 'struct.size(s)'],
  'strings of struct without an end': [`local s = ${MEGABYTE}`, "pcall(struct.unpack, 's', s)"],
  'names of programs': [`local s = ${MEGABYTE}`, 'for i = 1, 20 do loadstring("x", s) end'],
  'errors with long texts': [`local s = ${MEGABYTE}`, 'pcall(error, s, 1)'],
  'error replies with long texts': [`local s = ${MEGABYTE}`, 'redis.error_reply(s)'],
  'words of commands': [
    "local t = {'exists'} for i = 2, 7000 do t[i] = i + 0.1 end",
    'redis.call(unpack(t))',
  ],
  LCS: [
    "redis.call('set', 'a', string.rep('ab', 500)) redis.call('set', 'b', string.rep('ba', 500))",
    "redis.call('lcs', 'a', 'b')",
  ],
  BITCOUNT: ["redis.call('set', 'k', string.rep('x', 1000000))", "redis.call('bitcount', 'k')"],
  SETRANGE: ['', "redis.call('setrange', 'k', 1000000, 'x') redis.call('del', 'k')"],
}

function legacyClient(): EngineClient {
  return new EngineClient(undefined, undefined, COST_METER_LEVEL - 1)
}

describe('R20: what a script does is counted', () => {
  for (const [name, [prepare, work]] of Object.entries(WORK)) {
    test(name, () => {
      const script = `${prepare} for times = 1, ${TIMES} do ${work} end return 'not counted'`
      assert.match(
        legacyClient().run('EVAL', script, 0),
        /^-ERR the script (ran for more than|made more than|'s commands read more than)/,
      )
      const reply = withCostLimit(3_000_000 * STEP_COST, () => new EngineClient().run('EVAL', script, 0))
      assert.match(reply, /^-ERR .*needs more than/)
    })
  }
})

describe('R7: before the cost meter', () => {
  test('a script takes exactly as many steps as in the released version', () => {
    const script = `
      local t = {1, 2.5, 'x', a = {}} for i = 1, 99 do t[#t + 1] = ('%5.2f'):format(i) .. i end
      redis.call('set', 'k', cjson.encode(cmsgpack.unpack(cmsgpack.pack(t))))
      table.sort(t, function(a, b) return tostring(a) < tostring(b) end) pcall(error, 'x')
      return {t, table.concat(t):gsub('%d+', '%0%0'), struct.pack('i3', 7), cjson.decode(redis.call('get', 'k'))}`
    const reply = legacyClient().transaction([
      ['EVAL', script, 0],
      ['EVAL', "string.rep('x', 1.3e8)", 0],
    ])
    assert.match(reply, /^-ERR the script ran for more than 3963342 steps; nothing that it did was kept/)
  })

  test('memory and the bytes that commands read have limits of their own', () => {
    const client = legacyClient()
    const run = (script: string): string => client.run('EVAL', script, 0)
    assert.match(
      run("while true do string.rep('x', 2^20) end"),
      /^-ERR the script made more than 100663296 bytes/,
    )
    run("redis.call('set', 'large', string.rep('x', 2^23))")
    assert.match(run("while true do redis.call('strlen', 'large') end"), /read more than 1073741824 bytes/)
  })

  test('calls of commands have steps of their own: a queue of 20 000 jobs can go in one script', () => {
    const client = legacyClient()
    const remove = "redis.call('hget', i, 'a') redis.call('hget', i, 'b') redis.call('del', i, 1, 2, 3, 4, 5)"
    assert.equal(client.run('EVAL', `for i = 1, 20000 do ${remove} end return 'all'`, 0), '$3\r\nall\r\n')
    assert.match(
      client.run('EVAL', `for i = 1, 30000 do ${remove} end`, 0),
      /^-ERR the script ran for more than 24000000 steps in its commands/,
    )
  })

  test('a reply of many small values, and one that is nested deeply', () => {
    const client = legacyClient()
    const many =
      'local a = {} for i = 1, 9000 do a[i] = 1 end local b = {} for i = 1, 900 do b[i] = a end return b'
    assert.match(client.run('EVAL', many, 0), /^-ERR the script ran for more than/)
    const deep = `local a = string.rep('x', 10000000) for i = 1, 190 do a = {a} end return a`
    assert.match(client.run('EVAL', deep, 0), /^-ERR the script ran for more than/)
  })

  test('texts that only grow when they are marked end by the budget, not with the process', () => {
    const client = legacyClient()
    for (const made of ['cjson.encode(s)', "string.format('%q', s)"]) {
      const script = `local s = string.rep('\\1\\0', 30000000) return #${made}`
      assert.match(client.run('EVAL', script, 0), /^-ERR the script (ran for more than|made more than)/)
    }
  })

  test('scripts of one transaction share the steps, and nothing of it stays when they are used up', () => {
    const client = legacyClient()
    const part = "redis.call('incr', 'k') for i = 1, 500000 do end return 1"
    assert.equal(client.run('EVAL', part, 0), ':1\r\n')
    const reply = client.transaction(Array.from({ length: 10 }, () => ['EVAL', part, 0]))
    assert.match(reply, /^-ERR the script ran for more than/)
    assert.equal(client.run('GET', 'k'), '$1\r\n1\r\n')
  })
})

test('R20: MGET and transactions whose replies would be too large are refused before they are made', () => {
  const client = new EngineClient()
  client.run('SET', 'k', Buffer.alloc(8_000_000))
  assert.match(client.run('MGET', ...Array.from({ length: 500 }, () => 'k')), /^-ERR .*exceeds/)
  const gets = Array.from({ length: 50 }, () => ['GET', 'k'])
  assert.match(client.transaction([['SET', 'other', 1], ...gets]), /^-ERR .*(exceed|MiB of memory)/)
  assert.equal(client.run('GET', 'other'), '$-1\r\n')
})

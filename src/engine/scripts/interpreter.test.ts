/** Tests that the interpreter's shortcuts cannot be observed: flattened expressions, small tables, shared libraries. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { FIXES_15_LEVEL } from '../history/versions.ts'

const client = new EngineClient()
const LONG_LIST = '1, '.repeat(50)

function run(script: string): string {
  return client.run('EVAL', script, 0)
}

function returns(script: string, text: string): void {
  assert.equal(run(script), `$${text.length}\r\n${text}\r\n`)
}

describe('deep expressions', () => {
  const nestings = [
    ['g(', ', 1)'],
    ['g(', ')'],
    [`g(${LONG_LIST}`, ', 1)'],
    ['t:m(', ', 1)'],
    ['{', ', 1}'],
    [`{a = 1, ${LONG_LIST}`, ', 1}'],
    ['g(', ' .. 1)'],
    ['t[', ']'],
    ['', ' + 1'],
  ] as const

  test('R20: a recursion through them reaches the depth limit before the JavaScript stack overflows', () => {
    for (const [before, after] of nestings) {
      for (const depth of [2, 4, 90]) {
        const nested = `${before.repeat(depth)}f()${after.repeat(depth)}`
        const script = `local function g() end local t = {m = g} local function f() return ${nested} end f()`
        assert.match(run(script), /^-ERR user_script:1: stack overflow/, `${before}${after} ${depth} times`)
      }
    }
  })

  test('R20: compiling them in nested functions does not overflow the JavaScript stack', () => {
    const nested = `${'g(function() return '.repeat(60)}g${` end)${'()'.repeat(150)}`.repeat(60)}`
    returns(`local function g() return g end return type(${nested})`, 'function')
  })

  test('they give the values, the order of effects and the errors of shallow ones', () => {
    const prelude = `
      local log, x, t = {}, 1, {}
      local function f(...) x = x + 1 log[#log + 1] = select('#', ...) return ... end
      function t:m(...) return self == t, ... end
      local function rebind() t.m = nil return 5 end`
    const expressions = [
      'x + @f(1)@ + x',
      '@f(false)@ and @f(1, 2)@ or @f(nil)@ or @f(3, 4, 5)@',
      "select('#', f(1, 2), f(@1@, 2, 3))",
      '{f(1, 2), [@f("k")@] = f(3, 4), f(@5@, 6)}',
      `{${LONG_LIST} f(@1@, 2)}`,
      '{[f(nil)] = 1, @f(2)@}',
      '{t:m(@rebind()@, f(6, 7))}',
      't.a:m(@f(1)@)',
      'x .. @f("a")@ .. t.b',
      '{@f(1)@ == 1, @f(1)@ ~= 1, -@f(2)@ < x, not @f()@}',
    ]
    for (const expression of expressions) {
      const [shallow, deep] = ['($1)', '((((((($1)))))))'].map((parentheses) => {
        const body = expression.replace(/@(.*?)@/g, parentheses)
        return run(`${prelude} return cjson.encode({{pcall(function() return ${body} end)}, log})`)
      })
      assert.match(shallow as string, /^\$/)
      assert.equal(deep, shallow, expression)
    }
  })

  test('operands are evaluated from left to right, and only where `and` and `or` need them', () => {
    returns(
      `local log = '' local function f(v) log = log .. tostring(v) return v end
      local t = {f(1), k = f(f(f(f(f(false))))) and f(f(f(f(f(2))))) or f(3), f(4) or f(f(f(f(f(5)))))}
      return log .. t.k .. t[2]`,
      `1${'false'.repeat(5)}3434`,
    )
  })
})

test('R20: loadstring() counts toward the call depth, except at older cluster versions', () => {
  const script = `local function f(n) if n == 0 then return loadstring('return 1')() end return f(n - 1) end
    return f(tonumber(ARGV[1]))`
  assert.equal(client.run('EVAL', script, 0, 150), ':1\r\n')
  assert.match(client.run('EVAL', script, 0, 240), /^-ERR user_script:1: stack overflow/)
  const older = new EngineClient(undefined, undefined, FIXES_15_LEVEL - 1)
  assert.equal(older.run('EVAL', script, 0, 240), ':1\r\n')
})

test('a table keeps its fields and their order when it gets an index', () => {
  for (const key of ["'m'", "string.rep('x', 40)", '2.5', 'true']) {
    for (const count of [3, 12]) {
      returns(
        `local t, seen = {}, '' for i = 1, ${count} do t['k' .. i] = i end
        t.k2 = nil t[${key}] = 'new' t.k2 = 'again'
        for k, v in pairs(t) do seen = seen .. t[k] end return seen`,
        `1again${count === 3 ? '3' : '3456789101112'}new`,
      )
    }
  }
})

test('runs share their libraries, but no state', () => {
  const script = "return _G._G.KEYS[1] .. cjson.encode(1 / 3) .. type(redis.call('get', 'none'))"
  const first = client.run('EVAL', `cjson.encode_number_precision(2) redis.setresp(3) ${script}`, 1, 'a')
  assert.equal(first, '$8\r\na0.33nil\r\n')
  assert.equal(client.run('EVAL', script, 1, 'b'), '$24\r\nb0.33333333333333boolean\r\n')
})

/** Commands for the differential test of functions. They run in order, on a server without libraries. */
import type { TestArgument } from './engine-client.ts'

type Words = readonly TestArgument[]

/** The code of a library whose functions have the parameters `keys` and `args`. */
export function libraryCode(name: string, bodies: Readonly<Record<string, string>>, prelude = ''): string {
  const functions = Object.entries(bodies).map(([declared, body]) => {
    const [own, ...flags] = declared.split(' ').map((word) => `'${word}'`)
    return `redis.register_function{function_name=${own}, flags={${flags}}, callback=function(keys, args) ${body} end}`
  })
  return [`#!lua name=${name}`, prelude, ...functions].join('\n')
}

const HEADERS = [
  '',
  'return 1',
  '#!lua name=a',
  '#!lua\n',
  '#!\n',
  '#! lua name=a\n',
  '#!js name=a\n',
  '#!js name=a-b\n',
  '#!lua name=\n',
  '#!lua name=a name=b\n',
  '#!lua name=a foo=bar\n',
  '#!lua name="a\n',
  '#!lua name="a"b\n',
  '#!lua name="a b"\n',
  '#!lua name=\xe9\n',
  '#!lua name=a \xe9\n',
  '#!LUA NAME="lib"\r\n',
  "#!lua \t 'name=lib'  \n",
]

const NOTHING = 'function() end'
const TOP_LEVELS = [
  '',
  'bad syntax',
  'local a = {} + 1',
  'a = 1',
  'redis.a = 1',
  ...'string math cjson pairs setmetatable error pcall _G KEYS redis.call redis.setresp redis.REPL_ALL'
    .split(' ')
    .map((name) => `local x = ${name}`),
  'redis.log()',
  `redis.log(redis.LOG_DEBUG, 'x') redis.register_function('f' .. redis.REDIS_VERSION:sub(1, 1), ${NOTHING})`,
  `for name in ('f'):gmatch('.') do redis.register_function(name, ${NOTHING}) end`,
  `redis.register_function('f', ${NOTHING}) redis.register_function('f', ${NOTHING})`,
  ...[
    '',
    "'f'",
    "'f', 'g'",
    `{}, ${NOTHING}`,
    `12, ${NOTHING}`,
    `'', ${NOTHING}`,
    `'a-b', ${NOTHING}`,
    `'f', ${NOTHING}, 1`,
    '{}',
    "{'f'}",
    '{[true]=1}',
    "{function_name='f'}",
    '{function_name={}}',
    `{callback=${NOTHING}}`,
    "{callback='f'}",
    '{description={}}',
    '{other=1}',
    ...[
      "DESCRIPTION='caf\xe9\\r\\n'",
      "description=''",
      'description=7',
      "flags='no-writes'",
      "flags={'bad'}",
      'flags={{}}',
      "flags={'allow-cross-slot-keys', 'NO-WRITES', 'no-cluster', 'allow-stale', 'allow-oom', 'no-writes'}",
      "flags={x='bad'}",
    ].map((field) => `{function_name='Fn', callback=${NOTHING}, ${field}}`),
  ].map((args) => `redis.register_function(${args})`),
]

const PRELUDE = `local early = redis
local call, cache, Class = nil, {}, {greeting = 'hello'}
Class.__index = Class
local function square(n) cache[n] = cache[n] or n * n return cache[n] end`

const BODIES = [
  'return {keys, args}',
  "return redis.call('incrby', keys[1], args[1])",
  "redis.call('set', keys[1], 1) return redis.call('lpush', keys[1], 1)",
  "return redis.pcall('lpush', keys[1], 1)",
  "return redis.call('function', 'list')",
  "return redis.call('function', 'flush')",
  "return redis.call('fcall', 'f', 0)",
  "redis.call('select', 1) return redis.call('get', keys[1])",
  "redis.setresp(3) return redis.call('hgetall', 'none')",
  "error('boom')",
  "error({err='MINE boom'})",
  "return redis.error_reply('MINE boom')",
  'return KEYS',
  'return ARGV',
  'other = 1',
  'redis.call = 1',
  'setmetatable(_G, {})',
  `redis.register_function('g', ${NOTHING})`,
  `early.register_function('g', ${NOTHING})`,
  "early.call('ping')",
  'early.x = 1',
  'return cjson.encode({math.floor(1.5), string.rep("a", 2), bit.band(3, 6)})',
  "call = call or redis.call return call('ping')",
  'return square(3) + square(4) + square(3)',
  'return setmetatable({}, Class).greeting',
]

const ONE = libraryCode('one', { first: 'return 1' })

export const functionCases: readonly Words[] = [
  ['FUNCTION', 'STATS'],
  ...HEADERS.map((header) => [
    'FUNCTION',
    'LOAD',
    'REPLACE',
    `${header}redis.register_function('f', ${NOTHING})`,
  ]),
  ...TOP_LEVELS.flatMap((code) => [
    ['FUNCTION', 'LOAD', 'REPLACE', `#!lua name=lib\n${code}`],
    ['FUNCTION', 'LIST', 'WITHCODE'],
  ]),
  ...BODIES.flatMap((body) =>
    ['f', 'f no-writes'].flatMap((declared) => [
      ['FUNCTION', 'LOAD', 'REPLACE', libraryCode('lib', { [declared]: body }, PRELUDE)],
      ['FCALL', 'F', 1, 'k', 2],
      ['FCALL_RO', 'f', 1, 'k', 2],
      ['GET', 'k'],
    ]),
  ),
  ...['x', -1, 2, '1.0'].flatMap((count) => ['f', 'none'].map((name) => ['FCALL', name, count, 'k'])),
  ['FUNCTION', 'LOAD', 'other', ONE],
  ['FUNCTION', 'LOAD', 'REPLACE'],
  ['FUNCTION', 'LOAD', 'replace', 'replace', ONE],
  ['FUNCTION', 'LOAD', ONE],
  ['FUNCTION', 'LOAD', libraryCode('two', { second: '', FIRST: '' })],
  ['FUNCTION', 'LOAD', 'REPLACE', libraryCode('one', { f: '' })],
  ['FCALL', 'second', 0],
  ['FLUSHALL'],
  ['SCRIPT', 'FLUSH'],
  ['FCALL', 'first', 0],
  ['FUNCTION', 'STATS'],
  ...['O*', '?ne', '[M-P]ne', 'x*', ''].map((pattern) => ['FUNCTION', 'LIST', 'LIBRARYNAME', pattern]),
  ['FUNCTION', 'LIST', 'LIBRARYNAME'],
  ['FUNCTION', 'LIST', 'LIBRARYNAME', 'a', 'LIBRARYNAME', 'b'],
  ['FUNCTION', 'LIST', 'WITHCODE', 'WITHCODE'],
  ['FUNCTION', 'RESTORE', 'bad'],
  ['FUNCTION', 'RESTORE', 'bad', 'other'],
  ['FUNCTION', 'restore', 'bad', 'flush', 'other'],
  ['FUNCTION', 'KILL'],
  ['FUNCTION', 'DELETE', 'ONE'],
  ['FUNCTION', 'DELETE', 'one'],
  ['FCALL', 'first', 0],
  ['FUNCTION', 'FLUSH', 'other'],
  ['FUNCTION', 'flush', 'sync', 'other'],
  ['FUNCTION', 'FLUSH', 'async'],
  ['FUNCTION', 'STATS'],
  ['FUNCTION', 'LIST'],
]

/** Tests of parsing transactions in etcdctl syntax and in JSON, and of the line numbers in errors. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseTransaction } from './txn-parser.ts'

const parse = (...lines: string[]) => parseTransaction(Buffer.from(lines.join('\n')))

test('the three parts of etcdctl become the body of /v1/txn', () => {
  const { body, isRead, lines } = parse(
    'value("a (ü)") != "x\\xff"\r',
    'mod(voilà) > "0"',
    '',
    'put b "two words" --ttl=5',
    'del -- --odd',
    '',
    'get "\\xfe"',
  )
  assert.deepEqual(JSON.parse(body), {
    compare: [
      { key: 'a (ü)', operator: '!=', value_base64: 'eP8=' },
      { key: 'voilà', operator: '>', revision: 0 },
    ],
    then: [
      { op: 'set', key: 'b', value: 'two words', ttl: '5' },
      { op: 'delete', key: '--odd' },
    ],
    else: [{ op: 'get', key_base64: '/g==' }],
  })
  assert.deepEqual([isRead, lines.get('then[1]'), parse('', 'get a').isRead], [false, 5, true])
})

test('JSON goes as it is, and the lines of its elements are known', () => {
  const text = ['{"compare": [{"key": "}[\\""}],', '"then": [', '{"op": "get"},', '{"op": "set"}]}']
  const { body, lines, isRead } = parse(...text)
  assert.deepEqual([body, isRead], [text.join('\n'), false])
  assert.deepEqual(Object.fromEntries(lines), { 'compare[0]': 1, 'then[0]': 3, 'then[1]': 4 })
})

test('a mistake names its line', () => {
  for (const [lines, message] of [
    [['put a 1'], /^line 1: expected a comparison/],
    [['ver("a") = "1"', 'mod("a") = "x"'], /^line 2: mod must be compared with an integer/],
    [['', 'put a "1'], /^line 2: unterminated quoted string/],
    [['', 'get a', 'del a z'], /^line 3: expected get KEY/],
    [['', '', 'del a --prefix'], /^line 3: unknown option --prefix/],
    [['', '', '', 'get a'], /^line 4: unexpected input after the third empty line/],
    [['{"then": [', '{"op": "get"},', '{"op": get}', ']}'], /^line 3: invalid JSON/],
    [['{"then": [', '{"op": "get"}', '{"op": "get"}', ']}'], /^line 3: invalid JSON/],
    [['', ''], /no transaction/],
  ] as const) {
    assert.throws(() => parse(...lines), { message, exitCode: 2 })
  }
})

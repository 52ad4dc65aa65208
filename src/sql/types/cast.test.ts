/** Tests that values are parsed, cast and printed as in PostgreSQL. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { castValue, isCastable } from './cast.ts'
import { jsonCell, kalamType } from './kalam-json.ts'
import { printValue, typeText } from './print.ts'
import type { PlainKind, SqlType } from './sql-type.ts'
import type { Value } from './value.ts'

const unknown: SqlType = { kind: 'unknown' }

function type(name: string): SqlType {
  const [, kind = '', first = '0', second = '0'] = /^(\w+)(?:\((\d+)(?:, (\d+))?\))?$/.exec(name) ?? []
  if (kind === 'decimal') return { kind, precision: Number(first), scale: Number(second) }
  return kind === 'embedding' ? { kind, dimensions: Number(first) } : { kind: kind as PlainKind }
}

const FILE = `{"id":"1","sub":"f0001","name":"a.png","size":3,"mime":"image/png","sha256":"${'0'.repeat(64)}"}`

/** A type, an input text, its printed form, and its JSON cell. */
const READ: readonly (readonly [string, string, string, string])[] = [
  ['boolean', ' Yes ', 'true', 'true'],
  ['boolean', 'f', 'false', 'false'],
  ['smallint', '-12', '-12', '-12'],
  ['int', '007', '7', '7'],
  ['int', ' -0x1F ', '-31', '-31'],
  ['bigint', '0b1_0', '2', '"2"'],
  ['timestamp', '1772964000000000', '2026-03-08 10:00:00', '1772964000000000'],
  ['file', FILE, FILE, JSON.stringify(FILE)],
  ['bigint', '9223372036854775807', '9223372036854775807', '"9223372036854775807"'],
  ['bigint', '12', '12', '"12"'],
  ['double', '1.5', '1.5', '1.5'],
  ['double', '-1e-7', '-1e-07', '-1e-7'],
  ['double', '1e15', '1e+15', '1000000000000000'],
  ['double', '123456789012345', '123456789012345', '123456789012345'],
  ['double', '-inf', '-Infinity', 'null'],
  ['double', 'NaN', 'NaN', 'null'],
  ['decimal(10, 2)', '12.3', '12.30', '"12.30"'],
  ['decimal(10, 2)', '-0.505', '-0.51', '"-0.51"'],
  ['decimal(38, 10)', '1e3', '1000.0000000000', '"1000.0000000000"'],
  ['text', 'a "b"\n', 'a "b"\n', '"a \\"b\\"\\n"'],
  ['json', '{"a": 1}', '{"a": 1}', '"{\\"a\\": 1}"'],
  [
    'json',
    '["\\ud83d\\ude00 \\\\ud83d"]',
    '["\\ud83d\\ude00 \\\\ud83d"]',
    JSON.stringify('["\\ud83d\\ude00 \\\\ud83d"]'),
  ],
  ['bytes', '\\xDEad', '\\xdead', '[222,173]'],
  ['bytes', '[222,173]', '\\xdead', '[222,173]'],
  ['timestamp', '2026-03-08T10:00:00Z', '2026-03-08 10:00:00', '1772964000000000'],
  ['timestamp', '20260308 10:00 pm', '2026-03-08 22:00:00', '1773007200000000'],
  ['datetime', '2026-03-08 12:00:00.25+02', '2026-03-08 10:00:00.25+00', '1772964000250000'],
  ['date', '0044-03-15 AD', '0044-03-15', '-703383'],
  ['timestamp', '0044-03-15 BC', '0044-03-15 00:00:00 BC', '-63517824000000000'],
  ['date', '2026-03-08', '2026-03-08', '20520'],
  ['date', '2026-03-08 23:00:00-05', '2026-03-08', '20520'],
  ['time', '10:00:00.5', '10:00:00.5', '36000500000'],
  [
    'uuid',
    '550E8400E29B41D4A716446655440000',
    '550e8400-e29b-41d4-a716-446655440000',
    '"550e8400-e29b-41d4-a716-446655440000"',
  ],
  ['embedding(2)', '[0.1, 0.2]', '[0.1,0.2]', '[0.1,0.2]'],
  [
    'interval',
    '1 year 2 months 3 days 04:05:06',
    '1 year 2 mons 3 days 04:05:06',
    '"1 year 2 mons 3 days 04:05:06"',
  ],
]

describe('values', () => {
  for (const [name, text, printed, cell] of READ) {
    test(`${name} ${JSON.stringify(text)}`, () => {
      const value = castValue(text, unknown, type(name))
      assert.equal(printValue(value, type(name)), printed)
      assert.equal(jsonCell(value, type(name)), cell)
    })
  }

  test('that are none of their type are refused, with their text', () => {
    const wrong: readonly (readonly [string, string, RegExp])[] = [
      ['int', 'abc', /invalid input syntax for type INT: "abc"/],
      ['int', '1.5', /invalid input/],
      ['int', '2147483648', /integer out of range/],
      ['double', '0x10', /invalid input/],
      ['double', '1e400', /out of range/],
      ['double', 'constructor', /invalid input/],
      ['double', '__proto__', /invalid input/],
      ['float', '1e39', /FLOAT out of range/],
      ['decimal(4, 2)', '100', /numeric field overflow/],
      ['decimal(38, 0)', '1e38', /out of range/],
      ['boolean', 'maybe', /invalid input/],
      ['json', '{"a":}', /invalid input/],
      ['json', '["\\ud83d", "\\ude00"]', /invalid input/],
      [
        'json',
        '['.repeat(1001) + ']'.repeat(1001),
        /nested more than 1000 levels deep \(limit sqlJsonDepth\)/,
      ],
      ['timestamp', '2026-02-30', /out of range: "2026-02-30"/],
      ['timestamp', 'tomorrow', /invalid input/],
      ['timestamp', '17729640000000', /invalid input/],
      ['file', '{}', /invalid input/],
      ['file', FILE.replace('"size":3', '"size":-3'), /invalid input/],
      ['file', FILE.replace('{', '{"more":1,'), /invalid input/],
      ['time', '25:00', /out of range/],
      ['uuid', '550e8400', /invalid input/],
      ['bytes', '\\xabc', /invalid input/],
      ['embedding(3)', '[1,2]', /expected 3 dimensions, not 2/],
      ['interval', '5 apples', /invalid input/],
    ]
    for (const [name, text, message] of wrong)
      assert.throws(() => castValue(text, unknown, type(name)), message)
  })

  test('of any length are refused at once, in a short error', () => {
    const kinds = 'boolean int double timestamp date time uuid interval json embedding(2)'.split(' ')
    for (const name of [...kinds, 'decimal(10, 2)']) {
      for (const text of [' '.repeat(1e6), `1${' '.repeat(1e6)}x`, `-${'1'.repeat(1e6)}x`, '['.repeat(1e6)]) {
        const started = performance.now()
        assert.throws(
          () => castValue(text, unknown, type(name)),
          (error: Error) => error.message.length < 1000,
        )
        assert.ok(performance.now() - started < 5000, name)
      }
    }
  })

  test('become those of other types', () => {
    const casts: readonly (readonly [Value, string, string, Value])[] = [
      [2.5, 'double', 'int', 2],
      [3.5, 'double', 'int', 4],
      [{ units: -25n, scale: 1 }, 'decimal(2, 1)', 'bigint', -3],
      [7, 'int', 'decimal(5, 2)', { units: 700n, scale: 2 }],
      [0.1 + 0.2, 'double', 'decimal(20, 16)', { units: 3000000000000000n, scale: 16 }],
      [20_520, 'date', 'timestamp', 1_772_928_000_000_000],
      [1_772_964_000_000_000, 'timestamp', 'date', 20_520],
      [1_772_964_000_000_000, 'timestamp', 'time', 36_000_000_000],
      [1_772_964_000_000_000, 'bigint', 'timestamp', 1_772_964_000_000_000],
      [true, 'boolean', 'int', 1],
      [12, 'int', 'text', '12'],
      [null, 'int', 'text', null],
    ]
    for (const [value, from, to, wanted] of casts) {
      assert.deepEqual(castValue(value, type(from), type(to)), wanted, `${from} to ${to}`)
    }
  })

  test('do so in silence only where nothing is lost', () => {
    const how = (from: string, to: string): string =>
      (['implicit', 'assignment', 'explicit'] as const).find((each) =>
        isCastable(type(from), type(to), each),
      ) ?? 'no'
    assert.equal(how('unknown', 'uuid'), 'implicit')
    assert.equal(how('int', 'double'), 'implicit')
    assert.equal(how('date', 'datetime'), 'implicit')
    assert.equal(how('bigint', 'int'), 'assignment')
    assert.equal(how('int', 'text'), 'assignment')
    assert.equal(how('bigint', 'timestamp'), 'assignment')
    assert.equal(how('text', 'int'), 'explicit')
    assert.equal(how('boolean', 'int'), 'explicit')
    assert.equal(how('uuid', 'int'), 'no')
  })

  test('have types with names', () => {
    assert.equal(typeText(type('decimal(10, 2)')), 'DECIMAL(10, 2)')
    assert.equal(kalamType(type('decimal(10, 2)')), '{"Decimal":{"precision":10,"scale":2}}')
    assert.equal(kalamType(type('embedding(384)')), '{"Embedding":384}')
    assert.equal(kalamType(type('bigint')), '"BigInt"')
  })
})

/**
 * Fuzz tests of the parser: no input makes it slow, overflows the stack, or throws anything but a user-facing error.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { type SqlErrorName, SqlFailure } from '../errors/failure.ts'
import { parse } from './parse.ts'
import { sourcePositionOf } from './source-position.ts'

const PARTS = [
  ...'select|from|where|group by|order by|limit|insert into|values|update|set|delete from|create table'.split(
    '|',
  ),
  ...'alter table|join|on|as|and|or|not|in|is|null|between|like|case|when|then|else|end|exists|any'.split(
    '|',
  ),
  ...'with|union all|over|filter|primary key|default|check|references|constraint|interval|extract'.split('|'),
  ...'cast|array|date|drop|explain|show|use|a|b.c|"D"|$$y$$|1|2.5|1e3|$1|*|+|-|/|->>|::int|=|<>|<'.split('|'),
  ...[...'()()[],,;.|?\'"\0é\u00a0\ud800'],
  "'x'",
  "e'\\n'",
  "X'0F'",
  '--\n',
  '/*',
  '*/',
]
/** Each input is far beyond a limit, or long enough to expose quadratic work. */
const EXTREMES: readonly [text: string, code: SqlErrorName | null][] = [
  [`SELECT ${'('.repeat(200_000)}`, 'TOO_DEEP'],
  [`SELECT ${'- '.repeat(200_000)}1`, 'TOO_DEEP'],
  [`SELECT ${'NOT '.repeat(100_000)}a`, 'TOO_DEEP'],
  [`SELECT ${'a + '.repeat(100_000)}b`, 'TOO_DEEP'],
  [`SELECT 1${'::INT'.repeat(100_000)}`, 'TOO_DEEP'],
  [`SELECT ${'CASE WHEN '.repeat(50_000)}`, 'TOO_DEEP'],
  [`SELECT ARRAY${'['.repeat(200_000)}`, 'TOO_DEEP'],
  [`SELECT * FROM ${'(SELECT * FROM '.repeat(50_000)}t`, 'TOO_DEEP'],
  [`SELECT * FROM ${'('.repeat(200_000)}t`, 'TOO_DEEP'],
  [`SELECT * FROM t${', t'.repeat(100_000)}`, 'TOO_DEEP'],
  [`SELECT * FROM t${' JOIN t'.repeat(100_000)}`, 'TOO_DEEP'],
  [`SELECT 1${' UNION SELECT 1'.repeat(50_000)}`, 'TOO_DEEP'],
  [`SELECT ${'1,'.repeat(500_000)}1`, 'TOO_MANY_TOKENS'],
  ['SELECT 1;'.repeat(80_000), 'TOO_MANY_STATEMENTS'],
  [`SELECT 1 ${'+'.repeat(900_000)}`, 'MALFORMED'],
  [`SELECT ${'/*'.repeat(400_000)}`, 'UNTERMINATED'],
  ['x'.repeat(900_000), 'SYNTAX'],
  [`CREATE ${'x'.repeat(900_000)}`, 'SYNTAX'],
  [`SELECT * FROM t ${'x'.repeat(450_000)} ${'y'.repeat(450_000)}`, 'SYNTAX'],
  [`SELECT ${"'a'\n".repeat(200_000)}`, null],
  [`SELECT ${'a OR '.repeat(19_000)}b`, null],
  [`SELECT ${'a OR '.repeat(50_000)}b`, 'STATEMENT_TOO_COMPLEX'],
  [`SELECT a IN (${'1,'.repeat(50_000)}1)`, null],
]

function codeOf(text: string): SqlErrorName | null {
  try {
    parse(text)
    return null
  } catch (error) {
    if (error instanceof SqlFailure) return error.code
    throw error
  }
}

describe('texts that nobody means', () => {
  test('any order of words and signs is read or refused with a place in the text', () => {
    const random = new SeededRandom(12)
    let accepted = 0
    for (let round = 0; round < 20_000; round++) {
      const text = Array.from({ length: 1 + random.below(12) }, () => PARTS[random.below(PARTS.length)]).join(
        ' ',
      )
      try {
        parse(text)
        accepted++
      } catch (error) {
        if (!(error instanceof SqlFailure)) throw error
        const { offset } = sourcePositionOf(text, error.at)
        assert.ok(offset <= text.length, text)
      }
    }
    assert.ok(accepted > 100, `only ${accepted} were accepted`)
  })

  test('what is beyond a limit is refused with its name, at once', () => {
    for (const [text, code] of EXTREMES) {
      const before = process.cpuUsage()
      assert.equal(codeOf(text), code, text.slice(0, 40))
      const { user, system } = process.cpuUsage(before)
      assert.ok(user + system < 1_000_000, `${text.slice(0, 40)}… took ${(user + system) / 1000} ms`)
    }
  })

  test('half a character is refused, also where the statement is known', () => {
    assert.equal(codeOf("SELECT 'a' FROM halves"), null)
    assert.equal(codeOf("SELECT '\ud800' FROM halves"), 'MALFORMED')
  })

  test('as deep as it may be, a statement is read', () => {
    const depth = limits.sqlNesting - 3
    assert.equal(codeOf(`SELECT ${'('.repeat(depth)}1${')'.repeat(depth)}`), null)
  })
})

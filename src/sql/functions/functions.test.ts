/** Tests that functions return the same results as PostgreSQL. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { checkExpressions, shown } from '../../testing/sql/expressions.ts'
import { keywords } from '../names/keywords.ts'

/** The runtime's own substring search takes many seconds on these. */
const LONG_TEXT = "REPEAT('a', 200000)"
const LONG_PART = "(REPEAT('a', 50000) || 'b' || REPEAT('a', 50000))"

test('functions of texts', () => {
  checkExpressions(`
    'a' || 'b' || 1 => ab1
    LENGTH('häß😀') => 4
    OCTET_LENGTH('ä') => 2
    UPPER('äß') => Äß
    LOWER('ÄİI') => äii
    INITCAP('hello wORLD-x 1a') => Hello World-X 1a
    INITCAP('İSTANBUL') => İstanbul
    SUBSTRING('abcdef' FROM 2 FOR 3) => bcd
    SUBSTRING('abcdef', 0, 3) => ab
    SUBSTR('abcdef', -1, 3) => a
    SUBSTR('abcdef', 4) => def
    SUBSTR('abc', 1, -1) => error: negative substring length not allowed
    POSITION('c' IN 'abc') => 3
    STRPOS('abc', 'x') => 0
    TRIM('  a b ') => a b
    TRIM(LEADING 'x' FROM 'xxaxx') => axx
    BTRIM('xyaxy', 'yx') => a
    REPLACE('aXbX', 'X', 'yy') => ayybyy
    REPEAT('ab', 3) => ababab
    REPEAT('ab', -1) = '' => true
    REPEAT('ab', 100000000) => error: the string would be longer than 16777216 characters (limit sqlTextLength)
    CONCAT('a', NULL, 1) => a1
    CONCAT_WS(',', 'a', NULL, 'b') => a,b
    LEFT('abcdef', 2) => ab
    LEFT('abcdef', -2) => abcd
    RIGHT('abcdef', 2) => ef
    RIGHT('abcdef', -2) => cdef
    LPAD('5', 3, '0') => 005
    LPAD('12345', 3, '0') => 123
    RPAD('a', 4, 'xy') => axyx
    REVERSE('a😀b') => b😀a
    SPLIT_PART('a,b,c', ',', 2) => b
    SPLIT_PART('a,b,c', ',', -1) => c
    SPLIT_PART('a,b,c', ',', -3) => a
    SPLIT_PART('a,b,c', ',', -4) = '' => true
    TRIM('😀' FROM '😀a😀') => a
    SPLIT_PART('a,b,c', ',', 9) = '' => true
    STARTS_WITH('abc', 'ab') => true
    ASCII('ä') => 228
    CHR(228) => ä
    TRANSLATE('12345', '143', 'ax') => a2x5
    OVERLAY('Txxxxas' PLACING 'hom' FROM 2 FOR 4) => Thomas
    MD5('abc') => 900150983cd24fb0d6963f7d28e17f72
    TO_HEX(255) => ff
    ENCODE('\\x0102', 'hex') => 0102
    QUOTE_LITERAL('O''Reilly') => 'O''Reilly'
    QUOTE_LITERAL('a\\b') => E'a\\\\b'
    QUOTE_LITERAL(5) => '5'
    QUOTE_LITERAL(NULL) => NULL
    QUOTE_NULLABLE(NULL) = 'NULL' => true
    QUOTE_IDENT('name') => name
    QUOTE_IDENT('left') => "left"
    QUOTE_IDENT('a"b') => "a""b"
    'b' COLLATE "C" > 'a' => true
    ENCODE(DECODE('YWJj', 'base64'), 'hex') => 616263
  `)
})

test('numbers by a template', () => {
  checkExpressions(`
    '|' || TO_CHAR(1234.5, '9,999.99') => | 1,234.50
    '|' || TO_CHAR(-12.345, '9,999.99') => |   -12.35
    '|' || TO_CHAR(0.1, '9.9') => |  .1
    TO_CHAR(0, 'FM9.9') => 0.
    TO_CHAR(5, 'FM990.09') => 5.0
    TO_CHAR(12, 'FM0000') => 0012
    TO_CHAR(12345, 'FM999') => ###
    '|' || TO_CHAR(5, 'S999') => |  +5
    TO_CHAR(-5, 'FM999S') => 5-
    TO_CHAR(-1234.5, 'MI9,999.9') => -1,234.5
    '|' || TO_CHAR(-12, '999PR') => | <12>
    '|' || TO_CHAR(-0.1, '999') => |   0
    TO_CHAR(1.5::DOUBLE, 'FM9G999D00 "euros"') => 1.50 euros
    TO_CHAR(0.125::DOUBLE, 'FM9.99') => .12
    TO_CHAR(0.375::DOUBLE, 'FM9.99') => .38
    TO_CHAR(-1.005::DOUBLE, 'FM9.99') => -1.
    TO_CHAR(2.5::DOUBLE, 'FM9') => 2
    TO_CHAR(1e40::DOUBLE, 'FM999') => ###
    TO_CHAR(1e40::DOUBLE, 'FM999.99') => ###.
    TO_CHAR(-0.5::DOUBLE, 'FM9') => -0
    TO_CHAR(12345678901234.567::DOUBLE, '99999999999999.9999') = ' 12345678901234.6' => true
    TO_CHAR(123456789012345.678::DOUBLE, '999999999999999.99') = ' 123456789012346' => true
    TO_CHAR(1e-300::DOUBLE, 'FM0.99') => 0.
    TO_CHAR(1, '9.9.9') => error: multiple decimal points
    TO_CHAR(1, 'RN') => error: RN in TO_CHAR of a number is not supported
    TO_CHAR(1, REPEAT('9', 1001)) => error: a template of TO_CHAR has at most 1000 characters
  `)
})

test('functions of numbers', () => {
  checkExpressions(`
    ABS(-5) => 5
    ABS(-5.50) => 5.50
    SIGN(-2) => -1
    CEIL(1.2) => 2
    CEIL(-1.2) => -1
    FLOOR(-1.2) => -2
    FLOOR(5) => 5
    ROUND(2.5) => 3
    ROUND(2.345, 2) => 2.35
    ROUND(-2.5) => -3
    ROUND(1234.5, -2) => 1200
    ROUND(CAST(2.5 AS DOUBLE)) => 2
    ROUND(CAST(2.345 AS DOUBLE), 2) => 2.35
    TRUNC(2.349, 2) => 2.34
    TRUNC(-2.9) => -2
    TRUNC(CAST(2.999 AS DOUBLE), 1) => 2.9
    MOD(7, 3) => 1
    POWER(2, 10) => 1024
    2 ^ 3 => 8
    SQRT(16) => 4
    SQRT(-1) => error: cannot take square root of a negative number
    CBRT(27) => 3
    EXP(0) => 1
    LN(1) => 0
    LN(0) => error: cannot take logarithm of zero
    LOG(1000) => 3
    LOG(2, 8) => 3
    PI() => 3.141592653589793
    GCD(12, 18) => 6
    LCM(4, 6) => 12
    FACTORIAL(5) => 120
    DIV(7, 2) => 3
    DIV(-7.5, 2) => -3
    DIV(7, 0.75) => 9
    DIV(7.5, 0) => error: division by zero
    5 BETWEEN SYMMETRIC 9 AND 1 => true
    5 NOT BETWEEN SYMMETRIC 1 AND 9 => false
    5 BETWEEN SYMMETRIC NULL AND 1 => NULL
    5 BETWEEN SYMMETRIC NULL AND 9 => NULL
    5 & 3 => 1
    5 | 3 => 7
    5 # 3 => 6
    ~5 => -6
    1 << 4 => 16
    -16 >> 2 => -4
    DEGREES(PI()) => 180
    POWER(0, -1) => error: zero raised to a negative power is undefined
    ATAN2(0, 1) => 0
  `)
})

test('dates, times and intervals', () => {
  checkExpressions(`
    DATE '2026-01-31' + INTERVAL '1 month' => 2026-02-28 00:00:00
    DATE '2026-01-31' + 1 => 2026-02-01
    DATE '2026-03-01' - DATE '2026-02-01' => 28
    TIMESTAMP '2026-03-08 11:15:00' - INTERVAL '1 day 2 hours' => 2026-03-07 09:15:00
    TIMESTAMP '2026-03-08 11:15:00' - TIMESTAMP '2026-03-07 10:00:00' => 1 day 01:15:00
    INTERVAL '1 day' * 2 => 2 days
    INTERVAL '1 month' / 2 => 15 days
    NOW() => 2026-03-08 11:15:00.5
    CURRENT_DATE => 2026-03-08
    NOW() + '1 day' => 2026-03-09 11:15:00.5
    EXTRACT(YEAR FROM TIMESTAMP '2026-03-08 11:15:30.5') => 2026
    EXTRACT(SECOND FROM TIMESTAMP '2026-03-08 11:15:30.5') => 30.500000
    EXTRACT(DOW FROM DATE '2026-03-08') => 0
    EXTRACT(ISODOW FROM DATE '2026-03-08') => 7
    EXTRACT(DOY FROM DATE '2026-03-08') => 67
    EXTRACT(WEEK FROM DATE '2026-01-01') => 1
    EXTRACT(WEEK FROM DATE '2021-01-01') => 53
    EXTRACT(ISOYEAR FROM DATE '2021-01-01') => 2020
    EXTRACT(QUARTER FROM DATE '2026-05-01') => 2
    EXTRACT(CENTURY FROM DATE '2000-12-31') => 20
    EXTRACT(EPOCH FROM TIMESTAMP '1970-01-02') => 86400.000000
    EXTRACT(EPOCH FROM INTERVAL '1 day') => 86400.000000
    EXTRACT(HOUR FROM INTERVAL '26 hours') => 26
    EXTRACT(foo FROM DATE '2026-01-01') => error: unit "foo" not recognized for type TIMESTAMP
    DATE_PART('hour', TIMESTAMP '2026-03-08 11:15:30') => 11
    DATE_TRUNC('month', TIMESTAMP '2026-03-08 11:15:30') => 2026-03-01 00:00:00
    DATE_TRUNC('week', TIMESTAMP '2026-03-08 11:15:30') => 2026-03-02 00:00:00
    DATE_TRUNC('quarter', TIMESTAMP '2026-06-08 11:15:30') => 2026-04-01 00:00:00
    DATE_TRUNC('century', TIMESTAMP '2026-06-08') => 2001-01-01 00:00:00
    DATE_TRUNC('hour', INTERVAL '1 day 26:15:00') => 1 day 26:00:00
    DATE_BIN(INTERVAL '15 minutes', TIMESTAMP '2020-02-11 15:44:17', TIMESTAMP '2001-01-01') => 2020-02-11 15:30:00
    AGE(TIMESTAMP '2001-04-10', TIMESTAMP '1957-06-13') => 43 years 9 mons 27 days
    MAKE_DATE(2026, 2, 29) => error: date/time field value out of range: "2026-2-29"
    TO_TIMESTAMP(0) => 1970-01-01 00:00:00
  `)
})

test('JSON', () => {
  checkExpressions(`
    CAST('{"a": {"b": [1, 2]}}' AS JSON) -> 'a' => {"b": [1, 2]}
    CAST('{"a": {"b": [1, 2]}}' AS JSON) -> 'a' -> 'b' ->> -1 => 2
    CAST('{"a": "x\\ny"}' AS JSON) ->> 'a' = E'x\\ny' => true
    CAST('{"a": null}' AS JSON) ->> 'a' => NULL
    CAST('{"a": {"b": "c"}}' AS JSON) #>> '{a,b}' => c
    CAST('{"a": 1}' AS JSON) ? 'a' => true
    CAST('["a"]' AS JSON) ? 'b' => false
    JSON_TYPEOF('[1]') => array
    JSON_ARRAY_LENGTH('[1, [2, 3]]') => 2
    JSON_LENGTH('{"a": 1, "b": 2}') => 2
    JSON_GET_STR('{"a": "b"}', 'a') => b
    JSON_GET_INT('{"a": [5]}', 'a', 0) => 5
    JSON_GET_BOOL('{"a": true}', 'a') => true
    JSON_CONTAINS('{"a": 1}', 'b') => false
    JSON_OBJECT_KEYS('{"a": 1, "b": 2}') => ["a","b"]
  `)
})

test('ids are of their moment', () => {
  assert.match(shown('UUID_V7()'), /^019ccd28-5d14-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/)
  assert.match(shown('ULID()'), /^[0-9A-HJKMNP-TV-Z]{26}$/)
  assert.match(
    shown('GEN_RANDOM_UUID()'),
    /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/,
  )
  assert.equal(shown('SNOWFLAKE_ID()'), '1')
  assert.equal(shown('CURRENT_USER'), 'root')
  const random = Number(shown('RANDOM()'))
  assert.ok(random >= 0 && random < 1)
})

test('functions of texts take a UUID as its text', () => {
  checkExpressions(`
    LENGTH(UUID_V7()) => 36
    UPPER(CAST('550e8400-e29b-41d4-a716-446655440000' AS UUID)) => 550E8400-E29B-41D4-A716-446655440000
  `)
})

test('what KalamDB has and Kvorum has not is refused by its name', () => {
  assert.throws(() => shown('FILE("photo")'), { code: 'FILE_MISUSE' })
  assert.throws(() => shown("VECTOR_SEARCH('t', 'v', '[1]', 3)"), { code: 'NOT_SUPPORTED' })
})

test('unknown names are answered with the nearest known', () => {
  assert.throws(() => shown('LENGHT(1)'), {
    message: 'function lenght(INT) does not exist',
    hint: 'did you mean length?',
  })
  assert.throws(() => shown('LENGTH(1)'), {
    message: 'function length(INT) does not exist',
    hint: 'length(text), length(bytes)',
  })
  assert.equal(shown("+ 'a'::text"), 'a')
  assert.throws(() => shown('1 + TRUE'), { message: 'operator does not exist: INT + BOOLEAN' })
})

test('forms of the syntax cannot be called by name', () => {
  assert.throws(() => shown('"case"(false, 1)'), { message: 'function case(BOOLEAN, INT) does not exist' })
  assert.throws(() => shown('"in"(1)'), { message: 'function in(INT) does not exist' })
})

test('more text than any row holds is refused before it is made', () => {
  for (const text of [
    "REPEAT('ab', 100000000)",
    "LPAD('a', 2000000000)",
    "REPLACE(REPEAT('a', 2000000), 'a', 'bbbbbbbbb')",
  ]) {
    assert.throws(() => shown(text), { code: 'TEXT_TOO_LONG' }, text)
  }
})

test('no nesting of calls makes a text that cannot be held', () => {
  let text = "REPEAT('a', 10000000)"
  for (let i = 0; i < 3; i++) text = `ENCODE(CAST(${text} AS BYTES), 'hex')`
  assert.throws(() => shown(text), { code: 'TEXT_TOO_LONG_FOR' })
  const list = Array.from({ length: 60 }, () => "REPEAT('a', 10000000)").join(', ')
  assert.throws(() => shown(`JSON_BUILD_ARRAY(${list})`), { code: 'TEXT_TOO_LONG' })
})

test('LIKE never compares for long', () => {
  const text = `REPEAT('a', 100000)`
  assert.equal(shown(`${text} LIKE '%${'a'.repeat(60)}b%'`), 'false')
  assert.throws(() => shown(`${text} LIKE '%' || REPEAT('a', 5000) || '_b%'`), {
    code: 'PATTERN_TOO_SLOW',
  })
})

test('LIKE counts what all pieces of a pattern compare together', () => {
  const text = "REPEAT(REPEAT('a', 400) || 'b', 250)"
  assert.equal(shown(`${text} LIKE '%' || REPEAT('_aab%', 250)`), 'true')
  assert.throws(() => shown(`${text} LIKE '%' || REPEAT('_' || REPEAT('a', 200) || 'b%', 250)`), {
    code: 'PATTERN_TOO_SLOW',
  })
})

test('long parts are found in a time that grows with the text', () => {
  const started = performance.now()
  checkExpressions(`
    STRPOS(${LONG_TEXT}, ${LONG_PART}) => 0
    POSITION(${LONG_PART} IN ${LONG_TEXT} || ${LONG_PART}) => 200001
    LENGTH(REPLACE(${LONG_TEXT} || ${LONG_PART}, ${LONG_PART}, 'c')) => 200001
    LENGTH(SPLIT_PART(${LONG_TEXT}, ${LONG_PART}, -1)) => 200000
    ${LONG_TEXT} LIKE '%' || ${LONG_PART} || '%' => false
  `)
  assert.ok(performance.now() - started < 10_000)
})

test('containment of JSON is bounded', () => {
  const list = (item: string): string => `CAST('[' || REPEAT('${item},', 3000) || '{"a":2}]' AS JSON)`
  assert.throws(() => shown(`${list('{"a":1}')} @> ${list('{"a":2}')}`), { code: 'JSON_TOO_LARGE' })
})

test('a path of JSON is read in a time that grows with its length', () => {
  checkExpressions(`
    CAST('{"a b": {"c,\\"d": 1}}' AS JSON) #> '{ a b , "c,\\"d" }' => 1
    CAST('[[1, 2]]' AS JSON) #> '{0 ,"1" }' => 2
  `)
  const blanks = `CAST('{}' AS JSON) #> ('{' || REPEAT(' ', 200000) || '"}')`
  assert.throws(() => shown(blanks), { code: 'INVALID_TEXT' })
})

test('Q2: QUOTE_IDENT quotes the keywords that it quoted when logs were written', () => {
  const digest = createHash('md5')
    .update([...keywords].sort().join())
    .digest('hex')
  assert.equal(digest, '4c5f84b7d750ac5e17b009fad0282693')
})

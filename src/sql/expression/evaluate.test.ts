/** Tests that operators, conditions, CASE and LIKE return the same results as PostgreSQL. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  boundExpression,
  checkExpressions,
  fixedStatementContext,
  shown,
} from '../../testing/sql/expressions.ts'
import { SqlFailure } from '../errors/failure.ts'
import { compile, evaluateOnce } from './compile.ts'

test('numbers are exact, and what does not fit is an error (Q4)', () => {
  checkExpressions(`
    1 + 2 * 3 => 7
    7 / 2 => 3
    -7 / 2 => -3
    -7 % 3 => -1
    7.0 / 2 => 3.5000000000000000
    1.5 + 1 => 2.5
    0.1 + 0.2 => 0.3
    1.50 * 1.5 => 2.250
    2147483647 + 1 => error: integer out of range
    2147483648 + 1 => 2147483649
    9223372036854775807 - 1 => 9223372036854775806
    9223372036854775807 + 1 => error: bigint out of range
    1 / 0 => error: division by zero
    1.0 / 0 => error: division by zero
    '5' + 3 => 8
    - 5 => -5
    1e2 => 100
  `)
})

test('comparisons and conditions know NULL', () => {
  checkExpressions(`
    1 = 1.0 => true
    1 < 2 AND 2 < 1 => false
    NULL AND false => false
    NULL AND true => NULL
    NULL OR true => true
    NOT NULL => NULL
    NULL = NULL => NULL
    NULL IS NULL => true
    NULL IS NOT DISTINCT FROM NULL => true
    1 IS DISTINCT FROM NULL => true
    'a' < 'b' => true
    1 IN (1, 2) => true
    3 IN (1, NULL) => NULL
    3 NOT IN (1, 2) => true
    5 BETWEEN 1 AND 5 => true
    5 NOT BETWEEN 1 AND 5 => false
    (1, 2) < (1, 3) => true
    (2, 1) <= (1, 3) => false
    (1, 2) = (1, 2) => true
    (1, 2) IN ((3, 4), (1, 2)) => true
    3 = ANY (ARRAY[1, 2, 3]) => true
    3 > ALL (ARRAY[1, 2, 3]) => false
    (1 = 1) IS TRUE => true
    '2026-01-02' > DATE '2026-01-01' => true
  `)
})

test('CASE and COALESCE leave out what must not be computed', () => {
  checkExpressions(`
    CASE WHEN true THEN 1 ELSE 1 / 0 END => 1
    CASE 2 WHEN 1 THEN 'one' WHEN 2 THEN 'two' END => two
    CASE WHEN false THEN 1 END => NULL
    CASE WHEN true THEN 1 ELSE 2.5 END => 1.0
    COALESCE(NULL, 2, 1 / 0) => 2
    NULLIF(1, 1) => NULL
    NULLIF(1, 2) => 1
    GREATEST(1, NULL, 3) => 3
    LEAST(2, 1.5) => 1.5
    false AND 1 / 0 = 1 => false
    true OR 1 / 0 = 1 => true
  `)
})

test('LIKE and ILIKE match as PostgreSQL does', () => {
  checkExpressions(`
    'abc' LIKE 'a%' => true
    'abc' LIKE '_b_' => true
    'abc' LIKE 'b%' => false
    'abc' LIKE '%c' => true
    'abcabc' LIKE 'a%b%c' => true
    'a%c' LIKE 'a\\%c' => true
    'abc' LIKE 'a\\%c' => false
    'a%c' LIKE 'a!%c' ESCAPE '!' => true
    'ABC' ILIKE 'a%C' => true
    'ÄÖ' ILIKE 'äö' => true
    '😀x' LIKE '_x' => true
    '' LIKE '%' => true
    '' LIKE '_' => false
    'ab' LIKE 'a%ab' => false
    'a' LIKE 'a\\' => error: LIKE pattern must not end with escape character
    'abc' NOT LIKE 'a%' => false
  `)
})

test('a literal that is none of its type is named with its place', () => {
  assert.throws(() => shown(`1 + CAST('abc' AS INT)`), { code: 'INVALID_TEXT', at: 5 })
  assert.throws(() => shown(`1 = 'abc'`), { code: 'INVALID_TEXT', at: 3 })
})

test('Q8: what a statement did too much of is no matter of one place', () => {
  const { expression, inputs } = boundExpression("LENGTH(REPEAT('a', 3)) + LENGTH('b')")
  let calls = 0
  const spend = (): void => {
    if (++calls > 2) throw new SqlFailure('TOO_MANY_STEPS', ['2'])
  }
  const frame = { values: inputs.values, context: { ...fixedStatementContext(), spend } }
  assert.throws(() => evaluateOnce(expression, frame), { code: 'TOO_MANY_STEPS', at: -1 })
  assert.equal(calls, 3)
})

test('a pattern that failed fails again, whatever its closure has seen (Q2)', () => {
  const { expression } = boundExpression("'a%' LIKE 'a|%' ESCAPE '|'")
  const evaluate = compile(expression)
  const matches = (pattern: string, mark: string): unknown => {
    const values = ['a%', pattern, mark]
    return evaluate({ at: () => null }, { values, context: fixedStatementContext() })
  }
  assert.equal(matches('a|%', '|'), true)
  assert.equal(matches('a|%', '!'), false)
  assert.throws(() => matches('a|', '|'), { code: 'PATTERN_ENDS_IN_ESCAPE' })
  assert.equal(matches('a|%', '|'), true)
  for (let run = 0; run < 2; run++) assert.throws(() => matches('a|%', '||'), { code: 'INVALID_ESCAPE' })
})

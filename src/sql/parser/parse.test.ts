/** Tests of the parser: syntax trees, literals and error positions. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SqlFailure } from '../errors/failure.ts'
import { parse } from './parse.ts'
import type { ExpressionSyntax } from './query-syntax.ts'
import { sourcePositionOf } from './source-position.ts'
import type { ParsedStatement } from './syntax.ts'

function only(text: string): ParsedStatement {
  const [parsed, ...others] = parse(text)
  assert.ok(parsed !== undefined && others.length === 0)
  return parsed
}

function failureOf(text: string): SqlFailure {
  try {
    parse(text)
  } catch (error) {
    if (error instanceof SqlFailure) return error
    throw error
  }
  return assert.fail(`${text} was accepted`)
}

/** Parses SELECT `text`, and prints the expression fully parenthesized. */
function grouped(text: string): string {
  const { statement } = only(`SELECT ${text}`)
  assert.ok(statement.kind === 'select' && statement.query.body.kind === 'select')
  return show(statement.query.body.items[0]?.expression)
}

function show(node: ExpressionSyntax | undefined): string {
  switch (node?.kind) {
    case 'column':
      return node.name
    case 'unary':
      return `(${node.operator} ${show(node.operand)})`
    case 'binary':
      return `(${show(node.left)} ${node.operator} ${show(node.right)})`
    case 'is':
      return `(${show(node.operand)} is ${node.what})`
    case 'distinct':
      return `(${show(node.left)} distinct ${show(node.right)})`
    case 'like':
      return `(${show(node.operand)} ${node.isNegated ? 'not ' : ''}like ${show(node.pattern)})`
    case 'between':
      return `(${show(node.operand)} between ${show(node.low)} ${show(node.high)})`
    case 'cast':
      return `${show(node.operand)}::${node.type.name}`
    default:
      return node?.kind ?? ''
  }
}

describe('parsing of SQL', () => {
  test('a text holds several statements, each with its own text, values and parameters', () => {
    const parsed = parse(" ; SELECT 1;; INSERT INTO t VALUES ('a''b', $3) ; ")
    assert.deepEqual(
      parsed.map(({ statement, text, literals, parameters }) => [statement.kind, text, literals, parameters]),
      [
        ['select', 'SELECT 1', [{ kind: 'integer', text: '1' }], 0],
        ['insert', "INSERT INTO t VALUES ('a''b', $3)", [{ kind: 'text', text: "a'b" }], 3],
      ],
    )
  })

  test('statements that differ in values only share one tree; places in a select list are no values', () => {
    const first = only("SELECT a FROM t WHERE b = 1 AND c = 'x' AND d IS NOT NULL")
    const second = only("SELECT a FROM t WHERE b = 22 AND c = '' AND d IS NOT NULL")
    assert.equal(first.statement, second.statement)
    assert.deepEqual(second.literals, [
      { kind: 'integer', text: '22' },
      { kind: 'text', text: '' },
    ])
    assert.notEqual(
      only('SELECT a FROM t WHERE b = 1.5').statement,
      only('SELECT a FROM t WHERE b = 1').statement,
    )
    assert.notDeepEqual(
      only('SELECT a, b FROM t ORDER BY 1').statement,
      only('SELECT a, b FROM t ORDER BY 2').statement,
    )
    assert.notDeepEqual(
      only("SELECT a - INTERVAL '1 day'").statement,
      only("SELECT a - INTERVAL '2 days'").statement,
    )
  })

  test('operators bind as in PostgreSQL', () => {
    const cases = {
      'a + b * c ^ d ^ e - f': '((a + (b * ((c ^ d) ^ e))) - f)',
      '- a ^ b': '((- a) ^ b)',
      '- a::int': '(- a::int)',
      'a || b + c || d': '((a || (b + c)) || d)',
      '~ a + b': '(~ (a + b))',
      'NOT a = b AND c OR d': '(((not (a = b)) and c) or d)',
      'a = NOT b AND c': '((a = (not b)) and c)',
      'a = b IS NULL = c': '(((a = b) is null) = c)',
      'a BETWEEN b AND c AND d': '((a between b c) and d)',
      'a = b NOT LIKE c || d': '(a = (b not like (c || d)))',
      'a IS DISTINCT FROM b + c': '(a distinct (b + c))',
      'a->b->>c = d': '(((a -> b) ->> c) = d)',
      'a <=-b': '(a <= (- b))',
      'a OR b OR c OR d': '((a or b) or (c or d))',
    }
    for (const [text, expected] of Object.entries(cases)) assert.equal(grouped(text), expected, text)
    for (const text of ['a < b < c', 'a LIKE b LIKE c', 'a IS DISTINCT FROM b IS NULL']) {
      assert.equal(failureOf(`SELECT ${text}`).code, 'SYNTAX', text)
    }
  })

  test('values in every form mean what they mean in PostgreSQL', () => {
    const { literals } = only(
      `SELECT 'a''b', 'a'\n 'b', E'\\t\\x41\\u00e9\\'', $$a'b$$, $x$a$$b$x$, N'n', X'0fA0', 0x1F, 1_000, 1.50, .5, 1e3`,
    )
    assert.deepEqual(
      literals.map((literal) =>
        literal.kind === 'bytes' ? literal.value : 'text' in literal && literal.text,
      ),
      [
        "a'b",
        'ab',
        "\tAé'",
        "a'b",
        'a$$b',
        'n',
        Buffer.from('0fa0', 'hex'),
        '31',
        '1000',
        '1.50',
        '.5',
        '1e3',
      ],
    )
  })

  test('nothing is in an empty list, as programs write it', () => {
    const { literals } = only('SELECT a IN (), a NOT IN ()')
    assert.deepEqual(literals, [
      { kind: 'boolean', value: false },
      { kind: 'boolean', value: true },
    ])
  })

  test("KalamDB's words and older clauses are known", () => {
    const cases = {
      'CREATE SHARED TABLE a.t (id INT PRIMARY KEY) STORAGE x FLUSH INTERVAL 300s ROW_THRESHOLD 10 TTL 5': [
        'storage_id=x',
        'flush_policy=interval:300,rows:10',
        'ttl_seconds=5',
      ],
      "CREATE TABLE t (id INT) WITH (TYPE = 'SHARED', USE_USER_STORAGE=TRUE)": [
        'type=SHARED',
        'use_user_storage=true',
      ],
      "CREATE STORAGE s TYPE 'filesystem' PATH '/x'": ['type=filesystem', 'path=/x'],
    }
    for (const [text, expected] of Object.entries(cases)) {
      const { statement } = only(text)
      assert.ok('options' in statement && Array.isArray(statement.options), text)
      assert.deepEqual(
        statement.options.map(({ name, value }) => `${name}=${value}`),
        expected,
      )
    }
    const kinds = {
      "INSERT INTO t (id) VALUES (1) AS USER 'alice'": 'execute as',
      'STORAGE FLUSH ALL IN NAMESPACE n': 'flush',
      'DESC t HISTORY': 'describe',
      'SHOW TABLES IN NAMESPACE n': 'show',
      'USE NAMESPACE n': 'use namespace',
      "CREATE USER 'u' WITH PASSWORD 'p'": 'create user',
      "EXECUTE AS 'bob' (SELECT 1)": 'execute as',
      "RESET CONSUMER GROUP 'g' ON n.x TO 0": 'reset consumer group',
      'CREATE USER TABLE t (id INT)': 'create table',
      'SELECT default.t.a FROM default.t WHERE t.a = 1': 'select',
      'INSERT INTO default.t (a) VALUES (DEFAULT)': 'insert',
      'USE default': 'use namespace',
      'SET search_path TO shop': 'use namespace',
    }
    for (const [text, kind] of Object.entries(kinds)) assert.equal(only(text).statement.kind, kind, text)
  })

  test('an error names its place in the whole text', () => {
    const text = "SELECT 'é',\n  1;\nSELECT a FRM t WHERE x"
    const failure = failureOf(text)
    assert.equal(failure.message, 'syntax error at or near "t"')
    assert.deepEqual(sourcePositionOf(text, failure.at), {
      line: 3,
      column: 14,
      offset: text.indexOf(' t WHERE') + 1,
    })
  })

  test('common mistakes get a hint', () => {
    const cases = {
      'SELCT 1': /did you mean SELECT/,
      'SELECT * FORM t': /did you mean FROM/,
      'SELECT * FROM t WERE a = 1': /did you mean WHERE before it/,
      'SELECT a, FROM t': /remove the extra comma/,
      'INSERT INTO t VALUES (1 2)': /a comma or an operator missing/,
      'CREATE TABLE t (id INT PRIMARY KEY name TEXT)': /a comma or \) is expected/,
      'CREATE TABLE t (id INT, order INT)': /"order"/,
      'CREATE TABEL t (a INT)': /did you mean TABLE/,
      "UPDATE 't' SET a = 1": /use double quotes for names; single quotes/,
      'SELECT * FROM `t`': /double quotes/,
      'SELECT `a` FROM t': /use double quotes for names, not backticks/,
      'SELECT * FROM t WHERE a = ?': /\$1, \$2/,
      'SELECT * FROM t LIMIT 5, 10': /LIMIT n OFFSET m/,
      'SELECT ‘a’': /U\+2018/,
      'SELECT * FROM t FOR INSERT': /KEY SHARE is expected/,
      'SELECT * FROM t FETCH FIRST ROW WITH TIES': /requires ORDER BY/,
      'SELECT * FROM t, LATERAL u': /a subquery or a function call/,
      'SELECT * FROM t ORDER BY a COLLATE "de_DE"': /sorted by their bytes/,
    }
    for (const [text, hint] of Object.entries(cases)) assert.match(failureOf(text).hint, hint, text)
  })
})

test('a chain counts toward the nesting of its first operand', () => {
  for (const [first, link, before] of [
    ['1', ' + 1', 'SELECT '],
    ['SELECT 1', ' UNION SELECT 1', ''],
    ['t JOIN t ON true', ' JOIN t ON true', 'SELECT 1 FROM '],
  ] as const) {
    const nested = (levels: number): string =>
      `${before}${'('.repeat(levels)}${first}${`)${link.repeat(400)}`.repeat(levels)}`
    assert.equal(parse(nested(2)).length, 1)
    assert.throws(() => parse(nested(20)), { code: 'TOO_DEEP' }, link)
  }
})

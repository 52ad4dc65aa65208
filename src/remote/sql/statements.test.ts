/** Tests of splitting lines of SQL into requests: one statement or one transaction, wherever the semicolons are. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatementReader } from './statements.ts'

/** Returns each request with its line number, and the remainder at the end. */
function read(text: string): string[] {
  const reader = new StatementReader()
  const pieces = (text.match(/[^\n]*\n|[^\n]+$/g) ?? []).flatMap((line) => reader.add(line))
  const rest = reader.rest()
  return [...pieces, ...(rest === null ? [] : [rest])].map((piece) => `${piece.line}: ${piece.text}`)
}

const cases = [
  ['many lines', 'SELECT 1,\n  2;\n\nSELECT 3;', ['1: SELECT 1,\n  2;', '4: SELECT 3;']],
  ['many in one line', 'SELECT 1; SELECT 2; SELECT', ['1: SELECT 1;', '1: SELECT 2;', '1: SELECT']],
  ['semicolons in texts', `SELECT ';\n;', ";" /* ; */ -- ;\n;`, [`1: SELECT ';\n;', ";" /* ; */ -- ;\n;`]],
  ['a text in dollars', 'SELECT $a$;\n$a$;', ['1: SELECT $a$;\n$a$;']],
  [
    'a transaction',
    'BEGIN;\nSELECT 1;\nCOMMIT; SELECT 2;',
    ['1: BEGIN;\nSELECT 1;\nCOMMIT;', '3: SELECT 2;'],
  ],
  [
    'a transaction with semicolons in lists',
    "BEGIN;\nINSERT INTO t VALUES (';'),\n(';'),\n('');\nCOMMIT;\nSELECT 1;",
    ["1: BEGIN;\nINSERT INTO t VALUES (';'),\n(';'),\n('');\nCOMMIT;", '6: SELECT 1;'],
  ],
  [
    'a transaction with a savepoint',
    'BEGIN;\nSELECT 1; SAVEPOINT a;\nROLLBACK TO a;\nEND; BEGIN; END;',
    ['1: BEGIN;', '2: SELECT 1;', '2: SAVEPOINT a;', '3: ROLLBACK TO a;', '4: END;', '4: BEGIN; END;'],
  ],
  [
    'a function with a list of statements',
    'CREATE PROCEDURE p() BEGIN ATOMIC\nSELECT CASE WHEN a THEN 1 END;\nEND; SELECT 2;',
    ['1: CREATE PROCEDURE p() BEGIN ATOMIC\nSELECT CASE WHEN a THEN 1 END;\nEND;', '3: SELECT 2;'],
  ],
  ['an open list', "SELECT (';',\n", ["1: SELECT (';',"]],
  ['an open transaction', 'START TRANSACTION;\nSELECT 1;', ['1: START TRANSACTION;\nSELECT 1;']],
  ['what is no SQL', 'SELECT \u0001;\nSELECT 1;', ['1: SELECT \u0001;', '2: SELECT 1;']],
  ['an open text', "SELECT 'a;\nSELECT 1;", ["1: SELECT 'a;\nSELECT 1;"]],
  ['comments alone', '-- nothing\n/* at all */', []],
  ['nothing', '\n\n', []],
  ['lone semicolons', 'SELECT 1;;\n-- none\n;\nSELECT 2; ;', ['1: SELECT 1;', '4: SELECT 2;']],
  ['lines of Windows', "SELECT 'a\r\nb';\r\nSELECT\r\n2;\r\n", ["1: SELECT 'a\r\nb';", '3: SELECT\r\n2;']],
] as const
for (const [what, text, wanted] of cases) {
  test(`requests are cut out of ${what}`, () => assert.deepEqual(read(text), wanted))
}

test('a long statement is not read again for each of its lines', () => {
  const lines = Array.from({ length: 30_000 }, (_, at) => `(${at}, 'x;'),`)
  const sinceMs = performance.now()
  const [request] = read(['INSERT INTO t VALUES', ...lines, "(0, '');"].join('\n'))
  assert.equal(request?.split('\n').length, 30_002)
  assert.ok(performance.now() - sinceMs < 5_000)
})

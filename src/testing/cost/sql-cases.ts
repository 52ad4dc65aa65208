/** Worst-case SQL requests for CPU time or memory that stay just within the limits. */

export interface SqlCase {
  readonly name: string
  /** Requests that run first, one after the other. */
  readonly setup: readonly string[]
  readonly request: string
}

function list(length: number, item: (at: number) => string, separator = ', '): string {
  return Array.from({ length }, (_none, at) => item(at)).join(separator)
}

export const SQL_CASES: readonly SqlCase[] = [
  {
    name: 'UPDATE that matches 25 LIKE patterns of 200 000 pieces',
    setup: [
      'CREATE TABLE patterns (id INT PRIMARY KEY, t TEXT, b BOOLEAN)',
      `INSERT INTO patterns (id, t) VALUES ${list(25, (at) => `(${at}, '0%')`)}`,
    ],
    request: 'UPDATE patterns SET b = REPEAT(t, 200000) LIKE REPEAT(t, 200000)',
  },
  {
    name: 'UPDATE that parses 1 MB of JSON 35 times',
    setup: [
      'CREATE TABLE documents (id INT PRIMARY KEY, body TEXT, n INT)',
      "INSERT INTO documents VALUES (1, '[' || REPEAT('{},', 360000) || '1]', 0)",
    ],
    request: `UPDATE documents SET n = ${list(35, () => '(body::JSON IS NULL)::INT', ' + ')} WHERE id = 1`,
  },
  {
    name: 'UPDATE of 5 000 rows with 64 indexes of 3 columns each',
    setup: [
      `CREATE TABLE indexed (id INT PRIMARY KEY, n INT, ${list(30, (at) => `c${at} INT DEFAULT ${at}`)})`,
      ...Array.from(
        { length: 64 },
        (_none, at) => `CREATE INDEX ON indexed (c${at % 30}, c${(at + 1 + Math.floor(at / 30)) % 30}, id)`,
      ),
      ...[0, 2_500].map((from) => `INSERT INTO indexed (id) VALUES ${list(2_500, (at) => `(${from + at})`)}`),
    ],
    request: 'UPDATE indexed SET n = 1',
  },
  {
    name: 'UPDATE that reads 11 copies of a 15 MB column',
    setup: [
      'CREATE TABLE large (id INT PRIMARY KEY, big TEXT, n INT)',
      "INSERT INTO large VALUES (1, REPEAT('x', 15000000), 0)",
    ],
    request: `UPDATE large SET n = LENGTH(GREATEST(${list(11, () => 'big')})) WHERE id = 1`,
  },
  {
    name: 'Request of 4 SELECTs that return 60 MB each',
    setup: [],
    request: list(4, () => `SELECT ${list(4, () => "REPEAT('x', 15000000)")}`, '; '),
  },
  {
    name: 'SELECT of 400 times * from a table of 900 columns',
    setup: [
      `CREATE TABLE wide (id INT PRIMARY KEY, ${list(900, (at) => `c${at} INT`)})`,
      'INSERT INTO wide (id) VALUES (1)',
    ],
    request: `SELECT ${list(400, () => '*')} FROM wide`,
  },
]

/** Worst-case SQL requests for CPU time or memory that stay just within the limits. */

export interface SqlCase {
  readonly name: string
  /** Requests that run first, one after the other. */
  readonly setup: readonly string[]
  readonly request: string
  readonly dialect?: 'postgres'
}

function list(length: number, item: (at: number) => string, separator = ', '): string {
  return Array.from({ length }, (_none, at) => item(at)).join(separator)
}

/** Four rows that each have nearly the most tokens fill a command. */
function ginCase(what: string, type: string, value: string, operatorClass = ''): SqlCase {
  return {
    name: `UPDATE that adds 4 rows to a GIN index, each with ${what}`,
    dialect: 'postgres',
    setup: [
      'CREATE EXTENSION pg_trgm',
      `CREATE TABLE searched (id int PRIMARY KEY, value ${type}, is_shown boolean)`,
      `CREATE INDEX ON searched USING gin (value ${operatorClass}) WHERE is_shown`,
      ...[1, 2, 3, 4].map((id) => `INSERT INTO searched SELECT ${id}, ${value}`),
    ],
    request: 'UPDATE searched SET is_shown = true',
  }
}

/** One call of a function of text search or pgcrypto. */
function callCase(what: string, call: string): SqlCase {
  return {
    name: `SELECT that ${what}`,
    dialect: 'postgres',
    setup: ['CREATE EXTENSION pgcrypto'],
    request: `SELECT length((${call})::text)`,
  }
}

export const SQL_CASES: readonly SqlCase[] = [
  ginCase(
    '75 000 lexemes',
    'tsvector',
    "string_agg(n::text, ' ')::tsvector FROM generate_series(1, 75000) n",
  ),
  ginCase('500 000 equal JSON numbers', 'jsonb', "('[' || repeat('1,', 500000) || '1]')::jsonb"),
  ginCase(
    '90 000 trigrams',
    'text',
    "string_agg(chr(20000 + n * n % 19997) || chr(20000 + n % 19993), '') FROM generate_series(1, 45000) n",
    'gin_trgm_ops',
  ),
  ginCase('3 million characters', 'text', "repeat('Äb cd', 630000)", 'gin_trgm_ops'),
  callCase('searches a document of 4 million characters', "to_tsvector('english', repeat('a1 b2 ', 699000))"),
  callCase(
    'searches and highlights a document of a million characters',
    "ts_headline('english', repeat('cat dog ', 131000), 'cat & dog'::tsquery)",
  ),
  callCase(
    'searches for a query of 1 000 words of 96 letters',
    "websearch_to_tsquery('french', (SELECT string_agg(translate(repeat(md5(n::text), 3), '0123456789', 'ghijklmnop'), ' ') FROM generate_series(1, 1000) n))",
  ),
  callCase('hashes with bcrypt at cost 14', "crypt('secret', gen_salt('bf', 14))"),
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
    name: 'UPDATE of 5 000 rows with 128 indexes of 3 columns each',
    setup: [
      `CREATE TABLE indexed (id INT PRIMARY KEY, n INT, ${list(30, (at) => `c${at} INT DEFAULT ${at}`)})`,
      ...Array.from(
        { length: 128 },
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

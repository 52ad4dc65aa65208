/** Tests that reading members from stored jsonb gives what the closures give for the decoded document. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { Jsonb } from '../../sql/types/jsonb.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { pick } from '../../testing/sql/random-values.ts'

/** Few, so that paths often exist. Escapes and UTF-8 make some longer as text than others that sort after them. */
const KEYS = ['', 'a', 'b', '0', '-1', '"', '\n', 'é', 'ab', 'a\\', '\x01\x02', 'a": ', 'coupon', '__proto__']
const LONG_KEYS = ['k'.repeat(200), 'k'.repeat(300)]
const STRINGS = [...KEYS, '7', 'null', 'true', '], ', '{"a": 1}', '\\"', '😀']
const OTHER_SCALARS = 'null true false 0 0.00 7 7.0 70 7.5 7.50 -7 1e30 0.07'.split(' ')

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`

class Generator {
  readonly #random: SeededRandom

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
  }

  /** Some are too large to be read in a span. */
  document(): string {
    const kind = this.#random.below(40)
    if (kind < 2) return 'NULL'
    if (kind > 2) return literal(this.#json(3, 7))
    return literal(`{"": [${'{"a": "]\\""}, '.repeat(3_000)}0], "coupon": ${this.#json(2, 4)}}`)
  }

  /** An expression of DOC, and a condition on it. */
  read(): { readonly value: string; readonly condition: string } {
    const random = this.#random
    const steps = this.#several(3, () => pick(random, [`-> ${this.#step()}`, `#> ${this.#path()}`]))
    const start = random.below(8) === 0 ? `DOC[${literal(this.#key())}]` : 'DOC'
    const json = `(${start} ${steps.slice(0, 1 + random.below(2)).join(' ')})`
    const text = pick(random, [
      `(${json} ->> ${this.#step()})`,
      `(${json} #>> ${this.#path()})`,
      `(DOC ->> ${this.#step()})`,
      `jsonb_extract_path_text(DOC, ${literal(this.#key())}, ${literal(this.#key())})`,
    ])
    const string = (): string => literal(pick(random, STRINGS))
    const test = pick(random, [`${json} ? ${string()}`, `${json} @> ${literal(this.#json(2, 3))}`])
    const condition = pick(random, [
      test,
      test,
      `${json} = ${literal(this.#json(random.below(2), 2))}`,
      `${text} = ${string()}`,
      `${text} <> ${string()}`,
      `${text} IN (${string()}, ${string()}, '7.0')`,
      `${text} LIKE '%a%'`,
      `${text} IS NULL OR ${test}`,
      `CASE WHEN jsonb_typeof(${json}) = 'number' THEN (${json} #>> '{}')::numeric = 7 END`,
    ])
    return {
      value: pick(random, [json, text, text, test]),
      condition: random.below(3) === 0 ? `NOT (${condition})` : condition,
    }
  }

  #json(depth: number, width: number): string {
    const random = this.#random
    const kind = random.below(depth === 0 ? 2 : 2 + 2 * depth)
    if (kind < 2) return kind === 0 ? JSON.stringify(pick(random, STRINGS)) : pick(random, OTHER_SCALARS)
    const value = (): string => this.#json(depth - 1, width)
    if (kind % 3 === 2) return `[${this.#several(width, value)}]`
    return `{${this.#several(width, () => `${JSON.stringify(this.#key())}:${value()}`)}}`
  }

  #key(): string {
    return pick(this.#random, this.#random.below(12) === 0 ? LONG_KEYS : KEYS)
  }

  #step(): string {
    const kind = this.#random.below(30)
    return kind === 0 ? 'NULL::text' : kind < 9 ? `(${this.#random.below(6) - 3})` : literal(this.#key())
  }

  #path(): string {
    const step = (): string => (this.#random.below(20) === 0 ? 'NULL' : literal(this.#key()))
    return `ARRAY[${this.#several(3, step)}]::text[]`
  }

  #several(limit: number, make: () => string): string[] {
    return Array.from({ length: this.#random.below(limit) }, make)
  }
}

async function rowsOf(session: LocalSession, text: string): Promise<unknown> {
  const answer = await session.query(text)
  assert.ok('rows' in answer, `${text.slice(0, 300)}: ${JSON.stringify(answer)}`)
  return answer.rows
}

/** In `docs`, one row is older than the column. The partitions of `parts` have different column ids. */
async function sessionWith(documents: readonly string[]): Promise<LocalSession> {
  const session = new LocalSession()
  for (const text of [
    'CREATE TABLE docs (id int PRIMARY KEY, note text)',
    "INSERT INTO docs VALUES (-1, 'old')",
    `ALTER TABLE docs ADD doc jsonb DEFAULT '{"a": "a", "b": [7], "coupon": 7}'`,
    `INSERT INTO docs VALUES ${documents.map((document, id) => `(${id}, 'new', ${document})`)}`,
    'CREATE TABLE parts (id int, doc jsonb) PARTITION BY RANGE (id)',
    'CREATE TABLE low PARTITION OF parts FOR VALUES FROM (MINVALUE) TO (20)',
    'CREATE TABLE high (doc jsonb, id int)',
    'ALTER TABLE parts ATTACH PARTITION high FOR VALUES FROM (20) TO (MAXVALUE)',
    'INSERT INTO parts SELECT id, doc FROM docs',
  ])
    await rowsOf(session, text)
  return session
}

test('Q19: JSON reads in filters, select lists, grouping and sorting equal the closures', async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const generator = new Generator(seed)
    const session = await sessionWith(Array.from({ length: 60 }, () => generator.document()))
    for (let round = 0; round < 100; round++) {
      const { value, condition } = generator.read()
      const table = round % 5 === 0 ? 'parts' : 'docs'
      for (const text of [
        `SELECT id FROM ${table} WHERE ${condition} ORDER BY id`,
        round % 2 === 0
          ? `SELECT id, ${value}, ${condition} FROM ${table} ORDER BY 2, 1`
          : `SELECT ${value}, count(*) FILTER (WHERE ${condition}) FROM ${table} GROUP BY 1 ORDER BY 1`,
      ]) {
        // Only an operator that is applied to the column itself reads stored bytes.
        const expected = await rowsOf(session, text.replaceAll('DOC', '(CASE WHEN id > -9 THEN doc END)'))
        assert.deepEqual(
          await rowsOf(session, text.replaceAll('DOC', 'doc')),
          expected,
          `seed ${seed}: ${text}`,
        )
      }
    }
  }
})

test('a comparison that CASE skips does not fail', async () => {
  const elements = '(SELECT jsonb_agg(jsonb_build_array(n)) FROM generate_series(1, 1000) n)'
  const session = await sessionWith([elements])
  const contains = `doc @> '[${Array.from({ length: 200 }, () => '[1000]')}]'`
  assert.ok('error' in (await session.query(`SELECT ${contains} FROM parts`)))
  assert.deepEqual(await rowsOf(session, `SELECT CASE WHEN id < 0 THEN ${contains} END FROM low`), [
    ['f'],
    [null],
  ])
})

test('the usual forms decode no document', async (context) => {
  const session = await sessionWith(
    Array.from({ length: 40 }, (_, id) => `'{"a": {"b": ${id}}, "c": ["x"]}'`),
  )
  const at = context.mock.method(StoredRow.prototype, 'at')
  const decodes = async (text: string): Promise<boolean> => {
    at.mock.resetCalls()
    await rowsOf(session, text)
    return at.mock.calls.some(({ result }) => result instanceof Jsonb)
  }
  assert.ok(await decodes('SELECT doc FROM parts'))
  for (const text of [
    "SELECT count(*) FROM parts WHERE doc->'a'->>'b' = '7'",
    "SELECT count(*) FROM parts WHERE doc->'a'->'b' = '7.0'",
    "SELECT count(*) FROM parts WHERE (doc #>> '{a,b}')::int > 7 OR doc ? 'd'",
    `SELECT id FROM high WHERE doc @> '{"a": {"b": 30}, "c": ["x"]}'`,
    "SELECT doc #> '{c,0}', doc['a'] FROM high",
    "SELECT doc->>'c', sum((doc->'a'->'b')::int) FROM parts GROUP BY 1",
    "SELECT id FROM high ORDER BY doc->'a'->>'b' LIMIT 3",
  ])
    assert.equal(await decodes(text), false, text)
})

/** Generators of schemas for the round trips of dumps (dump-round-trip.ts). */

import { SeededChoices } from '../random-choice.ts'
import { ExpressionGenerator } from '../sql/random-queries/expression-generator.ts'
import { textOf } from '../sql/random-queries/fragment.ts'
import { randomQuery } from '../sql/random-queries/query-generator.ts'
import { type RandomTable, randomTables, statementsOf } from '../sql/random-queries/random-tables.ts'
import { readScript } from './scripts.ts'

/** `probes` are statements whose answers show what `statement` has created. A `query` becomes a view. */
export type DumpStep =
  | {
      readonly statement: string
      readonly probes?: readonly string[]
      /** PostgreSQL accepts it only as it is printed. */
      readonly isLenient?: boolean
    }
  | { readonly query: string }

const NO_SUBQUERIES = { hasRoom: () => false, anyRows: () => '', atMostOneRow: () => '' }
/** Generated queries use these for columns, aliases and WITH queries, so new names often collide. */
const NAMES = ['i1', 'i2', 'i3', 'n1', 'n2', 't1', 'd1', 'b1', 'i1_1', 'r1', 'r2', 'w1', '"A b"', '"order"']

/** The answers of these depend on the session, the time or the OIDs. */
const UNREPEATABLE = new RegExp(
  String.raw`\bpg_(?!typeof|catalog\.")|information_schema|current_|localtime|(clock|statement)_timestamp|::oid|` +
    String.raw`\b(now|random|(next|set|curr|last)val)\b`,
  'i',
)

/** Random views, checks, defaults and indexes, whose tables then gain and rename columns. */
export function generatedSchema(seed: number, views: number): DumpStep[] {
  const choices = new SeededChoices(seed)
  const tables = randomTables(choices)
  const changes = (table: string): string[] =>
    choices.times(5, () => {
      const [old, name] = [choices.pick(NAMES.slice(0, 7)), choices.pick(NAMES)]
      const rename = `RENAME ${old} TO ${name}`
      return `ALTER TABLE ${table} ${choices.pick([`ADD ${name} int DEFAULT 2`, rename, rename])}`
    })
  const plain = (statements: readonly string[]): DumpStep[] => statements.map((statement) => ({ statement }))
  return [
    ...plain(tables.flatMap((table) => statementsOf(table, true))),
    ...Array.from({ length: views }, () => ({
      query: textOf(randomQuery(choices.below(2 ** 30), seed, tables, false).text),
    })),
    ...tables.map((table) => constrainedCopy(table, choices)),
    ...plain(tables.flatMap(({ name }) => [...changes(name), ...changes(`${name}_copy`)])),
    ...plain(
      choices.some(tables, 2).map(({ name }) => `ALTER TABLE ${name} RENAME TO ${choices.pick(NAMES)}`),
    ),
  ]
}

/** An empty table, which is probed with the rows of the original. */
function constrainedCopy({ name, columns, rows }: RandomTable, choices: SeededChoices): DumpStep {
  const expressions = new ExpressionGenerator(choices, choices, NO_SUBQUERIES, false)
  const scope = {
    own: columns.map(({ name, family }) => ({ text: name, family })),
    outer: [],
    withQueries: [],
  }
  const value = (own = scope.own): string => textOf(expressions.value({ ...scope, own }, 'number', 3))
  const condition = (): string => textOf(expressions.condition(scope, 2))
  return {
    statement: `CREATE TABLE ${name}_copy (${columns.map((column) => `${column.name} ${column.type}`)},
      given numeric DEFAULT (${value([])}), computed numeric GENERATED ALWAYS AS (${value()}) STORED,
      CHECK (${condition()}));
      CREATE UNIQUE INDEX ON ${name}_copy ((i2 * 0 + ${value()})) WHERE ${condition()}`,
    probes: rows.slice(0, 12).map((row) => `INSERT INTO ${name}_copy VALUES ${row} RETURNING *`),
  }
}

/** Each expression in a view. Every `stride`th is also a default, a check and the condition of an index. */
export function callSchema(calls: readonly string[], stride = 1): DumpStep[] {
  return calls
    .filter((call) => !UNREPEATABLE.test(call))
    .flatMap((call, at): DumpStep[] => {
      const view = { query: `SELECT ${call}` }
      if (at % stride !== 0) return [view]
      const isSame = `given IS NOT DISTINCT FROM (${call})::text`
      const insert = `INSERT INTO call${at} VALUES (1) RETURNING *`
      return [
        view,
        {
          statement: `CREATE TABLE call${at} (id int, given text DEFAULT (${call})::text CHECK (${isSame}))`,
          probes: [insert],
        },
        { statement: `CREATE UNIQUE INDEX ON call${at} (id) WHERE ${isSame}`, probes: [insert] },
      ]
    })
}

/** What a recorded script leaves behind, and its queries as views. */
export function scriptSchema(name: string): DumpStep[] {
  const texts = readScript(name)
    .filter(({ answer }) => !/^--> (error|refused)/.test(answer[0] ?? ''))
    .map(({ text }) => text.replace(/^--.*$/gm, '').trim())
  const queries = texts.filter((text) => /^(SELECT|WITH|VALUES)\b/.test(text) && !UNREPEATABLE.test(text))
  return [
    ...texts
      .filter((text) => /^(CREATE|ALTER|DROP|INSERT|COMMENT) (?!DATABASE|USER|ROLE)/.test(text))
      // The OIDs in the catalogs differ after a restore.
      .filter((text) => !/^CREATE VIEW .*\bFROM pg_proc\b/.test(text))
      // A dump would not see the work of a transaction that stays open.
      .filter((text) => !/\bBEGIN\b(?! ATOMIC)/.test(text))
      .map((statement) => ({ statement })),
    ...[...new Set(queries)].map((query) => ({ query })),
  ]
}

/**
 * Random tables for page queries. They are like those of an application: skewed, with correlated columns, many indexes
 * and views. All have the same columns: i1 is the id, i2 a tenant, i3 a reference to any id, and d1 a creation date.
 */

import type { SeededChoices } from '../../random-choice.ts'
import { LITERALS, type RandomTable, type TypeFamily } from './random-tables.ts'

/** The largest table has enough rows for a scan to exceed its estimate, and to switch to another plan (O4). */
const PAGE_TABLES = { p0: 6, p1: 24, p2: 600 } as const

export const INDEXED_EXPRESSIONS: readonly (readonly [text: string, family: TypeFamily])[] = [
  ['lower(@t1)', 'text'],
  ['(@i3 % 4)', 'integer'],
]
/** In both lists, @ stands for the qualifier of a column. */
export const INDEX_PREDICATES = ['@b1', 'NOT @b1', '@n1 IS NULL', '@i3 IS NOT NULL', "@t1 = 'a'", '@i2 > 1']
export const INDEX_KEYS = [
  'i2',
  'i3',
  'd1',
  't1',
  'b1',
  'n1',
  'i2 d1',
  'i2 d1',
  'i3 d1',
  't1 i2 d1',
  'b1 i3',
  'i2 n1 i1',
]

export function dayLiteral(day: number): string {
  return `DATE '${new Date(Date.UTC(2024, 1, 20 + day)).toISOString().slice(0, 10)}'`
}

export function pageTables(choices: SeededChoices): RandomTable[] {
  return Object.entries(PAGE_TABLES).map(([name, size]) => pageTable(choices, name, size))
}

function pageTable(choices: SeededChoices, name: string, size: number): RandomTable {
  const integer = (name: string) =>
    ({ name, family: 'integer', type: choices.pick(['int', 'bigint']) }) as const
  const [id, tenant] = [integer('i1'), integer('i2')]
  const columns: RandomTable['columns'] = [
    id,
    tenant,
    integer('i3'),
    { name: 'n1', family: 'number', type: choices.pick(['numeric(8,1)', 'double precision']) },
    { name: 't1', family: 'text', type: choices.pick(['text', 'varchar(9)']) },
    { name: 'd1', family: 'date', type: 'date' },
    { name: 'b1', family: 'boolean', type: 'boolean' },
  ]
  const key = choices.pick([[id], [id], [id], [id], [tenant, id], []])
  const direction = (): string =>
    choices.chance(85) ? '' : choices.pick([' DESC', ' NULLS FIRST', ' DESC NULLS LAST'])
  const keys = (names: string): string => `(${names.split(' ').map((one) => one + direction())})`
  const indexes = [
    ...INDEX_KEYS.filter(() => choices.chance(50)).map(keys),
    ...INDEXED_EXPRESSIONS.filter(() => choices.chance(50)).map(([text]) => `(${text})`),
    ...choices
      .some(INDEX_PREDICATES, 3)
      .map((where) => `${keys(choices.pick(['i1', 'i3', 'i2 d1']))} WHERE ${where}`),
  ].map((definition, at) => `CREATE INDEX ${name}_${at} ON ${name} ${definition.replaceAll('@', '')}`)
  if (key.length !== 1) indexes.push(`CREATE UNIQUE INDEX ${name}_id ON ${name} (i1)`)
  const nullPercent = choices.pick([3, 10, 30])
  const orNull = (value: string | number | boolean): string =>
    choices.chance(nullPercent) ? 'NULL' : `${value}`
  const rows = Array.from({ length: size }, (_, at) => {
    // Tenant 1 is large, tenant 2 has only old rows, and tenant 3 only new ones.
    const usual = at < size / 12 ? 2 : at > size - size / 12 ? 3 : 1
    const values = [
      choices.below(1 + choices.below(30)),
      choices.pick(LITERALS.number),
      choices.chance(60) ? "'a'" : choices.pick(LITERALS.text),
      dayLiteral(Math.floor((30 * at) / size) + choices.below(2)),
      choices.chance(15),
    ]
    return `(${at}, ${choices.chance(90) ? usual : choices.pick([0, 4, 5])}, ${values.map(orNull).join(', ')})`
  })
  const plannedRows = choices.pick(
    size > 100 ? [size, size, 1_000, 2_000, 100_000] : [size, 300, 5_000, 1_000_000],
  )
  return { name, columns, key, indexes, rows, plannedRows, views: viewsOf(choices, name) }
}

/** They have the columns of the table, and i1 is still unique. */
function viewsOf(choices: SeededChoices, table: string): string[] {
  const filter = (): string => choices.pick(INDEX_PREDICATES).replaceAll('@', 'a.')
  const select = (from: string, last = 'a.t1, a.d1, a.b1'): string =>
    `SELECT a.i1, a.i2, a.i3, a.n1, ${last} FROM ${from}`
  const all = select(`${table} a`)
  return [
    `${all} WHERE ${filter()}`,
    select(`${table} a ${choices.pick(['', 'LEFT '])}JOIN p0 b ON b.i1 = a.i2`, 'b.t1, a.d1, b.b1'),
    select(`${table}_v0 a`, 'lower(a.t1) AS t1, a.d1, a.n1 IS NULL AS b1'),
    `${all} WHERE a.i2 = 1 UNION ALL ${all} WHERE a.i2 > 1 AND ${filter()}`,
  ]
}

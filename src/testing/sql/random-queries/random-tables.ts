/**
 * Random tables for generated queries. Columns have few distinct values and many NULLs, so that joins match and groups
 * collide. Every number is a multiple of 0.25: arithmetic is then exact in every type and in any order.
 */

import type { SeededChoices } from '../../random-choice.ts'

/** A family of types that can be compared with each other. An integer is also a number. */
export type TypeFamily = 'integer' | 'number' | 'text' | 'date' | 'boolean'

export interface FamilyColumn {
  /** It starts with the first letter of its family, so that columns of one name can be joined. */
  readonly name: string
  readonly family: TypeFamily
}

export interface RandomTable {
  readonly name: string
  readonly columns: readonly (FamilyColumn & { readonly type: string })[]
  /** The primary key, if it is not empty. */
  readonly key: readonly FamilyColumn[]
  readonly indexes: readonly string[]
  readonly rows: readonly string[]
  /** The queries of the views that are named after the table, from name_v0 on. */
  readonly views: readonly string[]
  /** The row count that the planner is given. */
  readonly plannedRows: number
}

export const LITERALS: Readonly<Record<TypeFamily, readonly string[]>> = {
  integer: ['0', '1', '1', '1', '2', '2', '2', '3', '3', '-1'],
  number: ['0.0', '1', '1.0', '1.5', '2.00', '2', '3', '-0.5'],
  text: ["''", "'a'", "'a'", "'b'", "'ab'", "'B'", "'é'"],
  date: ["DATE '2024-02-28'", "DATE '2024-02-29'", "DATE '2024-03-01'", "DATE '1969-12-31'"],
  boolean: ['true', 'false'],
}

const TYPES: Readonly<Record<TypeFamily, readonly string[]>> = {
  integer: ['int', 'int', 'bigint', 'smallint'],
  number: ['numeric(8,1)', 'numeric(12,2)', 'numeric(20,4)', 'double precision'],
  text: ['text'],
  date: ['date'],
  boolean: ['boolean'],
}

/** Values that the other types of the family cannot hold. */
const RARE_VALUES: Readonly<Record<string, string>> = {
  bigint: '3000000000',
  'numeric(12,2)': '1.25',
  'numeric(20,4)': '3000000000',
  'double precision': '1.25',
}

/** Columns, and the percentage of tables that have each. */
const COLUMNS: readonly (readonly [name: string, family: TypeFamily, percent: number])[] = [
  ['i1', 'integer', 100],
  ['i2', 'integer', 100],
  ['n1', 'number', 70],
  ['n2', 'number', 15],
  ['t1', 'text', 65],
  ['d1', 'date', 35],
  ['b1', 'boolean', 20],
]

/** More than one batch of the executor. */
const LARGE_ROWS = 1_100

export function randomTables(choices: SeededChoices): RandomTable[] {
  const sizes = [
    choices.pick([0, 1, 2, 3]),
    4,
    5,
    6,
    7,
    8,
    choices.chance(5) ? LARGE_ROWS + choices.below(1_100) : 12,
  ]
  return sizes.map((size, at) => randomTable(choices, `t${at}`, size))
}

function randomTable(choices: SeededChoices, name: string, size: number): RandomTable {
  const columns = COLUMNS.filter(([, , percent]) => choices.chance(percent)).map(([name, family]) => ({
    name,
    family,
    type: choices.pick(TYPES[family]),
  }))
  const comparable = columns.filter(({ family }) => family !== 'boolean')
  const key = choices.weighted(
    [3, () => []],
    [4, () => columns.slice(0, 1)],
    [3, () => choices.some(comparable, 2)],
  )
  const unique = choices.chance(25) ? choices.some(comparable, 2) : []
  const indexes = [
    ...choices.times(4, () => ['INDEX', choices.some(columns, 2)] as const),
    ...(unique.length > 0 ? [['UNIQUE INDEX', unique] as const] : []),
  ].map(([kind, of], at) => `CREATE ${kind} ${name}_${at} ON ${name} (${namesOf(of)})`)

  const nullPercent = choices.pick([0, 10, 15, 30])
  const randomValue = (column: (typeof columns)[number]): string => {
    const isKey = key.includes(column)
    if (!isKey && choices.chance(nullPercent)) return 'NULL'
    const isSpread = isKey || unique.includes(column) || (size >= LARGE_ROWS && choices.chance(90))
    if (isSpread && column.name === 'i1') return `${choices.below(size >= LARGE_ROWS ? 4 * size : size + 1)}`
    return (choices.chance(5) ? RARE_VALUES[column.type] : undefined) ?? choices.pick(LITERALS[column.family])
  }
  const rows: string[] = []
  const seen = new Set<string>()
  for (let attempt = 0; attempt < 3 * size && rows.length < size; attempt++) {
    const values = columns.map(randomValue)
    const identities = [key, unique].flatMap((of, at) => {
      const parts = of.map((column) => values[columns.indexOf(column)]?.replace(/\.0+$/, ''))
      return of.length === 0 || parts.includes('NULL') ? [] : [`${at} ${parts}`]
    })
    if (identities.some((identity) => seen.has(identity))) continue
    for (const identity of identities) seen.add(identity)
    rows.push(`(${values.join(', ')})`)
  }
  const plannedRows = choices.pick([rows.length, rows.length, 1, 50, 5_000, 1_000_000])
  return { name, columns, key, indexes, rows, views: [], plannedRows }
}

export function namesOf(columns: readonly FamilyColumn[]): string {
  return columns.map(({ name }) => name).join(', ')
}

/** The statements that create and fill a table. Keys and indexes change no result, so they can be left out. */
export function statementsOf(
  { name, columns, key, indexes, rows, views }: RandomTable,
  hasKeys: boolean,
): string[] {
  const definitions = columns.map((column) => `${column.name} ${column.type}`)
  if (hasKeys && key.length > 0) definitions.push(`PRIMARY KEY (${namesOf(key)})`)
  return [
    `CREATE TABLE ${name} (${definitions.join(', ')})`,
    ...(hasKeys ? indexes : []),
    ...(rows.length > 0 ? [`INSERT INTO ${name} VALUES ${rows.join(', ')}`] : []),
    ...views.map((query, at) => `CREATE VIEW ${name}_v${at} AS ${query}`),
  ]
}

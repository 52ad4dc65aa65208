/** The schema and the statements of the replication workload. Every row that a statement writes gets its note. */

import type { SeededChoices } from '../../random-choice.ts'
import { LOW_ROW_LIMIT } from '../transactions/row-limit.ts'
import { PASSWORD } from '../user-oracle.ts'

export const DATABASES = ['postgres', 'second'] as const
/** `loads` is often empty. The old rows of `wholes` are sent in full, and `keyless` has no primary key. */
export const DATA_TABLES = ['items', 'wholes', 'keyless', 'loads'] as const
/** Every publication has it. Most of its rows are deleted by the transaction that has inserted them. */
export const OUTBOX = 'outbox'
export const ALL_TABLES: readonly string[] = [...DATA_TABLES, OUTBOX]
/** Besides `id`. */
export const UNIQUE_COLUMNS = ['u', 'w'] as const
/** The first keeps the attribute REPLICATION, the second loses it, and the third never has it. */
export const ROLES = { reader: 'reader', former: 'former', guest: 'guest' } as const

const IDS = LOW_ROW_LIMIT + 4
const VALUES = IDS + 8
const COLUMNS = 'u int UNIQUE, w int UNIQUE, v int, note text'

const CLUSTER_SETUP = [
  `CREATE DATABASE ${DATABASES[1]}`,
  ...Object.values(ROLES).map(
    (role) => `CREATE ROLE ${role} LOGIN PASSWORD '${PASSWORD}' ${role === ROLES.guest ? '' : 'REPLICATION'}`,
  ),
]

/** The statements of a stage run at the same time, each in its database. */
export const SETUP = [
  CLUSTER_SETUP.map((text) => [DATABASES[0], text] as const),
  DATABASES.map((database) => [database, schemaOf(database)] as const),
]

function schemaOf(database: string): string {
  return [
    ...ALL_TABLES.map(
      (table) =>
        `CREATE TABLE ${table} (id int ${table === 'keyless' ? 'NOT NULL UNIQUE' : 'PRIMARY KEY'}, ${COLUMNS})`,
    ),
    'ALTER TABLE wholes REPLICA IDENTITY FULL',
    'ALTER TABLE keyless REPLICA IDENTITY USING INDEX keyless_id_key',
    ...DATA_TABLES.slice(0, -1).map(
      (table) => `INSERT INTO ${table} SELECT n, n, n, 0, '${database}' FROM generate_series(1, 6) n`,
    ),
    `GRANT CONNECT ON DATABASE ${database} TO ${Object.values(ROLES)}`,
  ].join('; ')
}

/** A query for the rows of the tables, each with the name of its table. */
export function contentsOf(tables: readonly string[]): string {
  return tables.map((table) => `SELECT '${table}', to_json(t)::text FROM ${table} t`).join(' UNION ALL ')
}

/** An expression for a note. A few are so long that their transaction has several chunks. */
export function noteOf(choices: SeededChoices, database: string, token: number): string {
  const note = `'${database} ${token} '`
  return choices.chance(4) ? `${note} || repeat('x', 1500)` : note
}

export function outboxInsert(token: number, note: string): string {
  return `INSERT INTO ${OUTBOX} (id, note) VALUES (${token}, ${note})`
}

/** One statement, or several that belong in one transaction. */
export function rowWrites(choices: SeededChoices, table: string, note: string): readonly string[] {
  const id = (): number => 1 + choices.below(IDS)
  const value = (): string => (choices.chance(20) ? 'NULL' : `${1 + choices.below(VALUES)}`)
  const some = (): string => choices.pick(['true', 'true', `id <= ${id()}`, `id IN (${id()}, ${id()})`])
  const update = (change: string, where: string): string =>
    `UPDATE ${table} SET ${change}, v = v + 1, note = ${note} WHERE ${where}`
  const insert = (key: number): string =>
    `INSERT INTO ${table} (id, u, w, v, note) VALUES (${key}, ${value()}, ${value()}, 0, ${note})`
  const remove = (where: string): string => `DELETE FROM ${table} WHERE ${where}`
  const load = `INSERT INTO ${table} (id, u, w, v, note) SELECT n, n, ${VALUES} - n, 0, ${note}
    FROM generate_series(1, ${choices.pick([3, IDS])}) n`
  const unique = choices.pick(UNIQUE_COLUMNS)
  const key = id()
  const rotated = (column: string, most: number): string =>
    `${column} = ${choices.pick([`${column} % ${most} + 1`, `${most + 1} - ${column}`])}`
  return choices.weighted<readonly string[]>(
    [4, () => [`${insert(key)} ON CONFLICT DO NOTHING`]],
    [2, () => [`${insert(key)} ON CONFLICT (id) DO UPDATE SET u = excluded.u, note = excluded.note`]],
    [3, () => [update(`${unique} = ${value()}`, `id = ${key}`)]],
    [2, () => [update(`id = ${id()}`, `id = ${key}`)]],
    [2, () => [remove(`id = ${key}`)]],
    [3, () => [update(rotated(unique, VALUES), some())]],
    [1, () => [update(`${rotated('u', VALUES)}, ${rotated('w', VALUES)}`, some())]],
    [2, () => [update(rotated('id', IDS), some())]],
    [1, () => [update(`${rotated('id', IDS)}, ${rotated(unique, VALUES)}`, some())]],
    [1, () => [update(`c${choices.below(3)} = v`, some())]],
    [
      2,
      () => [
        update(`${unique} = -${unique}`, 'true'),
        update(`${unique} = ${VALUES + 1} + ${unique}`, 'true'),
      ],
    ],
    [2, () => [remove(`id = ${key}`), `${insert(key)} ON CONFLICT DO NOTHING`]],
    [2, () => [`${insert(key)} ON CONFLICT DO NOTHING`, remove(`id = ${key}`)]],
    [1, () => [`${load} ON CONFLICT DO NOTHING`]],
    [table === 'loads' ? 14 : 0, () => [load]],
    [table === 'loads' ? 14 : 1, () => [choices.pick([`TRUNCATE ${table}`, remove('true')])]],
    [1, () => [choices.pick([`TRUNCATE ${table}`, remove('true')]), load]],
  )
}

/** None of them changes a value that a subscriber has. */
export function schemaChange(choices: SeededChoices, table: string): string {
  return choices.pick([
    `ALTER TABLE ${table} ADD COLUMN IF NOT EXISTS c${choices.below(3)} int`,
    `ALTER TABLE ${table} ADD COLUMN IF NOT EXISTS c${choices.below(3)} int`,
    `ALTER TABLE ${table} ALTER v TYPE ${choices.pick(['int', 'bigint'])} USING v + 0`,
    `TRUNCATE ${table}, ${choices.pick(DATA_TABLES)}`,
  ])
}

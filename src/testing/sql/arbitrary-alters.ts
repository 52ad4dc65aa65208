/** Generated ALTER TABLE statements with several actions, in the SQL that both Kvorum and PostgreSQL accept. */

import type { Random } from '../../lib/random.ts'

const COLUMNS = ['a', 'b', 'c', 'd']

export const CREATE_TABLE = `CREATE TABLE o.t (id INT PRIMARY KEY, a INT, b INT DEFAULT 2, c INT,
  CONSTRAINT k0 CHECK (a < 8), CONSTRAINT u0 UNIQUE (c))`

/** What both databases must agree on after each statement. */
export const OBSERVATIONS = [
  'SELECT * FROM o.t',
  `SELECT column_name, data_type, is_nullable FROM information_schema.columns
    WHERE table_schema = 'o' AND table_name = 't'`,
  `SELECT constraint_name, constraint_type FROM information_schema.table_constraints
    WHERE table_schema = 'o' AND constraint_name NOT LIKE '%not_null'`,
]

export function randomInsert(random: Random, id: number, columns: readonly string[]): string {
  const given = columns.filter(() => random.below(4) > 0)
  const values = given.map(() => (random.below(8) === 0 ? 'NULL' : random.below(10)))
  return `INSERT INTO o.t (${['id', ...given]}) VALUES (${[id, ...values]})`
}

/** `columns` are those that the table has besides its key; most actions name one of them. */
export function randomAlter(random: Random, columns: readonly string[]): string {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T
  const missing = COLUMNS.filter((name) => !columns.includes(name))
  const mostly = (names: readonly string[]): string =>
    pick(names.length > 0 && random.below(8) > 0 ? names : COLUMNS)
  const added = new Set<string>()
  const add = (): string => {
    const name = mostly(missing)
    added.add(name)
    const options = ['', 'DEFAULT 3', 'NOT NULL DEFAULT 4', 'NOT NULL', 'DEFAULT 5 UNIQUE', 'UNIQUE']
    return `ADD COLUMN ${name} INT ${pick([...options, `DEFAULT 6 CHECK (${name} > id)`])}`
  }
  /** Kvorum also allows these on a column that the same statement has added (alter-table.ts). */
  const early = (text: (column: string) => string) => (): string => {
    const name = mostly(columns)
    return added.has(name) ? add() : text(name)
  }
  const actions = [
    add,
    add,
    early((column) => `DROP COLUMN ${pick(['', 'IF EXISTS '])}${column}`),
    early((column) => `ALTER COLUMN ${column} TYPE BIGINT`),
    early((column) => `ALTER COLUMN ${column} DROP ${pick(['NOT NULL', 'DEFAULT'])}`),
    () => `ALTER COLUMN ${mostly(columns)} SET ${pick(['NOT NULL', `DEFAULT ${random.below(10)}`])}`,
    () => `DROP CONSTRAINT ${pick(['', 'IF EXISTS ', 'IF EXISTS '])}${pick(['k0', 'k1', 'u0', 'u1'])}`,
    () =>
      `ADD CONSTRAINT k${random.below(2)} CHECK (${mostly(columns)} ${pick(['< 9', '> 0', '<> 4', '<> id'])})`,
    () => `ADD CONSTRAINT u${random.below(2)} UNIQUE (${[...new Set([mostly(columns), mostly(columns)])]})`,
  ]
  return `ALTER TABLE o.t ${Array.from({ length: 2 + random.below(2) }, () => pick(actions)()).join(', ')}`
}

/**
 * Generated statements on a schema that they keep changing. Every value is a digit, whatever the type of its column, so
 * that keys often collide and any column can be converted to any type. No result depends on the order of a scan.
 */

import type { SeededChoices } from '../random-choice.ts'

export interface DigitColumn {
  readonly name: string
  readonly type: string
}

export interface DigitTable {
  readonly name: string
  readonly columns: readonly DigitColumn[]
  readonly isTemporary?: boolean
  readonly isView?: boolean
  /** It is partitioned. */
  readonly isParent?: boolean
  /** The definitions of its indexes. */
  readonly indexes?: string
}

export const TABLE_NAMES = ['p', 'c', 'g', 'h']
export const DIGITS = [...'0123456789'].map((digit) => `'${digit}'`)
export const DIGIT_SCHEMA = [
  `CREATE TYPE digit AS ENUM (${DIGITS})`,
  'CREATE SEQUENCE s MINVALUE 0 MAXVALUE 9 CYCLE',
  'CREATE TABLE p (id int PRIMARY KEY, a int UNIQUE, b text)',
  'CREATE TABLE c (id int PRIMARY KEY, a int CONSTRAINT k0 REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE, b int)',
  'CREATE TABLE g (id int, a int CONSTRAINT k1 REFERENCES c DEFERRABLE INITIALLY DEFERRED, b digit)',
  'CREATE INDEX i0 ON c (a)',
  ...['p', 'c', 'g'].map((name) => `INSERT INTO ${name} SELECT n, n, '1' FROM generate_series(0, 4) n`),
]

const TYPES = ['int', 'int', 'int', 'bigint', 'smallint', 'text', 'varchar(3)', 'numeric', 'digit']
const COLUMN_NAMES = ['id', 'a', 'b', 'x', 'y']
const ACTIONS = ['NO ACTION', 'RESTRICT', 'CASCADE', 'CASCADE', 'SET NULL', 'SET DEFAULT']

export class RandomStatements {
  readonly #random: SeededChoices
  readonly #tables: readonly DigitTable[]
  readonly views: readonly DigitTable[]
  /** Some conditions are those that a GIN index serves. */
  readonly #usesTokens: boolean

  constructor(random: SeededChoices, relations: readonly DigitTable[], usesTokens: boolean) {
    const tables = relations.filter(({ isView }) => !isView)
    this.views = relations.filter(({ isView }) => isView)
    this.#usesTokens = usesTokens
    this.#random = random
    this.#tables = tables.length > 0 ? tables : [{ name: 'p', columns: [{ name: 'id', type: 'int' }] }]
  }

  /** The target has the alias `t`. */
  write(t = this.table(), returning = this.#random.pick(['', ' RETURNING t.*'])): string {
    const random = this.#random
    const o = this.table()
    const [own, other] = [this.column(t), this.column(o)]
    const where = this.condition(t, 't')
    const set = this.assignments(t)
    const joined = `${number('t', own)} = ${number('o', other)}`
    const insert = `INSERT INTO ${t.name} AS t`
    const values = `VALUES ${[this.row(t), ...random.times(1, () => this.row(t))]}`
    const copied = (from: string): string =>
      `SELECT ${t.columns.map((column) => this.value(column, o, 'o').replace('DEFAULT', 'NULL'))} FROM ${from} o`
    const update = `UPDATE ${t.name} t`
    const greatest = `(SELECT max(${number('o', other)}) FROM ${o.name} o WHERE ${this.condition(o, 'o')})`
    const statement = random.weighted(
      [6, () => `${insert} ${values}`],
      [4, () => `${insert} ${values} ON CONFLICT DO NOTHING`],
      [1, () => `${insert} (${own.name}) VALUES (nextval('s')::text::${own.type})`],
      [3, () => `${insert} ${values} ON CONFLICT (${t.columns[0]?.name}) DO UPDATE ${set} WHERE ${where}`],
      [
        2,
        () =>
          `${insert} ${values} ON CONFLICT (${own.name}) DO UPDATE SET ${own.name} = ${greatest}::text::${own.type}`,
      ],
      [2, () => `${insert} ${copied(o.name)} WHERE ${this.condition(o, 'o')}`],
      [7, () => `${update} ${set} WHERE ${where}`],
      [2, () => `${update} ${set} FROM ${o.name} o WHERE ${joined} AND ${this.condition(o, 'o')}`],
      [2, () => `${update} SET ${own.name} = ${greatest}::text::${own.type} WHERE ${where}`],
      [3, () => `DELETE FROM ${t.name} t WHERE ${where}`],
      [1, () => `DELETE FROM ${t.name} t USING ${o.name} o WHERE ${joined} AND ${this.condition(o, 'o')}`],
      [1, () => `DELETE FROM ${t.name} t WHERE NOT EXISTS (SELECT FROM ${o.name} o WHERE ${joined})`],
      [
        2,
        () =>
          `WITH w AS (DELETE FROM ${o.name} o WHERE ${this.condition(o, 'o')} RETURNING *) ${insert} ${copied('w')}`,
      ],
    )
    return statement + returning
  }

  read(): string {
    const random = this.#random
    const [t, o] = [this.table(), this.table()]
    const [own, other] = [this.column(t).name, this.column(o).name]
    const order = random.pick(['', ' DESC'])
    return random.pick([
      `SELECT * FROM ${t.name} t WHERE ${this.condition(t, 't')}${random.pick(['', ' FOR UPDATE'])}`,
      `SELECT ${own} FROM ${t.name} ORDER BY ${own}${order} LIMIT 3`,
      `SELECT min(${own}), max(${own}) FROM ${t.name}`,
      `SELECT t.*, o.${other} FROM ${t.name} t LEFT JOIN ${o.name} o ON o.${other} = t.${own}`,
      'SELECT * FROM v',
    ])
  }

  schemaChange(): string {
    const random = this.#random
    const t = this.table()
    const { name } = this.column(t)
    const [table, index, type] = [random.pick(TABLE_NAMES), `i${random.below(4)}`, random.pick(TYPES)]
    const cascade = random.pick(['', ' CASCADE'])
    const keys = random.pick([this.names(t), this.names(t), `(${name} IS NULL), ${this.column(t).name}`])
    const partial = random.chance(25) ? ` WHERE ${name} IS NOT NULL` : ''
    const key = random.pick(['PRIMARY KEY', 'PRIMARY KEY', 'UNIQUE', ''])
    return random.weighted(
      [
        20,
        () =>
          `ALTER TABLE ${t.name} ${[this.#alteration(t), ...(random.chance(20) ? [this.#alteration(t)] : [])]}`,
      ],
      [2, () => `ALTER TABLE ${t.name} RENAME ${name} TO ${random.pick(COLUMN_NAMES)}`],
      [1, () => `ALTER TABLE ${t.name} RENAME TO ${table}`],
      [5, () => `CREATE ${random.pick(['', 'UNIQUE '])}INDEX ${index} ON ${t.name} (${keys})${partial}`],
      [2, () => `DROP INDEX ${index}${cascade}`],
      [1, () => `TRUNCATE ${t.name}${cascade}`],
      [1, () => `DROP TABLE ${t.name}${cascade}`],
      [3, () => `CREATE TABLE ${table} (id int ${key}, a int ${this.#reference()}, b ${type})`],
      [1, () => `CREATE TABLE ${table} AS SELECT * FROM ${t.name}`],
      [1, () => `CREATE VIEW v AS SELECT ${this.names(t)} FROM ${t.name}`],
      [1, () => 'DROP VIEW v'],
      [1, () => `ALTER SEQUENCE s RESTART ${random.below(10)}`],
    )
  }

  #alteration(t: DigitTable): string {
    const random = this.#random
    const column = this.column(t)
    const { name } = column
    const [added, constraint, type] = [random.pick(COLUMN_NAMES), `k${random.below(4)}`, random.pick(TYPES)]
    const digit = random.pick(DIGITS)
    const cascade = random.pick(['', ' CASCADE'])
    const validity = random.pick(['', '', ' NOT VALID'])
    const option = random.pick(['', `DEFAULT ${digit}`, `NOT NULL DEFAULT ${digit}`, 'UNIQUE', 'NOT NULL'])
    return random.weighted(
      [4, () => `ADD ${added} ${type} ${option}`],
      [1, () => `ADD ${added} int DEFAULT ${digit} ${this.#reference()}`],
      [1, () => `ADD ${added} int DEFAULT 1 + floor(random())`],
      [1, () => `ADD ${added} int GENERATED ALWAYS AS ((${name} IS NULL)::int) STORED`],
      [2, () => `DROP ${name}${cascade}`],
      [2, () => `ALTER ${name} TYPE ${type}`],
      [2, () => `ALTER ${name} TYPE ${type} USING ${this.#shifted({ name, type }, t.name, column)}`],
      [2, () => `ALTER ${name} ${random.pick(['SET', 'DROP'])} NOT NULL`],
      [2, () => `ALTER ${name} ${random.pick([`SET DEFAULT ${digit}`, 'DROP DEFAULT'])}`],
      [2, () => `ADD CONSTRAINT ${constraint} UNIQUE (${this.names(t)})`],
      [1, () => `ADD PRIMARY KEY (${this.names(t)})`],
      [2, () => `ADD CONSTRAINT ${constraint} CHECK (${name}::text <> ${digit})${validity}`],
      [
        4,
        () =>
          `ADD CONSTRAINT ${constraint} FOREIGN KEY (${name}) ${this.#reference(validity === '')}${validity}`,
      ],
      [3, () => `DROP CONSTRAINT ${random.pick([constraint, constraint, `${t.name}_pkey`])}${cascade}`],
      [1, () => `VALIDATE CONSTRAINT ${constraint}`],
    )
  }

  /** Our commit checks a deferrable key for all rows that it stores, so one that is NOT VALID can fail only here. */
  #reference(isDeferrable = true): string {
    const random = this.#random
    const parent = this.table()
    const columns = random.chance(25) ? ` (${this.column(parent).name})` : ''
    const timing = isDeferrable ? random.pick(['', ' DEFERRABLE', ' DEFERRABLE INITIALLY DEFERRED']) : ''
    const actions = `ON DELETE ${random.pick(ACTIONS)} ON UPDATE ${random.pick(ACTIONS)}`
    return `REFERENCES ${parent.name}${columns} ${actions}${timing}`
  }

  condition(table: DigitTable, alias: string): string {
    const random = this.#random
    const { name, type } = this.column(table)
    const column = `${alias}.${name}`
    const digit = random.pick(DIGITS)
    return random.weighted(
      [5, () => `${column} = ${digit}`],
      [2, () => `${column} IN (${random.some(DIGITS, 4)})`],
      [2, () => `${column} ${random.pick(['<', '>='])} ${digit}`],
      [1, () => `${column} IS NULL`],
      [
        this.#usesTokens ? 6 : 0,
        () => random.pick(tokenConditions({ name: column, type }, random.some(DIGITS, 3))),
      ],
    )
  }

  assignments(t: DigitTable): string {
    return `SET ${this.#random.some(t.columns, 2).map((column) => `${column.name} = ${this.value(column, t, 't')}`)}`
  }

  row({ columns }: DigitTable): string {
    const random = this.#random
    return `(${columns.map(() => random.pick([...DIGITS, ...DIGITS.slice(0, 5), 'NULL', 'DEFAULT']))})`
  }

  value(target: DigitColumn, source: DigitTable, alias: string): string {
    const random = this.#random
    if (random.chance(50)) return random.pick([...DIGITS, 'NULL', 'DEFAULT'])
    return this.#shifted(target, alias, this.column(source))
  }

  #shifted(target: DigitColumn, alias: string, source: DigitColumn): string {
    return `((${number(alias, source)} + ${this.#random.pick([0, 1, 5])}) % 10)::text::${target.type}`
  }

  table(): DigitTable {
    return this.#random.pick(this.#tables)
  }

  column({ columns }: DigitTable): DigitColumn {
    return this.#random.pick(columns)
  }

  names({ columns }: DigitTable): string {
    return this.#random
      .some(columns, 2)
      .map(({ name }) => name)
      .join(', ')
  }
}

/** Conditions that the column has one of `digits`, for each kind of GIN index on an expression. */
export function tokenConditions({ name, type }: DigitColumn, digits: readonly string[]): string[] {
  const query = digits.join('|').replaceAll("'", '')
  return [
    `ARRAY[${name}] && ARRAY[${digits}]::${type}[]`,
    `to_tsvector('simple', ${name}::text) @@ '${query}'`,
  ]
}

function number(alias: string, { name, type }: DigitColumn): string {
  return type === 'integer' ? `${alias}.${name}` : `${alias}.${name}::text::int`
}

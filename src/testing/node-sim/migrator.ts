/**
 * Schema migration workload: a SQL client that changes one table by ALTER TABLE statements with many actions, while it
 * also writes and reads rows (Q18). Each statement replaces a column, a check and an index with ones that carry the
 * statement's own number, so a definition shows which statement made it, and whether all of it came from that one.
 */

import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import type { Machine } from './machine.ts'
import { askSql, writerFor } from './sql-client.ts'
import { check } from './violation.ts'
import { type ClientWorld, pickMachine, repeat } from './workload.ts'

const IDS = 6
const VALUES = 20
const CREATE = `CREATE TABLE IF NOT EXISTS migrated (id INT PRIMARY KEY, n INT, c0 INT DEFAULT 0,
  CONSTRAINT lim CHECK (n < ${VALUES}), CONSTRAINT u0 UNIQUE (c0, id))`

interface Migration {
  /** The number of the migration whose column it drops. */
  readonly parent: number
  /** Its check is `n < bound`. */
  readonly bound: number
  /** Whether its index makes `n` unique. */
  readonly isUnique: boolean
  outcome: 'unknown' | 'succeeded' | 'refused'
}

/** The migrations of all migrators of a cluster. */
export class MigrationOracle {
  /** By their numbers; the first is CREATE TABLE. */
  readonly all: Migration[] = [{ parent: -1, bound: VALUES, isUnique: false, outcome: 'unknown' }]
  readonly counts = { migrationsSucceeded: 0, migrationsRefused: 0 }

  /** Checks that one migration made the whole definition, and returns its number. */
  numberOf(table: TableDefinition, where: string): number {
    const columns = liveColumns(table).map(({ name }) => name)
    const number = Number(columns[2]?.slice(1))
    const found = [
      ...columns,
      ...table.indexes
        .filter(({ state }) => state !== 'dropped')
        .map(({ name, state }) => `${name} ${state}`),
      ...table.checks.map(({ condition, state }) => `n < ${condition.values} ${state}`),
    ].join(', ')
    const whole = `id, n, c${number}, u${number} ready, n < ${this.all[number]?.bound} ready`
    check(found === whole, () => `${where} has part of a migration: ${found}`)
    return number
  }

  /** At the end: all migrations that succeeded lead to the last definition, and none that was refused. */
  checkOutcomes(machine: Machine): void {
    const table = tableOn(machine)
    const applied = new Set<number>()
    let number = table === null ? -1 : this.numberOf(table, machine.name)
    for (; number >= 0; number = must(this.all[number], 'migration').parent) applied.add(number)
    for (const [at, { outcome }] of this.all.entries()) {
      const isTrue = outcome === 'unknown' || applied.has(at) === (outcome === 'succeeded')
      check(isTrue, () => `The outcome of migration ${at} was false: ${outcome}`)
    }
  }
}

export class Migrator {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #migrations: MigrationOracle

  constructor(shared: ClientWorld, migrations: MigrationOracle, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#migrations = migrations
    repeat(shared, random, 'migrator thinks', 40, () => this.#act(), 5)
  }

  #act(): void {
    const machine = pickMachine(this.#shared, this.#random)
    if (machine === undefined) return
    const random = this.#random
    const table = tableOn(machine)
    if (table === null) return askSql(machine, CREATE, () => {})
    const current = this.#migrations.numberOf(table, machine.name)
    const kind = random.below(4)
    if (kind === 0) return this.#migrate(machine, current)
    if (kind === 1) return this.#read(machine, current)
    const row = `(${random.below(IDS)}, ${random.below(VALUES)})`
    const ask = writerFor(this.#shared, random)
    ask(
      machine,
      `INSERT INTO migrated (id, n) VALUES ${row} ON CONFLICT (id) DO UPDATE SET n = excluded.n`,
      () => {},
    )
  }

  #migrate(machine: Machine, parent: number): void {
    const { all, counts } = this.#migrations
    const [bound, isUnique] = [VALUES - this.#random.below(6), this.#random.below(2) === 0]
    const migration: Migration = { parent, bound, isUnique, outcome: 'unknown' }
    const number = all.push(migration) - 1
    const text = `ALTER TABLE migrated DROP COLUMN c${parent}, ADD COLUMN c${number} INT DEFAULT ${number},
      DROP CONSTRAINT lim, ADD CONSTRAINT lim CHECK (n < ${bound}),
      ADD CONSTRAINT u${number} UNIQUE (c${number}, ${isUnique ? 'n' : 'id'})`
    askSql(machine, text, ({ error }) => {
      if (error === null) {
        migration.outcome = 'succeeded'
        counts.migrationsSucceeded++
      } else if (error.kind === 'sql' && error.effect !== 'unknown') {
        migration.outcome = 'refused'
        counts.migrationsRefused++
      }
    })
  }

  /** Rows that have a migration's column obey its constraints. */
  #read(machine: Machine, number: number): void {
    const { bound, isUnique } = must(this.#migrations.all[number], 'migration')
    askSql(machine, `SELECT n, c${number} FROM migrated`, ({ error }, rows) => {
      if (error !== null) return
      const isValid = rows.every(([n, mark]) => Number(n) < bound && mark === number)
      const hasDuplicates = new Set(rows.map(([n]) => n)).size < rows.length
      check(
        isValid && !(isUnique && hasDuplicates),
        () => `Rows break migration ${number}: ${rows.join(' ')}`,
      )
    })
  }
}

export function hasNoPendingChange(machine: Machine): boolean {
  return tableOn(machine)?.pending === undefined
}

function tableOn({ node }: Machine): TableDefinition | null {
  return node?.engine.tables.definitions.table('default', 'migrated') ?? null
}

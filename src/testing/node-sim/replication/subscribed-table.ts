/** SubscribedTable: a subscriber's copy of a table. Like PostgreSQL's, it checks its keys after every change (D3). */

import { check } from '../violation.ts'
import { UNIQUE_COLUMNS } from './statements.ts'

/** By column name. NULL is left out, so that an added column changes no row. */
export type CopiedRow = Readonly<Record<string, string>>

export function copiedRow(values: Iterable<readonly [string, unknown]>): CopiedRow {
  return Object.fromEntries(
    [...values].flatMap(([name, value]) => (value === null ? [] : [[name, `${value}`]])),
  )
}

export class SubscribedTable {
  readonly #name: string
  readonly #rows = new Map<string | undefined, CopiedRow>()

  constructor(name: string) {
    this.#name = name
  }

  get text(): string {
    return [...this.#rows.values()].map(textOf).sort().join(' ')
  }

  insert(row: CopiedRow): void {
    for (const other of this.#rows.values())
      for (const column of ['id', ...UNIQUE_COLUMNS])
        check(
          row[column] === undefined || row[column] !== other[column],
          () => `Duplicate key in ${this.#name}: ${textOf(row)} has the ${column} of ${textOf(other)}`,
        )
    this.#rows.set(row.id, row)
  }

  /** With `isWhole`, `old` has all columns of the row. */
  delete(old: CopiedRow, isWhole: boolean): void {
    const row = this.#rows.get(old.id)
    check(
      row !== undefined && (!isWhole || textOf(row) === textOf(old)),
      () => `Missing row in ${this.#name}: ${textOf(old)} is not among ${this.text}`,
    )
    this.#rows.delete(old.id)
  }

  truncate(): void {
    this.#rows.clear()
  }
}

function textOf(row: CopiedRow): string {
  const cells = Object.entries(row).map(
    ([name, value]) => `${name}=${value.replace(/x{9,}/, (x) => `x*${x.length}`)}`,
  )
  return `(${cells.sort()})`
}

/** The tables that the rows of contentsOf() describe. */
export function subscribedTables(
  names: readonly string[],
  rows: readonly (readonly (string | null)[])[],
): ReadonlyMap<string, SubscribedTable> {
  const tables = new Map(names.map((name) => [name, new SubscribedTable(name)]))
  for (const [name, json] of rows)
    tables.get(`${name}`)?.insert(copiedRow(Object.entries(JSON.parse(`${json}`))))
  return tables
}

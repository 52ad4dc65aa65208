/**
 * NetChanges: the combined effect of consecutive row changes (D9). A batch is one transaction, and no trigger or
 * foreign key is active, so only the last version of each row matters. The result satisfies every immediate unique
 * constraint, because the source did after each change.
 */
import { type StreamTuple, UNCHANGED } from './pgoutput-decoder.ts'

export interface FollowedColumn {
  /** As SQL text, like the type. */
  readonly name: string
  /** The type in the target, which --skip-unsupported may have replaced. */
  readonly type: string
}

export interface FollowedTable {
  /** The OID and the name in the source. */
  readonly oid: number
  readonly name: string
  /** The table that has its rows. That is the parent if a partition was left out, and null if the table was. */
  readonly target: string | null
  /** The columns that are not generated. */
  readonly columns: readonly FollowedColumn[]
  /** Their names and types in the source. */
  readonly signature: string
  readonly generated: readonly string[]
  /** Indexes into `columns`. Without a key, a row is identified by all its values, and can have duplicates. */
  readonly key: readonly number[] | null
}

/** A tuple has the values of `table.columns`. An insert has no `old`, and a delete has no `row`. */
export type FollowedChange =
  | { readonly table: FollowedTable; readonly old: StreamTuple | null; readonly row: StreamTuple | null }
  | { readonly truncated: readonly FollowedTable[] }

/** `origin` has the key under which the target stores the row, and is null for a new row. */
interface ChangedRow {
  readonly origin: StreamTuple | null
  readonly row: StreamTuple
}

export class TableChanges {
  readonly table: FollowedTable
  /** With a key: the rows by their current keys, and the stored rows that are gone. */
  readonly #rows = new Map<string, ChangedRow>()
  readonly #deleted: StreamTuple[] = []
  /** Without a key: by how many the copies of each row increase. */
  readonly #copies = new Map<string, { readonly row: StreamTuple; count: number }>()

  constructor(table: FollowedTable) {
    this.table = table
  }

  add(old: StreamTuple | null, row: StreamTuple | null): void {
    const { key } = this.table
    if (key === null) {
      if (old !== null) this.#count(old, -1)
      if (row !== null) this.#count(completed(row, old), 1)
      return
    }
    // No value contains a zero byte, and no key a NULL.
    const keyOf = (tuple: StreamTuple): string => key.map((at) => tuple[at] as string).join('\0')
    let before: ChangedRow | undefined
    if (old !== null) {
      before = this.#rows.get(keyOf(old))
      this.#rows.delete(keyOf(old))
    }
    const origin = before === undefined ? old : before.origin
    if (row === null) {
      if (origin !== null) this.#deleted.push(origin)
      return
    }
    // An unchanged key that is stored out of line comes with the old tuple.
    const keyed = row.includes(UNCHANGED)
      ? row.map((value, at) => (value === UNCHANGED && key.includes(at) ? (old?.[at] ?? null) : value))
      : row
    this.#rows.set(keyOf(keyed), { origin, row: completed(keyed, before?.row ?? null) })
  }

  /** A row without a key is listed once, with the number of its copies to delete. */
  get deletes(): { readonly row: StreamTuple; readonly count: number }[] {
    const fewer = [...this.#copies.values()].filter(({ count }) => count < 0)
    return [
      ...this.#deleted.map((row) => ({ row, count: 1 })),
      ...fewer.map(({ row, count }) => ({ row, count: -count })),
    ]
  }

  get updates(): { readonly origin: StreamTuple; readonly row: StreamTuple }[] {
    return [...this.#rows.values()].flatMap(({ origin, row }) => (origin === null ? [] : [{ origin, row }]))
  }

  get inserts(): StreamTuple[] {
    const rows = [...this.#rows.values()].filter(({ origin }) => origin === null).map(({ row }) => row)
    for (const { row, count } of this.#copies.values())
      for (let done = 0; done < count; done++) rows.push(row)
    return rows
  }

  #count(row: StreamTuple, count: number): void {
    const text = JSON.stringify(row)
    const known = this.#copies.get(text)
    if (known === undefined) this.#copies.set(text, { row, count })
    else known.count += count
  }
}

function completed(row: StreamTuple, before: StreamTuple | null): StreamTuple {
  if (before === null || !row.includes(UNCHANGED)) return row
  return row.map((value, at) => (value === UNCHANGED ? (before[at] ?? null) : value))
}

export class NetChanges {
  /** The tables of the target that are emptied before all else. */
  readonly truncated = new Set<string>()
  readonly tables = new Map<FollowedTable, TableChanges>()

  add(change: FollowedChange): void {
    if ('truncated' in change) {
      for (const table of change.truncated) {
        this.tables.delete(table)
        if (table.target !== null) this.truncated.add(table.target)
      }
    } else if (change.table.target !== null) {
      const { table, old, row } = change
      if (!this.tables.has(table)) this.tables.set(table, new TableChanges(table))
      this.tables.get(table)?.add(old, row)
    }
  }
}

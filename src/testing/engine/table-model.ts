/**
 * Model of a SQL table, and a generator of random statements, each as SQL text and as its effect on the model. The
 * semantics are implemented here independently of the engine.
 */

import type { Random } from '../../lib/random.ts'
import { pick } from '../random-choice.ts'

export interface ModelRow {
  readonly id: number
  readonly a: number | null
  readonly b: string
  /** Unique. */
  readonly u: number | null
}

export type ModelTable = ReadonlyMap<number, ModelRow>

/** The table after a statement and the number of rows changed. A failing statement gives null instead. */
export interface ModelOutcome {
  readonly table: ModelTable
  readonly count: number
}

export interface ModelStatement {
  readonly text: string
  readonly run: (table: ModelTable) => ModelOutcome | null
}

export const MODEL_TABLE = 'CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, b TEXT NOT NULL, u INT)'

const IDS = 12
const WORDS = ['x', 'y', "it''s", 'ü', '']

interface Condition {
  readonly text: string
  readonly holds: (row: ModelRow) => boolean
}

interface Assignment {
  readonly text: string
  readonly set: (row: ModelRow) => ModelRow
}

export class StatementGenerator {
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  next(): ModelStatement {
    const make = this.#pick([
      () => this.#insert(),
      () => this.#insert(),
      () => this.#upsert(),
      () => this.#copy(),
      () => this.#update(),
      () => this.#update(),
      () => this.#update(),
      () => this.#delete(),
    ])
    return make()
  }

  #insert(): ModelStatement {
    const rows = this.#times(1 + this.#random.below(3), () => this.#row())
    return {
      text: `INSERT INTO t VALUES ${rows.map(rowText).join(', ')}`,
      run: (table) => replaceRows(table, [], rows, rows.length),
    }
  }

  #upsert(): ModelStatement {
    const rows = this.#times(1 + this.#random.below(3), () => this.#row())
    const isNothing = this.#random.below(2) === 0
    const then = isNothing ? 'NOTHING' : 'UPDATE SET a = excluded.a, b = t.b || excluded.b'
    return {
      text: `INSERT INTO t VALUES ${rows.map(rowText).join(', ')} ON CONFLICT (id) DO ${then}`,
      run: (before) => {
        let table = before
        let count = 0
        const taken = new Set<number>()
        for (const row of rows) {
          const existing = table.get(row.id)
          if (existing !== undefined && isNothing) continue
          if (taken.has(row.id)) return null
          taken.add(row.id)
          const after = existing === undefined ? row : { ...existing, a: row.a, b: existing.b + row.b }
          if (existing !== undefined && isSame(existing, after)) continue
          const outcome = replaceRows(table, existing === undefined ? [] : [existing], [after], 1)
          if (outcome === null) return null
          table = outcome.table
          count++
        }
        return { table, count }
      },
    }
  }

  /** INSERT … SELECT with shifted ids, which avoid most existing rows. */
  #copy(): ModelStatement {
    const { text, holds } = this.#condition()
    const by = 1 + this.#random.below(IDS)
    return {
      text: `INSERT INTO t (id, a, b) SELECT id + ${by}, a, b FROM t WHERE ${text}`,
      run: (table) => {
        const copies = [...table.values()].filter(holds).map((row) => ({ ...row, id: row.id + by, u: null }))
        return replaceRows(table, [], copies, copies.length)
      },
    }
  }

  #update(): ModelStatement {
    const settings = this.#times(1 + this.#random.below(2), () => this.#assignment()).filter(
      ({ text }, i, all) => all.findIndex((other) => other.text[0] === text[0]) === i,
    )
    const { text, holds } = this.#condition()
    return {
      text: `UPDATE t SET ${settings.map((setting) => setting.text).join(', ')} WHERE ${text}`,
      run: (table) => {
        const removed: ModelRow[] = []
        const added: ModelRow[] = []
        for (const row of table.values()) {
          if (!holds(row)) continue
          const after = Object.assign({}, row, ...settings.map(({ set }) => difference(row, set(row))))
          if (isSame(row, after)) continue
          removed.push(row)
          added.push(after)
        }
        return replaceRows(table, removed, added, removed.length)
      },
    }
  }

  #delete(): ModelStatement {
    const { text, holds } = this.#condition()
    return {
      text: `DELETE FROM t WHERE ${text}`,
      run: (table) => {
        const removed = [...table.values()].filter(holds)
        return replaceRows(table, removed, [], removed.length)
      },
    }
  }

  #row(): ModelRow {
    return {
      id: this.#random.below(IDS),
      a: this.#number(),
      b: this.#pick(WORDS).replace("''", "'"),
      u: this.#random.below(3) > 0 ? null : this.#random.below(20),
    }
  }

  #number(): number | null {
    const number = this.#random.below(6)
    return number === 5 ? null : number
  }

  #condition(): Condition {
    const id = this.#random.below(IDS)
    const other = this.#random.below(IDS)
    const a = this.#random.below(5)
    const b = this.#pick(WORDS)
    const word = b.replace("''", "'")
    const simple: Condition = this.#pick([
      { text: `id = ${id}`, holds: (row) => row.id === id },
      { text: `id = ${id} AND a > ${a}`, holds: (row) => row.id === id && row.a !== null && row.a > a },
      { text: `id IN (${id}, ${other})`, holds: (row) => row.id === id || row.id === other },
      { text: `a > ${a}`, holds: (row) => row.a !== null && row.a > a },
      { text: `a = ${a}`, holds: (row) => row.a === a },
      { text: `a IS NULL OR b = '${b}'`, holds: (row) => row.a === null || row.b === word },
      { text: `u > ${id}`, holds: (row) => row.u !== null && row.u > id },
    ])
    return simple
  }

  #assignment(): Assignment {
    const by = 1 + this.#random.below(3)
    const u = this.#random.below(20)
    const b = this.#pick(WORDS)
    return this.#pick([
      { text: `a = a + ${by}`, set: (row: ModelRow) => ({ ...row, a: row.a === null ? null : row.a + by }) },
      { text: 'a = 1', set: (row: ModelRow) => ({ ...row, a: 1 }) },
      { text: `b = '${b}'`, set: (row: ModelRow) => ({ ...row, b: b.replace("''", "'") }) },
      { text: `id = id + ${by}`, set: (row: ModelRow) => ({ ...row, id: row.id + by }) },
      { text: `u = ${u}`, set: (row: ModelRow) => ({ ...row, u }) },
      { text: 'u = id', set: (row: ModelRow) => ({ ...row, u: row.id }) },
      { text: 'u = NULL', set: (row: ModelRow) => ({ ...row, u: null }) },
    ])
  }

  #times<T>(count: number, make: () => T): T[] {
    return Array.from({ length: count }, make)
  }

  #pick<T>(items: readonly T[]): T {
    return pick(this.#random, items)
  }
}

/** Removes rows and adds others. Constraints are checked at the end. */
function replaceRows(
  table: ModelTable,
  removed: readonly ModelRow[],
  added: readonly ModelRow[],
  count: number,
): ModelOutcome | null {
  const after = new Map(table)
  for (const { id } of removed) after.delete(id)
  for (const row of added) {
    if (after.has(row.id)) return null
    after.set(row.id, row)
  }
  const unique = [...after.values()].map(({ u }) => u).filter((u) => u !== null)
  return new Set(unique).size === unique.length ? { table: after, count } : null
}

function isSame(a: ModelRow, b: ModelRow): boolean {
  return a.id === b.id && a.a === b.a && a.b === b.b && a.u === b.u
}

function difference(before: ModelRow, after: ModelRow): Partial<ModelRow> {
  return Object.fromEntries(
    Object.entries(after).filter(([name, value]) => before[name as keyof ModelRow] !== value),
  )
}

function rowText({ id, a, b, u }: ModelRow): string {
  return `(${id}, ${a ?? 'NULL'}, '${b.replace("'", "''")}', ${u ?? 'NULL'})`
}

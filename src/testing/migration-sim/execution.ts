/** Execution: what one statement does to the model, and which answers the database may therefore give. */
import { isDeepStrictEqual } from 'node:util'
import { cellOf, type DatabaseEntry, type DatabaseModel, ModelRefusal, partitionOf, refuse } from './model.ts'

export type ModelResult = readonly string[] | string | undefined

export interface ModeledStatement {
  readonly sql: string
  readonly kind: 'query' | 'write' | 'ddl' | 'draw'
  /** It runs under the role to which policies apply. */
  readonly isRestricted?: boolean
  /**
   * Returns the rows or the command tag, unless they do not matter. It runs many times and on other states than the one
   * that it was generated for, so it must look up objects by name and make no random choices.
   */
  readonly apply: ((execution: ModelExecution) => ModelResult) | ((execution: ModelExecution) => void)
}

export function ddl(sql: string, apply: ModeledStatement['apply']): ModeledStatement {
  return { kind: 'ddl', sql, apply }
}

export class ModelExecution {
  readonly before: DatabaseModel
  /** The state in which an UPDATE or DELETE searches for its rows (P15). */
  readonly searched: DatabaseModel
  readonly isRepeatable: boolean
  model: DatabaseModel
  readonly changes = new Map<string, DatabaseEntry | null>()
  /** The tables that it has emptied or rewritten, whose rows no longer come from the transaction's snapshot. */
  readonly replaced: string[] = []
  /** If there is any SQLSTATE here, the statement must fail. */
  readonly errors = new Set<string>()
  /** The SQLSTATEs with which it may fail. */
  readonly permitted = new Set<string>()
  /** The sequence whose values it returns. */
  drawsFrom: DatabaseEntry<'sequence'> | null = null
  isRestricted = false

  constructor(model: DatabaseModel, searched = model, isRepeatable = false) {
    this.before = model
    this.model = model
    this.searched = searched
    this.isRepeatable = isRepeatable
  }

  /** Whether the policies let the statement read and write this row. */
  allows(row: DatabaseEntry<'row'>): boolean {
    const { model } = this
    if (!this.isRestricted || model.all('security', row.owner).length === 0) return true
    return model
      .all('policy', row.owner)
      .some(({ column, above }) => Number(cellOf(row, model.column(column))) > above)
  }

  rowsOf(table: string): DatabaseEntry<'row'>[] {
    return this.model.all('row', table).filter((row) => this.allows(row))
  }

  /** Stores the rows of an INSERT or UPDATE. */
  write(rows: readonly DatabaseEntry<'row'>[]): void {
    const { model, errors } = this
    for (const row of rows) {
      if (!this.allows(row)) errors.add('42501')
      const old = model.get<'row'>(row.id)
      if (old && partitionOf(model, old) !== partitionOf(model, row)) errors.add('0A000')
    }
    this.put(...rows)
  }

  /** Records a refusal instead of throwing it. */
  attempt<T>(action: (execution: ModelExecution) => T): T | undefined {
    try {
      return action(this)
    } catch (error) {
      if (!(error instanceof ModelRefusal)) throw error
      this.errors.add(error.message)
      return undefined
    }
  }

  /** DDL that changes nothing takes no lock, so it does not count as a change. */
  put(...entries: readonly DatabaseEntry[]): void {
    const changed = entries.filter(
      (entry) => entry.kind === 'row' || !isDeepStrictEqual(entry, this.model.get(entry.id)),
    )
    this.change(new Map(changed.map((entry) => [entry.id, entry])))
  }

  remove(entries: readonly DatabaseEntry[]): void {
    this.change(new Map(entries.map(({ id }) => [id, null])))
  }

  change(changes: ReadonlyMap<string, DatabaseEntry | null>): void {
    for (const [id, entry] of changes) this.changes.set(id, entry)
    this.model = this.model.with(changes)
  }

  /** Stores a new or renamed object, whose name must be free. */
  define(entry: DatabaseEntry): void {
    if (this.model.all(entry.kind, entry.owner).some(({ name }) => name === entry.name))
      refuse(entry.kind === 'column' ? '42701' : '42P07')
    this.put(entry)
  }

  drop(target: DatabaseEntry, isCascade: boolean): void {
    const { entries } = this.model
    const dropped = new Set([target])
    for (const { id } of dropped)
      for (const entry of entries)
        if (entry.owner === id || entry.partOf?.includes(id) || (isCascade && entry.needs?.includes(id)))
          dropped.add(entry)
    this.remove([...dropped])
    if (this.model.entries.some(({ needs }) => needs?.some((id) => this.changes.get(id) === null)))
      refuse('2BP01')
  }
}

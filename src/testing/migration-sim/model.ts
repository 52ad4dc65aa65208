/**
 * Database model: one flat, immutable map of schema objects and rows. Because everything is an entry with dependencies,
 * transactions, savepoints and DROP … CASCADE need to know nothing about the kinds of objects.
 */

/** An integer, the id of an enum label, or NULL. */
export type ModelValue = number | string | null

interface Common {
  readonly id: string
  readonly name: string
  /** The table or enum that it belongs to, and within which its name is looked up; '' if there is none. */
  readonly owner: string
  /** It is dropped together with any of these, as with its owner. */
  readonly partOf?: readonly string[]
  /** Dropping any of these requires CASCADE. */
  readonly needs?: readonly string[]
}

interface Fields {
  table: { isPartitioned: boolean }
  /** The default partition has no range. */
  partition: { range: readonly [from: number, below: number] | null }
  /** It needs the column that its condition tests. */
  trigger: { events: string; isEnabled: boolean }
  /** The owner of the rows that triggers write. */
  audit: unknown
  /** Its owner has row-level security enabled. */
  security: unknown
  policy: { column: string; above: number }
  /** `type` is the name of a number type or the id of an enum. Rows that are older than the column read `initial`. */
  column: { type: string; initial: ModelValue; byDefault: ModelValue; isNotNull: boolean }
  row: { values: Readonly<Record<string, ModelValue>> }
  index: {
    role: 'INDEX' | 'UNIQUE INDEX' | 'UNIQUE' | 'PRIMARY KEY'
    columns: readonly string[]
    /** It indexes the absolute values. */
    isOnExpression: boolean
    /** F15: that expression is a gateway expression. */
    isComputed?: boolean
    isGin?: boolean
    /** It has only the rows in which this column is positive. */
    filter: string | null
  }
  check: { column: string; forbidden: number }
  key: { column: string; parentColumn: string; timing: string; cascades: boolean; isValid: boolean }
  view: { table: string; columns: readonly string[] }
  /** Each restart begins a new `series`, in which values may occur again. */
  sequence: { series: string; start: number }
  enum: unknown
  label: unknown
}

export type ModelKind = keyof Fields
export type DatabaseEntry<K extends ModelKind = ModelKind> = {
  [Each in ModelKind]: Common & { readonly kind: Each } & Readonly<Fields[Each]>
}[K]
/** New entries by id, and null for those that are removed. */
export type ModelChanges = ReadonlyMap<string, DatabaseEntry | null>

/** Thrown where a statement cannot go on. Its message is the SQLSTATE. */
export class ModelRefusal extends Error {}

const NOT_FOUND: Partial<Record<ModelKind, string>> = {
  table: '42P01',
  partition: '42P01',
  view: '42P01',
  sequence: '42P01',
  column: '42703',
  label: '22P02',
}

export class DatabaseModel {
  readonly #entries: ReadonlyMap<string, DatabaseEntry>
  #list: DatabaseEntry[] | undefined
  #digest: string | undefined

  constructor(entries: ReadonlyMap<string, DatabaseEntry> = new Map()) {
    this.#entries = entries
  }

  static of(entries: readonly DatabaseEntry[]): DatabaseModel {
    return new DatabaseModel(new Map(entries.map((entry) => [entry.id, entry])))
  }

  get entries(): readonly DatabaseEntry[] {
    this.#list ??= [...this.#entries.values()]
    return this.#list
  }

  /** Equal for models with equal entries. */
  get digest(): string {
    // The order of the columns and indexes of a table matters.
    const rank = ({ kind, owner, id }: DatabaseEntry): string =>
      kind === 'column' || kind === 'index' ? kind + owner : id
    this.#digest ??= this.entries
      .toSorted((a, b) => Number(rank(a) > rank(b)) - Number(rank(a) < rank(b)))
      .map((entry) => JSON.stringify(entry))
      .join()
    return this.#digest
  }

  with(changes: ModelChanges): DatabaseModel {
    if (changes.size === 0) return this
    const entries = new Map(this.#entries)
    for (const [id, entry] of changes) {
      if (entry === null) entries.delete(id)
      else entries.set(id, entry)
    }
    // Q18: a job can end between DROP TABLE and its commit. What it has added goes with the table.
    for (const { id, kind, owner } of this.entries)
      if (kind !== 'row' && changes.get(owner) === null) entries.delete(id)
    return new DatabaseModel(entries)
  }

  get<K extends ModelKind>(id: string): DatabaseEntry<K> | undefined {
    return this.#entries.get(id) as DatabaseEntry<K> | undefined
  }

  column(id: string): DatabaseEntry<'column'> {
    return this.get<'column'>(id) ?? refuse('42703')
  }

  all<K extends ModelKind>(kind: K, owner?: string): DatabaseEntry<K>[] {
    return this.entries.filter(
      (entry) => entry.kind === kind && (owner === undefined || entry.owner === owner),
    ) as DatabaseEntry<K>[]
  }

  /** Throws ModelRefusal if there is no such object. */
  named<K extends ModelKind>(kind: K, name: string, owner?: string): DatabaseEntry<K> {
    return this.all(kind, owner).find((entry) => entry.name === name) ?? refuse(NOT_FOUND[kind] ?? '42704')
  }

  /** The row as a client sees it. */
  print(row: DatabaseEntry<'row'>, columns: readonly DatabaseEntry<'column'>[]): string {
    return columns
      .map((column) => cellOf(row, column))
      .map((value) => (typeof value === 'string' ? this.get(value)?.name : value))
      .join()
  }
}

export function refuse(sqlstate: string): never {
  throw new ModelRefusal(sqlstate)
}

export function cellOf(
  { values }: DatabaseEntry<'row'>,
  { id, initial }: DatabaseEntry<'column'>,
): ModelValue {
  const value = values[id]
  return value === undefined ? initial : value
}

export function withCell(row: DatabaseEntry<'row'>, column: string, value: ModelValue): DatabaseEntry<'row'> {
  return { ...row, values: { ...row.values, [column]: value } }
}

/** The indexes that a foreign key or ON CONFLICT can use for this column. */
export function uniqueIndexesOn(model: DatabaseModel, column: string): DatabaseEntry<'index'>[] {
  return model
    .all('index')
    .filter((it) => it.role !== 'INDEX' && !it.isOnExpression && !it.filter && it.columns.join() === column)
}

export function partitionOf(
  model: DatabaseModel,
  row: DatabaseEntry<'row'>,
): DatabaseEntry<'partition'> | undefined {
  const partitions = model.all('partition', row.owner)
  if (partitions.length === 0) return undefined
  const key = Number(cellOf(row, model.named('column', 'id', row.owner)))
  return (
    partitions.find(({ range }) => range !== null && key >= range[0] && key < range[1]) ??
    partitions.find(({ range }) => range === null)
  )
}

export function primaryKeyOf(model: DatabaseModel, table: string): DatabaseEntry<'index'> | undefined {
  return model.all('index', table).find(({ role }) => role === 'PRIMARY KEY')
}

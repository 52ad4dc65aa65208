/**
 * Shared state: the variables and tables that one run leaves behind for later runs, as a function library does. Every
 * later run must find them exactly as they were left, or its result would depend on what ran before it on the node.
 *
 * A run may set what was left nil or false, which is how libraries initialize lazily and cache results. Its journal
 * undoes these changes when it ends. Changing any other value ends the run, because such code, a counter for example,
 * expects the change to last.
 */
import type { UpvalueCell } from './frame.ts'
import type { LuaMachine } from './machine.ts'
import { LuaTable } from './table.ts'
import { isTruthy, LuaExhausted, LuaFunction, type LuaValue } from './values.ts'

/** The heap that a journal or a set takes for each entry. */
const ENTRY_BYTES = 96
/** Longer field names are truncated in the error text. */
const NAME_MAX = 64

/**
 * Marks everything that `roots` can reach as shared, and returns the tables among it. Returns null if that includes an
 * iterator of string.gmatch(), whose position no journal can restore.
 */
export function share(machine: LuaMachine, roots: Iterable<LuaFunction>): ReadonlySet<LuaTable> | null {
  const tables = new Set<LuaTable>()
  const reached = new Set<LuaTable | LuaFunction>(roots)
  const reach = (value: LuaValue): void => {
    if (value instanceof LuaFunction || (value instanceof LuaTable && !value.isReadonly)) reached.add(value)
  }
  // The loop also visits what it adds.
  for (const value of reached) {
    machine.budget.hold(ENTRY_BYTES)
    if (value instanceof LuaFunction) {
      if (value.name === 'gmatch_iterator') return null
      machine.budget.spend(value.upvalues.length)
      for (const cell of value.upvalues) {
        cell.isShared = true
        reach(cell.value)
      }
      continue
    }
    value.isReadonly = true
    tables.add(value)
    reach(value.metatable ?? undefined)
    for (let field = machine.next(value, undefined); field; field = machine.next(value, field[0])) {
      reach(field[0])
      reach(field[1])
    }
  }
  return tables
}

/** The changes of one run to shared state. */
export class StateJournal {
  readonly #machine: LuaMachine
  readonly #shared: ReadonlySet<LuaTable>
  /** What the run has changed, with the original contents. */
  readonly #cells = new Map<UpvalueCell, LuaValue>()
  readonly #tables = new Map<LuaTable, LuaTable>()

  constructor(machine: LuaMachine, shared: ReadonlySet<LuaTable>) {
    this.#machine = machine
    this.#shared = shared
  }

  /** Must precede an assignment to a shared variable. */
  beforeAssignment(cell: UpvalueCell, value: LuaValue, name: string, line: number): void {
    if (!this.#cells.has(cell)) {
      this.#machine.budget.hold(ENTRY_BYTES)
      this.#cells.set(cell, cell.value)
    }
    if (this.#replaces(this.#cells.get(cell), value)) this.#refuse(`the variable '${name}'`, line)
  }

  /** Must precede a write to a read-only table. False if the table is not shared state, and so cannot be changed. */
  admitsField(table: LuaTable, key: LuaValue, value: LuaValue): boolean {
    const original = this.#originalOf(table)
    if (original === null) return false
    if (!this.#replaces(this.#machine.rawGet(original, key), value)) return true
    const what = typeof key === 'string' ? `the field '${key.slice(0, NAME_MAX)}'` : 'a table item'
    return this.#refuse(what, this.#machine.line)
  }

  /** The same for setmetatable(). */
  admitsMetatable(table: LuaTable): boolean {
    return this.#originalOf(table) !== null
  }

  undo(): void {
    for (const [cell, value] of this.#cells) cell.value = value
    for (const [table, original] of this.#tables) table.restore(original)
  }

  #originalOf(table: LuaTable): LuaTable | null {
    const known = this.#tables.get(table)
    if (known !== undefined || !this.#shared.has(table)) return known ?? null
    const original = table.copy(this.#machine.budget)
    this.#tables.set(table, original)
    return original
  }

  #replaces(original: LuaValue, value: LuaValue): boolean {
    if (typeof original === 'string') this.#machine.compared(original.length)
    return isTruthy(original) && original !== value
  }

  #refuse(what: string, line: number): never {
    throw new LuaExhausted(
      `${this.#machine.chunk}:${line}: cannot change ${what}, which was set when the library was loaded: a library keeps no state between calls, so store the value in a key, or start with nil if one call is enough`,
    )
  }
}

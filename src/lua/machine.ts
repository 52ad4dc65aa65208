/** One run of a Lua program: its globals, its calls, and the operations of the language that look at metatables. */
import type { CostMeter } from '../protocol/cost-meter.ts'
import { Budget, FIELD_BYTES, OBJECT_BYTES, SLOT_BYTES, type StepLimits } from './budget.ts'
import { numberText } from './numbers.ts'
import { ScriptRandom } from './random.ts'
import { LIST_BYTES, LuaTable, NO_NEW_FIELD, TABLE_BYTES } from './table.ts'
import { LightUserdata, LuaError, LuaFunction, type LuaValue, type LuaValues } from './values.ts'

/**
 * Levels of the JavaScript stack that a run may take, as counted by weights: a call counts the depth of the called
 * function's tree. A small part of what Node gives, so that no node meets the end of its real stack first.
 */
const DEPTH_MAX = 4_000
/** What a call counts for besides the depth of its function. */
export const CALL_WEIGHT = 8
/** A metatable chain of __index is followed this far, as in Lua. */
const INDEX_CHAIN_MAX = 100
/** As Redis says it. */
export const READONLY = 'Attempt to modify a readonly table'
/** What these count for: a new item or field of a table, an error, the text of a number. */
const ITEM_STEPS = 5
const FIELD_STEPS = 40
const ERROR_STEPS = 40
const INTEGER_STEPS = 2
const REAL_STEPS = 30
/** Compared bytes that count for a step. */
const BYTES_PER_STEP = 32
/** Strings up to this length are compared, and found as keys, for nothing. */
export const SHORT_STRING = 64
/** One table further in a chain of __index. */
const CHAIN_STEPS = 4
/** Values that are handed on together count for a step; few are part of the call. */
const VALUES_PER_STEP = 4
const FEW_VALUES = 8
/** What takes this many digits has its text at once. */
const INTEGER_TEXT_MAX = 1e14
/** Places without a value that count for a step. */
const PASSED_PER_STEP = 4
/** In units of the cost meter: throwing an error, each level of the stack that it unwinds, printing a real number. */
const THROW_COST = 3_000
const UNWIND_COST = 300
export const REAL_TEXT_COST = 4_000
/** The heap that the pieces of an error message take besides their bytes. */
const MESSAGE_BYTES = 320
/** A call from a library function or a metamethod, and each value that is copied from one list to another. */
const INNER_CALL_COST = 80
const VALUE_COST = 20

export class Machine {
  readonly budget: Budget
  readonly globals = new LuaTable()
  /** Metatable of all strings. */
  stringMetatable: LuaTable | null = null
  /** The name of the program in error texts. */
  readonly chunk: string
  readonly random = new ScriptRandom()
  #depth = 0
  /** Calls under way: of each the line that it is at; 0 = a library function. */
  level = 0
  readonly lines: number[] = [0]

  constructor(chunk: string, meter: CostMeter, stepLimits: StepLimits | null) {
    this.budget = new Budget(meter, stepLimits)
    this.chunk = chunk
  }

  // --- Costs ---

  /** Counts a comparison that looks at `length` bytes of strings at most, or the search for a key so long. */
  compared(length: number): void {
    if (length > SHORT_STRING) this.budget.spend(length / BYTES_PER_STEP)
  }

  /** Counts values that are handed on: arguments, results, varargs. */
  handedOn(count: number): void {
    if (count > FEW_VALUES) this.budget.spend(count / VALUES_PER_STEP)
  }

  /** Charges a copy of a list of values. */
  copied(count: number): void {
    this.budget.charge(count * VALUE_COST)
    this.budget.borrow(count * SLOT_BYTES)
  }

  newTable(): LuaTable {
    this.budget.allocate(OBJECT_BYTES)
    this.budget.hold(TABLE_BYTES)
    return new LuaTable()
  }

  /** A table with one field that the runtime builds, such as {err = text}. */
  recordOf(field: string, value: LuaValue): LuaTable {
    const table = new LuaTable()
    this.budget.hold(3 * OBJECT_BYTES + TABLE_BYTES + table.set(field, value))
    return table
  }

  /** A table of values 1..n. */
  listOf(values: readonly LuaValue[]): LuaTable {
    const table = this.newTable()
    this.fillList(table, values)
    return table
  }

  /** Puts values at 1..n of a new table. */
  fillList(table: LuaTable, values: readonly LuaValue[]): void {
    this.budget.allocate(values.length * FIELD_BYTES)
    if (values.length > 0) this.budget.hold(LIST_BYTES)
    table.setList(values)
  }

  /** `weight` more levels of the stack are in use. */
  enter(weight: number): void {
    this.#depth += weight
    if (this.#depth > DEPTH_MAX) {
      this.#depth -= weight
      this.raise('stack overflow')
    }
  }

  leave(weight: number): void {
    this.#depth -= weight
  }

  // --- Errors ---

  /** The line that the running function of the program is at. */
  get line(): number {
    return this.lines[this.level] || (this.lines[this.level - 1] ?? 0)
  }

  /** 'user_script:3: ', or nothing where a library function called. */
  where(level = 1): string {
    const line = this.lines[this.level - level + 1] ?? 0
    return line === 0 ? '' : `${this.chunk}:${line}: `
  }

  /** An error of any value, to be thrown. */
  errorOf(value: LuaValue): LuaError {
    this.budget.spend(ERROR_STEPS)
    return this.#error(value)
  }

  /** Raises an error with the place of the running function in front. */
  raise(message: string): never {
    this.budget.spend(ERROR_STEPS + message.length)
    this.budget.hold(message.length + MESSAGE_BYTES)
    throw this.#error(this.where() + message)
  }

  /** The same in `line`. */
  raiseAt(line: number, message: string): never {
    this.lines[this.level] = line
    return this.raise(message)
  }

  badArgument(position: number, name: string, problem: string): never {
    return this.raise(`bad argument #${position} to '${name}' (${problem})`)
  }

  /** Raises an error that has no place in front: one of the language itself, met inside a library function. */
  raiseInLibrary(message: string): never {
    this.budget.allocate(message.length)
    throw this.#error(message)
  }

  #error(value: LuaValue): LuaError {
    this.budget.charge(THROW_COST)
    return new LuaError(value, this.line)
  }

  // --- Calls ---

  /** Runs a part of a library function in which errors of the language have no place. */
  inLibrary<T>(run: () => T): T {
    this.lines[++this.level] = 0
    const result = run()
    this.level--
    return result
  }

  /** Calls a value from a library function: the level of the library function is between. */
  call(callee: LuaValue, args: LuaValues): LuaValues {
    this.budget.charge(INNER_CALL_COST)
    this.enter(CALL_WEIGHT)
    this.lines[++this.level] = 0
    const found = this.invoke(callee, args, 'value')
    this.level--
    this.leave(CALL_WEIGHT)
    return found
  }

  /** Calls a value; `what` names it in the error text. */
  invoke(callee: LuaValue, args: LuaValues, what: string): LuaValues {
    this.handedOn(args.length)
    if (callee instanceof LuaFunction) {
      const mark = this.budget.borrowedBytes
      if (args.length > FEW_VALUES) this.copied(args.length)
      const results = callee.call(this, args)
      if (this.budget.borrowedBytes !== mark) this.budget.giveBack(mark)
      return results
    }
    const handler = this.metamethod(callee, '__call')
    if (!(handler instanceof LuaFunction)) return this.raise(`attempt to call ${described(what, callee)}`)
    const mark = this.budget.borrowedBytes
    this.copied(2 * args.length + FEW_VALUES)
    const results = handler.call(this, [callee, ...args])
    this.budget.giveBack(mark)
    return results
  }

  /** Runs `attempt` as pcall() does: the state of calls is as before when it fails. */
  protect<T>(attempt: () => T, failed: (error: LuaError) => T): T {
    const { level } = this
    const { borrowedBytes } = this.budget
    const depth = this.#depth
    try {
      return attempt()
    } catch (error) {
      // What a run has used up, and what the engine throws for its own reasons, is not the program's to catch.
      if (!(error instanceof LuaError)) throw error
      this.unwind(depth)
      this.budget.giveBack(borrowedBytes)
      this.level = level
      return failed(error)
    }
  }

  /** An error has unwound the stack to `depth`. */
  unwind(depth = 0): void {
    this.budget.charge((this.#depth - depth) * UNWIND_COST)
    this.#depth = depth
  }

  // --- Metatables ---

  metatableOf(value: LuaValue): LuaTable | null {
    if (value instanceof LuaTable) return value.metatable
    return typeof value === 'string' ? this.stringMetatable : null
  }

  metamethod(value: LuaValue, event: string): LuaValue {
    return this.metatableOf(value)?.get(event)
  }

  /** object[key]; `what` names the object in the error text. */
  index(object: LuaValue, key: LuaValue, what = 'value'): LuaValue {
    let at = object
    if (typeof key === 'string') this.compared(key.length)
    for (let i = 0; i < INDEX_CHAIN_MAX; i++) {
      let handler: LuaValue
      if (at instanceof LuaTable) {
        const value = this.rawGet(at, key)
        if (value !== undefined || at.metatable === null) return value
        handler = at.metatable.get('__index')
        if (handler === undefined) return undefined
      } else {
        handler = this.metamethod(at, '__index')
        if (handler === undefined) return this.raise(`attempt to index ${described(what, at)}`)
      }
      if (handler instanceof LuaFunction) return this.call(handler, [at, key])[0]
      at = handler
      this.budget.spend(CHAIN_STEPS)
    }
    return this.raise('loop in gettable')
  }

  /** object[key] = value */
  setIndex(object: LuaValue, key: LuaValue, value: LuaValue, what = 'value'): void {
    let at = object
    for (let i = 0; i < INDEX_CHAIN_MAX; i++) {
      let handler: LuaValue
      if (at instanceof LuaTable) {
        const { metatable } = at
        if (metatable === null || this.rawGet(at, key) !== undefined) return this.rawSet(at, key, value)
        handler = metatable.get('__newindex')
        if (handler === undefined) return this.rawSet(at, key, value)
      } else {
        handler = this.metamethod(at, '__newindex')
        if (handler === undefined) return this.raise(`attempt to index ${described(what, at)}`)
      }
      if (handler instanceof LuaFunction) {
        this.call(handler, [at, key, value])
        return
      }
      at = handler
      this.budget.spend(CHAIN_STEPS)
    }
    this.raise('loop in settable')
  }

  rawGet(table: LuaTable, key: LuaValue): LuaValue {
    this.budget.charge(table.lookupCost(key))
    return table.get(key)
  }

  rawSet(table: LuaTable, key: LuaValue, value: LuaValue): void {
    if (table.isReadonly) this.raise(READONLY)
    if (key === undefined) this.raise('table index is nil')
    if (Number.isNaN(key)) this.raise('table index is NaN')
    if (typeof key === 'string') this.compared(key.length)
    this.budget.charge(2 * table.lookupCost(key))
    const addedBytes = table.set(key, value)
    if (addedBytes === NO_NEW_FIELD) return
    this.budget.addField(typeof key === 'number' ? ITEM_STEPS : FIELD_STEPS)
    this.budget.hold(addedBytes)
  }

  /** The field of `table` behind `key`, as LuaTable has it. */
  next(table: LuaTable, key: LuaValue): [key: LuaValue, value: LuaValue] | null | undefined {
    this.budget.charge(INNER_CALL_COST + 2 * table.lookupCost(key))
    const found = table.next(key)
    if (table.passed > 0) this.budget.spend(table.passed / PASSED_PER_STEP)
    if (typeof key === 'string') this.compared(key.length)
    return found
  }

  /** The text of a number, counted. */
  numberText(value: number): string {
    const isShort = Number.isInteger(value) && Math.abs(value) < INTEGER_TEXT_MAX
    this.budget.spend(isShort ? INTEGER_STEPS : REAL_STEPS)
    this.budget.charge(isShort ? 2 * INNER_CALL_COST : REAL_TEXT_COST)
    return numberText(value)
  }

  /** tostring() */
  text(value: LuaValue): string {
    const handler = this.metamethod(value, '__tostring')
    if (handler !== undefined) {
      const found = this.call(handler, [value])[0]
      if (typeof found !== 'string' && typeof found !== 'number')
        return this.raise("'tostring' must return a string")
      return String(found)
    }
    if (typeof value === 'string') return value
    if (typeof value === 'number') return this.numberText(value)
    if (typeof value === 'boolean') return String(value)
    if (value === undefined) return 'nil'
    // Addresses would differ from node to node.
    if (value instanceof LightUserdata) return 'userdata: (nil)'
    return `${typeName(value)}: 0x0`
  }
}

/** type() */
export function typeName(value: LuaValue): string {
  if (value === undefined) return 'nil'
  if (value instanceof LuaTable) return 'table'
  if (value instanceof LuaFunction) return 'function'
  return value instanceof LightUserdata ? 'userdata' : typeof value
}

/** "local 'x' (a nil value)", or "a nil value" of what has no name. */
export function described(what: string, value: LuaValue): string {
  return what === 'value' ? `a ${typeName(value)} value` : `${what} (a ${typeName(value)} value)`
}

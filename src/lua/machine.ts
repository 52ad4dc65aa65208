/**
 * LuaMachine: the state of one script run. It holds the globals and the call stack, and implements the operations that
 * consult metatables.
 */
import type { CostMeter } from '../protocol/cost-meter.ts'
import { FIELD_BYTES, LuaBudget, OBJECT_BYTES, SLOT_BYTES, type StepLimits } from './budget.ts'
import type { JsonSettings } from './json-encode.ts'
import { numberText } from './numbers.ts'
import { ScriptRandom } from './random.ts'
import type { StateJournal } from './shared-state.ts'
import { LIST_BYTES, LuaTable, NO_NEW_FIELD, TABLE_BYTES } from './table.ts'
import {
  allOf,
  LightUserdata,
  LuaError,
  LuaFunction,
  type LuaResults,
  type LuaValue,
  type LuaValues,
} from './values.ts'

/**
 * The JavaScript stack depth that a run may use, counted in weights: a call weighs the depth of the callee's syntax
 * tree. Node's stack has 246 bytes for each weight, and compiled code must take well below that (see flatten.ts), so
 * that no node overflows its real stack first.
 */
const DEPTH_MAX = 4_000
/** The weight of a call, in addition to the depth of its function. */
export const CALL_WEIGHT = 8
/** The weight of compiling a chunk: at their nesting limits, the parser and the compiler take about 250 KB. */
const COMPILE_WEIGHT = 1_400
/** A metatable chain of __index is followed this far, as in Lua. */
const INDEX_CHAIN_MAX = 100
/** Redis' message. */
export const READONLY = 'Attempt to modify a readonly table'
/** The costs of a new list item, a new table field, an error, and formatting an integer or a real number. */
const ITEM_STEPS = 5
const FIELD_STEPS = 40
const ERROR_STEPS = 40
const INTEGER_STEPS = 2
const REAL_STEPS = 30
/** Compared bytes that count for a step. */
const BYTES_PER_STEP = 32
/** Comparing and looking up strings up to this length is free. */
export const SHORT_STRING = 64
/** The cost of each link in an __index chain. */
const CHAIN_STEPS = 4
/** Passing this many values costs a step. Up to FEW_VALUES are included in the cost of the call. */
const VALUES_PER_STEP = 4
const FEW_VALUES = 8
/** Integers below this are formatted by the fast path. */
const INTEGER_TEXT_MAX = 1e14
/** Skipping this many empty slots costs a step. */
const PASSED_PER_STEP = 4
/** In units of the cost meter: throwing an error, each level of the stack that it unwinds, printing a real number. */
const THROW_COST = 3_000
const UNWIND_COST = 300
export const REAL_TEXT_COST = 4_000
/** The heap overhead of the parts of an error message. */
const MESSAGE_BYTES = 320
/** A call from a library function or a metamethod, and each value that is copied from one list to another. */
const INNER_CALL_COST = 80
const VALUE_COST = 20

export class LuaMachine {
  readonly budget: LuaBudget
  readonly globals = new LuaTable()
  /** Metatable of all strings. */
  stringMetatable: LuaTable | null = null
  /** The name of the script in error messages. */
  readonly chunk: string
  readonly random = new ScriptRandom()
  /** Set if the run uses variables and tables that an earlier run left behind. */
  journal: StateJournal | null = null
  /** What the functions of the host's library need to know about this run. */
  host: unknown = null
  /** The settings of the global `cjson`, once the run has used it. */
  jsonSettings: JsonSettings | null = null
  /** Older cluster versions let load() compile at any call depth. */
  compileWeight = COMPILE_WEIGHT
  #depth = 0
  /** The call stack: `lines` holds the current line of each active call, or 0 for a library function. */
  level = 0
  readonly lines: number[] = [0]

  constructor(chunk: string, meter: CostMeter, stepLimits: StepLimits | null) {
    this.budget = new LuaBudget(meter, stepLimits)
    this.chunk = chunk
  }

  // --- Costs ---

  /** Counts a string comparison of at most `length` bytes, or the lookup of a key of that length. */
  compared(length: number): void {
    if (length > SHORT_STRING) this.budget.spend(length / BYTES_PER_STEP)
  }

  /** Counts passed values: arguments, results and varargs. */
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

  /** The current line of the running Lua function. */
  get line(): number {
    return this.lines[this.level] || (this.lines[this.level - 1] ?? 0)
  }

  /** A position prefix such as 'user_script:3: ', or '' if that level is a library function. */
  where(level = 1): string {
    const line = this.lines[this.level - level + 1] ?? 0
    return line === 0 ? '' : `${this.chunk}:${line}: `
  }

  /** Creates an error with any value, for the caller to throw. */
  errorOf(value: LuaValue): LuaError {
    this.budget.spend(ERROR_STEPS)
    return this.#error(value)
  }

  /** Raises an error prefixed with the current source position. */
  raise(message: string): never {
    this.budget.spend(ERROR_STEPS + message.length)
    this.budget.hold(message.length + MESSAGE_BYTES)
    throw this.#error(this.where() + message)
  }

  /** Like raise(), at `line`. */
  raiseAt(line: number, message: string): never {
    this.lines[this.level] = line
    return this.raise(message)
  }

  badArgument(position: number, name: string, problem: string): never {
    return this.raise(`bad argument #${position} to '${name}' (${problem})`)
  }

  /** Raises an error without a position prefix, as the language itself does inside a library function. */
  raiseInLibrary(message: string): never {
    this.budget.allocate(message.length)
    throw this.#error(message)
  }

  #error(value: LuaValue): LuaError {
    this.budget.charge(THROW_COST)
    return new LuaError(value, this.line)
  }

  // --- Calls ---

  /** Runs part of a library function in which language errors get no position prefix. */
  inLibrary<T>(run: () => T): T {
    this.lines[++this.level] = 0
    const result = run()
    this.level--
    return result
  }

  /** Calls a value from a library function, which adds its own level to the call stack. */
  call(callee: LuaValue, args: LuaValues): LuaValues {
    this.budget.charge(INNER_CALL_COST)
    this.enter(CALL_WEIGHT)
    this.lines[++this.level] = 0
    const found = this.invoke(callee, args, 'value')
    this.level--
    this.leave(CALL_WEIGHT)
    return allOf(found)
  }

  /** Calls a value; `what` names it in the error text. */
  invoke(callee: LuaValue, args: LuaValues, what: string): LuaResults {
    this.handedOn(args.length)
    if (!(callee instanceof LuaFunction)) return this.#invokeHandler(callee, args, what)
    const mark = this.budget.borrowedBytes
    if (args.length > FEW_VALUES) this.copied(args.length)
    const results = callee.code.run(this, args, callee.upvalues)
    if (this.budget.borrowedBytes !== mark) this.budget.giveBack(mark)
    return results
  }

  #invokeHandler(callee: LuaValue, args: LuaValues, what: string): LuaResults {
    const handler = this.metamethod(callee, '__call')
    if (!(handler instanceof LuaFunction)) return this.raise(`attempt to call ${described(what, callee)}`)
    const mark = this.budget.borrowedBytes
    this.copied(2 * args.length + FEW_VALUES)
    const results = handler.call(this, [callee, ...args])
    this.budget.giveBack(mark)
    return results
  }

  /** Runs `attempt` as pcall() does, restoring the call stack if it fails. */
  protect<T>(attempt: () => T, failed: (error: LuaError) => T): T {
    const { level } = this
    const { borrowedBytes } = this.budget
    const depth = this.#depth
    try {
      return attempt()
    } catch (error) {
      // A script may not catch exhausted limits, or exceptions that the engine throws for its own reasons.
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
    if (table.isReadonly && !this.journal?.admitsField(table, key, value)) this.raise(READONLY)
    if (key === undefined) this.raise('table index is nil')
    if (Number.isNaN(key)) this.raise('table index is NaN')
    if (typeof key === 'string') this.compared(key.length)
    this.budget.charge(2 * table.lookupCost(key))
    const addedBytes = table.set(key, value)
    if (addedBytes === NO_NEW_FIELD) return
    this.budget.addField(typeof key === 'number' ? ITEM_STEPS : FIELD_STEPS)
    this.budget.hold(addedBytes)
  }

  /** LuaTable.next(), with its cost charged. */
  next(table: LuaTable, key: LuaValue): [key: LuaValue, value: LuaValue] | null | undefined {
    this.budget.charge(INNER_CALL_COST + 2 * table.lookupCost(key))
    const found = table.next(key)
    if (table.passed > 0) this.budget.spend(table.passed / PASSED_PER_STEP)
    if (typeof key === 'string') this.compared(key.length)
    return found
  }

  /** Formats a number and charges for it. */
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

/** "local 'x' (a nil value)", or "a nil value" if the value has no name. */
export function described(what: string, value: LuaValue): string {
  return what === 'value' ? `a ${typeName(value)} value` : `${what} (a ${typeName(value)} value)`
}

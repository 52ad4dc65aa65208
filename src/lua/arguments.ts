/** Argument handling for Lua library functions: the checks, conversions and error messages of lauxlib. */
import { type LuaMachine, typeName } from './machine.ts'
import { toNumber } from './operations.ts'
import { LuaTable } from './table.ts'
import { type FunctionCode, LuaFunction, type LuaResults, type LuaValue, type LuaValues } from './values.ts'

/** The arguments of one call of a library function; positions begin at 1. */
export class LuaArguments {
  readonly machine: LuaMachine
  readonly name: string
  readonly values: LuaValues

  constructor(machine: LuaMachine, name: string, values: LuaValues) {
    this.machine = machine
    this.name = name
    this.values = values
  }

  get count(): number {
    return this.values.length
  }

  at(position: number): LuaValue {
    return this.values[position - 1]
  }

  /** Accepts any value, but the argument must be present. */
  any(position: number): LuaValue {
    if (position > this.count) this.bad(position, 'value expected')
    return this.at(position)
  }

  number(position: number): number {
    const value = this.at(position)
    if (typeof value === 'number') return value
    return toNumber(this.machine, value) ?? this.wrongType(position, 'number')
  }

  /** A number truncated to an integer. NaN and the infinities become 0. */
  integer(position: number): number {
    const value = Math.trunc(this.number(position))
    return Number.isFinite(value) ? value + 0 : 0
  }

  optionalInteger(position: number, otherwise: number): number {
    return this.at(position) === undefined ? otherwise : this.integer(position)
  }

  string(position: number): string {
    const value = this.at(position)
    if (typeof value === 'string') return value
    return typeof value === 'number' ? this.machine.numberText(value) : this.wrongType(position, 'string')
  }

  optionalString(position: number, otherwise: string): string {
    return this.at(position) === undefined ? otherwise : this.string(position)
  }

  table(position: number): LuaTable {
    const value = this.at(position)
    return value instanceof LuaTable ? value : this.wrongType(position, 'table')
  }

  function(position: number): LuaFunction {
    const value = this.at(position)
    return value instanceof LuaFunction ? value : this.wrongType(position, 'function')
  }

  bad(position: number, problem: string): never {
    return this.machine.badArgument(position, this.name, problem)
  }

  wrongType(position: number, expected: string): never {
    const found = position > this.count ? 'no value' : typeName(this.at(position))
    return this.bad(position, `${expected} expected, got ${found}`)
  }
}

/** The signature of a library function. It returns one value, several, or none. */
export type LibraryFunction = (args: LuaArguments, machine: LuaMachine) => LuaResults

/** The cost of calling a library function. */
const CALL_STEPS = 6

class LibraryCode implements FunctionCode {
  readonly #name: string
  readonly #body: LibraryFunction

  constructor(name: string, body: LibraryFunction) {
    this.#name = name
    this.#body = body
  }

  run(machine: LuaMachine, values: LuaValues): LuaResults {
    machine.budget.spend(CALL_STEPS)
    return this.#body(new LuaArguments(machine, this.#name, values), machine)
  }
}

/** Wraps a library function so that scripts can call it. */
export function native(name: string, body: LibraryFunction): LuaFunction {
  return new LuaFunction(name, new LibraryCode(name, body))
}

/** Builds a read-only table of library functions. */
export function library(
  functions: Readonly<Record<string, LibraryFunction>>,
  others: Readonly<Record<string, LuaValue>> = {},
): LuaTable {
  const table = new LuaTable()
  for (const [name, run] of Object.entries(functions)) table.set(name, native(name, run))
  for (const [name, value] of Object.entries(others)) table.set(name, value)
  table.isReadonly = true
  return table
}

/**
 * Lua values. nil is undefined; a string is a JavaScript string whose code units are its bytes (latin1); a number is a
 * double, as in Lua 5.1. Nothing here depends on a clock, on randomness or on hash seeds.
 */
import type { UpvalueCell } from './frame.ts'
import type { LuaMachine } from './machine.ts'
import type { LuaTable } from './table.ts'

export type LuaValue = undefined | boolean | number | string | LuaTable | LuaFunction | LightUserdata

/** The arguments or results of a function. */
export type LuaValues = LuaValue[]

/** What a call returns. Most calls return one value, which needs no array. */
export type LuaResults = LuaValue | LuaValues

export function firstOf(results: LuaResults): LuaValue {
  return Array.isArray(results) ? results[0] : results
}

export function allOf(results: LuaResults): LuaValues {
  return Array.isArray(results) ? results : [results]
}

/** The code of a Lua function or of a library function. */
export interface FunctionCode {
  run(machine: LuaMachine, args: LuaValues, upvalues: readonly UpvalueCell[]): LuaResults
}

const NO_UPVALUES: readonly UpvalueCell[] = []

/** A Lua closure or a library function. */
export class LuaFunction {
  /** For error texts. */
  readonly name: string
  readonly code: FunctionCode
  /** The variables that a closure has captured. */
  readonly upvalues: readonly UpvalueCell[]

  constructor(name: string, code: FunctionCode, upvalues = NO_UPVALUES) {
    this.name = name
    this.code = code
    this.upvalues = upvalues
  }

  call(machine: LuaMachine, args: LuaValues): LuaValues {
    return allOf(this.code.run(machine, args, this.upvalues))
  }
}

/** An opaque value that has only an identity, such as cjson.null. */
export class LightUserdata {
  readonly name: string

  constructor(name: string) {
    this.name = name
  }
}

/**
 * An error that a script raised and may catch. `line` is its source line, or 0 if unknown. It does not extend Error,
 * because capturing the interpreter's stack trace would cost more than everything else.
 */
export class LuaError {
  readonly value: LuaValue
  readonly line: number

  constructor(value: LuaValue, line: number) {
    this.value = value
    this.line = line
  }
}

/** Ends a script at a limit other than the cost meter's. The script cannot catch it. */
export class LuaExhausted extends Error {}

export function isTruthy(value: LuaValue): boolean {
  return value !== undefined && value !== false
}

/** Call frames of Lua functions, and the types of compiled code: closures that run on a frame. */
import type { Machine } from './machine.ts'
import type { LuaValue, LuaValues } from './values.ts'

/** A local variable that inner functions share. */
export class Cell {
  value: LuaValue
  /** A closure has captured it, and its memory is charged. */
  isHeld = false

  constructor(value: LuaValue) {
    this.value = value
  }
}

export interface Frame {
  readonly machine: Machine
  /** Local variables by slot; captured ones are in cells. */
  readonly slots: (LuaValue | Cell)[]
  readonly upvalues: readonly Cell[]
  readonly varargs: LuaValues
  /** The values of the return statement. */
  result: LuaValues
}

/** How a statement ended. */
export const NORMAL = 0
export const BREAK = 1
export const RETURN = 2
export type Signal = typeof NORMAL | typeof BREAK | typeof RETURN

export type Run = (frame: Frame) => Signal
export type Evaluate = (frame: Frame) => LuaValue
export type EvaluateMany = (frame: Frame) => LuaValues

/** Less temporary memory than this is not worth counting: the depth of calls bounds its total. */
const UNCOUNTED_BYTES = 1_024

/** Wraps `run` to charge the memory that it holds while evaluating a long expression list, which may contain calls. */
export function borrowing<T>(bytes: number, run: (frame: Frame) => T): (frame: Frame) => T {
  if (bytes < UNCOUNTED_BYTES) return run
  return (frame) => {
    const { machine } = frame
    const mark = machine.budget.borrowedBytes
    machine.budget.borrow(bytes)
    const result = run(frame)
    machine.budget.giveBack(mark)
    return result
  }
}

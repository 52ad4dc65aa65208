/** Call frames of Lua functions, and the types of compiled code: closures that run on a frame. */
import type { LuaMachine } from './machine.ts'
import type { LuaResults, LuaValue } from './values.ts'

/** A local variable that inner functions share. */
export class UpvalueCell {
  value: LuaValue
  /** A closure has captured it, and its memory is charged. */
  isHeld = false
  /** It outlives the run, so an assignment must go through the machine's journal. */
  isShared = false

  constructor(value: LuaValue) {
    this.value = value
  }
}

export interface LuaFrame {
  readonly machine: LuaMachine
  /** Local variables by slot; captured ones are in cells. */
  readonly slots: (LuaValue | UpvalueCell)[]
  readonly upvalues: readonly UpvalueCell[]
  readonly varargs: readonly LuaValue[]
  /** The intermediate results of the flattened expression that is being evaluated. */
  stack: LuaResults[] | null
  /** The values of the return statement. */
  result: LuaResults
}

/** How a statement or a block ended. */
export const NORMAL = undefined
export const BREAK = Symbol('break')
export const RETURN = Symbol('return')
export type Signal = typeof NORMAL | typeof BREAK | typeof RETURN

/** A call is a statement as it is: its results count as NORMAL. */
export type ExecuteStatement = (frame: LuaFrame) => Signal | LuaResults
/** Only calls and varargs give an array. */
export type EvaluateExpression = (frame: LuaFrame) => LuaResults

export interface CompiledBlock {
  readonly statements: readonly ExecuteStatement[]
  readonly steps: number
}

export function runBlock({ statements, steps }: CompiledBlock, frame: LuaFrame): Signal {
  frame.machine.budget.spend(steps)
  for (let i = 0; i < statements.length; i++) {
    const signal = (statements[i] as ExecuteStatement)(frame)
    if (typeof signal === 'symbol') return signal
  }
  return NORMAL
}

/** Less temporary memory than this is not worth counting: the depth of calls bounds its total. */
export const UNCOUNTED_BYTES = 1_024

/** Wraps `run` to charge the memory that it holds while evaluating a long expression list, which may contain calls. */
export function borrowing<T>(bytes: number, run: (frame: LuaFrame) => T): (frame: LuaFrame) => T {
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

/**
 * Operands: compiled expressions as their consumers hold them. Most are constants or variables, which the consumer
 * reads in place, because calling a closure for each would cost more than the work itself.
 */
import { STEP_COST } from './budget.ts'
import { type EvaluateExpression, type LuaFrame, UNCOUNTED_BYTES, type UpvalueCell } from './frame.ts'
import { allOf, firstOf, type LuaValue, type LuaValues } from './values.ts'

/** All kinds have the same fields, so that V8 sees one shape. */
export interface LuaOperand {
  readonly kind: 'constant' | 'local' | 'captured' | 'upvalue' | 'computed'
  readonly value: LuaValue
  /** The slot of a local variable, or the index of an upvalue. */
  readonly index: number
  readonly evaluate: EvaluateExpression | null
}

export function constant(value: LuaValue): LuaOperand {
  return { kind: 'constant', value, index: 0, evaluate: null }
}

export function variable(kind: 'local' | 'captured' | 'upvalue', index: number): LuaOperand {
  return { kind, value: undefined, index, evaluate: null }
}

export function computed(evaluate: EvaluateExpression): LuaOperand {
  return { kind: 'computed', value: undefined, index: 0, evaluate }
}

/** The value of an operand. A call is adjusted to one value. */
export function read(operand: LuaOperand, frame: LuaFrame): LuaValue {
  const { kind } = operand
  if (kind === 'local') return frame.slots[operand.index] as LuaValue
  if (kind === 'constant') return operand.value
  if (kind === 'computed') return firstOf((operand.evaluate as EvaluateExpression)(frame))
  return ((kind === 'upvalue' ? frame.upvalues : frame.slots)[operand.index] as UpvalueCell).value
}

export function readAll(operands: readonly LuaOperand[], frame: LuaFrame): LuaValues {
  const values: LuaValues = new Array(operands.length)
  for (let i = 0; i < operands.length; i++) values[i] = read(operands[i] as LuaOperand, frame)
  return values
}

/** A compiled list of expressions. */
export interface OperandList {
  readonly singles: readonly LuaOperand[]
  /** The last expression, if it may give any number of values. */
  readonly rest: EvaluateExpression | null
  /** The memory that the values take while the list is evaluated. */
  readonly bytes: number
}

/** The values of a list, in an array that the caller may keep and change. */
export function readList({ singles, rest, bytes }: OperandList, frame: LuaFrame): LuaValues {
  if (rest !== null && singles.length === 0) return allOf(rest(frame))
  const { budget } = frame.machine
  const mark = budget.borrowedBytes
  if (bytes >= UNCOUNTED_BYTES) budget.borrow(bytes)
  const values = readAll(singles, frame)
  if (rest !== null) {
    const more = allOf(rest(frame))
    budget.charge(more.length * STEP_COST)
    for (let i = 0; i < more.length; i++) values.push(more[i])
  }
  if (bytes >= UNCOUNTED_BYTES) budget.giveBack(mark)
  return values
}

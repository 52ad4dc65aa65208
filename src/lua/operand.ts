/**
 * Operands: compiled expressions as their consumers hold them. A typical script runs each expression once, so its time
 * goes into cache misses on the compiled code. Constants and variables therefore have no object of their own.
 */
import type { Local } from './ast.ts'
import { STEP_COST } from './budget.ts'
import { type EvaluateExpression, type LuaFrame, UNCOUNTED_BYTES, UpvalueCell } from './frame.ts'
import { allOf, firstOf, type LuaValue, type LuaValues } from './values.ts'

/** Where a frame keeps a variable: in a slot, in a cell in a slot, or in a cell among the upvalues. */
export interface LuaVariable {
  readonly kind: 'local' | 'captured' | 'upvalue'
  readonly index: number
}

/** A constant is its own operand. */
export type LuaOperand = undefined | boolean | number | string | LuaVariable | EvaluateExpression

/** Shared by all scripts. The parser's limits bound the indexes. */
const VARIABLES: Record<LuaVariable['kind'], LuaVariable[]> = { local: [], captured: [], upvalue: [] }

export function variable(kind: LuaVariable['kind'], index: number): LuaVariable {
  VARIABLES[kind][index] ??= { kind, index }
  return VARIABLES[kind][index]
}

export function localVariable({ slot, isCaptured }: Local): LuaVariable {
  return variable(isCaptured ? 'captured' : 'local', slot)
}

/** Initializes a new variable. A captured one gets a cell of its own each time. */
export function declare(frame: LuaFrame, { kind, index }: LuaVariable, value: LuaValue): void {
  frame.slots[index] = kind === 'local' ? value : new UpvalueCell(value)
}

/** The cell of a captured variable or of an upvalue. */
export function cellOf({ kind, index }: LuaVariable, frame: LuaFrame): UpvalueCell {
  return (kind === 'upvalue' ? frame.upvalues[index] : frame.slots[index]) as UpvalueCell
}

/** The value of an operand. A call is adjusted to one value. */
export function read(operand: LuaOperand, frame: LuaFrame): LuaValue {
  if (typeof operand === 'function') return firstOf(operand(frame))
  if (typeof operand !== 'object') return operand
  return operand.kind === 'local' ? (frame.slots[operand.index] as LuaValue) : cellOf(operand, frame).value
}

export function readAll(operands: readonly LuaOperand[], frame: LuaFrame): LuaValues {
  const values: LuaValues = new Array(operands.length)
  for (let i = 0; i < operands.length; i++) values[i] = read(operands[i], frame)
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

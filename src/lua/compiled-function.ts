/** CompiledFunction: the code of a Lua function, shared by all its closures. It creates them and runs their calls. */
import type { FunctionBody } from './ast.ts'
import { type CompiledBlock, type LuaFrame, RETURN, runBlock, type UpvalueCell } from './frame.ts'
import { CALL_WEIGHT, type LuaMachine } from './machine.ts'
import { cellOf, declare, type LuaVariable, localVariable, variable } from './operand.ts'
import { type FunctionCode, LuaFunction, type LuaResults, type LuaValue, type LuaValues } from './values.ts'

/** The heap size of a closure, and of a captured variable. */
const CLOSURE_BYTES = 160
const CELL_BYTES = 56
/** In units of the cost meter: a call of a Lua function, and each of its parameters. */
const CALL_COST = 80
const PARAMETER_COST = 20
const NO_VARARGS: readonly LuaValue[] = []

export class CompiledFunction implements FunctionCode {
  readonly #block: CompiledBlock
  readonly #parameters: readonly LuaVariable[]
  readonly #upvalues: readonly LuaVariable[]
  readonly #isVariadic: boolean
  readonly #line: number
  readonly #weight: number
  readonly #initialSlots: number

  constructor(
    { parameters, upvalues, isVariadic, line, slotCount, body }: FunctionBody,
    block: CompiledBlock,
  ) {
    this.#block = block
    this.#parameters = parameters.map(localVariable)
    this.#upvalues = upvalues.map(({ isLocal, index }) => variable(isLocal ? 'captured' : 'upvalue', index))
    this.#isVariadic = isVariadic
    this.#line = line
    this.#weight = CALL_WEIGHT + body.depth
    // A call allocates only as many slots in advance as it pays steps for.
    this.#initialSlots = Math.min(slotCount, parameters.length + body.cost)
  }

  /** Creates a closure that captures variables of `frame`. */
  closure(frame: LuaFrame): LuaFunction {
    const { budget } = frame.machine
    const upvalues = this.#upvalues
    budget.allocate(0)
    budget.hold(CLOSURE_BYTES + 8 * upvalues.length)
    const cells: UpvalueCell[] = new Array(upvalues.length)
    for (let i = 0; i < upvalues.length; i++) {
      const cell = cellOf(upvalues[i] as LuaVariable, frame)
      if (!cell.isHeld) budget.hold(CELL_BYTES)
      cell.isHeld = true
      cells[i] = cell
    }
    return new LuaFunction('?', this, cells)
  }

  run(machine: LuaMachine, args: LuaValues, upvalues: readonly UpvalueCell[]): LuaResults {
    const parameters = this.#parameters
    const count = parameters.length
    machine.budget.charge(CALL_COST + count * PARAMETER_COST)
    machine.enter(this.#weight)
    const varargs = this.#isVariadic ? args.slice(count) : NO_VARARGS
    const frame: LuaFrame = {
      machine,
      slots: new Array(this.#initialSlots),
      upvalues,
      varargs,
      stack: null,
      result: undefined,
    }
    for (let i = 0; i < count; i++) declare(frame, parameters[i] as LuaVariable, args[i])
    machine.lines[++machine.level] = this.#line
    const signal = runBlock(this.#block, frame)
    machine.level--
    machine.leave(this.#weight)
    return signal === RETURN ? frame.result : []
  }
}

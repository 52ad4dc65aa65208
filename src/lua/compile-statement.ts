/** Statement compiler: turns statements into closures, and a whole chunk into its main function. */
import type { FunctionBody, Local, LuaBlock, LuaExpression, LuaStatement } from './ast.ts'
import { ExpressionCompiler, functionMaker, nameOf } from './compile-expression.ts'
import {
  BREAK,
  borrowing,
  type EvaluateOne,
  type ExecuteBlock,
  type LuaFrame,
  NORMAL,
  RETURN,
  UpvalueCell,
} from './frame.ts'
import { toNumber } from './operations.ts'
import { parseChunk } from './parser.ts'
import type { LuaFunction, LuaValue } from './values.ts'

type Of<K extends LuaStatement['kind']> = Extract<LuaStatement, { kind: K }>
type Assign = (frame: LuaFrame, value: LuaValue) => void
/** Evaluates the table and key of an assignment target, before anything is assigned. */
type Prepare = (frame: LuaFrame) => (value: LuaValue) => void

export interface CompiledChunk {
  /** The main function. Its arguments are the chunk's varargs. */
  readonly main: LuaFunction
  /** An upper bound on the heap size of the compiled chunk, computed from the source. */
  readonly heapBytes: number
}

/**
 * In units of the cost meter: compiling a byte of the densest source; initializing a variable; an assignment's target.
 */
export const COMPILE_BYTE_COST = 6_000
const LOCAL_COST = 20
const TARGET_COST = 40
/** The heap that each token and upvalue takes once compiled, and a target while its assignment runs. */
export const TOKEN_BYTES = 500
const TARGET_BYTES = 160

/** Throws SyntaxFailure. Older cluster versions are not `strict`: see LuaTokens.checkUpvalues(). */
export function compileChunk(source: string, chunk: string, strict = true): CompiledChunk {
  const { body, size } = parseChunk(source, chunk, strict)
  return { main: functionMaker(body, compileBody(body))([]), heapBytes: source.length + size * TOKEN_BYTES }
}

const expressions = new ExpressionCompiler(compileBody)

function compileBody({ body }: FunctionBody): ExecuteBlock {
  return compileBlock(body)
}

function compileBlock({ statements, cost }: LuaBlock): ExecuteBlock {
  const runs = statements.map(compileStatement)
  const count = runs.length
  return (frame) => {
    frame.machine.budget.spend(cost)
    for (let i = 0; i < count; i++) {
      const signal = (runs[i] as ExecuteBlock)(frame)
      if (signal !== NORMAL) return signal
    }
    return NORMAL
  }
}

function compileStatement(node: LuaStatement): ExecuteBlock {
  switch (node.kind) {
    case 'local':
      return compileLocal(node)
    case 'assign':
      return compileAssign(node)
    case 'localFunction':
      return compileLocalFunction(node)
    case 'call': {
      const call = expressions.many(node.call)
      return (frame) => {
        call(frame)
        return NORMAL
      }
    }
    case 'do':
      return compileBlock(node.body)
    case 'if':
      return compileIf(node)
    case 'while':
      return compileWhile(node)
    case 'repeat':
      return compileRepeat(node)
    case 'numericFor':
      return compileNumericFor(node)
    case 'genericFor':
      return compileGenericFor(node)
    case 'return': {
      const values = expressions.list(node.values)
      return (frame) => {
        frame.result = values(frame)
        return RETURN
      }
    }
    case 'break':
      return () => BREAK
  }
}

function compileLocal({ locals, values }: Of<'local'>): ExecuteBlock {
  const [first] = locals as [Local]
  const [value] = values
  if (locals.length === 1 && values.length <= 1) {
    const init = declare(first)
    const one: EvaluateOne = value === undefined ? () => undefined : expressions.one(value)
    return (frame) => {
      init(frame, one(frame))
      return NORMAL
    }
  }
  const inits = locals.map(declare)
  const list = expressions.list(values)
  return (frame) => {
    frame.machine.budget.charge(inits.length * LOCAL_COST)
    const found = list(frame)
    for (let i = 0; i < inits.length; i++) (inits[i] as Assign)(frame, found[i])
    return NORMAL
  }
}

/** A new variable: a captured one gets a cell of its own each time. */
function declare({ slot, isCaptured }: Local): Assign {
  if (!isCaptured) {
    return (frame, value) => {
      frame.slots[slot] = value
    }
  }
  return (frame, value) => {
    frame.slots[slot] = new UpvalueCell(value)
  }
}

function compileLocalFunction({ local, value }: Of<'localFunction'>): ExecuteBlock {
  const init = declare(local)
  const one = expressions.one(value)
  const { slot, isCaptured } = local
  return (frame) => {
    // The function may refer to itself, so its variable must exist first.
    init(frame, undefined)
    const found = one(frame)
    if (isCaptured) (frame.slots[slot] as UpvalueCell).value = found
    else frame.slots[slot] = found
    return NORMAL
  }
}

function compileAssign({ targets, values, line }: Of<'assign'>): ExecuteBlock {
  const [target] = targets as [LuaExpression]
  const [value] = values as [LuaExpression]
  if (targets.length === 1 && values.length === 1) {
    const prepare = prepareTarget(target, line)
    const one = expressions.one(value)
    if (target.kind === 'local' && !target.local.isCaptured) {
      const { slot } = target.local
      return (frame) => {
        frame.slots[slot] = one(frame)
        return NORMAL
      }
    }
    if (target.kind === 'index') return assignField(target, one)
    return (frame) => {
      const assign = prepare(frame)
      assign(one(frame))
      return NORMAL
    }
  }
  const prepares = targets.map((each) => prepareTarget(each, line))
  const list = expressions.list(values)
  return borrowing(targets.length * TARGET_BYTES, (frame) => {
    frame.machine.budget.charge(targets.length * TARGET_COST)
    const assigns = prepares.map((prepare) => prepare(frame))
    const found = list(frame)
    for (let i = assigns.length - 1; i >= 0; i--) (assigns[i] as (value: LuaValue) => void)(found[i])
    return NORMAL
  })
}

/** Fast path for table[key] = value, the most common assignment. It allocates no closure. */
function assignField(target: Extract<LuaExpression, { kind: 'index' }>, value: EvaluateOne): ExecuteBlock {
  const object = expressions.one(target.object)
  const key = expressions.one(target.key)
  const what = nameOf(target.object)
  const { line } = target
  return (frame) => {
    const table = object(frame)
    const name = key(frame)
    const found = value(frame)
    const { machine } = frame
    machine.lines[machine.level] = line
    machine.setIndex(table, name, found, what)
    return NORMAL
  }
}

function prepareTarget(target: LuaExpression, line: number): Prepare {
  switch (target.kind) {
    case 'local': {
      const { slot, isCaptured } = target.local
      return (frame) => (value) => {
        if (isCaptured) (frame.slots[slot] as UpvalueCell).value = value
        else frame.slots[slot] = value
      }
    }
    case 'upvalue': {
      const { index, name } = target
      return (frame) => (value) => {
        const cell = frame.upvalues[index] as UpvalueCell
        if (cell.isShared) frame.machine.journal?.beforeAssignment(cell, value, name, line)
        cell.value = value
      }
    }
    case 'global': {
      const { name } = target
      return ({ machine }) =>
        (value) => {
          machine.lines[machine.level] = line
          machine.setIndex(machine.globals, name, value)
        }
    }
    case 'index': {
      const object = expressions.one(target.object)
      const key = expressions.one(target.key)
      const what = nameOf(target.object)
      const at = target.line
      return (frame) => {
        const table = object(frame)
        const name = key(frame)
        const { machine } = frame
        return (value) => {
          machine.lines[machine.level] = at
          machine.setIndex(table, name, value, what)
        }
      }
    }
    default:
      throw new Error(`Cannot assign to ${target.kind}`)
  }
}

function compileIf({ branches, otherwise }: Of<'if'>): ExecuteBlock {
  const compiled = branches.map(({ condition, body }) => {
    return { test: expressions.test(condition), run: compileBlock(body) }
  })
  const last: ExecuteBlock = otherwise === null ? () => NORMAL : compileBlock(otherwise)
  return (frame) => {
    for (const { test, run } of compiled) if (test(frame)) return run(frame)
    return last(frame)
  }
}

function compileWhile({ condition, body }: Of<'while'>): ExecuteBlock {
  const test = expressions.test(condition)
  const run = compileBlock(body)
  return (frame) => {
    while (test(frame)) {
      const signal = run(frame)
      if (signal === BREAK) break
      if (signal === RETURN) return RETURN
    }
    return NORMAL
  }
}

function compileRepeat({ condition, body }: Of<'repeat'>): ExecuteBlock {
  const test = expressions.test(condition)
  const run = compileBlock(body)
  return (frame) => {
    do {
      const signal = run(frame)
      if (signal === BREAK) break
      if (signal === RETURN) return RETURN
    } while (!test(frame))
    return NORMAL
  }
}

function compileNumericFor({ local, from, to, step, body, line }: Of<'numericFor'>): ExecuteBlock {
  const bounds = [from, to].map((bound) => expressions.one(bound)) as [EvaluateOne, EvaluateOne]
  const increment: EvaluateOne = step === null ? () => 1 : expressions.one(step)
  const init = declare(local)
  const run = compileBlock(body)
  return (frame) => {
    const { machine } = frame
    const [start, end, by] = [bounds[0](frame), bounds[1](frame), increment(frame)].map((bound) =>
      toNumber(machine, bound),
    )
    if (start === undefined) return machine.raiseAt(line, "'for' initial value must be a number")
    if (end === undefined) return machine.raiseAt(line, "'for' limit must be a number")
    if (by === undefined) return machine.raiseAt(line, "'for' step must be a number")
    for (let at = start; by > 0 ? at <= end : at >= end; at += by) {
      init(frame, at)
      const signal = run(frame)
      if (signal === BREAK) break
      if (signal === RETURN) return RETURN
    }
    return NORMAL
  }
}

function compileGenericFor({ locals, values, body, line }: Of<'genericFor'>): ExecuteBlock {
  const list = expressions.list(values)
  const inits = locals.map(declare)
  const run = compileBlock(body)
  return (frame) => {
    const { machine } = frame
    const [iterator, state, initial] = list(frame)
    let control = initial
    for (;;) {
      machine.lines[machine.level] = line
      machine.budget.charge(inits.length * LOCAL_COST)
      const found = machine.invoke(iterator, [state, control], 'value')
      control = found[0]
      if (control === undefined) return NORMAL
      for (let i = 0; i < inits.length; i++) (inits[i] as Assign)(frame, found[i])
      const signal = run(frame)
      if (signal === BREAK) return NORMAL
      if (signal === RETURN) return RETURN
    }
  }
}

/** Statement compiler: turns statements into closures, and a whole chunk into its main function. */
import {
  type FunctionBody,
  type Local,
  type LuaBlock,
  type LuaExpression,
  type LuaStatement,
  nameOf,
} from './ast.ts'
import { ExpressionCompiler } from './compile-expression.ts'
import { CompiledFunction } from './compiled-function.ts'
import {
  BREAK,
  borrowing,
  type CompiledBlock,
  type ExecuteStatement,
  type LuaFrame,
  NORMAL,
  RETURN,
  runBlock,
} from './frame.ts'
import {
  cellOf,
  declare,
  type LuaOperand,
  type LuaVariable,
  localVariable,
  read,
  readAll,
  readList,
  variable,
} from './operand.ts'
import { toNumber } from './operations.ts'
import { parseChunk } from './parser.ts'
import { allOf, isTruthy, LuaFunction, type LuaValue } from './values.ts'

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
  const main = new LuaFunction('?', compileFunction(body))
  while (pendingBodies.length > 0) pendingBodies.pop()?.()
  return { main, heapBytes: source.length + size * TOKEN_BYTES }
}

const expressions = new ExpressionCompiler(compileFunction)

/**
 * The parser limits the depth of an expression only within its function. Inner functions are therefore compiled after
 * the outer one, because a recursion through all of them could overflow the JavaScript stack.
 */
const pendingBodies: (() => void)[] = []

function compileFunction(node: FunctionBody): CompiledFunction {
  const block = { statements: [] as ExecuteStatement[], steps: node.body.cost }
  pendingBodies.push(() => {
    block.statements = node.body.statements.map(compileStatement)
  })
  return new CompiledFunction(node, block)
}

function compileBlock({ statements, cost }: LuaBlock): CompiledBlock {
  return { statements: statements.map(compileStatement), steps: cost }
}

function compileStatement(node: LuaStatement): ExecuteStatement {
  switch (node.kind) {
    case 'local':
      return compileLocal(node)
    case 'assign':
      return compileAssign(node)
    case 'localFunction':
      return compileLocalFunction(node)
    case 'call':
      return expressions.many(node.call)
    case 'do':
      return compileDo(node)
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
    case 'return':
      return compileReturn(node)
    case 'break':
      return () => BREAK
  }
}

function compileDo(node: Of<'do'>): ExecuteStatement {
  const { body } = node
  const block = compileBlock(body)
  return (frame) => runBlock(block, frame)
}

function compileReturn(node: Of<'return'>): ExecuteStatement {
  const { values } = node
  if (values.length === 1) {
    const results = expressions.many(values[0] as LuaExpression)
    return (frame) => {
      frame.result = results(frame)
      return RETURN
    }
  }
  const list = expressions.list(values)
  return (frame) => {
    frame.result = readList(list, frame)
    return RETURN
  }
}

function compileLocal(node: Of<'local'>): ExecuteStatement {
  const { locals, values } = node
  if (locals.length === 1 && values.length <= 1) return singleLocal(locals[0] as Local, values[0])
  const variables = locals.map(localVariable)
  const list = expressions.list(values)
  return (frame) => {
    frame.machine.budget.charge(variables.length * LOCAL_COST)
    const found = readList(list, frame)
    for (let i = 0; i < variables.length; i++) declare(frame, variables[i] as LuaVariable, found[i])
    return NORMAL
  }
}

function singleLocal(local: Local, value: LuaExpression | undefined): ExecuteStatement {
  const target = localVariable(local)
  const one = value === undefined ? undefined : expressions.one(value)
  return (frame) => {
    declare(frame, target, read(one, frame))
    return NORMAL
  }
}

function compileLocalFunction(node: Of<'localFunction'>): ExecuteStatement {
  const { local, value } = node
  const target = localVariable(local)
  const code = compileFunction((value as Extract<LuaExpression, { kind: 'function' }>).body)
  return (frame) => {
    // The function may refer to itself, so its variable must exist first.
    declare(frame, target, undefined)
    assignLocal(frame, target, code.closure(frame))
    return NORMAL
  }
}

function assignLocal(frame: LuaFrame, target: LuaVariable, value: LuaValue): void {
  if (target.kind === 'local') frame.slots[target.index] = value
  else cellOf(target, frame).value = value
}

function compileAssign(node: Of<'assign'>): ExecuteStatement {
  const { targets, values, line } = node
  if (targets.length === 1 && values.length === 1) {
    const [target] = targets as [LuaExpression]
    const one = expressions.one(values[0] as LuaExpression)
    if (target.kind === 'index') return assignField(target, one)
    const assign = assignVariable(target, line)
    return (frame) => {
      assign(frame, read(one, frame))
      return NORMAL
    }
  }
  const prepares = targets.map((each) => prepareTarget(each, line))
  const list = expressions.list(values)
  return borrowing(targets.length * TARGET_BYTES, (frame) => {
    frame.machine.budget.charge(targets.length * TARGET_COST)
    const assigns = prepares.map((prepare) => prepare(frame))
    const found = readList(list, frame)
    for (let i = assigns.length - 1; i >= 0; i--) (assigns[i] as (value: LuaValue) => void)(found[i])
    return NORMAL
  })
}

/** Fast path for table[key] = value, the most common assignment. It allocates no closure. */
function assignField(target: Extract<LuaExpression, { kind: 'index' }>, value: LuaOperand): ExecuteStatement {
  const object = expressions.one(target.object)
  const key = expressions.one(target.key)
  const what = nameOf(target.object)
  const { line } = target
  return (frame) => {
    const table = read(object, frame)
    const name = read(key, frame)
    const found = read(value, frame)
    const { machine } = frame
    machine.lines[machine.level] = line
    machine.setIndex(table, name, found, what)
    return NORMAL
  }
}

function assignVariable(target: LuaExpression, line: number): Assign {
  switch (target.kind) {
    case 'local': {
      const local = localVariable(target.local)
      return (frame, value) => assignLocal(frame, local, value)
    }
    case 'upvalue': {
      const { name } = target
      const upvalue = variable('upvalue', target.index)
      return (frame, value) => {
        const cell = cellOf(upvalue, frame)
        if (cell.isShared) frame.machine.journal?.beforeAssignment(cell, value, name, line)
        cell.value = value
      }
    }
    case 'global': {
      const { name } = target
      return ({ machine }, value) => {
        machine.lines[machine.level] = line
        machine.setIndex(machine.globals, name, value)
      }
    }
    default:
      throw new Error(`Cannot assign to ${target.kind}`)
  }
}

function prepareTarget(target: LuaExpression, line: number): Prepare {
  if (target.kind !== 'index') {
    const assign = assignVariable(target, line)
    return (frame) => (value) => assign(frame, value)
  }
  const object = expressions.one(target.object)
  const key = expressions.one(target.key)
  const what = nameOf(target.object)
  const at = target.line
  return (frame) => {
    const table = read(object, frame)
    const name = read(key, frame)
    const { machine } = frame
    return (value) => {
      machine.lines[machine.level] = at
      machine.setIndex(table, name, value, what)
    }
  }
}

function compileIf(node: Of<'if'>): ExecuteStatement {
  const { branches, otherwise } = node
  const tests = branches.map(({ condition }) => expressions.one(condition))
  const blocks = branches.map(({ body }) => compileBlock(body))
  const last = otherwise === null ? null : compileBlock(otherwise)
  if (branches.length === 1) return singleIf(tests[0], blocks[0] as CompiledBlock, last)
  return (frame) => {
    for (let i = 0; i < tests.length; i++) {
      if (isTruthy(read(tests[i], frame))) return runBlock(blocks[i] as CompiledBlock, frame)
    }
    return last === null ? NORMAL : runBlock(last, frame)
  }
}

function singleIf(test: LuaOperand, then: CompiledBlock, otherwise: CompiledBlock | null): ExecuteStatement {
  return (frame) => {
    const block = isTruthy(read(test, frame)) ? then : otherwise
    return block === null ? NORMAL : runBlock(block, frame)
  }
}

function compileWhile(node: Of<'while'>): ExecuteStatement {
  const { condition, body } = node
  const test = expressions.one(condition)
  const block = compileBlock(body)
  return (frame) => {
    while (isTruthy(read(test, frame))) {
      const signal = runBlock(block, frame)
      if (signal === BREAK) break
      if (signal === RETURN) return RETURN
    }
    return NORMAL
  }
}

function compileRepeat(node: Of<'repeat'>): ExecuteStatement {
  const { condition, body } = node
  const test = expressions.one(condition)
  const block = compileBlock(body)
  return (frame) => {
    do {
      const signal = runBlock(block, frame)
      if (signal === BREAK) break
      if (signal === RETURN) return RETURN
    } while (!isTruthy(read(test, frame)))
    return NORMAL
  }
}

function compileNumericFor(node: Of<'numericFor'>): ExecuteStatement {
  const { local, from, to, step, body, line } = node
  const counter = localVariable(local)
  const bounds = [expressions.one(from), expressions.one(to), step === null ? 1 : expressions.one(step)]
  const block = compileBlock(body)
  return (frame) => {
    const { machine } = frame
    const values = readAll(bounds, frame)
    const start = toNumber(machine, values[0])
    const end = toNumber(machine, values[1])
    const by = toNumber(machine, values[2])
    if (start === undefined) return machine.raiseAt(line, "'for' initial value must be a number")
    if (end === undefined) return machine.raiseAt(line, "'for' limit must be a number")
    if (by === undefined) return machine.raiseAt(line, "'for' step must be a number")
    for (let at = start; by > 0 ? at <= end : at >= end; at += by) {
      declare(frame, counter, at)
      const signal = runBlock(block, frame)
      if (signal === BREAK) break
      if (signal === RETURN) return RETURN
    }
    return NORMAL
  }
}

function compileGenericFor(node: Of<'genericFor'>): ExecuteStatement {
  const { locals, values, body, line } = node
  const variables = locals.map(localVariable)
  const list = expressions.list(values)
  const block = compileBlock(body)
  return (frame) => {
    const { machine } = frame
    const [iterator, state, initial] = readList(list, frame)
    let control = initial
    for (;;) {
      machine.lines[machine.level] = line
      machine.budget.charge(variables.length * LOCAL_COST)
      const found = allOf(machine.invoke(iterator, [state, control], 'value'))
      control = found[0]
      if (control === undefined) return NORMAL
      for (let i = 0; i < variables.length; i++) declare(frame, variables[i] as LuaVariable, found[i])
      const signal = runBlock(block, frame)
      if (signal === BREAK) return NORMAL
      if (signal === RETURN) return RETURN
    }
  }
}

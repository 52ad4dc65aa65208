/**
 * ExpressionFlattener: compiles a deep expression to a sequence of steps over a stack of values.
 *
 * A level of nested closures can take 600 bytes of the JavaScript stack, which is three times what DEPTH_MAX in
 * machine.ts leaves for it. Here the operands of an operation are evaluated by earlier steps, and the usual closure
 * then finds them on the stack. Effects, charges and the current line must come in the same order as with closures.
 */
import { isMany, type LuaExpression, nameOf, type TableItem } from './ast.ts'
import { SLOT_BYTES } from './budget.ts'
import type { ExpressionCompiler } from './compile-expression.ts'
import { type EvaluateExpression, UNCOUNTED_BYTES } from './frame.ts'
import { type LuaOperand, read, readList } from './operand.ts'
import { isEqual } from './operations.ts'
import type { LuaTable } from './table.ts'
import { isTruthy, type LuaResults, type LuaValues } from './values.ts'

type Of<K extends LuaExpression['kind']> = Extract<LuaExpression, { kind: K }>

/** Expressions up to this depth are compiled to nested closures. */
export const NESTED_DEPTH_MAX = 4

interface Step {
  readonly operand: LuaOperand
  /** The result may be an array of values, and is not adjusted to one. */
  readonly keepsAll: boolean
  /** The result replaces everything on the stack from this position on. */
  readonly position: number
  /** How many steps to skip if the result is false. */
  skipped: number
}

function stackReader(position: number): EvaluateExpression {
  return (frame) => (frame.stack as LuaResults[])[position]
}

/** Shared by all expressions, to keep compiled code small. */
const STACK_READERS = Array.from({ length: 256 }, (_, position) => stackReader(position))

export class ExpressionFlattener {
  readonly #compiler: ExpressionCompiler
  readonly #steps: Step[] = []
  #height = 0

  constructor(compiler: ExpressionCompiler) {
    this.#compiler = compiler
  }

  compile(node: LuaExpression): EvaluateExpression {
    const last = this.#operation(node)
    return stepRunner(this.#steps, last)
  }

  /** Adds a step, and returns what reads its result. */
  #push(operand: LuaOperand, keepsAll = false): EvaluateExpression {
    const position = this.#height++
    this.#steps.push({ operand, keepsAll, position, skipped: 0 })
    return STACK_READERS[position] ?? stackReader(position)
  }

  /** Adds the steps of an operand, and returns the node that stands for its result. */
  #operand(node: LuaExpression, isLast = false): LuaExpression {
    if (node.kind === 'constant') return node
    const height = this.#height
    const keepsAll = isLast && isMany(node)
    const operand = node.depth > NESTED_DEPTH_MAX ? this.#operation(node) : this.#shallow(node, keepsAll)
    this.#height = height
    const result = this.#push(operand, keepsAll)
    return { kind: 'evaluated', result, name: nameOf(node), isMany: keepsAll, line: node.line, depth: 1 }
  }

  #shallow(node: LuaExpression, keepsAll: boolean): LuaOperand {
    return keepsAll ? this.#compiler.many(node) : this.#compiler.one(node)
  }

  /** Adds the steps of the operands, and returns the operation on their results. */
  #operation(node: LuaExpression): EvaluateExpression {
    if (node.kind === 'method') return this.#method(node)
    if (node.kind === 'binary' && (node.operator === '==' || node.operator === '~='))
      return this.#equality(node)
    if (node.kind === 'table' && node.items.some(({ key }) => key !== null)) return this.#record(node.items)
    return this.#compiler.many(this.#withOperands(node))
  }

  #withOperands(node: LuaExpression): LuaExpression {
    const { kind, line } = node
    const depth = 2
    switch (kind) {
      case 'paren':
        return { kind, line, depth, inner: this.#operand(node.inner) }
      case 'unary':
        return { kind, line, depth, operator: node.operator, operand: this.#operand(node.operand) }
      case 'binary': {
        const left = this.#operand(node.left)
        return { kind, line, depth, operator: node.operator, left, right: this.#operand(node.right) }
      }
      case 'and':
      case 'or':
        return this.#logical(node)
      case 'index':
        return { kind, line, depth, object: this.#operand(node.object), key: this.#operand(node.key) }
      case 'call':
        return { kind, line, depth, callee: this.#operand(node.callee), args: this.#list(node.args) }
      case 'concat':
        return { kind, line, depth, parts: this.#list(node.parts, false) }
      case 'table':
        return { kind, line, depth, items: this.#list(node.items.map(({ value }) => value)).map(listItem) }
      default:
        throw new Error(`Cannot flatten ${kind}`)
    }
  }

  #list(nodes: readonly LuaExpression[], isOpen = true): LuaExpression[] {
    this.#borrow(nodes.length, 1)
    const operands = nodes.map((node, i) => this.#operand(node, isOpen && i === nodes.length - 1))
    // The operation borrows the same amount again.
    this.#borrow(nodes.length, -1)
    return operands
  }

  /** Borrows or gives back the memory of `count` values, as borrowing() does. */
  #borrow(count: number, sign: 1 | -1): void {
    const bytes = count * SLOT_BYTES
    if (bytes < UNCOUNTED_BYTES) return
    this.#push(({ machine: { budget } }) => {
      if (sign > 0) budget.borrow(bytes)
      else budget.giveBack(budget.borrowedBytes - bytes)
      return undefined
    })
  }

  #setLine(line: number): void {
    this.#push(({ machine }) => {
      machine.lines[machine.level] = line
      return undefined
    })
  }

  #logical(node: Of<'and' | 'or'>): LuaExpression {
    const left = this.#operand(node.left)
    const test = this.#compiler.one(left)
    const isAnd = node.kind === 'and'
    const guard = this.#steps.length
    this.#push((frame) => isTruthy(read(test, frame)) === isAnd)
    const right = this.#operand(node.right)
    ;(this.#steps[guard] as Step).skipped = this.#steps.length - guard - 1
    return { kind: node.kind, line: node.line, depth: 2, left, right }
  }

  #equality(node: Of<'binary'>): EvaluateExpression {
    this.#setLine(node.line)
    const a = this.#compiler.one(this.#operand(node.left))
    const b = this.#compiler.one(this.#operand(node.right))
    const wanted = node.operator === '=='
    return (frame) => isEqual(frame.machine, read(a, frame), read(b, frame)) === wanted
  }

  #method({ line, object, name, args }: Of<'method'>): EvaluateExpression {
    const target = this.#operand(object)
    const self = this.#compiler.one(target)
    this.#setLine(line)
    const key: LuaExpression = { kind: 'constant', value: name, line, depth: 1 }
    const method = this.#push(this.#compiler.many({ kind: 'index', object: target, key, line, depth: 2 }))
    const list = this.#compiler.list(this.#list(args))
    const what = `method '${name}'`
    return (frame) => {
      const { machine } = frame
      const given = readList(list, frame)
      given.unshift(read(self, frame))
      machine.lines[machine.level] = line
      return machine.invoke(read(method, frame), given, what)
    }
  }

  #record(items: readonly TableItem[]): EvaluateExpression {
    this.#borrow(items.length, 1)
    const table = this.#push((frame) => frame.machine.newTable())
    const listed = this.#push(() => [], true)
    const height = this.#height
    for (const [i, { key, value }] of items.entries()) {
      const isLast = i === items.length - 1
      const item = { key: key && this.#operand(key), value: this.#operand(value, isLast && key === null) }
      const add = this.#compiler.tableItem(item, isLast)
      this.#push((frame) => void add(frame, table(frame) as LuaTable, listed(frame) as LuaValues))
      this.#height = height
    }
    this.#push((frame) => {
      const values = listed(frame) as LuaValues
      if (values.length > 0) frame.machine.fillList(table(frame) as LuaTable, values)
      return undefined
    })
    this.#borrow(items.length, -1)
    return table
  }
}

function listItem(value: LuaExpression): TableItem {
  return { key: null, value }
}

/** A frame needs only one stack, because the steps contain no other flattened expression. */
function stepRunner(steps: readonly Step[], last: EvaluateExpression): EvaluateExpression {
  return (frame) => {
    const stack: LuaResults[] = []
    frame.stack = stack
    for (let i = 0; i < steps.length; i++) {
      const step = steps[i] as Step
      const result = step.keepsAll ? (step.operand as EvaluateExpression)(frame) : read(step.operand, frame)
      while (stack.length > step.position) stack.pop()
      stack.push(result)
      if (result === false) i += step.skipped
    }
    const results = last(frame)
    frame.stack = null
    return results
  }
}

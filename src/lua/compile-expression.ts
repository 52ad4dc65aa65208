/**
 * Expression compiler: turns the syntax tree into closures, so that the tree is walked and dispatched on only once.
 *
 * The functions that create closures do not destructure their parameters, here and in compile-statement.ts. V8 would
 * give each closure a second context for them, which is one more cache miss whenever it runs.
 */
import {
  type FunctionBody,
  isMany,
  type LuaArithmetic,
  type LuaComparison,
  type LuaExpression,
  nameOf,
  type TableItem,
} from './ast.ts'
import { SLOT_BYTES } from './budget.ts'
import type { CompiledFunction } from './compiled-function.ts'
import { ExpressionFlattener, NESTED_DEPTH_MAX } from './flatten.ts'
import { borrowing, type EvaluateExpression, type LuaFrame } from './frame.ts'
import { type LuaMachine, SHORT_STRING } from './machine.ts'
import {
  type LuaOperand,
  localVariable,
  type OperandList,
  read,
  readAll,
  readList,
  variable,
} from './operand.ts'
import { arithmetic, compute, concatenate, isEqual, isLess, lengthOf, negate } from './operations.ts'
import { LuaTable } from './table.ts'
import { allOf, isTruthy, type LuaValue } from './values.ts'

type Of<K extends LuaExpression['kind']> = Extract<LuaExpression, { kind: K }>

/** Compiles a function. compile-statement.ts supplies it, because that module imports this one. */
export type CompileFunction = (body: FunctionBody) => CompiledFunction

/** Adds one item of a table constructor: to the table, or to the values without a key. */
type AddItem = (frame: LuaFrame, table: LuaTable, listed: LuaValue[]) => void

export class ExpressionCompiler {
  readonly #compileFunction: CompileFunction

  constructor(compileFunction: CompileFunction) {
    this.#compileFunction = compileFunction
  }

  /** Compiles an expression that is adjusted to exactly one value. */
  one(node: LuaExpression): LuaOperand {
    switch (node.kind) {
      case 'constant':
        return typeof node.value === 'string' ? interned(node.value) : node.value
      case 'local':
        return localVariable(node.local)
      case 'upvalue':
        return variable('upvalue', node.index)
      case 'varargs':
        return (frame) => frame.varargs[0]
      case 'paren':
        return this.one(node.inner)
      default:
        return this.#operation(node)
    }
  }

  /** Compiles an expression with all its values. Calls and varargs may yield any number. */
  many(node: LuaExpression): EvaluateExpression {
    if (node.kind === 'varargs') return allVarargs
    const one = this.one(node)
    // A parenthesized call gives one value.
    return typeof one === 'function' && node.kind !== 'paren' ? one : reader(one)
  }

  /** The values of a list: the last expression may give any number, the others one. */
  list(nodes: readonly LuaExpression[]): OperandList {
    const last = nodes.at(-1)
    const rest = last !== undefined && isMany(last) ? this.many(last) : null
    const singles = (rest === null ? nodes : nodes.slice(0, -1)).map((node) => this.one(node))
    return { singles, rest, bytes: nodes.length * SLOT_BYTES }
  }

  #operation(node: LuaExpression): EvaluateExpression {
    if (node.depth > NESTED_DEPTH_MAX) return new ExpressionFlattener(this).compile(node)
    switch (node.kind) {
      case 'evaluated':
        return node.result
      case 'global':
        return globalGetter(node)
      case 'index':
        return this.#index(node)
      case 'call':
        return this.#call(node)
      case 'method':
        return this.#method(node)
      case 'function':
        return this.#function(node.body)
      case 'table':
        return this.#table(node.items)
      case 'binary':
        if (node.operator === '==' || node.operator === '~=') return this.#equality(node)
        return isOrder(node.operator) ? this.#order(node) : this.#arithmetic(node)
      case 'and':
      case 'or':
        return this.#logical(node.kind === 'and', node.left, node.right)
      case 'concat':
        return this.#concat(node)
      case 'unary':
        return this.#unary(node)
      default:
        throw new Error(`Cannot compile ${node.kind} as an operation`)
    }
  }

  #index(node: Of<'index'>): EvaluateExpression {
    const { line } = node
    const key = this.one(node.key)
    const what = nameOf(node.object)
    if (node.object.kind === 'global') return globalFieldGetter(node.object, key, what, line)
    const object = this.one(node.object)
    return (frame) => fieldOf(frame.machine, read(object, frame), read(key, frame), what, line)
  }

  #logical(isAnd: boolean, left: LuaExpression, right: LuaExpression): EvaluateExpression {
    const [a, b] = [this.one(left), this.one(right)]
    return (frame) => {
      const value = read(a, frame)
      return isTruthy(value) === isAnd ? read(b, frame) : value
    }
  }

  #arithmetic(node: Of<'binary'>): EvaluateExpression {
    const { line, operator, left, right } = node
    const [a, b] = [this.one(left), this.one(right)]
    const names = [nameOf(left), nameOf(right)] as const
    const sign = operator as LuaArithmetic
    return (frame) => {
      const x = read(a, frame)
      const y = read(b, frame)
      if (typeof x === 'number' && typeof y === 'number') return compute(sign, x, y)
      const { machine } = frame
      machine.lines[machine.level] = line
      return arithmetic(machine, sign, x, y, names)
    }
  }

  #equality(node: Of<'binary'>): EvaluateExpression {
    const { line, operator, left, right } = node
    const [a, b] = [this.one(left), this.one(right)]
    const wanted = operator === '=='
    return (frame) => {
      const { machine } = frame
      machine.lines[machine.level] = line
      return isEqual(machine, read(a, frame), read(b, frame)) === wanted
    }
  }

  #order(node: Of<'binary'>): EvaluateExpression {
    const { line, operator, left, right } = node
    const [a, b] = [this.one(left), this.one(right)]
    const isReversed = operator === '>' || operator === '>='
    const orEqual = operator === '<=' || operator === '>='
    return (frame) => {
      const x = read(a, frame)
      const y = read(b, frame)
      const { machine } = frame
      machine.lines[machine.level] = line
      return isLess(machine, isReversed ? y : x, isReversed ? x : y, orEqual)
    }
  }

  #concat(node: Of<'concat'>): EvaluateExpression {
    const { line, parts } = node
    const all = parts.map((part) => this.one(part))
    const names = parts.map(nameOf)
    const partName = (part: number): string => names[part] ?? 'value'
    return borrowing(parts.length * SLOT_BYTES, (frame) => {
      const values = readAll(all, frame)
      const { machine } = frame
      machine.lines[machine.level] = line
      return concatenate(machine, values, partName)
    })
  }

  #unary(node: Of<'unary'>): EvaluateExpression {
    const { line, operator, operand } = node
    const one = this.one(operand)
    if (operator === 'not') return (frame) => !isTruthy(read(one, frame))
    const name = nameOf(operand)
    const apply = operator === '-' ? negate : lengthOf
    return (frame) => {
      const value = read(one, frame)
      const { machine } = frame
      machine.lines[machine.level] = line
      return apply(machine, value, name)
    }
  }

  #call(node: Of<'call'>): EvaluateExpression {
    const { line, callee, args } = node
    const target = this.one(callee)
    const list = this.list(args)
    const what = nameOf(callee)
    return (frame) => {
      const { machine } = frame
      const found = read(target, frame)
      const given = readList(list, frame)
      machine.lines[machine.level] = line
      return machine.invoke(found, given, what)
    }
  }

  #method(node: Of<'method'>): EvaluateExpression {
    const { line, object, name, args } = node
    const target = this.one(object)
    const key = interned(name)
    const list = this.list(args)
    const objectName = nameOf(object)
    const what = `method '${name}'`
    return (frame) => {
      const { machine } = frame
      const self = read(target, frame)
      machine.lines[machine.level] = line
      const found = machine.index(self, key, objectName)
      const given = readList(list, frame)
      given.unshift(self)
      machine.lines[machine.level] = line
      return machine.invoke(found, given, what)
    }
  }

  #table(items: readonly TableItem[]): EvaluateExpression {
    if (items.every(({ key }) => key === null)) {
      const list = this.list(items.map(({ value }) => value))
      return (frame) => frame.machine.listOf(readList(list, frame))
    }
    // Items are evaluated in source order. Those without a key are stored last.
    const steps = items.map((item, i) => this.tableItem(item, i === items.length - 1))
    return borrowing(items.length * SLOT_BYTES, (frame) => {
      const { machine } = frame
      const table = machine.newTable()
      const listed: LuaValue[] = []
      for (const step of steps) step(frame, table, listed)
      if (listed.length > 0) machine.fillList(table, listed)
      return table
    })
  }

  tableItem({ key, value }: TableItem, isLast: boolean): AddItem {
    if (key === null) {
      // Only the very last item may give more than one value.
      const values = isLast ? this.many(value) : reader(this.one(value))
      return (frame, _table, listed) => {
        for (const found of allOf(values(frame))) listed.push(found)
      }
    }
    const [keyOf, one] = [this.one(key), this.one(value)]
    const { line } = key
    return (frame, table) => {
      const { machine } = frame
      const at = read(keyOf, frame)
      const found = read(one, frame)
      machine.lines[machine.level] = line
      machine.rawSet(table, at, found)
    }
  }

  #function(body: FunctionBody): EvaluateExpression {
    const code = this.#compileFunction(body)
    return (frame) => code.closure(frame)
  }
}

/** V8 keeps one copy of each property name, and compares two of them by address. */
function interned(text: string): string {
  return text.length > SHORT_STRING ? text : (Object.keys({ __proto__: null, [text]: true })[0] as string)
}

function reader(operand: LuaOperand): EvaluateExpression {
  return (frame) => read(operand, frame)
}

function allVarargs({ machine, varargs }: LuaFrame): LuaValue[] {
  machine.handedOn(varargs.length)
  return varargs.slice()
}

function globalGetter(node: Of<'global'>): EvaluateExpression {
  const { line } = node
  const name = interned(node.name)
  return (frame) => globalOf(frame.machine, name, line)
}

/** Such as KEYS[1] and redis.call, which are too frequent to take two closures each. */
function globalFieldGetter(
  table: Of<'global'>,
  key: LuaOperand,
  what: string,
  line: number,
): EvaluateExpression {
  const name = interned(table.name)
  const nameLine = table.line
  return (frame) => {
    const { machine } = frame
    return fieldOf(machine, globalOf(machine, name, nameLine), read(key, frame), what, line)
  }
}

function globalOf(machine: LuaMachine, name: string, line: number): LuaValue {
  const value = machine.globals.get(name)
  if (value !== undefined || machine.globals.metatable === null) return value
  machine.lines[machine.level] = line
  return machine.index(machine.globals, name)
}

function fieldOf(machine: LuaMachine, object: LuaValue, key: LuaValue, what: string, line: number): LuaValue {
  const isShort = typeof key !== 'string' || key.length <= SHORT_STRING
  if (isShort && object instanceof LuaTable && object.metatable === null) return machine.rawGet(object, key)
  machine.lines[machine.level] = line
  return machine.index(object, key, what)
}

function isOrder(operator: LuaArithmetic | LuaComparison): boolean {
  return ['<', '<=', '>', '>='].includes(operator)
}

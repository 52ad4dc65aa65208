/** Expression compiler: turns the syntax tree into closures, so that the tree is walked and dispatched on only once. */
import type { FunctionBody, LuaArithmetic, LuaComparison, LuaExpression, TableItem } from './ast.ts'
import { SLOT_BYTES, STEP_COST } from './budget.ts'
import {
  borrowing,
  type EvaluateMany,
  type EvaluateOne,
  type ExecuteBlock,
  type LuaFrame,
  RETURN,
  UpvalueCell,
} from './frame.ts'
import { CALL_WEIGHT, type LuaMachine, SHORT_STRING } from './machine.ts'
import { arithmetic, compute, concatenate, isEqual, isLess, lengthOf, negate } from './operations.ts'
import { LuaTable } from './table.ts'
import { isTruthy, LuaFunction, type LuaValue, type LuaValues } from './values.ts'

type Of<K extends LuaExpression['kind']> = Extract<LuaExpression, { kind: K }>

/** Compiles a function body. compile-statement.ts supplies it, because that module imports this one. */
export type CompileBody = (body: FunctionBody) => ExecuteBlock

/** Adds one item of a table constructor: to the table, or to the values without a key. */
type AddItem = (frame: LuaFrame, table: LuaTable, listed: LuaValue[]) => void

/** The heap size of a closure, and of a captured variable. */
const CLOSURE_BYTES = 160
const CELL_BYTES = 56
/** In units of the cost meter: a call of a Lua function, and each of its parameters. */
const CALL_COST = 80
const PARAMETER_COST = 20

export class ExpressionCompiler {
  readonly #compileBody: CompileBody

  constructor(compileBody: CompileBody) {
    this.#compileBody = compileBody
  }

  /** Compiles an expression that is adjusted to exactly one value. */
  one(node: LuaExpression): EvaluateOne {
    switch (node.kind) {
      case 'constant': {
        const { value } = node
        return () => value
      }
      case 'local':
        return localGetter(node)
      case 'upvalue': {
        const { index } = node
        return (frame) => (frame.upvalues[index] as UpvalueCell).value
      }
      case 'global':
        return globalGetter(node)
      case 'varargs':
        return (frame) => frame.varargs[0]
      case 'call':
      case 'method': {
        const many = this.many(node)
        return (frame) => many(frame)[0]
      }
      case 'paren':
        return this.one(node.inner)
      case 'function':
        return this.#function(node.body)
      case 'table':
        return this.#table(node.items)
      default:
        return this.#operation(node)
    }
  }

  /** Compiles an expression with all its values. Calls and varargs may yield any number. */
  many(node: LuaExpression): EvaluateMany {
    if (node.kind === 'varargs') {
      return ({ machine, varargs }) => {
        machine.handedOn(varargs.length)
        return varargs.slice()
      }
    }
    if (node.kind === 'call') return this.#call(node)
    if (node.kind === 'method') return this.#method(node)
    const one = this.one(node)
    return (frame) => [one(frame)]
  }

  /** The values of a list: the last expression may give any number, the others one. */
  list(nodes: readonly LuaExpression[]): EvaluateMany {
    const last = nodes.at(-1)
    if (last === undefined) return () => []
    if (nodes.length === 1) return this.many(last)
    const singles = (isMany(last) ? nodes.slice(0, -1) : nodes).map((node) => this.one(node))
    const bytes = nodes.length * SLOT_BYTES
    if (!isMany(last)) return borrowing(bytes, (frame) => evaluateAll(singles, frame))
    const rest = this.many(last)
    return borrowing(bytes, (frame) => {
      const values = evaluateAll(singles, frame)
      const more = rest(frame)
      frame.machine.budget.charge(more.length * STEP_COST)
      for (const value of more) values.push(value)
      return values
    })
  }

  /** Compiles a condition directly to a boolean. */
  test(node: LuaExpression): (frame: LuaFrame) => boolean {
    if (node.kind === 'unary' && node.operator === 'not') {
      const inner = this.test(node.operand)
      return (frame) => !inner(frame)
    }
    const one = this.one(node)
    return (frame) => isTruthy(one(frame))
  }

  #operation(node: LuaExpression): EvaluateOne {
    switch (node.kind) {
      case 'index':
        return this.#index(node)
      case 'binary':
        return isComparison(node.operator) ? this.#comparison(node) : this.#arithmetic(node)
      case 'and': {
        const [left, right] = [this.one(node.left), this.one(node.right)]
        return (frame) => {
          const value = left(frame)
          return isTruthy(value) ? right(frame) : value
        }
      }
      case 'or': {
        const [left, right] = [this.one(node.left), this.one(node.right)]
        return (frame) => {
          const value = left(frame)
          return isTruthy(value) ? value : right(frame)
        }
      }
      case 'concat':
        return this.#concat(node)
      case 'unary':
        return this.#unary(node)
      default:
        throw new Error(`Cannot compile ${node.kind} as an operation`)
    }
  }

  #index(node: Of<'index'>): EvaluateOne {
    const { line } = node
    const object = this.one(node.object)
    const key = this.one(node.key)
    const what = nameOf(node.object)
    return (frame) => {
      const table = object(frame)
      const at = key(frame)
      const isShort = typeof at !== 'string' || at.length <= SHORT_STRING
      const { machine } = frame
      if (isShort && table instanceof LuaTable && table.metatable === null) return machine.rawGet(table, at)
      machine.lines[machine.level] = line
      return machine.index(table, at, what)
    }
  }

  #arithmetic({ line, operator, left, right }: Of<'binary'>): EvaluateOne {
    const [a, b] = [this.one(left), this.one(right)]
    const names = [nameOf(left), nameOf(right)] as const
    const sign = operator as LuaArithmetic
    return (frame) => {
      const x = a(frame)
      const y = b(frame)
      if (typeof x === 'number' && typeof y === 'number') return compute(sign, x, y)
      const { machine } = frame
      machine.lines[machine.level] = line
      return arithmetic(machine, sign, x, y, names)
    }
  }

  #comparison({ line, operator, left, right }: Of<'binary'>): EvaluateOne {
    const [a, b] = [this.one(left), this.one(right)]
    const at = (frame: LuaFrame): LuaMachine => {
      const { machine } = frame
      machine.lines[machine.level] = line
      return machine
    }
    switch (operator as LuaComparison) {
      case '==':
        return (frame) => isEqual(at(frame), a(frame), b(frame))
      case '~=':
        return (frame) => !isEqual(at(frame), a(frame), b(frame))
      case '<':
        return (frame) => {
          const [x, y] = [a(frame), b(frame)]
          return isLess(at(frame), x, y, false)
        }
      case '<=':
        return (frame) => {
          const [x, y] = [a(frame), b(frame)]
          return isLess(at(frame), x, y, true)
        }
      case '>':
        return (frame) => {
          const [x, y] = [a(frame), b(frame)]
          return isLess(at(frame), y, x, false)
        }
      case '>=':
        return (frame) => {
          const [x, y] = [a(frame), b(frame)]
          return isLess(at(frame), y, x, true)
        }
    }
  }

  #concat({ line, parts }: Of<'concat'>): EvaluateOne {
    const all = parts.map((part) => this.one(part))
    const names = parts.map(nameOf)
    const partName = (part: number): string => names[part] ?? 'value'
    return borrowing(parts.length * SLOT_BYTES, (frame) => {
      const values = evaluateAll(all, frame)
      const { machine } = frame
      machine.lines[machine.level] = line
      return concatenate(machine, values, partName)
    })
  }

  #unary({ line, operator, operand }: Of<'unary'>): EvaluateOne {
    if (operator === 'not') {
      const inner = this.test(operand)
      return (frame) => !inner(frame)
    }
    const one = this.one(operand)
    const name = nameOf(operand)
    const apply = operator === '-' ? negate : lengthOf
    return (frame) => {
      const value = one(frame)
      const { machine } = frame
      machine.lines[machine.level] = line
      return apply(machine, value, name)
    }
  }

  #call({ line, callee, args }: Of<'call'>): EvaluateMany {
    const target = this.one(callee)
    const values = this.list(args)
    const what = nameOf(callee)
    return (frame) => {
      const { machine } = frame
      const found = target(frame)
      const given = values(frame)
      machine.lines[machine.level] = line
      return machine.invoke(found, given, what)
    }
  }

  #method({ line, object, name, args }: Of<'method'>): EvaluateMany {
    const target = this.one(object)
    const values = this.list(args)
    const objectName = nameOf(object)
    const what = `method '${name}'`
    return (frame) => {
      const { machine } = frame
      const self = target(frame)
      machine.lines[machine.level] = line
      const found = machine.index(self, name, objectName)
      const given = values(frame)
      given.unshift(self)
      machine.lines[machine.level] = line
      return machine.invoke(found, given, what)
    }
  }

  #table(items: readonly TableItem[]): EvaluateOne {
    if (items.every(({ key }) => key === null)) {
      const list = this.list(items.map(({ value }) => value))
      return (frame) => frame.machine.listOf(list(frame))
    }
    // Items are evaluated in source order. Those without a key are stored last.
    const steps = items.map((item, i) => this.#tableItem(item, i === items.length - 1))
    return borrowing(items.length * SLOT_BYTES, (frame) => {
      const { machine } = frame
      const table = machine.newTable()
      const listed: LuaValue[] = []
      for (const step of steps) step(frame, table, listed)
      if (listed.length > 0) machine.fillList(table, listed)
      return table
    })
  }

  #tableItem({ key, value }: TableItem, isLast: boolean): AddItem {
    if (key === null) {
      // Only the very last item may give more than one value.
      const values = isLast ? this.many(value) : this.list([single(value)])
      return (frame, _table, listed) => {
        for (const found of values(frame)) listed.push(found)
      }
    }
    const [keyOf, one] = [this.one(key), this.one(value)]
    const { line } = key
    return (frame, table) => {
      const { machine } = frame
      const at = keyOf(frame)
      const found = one(frame)
      machine.lines[machine.level] = line
      machine.rawSet(table, at, found)
    }
  }

  #function(body: FunctionBody): EvaluateOne {
    const { upvalues } = body
    const make = functionMaker(body, this.#compileBody(body))
    return (frame) => {
      const { machine } = frame
      machine.budget.allocate(0)
      machine.budget.hold(CLOSURE_BYTES + 8 * upvalues.length)
      const cells = upvalues.map(({ isLocal, index }) => {
        const cell = (isLocal ? frame.slots[index] : frame.upvalues[index]) as UpvalueCell
        if (!cell.isHeld) machine.budget.hold(CELL_BYTES)
        cell.isHeld = true
        return cell
      })
      return make(cells)
    }
  }
}

/** Returns a factory for closures of this body, each with its own upvalues. */
export function functionMaker(
  body: FunctionBody,
  run: ExecuteBlock,
): (upvalues: readonly UpvalueCell[]) => LuaFunction {
  const { parameters, isVariadic } = body
  const count = parameters.length
  const weight = CALL_WEIGHT + body.body.depth
  const captured = parameters.filter(({ isCaptured }) => isCaptured).map(({ slot }) => slot)
  return (upvalues) =>
    new LuaFunction(
      '?',
      (machine: LuaMachine, args: LuaValues) => {
        machine.budget.charge(CALL_COST + count * PARAMETER_COST)
        machine.enter(weight)
        const slots: LuaFrame['slots'] = args.slice(0, count)
        while (slots.length < count) slots.push(undefined)
        for (const slot of captured) slots[slot] = new UpvalueCell(slots[slot] as LuaValue)
        const varargs = isVariadic ? args.slice(count) : []
        const frame: LuaFrame = { machine, slots, upvalues, varargs, result: [] }
        machine.lines[++machine.level] = body.line
        const signal = run(frame)
        machine.level--
        machine.leave(weight)
        return signal === RETURN ? frame.result : []
      },
      upvalues,
    )
}

/** The description of an expression in error messages. */
export function nameOf(node: LuaExpression): string {
  switch (node.kind) {
    case 'local':
      return `local '${node.local.name}'`
    case 'upvalue':
      return `upvalue '${node.name}'`
    case 'global':
      return `global '${node.name}'`
    case 'index':
      return `field '${node.key.kind === 'constant' && typeof node.key.value === 'string' ? node.key.value : '?'}'`
    default:
      return 'value'
  }
}

function evaluateAll(all: readonly EvaluateOne[], frame: LuaFrame): LuaValues {
  const values: LuaValues = new Array(all.length)
  for (let i = 0; i < all.length; i++) values[i] = (all[i] as EvaluateOne)(frame)
  return values
}

function localGetter({ local }: Of<'local'>): EvaluateOne {
  const { slot } = local
  if (local.isCaptured) return (frame) => (frame.slots[slot] as UpvalueCell).value
  return (frame) => frame.slots[slot] as LuaValue
}

function globalGetter({ name, line }: Of<'global'>): EvaluateOne {
  return (frame) => {
    const { machine } = frame
    const value = machine.globals.get(name)
    if (value !== undefined || machine.globals.metatable === null) return value
    machine.lines[machine.level] = line
    return machine.index(machine.globals, name)
  }
}

function isComparison(operator: LuaArithmetic | LuaComparison): operator is LuaComparison {
  return ['==', '~=', '<', '<=', '>', '>='].includes(operator)
}

function isMany({ kind }: LuaExpression): boolean {
  return kind === 'call' || kind === 'method' || kind === 'varargs'
}

function single(node: LuaExpression): LuaExpression {
  return isMany(node) ? { kind: 'paren', inner: node, line: node.line, depth: node.depth } : node
}

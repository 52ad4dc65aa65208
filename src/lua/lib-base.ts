/** Lua's basic library: the global functions. */
import { type LibraryFunction, type LuaArguments, native } from './arguments.ts'
import { OBJECT_BYTES } from './budget.ts'
import { COMPILE_BYTE_COST, compileChunk, TOKEN_BYTES } from './compile-statement.ts'
import { SyntaxFailure } from './lexer.ts'
import { type LuaMachine, READONLY, typeName } from './machine.ts'
import { NUMBER_TEXT_MAX, parseInBase } from './numbers.ts'
import { chargeDigits, isEqual, toNumber } from './operations.ts'
import { LuaTable } from './table.ts'
import { isTruthy, type LuaError, type LuaValues } from './values.ts'

/** The most values that unpack() returns, roughly what Redis' stack allows. */
const UNPACK_MAX = 8_000
/** The cost of compiling a chunk at run time, and of each byte of its source. */
const COMPILE_STEPS = 500
const COMPILE_BYTE_STEPS = 40
/** The heap size of an empty chunk or of a syntax error. */
const CHUNK_BYTES = 1_024
/** Longer chunk names are truncated. */
const CHUNK_NAME_MAX = 40

const next = native('next', (args, machine) => {
  const table = args.table(1)
  const found = machine.next(table, args.at(2))
  if (found === undefined) return machine.raiseInLibrary("invalid key to 'next'")
  return found ?? undefined
})

const iterate = native('ipairs_iterator', (args, machine) => {
  const index = args.number(2) + 1
  const value = machine.rawGet(args.table(1), index)
  return value === undefined ? undefined : [index, value]
})

/** error() with a level prefixes a string message with the source position at that level. */
function raiseError(args: LuaArguments, machine: LuaMachine): never {
  const value = args.at(1)
  const level = args.optionalInteger(2, 1)
  const text = typeof value === 'string' || typeof value === 'number' ? machine.text(value) : null
  if (text === null || level <= 0) throw machine.errorOf(value)
  machine.budget.allocate(text.length)
  machine.budget.hold(3 * OBJECT_BYTES)
  throw machine.errorOf(machine.where(level) + text)
}

/** pcall(). As in Redis, an error that is a table with an `err` field is returned as that string. */
function protectedCall(args: LuaArguments, machine: LuaMachine): LuaValues {
  const callee = args.any(1)
  return machine.protect<LuaValues>(
    () => withStatus(machine, true, machine.call(callee, args.values.slice(1))),
    ({ value }) => {
      const text = value instanceof LuaTable ? value.get('err') : undefined
      return [false, typeof text === 'string' ? text : value]
    },
  )
}

function handledCall(args: LuaArguments, machine: LuaMachine): LuaValues {
  const callee = args.any(1)
  const handler = args.at(2)
  const failed = ({ value }: LuaError): LuaValues =>
    withStatus(machine, false, machine.call(handler, [value]))
  return machine.protect<LuaValues>(() => withStatus(machine, true, machine.call(callee, [])), failed)
}

function withStatus(machine: LuaMachine, status: boolean, results: LuaValues): LuaValues {
  machine.copied(2 * results.length)
  return [status, ...results]
}

function load(machine: LuaMachine, source: string, chunk: string): LuaValues {
  // The compiler runs no Lua code, so it is enough to check that its weight fits.
  machine.enter(machine.compileWeight)
  machine.leave(machine.compileWeight)
  machine.budget.spend(COMPILE_STEPS + source.length * COMPILE_BYTE_STEPS)
  machine.budget.charge(source.length * COMPILE_BYTE_COST)
  // The tree and the closures exist at the same time.
  machine.budget.borrow(2 * source.length * TOKEN_BYTES)
  try {
    const { main, heapBytes } = compileChunk(source, chunk, machine.budget.isMetered)
    machine.budget.hold(heapBytes + CHUNK_BYTES)
    return [main]
  } catch (error) {
    if (!(error instanceof SyntaxFailure)) throw error
    machine.budget.hold(error.message.length + CHUNK_BYTES)
    return [undefined, error.message]
  }
}

/** As luaO_chunkid() shows it. */
function chunkName(args: LuaArguments, position: number, source: string): string {
  const name = args.optionalString(position, source)
  if (/^[=@]/.test(name)) return name.slice(1)
  const [line = ''] = name.slice(0, CHUNK_NAME_MAX + 1).split('\n')
  return line.length < name.length || line.length > CHUNK_NAME_MAX
    ? `[string "${line.slice(0, 37)}..."]`
    : `[string "${line}"]`
}

const functions: Readonly<Record<string, LibraryFunction>> = {
  assert: (args, machine) => {
    if (isTruthy(args.any(1))) return args.values
    return machine.raise(args.optionalString(2, 'assertion failed!'))
  },
  collectgarbage: () => 0,
  gcinfo: () => [0, 0],
  error: raiseError,
  getmetatable: (args, machine) => {
    const metatable = machine.metatableOf(args.any(1))
    return metatable?.get('__metatable') ?? metatable ?? undefined
  },
  ipairs: (args) => [iterate, args.table(1), 0],
  load: (args, machine) => {
    const reader = args.function(1)
    let source = ''
    for (;;) {
      const [part] = machine.call(reader, [])
      if (part === undefined || part === '') break
      if (typeof part !== 'string') return [undefined, 'reader function must return a string']
      machine.budget.allocate(part.length)
      source += part
    }
    return load(machine, source, chunkName(args, 2, '=(load)'))
  },
  loadstring: (args, machine) => {
    const source = args.string(1)
    return load(machine, source, chunkName(args, 2, source))
  },
  pairs: (args) => [next, args.table(1), undefined],
  pcall: protectedCall,
  rawequal: (args, machine) => {
    const [a, b] = [args.any(1), args.any(2)]
    return typeof a === 'string' ? isEqual(machine, a, b) : a === b
  },
  rawget: (args, machine) => {
    const table = args.table(1)
    const key = args.any(2)
    if (typeof key === 'string') machine.compared(key.length)
    return machine.rawGet(table, key)
  },
  rawset: (args, machine) => {
    const table = args.table(1)
    machine.inLibrary(() => machine.rawSet(table, args.any(2), args.any(3)))
    return table
  },
  select: (args) => {
    if (args.at(1) === '#') return args.count - 1
    const index = args.integer(1)
    if (index < 0 && -index <= args.count - 1) return args.values.slice(index)
    if (index < 1) args.bad(1, 'index out of range')
    return args.values.slice(index)
  },
  setmetatable: (args, machine) => {
    const table = args.table(1)
    const metatable = args.at(2)
    if (!(metatable instanceof LuaTable) && (metatable !== undefined || args.count < 2)) {
      return args.bad(2, 'nil or table expected')
    }
    if (table.metatable?.get('__metatable') !== undefined)
      machine.raise('cannot change a protected metatable')
    if (table.isReadonly && !machine.journal?.admitsMetatable(table)) machine.raiseInLibrary(READONLY)
    table.metatable = metatable ?? null
    return table
  },
  tonumber: (args, machine) => {
    const base = args.optionalInteger(2, 10)
    if (base === 10) return toNumber(machine, args.any(1))
    if (base < 2 || base > 36) args.bad(2, 'base out of range')
    const text = args.string(1)
    machine.budget.spend(Math.min(text.length, NUMBER_TEXT_MAX) / 2)
    chargeDigits(machine, text)
    return parseInBase(text, base)
  },
  tostring: (args, machine) => {
    if (typeof args.at(1) !== 'string') machine.budget.hold(OBJECT_BYTES)
    return machine.text(args.any(1))
  },
  type: (args) => typeName(args.any(1)),
  unpack: (args, machine) => {
    const table = args.table(1)
    const from = args.optionalInteger(2, 1)
    const to = args.optionalInteger(3, table.length)
    if (from > to) return []
    if (to - from + 1 >= UNPACK_MAX) machine.raise('too many results to unpack')
    machine.budget.allocate((to - from + 1) * 8)
    machine.copied(to - from + 1)
    const values: LuaValues = []
    for (let i = 0; i <= to - from; i++) values.push(machine.rawGet(table, from + i))
    return values
  },
  xpcall: handledCall,
}

/** Puts the basic library into a table of globals. */
export function openBase(globals: LuaTable): void {
  for (const [name, run] of Object.entries(functions)) globals.set(name, native(name, run))
  globals.set('next', next)
  globals.set('_VERSION', 'Lua 5.1')
  globals.set('_G', globals)
}

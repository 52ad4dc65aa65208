/** redis.register_function(): its positional and its named arguments, with Redis' error texts. */
import type { LuaArguments } from '../../lua/arguments.ts'
import type { LuaMachine } from '../../lua/machine.ts'
import { LuaTable } from '../../lua/table.ts'
import { LuaFunction, type LuaValue } from '../../lua/values.ts'
import { SCRIPT_FLAGS } from '../scripts/compiled.ts'
import { fail } from '../scripts/errors.ts'
import { INVALID_NAME, isValidName } from './library-header.ts'
import type { RegisteredFunction } from './loaded-library.ts'

const NAME = 'redis.register_function'
/** No named argument and no flag is longer. */
const WORD_MAX = 32
/** The heap that a function takes besides its texts, which exist in the library, in its row and in FUNCTION LIST. */
const FUNCTION_BYTES = 512
const TEXT_COPIES = 8

/** Adds a function to `functions`, under its lower-case name. */
export function registerFunction(functions: Map<string, RegisteredFunction>, args: LuaArguments): void {
  const { machine, count } = args
  if (count < 1 || count > 2) fail(machine, `wrong number of arguments to ${NAME}`)
  const added = count === 1 ? fromTable(machine, args.at(1)) : fromPositions(args)
  if (!isValidName(added.name)) fail(machine, INVALID_NAME)
  const key = added.name.toLowerCase()
  if (functions.has(key)) fail(machine, 'Function already exists in the library')
  machine.budget.hold(FUNCTION_BYTES + TEXT_COPIES * (key.length + (added.description?.length ?? 0)))
  functions.set(key, added)
}

function fromPositions({ machine, values: [first, callback] }: LuaArguments): RegisteredFunction {
  const name = textOf(machine, first) ?? fail(machine, `first argument to ${NAME} must be a string`)
  if (!(callback instanceof LuaFunction)) fail(machine, `second argument to ${NAME} must be a function`)
  return { name, description: null, flags: [], callback }
}

function fromTable(machine: LuaMachine, table: LuaValue): RegisteredFunction {
  if (!(table instanceof LuaTable)) {
    const problem = 'is only applicable to Lua table (representing named arguments).'
    fail(machine, `calling ${NAME} with a single argument ${problem}`)
  }
  const wrongType = (word: string, type: string): never =>
    fail(machine, `${word} argument given to ${NAME} must be a ${type}`)
  let name: string | null = null
  let description: string | null = null
  let flags: string[] = []
  let callback: LuaFunction | null = null
  for (let field = machine.next(table, undefined); field; field = machine.next(table, field[0])) {
    const [key, value] = field
    const word = wordOf(machine, key) ?? fail(machine, `named argument key given to ${NAME} is not a string`)
    if (word === 'function_name') name = textOf(machine, value) ?? wrongType(word, 'string')
    else if (word === 'description') description = textOf(machine, value) ?? wrongType(word, 'string')
    else if (word === 'callback')
      callback = value instanceof LuaFunction ? value : wrongType(word, 'function')
    else if (word === 'flags') flags = flagsOf(machine, value)
    else fail(machine, `unknown argument given to ${NAME}`)
  }
  if (name === null) fail(machine, `${NAME} must get a function name argument`)
  if (callback === null) fail(machine, `${NAME} must get a callback argument`)
  return { name, description, flags, callback }
}

function flagsOf(machine: LuaMachine, list: LuaValue): string[] {
  if (!(list instanceof LuaTable))
    fail(machine, `flags argument to ${NAME} must be a table representing function flags`)
  const given = new Set<string>()
  for (let position = 1; list.get(position) !== undefined; position++) {
    const flag = wordOf(machine, list.get(position)) ?? ''
    if (!SCRIPT_FLAGS.includes(flag)) fail(machine, 'unknown flag given')
    given.add(flag)
  }
  return SCRIPT_FLAGS.filter((flag) => given.has(flag))
}

/** As everywhere in Lua, a number is accepted as a string. */
function textOf(machine: LuaMachine, value: LuaValue): string | null {
  return typeof value === 'string' || typeof value === 'number' ? machine.text(value) : null
}

function wordOf(machine: LuaMachine, value: LuaValue): string | null {
  machine.budget.spend(WORD_MAX)
  return textOf(machine, value)?.slice(0, WORD_MAX).toLowerCase() ?? null
}

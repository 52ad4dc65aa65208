/** The globals of a script. Reading an undefined one is an error, and none can be added or changed. */
import { toByteString } from '../../lib/bytes.ts'
import { native } from '../../lua/arguments.ts'
import { openBase } from '../../lua/lib-base.ts'
import { bitLibrary } from '../../lua/lib-bit.ts'
import { cjsonLibrary } from '../../lua/lib-cjson.ts'
import { cmsgpackLibrary } from '../../lua/lib-cmsgpack.ts'
import { mathLibrary } from '../../lua/lib-math.ts'
import { stringLibrary, stringMetatable } from '../../lua/lib-string.ts'
import { structLibrary } from '../../lua/lib-struct.ts'
import { tableLibrary } from '../../lua/lib-table.ts'
import type { LuaMachine } from '../../lua/machine.ts'
import { LuaTable } from '../../lua/table.ts'
import type { LuaValue } from '../../lua/values.ts'
import { FUNCTIONS_LEVEL } from '../history/versions.ts'
import { redisLibrary } from './redis-library.ts'
import type { ScriptRun } from './script-run.ts'

/** The cost of converting one argument, in units of the cost meter. */
const ARGUMENT_COST = 150

const missing = native('__index', (args, machine) => {
  // Attribute the error to the code that read the variable, one stack level up.
  machine.level--
  return machine.raise(`Script attempted to access nonexistent global variable '${machine.text(args.at(2))}'`)
})

/** The metatable that makes reading an undefined name an error. */
export const undefinedNameGuard = new LuaTable()
undefinedNameGuard.set('__index', missing)
undefinedNameGuard.isReadonly = true

/** The globals that all runs start from, in the order of traversal. Everything in them is read-only. */
function template(hasServer: boolean): LuaTable {
  const globals = new LuaTable()
  const redis = redisLibrary(hasServer)
  openBase(globals)
  globals.set('string', stringLibrary)
  globals.set('table', tableLibrary)
  globals.set('math', mathLibrary)
  globals.set('bit', bitLibrary)
  globals.set('cjson', cjsonLibrary)
  globals.set('cmsgpack', cmsgpackLibrary)
  globals.set('struct', structLibrary)
  globals.set('redis', redis)
  if (hasServer) globals.set('server', redis)
  globals.set('KEYS', false)
  globals.set('ARGV', false)
  return globals
}

const WITH_SERVER = template(true)
const WITHOUT_SERVER = template(false)

/** `lists` are KEYS and ARGV. A function has neither, because it gets them as arguments. */
export function openGlobals(run: ScriptRun, lists: readonly LuaTable[] | null): void {
  const { machine } = run
  const { globals } = machine
  machine.host = run
  machine.stringMetatable = stringMetatable
  globals.inherit(run.context.engineLevel >= FUNCTIONS_LEVEL ? WITH_SERVER : WITHOUT_SERVER)
  globals.set('_G', globals)
  globals.set('KEYS', lists?.[0])
  globals.set('ARGV', lists?.[1])
  globals.metatable = undefinedNameGuard
  globals.isReadonly = true
}

export function listOf(machine: LuaMachine, items: readonly Buffer[]): LuaTable {
  return machine.listOf(
    items.map((item): LuaValue => {
      machine.budget.allocate(item.length)
      machine.budget.charge(ARGUMENT_COST)
      return toByteString(item)
    }),
  )
}

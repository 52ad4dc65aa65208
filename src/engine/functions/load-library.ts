/**
 * Library loader: compiles a library and runs its top-level code, which registers its functions. That code sees neither
 * data nor time nor random numbers, so the result depends only on the text, and a node can load it again at any time.
 * A new cluster version must keep this true for libraries that are already stored.
 */
import { library, native } from '../../lua/arguments.ts'
import {
  COMPILE_BYTE_COST,
  type CompiledChunk,
  compileChunk,
  TOKEN_BYTES,
} from '../../lua/compile-statement.ts'
import { SyntaxFailure } from '../../lua/lexer.ts'
import { stringMetatable } from '../../lua/lib-string.ts'
import { LuaMachine } from '../../lua/machine.ts'
import { share } from '../../lua/shared-state.ts'
import { LuaError, LuaExhausted } from '../../lua/values.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { fail, uncaughtText } from '../scripts/errors.ts'
import { undefinedNameGuard } from '../scripts/globals.ts'
import { LOAD_TIME_CONSTANTS, log } from '../scripts/redis-library.ts'
import { LibraryError } from './library-error.ts'
import { libraryNameOf } from './library-header.ts'
import type { LoadedLibrary, RegisteredFunction } from './loaded-library.ts'
import { registerFunction } from './register-function.ts'

/** The chunk name of every library in error texts. */
export const LIBRARY_CHUNK = 'user_function'
/** The fixed cost of loading, in units of the cost meter. */
const LOAD_COST = 60_000
const KEPT_ITERATOR =
  'A library cannot keep an iterator of string.gmatch() for its functions: create it inside the function'

/** The functions that each loading machine has registered. A function that is called later has another machine. */
const registered = new WeakMap<LuaMachine, Map<string, RegisteredFunction>>()

const loadTimeApi = library(
  { log },
  {
    ...LOAD_TIME_CONSTANTS,
    register_function: native('register_function', (args, machine) => {
      const functions =
        registered.get(machine) ??
        fail(machine, 'redis.register_function can only be called on FUNCTION LOAD command')
      registerFunction(functions, args)
      return []
    }),
  },
)
loadTimeApi.metatable = undefinedNameGuard

/** Throws LibraryError. The top-level code may cost up to `costLimit`. */
export function loadLibrary(
  code: Buffer,
  meter: CostMeter,
  costLimit: number = limits.libraryLoadCost,
): LoadedLibrary {
  const name = libraryNameOf(code)
  const { main, heapBytes } = compile(code, meter)
  const functions = new Map<string, RegisteredFunction>()
  const machine = loadingMachine(meter)
  registered.set(machine, functions)
  const { cost, heldBytes } = meter
  machine.budget.stopAtCost = cost + costLimit
  try {
    main.call(machine, [])
    if (functions.size === 0) throw new LibraryError('No functions registered')
    const tables = share(
      machine,
      Array.from(functions.values(), ({ callback }) => callback),
    )
    if (tables === null) throw new LibraryError(KEPT_ITERATOR)
    return {
      name,
      functions,
      tables,
      heapBytes: Math.ceil(heapBytes + meter.heldBytes - heldBytes),
      runCost: Math.ceil(meter.cost - cost),
    }
  } catch (error) {
    if (error instanceof LuaExhausted)
      throw new LibraryError('Error registering functions: ERR FUNCTION LOAD timeout')
    if (!(error instanceof LuaError)) throw error
    machine.unwind()
    throw new LibraryError(`Error registering functions: ${uncaughtText(error.value)}`)
  } finally {
    machine.budget.releaseAll()
  }
}

function compile(code: Buffer, meter: CostMeter): CompiledChunk {
  meter.charge(LOAD_COST + code.length * COMPILE_BYTE_COST)
  meter.hold(code.length * TOKEN_BYTES)
  try {
    // The line break stays, so that line numbers count the header.
    return compileChunk(code.toString('latin1', code.indexOf('\n')), LIBRARY_CHUNK)
  } catch (error) {
    if (!(error instanceof SyntaxFailure)) throw error
    throw new LibraryError(`Error compiling function: ${error.message}`)
  } finally {
    meter.release(code.length * TOKEN_BYTES)
  }
}

/** As in Redis, top-level code has none of Lua's standard globals. */
function loadingMachine(meter: CostMeter): LuaMachine {
  const machine = new LuaMachine(LIBRARY_CHUNK, meter, null)
  const { globals } = machine
  machine.stringMetatable = stringMetatable
  globals.set('redis', loadTimeApi)
  globals.set('server', loadTimeApi)
  globals.metatable = undefinedNameGuard
  globals.isReadonly = true
  return machine
}

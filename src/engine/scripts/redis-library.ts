/** The `redis` library of Lua scripts. */
import { sha1Hex } from '../../lib/digests.ts'
import { type LibraryFunction, type LuaArguments, library } from '../../lua/arguments.ts'
import type { LuaMachine } from '../../lua/machine.ts'
import type { LuaTable } from '../../lua/table.ts'
import type { LuaValue, LuaValues } from '../../lua/values.ts'
import { REDIS_VERSION } from '../../protocol/redis-version.ts'
import { callCommand, mayCall } from './call.ts'
import { errorTable, errorTableOf, fail } from './errors.ts'
import type { ScriptRun } from './script-run.ts'

/** No command has a longer name. */
const NAME_MAX = 64
/** The fixed cost of a digest, in units of the cost meter, and the heap that a digest takes. */
const DIGEST_COST = 4_000
const DIGEST_BYTES = 400
const LOG_LEVELS = ['LOG_DEBUG', 'LOG_VERBOSE', 'LOG_NOTICE', 'LOG_WARNING']
const WRONG_ARGUMENTS = 'wrong number or type of arguments'

/** All runs share the library, so its functions find their run through the machine. */
function runOf(machine: LuaMachine): ScriptRun {
  return machine.host as ScriptRun
}

export function log(args: LuaArguments, machine: LuaMachine): LuaValues {
  if (args.count < 2) fail(machine, 'redis.log() requires two arguments or more.')
  const level = args.at(1)
  if (typeof level !== 'number') return fail(machine, 'First argument must be a number (log level).')
  if (level < 0 || level >= LOG_LEVELS.length) fail(machine, 'Invalid debug level.')
  return []
}

function setProtocol(args: LuaArguments, machine: LuaMachine): LuaValues {
  if (args.count !== 1) fail(machine, 'redis.setresp() requires one argument.')
  const protocol = args.at(1)
  if (protocol !== 2 && protocol !== 3) return fail(machine, 'RESP version must be 2 or 3.')
  runOf(machine).protocol = protocol
  return []
}

function checkAccess(args: LuaArguments, machine: LuaMachine): LuaValue {
  const run = runOf(machine)
  if (args.count === 0)
    fail(machine, 'Please specify at least one argument for this redis.acl_check_cmd() call')
  if (run.legacy !== null) return commandExists(run, args, machine)
  const answer = mayCall(run, args)
  if (typeof answer === 'string') throw machine.errorOf(errorTable(machine, answer))
  return answer
}

/** Below COST_METER_LEVEL, redis.acl_check_cmd() ignores the account's rules. */
function commandExists(run: ScriptRun, args: LuaArguments, machine: LuaMachine): LuaValue {
  const [name, sub] = [args.string(1), args.optionalString(2, '')].map((word) => {
    return word.slice(0, NAME_MAX + 1).toLowerCase()
  }) as [string, string]
  const { context } = run
  if (context.findCommand(name) ?? context.findCommand(`${name}|${sub}`)) return true
  return fail(machine, 'Invalid command passed to redis.acl_check_cmd()')
}

const FUNCTIONS: Readonly<Record<string, LibraryFunction>> = {
  call: (args, machine) => callCommand(runOf(machine), args, true),
  pcall: (args, machine) => callCommand(runOf(machine), args, false),
  error_reply: (args, machine) => {
    const text = args.at(1)
    if (typeof text === 'string') machine.budget.allocate(text.length)
    return args.count === 1 && typeof text === 'string'
      ? errorTableOf(machine, text)
      : errorTable(machine, `ERR ${WRONG_ARGUMENTS}`)
  },
  status_reply: (args, machine) => {
    const text = args.at(1)
    if (args.count !== 1 || typeof text !== 'string') return errorTable(machine, `ERR ${WRONG_ARGUMENTS}`)
    return machine.recordOf('ok', text)
  },
  sha1hex: (args, machine) => {
    if (args.count !== 1) return fail(machine, 'wrong number of arguments')
    const text = args.string(1)
    machine.budget.spend(text.length)
    machine.budget.charge(DIGEST_COST)
    machine.budget.hold(DIGEST_BYTES)
    machine.budget.borrow(text.length)
    return sha1Hex(Buffer.from(text, 'latin1'))
  },
  log,
  setresp: setProtocol,
  acl_check_cmd: checkAccess,
  breakpoint: () => false,
  debug: () => [],
  replicate_commands: () => true,
  set_repl: () => [],
}

const LOG_CONSTANTS = Object.fromEntries(LOG_LEVELS.map((name, level) => [name, level]))
const VERSION_CONSTANTS = {
  REDIS_VERSION,
  REDIS_VERSION_NUM: REDIS_VERSION.split('.').reduce((sum, part) => sum * 256 + Number(part), 0),
}
/** Valkey's way to tell servers apart. VALKEY_VERSION stays nil, as in Redis. */
const SERVER_NAME = 'kvorum'

/** The constants that the top-level code of a function library sees. */
export const LOAD_TIME_CONSTANTS = { ...LOG_CONSTANTS, ...VERSION_CONSTANTS, SERVER_NAME }

const CONSTANTS: Readonly<Record<string, LuaValue>> = {
  ...LOG_CONSTANTS,
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_SLAVE: 2,
  REPL_REPLICA: 2,
  REPL_ALL: 3,
  ...VERSION_CONSTANTS,
}

/** `hasServerName` is false below FUNCTIONS_LEVEL. */
export function redisLibrary(hasServerName: boolean): LuaTable {
  return library(FUNCTIONS, hasServerName ? { ...CONSTANTS, SERVER_NAME } : CONSTANTS)
}

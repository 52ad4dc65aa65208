/** EVAL, EVALSHA, their read-only forms, and SCRIPT. A writing script runs at apply time on every replica. */

import { must } from '../../lib/assert.ts'
import { grouped } from '../../lib/grouped.ts'
import { COMPILE_BYTE_COST, TOKEN_BYTES } from '../../lua/compile-statement.ts'
import { StateJournal } from '../../lua/shared-state.ts'
import type { LuaTable } from '../../lua/table.ts'
import { LuaError, LuaExhausted, type LuaFunction } from '../../lua/values.ts'
import { NOT_AN_INTEGER } from '../../protocol/arguments.ts'
import { CostLimitExceeded } from '../../protocol/cost-meter.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { limits } from '../../protocol/limits.ts'
import {
  arrayReply,
  errorCodeReply,
  errorReply,
  integerReply,
  OK_REPLY,
  textReply,
} from '../../protocol/reply.ts'
import { command } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { admitsScript, CACHE_FULL } from '../eviction/refusal.ts'
import { SCRIPTS_LEVEL } from '../history/versions.ts'
import { CommandAborted } from '../state/abort.ts'
import { type CompiledScript, clearScriptCache, compiledScript, legacyCompiledScript } from './compiled.ts'
import { uncaught } from './errors.ts'
import { listOf, openGlobals } from './globals.ts'
import { ScriptRun } from './script-run.ts'
import { flushScripts, storedScript, storeScript } from './stored.ts'
import { ReplyTooLarge, ValueWriter } from './to-reply.ts'

/** The cost of building the globals of a run, in units of the cost meter. */
const RUN_COST = 30_000

export const RUN_FLAGS = ['noscript', 'stale', 'skip_monitor', 'no_mandatory_keys']
const row = {
  group: 'scripting',
  runsCommands: true,
  level: SCRIPTS_LEVEL,
  categories: ['@slow', '@scripting'],
} as const

const NEGATIVE_KEYS = errorReply("ERR Number of keys can't be negative")
const TOO_MANY_KEYS = errorReply("ERR Number of keys can't be greater than number of args")
/** R6: checked explicitly, because the Redis command has no denyoom flag. */
const DISK_FULL = errorCodeReply('DISK_FULL')
const NO_SCRIPT = errorReply('NOSCRIPT No matching script. Please use EVAL.')
export const NOT_BUSY = errorReply('NOTBUSY No scripts in execution right now.')
const FLUSH_OPTION = errorReply('ERR SCRIPT FLUSH only support SYNC|ASYNC option')
const DEBUG_OPTION = errorReply('ERR Use SCRIPT DEBUG YES/SYNC/NO')
const NO_DEBUGGER = errorReply('ERR SCRIPT DEBUG is not supported: a script runs on every node at once')

/** In units of the cost meter: compiling an empty script, and finding a script by each byte of its text. */
const COMPILE_COST = 30_000
const TEXT_BYTE_COST = 4
/** No script's text has this character. */
const DIGEST_MARK = '\u0100'

const HELP = [
  'SCRIPT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'EXISTS <sha1> [<sha1> ...]',
  '    Return information about the existence of the scripts in the script cache.',
  'FLUSH [ASYNC|SYNC]',
  '    Flush the Lua scripts cache of the cluster.',
  'KILL',
  '    Answers that no script is running: a script that runs too long ends by itself, without effect.',
  'LOAD <script>',
  '    Load a script into the scripts cache without executing it.',
  'HELP',
  '    Print this help.',
]

/** Also stores the script for EVALSHA, unless growth is rejected. */
export const evalScript = command(1000, 'eval', {
  ...row,
  syntax: 'script:string numkeys:integer [key:key]... [arg:string]...',
  does: 'write',
  since: '2.6.0',
  summary: 'Runs a Lua script.',
  note: 'A script that exceeds the cost limit is rolled back.',
  flags: RUN_FLAGS,
  execute: (context, args) => {
    const source = must(args[0], 'a script')
    return run(context, args, false, () => {
      const script = compiled(context, source)
      if (script.main !== null && !context.growthRefused) storeScript(context, script.sha, source)
      return script
    })
  },
})

/** EVAL as a read. It changes nothing, so it does not store the script either. */
export const evalReadOnly = command(1002, 'eval_ro', {
  ...row,
  syntax: 'script:string numkeys:integer [key:key]... [arg:string]...',
  does: 'read',
  since: '7.0.0',
  summary: 'Runs a read-only Lua script.',
  note: 'Does not cache the script for `EVALSHA_RO`. Use `SCRIPT LOAD` for that.',
  flags: ['readonly', ...RUN_FLAGS],
  execute: (context, args) => run(context, args, true, () => compiled(context, must(args[0], 'a script'))),
})

export const evalsha = command(1001, 'evalsha', {
  ...row,
  syntax: 'sha1:string numkeys:integer [key:key]... [arg:string]...',
  does: 'write',
  since: '2.6.0',
  summary: 'Runs a cached Lua script by its SHA1 digest.',
  flags: RUN_FLAGS,
  execute: (context, args) => run(context, args, false, () => stored(context, args)),
})

export const evalshaReadOnly = command(1003, 'evalsha_ro', {
  ...row,
  syntax: 'sha1:string numkeys:integer [key:key]... [arg:string]...',
  does: 'read',
  since: '7.0.0',
  summary: 'Runs a cached read-only Lua script by its SHA1 digest.',
  flags: ['readonly', ...RUN_FLAGS],
  execute: (context, args) => run(context, args, true, () => stored(context, args)),
})

export const scriptLoad = command(1010, 'script|load', {
  ...row,
  syntax: 'script:string',
  does: 'write',
  since: '2.6.0',
  summary: 'Loads a Lua script into the script cache.',
  note: `The script cache is replicated, so it survives a failover. It keeps ${grouped(limits.scripts)} scripts and evicts the oldest first.`,
  flags: ['noscript', 'stale'],
  execute: (context, args) => {
    const source = must(args[0], 'a script')
    if (source.length > limits.scriptBytes) return tooLarge(source)
    if (context.growthRefused) return DISK_FULL
    const { sha, main, failure } = compiled(context, source)
    if (main === null) return errorReply(`ERR ${failure}`)
    storeScript(context, sha, source)
    return textReply(sha)
  },
})

export const scriptExists = command(1011, 'script|exists', {
  ...row,
  syntax: 'sha1:string...',
  does: 'read',
  since: '2.6.0',
  summary: 'Checks whether scripts are in the script cache.',
  flags: ['noscript'],
  execute: (context, args) =>
    arrayReply(
      args.map((sha) => integerReply(storedScript(context, sha.toString('latin1')) === null ? 0 : 1)),
    ),
})

export const scriptFlush = command(1012, 'script|flush', {
  ...row,
  syntax: '[( ASYNC | SYNC )]',
  does: 'write',
  since: '2.6.0',
  summary: 'Removes all scripts from the script cache.',
  flags: ['noscript'],
  execute: (context, args) => {
    const option = args[0]?.toString('latin1').toLowerCase() ?? 'sync'
    if (args.length > 1 || (option !== 'sync' && option !== 'async')) return FLUSH_OPTION
    flushScripts(context)
    clearScriptCache()
    return OK_REPLY
  },
})

/** No script can be running while this command executes. A script that runs too long is ended by its limits. */
export const scriptKill = command(1013, 'script|kill', {
  ...row,
  syntax: '',
  does: 'read',
  since: '2.6.0',
  summary: 'Returns NOTBUSY, because a script that runs too long is stopped automatically.',
  note: 'Always returns `NOTBUSY`. A script that runs too long is stopped automatically.',
  flags: ['noscript', 'allow_busy'],
  execute: () => NOT_BUSY,
})

export const scriptDebug = command(1014, 'script|debug', {
  ...row,
  syntax: '( YES | SYNC | NO )',
  does: 'read',
  since: '3.2.0',
  summary: 'Sets the script debugging mode. Only NO is supported.',
  note: 'Only `NO` is supported, because scripts run on every node.',
  flags: ['noscript'],
  execute: (_context, args) => {
    const option = args[0]?.toString('latin1').toLowerCase()
    if (option === 'no') return OK_REPLY
    return option === 'yes' || option === 'sync' ? NO_DEBUGGER : DEBUG_OPTION
  },
})

export const scriptHelp = command(1015, 'script|help', {
  ...row,
  syntax: '',
  does: 'read',
  since: '5.0.0',
  summary: 'Lists the subcommands of SCRIPT.',
  flags: ['loading', 'stale'],
  execute: () => arrayReply(HELP.map((line) => Buffer.from(`+${line}\r\n`))),
})

function stored(context: CommandContext, args: readonly Buffer[]): CompiledScript | null {
  const digest = must(args[0], 'a digest').toString('latin1').toLowerCase()
  const source = storedScript(context, digest)
  return source === null ? null : compiled(context, source, digest)
}

/**
 * Compilation is charged whether or not this node has the program cached. A command keeps the programs that it has
 * paid for, by digest or by text, so a transaction that runs one script many times pays once.
 */
function compiled(context: CommandContext, source: Buffer, digest?: string): CompiledScript {
  if (!context.isMetered) return legacyCompiledScript(source)
  const { meter, scripts } = context
  if (digest === undefined) meter.charge(source.length * TEXT_BYTE_COST)
  const key = digest === undefined ? source.toString('latin1') : DIGEST_MARK + digest
  const known = scripts.compiled.get(key)
  if (known !== undefined) return known
  const cost = COMPILE_COST + source.length * COMPILE_BYTE_COST
  meter.charge(cost)
  context.rows.notRepeated(cost)
  const mostBytes = source.length * TOKEN_BYTES
  meter.hold(mostBytes)
  const script = compiledScript(source, digest)
  meter.release(mostBytes)
  meter.hold(script.heapBytes)
  scripts.compiled.set(key, script)
  return script
}

function run(
  context: CommandContext,
  args: readonly Buffer[],
  isReadOnly: boolean,
  find: () => CompiledScript | null,
): Buffer {
  const count = parseInteger(must(args[1], 'a number of keys'))
  if (count === null) return NOT_AN_INTEGER
  const refusal = refuseKeyCount(count, args)
  if (refusal !== null) return refusal
  const [source] = args as [Buffer]
  if (source.length > limits.scriptBytes) return tooLarge(source)
  const script = find()
  if (script === null) return NO_SCRIPT
  const { sha, main, failure, flags } = script
  if (main === null) return errorReply(`ERR ${failure}`)
  if (!isReadOnly && flags !== null && !admitsScript(context, flags)) return CACHE_FULL
  const end = 2 + Number(count)
  return runScript(context, {
    name: sha,
    main,
    keys: args.slice(2, end),
    args: args.slice(end),
    isReadOnly: isReadOnly || flags?.includes('no-writes') === true,
  })
}

/** `args` are those of EVAL or FCALL, and `count` is the second of them. */
export function refuseKeyCount(count: number | bigint, args: readonly Buffer[]): Buffer | null {
  if (count > args.length - 2) return TOO_MANY_KEYS
  return count < 0 ? NEGATIVE_KEYS : null
}

function tooLarge(source: Buffer): Buffer {
  return errorCodeReply('TOO_LARGE', `script is ${source.length} bytes, limit is ${limits.scriptBytes}`)
}

interface ScriptCall {
  /** For error texts: the digest of a script, or the name of a function. */
  readonly name: string
  readonly main: LuaFunction
  readonly keys: readonly Buffer[]
  readonly args: readonly Buffer[]
  /** Commands that write are refused. */
  readonly isReadOnly: boolean
  /** For a function: the chunk name of its library, and the tables that the library keeps. */
  readonly library?: { readonly chunk: string; readonly tables: ReadonlySet<LuaTable> }
}

/** Runs a script and returns its reply. An uncaught error also becomes a reply. */
export function runScript(context: CommandContext, call: ScriptCall): Buffer {
  context.meter.charge(RUN_COST)
  const run = new ScriptRun(context, call.isReadOnly, call.library?.chunk)
  if (call.library !== undefined) run.machine.journal = new StateJournal(run.machine, call.library.tables)
  try {
    return replyOf(run, call)
  } catch (error) {
    if (context.rows.miss !== null) throw context.rows.miss
    // The script may have looped on a PUBLISH that returned 0 only because the true count was unknown.
    if (error instanceof LuaExhausted || error instanceof CostLimitExceeded)
      context.scripts.abortIfCountsMissing()
    if (!(error instanceof LuaExhausted || error instanceof ReplyTooLarge)) throw error
    throw new CommandAborted(limitReply(run, error.message, call.name))
  } finally {
    run.machine.journal?.undo()
    run.legacy?.end()
    run.machine.budget.releaseAll()
  }
}

function replyOf(run: ScriptRun, { name, main, keys, args, library }: ScriptCall): Buffer {
  const { context, machine } = run
  const lists = [listOf(machine, keys), listOf(machine, args)]
  openGlobals(run, library === undefined ? lists : null)
  try {
    const [value] = main.call(machine, library === undefined ? [] : lists)
    if (context.rows.miss !== null) throw context.rows.miss
    return new ValueWriter(machine, context.engineLevel, run.protocol).reply(value)
  } catch (error) {
    if (!(error instanceof LuaError) || context.rows.miss !== null) throw error
    machine.unwind()
    return uncaught(machine, error, name)
  }
}

function limitReply({ legacy }: ScriptRun, problem: string, name: string): Buffer {
  return legacy?.reply(problem, name) ?? errorReply(`ERR ${problem}; nothing was changed. script: ${name}`)
}

/**
 * One run of a script: its globals, the commands that it calls, and how it ends.
 *
 * A miss does not end the attempt at once (R2). The script goes on as if the command had replied nothing, so that one
 * attempt finds many of the records that it needs. Whatever happens after the miss, the attempt ends by throwing it.
 */

import { openBase } from '../../lua/lib-base.ts'
import { bitLibrary } from '../../lua/lib-bit.ts'
import { cjsonLibrary } from '../../lua/lib-cjson.ts'
import { cmsgpackLibrary } from '../../lua/lib-cmsgpack.ts'
import { mathLibrary } from '../../lua/lib-math.ts'
import { stringLibrary, stringMetatable } from '../../lua/lib-string.ts'
import { structLibrary } from '../../lua/lib-struct.ts'
import { tableLibrary } from '../../lua/lib-table.ts'
import { Machine } from '../../lua/machine.ts'
import type { LuaTable } from '../../lua/table.ts'
import { LuaError, LuaExhausted, type LuaFunction, type LuaValue } from '../../lua/values.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { CostLimitExceeded } from '../../protocol/cost-meter.ts'
import { errorReply, NULL_REPLY } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import { SCRIPT_SEEDS_LEVEL } from '../level.ts'
import { CommandAborted } from '../state/abort.ts'
import { newUnpool } from '../state/unpool.ts'
import { CHUNK } from './compiled.ts'
import { uncaught } from './errors.ts'
import { guardGlobals } from './globals.ts'
import { LegacyScriptLimits } from './legacy-limits.ts'
import { redisLibrary } from './redis-library.ts'
import { ReplyTooLarge, ValueWriter } from './to-reply.ts'

/** In units of the cost meter: building the globals of a run, and converting one of its arguments. */
const RUN_COST = 30_000
const ARGUMENT_COST = 150
/**
 * After a miss an attempt goes on until its cost has grown by this factor and this amount. Attempts therefore grow
 * geometrically, and together cost a small multiple of the last one.
 */
const LOOKAHEAD_FACTOR = 4
const LOOKAHEAD_COST = 2_000_000
/** Staged changes are copied out of the buffer pool after this many commands. */
const UNPOOL_EVERY = 256

export interface ScriptCall {
  readonly sha: string
  readonly program: LuaFunction
  readonly keys: readonly Buffer[]
  readonly args: readonly Buffer[]
  /** Commands that write are refused. */
  readonly isReadOnly: boolean
}

/** What library functions of a run know of it. */
export class ScriptRun {
  readonly context: CommandContext
  readonly isReadOnly: boolean
  readonly machine: Machine
  /** The protocol of replies that the script sees. */
  protocol: 2 | 3 = 2
  /** The database of the next command: SELECT changes it, for this run. */
  database: number
  /** Null from COST_METER_LEVEL on. */
  readonly legacy: LegacyScriptLimits | null

  constructor(context: CommandContext, isReadOnly: boolean) {
    this.context = context
    this.isReadOnly = isReadOnly
    this.database = context.database
    this.legacy = context.isMetered ? null : new LegacyScriptLimits(context)
    this.machine = new Machine(CHUNK, context.meter, this.legacy)
    if (context.engineLevel >= SCRIPT_SEEDS_LEVEL)
      this.machine.random.firstSeed = context.scripts.seeds.next()
  }

  /** Runs a command of the script. */
  execute(command: DecodedCommand): Buffer {
    return this.legacy?.countCommand(() => this.#execute(command)) ?? this.#execute(command)
  }

  #execute(command: DecodedCommand): Buffer {
    const { context, machine } = this
    const { spec, database, meter, rows } = context
    if (++context.scripts.commands % UNPOOL_EVERY === 0) {
      const copy = newUnpool()
      rows.unpool(copy)
      context.effects.unpool(copy)
    }
    context.effects.isScripted = true
    try {
      return context.runInner(command)
    } catch (error) {
      if (rows.miss === null) throw error
      const stopAtCost = meter.cost + (LOOKAHEAD_FACTOR - 1) * rows.repeatCost + LOOKAHEAD_COST
      machine.budget.stopAtCost = Math.min(machine.budget.stopAtCost, stopAtCost)
      return NULL_REPLY
    } finally {
      context.spec = spec
      context.database = database
      context.effects.isScripted = false
    }
  }
}

/** Runs a script and gives its reply; an error that the script did not catch is one, too. */
export function runScript(context: CommandContext, call: ScriptCall): Buffer {
  context.meter.charge(RUN_COST)
  const run = new ScriptRun(context, call.isReadOnly)
  try {
    return replyOf(run, call)
  } catch (error) {
    if (context.rows.miss !== null) throw context.rows.miss
    // The script may have looped on a PUBLISH that was told 0 for want of the true number.
    if (error instanceof LuaExhausted || error instanceof CostLimitExceeded) context.scripts.endIfWanting()
    if (!(error instanceof LuaExhausted || error instanceof ReplyTooLarge)) throw error
    throw new CommandAborted(limitReply(run, error.message, call.sha))
  } finally {
    run.legacy?.end()
    run.machine.budget.releaseAll()
  }
}

function replyOf(run: ScriptRun, { sha, program, keys, args }: ScriptCall): Buffer {
  const { context, machine } = run
  openGlobals(run, keys, args)
  try {
    const [value] = program.call(machine, [])
    if (context.rows.miss !== null) throw context.rows.miss
    return new ValueWriter(machine, context.engineLevel, run.protocol).reply(value)
  } catch (error) {
    if (!(error instanceof LuaError) || context.rows.miss !== null) throw error
    machine.unwind()
    return uncaught(machine, error, sha)
  }
}

function limitReply({ legacy }: ScriptRun, problem: string, sha: string): Buffer {
  return legacy?.reply(problem, sha) ?? errorReply(`ERR ${problem}; nothing was changed. script: ${sha}`)
}

export function openGlobals(run: ScriptRun, keys: readonly Buffer[], args: readonly Buffer[]): void {
  const { machine } = run
  const { globals } = machine
  machine.stringMetatable = stringMetatable
  openBase(globals)
  globals.set('string', stringLibrary)
  globals.set('table', tableLibrary)
  globals.set('math', mathLibrary)
  globals.set('bit', bitLibrary)
  globals.set('cjson', cjsonLibrary())
  globals.set('cmsgpack', cmsgpackLibrary)
  globals.set('struct', structLibrary)
  globals.set('redis', redisLibrary(run))
  globals.set('KEYS', listOf(machine, keys))
  globals.set('ARGV', listOf(machine, args))
  guardGlobals(globals)
}

function listOf(machine: Machine, items: readonly Buffer[]): LuaTable {
  return machine.listOf(
    items.map((item): LuaValue => {
      machine.budget.allocate(item.length)
      machine.budget.charge(ARGUMENT_COST)
      return item.toString('latin1')
    }),
  )
}

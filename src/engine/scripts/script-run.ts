/**
 * One run of a script: its state and the commands that it calls.
 *
 * A miss does not end the attempt at once (R2). The script goes on as if the command had replied nothing, so that one
 * attempt finds many of the records that it needs. Whatever happens after the miss, the attempt ends by throwing it.
 */

import { LuaMachine } from '../../lua/machine.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { NULL_REPLY } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import { LegacyScriptLimits } from '../history/script-limits.ts'
import { FIXES_15_LEVEL, REDIS_7_LEVEL } from '../history/versions.ts'
import { newUnpool } from '../state/unpool.ts'
import { CHUNK } from './compiled.ts'

/**
 * After a miss an attempt goes on until its cost has grown by this factor and this amount. Attempts therefore grow
 * geometrically, and together cost a small multiple of the last one.
 */
const LOOKAHEAD_FACTOR = 4
const LOOKAHEAD_COST = 2_000_000
/** Staged changes are copied out of the buffer pool after this many commands. */
const UNPOOL_EVERY = 256

/** The state of a run, as library functions see it. */
export class ScriptRun {
  readonly context: CommandContext
  readonly isReadOnly: boolean
  readonly machine: LuaMachine
  /** The protocol of replies that the script sees. */
  protocol: 2 | 3 = 2
  /** The database of the next command: SELECT changes it, for this run. */
  database: number
  /** Null from COST_METER_LEVEL on. */
  readonly legacy: LegacyScriptLimits | null

  constructor(context: CommandContext, isReadOnly: boolean, chunk = CHUNK) {
    this.context = context
    this.isReadOnly = isReadOnly
    this.database = context.database
    this.legacy = context.isMetered ? null : new LegacyScriptLimits(context)
    this.machine = new LuaMachine(chunk, context.meter, this.legacy)
    if (context.engineLevel < FIXES_15_LEVEL) this.machine.compileWeight = 0
    if (context.engineLevel >= REDIS_7_LEVEL) this.machine.random.firstSeed = context.scripts.seeds.next()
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
    if (context.isOwn) context.scripts.ran(command)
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

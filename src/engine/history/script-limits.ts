/**
 * The limits of scripts below COST_METER_LEVEL, kept to replay older entries with the same results. Nothing here may
 * change.
 */
import type { StepLimits } from '../../lua/budget.ts'
import { LuaExhausted } from '../../lua/values.ts'
import { errorReply } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import { ORDERS_LEVEL } from './versions.ts'

/** Shared by all scripts of a transaction: steps of the language, steps of their calls, bytes of records read. */
const STEPS = 4_000_000
const CALL_STEPS = 24_000_000
const READ_BYTES = 1024 * 1024 * 1024
/** Strings and tables that one run may make. */
const MEMORY_BYTES = 96 * 1024 * 1024
const STEPS_PER_CALL = 250
const STEPS_PER_WORD = 25
const BYTES_PER_STEP = 32

export class LegacyScriptLimits implements StepLimits {
  readonly #context: CommandContext
  readonly #stepsAtStart: number
  #steps: number
  #bytes = MEMORY_BYTES

  constructor(context: CommandContext) {
    this.#context = context
    this.#stepsAtStart = STEPS - context.scripts.steps
    this.#steps = this.#stepsAtStart
  }

  spend(steps: number): void {
    this.#steps -= steps
    if (this.#steps < 0)
      throw new LuaExhausted(`the script ran for more than ${Math.floor(this.#stepsAtStart)} steps`)
  }

  take(bytes: number, lastSteps: number): void {
    this.#bytes -= bytes
    if (this.#bytes < 0) {
      this.spend(lastSteps)
      throw new LuaExhausted(`the script made more than ${MEMORY_BYTES} bytes of strings and tables`)
    }
  }

  /** Counts a redis.call() with this many arguments. */
  countCall(words: number): void {
    const { engineLevel, scripts } = this.#context
    const steps = STEPS_PER_CALL + words * STEPS_PER_WORD
    if (engineLevel < ORDERS_LEVEL) return this.spend(steps)
    scripts.callSteps += steps
    if (scripts.callSteps <= CALL_STEPS) return
    throw new LuaExhausted(`the script ran for more than ${CALL_STEPS} steps in its commands`)
  }

  /** Runs a command, and counts the work that neither its words nor its reply show. */
  countCommand(execute: () => Buffer): Buffer {
    const context = this.#context
    if (context.readBytes > READ_BYTES) {
      throw new LuaExhausted(`the script's commands read more than ${READ_BYTES} bytes`)
    }
    const { scannedBytes } = context
    const visited = context.work.legacy?.visited ?? 0
    const reply = execute()
    this.spend(1 + (context.scannedBytes - scannedBytes) / BYTES_PER_STEP)
    this.spend((context.work.legacy?.visited ?? 0) - visited)
    return reply
  }

  /** Leaves the remaining steps to the next script of the transaction. */
  end(): void {
    this.#context.scripts.steps = STEPS - this.#steps
  }

  /** The reply of a script that a limit ended. */
  reply(problem: string, sha: string): Buffer {
    return errorReply(`ERR ${problem}; nothing that it did was kept. script: ${sha}`)
  }
}

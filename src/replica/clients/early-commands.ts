/**
 * A queue for commands that arrive after startup but before the node is a member. Bootstrap usually takes a moment, so
 * they wait as they would for a leader (R15). If it takes longer, some node is really missing and they are refused.
 * A member's commands also wait here until it has applied the minimum cluster version (R7).
 */

import type { ExecuteDone, ExecuteOptions } from '../../api/execute.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { argumentBytes, type Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'

const TICK_MS = 50

interface EarlyCommand {
  readonly command: Command
  readonly options: ExecuteOptions
  readonly done: ExecuteDone
  readonly sinceMs: number
}

type Execute = (command: Command, options: ExecuteOptions, done: ExecuteDone) => void

export class EarlyCommands {
  readonly #clock: Clock
  readonly #holdMs: number
  readonly #why: () => string | undefined
  #endMs: number
  readonly #waiting: EarlyCommand[] = []
  #bytes = 0
  #timer: Timer | null = null

  /** Until onStarted(), no command waits beyond `holdMs` from now. `why` gives the reason for refusals. */
  constructor(clock: Clock, holdMs: number, why: () => string | undefined) {
    this.#clock = clock
    this.#holdMs = holdMs
    this.#why = why
    this.#endMs = clock.monotonicMs() + holdMs
  }

  /** Holds the command, or refuses it when there is no time or no room left. */
  take(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    this.#hold({ command, options, done, sinceMs: this.#clock.monotonicMs() })
  }

  /** The node is a member now, so every command may wait for `holdMs`, however long bootstrap has taken. */
  onStarted(): void {
    if (this.#endMs !== Number.NEGATIVE_INFINITY) this.#endMs = Number.POSITIVE_INFINITY
  }

  /** Passes all waiting commands in order to `execute`, which refuses those that are late or abandoned. */
  release(execute: Execute): void {
    for (const { command, options, done } of this.#takeAll()) execute(command, options, done)
  }

  /** The node stops: everything is refused. */
  close(): void {
    this.#endMs = Number.NEGATIVE_INFINITY
    this.#tick()
  }

  #hold(early: EarlyCommand): void {
    const bytes = argumentBytes(early.command)
    const isFull = this.#waiting.length >= limits.pendingReads || this.#bytes + bytes > limits.originBytes
    const endMs = Math.min(this.#endMs, early.sinceMs + this.#holdMs, early.options.deadlineMs)
    if (isFull || this.#clock.monotonicMs() >= endMs) return this.#refuse(early.done)
    this.#waiting.push(early)
    this.#bytes += bytes
    this.#timer ??= this.#clock.setTimer(TICK_MS, () => this.#tick())
  }

  #takeAll(): EarlyCommand[] {
    this.#timer?.cancel()
    this.#timer = null
    this.#bytes = 0
    return this.#waiting.splice(0)
  }

  #refuse(done: ExecuteDone): void {
    done({ reply: errorCodeReply('NOT_READY', this.#why()), error: 'NOT_READY' })
  }

  #tick(): void {
    for (const early of this.#takeAll()) {
      if (early.options.session.closed) this.#refuse(early.done)
      else this.#hold(early)
    }
  }
}

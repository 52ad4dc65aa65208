/**
 * A queue for commands that arrive after startup but before the node is a member. Bootstrap usually takes a moment, so
 * they wait as they would for a leader (R15). If it takes longer, some node is really missing and they are refused.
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
}

type Execute = (command: Command, options: ExecuteOptions, done: ExecuteDone) => void

export class EarlyCommands {
  readonly #clock: Clock
  readonly #why: () => string | undefined
  #endMs: number
  #waiting: EarlyCommand[] = []
  #bytes = 0
  #timer: Timer | null = null

  /** No command waits beyond `holdMs` from now. `why` gives the reason for refusals. */
  constructor(clock: Clock, holdMs: number, why: () => string | undefined) {
    this.#clock = clock
    this.#why = why
    this.#endMs = clock.monotonicMs() + holdMs
  }

  /** Holds the command, or refuses it when there is no time or no room left. */
  take(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    const bytes = argumentBytes(command)
    const isFull = this.#waiting.length >= limits.pendingReads || this.#bytes + bytes > limits.originBytes
    const isOver = this.#clock.monotonicMs() >= Math.min(this.#endMs, options.deadlineMs)
    if (isFull || isOver) return this.#refuse(done)
    this.#waiting.push({ command, options, done })
    this.#bytes += bytes
    this.#timer ??= this.#clock.setTimer(TICK_MS, () => this.#tick())
  }

  /** Passes all waiting commands in order to `execute`, which refuses those that are late or abandoned. */
  release(execute: Execute): void {
    this.#timer?.cancel()
    this.#timer = null
    const waiting = this.#waiting
    this.#waiting = []
    this.#bytes = 0
    for (const { command, options, done } of waiting) execute(command, options, done)
  }

  /** The node stops: everything is refused. */
  close(): void {
    this.#endMs = Number.NEGATIVE_INFINITY
    this.#tick()
  }

  #refuse(done: ExecuteDone): void {
    done({ reply: errorCodeReply('NOT_READY', this.#why()), error: 'NOT_READY' })
  }

  #tick(): void {
    this.release((command, options, done) => {
      if (options.session.closed) this.#refuse(done)
      else this.take(command, options, done)
    })
  }
}

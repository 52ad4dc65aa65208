/**
 * Commands for a node that has just started and is not a member of its cluster yet: its nodes find each other in a
 * moment, so they wait for that as others wait for a leader (R15). Later on, who is missing stays missing, and they
 * are refused.
 */

import type { ExecuteDone, ExecuteOptions } from '../../api/execute.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { argumentBytes, type Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'

const TICK_MS = 50

interface Early {
  readonly command: Command
  readonly options: ExecuteOptions
  readonly done: ExecuteDone
}

type Execute = (command: Command, options: ExecuteOptions, done: ExecuteDone) => void

export class EarlyCommands {
  readonly #clock: Clock
  readonly #why: () => string | undefined
  #endMs: number
  #waiting: Early[] = []
  #bytes = 0
  #timer: Timer | null = null

  /** Nothing waits for longer than `holdMs` from now on; `why` says what the node lacks. */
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

  /** Gives all that waits, in its order, to `execute`, which refuses what is late or nobody's. */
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

/**
 * Admission queue: HTTP requests wait here while too much is in flight (R20), the equivalent of not reading a RESP
 * connection. The limit is low enough that a slow disk finishes the admitted commands well before they time out.
 */

import type { Socket } from 'node:net'
import type { ExecuteDone, ExecuteOptions, Principal } from '../../api/execute.ts'
import { type Command, commandBytes } from '../../protocol/commands.ts'
import type { Flushable } from '../connection/flush-list.ts'
import type { FrontendContext } from '../context.ts'
import { WaitQueue } from './wait-queue.ts'

/** Two log writes, which keep a disk busy. A single command may be larger. */
const BYTES_MAX = 8 * 1024 * 1024

export class AdmissionQueue implements Flushable {
  readonly #frontend: FrontendContext
  readonly #queue: WaitQueue
  /** For the accounts that have used up their share of SQL statements in flight, so that others can pass them. */
  readonly #sqlQueue: WaitQueue
  /** The bytes of the admitted commands. */
  #bytes = 0
  readonly #hasRoom = (): boolean => this.#bytes < BYTES_MAX && !this.#frontend.gate.inFlight.isFull

  constructor(frontend: FrontendContext) {
    this.#frontend = frontend
    // The time that a request may take to arrive.
    const waitMs = 6 * frontend.config.httpHeadersMs
    this.#queue = new WaitQueue(frontend.clock, waitMs)
    this.#sqlQueue = new WaitQueue(frontend.clock, waitMs, frontend.gate.inFlight.statementRoomFor)
  }

  /** Calls `go` once: with true when a command may be submitted, or with false on timeout. */
  enter(socket: Socket, go: (mayRun: boolean) => void): void {
    this.#queue.enter(socket, this.#hasRoom, go)
    this.#await()
  }

  /** Like enter(), for SQL. */
  enterSql(socket: Socket, principal: Principal, go: (mayRun: boolean) => void): void {
    const hasRoom = (): boolean => !this.#frontend.gate.inFlight.isFullFor(principal)
    this.enter(socket, (mayRun) => {
      if (!mayRun) return go(false)
      this.#sqlQueue.enter(socket, hasRoom, go, principal)
      this.#await()
    })
  }

  /** Calls Gate.execute() for an admitted command. */
  execute(command: Command, options: ExecuteOptions, peer: string, done: ExecuteDone): void {
    const bytes = commandBytes(command)
    this.#bytes += bytes
    this.#frontend.gate.execute(command, options, peer, (result) => {
      this.#bytes -= bytes
      if (!this.#queue.isEmpty) this.#frontend.flushes.add(this)
      done(result)
    })
  }

  flush(): void {
    this.#sqlQueue.advance()
    this.#queue.advance()
    this.#await()
  }

  #await(): void {
    if (!this.#sqlQueue.isEmpty || (!this.#queue.isEmpty && this.#frontend.gate.inFlight.isFull))
      this.#frontend.gate.inFlight.awaitRoom(this)
  }
}

/**
 * Requests whose commands wait until less is in execution (R20), as RESP connections do that are not read meanwhile. So
 * little is let in at once that a slow disk is done with it long before a command's time is over.
 */
import type { Socket } from 'node:net'
import type { ExecuteDone, ExecuteOptions } from '../../api/execute.ts'
import { argumentBytes, type Command } from '../../protocol/commands.ts'
import type { Flushable } from '../connection/flush-list.ts'
import type { Door } from '../door.ts'
import { WaitingLine } from './waiting-line.ts'

/** Two writes of the log, which keep a disk busy. One command may be larger. */
const BYTES_MAX = 8 * 1024 * 1024

export class ExecutionQueue implements Flushable {
  readonly #door: Door
  readonly #line: WaitingLine
  /** Of the commands that this queue let in. */
  #bytes = 0
  readonly #hasRoom = (): boolean => this.#bytes < BYTES_MAX && !this.#door.gate.inFlight.isFull

  constructor(door: Door) {
    this.#door = door
    // The time that a request may take to arrive.
    this.#line = new WaitingLine(door.clock, 6 * door.config.httpHeadersMs)
  }

  /** Calls `go` once, when a command may be given, or with false when that took too long. */
  enter(socket: Socket, go: (mayRun: boolean) => void): void {
    this.#line.enter(socket, this.#hasRoom, go)
    this.#await()
  }

  /** Gate.execute() for one that may. */
  execute(command: Command, options: ExecuteOptions, peer: string, done: ExecuteDone): void {
    const bytes = argumentBytes(command)
    this.#bytes += bytes
    this.#door.gate.execute(command, options, peer, (result) => {
      this.#bytes -= bytes
      if (!this.#line.isEmpty) this.#door.flushes.add(this)
      done(result)
    })
  }

  flush(): void {
    this.#line.advance()
    this.#await()
  }

  #await(): void {
    if (!this.#line.isEmpty && this.#door.gate.inFlight.isFull) this.#door.gate.inFlight.awaitRoom(this)
  }
}

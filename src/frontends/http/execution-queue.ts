/**
 * Admission queue: HTTP requests wait here while too much is in flight (R20), the equivalent of not reading a RESP
 * connection. The limit is low enough that a slow disk finishes the admitted commands well before they time out.
 */
import type { Socket } from 'node:net'
import type { ExecuteDone, ExecuteOptions } from '../../api/execute.ts'
import { argumentBytes, type Command } from '../../protocol/commands.ts'
import type { Flushable } from '../connection/flush-list.ts'
import type { Door } from '../door.ts'
import { WaitingLine } from './waiting-line.ts'

/** Two log writes, which keep a disk busy. A single command may be larger. */
const BYTES_MAX = 8 * 1024 * 1024

export class ExecutionQueue implements Flushable {
  readonly #door: Door
  readonly #line: WaitingLine
  /** The bytes of the admitted commands. */
  #bytes = 0
  readonly #hasRoom = (): boolean => this.#bytes < BYTES_MAX && !this.#door.gate.inFlight.isFull

  constructor(door: Door) {
    this.#door = door
    // The time that a request may take to arrive.
    this.#line = new WaitingLine(door.clock, 6 * door.config.httpHeadersMs)
  }

  /** Calls `go` once: with true when a command may be submitted, or with false on timeout. */
  enter(socket: Socket, go: (mayRun: boolean) => void): void {
    this.#line.enter(socket, this.#hasRoom, go)
    this.#await()
  }

  /** Calls Gate.execute() for an admitted command. */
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

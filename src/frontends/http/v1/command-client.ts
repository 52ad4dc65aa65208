/**
 * The client object for one command of POST /v1/command. It has no connection and no state beyond that command, and
 * sends its reply to one callback.
 */
import type { Consistency, ExecuteOptions, Principal, Session } from '../../../api/execute.ts'
import type { Command } from '../../../protocol/commands.ts'
import type { Answer, Client } from '../../connection/client.ts'
import type { Door } from '../../door.ts'

export class CommandClient implements Client {
  readonly id = 0
  readonly speaks = 'http'
  readonly session: Session
  readonly principal: Principal
  readonly peer: string
  readonly local = ''
  readonly connectedAtMs: number
  lastActiveMs: number
  protocol: 2 | 3 = 3
  database: number
  name = ''
  libName = ''
  libVersion = ''
  lastCommand = ''
  readonly pendingCommands = 1
  readonly replyBytes = 0
  readonly consistency: Consistency
  noEvict = false
  noTouch = false
  readonly isListening = false
  unblocker: ((withError: boolean) => void) | null = null
  readonly hasHungUp = false
  onHangUp: (() => void) | null = null
  readonly #door: Door
  readonly #options: ExecuteOptions
  readonly #done: (reply: Buffer) => void

  constructor(
    door: Door,
    options: ExecuteOptions,
    database: number,
    peer: string,
    done: (reply: Buffer) => void,
  ) {
    this.#door = door
    this.#options = options
    this.#done = done
    this.session = options.session
    this.principal = options.principal
    this.consistency = options.consistency
    this.database = database
    this.peer = peer
    this.connectedAtMs = door.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
  }

  execute(command: Command): void {
    this.ask(command, this.#done)
  }

  ask(command: Command, then: (reply: Buffer) => void): void {
    this.#door.gate.ask(command, this.#options, ({ reply }) => then(reply))
  }

  promise(): Answer {
    return { answer: this.#done, drop: () => {} }
  }

  // These need a connection. The commands allowed over HTTP use none of them.
  authenticate(): void {}
  capture(): void {}
  setReplyMode(): void {}
  setConsistency(): void {}
  push(): void {}
  review(): void {}
  destroy(): void {}
  block(): void {}
  unblock(): void {}
  closeAfterReply(): void {}
}

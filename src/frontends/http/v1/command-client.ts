/**
 * The client object for one command of POST /v1/command. It has no connection and no state beyond that command, and
 * sends its reply to one callback.
 */
import type { Consistency, ExecuteOptions, Principal, Session } from '../../../api/execute.ts'
import type { Command } from '../../../protocol/commands.ts'
import type { DeferredReply, RedisClient } from '../../connection/client.ts'
import type { FrontendContext } from '../../context.ts'

export class CommandClient implements RedisClient {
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
  readonly hasHalfClosed = false
  onHalfClose: (() => void) | null = null
  readonly #frontend: FrontendContext
  readonly #options: ExecuteOptions
  readonly #done: (reply: Buffer) => void

  constructor(
    frontend: FrontendContext,
    options: ExecuteOptions,
    database: number,
    peer: string,
    done: (reply: Buffer) => void,
  ) {
    this.#frontend = frontend
    this.#options = options
    this.#done = done
    this.session = options.session
    this.principal = options.principal
    this.consistency = options.consistency
    this.database = database
    this.peer = peer
    this.connectedAtMs = frontend.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
  }

  execute(command: Command): void {
    this.ask(command, this.#done)
  }

  ask(command: Command, then: (reply: Buffer) => void): void {
    this.#frontend.gate.ask(command, this.#options, ({ reply }) => then(reply))
  }

  deferReply(): DeferredReply {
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

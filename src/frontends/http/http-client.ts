/** The client registry's entry for an HTTP connection. */
import type { Socket } from 'node:net'
import type { Principal } from '../../api/execute.ts'
import { localOf, peerOf } from '../connection/addresses.ts'
import type { ConnectedClient } from '../connection/client.ts'
import type { FrontendContext } from '../context.ts'
import { clientsBySocket } from './socket-principal.ts'

export class HttpClient implements ConnectedClient {
  readonly id: number
  readonly speaks = 'http'
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  lastActiveMs: number
  principal: Principal
  /** Unknown here, because the HTTP server tracks requests. */
  readonly pendingCommands = Number.NaN
  readonly #frontend: FrontendContext
  readonly #socket: Socket
  #method = ''

  constructor(frontend: FrontendContext, socket: Socket) {
    this.#frontend = frontend
    this.#socket = socket
    this.id = frontend.clients.nextId()
    this.peer = peerOf(socket)
    this.local = localOf(socket)
    this.connectedAtMs = frontend.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.principal = frontend.defaultIdentity.principal
    clientsBySocket.set(socket, this)
  }

  get lastCommand(): string {
    return this.#method === '' ? 'NULL' : `http|${this.#method.toLowerCase()}`
  }

  get replyBytes(): number {
    return this.#socket.writableLength
  }

  /** Records a request. */
  onRequest(method: string): void {
    this.lastActiveMs = this.#frontend.loopClock.nowMs()
    this.#method = method
  }

  destroy(): void {
    this.#socket.destroy()
  }
}

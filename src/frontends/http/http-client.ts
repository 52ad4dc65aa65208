/** The client registry's entry for an HTTP connection. */
import type { Socket } from 'node:net'
import type { Principal } from '../../api/execute.ts'
import type { ConnectedClient } from '../connection/client.ts'
import { localOf, peerOf } from '../connection/ends.ts'
import type { Door } from '../door.ts'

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
  readonly #door: Door
  readonly #socket: Socket
  #method = ''

  constructor(door: Door, socket: Socket) {
    this.#door = door
    this.#socket = socket
    this.id = door.clients.nextId()
    this.peer = peerOf(socket)
    this.local = localOf(socket)
    this.connectedAtMs = door.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.principal = door.newcomer.principal
  }

  get lastCommand(): string {
    return this.#method === '' ? 'NULL' : `http|${this.#method.toLowerCase()}`
  }

  get replyBytes(): number {
    return this.#socket.writableLength
  }

  /** Records a request. */
  sends(method: string): void {
    this.lastActiveMs = this.#door.turn.nowMs()
    this.#method = method
  }

  destroy(): void {
    this.#socket.destroy()
  }
}

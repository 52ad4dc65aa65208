/**
 * The text connections of one port. They are created for sockets whose first line is plain text (--inline json or
 * plain), and closed together at shutdown.
 */
import type { Socket } from 'node:net'
import type { FrontendContext } from '../../context.ts'
import { TextConnection } from './connection.ts'
import { jsonProtocol } from './json-protocol.ts'
import { plainProtocol } from './plain-protocol.ts'
import type { TextProtocol } from './protocol.ts'

/** The configured text protocol, or null if plain text is parsed as Redis inline commands. */
export function textProtocol(frontend: FrontendContext): TextProtocol | null {
  if (frontend.config.inline === 'json') return jsonProtocol
  return frontend.config.inline === 'plain' ? plainProtocol : null
}

export interface FirstBytes {
  readonly language: TextProtocol
  readonly first: Buffer
  /** The client has half-closed. */
  readonly hasEnded: boolean
}

export class TextClients {
  readonly #frontend: FrontendContext
  readonly #connections = new Set<TextConnection>()

  constructor(frontend: FrontendContext) {
    this.#frontend = frontend
  }

  /** Serves a socket whose first bytes have already been read. */
  take(socket: Socket, { language, first, hasEnded }: FirstBytes): void {
    const service = { frontend: this.#frontend, language }
    const connection: TextConnection = new TextConnection(service, socket, () => this.#forget(connection))
    this.#connections.add(connection)
    this.#frontend.stats.textConnections++
    connection.push(first)
    if (hasEnded) connection.clientEnded()
    if (this.#frontend.isClosing) connection.finish()
    else socket.resume()
  }

  #forget(connection: TextConnection): void {
    if (this.#connections.delete(connection)) this.#frontend.stats.textConnections--
  }

  /** R17: answers what was read, then half-closes. */
  finish(): void {
    for (const connection of this.#connections) connection.finish()
  }
}

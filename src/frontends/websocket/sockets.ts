/**
 * The WebSocket frontend: /v1/ws for watches and for live queries in KalamDB's protocol, /v1/calls for multiplexed
 * calls, and /console/sql for the console. The `ws` package handles framing, and is loaded with the first connection.
 */

import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { WebSocketServer } from 'ws'
import { limits } from '../../protocol/limits.ts'
import { MULTIPLEX_PATH } from '../../protocol/multiplex.ts'
import { EDITOR_SESSION_PATH } from '../../protocol/sql-editor.ts'
import { EditorSocket } from '../console/editor-socket.ts'
import type { FrontendContext } from '../context.ts'
import type { HttpClient } from '../http/http-client.ts'
import { ConnectionSessions } from '../http/sessions.ts'
import {
  MultiplexedConnection,
  type MultiplexServices,
  type UpgradedSocket,
} from '../multiplex/connection.ts'
import type { LoggedIn } from '../postgres/startup.ts'
import { SocketConnection } from './connection.ts'
import { upgradeAuthorization } from './requests.ts'
import { pathOf } from './route.ts'

const OPTIONS = {
  noServer: true,
  clientTracking: false,
  perMessageDeflate: false,
  maxPayload: limits.socketMessageBytes,
  // R20: a message may be fragmented, and fragments use more memory than their bytes.
  maxFragments: 256,
  maxBufferedChunks: 1_024,
  closeTimeout: 2_000,
}

export class WebSockets {
  readonly #frontend: FrontendContext
  readonly #services: MultiplexServices
  readonly #servePostgres: (login: LoggedIn) => void
  readonly #multiplexed = new Set<MultiplexedConnection>()
  readonly #sessions: ConnectionSessions
  readonly #open = new Set<SocketConnection>()
  /** Those that have not logged in yet, the oldest first. */
  readonly #unauthenticated = new Set<SocketConnection | MultiplexedConnection>()
  #server: Promise<WebSocketServer> | null = null

  constructor(services: MultiplexServices, servePostgres: (login: LoggedIn) => void) {
    const { frontend } = services.calls
    this.#services = services
    this.#servePostgres = servePostgres
    this.#frontend = frontend
    this.#sessions = new ConnectionSessions(frontend.executor)
    frontend.closeHooks.push(() => this.#finish())
  }

  /** `head` holds the bytes that followed the request. */
  take(request: IncomingMessage, socket: Socket, head: Buffer, client: HttpClient): void {
    socket.on('error', () => socket.destroy())
    this.#server ??= import('ws').then((ws) => new ws.WebSocketServer(OPTIONS))
    this.#server.then((server) =>
      server.handleUpgrade(request, socket, head, (webSocket) => {
        const parts = { webSocket, socket, client, authorization: upgradeAuthorization(request.headers) }
        if (pathOf(request) === MULTIPLEX_PATH) this.#multiplex(parts)
        else if (pathOf(request) === EDITOR_SESSION_PATH) this.#edit(request, parts)
        else this.#subscribe(parts)
        // The socket may have been paused while earlier pipelined requests were answered.
        socket.resume()
      }),
    )
  }

  #multiplex(parts: UpgradedSocket): void {
    const connection: MultiplexedConnection = new MultiplexedConnection(this.#services, parts, () =>
      this.#unauthenticated.delete(connection),
    )
    this.#multiplexed.add(connection)
    this.#addUnauthenticated(connection)
    parts.webSocket.once('close', () => {
      this.#multiplexed.delete(connection)
      this.#unauthenticated.delete(connection)
    })
    if (this.#frontend.isClosing) connection.finish()
  }

  #edit(request: IncomingMessage, { webSocket, client }: UpgradedSocket): void {
    new EditorSocket(this.#frontend, request, webSocket).logIn((login) => {
      if (this.#frontend.isClosing) return void login.socket.destroy()
      // From here on it is listed and counted as a PostgreSQL client.
      this.#frontend.clients.delete(client)
      this.#servePostgres(login)
    })
  }

  #subscribe({ webSocket, socket, client, authorization }: UpgradedSocket): void {
    const session = this.#sessions.of(socket)
    const connection = new SocketConnection(this.#frontend, { webSocket, socket, client, session })
    this.#add(connection)
    webSocket.once('close', () => this.#delete(connection))
    connection.begin(authorization, () => this.#unauthenticated.delete(connection))
  }

  #add(connection: SocketConnection): void {
    this.#open.add(connection)
    this.#frontend.stats.live.sockets = this.#open.size
    this.#addUnauthenticated(connection)
  }

  #addUnauthenticated(connection: SocketConnection | MultiplexedConnection): void {
    this.#unauthenticated.add(connection)
    if (this.#unauthenticated.size <= limits.socketStrangers) return
    const [oldest] = this.#unauthenticated
    // Closing takes a while, and meanwhile the next connection must displace another.
    if (oldest !== undefined && this.#unauthenticated.delete(oldest))
      oldest.close(1013, 'Too many unauthenticated connections')
  }

  #delete(connection: SocketConnection): void {
    this.#open.delete(connection)
    this.#frontend.stats.live.sockets = this.#open.size
    this.#unauthenticated.delete(connection)
  }

  /** R17: clients resume at another node from their current position. */
  #finish(): void {
    for (const connection of this.#open) connection.close(1001, 'Server shutting down')
    for (const connection of this.#multiplexed) connection.finish()
  }
}

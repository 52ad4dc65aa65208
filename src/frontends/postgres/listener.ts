/** The listener of the PostgreSQL port (P24). It owns every socket of its port until the socket closes. */
import type { Server, Socket } from 'node:net'
import { createTcpServer, listenOn } from '../connection/tcp-server.ts'
import type { FrontendContext } from '../context.ts'
import type { TlsPort } from '../security/tls-port.ts'
import { PostgresConnection } from './connection.ts'
import { type LoggedIn, Startup } from './startup.ts'

/** How many connections beyond the client limit may be in their startup phase, to be refused or to cancel. */
const OVER_LIMIT_MAX = 16

export class PostgresListener {
  readonly #frontend: FrontendContext
  readonly #sockets: Set<Socket>
  readonly #tls: TlsPort | null
  readonly #server: Server
  readonly #starting = new Set<Socket>()
  /** Oldest first. They are not in `#sockets`. */
  readonly #overLimit = new Set<Socket>()
  readonly #connections = new Set<PostgresConnection>()

  /** `sockets` holds the connections of all ports. `tls` is null for a plaintext port. */
  constructor(frontend: FrontendContext, sockets: Set<Socket>, tls: TlsPort | null) {
    this.#frontend = frontend
    this.#sockets = sockets
    this.#tls = tls
    this.#server = createTcpServer((socket) => this.#accept(socket))
  }

  /** Resolves to the bound port. */
  listen(host: string, port: number): Promise<number> {
    return listenOn(this.#server, this.#frontend, host, port)
  }

  stopAccepting(): void {
    this.#server.close()
  }

  /** R17: sessions answer what they have read and end with 57P01. Clients that have not logged in are closed. */
  finish(): void {
    for (const socket of this.#starting) socket.destroy()
    for (const connection of this.#connections) connection.finish()
  }

  /** Tells the clients whose statements have outlasted the shutdown why their sessions end. */
  terminate(): void {
    for (const connection of this.#connections) connection.signal('terminate')
  }

  #accept(socket: Socket): void {
    const { stats, clientLimit } = this.#frontend
    stats.connectionsReceived++
    // A connection outlasts its socket while it finishes its writes.
    const isOverLimit = Math.max(this.#sockets.size, this.#connections.size) >= clientLimit.clients
    const counted = isOverLimit ? this.#overLimit : this.#sockets
    counted.add(socket)
    this.#starting.add(socket)
    socket.once('close', () => {
      counted.delete(socket)
      this.#starting.delete(socket)
    })
    const [oldest] = this.#overLimit
    if (oldest !== undefined && this.#overLimit.size > OVER_LIMIT_MAX) {
      this.#overLimit.delete(oldest)
      oldest.destroy()
    }
    void new Startup(this.#frontend, socket, this.#tls).run(isOverLimit, (login) => {
      this.#starting.delete(socket)
      this.#serve(login)
    })
  }

  #serve(login: LoggedIn): void {
    const connection: PostgresConnection = new PostgresConnection(this.#frontend, login, () =>
      this.#connections.delete(connection),
    )
    this.#connections.add(connection)
    connection.open(login)
    if (login.socket.readableEnded) connection.finish()
  }
}

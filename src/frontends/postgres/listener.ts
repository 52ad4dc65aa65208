/** The listener of the PostgreSQL port (P24). It owns every socket of its port until the socket closes. */

import type { Server, Socket } from 'node:net'
import type { AcceptedTunnel } from '../../api/shard-tunnels.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import { createTcpServer, listenOn } from '../connection/tcp-server.ts'
import type { FrontendContext } from '../context.ts'
import type { TlsPort } from '../security/tls-port.ts'
import { PostgresConnection } from './connection.ts'
import { PostgresProxy } from './proxy.ts'
import { type LoggedIn, Startup } from './startup.ts'
import { loginOfTunnel, openLoginTunnel, POSTGRES_SERVICE } from './tunneled-login.ts'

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
  readonly #proxies = new Set<PostgresProxy>()

  /** `sockets` holds the connections of all ports. `tls` is null for a plaintext port. */
  constructor(frontend: FrontendContext, sockets: Set<Socket>, tls: TlsPort | null) {
    this.#frontend = frontend
    this.#sockets = sockets
    this.#tls = tls
    this.#server = createTcpServer(frontend.clock, (socket) => this.#accept(socket))
    const { tunnels, shardMap } = frontend.executor
    tunnels.serve(
      POSTGRES_SERVICE,
      (accepted) => this.#acceptTunnel(accepted),
      () => this.#isFull,
    )
    // M26: an idle connection ends as soon as its replica departs, before a pool hands it out again.
    frontend.stopHooks.push(
      shardMap.onChange((shard) => {
        for (const connection of this.#connections) if (connection.shard === shard) connection.scheduleFlush()
      }),
    )
  }

  /** Resolves to the bound port. */
  listen(host: string, port: number): Promise<number> {
    return listenOn(this.#server, this.#frontend, host, port)
  }

  /** Serves a client that has logged in, here or on the node of its shard. `socket` is the one below its TLS. */
  adopt(login: LoggedIn, socket: Socket = login.socket): void {
    this.#starting.add(socket)
    openLoginTunnel(this.#frontend, login, (tunnel, isFull = false) => {
      this.#starting.delete(socket)
      if (socket.destroyed || login.socket.destroyed) tunnel?.destroy()
      else if (tunnel === null) this.#serve(login, isFull)
      else this.#proxy(login, tunnel)
    })
  }

  stopAccepting(): void {
    this.#server.close()
  }

  /** R17: sessions answer what they have read and end with 57P01. Clients that have not logged in are closed. */
  finish(): void {
    for (const socket of this.#starting) socket.destroy()
    for (const connection of [...this.#connections, ...this.#proxies]) connection.finish()
  }

  /** Tells the clients whose statements have outlasted the shutdown why their sessions end. */
  terminate(): void {
    for (const connection of this.#connections) connection.signal('terminate')
    for (const proxy of this.#proxies) proxy.terminate('because the node is shutting down')
  }

  /** A connection outlasts its socket while it finishes its writes. */
  get #isFull(): boolean {
    return Math.max(this.#sockets.size, this.#connections.size) >= this.#frontend.clientLimit.clients
  }

  #accept(socket: Socket): void {
    this.#frontend.stats.connectionsReceived++
    const isOverLimit = this.#isFull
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
    void new Startup(this.#frontend, socket, this.#tls).run(isOverLimit, (login) => this.adopt(login, socket))
  }

  #proxy(login: LoggedIn, tunnel: Tunnel): void {
    const proxy = new PostgresProxy(this.#frontend, login, tunnel)
    this.#proxies.add(proxy)
    login.socket.once('close', () => this.#proxies.delete(proxy))
    proxy.open(login)
  }

  /** A proxied client counts against the limits of both nodes. */
  #acceptTunnel(accepted: AcceptedTunnel): void {
    if (this.#frontend.isClosing) return accepted.tunnel.destroy()
    const login = loginOfTunnel(accepted)
    const { socket } = login
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    this.#serve(login, false)
  }

  #serve(login: LoggedIn, isOverLimit: boolean): void {
    const connection: PostgresConnection = new PostgresConnection(this.#frontend, login, () =>
      this.#connections.delete(connection),
    )
    this.#connections.add(connection)
    connection.open(login, isOverLimit)
    if (login.socket.readableEnded) connection.finish()
  }
}

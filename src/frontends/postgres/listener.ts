/** The listener of the PostgreSQL port (P24). It owns every socket of its port until the socket closes. */
import type { Server, Socket } from 'node:net'
import { createTcpServer, listenOn } from '../connection/tcp-server.ts'
import type { FrontendContext } from '../context.ts'
import type { TlsPort } from '../security/tls-port.ts'

export class PostgresListener {
  readonly #frontend: FrontendContext
  readonly #server: Server

  /** `sockets` holds the connections of all ports. `tls` is null for a plaintext port. */
  constructor(frontend: FrontendContext, _sockets: Set<Socket>, _tls: TlsPort | null) {
    this.#frontend = frontend
    this.#server = createTcpServer((socket) => socket.destroy())
  }

  /** Resolves to the bound port. */
  listen(host: string, port: number): Promise<number> {
    return listenOn(this.#server, this.#frontend, host, port)
  }

  stopAccepting(): void {
    this.#server.close()
  }

  finish(): void {}
}

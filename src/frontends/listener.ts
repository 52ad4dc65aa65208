/**
 * Listener: accepts the connections of one port, rejects those beyond the limit (R20), detects each one's protocol, and
 * passes it to the RESP or HTTP frontend. It owns every socket of its port until the socket closes.
 */
import type { Server, Socket } from 'node:net'
import { setPauseTolerantTimer } from '../lib/pause-tolerant-timer.ts'
import { TextClients, textProtocol } from './compat/text/clients.ts'
import { peerOf } from './connection/addresses.ts'
import { REFUSED_MS, refuseConnection } from './connection/lingering-close.ts'
import { createTcpServer, isTrusted, listenOn, REMOTE_DENIED } from './connection/tcp-server.ts'
import type { FrontendContext } from './context.ts'
import { takePeer } from './peer-upgrade.ts'
import { RespConnection, type RespService } from './resp/connection.ts'
import { TlsNegotiator } from './security/tls-negotiator.ts'
import type { TlsPort } from './security/tls-port.ts'
import { sniff } from './sniffer.ts'

/** `all`: every route. `health`: health and metrics only. */
export type HttpScope = 'all' | 'health'

/** What a port serves. */
export interface PortService extends RespService {
  /** Null for a port that speaks only RESP: no HTTP, no text protocol and no peers. */
  readonly takeHttp: ((socket: Socket, isTrusted: boolean) => void) | null
}

/** How many rejected connections may linger at once. */
const REFUSED_MAX = 16
const TOO_MANY = '-ERR max number of clients reached\r\n'
const STAR = 0x2a
const NOTHING = Buffer.alloc(0)

export class Listener {
  readonly #frontend: FrontendContext
  readonly #service: PortService
  readonly #server: Server
  readonly #sockets: Set<Socket>
  readonly #resp = new Set<RespConnection>()
  readonly #text: TextClients
  readonly #unknown = new Set<Socket>()
  readonly #tls: TlsNegotiator
  /** The rejected connections that have not closed yet. */
  readonly #refused = new Set<Socket>()
  readonly #forNodes = new WeakSet<Socket>()

  /** `sockets` holds the connections of all ports. `tls` is null for a plaintext port. */
  constructor(
    frontend: FrontendContext,
    service: PortService,
    sockets: Set<Socket>,
    tls: TlsPort | null = null,
  ) {
    this.#tls = new TlsNegotiator(frontend, tls)
    this.#frontend = frontend
    this.#text = new TextClients(frontend)
    this.#service = service
    this.#sockets = sockets
    this.#server = createTcpServer(frontend.clock, (socket) => this.#accept(socket))
  }

  /** Resolves to the bound port. */
  listen(host: string, port: number): Promise<number> {
    return listenOn(this.#server, this.#frontend, host, port)
  }

  stopAccepting(): void {
    this.#server.close()
  }

  /** R17: RESP connections answer what they have read and half-close. Connections that sent nothing are closed. */
  finish(): void {
    for (const socket of this.#unknown) socket.end()
    for (const connection of this.#resp) connection.finish()
    this.#text.finish()
  }

  #accept(socket: Socket): void {
    const { acceptPeer, clientLimit, stats } = this.#frontend
    stats.connectionsReceived++
    const over = this.#sockets.size - clientLimit.clients
    if (over >= (acceptPeer === null ? 0 : clientLimit.forNodes)) return this.#refuseTooMany(socket)
    if (over >= 0) this.#reserve(socket)
    this.#sockets.add(socket)
    this.#unknown.add(socket)
    if (this.#tls.isPlaintext) this.#awaitFirstLine(socket)
    else this.#enter(socket)
  }

  #refuseTooMany(socket: Socket): void {
    this.#frontend.refused(
      peerOf(socket),
      'the maximum number of clients is reached (see CONFIG GET maxclients)',
    )
    refuseConnection(this.#frontend.clock, socket, TOO_MANY)
    this.#refused.add(socket)
    socket.on('close', () => this.#refused.delete(socket))
    // They use descriptors too, and the oldest has had time to read its error.
    if (this.#refused.size > REFUSED_MAX) for (const oldest of this.#refused) return void oldest.destroy()
  }

  /** Clients must not lock out peers. A connection over the limit must soon identify as a peer, or is rejected. */
  #reserve(socket: Socket): void {
    const cut = setPauseTolerantTimer(this.#frontend.clock, REFUSED_MS, () => {
      if (this.#unknown.has(socket)) socket.destroy()
    })
    this.#forNodes.add(socket)
    socket.once('close', () => cut.cancel())
  }

  /** With TLS, the plain socket is counted and destroyed, and the TLS socket is read. */
  #enter(socket: Socket): void {
    socket.once('close', () => {
      this.#sockets.delete(socket)
      this.#unknown.delete(socket)
    })
    this.#tls.enter(socket, (ready) => {
      this.#unknown.delete(socket)
      this.#unknown.add(ready)
      this.#awaitFirstLine(ready)
      if (this.#frontend.isClosing) ready.end()
    })
  }

  #awaitFirstLine(socket: Socket): void {
    let seen: Buffer = NOTHING
    const forget = (): void => {
      this.#sockets.delete(socket)
      this.#unknown.delete(socket)
    }
    const fail = (): void => {
      socket.destroy()
    }
    const decided = (): void => {
      socket.removeListener('data', data)
      socket.removeListener('end', end)
      socket.removeListener('error', fail)
      this.#unknown.delete(socket)
      socket.pause()
    }
    const end = (): void => {
      // Only a text protocol line can be complete without its terminator.
      if (seen.length === 0 || !this.#isText(seen)) return void socket.end()
      decided()
      this.#textClient(socket, seen, true)
    }
    const data = (chunk: Buffer): void => {
      seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk])
      const sniffed = sniff(seen)
      if (sniffed === null) return
      const protocol = this.#service.takeHttp === null && sniffed !== 'tls' ? 'resp' : sniffed
      decided()
      const first = seen
      // The closures on the socket would otherwise retain these bytes until it closes.
      seen = NOTHING
      if (protocol === 'resp' && !this.#forNodes.has(socket) && this.#isText(first)) {
        return this.#textClient(socket, first, false)
      }
      socket.unshift(first)
      if (protocol !== 'peer' && this.#forNodes.has(socket)) this.#refuseTooMany(socket)
      else if (protocol === 'http') this.#http(socket)
      else if (protocol === 'tls') this.#tls.refuseTls(socket)
      else if (protocol === 'peer') takePeer(this.#frontend, socket, forget)
      else this.#respClient(socket)
    }
    socket.on('close', forget)
    socket.on('error', fail)
    socket.on('end', end)
    socket.on('data', data)
  }

  #http(socket: Socket): void {
    this.#service.takeHttp?.(socket, isTrusted(this.#frontend, socket))
    socket.resume()
  }

  /** Whether the input is not RESP and a text protocol is configured for it (--inline). */
  #isText(seen: Buffer): boolean {
    return seen[0] !== STAR && this.#service.takeHttp !== null && textProtocol(this.#frontend) !== null
  }

  #textClient(socket: Socket, first: Buffer, hasEnded: boolean): void {
    const language = textProtocol(this.#frontend)
    if (language === null) return void socket.destroy()
    if (isTrusted(this.#frontend, socket)) return this.#text.take(socket, { language, first, hasEnded })
    this.#refuseRemote(socket, `${language.failure('UNAUTHENTICATED', REMOTE_DENIED)}\n`)
  }

  #respClient(socket: Socket): void {
    if (!isTrusted(this.#frontend, socket)) {
      return this.#refuseRemote(socket, `-DENIED ${REMOTE_DENIED}\r\n`)
    }
    const connection: RespConnection = new RespConnection(this.#frontend, this.#service, socket, () =>
      this.#resp.delete(connection),
    )
    this.#resp.add(connection)
    if (this.#frontend.isClosing) connection.finish()
    else socket.resume()
  }

  #refuseRemote(socket: Socket, text: string): void {
    this.#frontend.refused(peerOf(socket), 'the client is remote and no password is set')
    refuseConnection(this.#frontend.clock, socket, text)
  }
}

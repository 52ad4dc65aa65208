/** The real Network: TCP through node:net, with TLS if the node has a certificate. */
import { createConnection, createServer, type Socket } from 'node:net'
import { codedError } from '../../lib/coded-error.ts'
import { bracketed } from '../../lib/host-port.ts'
import { isTls } from '../../lib/tls-record.ts'
import { limits } from '../../protocol/limits.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Address, Connection, Network, NetworkListener } from '../../transport/network.ts'
import { readUpgradeHead, upgradeRequest } from '../../transport/upgrade.ts'
import { handshakeFailure } from '../tls/handshake-errors.ts'
import { identityOf, type PeerTls, peek } from '../tls/peer-tls.ts'
import { RealConnection } from './real-connection.ts'
import { RealResolver } from './real-resolver.ts'

export class RealNetwork implements Network {
  readonly #tls: PeerTls | null
  readonly #names: RealResolver
  /** Connections that have sent nothing yet, oldest first. */
  readonly #silent = new Set<Socket>()

  constructor(tls: PeerTls | null = null, names = new RealResolver()) {
    this.#tls = tls
    this.#names = names
  }

  /** Port 0 takes a free one. */
  listen(
    address: Address,
    onConnection: (connection: Connection) => void,
    done: Callback<NetworkListener>,
  ): void {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      this.#accept(socket, onConnection)
    })
    const onError = (error: Error): void => done(error, undefined)
    server.once('error', onError)
    server.listen({ host: address.host, port: address.port, exclusive: true }, () => {
      server.off('error', onError)
      // Running out of descriptors in accept() loses that connection, but not the listener.
      server.on('error', () => {})
      const bound = server.address()
      const port = typeof bound === 'object' && bound !== null ? bound.port : address.port
      const close = (closed: Callback): void => {
        // The server's own callback would also wait for the connections, which the listener does not own.
        server.close()
        setImmediate(() => closed(null))
      }
      done(null, { port, close })
    })
  }

  connect(address: Address, timeoutMs: number, done: Callback<Connection>): void {
    new Dial(this.#tls, this.#names, address, timeoutMs, done).start()
  }

  findHosts(name: string, done: Callback<readonly string[]>): void {
    this.#names.findHosts(name, done)
  }

  findService(name: string, done: Callback<readonly Address[]>): void {
    this.#names.findService(name, done)
  }

  #accept(socket: Socket, onConnection: (connection: Connection) => void): void {
    const tls = this.#tls
    if (tls === null) return onConnection(new RealConnection(socket))
    const secure = (): void => {
      tls.acceptor.secure(socket, (secured) => {
        onConnection(new RealConnection(secured, socket, identityOf(secured.getPeerCertificate())))
      })
    }
    if (!tls.takesPlain) return secure()
    // The dialler speaks first, with or without TLS. A silent one gets the handshake timeout.
    const isKnown = (bytes: Buffer): boolean => isTls(bytes) !== null
    const timer = tls.acceptor.setHandshakeTimer(() => socket.destroy())
    const cancel = (): void => {
      timer.cancel()
      this.#silent.delete(socket)
    }
    const onError = (): void => void socket.destroy()
    socket.once('close', cancel)
    socket.on('error', onError)
    this.#keepSilent(socket)
    peek(socket, isKnown, (bytes) => {
      cancel()
      socket.off('close', cancel)
      if (isTls(bytes) === true) return secure()
      socket.off('error', onError)
      onConnection(new RealConnection(socket))
      socket.resume()
    })
  }

  /** R20: evicts the oldest silent connection. */
  #keepSilent(socket: Socket): void {
    this.#silent.add(socket)
    if (this.#silent.size <= limits.tlsHandshakes) return
    for (const oldest of this.#silent) return void oldest.destroy()
  }
}

/** One connection attempt: TCP, then TLS if enabled, all within one timeout. */
class Dial {
  readonly #tls: PeerTls | null
  readonly #names: RealResolver
  readonly #address: Address
  readonly #done: Callback<Connection>
  readonly #timer: NodeJS.Timeout
  #socket: Socket | null = null
  #isSettled = false

  constructor(
    tls: PeerTls | null,
    names: RealResolver,
    address: Address,
    timeoutMs: number,
    done: Callback<Connection>,
  ) {
    this.#tls = tls
    this.#names = names
    this.#address = address
    this.#done = done
    this.#timer = setTimeout(() => {
      this.#fail(codedError('ETIMEDOUT', `connect to ${bracketed(address.host)}:${address.port}`))
    }, timeoutMs)
  }

  start(): void {
    const tls = this.#tls
    this.#connect((socket) => {
      if (this.#address.isHttp === true) this.#upgrade(socket)
      else if (tls === null) this.#succeed(new RealConnection(socket))
      else this.#secure(tls, socket)
    })
  }

  /** An HTTP port accepts peers only in plaintext (server/config.ts rejects other settings). */
  #upgrade(socket: Socket): void {
    const { host, port } = this.#address
    const failed = (error: Error): void => this.#fail(error)
    const ended = (): void =>
      this.#fail(codedError('ECONNRESET', `${bracketed(host)}:${port} closed the connection`))
    socket.once('error', failed)
    socket.once('end', ended)
    askForUpgrade(socket, `${bracketed(host)}:${port}`, (error) => {
      if (this.#isSettled) return
      socket.off('error', failed)
      socket.off('end', ended)
      if (error !== null) return this.#fail(error)
      this.#succeed(new RealConnection(socket))
      // The socket was paused, because the bytes after the response belong to the connection.
      socket.resume()
    })
  }

  #connect(then: (socket: Socket) => void): void {
    const { host, port } = this.#address
    const socket = createConnection({
      host,
      port,
      allowHalfOpen: true,
      noDelay: true,
      lookup: this.#names.lookup,
    })
    this.#socket = socket
    const onError = (error: Error): void => this.#fail(error)
    socket.once('error', onError)
    socket.once('connect', () => {
      socket.off('error', onError)
      then(socket)
    })
  }

  #secure(tls: PeerTls, socket: Socket): void {
    const { host, port } = this.#address
    tls.dialler.secure(socket, host, (error, secured, cert) => {
      if (this.#isSettled) return
      if (error === null) return this.#succeed(new RealConnection(secured, socket, identityOf(cert)))
      if (tls.takesPlain) return this.#connectPlain(socket)
      tls.onRefused(`${bracketed(host)}:${port}`, `outgoing connection: ${handshakeFailure(error, secured)}`)
      this.#fail(error)
    })
  }

  /** --tls-peer both: this peer is not configured for TLS yet. */
  #connectPlain(failed: Socket): void {
    discard(failed)
    this.#connect((socket) => this.#succeed(new RealConnection(socket)))
  }

  #succeed(connection: Connection): void {
    clearTimeout(this.#timer)
    this.#isSettled = true
    this.#done(null, connection)
  }

  #fail(error: Error): void {
    if (this.#isSettled) return
    clearTimeout(this.#timer)
    this.#isSettled = true
    if (this.#socket !== null) discard(this.#socket)
    this.#done(error, undefined)
  }
}

/** Ignores errors from the closing socket, which has no listener left. */
function discard(socket: Socket): void {
  socket.on('error', () => {})
  socket.destroy()
}

/**
 * Asks the HTTP port at the other end of `socket` to switch to the peer protocol. On success, `done` is called once
 * with null, and any bytes after the response are put back. It is not called if the socket ends first; the socket's
 * owner sees that.
 */
function askForUpgrade(socket: Socket, host: string, done: (error: Error | null) => void): void {
  let seen: Buffer = Buffer.alloc(0)
  const data = (chunk: Buffer): void => {
    seen = Buffer.concat([seen, chunk])
    const head = readUpgradeHead(seen, 'dialled')
    if (head.kind === 'more') return
    socket.removeListener('data', data)
    socket.pause()
    if (head.kind === 'tooLarge' || !head.isUpgrade)
      return done(new Error(`${host} does not accept peer connections on its HTTP port`))
    if (head.rest.length > 0) socket.unshift(head.rest)
    done(null)
  }
  socket.on('data', data)
  socket.write(upgradeRequest(host))
}

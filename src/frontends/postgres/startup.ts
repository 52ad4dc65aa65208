/**
 * The startup phase of a PostgreSQL connection: encryption, then a CancelRequest, or the startup message and the login
 * (R19). Until it is over, a client has a deadline and can send only small messages.
 */

import type { Socket } from 'node:net'
import type { PasswordProof, ScramChallenge } from '../../api/scram.ts'
import { setPauseTolerantTimer } from '../../lib/pause-tolerant-timer.ts'
import { type ErrorCode, errorMeaning } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type ErrorReport, reportOfFailure } from '../../sql/printer/error-report.ts'
import { localOf, peerOf } from '../connection/addresses.ts'
import { refuseConnection } from '../connection/lingering-close.ts'
import { isTrusted, REMOTE_DENIED } from '../connection/tcp-server.ts'
import type { FrontendContext } from '../context.ts'
import type { Identity } from '../security/identity.ts'
import { challengeFor, logIn } from '../security/login.ts'
import type { TlsPort } from '../security/tls-port.ts'
import { ClientMessage, MessageReader, protocolViolation } from './message-reader.ts'
import { MessageWriter, ServerMessage } from './message-writer.ts'
import { ScramExchange } from './scram-exchange.ts'
import { readStartupParameters, type StartupParameters } from './startup-parameters.ts'
import type { TunnelSocket } from './tunnel-socket.ts'

/** What a first packet can have in place of a protocol version. */
const CANCEL_REQUEST = 80_877_102
const SSL_REQUEST = 80_877_103
const GSSENC_REQUEST = 80_877_104
const MAJOR_VERSION = 3
const Authentication = { ok: 0, sasl: 10, saslContinue: 11, saslFinal: 12 } as const

export interface LoggedIn extends Pick<StartupParameters, 'database' | 'settings' | 'isReplication'> {
  /** What the node that has authenticated the client knows about its connection. */
  readonly origin: {
    readonly peer: string
    readonly local: string
    readonly isSecure: boolean
    readonly isRootOpen: boolean
    /** It is the console's, which gets the additional messages of protocol/sql-editor.ts. */
    readonly isEditor?: boolean
  }
  /** It is paused, and is the TLS socket if there is one. */
  readonly socket: Socket
  /** M26: the owner of `socket`, if the client is connected to another node. */
  readonly tunneled?: TunnelSocket
  /** It holds whatever the client has sent ahead. */
  readonly input: MessageReader
  readonly identity: Identity
}

/** Replaces authentication. It rejects with a SqlFailure if the user may not log in. */
export type TrustedLogin = (parameters: StartupParameters) => Promise<Identity>

/** The report for an error that ends a connection. Anything but a SqlFailure is a bug, and is logged. */
export function fatalReport(frontend: FrontendContext, error: unknown): ErrorReport {
  if (error instanceof SqlFailure) return { ...reportOfFailure(error), severity: 'FATAL' }
  frontend.log('error', 'Internal error in a PostgreSQL connection', {
    event: 'postgres_internal_error',
    stack: error instanceof Error ? error.stack : String(error),
  })
  return { severity: 'FATAL', code: 'XX000', message: errorMeaning('INTERNAL') }
}

export class Startup {
  readonly #frontend: FrontendContext
  readonly #tls: TlsPort | null
  readonly #trustedLogin: TrustedLogin | undefined
  readonly #peer: string
  readonly #input = new MessageReader()
  readonly #out = new MessageWriter()
  #socket: Socket
  #isSecure = false
  #wake: () => void = () => {}

  constructor(frontend: FrontendContext, socket: Socket, tls: TlsPort | null, trustedLogin?: TrustedLogin) {
    this.#frontend = frontend
    this.#socket = socket
    this.#tls = tls
    this.#trustedLogin = trustedLogin
    this.#peer = peerOf(socket)
  }

  /**
   * Calls `serve` after a successful login, and otherwise closes the socket. A client that `isOverLimit` can only
   * cancel a statement, which must work while all connections are taken.
   */
  async run(isOverLimit: boolean, serve: (login: LoggedIn) => void): Promise<void> {
    const { clock, config } = this.#frontend
    const plain = this.#socket
    const deadline = setPauseTolerantTimer(clock, config.postgresLoginMs, () => plain.destroy())
    plain.once('close', deadline.cancel)
    this.#attach(plain)
    try {
      const code = await this.#negotiate()
      if (code === CANCEL_REQUEST) return this.#cancel()
      const parameters = this.#readStartup(code)
      this.#admit(isOverLimit)
      const identity = await (this.#trustedLogin?.(parameters) ?? this.#authenticate(parameters.user))
      if (this.#socket.destroyed || plain.destroyed) return
      this.#sendAuthentication(Authentication.ok, '')
      deadline.cancel()
      plain.off('close', deadline.cancel)
      this.#detach()
      const origin = {
        peer: this.#peer,
        local: localOf(this.#socket),
        isSecure: this.#isSecure,
        isRootOpen: !this.#frontend.hasPassword,
      }
      serve({ ...parameters, origin, socket: this.#socket, input: this.#input, identity })
    } catch (error) {
      const report = fatalReport(this.#frontend, error)
      this.#frontend.stats.postgres.errors.add(report.code)
      this.#out.report(report)
      this.#close()
    }
  }

  /** Answers requests for encryption, each at most once, and returns the code of the first other packet. */
  async #negotiate(): Promise<number> {
    const open = new Set([SSL_REQUEST, GSSENC_REQUEST])
    for (;;) {
      // R18: the first bytes of an HTTP request or a TLS handshake are too large a length.
      await this.#receive(() => this.#input.nextPacket(limits.postgresStartupBytes))
      const code = this.#input.int32()
      if (!open.delete(code)) return code
      if (code === SSL_REQUEST && this.#tls !== null) {
        await this.#secure(this.#tls)
        open.clear()
      } else this.#socket.write('N')
    }
  }

  async #secure(tls: TlsPort): Promise<void> {
    const plain = this.#socket
    // Anyone on the path could have added these bytes, so they must not count as part of the encrypted stream.
    if (this.#input.pendingBytes > 0 || plain.readableLength > 0)
      throw protocolViolation('received unencrypted data after SSL request')
    this.#detach()
    plain.write('S')
    const secured = new Promise<Socket>((resolve) => tls.secure(plain, resolve))
    plain.resume()
    this.#attach(await secured)
    this.#isSecure = true
  }

  /** The key is the only credential, and libpq sends it without TLS even if the connection has it. */
  #cancel(): void {
    const key = { processId: this.#input.int32(), secret: this.#input.int32() }
    if (!isTrusted(this.#frontend, this.#socket)) return this.#close()
    this.#frontend.executor.backends.cancel(key, () => this.#close())
  }

  #readStartup(version: number): StartupParameters {
    const [major, minor] = [version >>> 16, version & 0xffff]
    if (major !== MAJOR_VERSION) throw new SqlFailure('UNSUPPORTED_PROTOCOL', [`${major}.${minor}`])
    const parameters = readStartupParameters(this.#input)
    const { extensions } = parameters
    if (minor === 0 && extensions.length === 0) return parameters
    const at = this.#out.begin(ServerMessage.negotiateVersion)
    this.#out.int32(MAJOR_VERSION << 16)
    this.#out.int32(extensions.length)
    for (const name of extensions) this.#out.string(name)
    this.#out.end(at)
    return parameters
  }

  #admit(isOverLimit: boolean): void {
    const refuse = (reason: string, failure: SqlFailure): never => {
      this.#frontend.refused(this.#peer, reason)
      throw failure
    }
    if (isOverLimit)
      refuse(
        'the maximum number of clients is reached (see CONFIG GET maxclients)',
        new SqlFailure('TOO_MANY_CONNECTIONS'),
      )
    if (!this.#isSecure && this.#tls?.takesPlain === false) {
      const advice = 'this port requires TLS: connect with sslmode=require or verify-full'
      refuse('the client sent plaintext to a TLS port', new SqlFailure('LOGIN_REFUSED', [advice]))
    }
    if (!isTrusted(this.#frontend, this.#socket))
      refuse('the client is remote and no password is set', new SqlFailure('LOGIN_REFUSED', [REMOTE_DENIED]))
    if (this.#frontend.isClosing) throw new SqlFailure('LOGIN_UNAVAILABLE', ['it is shutting down'])
  }

  async #authenticate(user: string): Promise<Identity> {
    const found = await new Promise<ScramChallenge | Identity | ErrorCode>((resolve) =>
      challengeFor(this.#frontend, this.#peer, user, resolve),
    )
    if (typeof found === 'string') throw loginFailure(found, user)
    if ('principal' in found) return found
    if (this.#frontend.config.trustsPostgresClients) return this.#logIn(user, () => true)
    const input = this.#input
    const exchange = new ScramExchange(this.#socket)
    this.#sendAuthentication(Authentication.sasl, `${exchange.mechanisms.join('\0')}\0\0`)
    await this.#receiveSasl()
    const serverFirst = exchange.start(input.string(), input.bytes(input.int32()).toString('latin1'), found)
    this.#sendAuthentication(Authentication.saslContinue, serverFirst)
    await this.#receiveSasl()
    const identity = await this.#logIn(user, exchange.proofIn(input.bytes().toString('latin1')))
    const serverFinal = exchange.finish()
    if (serverFinal === null) throw loginFailure('WRONG_PASSWORD', user)
    this.#sendAuthentication(Authentication.saslFinal, serverFinal)
    return identity
  }

  #logIn(user: string, proof: PasswordProof): Promise<Identity> {
    return new Promise((resolve, reject) => {
      logIn(this.#frontend, this.#peer, user, proof, 'linearizable', (who) =>
        typeof who === 'string' ? reject(loginFailure(who, user)) : resolve(who),
      )
    })
  }

  #sendAuthentication(step: number, text: string): void {
    const at = this.#out.begin(ServerMessage.authentication)
    this.#out.int32(step)
    this.#out.text(text)
    this.#out.end(at)
    this.#out.sendTo(this.#socket)
  }

  async #receiveSasl(): Promise<void> {
    await this.#receive(() => this.#input.next(limits.postgresStartupBytes))
    const { type } = this.#input
    if (type !== ClientMessage.password)
      throw protocolViolation(`expected SASL response, got message type ${type}`)
  }

  /** Reads the socket until `advance` has a message. If the client goes away, the result never settles. */
  async #receive(advance: () => boolean): Promise<void> {
    while (!advance()) {
      if (this.#socket.readableEnded) this.#socket.destroy()
      else this.#socket.resume()
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#socket.pause()
    this.#frontend.stats.bytesIn += chunk.length
    this.#input.push(chunk, chunk.length)
    this.#wake()
  }

  readonly #onEnd = (): void => this.#wake()

  #attach(socket: Socket): void {
    this.#socket = socket
    socket.on('error', destroySocket)
    socket.on('data', this.#onData)
    socket.on('end', this.#onEnd)
  }

  #detach(): void {
    this.#socket.off('data', this.#onData)
    this.#socket.off('end', this.#onEnd)
  }

  #close(): void {
    this.#detach()
    if (!this.#socket.destroyed) refuseConnection(this.#frontend.clock, this.#socket, this.#out.view())
  }
}

function destroySocket(this: Socket): void {
  this.destroy()
}

/** A locked account looks like a wrong password, so that the answer does not show which names exist. */
function loginFailure(code: ErrorCode, user: string): SqlFailure {
  if (code === 'WRONG_PASSWORD' || code === 'ACCOUNT_LOCKED') return new SqlFailure('LOGIN_FAILED', [user])
  const reason = errorMeaning(code).replace('; the command was not applied', '')
  return new SqlFailure(code === 'TOO_MANY_ATTEMPTS' ? 'LOGIN_REFUSED' : 'LOGIN_UNAVAILABLE', [reason])
}

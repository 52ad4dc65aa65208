/**
 * EditorSocket: the WebSocket of the console's SQL editor (protocol/sql-editor.ts). The console's cookie is its login,
 * and from then on it is an ordinary PostgreSQL connection. It ends with the login, and when the browser falls silent.
 */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { TLSSocket } from 'node:tls'
import type { WebSocket } from 'ws'
import { actorOf } from '../../api/actor.ts'
import type { Timer } from '../../lib/clock.ts'
import type { EditorControl } from '../../protocol/sql-editor.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { localOf, peerOf } from '../connection/addresses.ts'
import type { FrontendContext } from '../context.ts'
import { MessageReader } from '../postgres/message-reader.ts'
import type { LoggedIn } from '../postgres/startup.ts'
import type { ConsoleIdentity } from '../security/console-session.ts'

const PING_MS = 10_000
/** A browser answers pings even for a tab in the background, so one that misses this many is gone. */
const MISSED_PINGS = 3
const POLICY_VIOLATION = 1008
const REPLACED = 'the login has been replaced by another'
const APPLICATION_NAME = 'Kvorum SQL editor'

export class EditorSocket {
  readonly #frontend: FrontendContext
  readonly #request: IncomingMessage
  readonly #webSocket: WebSocket
  readonly #stream: Duplex
  #login: ConsoleIdentity | null = null
  #unwatch: (() => void) | undefined
  #pinger: Timer | null = null
  #missedPings = 0
  /** One of each at a time bounds the work that a client can cause. */
  #isCanceling = false
  #isRenewing = false

  constructor(frontend: FrontendContext, request: IncomingMessage, webSocket: WebSocket) {
    this.#frontend = frontend
    this.#request = request
    this.#webSocket = webSocket
    // Each write has whole messages, and becomes one message of the WebSocket.
    this.#stream = new Duplex({
      read: () => webSocket.resume(),
      write: (chunk: Buffer, _encoding, done) => webSocket.send(chunk, done),
      final(done) {
        webSocket.close()
        done()
      },
      destroy: (_error, done) => {
        this.#unwatch?.()
        this.#pinger?.cancel()
        webSocket.close()
        done(null)
      },
    })
    webSocket.on('message', (data: Buffer, isBinary) => {
      if (!isBinary) this.#control(data.toString())
      else if (!this.#stream.push(data)) webSocket.pause()
    })
    webSocket.on('pong', () => {
      this.#missedPings = 0
    })
    for (const event of ['close', 'error']) webSocket.on(event, () => this.#stream.destroy())
    this.#ping()
  }

  /** Calls `serve` if the cookie is valid, and otherwise closes the socket. */
  logIn(serve: (login: LoggedIn) => void): void {
    const { socket, url = '' } = this.#request
    const query = new URL(url, 'http://node').searchParams
    this.#frontend.consoleSessions.authenticate(this.#request, (who) => {
      if (this.#stream.destroyed) return
      if ('code' in who) return this.#end(`the login was not accepted (${who.code})`)
      // All tabs share the cookie, and this one may not have noticed yet that another has changed it.
      if (actorOf(who.principal)?.user !== query.get('user')) return this.#end(REPLACED)
      this.#watch(who)
      const { remoteAddress, remotePort } = socket
      serve({
        database: query.get('database') ?? DEFAULT_DATABASE,
        settings: new Map([['application_name', APPLICATION_NAME]]),
        origin: {
          peer: peerOf(socket),
          local: localOf(socket),
          isSecure: socket instanceof TLSSocket,
          isRootOpen: !this.#frontend.hasPassword,
          isEditor: true,
        },
        // A connection uses only the stream of its socket, and its address for the log.
        socket: Object.assign(this.#stream, { remoteAddress, remotePort }) as unknown as Socket,
        input: new MessageReader(),
        // The console's session is watched here, because the connection may run on another node.
        identity: { principal: who.principal, verifier: who.verifier },
      })
    })
  }

  #watch(login: ConsoleIdentity): void {
    const unwatch = this.#unwatch
    this.#login = login
    this.#unwatch = login.whenEnded?.(() => this.#end('the login has ended'))
    unwatch?.()
  }

  #control(text: string): void {
    const { executor, consoleSessions } = this.#frontend
    const { cancel, ticket } = controlIn(text)
    if (this.#login === null) return
    if (cancel && !this.#isCanceling) {
      this.#isCanceling = true
      executor.backends.cancel({ processId: cancel.processId | 0, secret: cancel.secret | 0 }, () => {
        this.#isCanceling = false
      })
    }
    if (typeof ticket !== 'string' || this.#unwatch === undefined || this.#isRenewing) return
    this.#isRenewing = true
    consoleSessions.check(this.#request, ticket, 'look', (who) => {
      this.#isRenewing = false
      if ('code' in who || this.#stream.destroyed) return
      if (who.session.sid === this.#login?.session.sid) this.#watch(who)
      else this.#end(REPLACED)
    })
  }

  #ping(): void {
    this.#pinger = this.#frontend.clock.setTimer(PING_MS, () => {
      if (this.#missedPings++ >= MISSED_PINGS) return this.#webSocket.terminate()
      this.#webSocket.ping()
      this.#ping()
    })
  }

  #end(reason: string): void {
    this.#webSocket.close(POLICY_VIOLATION, reason)
    this.#stream.destroy()
  }
}

/** Anything but a JSON object asks for nothing. */
function controlIn(text: string): EditorControl {
  try {
    const { cancel, ticket } = JSON.parse(text)
    return Number.isInteger(cancel?.processId) && Number.isInteger(cancel.secret) ? { cancel } : { ticket }
  } catch {
    return {}
  }
}

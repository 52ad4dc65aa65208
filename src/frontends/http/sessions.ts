/**
 * One session per HTTP connection, so that a client reads its own writes on that connection, and requests held for a
 * disconnected client are dropped (R15).
 */
import type { Socket } from 'node:net'
import type { Executor, Session } from '../../api/execute.ts'

export class ConnectionSessions {
  readonly #executor: Executor
  readonly #sessions = new WeakMap<Socket, Session>()

  constructor(executor: Executor) {
    this.#executor = executor
  }

  /** Opened at the connection's first request, closed with the connection. */
  of(socket: Socket): Session {
    const known = this.#sessions.get(socket)
    if (known !== undefined) return known
    const session = this.#executor.openSession()
    this.#sessions.set(socket, session)
    socket.once('close', () => this.#executor.closeSession(session))
    return session
  }
}

/**
 * One session per HTTP connection, so that a client reads its own writes on that connection, and requests held for a
 * disconnected client are dropped (R15).
 */
import type { Socket } from 'node:net'
import type { Session } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import { META_GROUP } from '../../protocol/shards.ts'

export class ConnectionSessions {
  readonly #executor: Executor
  /** Indexed by group. */
  readonly #sessions = new WeakMap<Socket, Session[]>()

  constructor(executor: Executor) {
    this.#executor = executor
  }

  /** Opened at the connection's first request, closed with the connection. */
  of(socket: Socket, shard?: number): Session {
    const sessions = this.#sessions.get(socket) ?? this.#watch(socket)
    const group = shard ?? META_GROUP
    sessions[group] ??= this.#executor.openSession(shard)
    return sessions[group]
  }

  #watch(socket: Socket): Session[] {
    const sessions: Session[] = []
    this.#sessions.set(socket, sessions)
    socket.once('close', () => {
      for (const session of Object.values(sessions)) this.#executor.closeSession(session)
    })
    return sessions
  }
}

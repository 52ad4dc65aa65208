/** The Redis client of `restore --missing`: one connection to any node, with failover when it closes. */
import { type Argument, type Connection, ConnectionError } from '../../client/connection.ts'
import { type Reply, ReplyError } from '../../client/reply.ts'
import { errors } from '../../protocol/errors.ts'
import { connectTarget, type ServerCandidate, type TargetOptions } from '../../remote/target.ts'
import { type Answered, RetryableError, RetryPolicy } from '../retry-policy.ts'

/** After this time, a stalled node is abandoned for another one. */
const COMMAND_TIMEOUT_MS = 20_000

export class RedisLink {
  readonly #target: TargetOptions
  readonly #servers: readonly ServerCandidate[] | undefined
  readonly #retryPolicy = new RetryPolicy({ isResumable: true })
  #connection: Promise<Connection> | null = null
  #database = 0

  /** `servers` replace those that `target` names. They are one shard's ports, and only some of them serve it. */
  constructor(target: TargetOptions, servers?: readonly ServerCandidate[]) {
    this.#servers = servers
    this.#target = target
  }

  /** Call it only while no command is in flight. */
  async select(database: number): Promise<void> {
    this.#database = database
    await this.ask('SELECT', database)
  }

  ask(...words: readonly Argument[]): Promise<Answered<Reply>> {
    return this.#retryPolicy.retry(async () => {
      const connection = await this.#open()
      const reply = await connection.send(words).catch(rethrowRetryable)
      requireShard(connection, [reply])
      return checked(reply)
    })
  }

  /** Runs the commands atomically. Call it only while no other command is in flight. */
  transaction(commands: readonly (readonly Argument[])[]): Promise<Answered<Reply>> {
    return this.#retryPolicy.retry(async () => {
      const connection = await this.#open()
      const all = [['MULTI'], ...commands, ['EXEC']].map((words) => connection.send(words))
      const replies = await Promise.all(all).catch(rethrowRetryable)
      requireShard(connection, replies)
      return checked(replies.at(-1) as Reply)
    })
  }

  async close(): Promise<void> {
    const connection = await this.#connection?.catch(() => null)
    connection?.close()
  }

  /** Returns the current connection, or opens one to the first node that accepts it. */
  async #open(): Promise<Connection> {
    const current = this.#connection
    if (current !== null) {
      const connection = await current.catch(() => null)
      if (connection !== null && !connection.closed) return connection
      // Of all the commands that were pending on a lost connection, only the first reconnects.
      if (this.#connection !== current) return this.#open()
    }
    this.#connection = this.#servers === undefined ? this.#connect() : this.#findShard(this.#servers)
    return this.#connection.catch(rethrowRetryable)
  }

  async #findShard(servers: readonly ServerCandidate[]): Promise<Connection> {
    let failure: unknown
    for (const server of servers) {
      try {
        const connection = await this.#connect([server])
        requireShard(connection, [await connection.send(['DBSIZE'])])
        return connection
      } catch (error) {
        failure = error
      }
    }
    throw failure
  }

  async #connect(servers?: readonly ServerCandidate[]): Promise<Connection> {
    const connection = await connectTarget(this.#target, { commandTimeoutMs: COMMAND_TIMEOUT_MS }, servers)
    // Select database 0 too, because the URL may name another one.
    await connection.command('SELECT', this.#database)
    return connection
  }
}

/** Closes a connection whose node does not serve the shard, so that the retry looks for another. */
function requireShard(connection: Connection, replies: readonly Reply[]): void {
  for (const reply of replies) {
    if (reply.kind !== 'error' || !/^MOVED |^CLUSTERDOWN .*not serve/.test(reply.text)) continue
    connection.close()
    throw new RetryableError(reply.text, false)
  }
}

/** Rethrows transient failures as RetryableError. */
function rethrowRetryable(error: unknown): never {
  if (error instanceof ConnectionError) throw new RetryableError(error.message, error.sent)
  if (error instanceof ReplyError) checked({ kind: 'error', text: error.message })
  throw error
}

/** Returns the reply, or throws if it is a retryable error. */
function checked(reply: Reply): Reply {
  if (reply.kind !== 'error') return reply
  // M18: it never reports an unknown outcome.
  if (reply.text.startsWith('CLUSTERDOWN')) throw new RetryableError(reply.text, false)
  const row = Object.values(errors).find(({ resp }) => reply.text.startsWith(resp))
  if (row?.retryable === true || row?.effect === 'unknown')
    throw new RetryableError(reply.text, row.effect !== 'none')
  return reply
}

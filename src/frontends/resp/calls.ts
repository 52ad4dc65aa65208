/**
 * Command submission for one RESP connection: reserves each command's reply slot, sends it to the executor, records its
 * statistics, and passes it to CLIENT TRACKING.
 */
import type { ExecuteDone, ExecuteOptions } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { Command } from '../../protocol/commands.ts'
import type { DeferredReply, RedisClient, ReplyMode } from '../connection/client.ts'
import type { FrontendContext } from '../context.ts'
import type { Gate } from '../gate/gate.ts'
import type { Tracking } from '../push/tracking/tracking.ts'
import type { CommandStats } from '../stats/command-stats.ts'
import type { SlowClient } from '../stats/slow-commands.ts'
import type { PendingReply, ReplyQueue } from './reply-queue.ts'

const NO_ARGS: readonly Buffer[] = []

export class RespCalls implements SlowClient {
  readonly #client: RedisClient
  readonly #executor: Executor
  readonly #gate: Gate
  readonly #tracking: Tracking
  readonly #replies: ReplyQueue
  /** Shared by the commands of one event-loop iteration. */
  #options: ExecuteOptions
  /** The statistics of the current command, or null if it is unknown. */
  #stats: CommandStats | null = null
  #args: readonly Buffer[] = NO_ARGS
  /** Execution time of the cluster requests that the current local command has made. */
  #askedMs = 0
  replyMode: ReplyMode = 'on'
  /** CLIENT TRACKING is on. */
  isTracking = false
  /** Receives the reply of the running local command instead of the client. */
  #captor: ((reply: Buffer) => void) | null = null

  constructor(client: RedisClient, frontend: FrontendContext, replies: ReplyQueue) {
    this.#client = client
    this.#executor = frontend.executor
    this.#gate = frontend.gate
    this.#tracking = frontend.pushes.tracking
    this.#replies = replies
    this.#options = frontend.gate.executeOptions(client.session, client.principal, client.lastActiveMs)
  }

  /** The client, as the slow log shows it. */
  get peer(): string {
    return this.#client.peer
  }

  get user(): string {
    return this.#client.principal.name
  }

  get name(): string {
    return this.#client.name
  }

  get shard(): number | undefined {
    return this.#client.session.shard
  }

  takeWorkMs(): number {
    const ms = this.#askedMs + this.#executor.takeExecutedMs(this.#client.session.shard)
    this.#askedMs = 0
    return ms
  }

  /** Call this when the client's activity time, consistency level or identity has changed. */
  renewOptions(): void {
    const { session, principal, lastActiveMs, consistency } = this.#client
    this.#options = this.#gate.executeOptions(session, principal, lastActiveMs, consistency)
  }

  /** Starts a command with these statistics, which are null for an unknown command. */
  begin(stats: CommandStats | null, args: readonly Buffer[]): void {
    this.#stats = stats
    this.#args = args
  }

  /** Drops the reference to the parser's arguments. */
  release(args: readonly Buffer[]): void {
    this.#args = args
  }

  /** Implements RedisClient.capture(). */
  capture(run: () => Buffer | null, then: (reply: Buffer) => void): void {
    this.#captor = then
    const reply = run()
    this.#captor = null
    if (reply !== null) then(reply)
  }

  /** Implements RedisClient.execute(). */
  execute(command: Command): void {
    if (this.#captor !== null) return this.ask(command, this.#captor)
    const pending = this.#replies.open(this.#client.protocol, this.#isSilent())
    this.#measure(pending)
    this.#gate.submit(command, this.#options, pending, this.#trackReads(command, pending.done))
  }

  /** Implements RedisClient.ask(). */
  ask(command: Command, then: (reply: Buffer) => void): void {
    const done: ExecuteDone = (result) => {
      this.#askedMs += this.#executor.takeExecutedMs(this.#client.session.shard)
      then(result.reply)
    }
    this.#gate.ask(command, this.#options, this.#trackReads(command, done))
  }

  /** Implements RedisClient.deferReply(). */
  deferReply(): DeferredReply {
    if (this.#captor !== null) return { answer: this.#captor, drop: () => {} }
    const pending = this.#replies.open(this.#client.protocol, this.#isSilent())
    this.#measure(pending)
    return pending
  }

  /** Sends and counts the reply of a local command. */
  answer(reply: Buffer): void {
    this.#stats?.answered(reply, this.#client.lastActiveMs, this, this.#args)
    this.sendReply(reply)
  }

  /** Sends and counts the error of a command that was not executed. */
  refuse(reply: Buffer): void {
    if (this.#stats !== null) this.#stats.rejected++
    this.sendReply(reply)
  }

  /** Sends a reply without counting it. */
  sendReply(reply: Buffer): void {
    this.#replies.reply(reply, this.#client.protocol, this.#isSilent())
  }

  #isSilent(): boolean {
    return this.replyMode !== 'on'
  }

  #trackReads(command: Command, done: ExecuteDone): ExecuteDone {
    return this.isTracking ? this.#tracking.trackReads(this.#client, command, done) : done
  }

  #measure(pending: PendingReply): void {
    pending.stats = this.#stats
    pending.sinceMs = this.#client.lastActiveMs
    pending.client = this
    pending.args = this.#args
  }
}

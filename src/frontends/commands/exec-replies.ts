/**
 * The reply of one EXEC: merges the executor's replies with those of local commands, which run here in order after the
 * transaction has taken effect. The exception is a subscription change, which takes effect during delivery, between the
 * messages of the commands around it.
 */
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { arrayReply } from '../../protocol/reply.ts'
import type { FrontendContext } from '../context.ts'
import type { RedisClient } from '../local-command.ts'
import { type QueuedCommand, remoteSpec } from '../resp/transaction.ts'
import { subscriptionCommands } from './subscribe.ts'

const subscribing = new Set(subscriptionCommands.map(({ spec }) => spec))

export function isSubscribing({ entry }: QueuedCommand): boolean {
  return subscribing.has(entry.spec)
}

export class ExecReplies {
  readonly #client: RedisClient
  readonly #frontend: FrontendContext
  readonly #queued: readonly QueuedCommand[]
  readonly #done: (reply: Buffer) => void
  /** Indexed by queue position. Replies to subscription commands may be filled in early. */
  readonly #replies: (Buffer | undefined)[] = []
  #next = 0
  /** True while resume() runs, and before its first call. */
  #isRunning = true
  /** How many commands subscribeBefore() has scanned, and how many of them were the executor's. */
  #scanned = 0
  #scannedRemote = 0

  constructor(
    client: RedisClient,
    frontend: FrontendContext,
    queued: readonly QueuedCommand[],
    done: (reply: Buffer) => void,
  ) {
    this.#client = client
    this.#frontend = frontend
    this.#queued = queued
    this.#done = done
  }

  /** Applies the subscriptions queued before the executor's command `index`, whose messages come next. */
  subscribeBefore(index: number): void {
    if (this.#client.session.closed) return
    for (; this.#scanned < this.#queued.length; this.#scanned++) {
      const command = this.#queued[this.#scanned] as QueuedCommand
      if (remoteSpec(command.entry) === null) {
        if (isSubscribing(command)) this.#runLocal(this.#scanned)
      } else if (this.#scannedRemote++ === index) {
        this.#scannedRemote--
        return
      }
    }
  }

  /** Takes the executor's replies to `commands`. Call it at once, so that PUBLISH gets its receiver count. */
  take(remote: readonly Buffer[], commands: readonly Command[]): void {
    let index = 0
    for (const [i, { entry }] of this.#queued.entries()) {
      if (remoteSpec(entry) === null) continue
      const reply = must(remote[index], 'reply of a queued command')
      const { database } = must(commands[index++], 'queued command')
      this.#replies[i] = entry.local?.remote?.finish(reply, this.#frontend, database) ?? reply
    }
  }

  /** Runs the remaining commands until one has to wait for its reply. */
  resume(): void {
    // A disconnected client must not acquire anything: a subscription would leak.
    if (this.#client.session.closed) return
    this.#isRunning = true
    for (; this.#next < this.#queued.length; this.#next++) {
      if (this.#replies[this.#next] === undefined) this.#runLocal(this.#next)
      if (this.#replies[this.#next] === undefined) break
    }
    this.#isRunning = false
    if (this.#next === this.#queued.length) this.#done(arrayReply(this.#replies as Buffer[]))
  }

  #runLocal(at: number): void {
    const { entry, args } = this.#queued[at] as QueuedCommand
    const run = must(entry.local?.runAtRead ?? entry.local?.run, 'local command')
    this.#client.capture(
      () => run(this.#client, args, this.#frontend),
      (reply) => {
        this.#replies[at] = reply
        if (!this.#isRunning && at === this.#next) this.resume()
      },
    )
  }
}

/**
 * The reply of one EXEC: merges the executor's replies with those of local commands, which run here in order after the
 * transaction has taken effect. The exception is a subscription change, which takes effect during delivery, between the
 * messages of the commands around it.
 */
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { arrayReply } from '../../protocol/reply.ts'
import type { Client } from '../client.ts'
import type { Door } from '../door.ts'
import { type QueuedCommand, remoteSpec } from '../resp/transaction.ts'
import { subscriptionCommands } from './subscribe.ts'

const subscribing = new Set(subscriptionCommands.map(({ spec }) => spec))

export function isSubscribing({ entry }: QueuedCommand): boolean {
  return subscribing.has(entry.spec)
}

export class ExecReplies {
  readonly #client: Client
  readonly #door: Door
  readonly #queued: readonly QueuedCommand[]
  readonly #done: (reply: Buffer) => void
  /** Indexed by queue position. Replies to subscription commands may be filled in early. */
  readonly #replies: (Buffer | undefined)[] = []
  #next = 0
  /** True while resume() runs, and before its first call. */
  #isRunning = true
  /** How many commands subscribeBefore() has scanned, and how many of them were the executor's. */
  #looked = 0
  #lookedRemote = 0

  constructor(client: Client, door: Door, queued: readonly QueuedCommand[], done: (reply: Buffer) => void) {
    this.#client = client
    this.#door = door
    this.#queued = queued
    this.#done = done
  }

  /** Applies the subscriptions queued before the executor's command `index`, whose messages come next. */
  subscribeBefore(place: number): void {
    if (this.#client.session.closed) return
    for (; this.#looked < this.#queued.length; this.#looked++) {
      const command = this.#queued[this.#looked] as QueuedCommand
      if (remoteSpec(command.entry) === null) {
        if (isSubscribing(command)) this.#runLocal(this.#looked)
      } else if (this.#lookedRemote++ === place) {
        this.#lookedRemote--
        return
      }
    }
  }

  /** Takes the executor's replies to `commands`. Call it at once, so that PUBLISH gets its receiver count. */
  take(remote: readonly Buffer[], commands: readonly Command[]): void {
    let place = 0
    for (const [i, { entry }] of this.#queued.entries()) {
      if (remoteSpec(entry) === null) continue
      const reply = must(remote[place], 'reply of a queued command')
      const { database } = must(commands[place++], 'queued command')
      this.#replies[i] = entry.local?.remote?.finish(reply, this.#door, database) ?? reply
    }
  }

  /** Runs the remaining commands until one has to wait for its reply. */
  goOn(): void {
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
      () => run(this.#client, args, this.#door),
      (reply) => {
        this.#replies[at] = reply
        if (!this.#isRunning && at === this.#next) this.goOn()
      },
    )
  }
}

/**
 * LongPolls: this node's consumers that wait for messages. Waiting is local and writes nothing. The members of a group
 * form one queue, in which only the first is woken; when it leaves, the next one looks for what is left.
 */

import { AccountPool } from '../api/account-pool.ts'
import type { EffectsListener, Principal } from '../api/execute.ts'
import type { Effects } from '../engine/effects/effects.ts'
import type { Clock } from '../lib/clock.ts'
import { limits } from '../protocol/limits.ts'

type Wake = () => void
type QueueName = string | symbol

/** How many consumers are woken in one event-loop iteration. */
const WOKEN_AT_ONCE = 16

export class LongPolls implements EffectsListener {
  readonly #clock: Clock
  /** By topic id, then by the name of the queue. */
  readonly #topics = new Map<number, Map<QueueName, Set<Wake>>>()
  readonly #due = new Set<Set<Wake>>()
  readonly #pool = new AccountPool({ node: limits.topicPolls })
  #isScheduled = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * `wake` is called asynchronously when there may be messages. Call the result once, to leave the queue. It is null if
   * the account has too many consumers waiting.
   */
  join(principal: Principal, topic: number, name: QueueName, wake: Wake): (() => void) | null {
    const claim = this.#pool.claim(principal, 1)
    if (claim === null) return null
    const queues = this.#topics.get(topic) ?? new Map<QueueName, Set<Wake>>()
    const queue = queues.get(name) ?? new Set()
    this.#topics.set(topic, queues.set(name, queue.add(wake)))
    return () => {
      const [first] = queue
      queue.delete(wake)
      claim.release()
      if (queue.size === 0) queues.delete(name)
      else if (first === wake) this.#touch(queue)
      if (queues.size === 0) this.#topics.delete(topic)
    }
  }

  effects({ topics, schemaChanged }: Effects): void {
    if (this.#pool.used === 0) return
    // A topic may have been dropped.
    if (schemaChanged) return this.reset()
    for (const topic of topics)
      for (const queue of this.#topics.get(topic)?.values() ?? []) this.#touch(queue)
  }

  reset(): void {
    for (const queues of this.#topics.values()) for (const queue of queues.values()) this.#touch(queue)
  }

  #touch(queue: Set<Wake>): void {
    this.#due.add(queue)
    this.#schedule()
  }

  /** Effects arrive while entries are being applied, so acting on them is deferred. */
  #schedule(): void {
    if (this.#isScheduled || this.#due.size === 0) return
    this.#isScheduled = true
    this.#clock.defer(() => this.#wakeDue())
  }

  #wakeDue(): void {
    this.#isScheduled = false
    const wakes: Wake[] = []
    for (const queue of this.#due) {
      if (wakes.length === WOKEN_AT_ONCE) break
      this.#due.delete(queue)
      const [first] = queue
      if (first !== undefined) wakes.push(first)
    }
    this.#schedule()
    for (const wake of wakes) wake()
  }
}

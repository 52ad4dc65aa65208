/**
 * Outbox of Raft messages. Requests are sent with the next Ready. Responses to votes and appends promise durability, so
 * they wait until everything that was pending when they were created is durable.
 */
import type { PeerId } from '../protocol/members.ts'
import type { AppendResponse, Message } from './messages.ts'

/** A placeholder for the number of the Ready that a message waits for, until that Ready is taken. */
const UNTAGGED = Number.POSITIVE_INFINITY

interface Waiting {
  message: Message
  number: number
}

export class Outbox {
  #ready: Message[] = []
  #waiting: Waiting[] = []

  /** Queues a message that may be sent immediately. */
  send(message: Message): void {
    this.#ready.push(message)
  }

  /**
   * Queues a message until the state that it reports is durable. One acknowledgement per sync is enough, because a
   * later one to the same leader in the same term supersedes the earlier one.
   */
  sendWhenDurable(message: Message): void {
    const last = this.#waiting.at(-1)
    if (last !== undefined && isAcknowledgement(message) && isAcknowledgement(last.message)) {
      const earlier = last.message
      const same = message.to === earlier.to && message.term === earlier.term
      if (same && message.index === earlier.index) return
      if (same && message.index > earlier.index && last.number === UNTAGGED) {
        last.message = message
        return
      }
    }
    this.#waiting.push({ message, number: UNTAGGED })
  }

  get isEmpty(): boolean {
    return this.#ready.length === 0
  }

  /** A message was created since the last Ready was taken, and waits for the next one. */
  get hasUntagged(): boolean {
    return this.#waiting.at(-1)?.number === UNTAGGED
  }

  /** Makes the messages created since the last Ready wait for `number`. */
  tag(number: number): void {
    for (let i = this.#waiting.length - 1; i >= 0; i--) {
      const waiting = this.#waiting[i] as Waiting
      if (waiting.number !== UNTAGGED) break
      waiting.number = number
    }
  }

  /** Releases the messages that waited for numbers up to `number`, and returns those that `self` sent to itself. */
  release(number: number, self: PeerId): readonly Message[] {
    const own: Message[] = []
    let done = 0
    for (const waiting of this.#waiting) {
      if (waiting.number > number) break
      if (waiting.message.to === self) own.push(waiting.message)
      else this.#ready.push(waiting.message)
      done++
    }
    if (done > 0) this.#waiting.splice(0, done)
    return own
  }

  /** Discards append responses, because a snapshot has replaced the log that they refer to. */
  dropAppendResponses(): void {
    this.#waiting = this.#waiting.filter((waiting) => waiting.message.kind !== 'appendResponse')
  }

  /** Removes and returns the outgoing messages. */
  take(): readonly Message[] {
    const taken = this.#ready
    this.#ready = []
    return taken
  }
}

function isAcknowledgement(message: Message): message is AppendResponse {
  return message.kind === 'appendResponse' && !message.reject
}

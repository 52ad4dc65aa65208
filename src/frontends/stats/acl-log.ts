/** The ACL LOG: this node's denied requests, newest first. Repeats within a minute share one counted entry. */
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'

/** As Redis. */
const SAME_MS = 60_000
const DEFAULT_LENGTH = 128
const NAME_LENGTH = 128

/** The highest acllog-max-len. Every denial searches the log, and unauthenticated clients can fill it. */
export const ACL_LOG_LENGTH_MAX = 10_000

export interface AclLogEvent {
  /** auth: a wrong password. */
  readonly reason: 'command' | 'key' | 'channel' | 'auth'
  readonly context: 'toplevel' | 'multi'
  /** The name of the command, key or channel. */
  readonly object: ByteString
  readonly user: string
  /** 'address:port' of the client. */
  readonly peer: string
}

export interface AclLogEntry extends AclLogEvent {
  readonly id: number
  count: number
  /** Wall clock. */
  readonly createdMs: number
  updatedMs: number
}

export class AclLog {
  /** As in Redis, a lower limit takes effect with the next denial. */
  lengthMax = DEFAULT_LENGTH
  /** All denials since the start, for INFO. As in Redis, no command resets them. */
  readonly denials: Record<AclLogEvent['reason'], number> = { auth: 0, command: 0, key: 0, channel: 0 }
  readonly #clock: Clock
  readonly #entries: AclLogEntry[] = []
  #nextId = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get entries(): readonly AclLogEntry[] {
    return this.#entries
  }

  add(facts: AclLogEvent): void {
    this.denials[facts.reason]++
    const nowMs = this.#clock.wallMs()
    const object = facts.object.slice(0, NAME_LENGTH)
    const user = facts.user.slice(0, NAME_LENGTH)
    const at = this.#entries.findIndex(
      (entry) =>
        nowMs - entry.updatedMs < SAME_MS &&
        entry.reason === facts.reason &&
        entry.context === facts.context &&
        entry.object === object &&
        entry.user === user,
    )
    const [same] = at < 0 ? [] : this.#entries.splice(at, 1)
    const entry = same ?? {
      ...facts,
      object,
      user,
      id: this.#nextId++,
      count: 0,
      createdMs: nowMs,
      updatedMs: 0,
    }
    entry.count++
    entry.updatedMs = nowMs
    this.#entries.unshift(entry)
    if (this.#entries.length > this.lengthMax) this.#entries.length = this.lengthMax
  }

  clear(): void {
    this.#entries.length = 0
  }
}

/** Leader election: the first entry of a lock queue (lock-queue.ts) leads, and the value of its key identifies it. */
import type { Entry } from '../keys/entry.ts'
import type { CallOptions } from '../link/settings.ts'
import type { Lock, LockOptions } from './lock.ts'
import type { LockQueue } from './lock-queue.ts'

/** The leader of an election. */
export interface Leader<T> {
  /** The value that the leader passed to campaign(). */
  readonly value: T
  /** The fencing token of the leader's lock. */
  readonly token: number
}

/** A leader election. One of the candidates for a name is the leader until it resigns or its lease expires. */
export class Election<T> {
  readonly #line: LockQueue<T>
  readonly #take: (value: T, options: LockOptions) => Promise<Lock>

  /** @internal */
  constructor(line: LockQueue<T>, take: (value: T, options: LockOptions) => Promise<Lock>) {
    this.#line = line
    this.#take = take
  }

  /** Resolves when this candidate becomes the leader. Release the lock to resign. */
  campaign(value: T, options: LockOptions = {}): Promise<Lock> {
    return this.#take(value, options)
  }

  /** Returns the current leader, if there is one. */
  async leader(options: CallOptions = {}): Promise<Leader<T> | undefined> {
    return leaderOf((await this.#line.read(options)).entries[0])
  }

  /** Yields the current leader, and then every change of leader. */
  async *observe(options: Pick<CallOptions, 'signal'> = {}): AsyncGenerator<Leader<T> | undefined> {
    let lastToken: number | undefined | null = null
    for await (const waiters of this.#line.follow(options.signal)) {
      const leader = leaderOf<T>(waiters.values().next().value)
      if (leader?.token !== lastToken) yield leader
      lastToken = leader?.token
    }
  }
}

function leaderOf<T>(first: Entry<T> | undefined): Leader<T> | undefined {
  return first && { value: first.value, token: first.createRevision }
}

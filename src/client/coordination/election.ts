/** An election is a line (line.ts) whose first one leads, and says who he is in the value of his key. */
import type { Entry } from '../keys/entry.ts'
import type { CallOptions } from '../link/settings.ts'
import type { Line } from './line.ts'
import type { Lock, LockOptions } from './lock.ts'

/** Who leads. */
export interface Leader<T> {
  /** What he campaigned with. */
  readonly value: T
  /** That of his lock. */
  readonly token: number
}

/** Of the programs that campaign under one name one leads, until he resigns or dies. */
export class Election<T> {
  readonly #line: Line<T>
  readonly #take: (value: T, options: LockOptions) => Promise<Lock>

  /** @internal */
  constructor(line: Line<T>, take: (value: T, options: LockOptions) => Promise<Lock>) {
    this.#line = line
    this.#take = take
  }

  /** Resolves when this candidate leads; releasing the lock resigns. */
  campaign(value: T, options: LockOptions = {}): Promise<Lock> {
    return this.#take(value, options)
  }

  /** Who leads now, if anybody does. */
  async leader(options: CallOptions = {}): Promise<Leader<T> | undefined> {
    return leaderOf((await this.#line.read(options)).entries[0])
  }

  /** The same, now and whenever it changes. */
  async *observe(options: Pick<CallOptions, 'signal'> = {}): AsyncGenerator<Leader<T> | undefined> {
    let told: number | undefined | null = null
    for await (const places of this.#line.follow(options.signal)) {
      const leader = leaderOf<T>(places.values().next().value)
      if (leader?.token !== told) yield leader
      told = leader?.token
    }
  }
}

function leaderOf<T>(first: Entry<T> | undefined): Leader<T> | undefined {
  return first && { value: first.value, token: first.createRevision }
}

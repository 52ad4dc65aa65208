/**
 * Transaction oracle: knows what each transaction tried and what its client was told. Every change appends a unique
 * token to a list, so the final lists show which transactions took effect, and in which order.
 */

import { check } from '../violation.ts'

/** `refused` also covers a transaction that was rolled back, or whose commit has not been sent. */
export type AttemptOutcome = 'refused' | 'unknown' | 'committed'

export interface Append {
  readonly token: string
  readonly list: number
}

export interface TransactionAttempt {
  outcome: AttemptOutcome
  /** Without those that a savepoint has undone, like `notifications` and `tables`. */
  appends: readonly Append[]
  notifications: readonly string[]
  /** The tables that it has created. */
  tables: readonly string[]
}

export class TransactionOracle {
  readonly counts: Record<string, number> = {}
  /** The tables exist. */
  isReady = false
  /** The committed transactions, in the order in which their clients were answered. */
  readonly acknowledged: TransactionAttempt[] = []
  readonly #attempts: TransactionAttempt[] = []
  /** For each list, the longest committed version that a client has read. */
  readonly #longest = new Map<number, string>()
  /** Maps each notification that a listener got to the one that followed it. */
  readonly #successors = new Map<string, string>()
  readonly #delivered = new Set<string>()
  #lastNumber = 0

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1
  }

  nextNumber(): number {
    return ++this.#lastNumber
  }

  /** No token is part of another. */
  newToken(): string {
    return `<${this.nextNumber()}>`
  }

  begin(): TransactionAttempt {
    const attempt: TransactionAttempt = { outcome: 'refused', appends: [], notifications: [], tables: [] }
    this.#attempts.push(attempt)
    return attempt
  }

  settle(attempt: TransactionAttempt, outcome: AttemptOutcome): void {
    attempt.outcome = outcome
    this.count(`transactions ${outcome}`)
    if (outcome === 'committed') this.acknowledged.push(attempt)
  }

  /**
   * Checks a list that `reader` has read. It must end with the reader's own tokens, have those of the first `known`
   * acknowledged transactions, and otherwise be a version in the one history of the list.
   */
  checkRead(list: number, text: string, known: number, reader: TransactionAttempt | null = null): void {
    const own = tokensOf(reader === null ? [] : [reader], list).join('')
    check(text.endsWith(own), () => `List ${list} lacks the reader's own ${own}: ${tail(text)}`)
    const committed = text.slice(0, text.length - own.length)
    const longest = this.#longest.get(list) ?? ''
    check(
      longest.startsWith(committed) || committed.startsWith(longest),
      () => `Lost update or dirty read: list ${list} was both ${tail(longest)} and ${tail(committed)}`,
    )
    if (committed.length > longest.length) this.#longest.set(list, committed)
    for (const token of tokensOf(this.acknowledged.slice(0, known), list))
      check(committed.includes(token), () => `Lost update or stale read: list ${list} lacks ${token}`)
  }

  /** `lists` are all those from `first` on, as one statement has read them. Each transaction is in all or none. */
  checkAtomic(lists: ReadonlyMap<number, string>, first: number): void {
    for (const attempt of this.#attempts) {
      const appends = attempt.appends.filter(({ list }) => list >= first)
      const seen = appends.filter(({ list, token }) => lists.get(list)?.includes(token))
      check(
        seen.length === 0 || seen.length === appends.length,
        () => `Part of a load: ${seen.length} of ${appends.length} lists have ${seen[0]?.token}`,
      )
    }
  }

  /** P19: all listeners get notifications in the same order, without gaps. */
  checkNotification(payload: string, previous: string | undefined): void {
    this.count('notifications')
    this.#delivered.add(payload)
    if (previous === undefined) return
    const expected = this.#successors.get(previous) ?? payload
    check(
      payload === expected,
      () => `Notification ${previous} was followed by ${expected} and by ${payload}`,
    )
    this.#successors.set(previous, payload)
  }

  /** Each transaction took effect once and completely or not at all, as its client was told. */
  checkOutcomes(lists: ReadonlyMap<number, string>, tables: readonly string[]): void {
    const unexplained = new Set([...tables, ...this.#delivered])
    for (const [list, text] of lists) {
      this.checkRead(list, text, this.acknowledged.length)
      for (const token of text.match(/<\d+>/g) ?? []) {
        check(!unexplained.has(`${list}${token}`), () => `List ${list} has ${token} twice`)
        unexplained.add(`${list}${token}`)
      }
    }
    for (const attempt of this.#attempts.filter(({ outcome }) => outcome !== 'refused')) {
      const changes = [...attempt.appends.map(({ list, token }) => `${list}${token}`), ...attempt.tables]
      const missing = changes.filter((change) => !unexplained.delete(change))
      const delivered = attempt.notifications.filter((payload) => unexplained.delete(payload))
      const isAbsent = attempt.outcome === 'unknown' && missing.length === changes.length
      check(
        missing.length === 0 || (isAbsent && delivered.length === 0),
        () => `Lost update: a transaction (${attempt.outcome}) lacks ${missing} of ${changes}`,
      )
      if (attempt.outcome === 'unknown' && !isAbsent) this.count('transactions unknown but applied')
    }
    check(unexplained.size === 0, () => `Refused or undone changes took effect: ${[...unexplained]}`)
  }
}

function tokensOf(attempts: readonly TransactionAttempt[], list: number): string[] {
  return attempts.flatMap(({ appends }) => appends.filter((one) => one.list === list).map((one) => one.token))
}

function tail(text: string): string {
  return `'${text.slice(-60)}' (${text.length} characters)`
}

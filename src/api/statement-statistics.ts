/** StatementStatistics (P27): one node's counters for pg_stat_statements, by account, database and normalized text. */

import { limits } from '../protocol/limits.ts'

export interface StatementIdentity {
  /** Unlike the user's name, it is never reused by a later account. */
  readonly owner: string
  readonly user: string
  readonly database: string
  /** A hash of the normalized text, in decimal digits. */
  readonly queryId: string
  readonly query: string
}

export interface StatementCounters {
  calls: number
  /** The calls that a timeout, a cancellation or a conflict has ended. */
  interrupted: number
  rows: number
  totalMs: number
  minMs: number
  maxMs: number
  /** The sum of the squared deviations from the mean time. */
  deviations: number
  lockWaitMs: number
}

export interface StatementEntry {
  readonly identity: StatementIdentity
  readonly counters: StatementCounters
}

/** An entry matches if it has all the properties that are given. */
export type StatementFilter = Partial<Pick<StatementIdentity, 'user' | 'database' | 'queryId'>>

interface KeptEntry extends StatementEntry {
  /** Its total time, decayed so that statements which no longer run eventually make room. */
  usage: number
  readonly key: string
  readonly bytes: number
}

const ENTRY_BYTES = 512
/** The part of the limit, and of each entry's usage, that is left after an eviction. */
const [KEPT_PART, DECAY] = [0.75, 0.98]
/** The part that the most expensive statements keep, even if thousands of accounts compete for the rest. */
const RESERVED_PART = 0.25

export class StatementStatistics {
  /** The node's default of log_min_duration_statement. */
  logFromMs = -1
  /** Called for each execution that reaches its session's log_min_duration_statement. */
  onSlow: (execution: StatementEntry, processId: number) => void = () => {}
  readonly #entries = new Map<string, KeptEntry>()
  /** The entry that was last used for each query id. Building a whole key takes 3% of a read by primary key. */
  readonly #latest = new Map<string, KeptEntry>()
  #bytes = 0

  /** The counters may be kept and changed. */
  add({ identity, counters }: StatementEntry): void {
    const known = this.#find(identity)
    if (known !== undefined) {
      known.usage += counters.totalMs
      return addCounters(known.counters, counters)
    }
    const [key, bytes] = [keyOf(identity), bytesOf(identity)]
    if (this.#bytes + bytes > limits.sqlStatementStatisticsBytes) this.#evict()
    this.#entries.set(key, { identity, counters, usage: counters.totalMs, key, bytes })
    this.#bytes += bytes
  }

  /** Copies the entries of one owner, or of all for null. */
  list(owner: string | null): StatementEntry[] {
    return [...this.#entries.values()]
      .filter(({ identity }) => owner === null || identity.owner === owner)
      .map(({ identity, counters }) => ({ identity, counters: { ...counters } }))
  }

  reset(filter: StatementFilter): void {
    const names = Object.keys(filter) as (keyof StatementFilter)[]
    for (const entry of this.#entries.values())
      if (names.every((name) => filter[name] === entry.identity[name])) this.#remove(entry)
  }

  #find(identity: StatementIdentity): KeptEntry | undefined {
    const latest = this.#latest.get(identity.queryId)
    if (latest?.identity.owner === identity.owner && latest.identity.database === identity.database)
      return latest
    const found = this.#entries.get(keyOf(identity))
    if (found !== undefined) this.#latest.set(identity.queryId, found)
    return found
  }

  /** Removes the cheapest statements of the accounts that hold the most, so that no account displaces the others. */
  #evict(): void {
    const maxBytes = limits.sqlStatementStatisticsBytes
    const held = new Map<string, number>()
    const ranked: { readonly entry: KeptEntry; readonly bytesAhead: number }[] = []
    let totalBytes = 0
    for (const entry of [...this.#entries.values()].sort((a, b) => b.usage - a.usage)) {
      const { identity, bytes } = entry
      const bytesAhead = held.get(identity.owner) ?? 0
      held.set(identity.owner, bytesAhead + bytes)
      entry.usage *= DECAY
      totalBytes += bytes
      if (totalBytes > RESERVED_PART * maxBytes) ranked.push({ entry, bytesAhead })
    }
    for (const { entry } of ranked.sort((a, b) => a.bytesAhead - b.bytesAhead).reverse())
      if (this.#bytes > KEPT_PART * maxBytes) this.#remove(entry)
  }

  #remove({ identity, key, bytes }: KeptEntry): void {
    this.#latest.delete(identity.queryId)
    this.#entries.delete(key)
    this.#bytes -= bytes
  }
}

/** Adds up the entries that several nodes have for the same statement. It changes those that it returns. */
export function mergeStatements(entries: readonly StatementEntry[]): StatementEntry[] {
  const merged = new Map<string, StatementEntry>()
  for (const entry of entries) {
    const key = keyOf(entry.identity)
    const known = merged.get(key)
    if (known === undefined) merged.set(key, entry)
    else addCounters(known.counters, entry.counters)
  }
  return [...merged.values()]
}

export function bytesOfStatements(entries: readonly StatementEntry[]): number {
  return entries.reduce((sum, { identity }) => sum + bytesOf(identity), 0)
}

function addCounters(sum: StatementCounters, added: StatementCounters): void {
  const calls = sum.calls + added.calls
  // Chan's formula combines two variances without subtracting large sums.
  const distance = added.totalMs / added.calls - sum.totalMs / sum.calls
  sum.deviations += added.deviations + (distance * distance * sum.calls * added.calls) / calls
  sum.calls = calls
  sum.interrupted += added.interrupted
  sum.rows += added.rows
  sum.totalMs += added.totalMs
  sum.minMs = Math.min(sum.minMs, added.minMs)
  sum.maxMs = Math.max(sum.maxMs, added.maxMs)
  sum.lockWaitMs += added.lockWaitMs
}

function keyOf({ queryId, database, owner }: StatementIdentity): string {
  return `${queryId}\0${database}\0${owner}`
}

function bytesOf({ query }: StatementIdentity): number {
  return ENTRY_BYTES + Buffer.byteLength(query)
}

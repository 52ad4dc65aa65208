/** ActivityTracker: the last statement of a connection and its times, for pg_stat_activity. */

import type { BackendActivity, SenderProgress } from '../../api/backends.ts'
import type { SqlConnection } from '../../api/sql-connection.ts'
import type { Clock } from '../../lib/clock.ts'
import { redactSql } from '../../sql/parser/redact.ts'
import type { CopyProtocol } from './copy-protocol.ts'

/** PostgreSQL's default of track_activity_query_size. */
const QUERY_LENGTH = 1_024
/** Statements on users and storages, whose literals must not be shown. */
const SECRETS = /password|credential|secret|access_key/i
const NO_STREAM: SenderProgress = {
  state: 'startup',
  sent: 0,
  written: 0,
  flushed: 0,
  applied: 0,
  replyMs: null,
}

export class ActivityTracker {
  readonly #database: string
  readonly #peer: string
  readonly #isReplication: boolean
  /** Converts monotonic times, which the connection has at hand, to wall times. */
  readonly #wallOffsetMs: number
  readonly #connectedMs: number
  #transactionMs = 0
  /** The number of transactions before the one that began at that time. */
  #endedTransactions = 0
  #queryMs: number | null = null
  #stateMs: number
  #query = ''
  #isActive = false

  constructor(clock: Clock, database: string, peer: string, isReplication = false) {
    this.#isReplication = isReplication
    this.#database = database
    this.#peer = peer
    this.#connectedMs = clock.monotonicMs()
    this.#stateMs = this.#connectedMs
    this.#wallOffsetMs = clock.wallMs() - this.#connectedMs
  }

  begin(text: string, nowMs: number, sql: SqlConnection | null): void {
    if (sql !== null) this.#followTransaction(sql)
    // A slice alone would keep the whole text in memory.
    this.#query = text.length <= QUERY_LENGTH ? text : Buffer.from(text.slice(0, QUERY_LENGTH)).toString()
    this.#isActive = true
    this.#queryMs = nowMs
    this.#stateMs = nowMs
    if (sql?.status === 'idle') this.#transactionMs = nowMs
  }

  end(nowMs: number): void {
    this.#isActive = false
    this.#stateMs = nowMs
  }

  /** As in PostgreSQL, a transaction that follows another within a message has begun with that message. */
  #followTransaction({ endedTransactions }: SqlConnection): void {
    if (endedTransactions !== this.#endedTransactions) this.#transactionMs = this.#queryMs ?? 0
    this.#endedTransactions = endedTransactions
  }

  describe(sql: SqlConnection, copy: CopyProtocol | undefined): BackendActivity {
    const { status, applicationName, writeProgress, indexProgress } = sql
    this.#followTransaction(sql)
    const wall = (monotonicMs: number): number => monotonicMs + this.#wallOffsetMs
    const state = this.#isActive ? 'active' : idleState(status)
    return {
      database: this.#database,
      application: applicationName.slice(0, 63),
      peer: this.#peer,
      state,
      query: SECRETS.test(this.#query) ? redactSql(this.#query) : this.#query,
      connectedMs: wall(this.#connectedMs),
      transactionMs: state === 'active' || state === 'idle in transaction' ? wall(this.#transactionMs) : null,
      queryMs: this.#queryMs === null ? null : wall(this.#queryMs),
      stateMs: wall(this.#stateMs),
      copy: copy?.progress,
      stream: this.#isReplication ? { ...(copy?.streamProgress ?? NO_STREAM) } : undefined,
      write: writeProgress && { ...writeProgress },
      index: indexProgress,
    }
  }
}

function idleState(status: SqlConnection['status']): BackendActivity['state'] {
  if (status === 'idle') return 'idle'
  return status === 'failed' ? 'idle in transaction (aborted)' : 'idle in transaction'
}

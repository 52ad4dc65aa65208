/**
 * QueryService: the entry point for SQL requests. It waits until the cluster version supports SQL, parses the request,
 * and runs its statements.
 */

import type { ExecuteOptions } from '../api/execute.ts'
import type { SqlExecutor, SqlRequest, SqlRunResult, StatementError } from '../api/sql.ts'
import { clusterError } from '../api/sql.ts'
import type { ConnectDone, SqlConnectionOptions } from '../api/sql-connection.ts'
import { SQL_LEVEL } from '../engine/level.ts'
import { POSTGRES_LEVEL } from '../sql/environment.ts'
import { outcomeOfThrown } from './effect.ts'
import type { QueryHost } from './host.ts'
import { parseRequest, type RequestStatement } from './parse-request.ts'
import { type AnswerCallback, RequestRun } from './request-run.ts'
import { makeRunners, type Runners } from './runners.ts'

/** How long a request waits for a newly bootstrapped or upgraded cluster to support SQL. */
const VERSION_WAIT_MS = 1_000
const POLL_MS = 20

export class QueryService implements SqlExecutor {
  readonly #host: QueryHost
  readonly #runners: Runners

  constructor(host: QueryHost) {
    this.#host = host
    this.#runners = makeRunners(host)
  }

  run(request: SqlRequest, options: ExecuteOptions, done: AnswerCallback): void {
    const { clock, group } = this.#host
    const level = levelOf(request)
    clock.defer(() => {
      if (group.state.engineLevel >= level) return this.#begin(request, options, done)
      // R7: this node may lag. After the barrier, the cluster version that all members support follows shortly.
      group.readBarrier(options, (error) => {
        if (error !== null) return done(refused(request, clusterError(error)))
        this.#whenSupported(level, clock.monotonicMs() + VERSION_WAIT_MS, () =>
          this.#begin(request, options, done),
        )
      })
    })
  }

  connect(_options: SqlConnectionOptions, done: ConnectDone): void {
    done(null, { severity: 'FATAL', code: '57P03', message: 'the database system is starting up' })
  }

  #whenSupported(level: number, untilMs: number, then: () => void): void {
    const { clock, group } = this.#host
    if (group.state.engineLevel >= level || clock.monotonicMs() >= untilMs) then()
    else clock.setTimer(POLL_MS, () => this.#whenSupported(level, untilMs, then))
  }

  #begin(request: SqlRequest, options: ExecuteOptions, done: AnswerCallback): void {
    const { clock, group } = this.#host
    if (group.state.engineLevel < levelOf(request)) return done(refused(request, clusterError('UPGRADING')))
    const beganMs = clock.monotonicMs()
    let statements: readonly RequestStatement[]
    try {
      statements = parseRequest(request)
    } catch (thrown) {
      const { error, statement } = outcomeOfThrown(this.#host, thrown)
      return done(refused(request, error, statement))
    }
    new RequestRun(this.#host, this.#runners, request, options, statements, done).begin(beganMs)
  }
}

function levelOf({ dialect }: SqlRequest): number {
  return dialect === 'postgres' ? POSTGRES_LEVEL : SQL_LEVEL
}

function refused({ batch }: SqlRequest, error: StatementError, statement = -1): SqlRunResult {
  return {
    results: [],
    users: [],
    error,
    effect: 'none',
    failed: batch === undefined ? 0 : statement,
    statements: 0,
    isReplay: false,
    workMs: 0,
  }
}

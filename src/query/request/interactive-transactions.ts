/**
 * InteractiveTransactions: the transactions that HTTP clients have open on this node. Only the account that began one
 * can find it. Its timer runs only while there are any.
 */

import { actorOf, missingActorCode } from '../../api/actor.ts'
import { errorOf } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { InteractiveClient, SqlRequest, SqlRunResult, StatementError } from '../../api/sql.ts'
import type { Timer } from '../../lib/clock.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ExecutableStatement } from '../call.ts'
import type { ConnectionDeps } from '../connection/connection-state.ts'
import { refusedWith } from '../runtime/outcome.ts'
import { OpenTransactions } from '../session/open-transactions.ts'
import { endsTransaction } from '../statements/table.ts'
import { InteractiveTransaction } from './interactive-transaction.ts'
import { parseRequest } from './parse-request.ts'
import type { AnswerCallback } from './request-run.ts'

const REVIEW_MS = 250

export class InteractiveTransactions {
  readonly #deps: ConnectionDeps
  /** By owner and id. */
  readonly #open = new Map<string, Map<string, InteractiveTransaction>>()
  readonly #all = new OpenTransactions()
  #timer: Timer | null = null

  constructor(deps: ConnectionDeps) {
    this.#deps = deps
  }

  run(request: SqlRequest, client: InteractiveClient, options: ExecuteOptions, done: AnswerCallback): void {
    const actor = actorOf(options.principal)
    if (actor === null) return done(emptyAnswer(refusedWith(missingActorCode(options.principal)).error, null))
    let transaction = this.#open.get(actor.owner)?.get(client.id)
    let statements: readonly ExecutableStatement[]
    try {
      if (!client.isNew && transaction === undefined) throw new SqlFailure('UNKNOWN_TRANSACTION')
      statements = parseRequest({ ...request, ...transaction?.language })
      checkBounds(statements, client.isNew)
      transaction ??= this.#add(actor.owner, client.id, request, options)
    } catch (error) {
      if (transaction?.isBusy === false) transaction.fail()
      return done(emptyAnswer(errorOf(this.#deps.host, error), transaction?.summary ?? null))
    }
    transaction.renew()
    if (statements.length === 0) return done(emptyAnswer(null, transaction.summary))
    if (!transaction.isBusy) return transaction.run(request, options, statements, done)
    const isRollback = statements[0]?.statement.kind === 'rollback'
    if (isRollback && transaction.interrupt(() => this.run(request, client, options, done))) return
    done(emptyAnswer({ kind: 'sql', failure: new SqlFailure('TRANSACTION_BUSY') }, transaction.summary))
  }

  /** Throws SqlFailure. A failed transaction has no write set, but still counts here. */
  #add(owner: string, id: string, request: SqlRequest, options: ExecuteOptions): InteractiveTransaction {
    const owned = this.#open.get(owner) ?? new Map<string, InteractiveTransaction>()
    const claim = this.#all.add(options.principal)
    const transaction = new InteractiveTransaction(this.#deps, id, request, options, () => {
      owned.delete(id)
      if (owned.size === 0) this.#open.delete(owner)
      claim.release()
      if (this.#all.count > 0) return
      this.#timer?.cancel()
      this.#timer = null
    })
    this.#open.set(owner, owned.set(id, transaction))
    this.#watch()
    return transaction
  }

  #watch(): void {
    const { clock } = this.#deps.host
    this.#timer ??= clock.setTimer(REVIEW_MS, () => {
      this.#timer = null
      const nowMs = clock.monotonicMs()
      for (const owned of this.#open.values()) for (const one of owned.values()) one.review(nowMs)
      if (this.#all.count > 0) this.#watch()
    })
  }
}

/** Throws SqlFailure. */
function checkBounds(statements: readonly ExecutableStatement[], isNew: boolean): void {
  const end = statements.findIndex(({ statement }) => endsTransaction(statement))
  if ((isNew && statements[0]?.statement.kind !== 'begin') || (end >= 0 && end < statements.length - 1))
    throw new SqlFailure('TRANSACTION_BOUNDS')
}

function emptyAnswer(error: StatementError | null, transaction: SqlRunResult['transaction']): SqlRunResult {
  return {
    results: [],
    users: [],
    error,
    effect: 'none',
    failed: 0,
    statements: 0,
    isReplay: false,
    workMs: 0,
    transaction,
  }
}

/** SqlWrites: runs INSERT, UPDATE, DELETE and transactions for this node's clients. */

import { errorOf } from '../../api/command-error.ts'
import type { StatementError, StatementResult } from '../../api/sql.ts'
import { RESULTS_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { LONG_KINDS } from '../../sql/types/sql-type.ts'
import { checkEncodedSize } from '../../sql/types/type-codec.ts'
import type { ResultsSection } from '../../sql/write-format/codec.ts'
import { NO_MEMO } from '../../sql/write-format/results-reply.ts'
import { encodeResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import { failureOfRow } from '../../sql/write-plan/prepared-write.ts'
import type { RunStatement, RunTransaction, StatementCall } from '../call.ts'
import { queryEffectsOf } from '../effect.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import type { SelectPlans } from '../reads/select.ts'
import { encodeMemo, type MemoEntry } from '../results/memo.ts'
import { deliverResult, type MakeResult, makeResults } from '../results/results.ts'
import { memoEntryOf } from '../results/stored-answer.ts'
import { rolledBack, transactionMessages } from '../results/transaction-results.ts'
import { bytesOfParameters } from '../runtime/kept-values.ts'
import { atStatement, type StatementOutcome, type TransactionOutcome } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { inTransaction } from '../write-sets/in-transaction.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { insertInBatches } from './batched-insert.ts'
import { retryInBatches } from './batched-write.ts'
import { explainWriteRunner } from './explain.ts'
import { runPartLocally } from './local-write.ts'
import { continueWithQueryWrite, runQueryWrite, suitsQueryWrite } from './query-write.ts'
import { selectPart } from './select-part.ts'
import type { AppliedWritePlans } from './send.ts'
import {
  isFinder,
  type StatementOutput,
  type StatementPart,
  type WriteDeps,
  type WriteStep,
} from './statement-part.ts'
import { writePart } from './write-part.ts'
import { WritePlanRequest } from './write-plan-request.ts'
import { WritePlans } from './write-plans.ts'

type PartOrResult = StatementPart | StatementResult

interface Execution {
  readonly call: StatementCall
  readonly context: GatewayContext
  /** False if it ends with ROLLBACK. */
  readonly isKept: boolean
  /** The results of BEGIN and of the transaction's end; null for a single statement. */
  readonly messages: readonly [StatementResult, StatementResult] | null
}

export class SqlWrites {
  readonly #deps: WriteDeps
  readonly #plans: WritePlans
  /** The memos of single statements, by the result columns of their cached plans. */
  readonly #memos = new WeakMap<StatementOutput['columns'], Buffer>()

  constructor(host: QueryHost, reads: SqlReads, selects: SelectPlans) {
    this.#deps = { host, reads, selects }
    this.#plans = new WritePlans(host)
  }

  readonly run: RunStatement = (call, done) => {
    const context = new GatewayContext(this.#deps.host, call)
    const planned = this.#plans.get(call, context.meter)
    if (planned === null) {
      if (!insertInBatches(this.#deps, call, done)) runQueryWrite(this.#deps, call, done)
      return
    }
    if (call.transaction !== null) {
      const lastCommand = call.session.holder?.lastCommand ?? 0
      return inTransaction(
        this.#deps,
        call,
        (own, end) => {
          const part = writePart(this.#deps, planned, own, context)
          holdValues(this.#deps, own, context)
          runPartLocally(this.#deps, own, part, end)
        },
        (outcome) => {
          const { holder } = call.session
          const end = (): void => this.#end(call, outcome, done)
          // P23: the next attempt needs room for its table locks.
          if (holder !== null && outcome.kind === 'error' && isSizeError(outcome.error))
            holder.release(lastCommand, end)
          else end()
        },
      )
    }
    const part = writePart(this.#deps, planned, call, context)
    holdValues(this.#deps, call, context)
    this.#execute([part], { call, context, isKept: true, messages: null }, (outcome) => {
      if (outcome.kind === 'error') {
        if (isSizeError(outcome.error) && insertInBatches(this.#deps, call, done)) return
        const step = must(part.step, 'plan step of a write')
        return retryInBatches(this.#deps, call, planned.plan, step, context, outcome.error, (last) =>
          this.#end(call, last, done),
        )
      }
      if (outcome.kind !== 'results') return done(outcome)
      done({ kind: 'result', result: outcome.results[0] as StatementResult })
    })
  }

  #end(call: StatementCall, outcome: StatementOutcome, done: (outcome: StatementOutcome) => void): void {
    if (outcome.kind === 'error' && suitsQueryWrite(call, outcome.error))
      continueWithQueryWrite(this.#deps, call, done)
    else done(outcome)
  }

  /** SELECT. One that neither locks nor writes rows is delegated to `read`. */
  select(read: RunStatement): RunStatement {
    return (call, done) =>
      queryEffectsOf(call.parsed) === null ? read(call, done) : runQueryWrite(this.#deps, call, done)
  }

  /** EXPLAIN. SELECT is delegated to `explainQuery`. */
  explain(explainQuery: RunStatement): RunStatement {
    return explainWriteRunner(this.#deps, this.#plans, explainQuery)
  }

  readonly transaction: RunTransaction = (calls, isKept, done) => {
    const messages = transactionMessages(this.#deps.host, isKept)
    const [first] = calls
    if (first === undefined) return done({ kind: 'results', results: messages })
    const context = new GatewayContext(this.#deps.host, first)
    const written = new Set<number>()
    const parts = calls.map((call, index) =>
      atStatement(index, () => {
        try {
          return this.#partOf(call, context, written)
        } catch (error) {
          throw error instanceof SqlFailure ? error.withPosition(call.parsed.statement.at) : error
        }
      }),
    )
    holdValues(this.#deps, first, context)
    // A SELECT that reads no table runs first, so that its failure prevents the commit.
    const early = parts.filter(({ step }) => step === null)
    const makers = early.map(
      (part): MakeResult =>
        (onResult) =>
          part.answer(null, onResult),
    )
    makeResults(makers, 0, (outcome) => {
      if (outcome.kind === 'again') return done(outcome)
      if (outcome.kind === 'error')
        return done({ ...outcome, statement: parts.indexOf(early[outcome.statement ?? 0] as StatementPart) })
      const results = outcome.results.values()
      const planned = parts.map((part) =>
        part.step === null ? (results.next().value as StatementResult) : part,
      )
      this.#execute(planned, { call: first, context, isKept, messages }, done)
    })
  }

  /** `written` has the ids of the tables that earlier statements change. */
  #partOf(call: StatementCall, context: GatewayContext, written: Set<number>): StatementPart {
    const { kind } = call.parsed.statement
    if (queryEffectsOf(call.parsed) !== null) throw new SqlFailure('NO_WRITE_PLAN', ['SELECT'])
    if (kind !== 'select') {
      const planned = this.#plans.get(call, context.meter)
      if (planned === null) throw new SqlFailure('NO_WRITE_PLAN', [kind.toUpperCase()])
      const { table, computed } = planned.plan
      if (computed !== null && computed.table !== null && written.has(computed.table.id)) {
        // The rows are computed before the transaction runs, so they would miss its own changes.
        throw new SqlFailure(
          'NOT_IN_TRANSACTION',
          ['INSERT … SELECT from a table that the transaction has already changed'],
          call.parsed.statement.at,
        )
      }
      written.add(table.id)
      // Foreign keys may cascade into other tables. The loop also visits the ids that it adds.
      if (planned.plan.template.kind !== 'insert' || planned.plan.template.conflict !== null) {
        for (const id of written) {
          const oid = call.definitions.tableById(id)?.oid
          for (const child of oid === undefined ? [] : call.definitions.tablesReferencing(oid))
            written.add(child.id)
        }
      }
      return writePart(this.#deps, planned, call, context)
    }
    const { plan, inputs } = this.#deps.selects.get(call, context.meter)
    // A query that reads no table runs before the writes.
    if (plan.plan.uses.sequences && plan.plan.tableQuery === null && written.size > 0) {
      const hint = 'send it after the transaction, or use RETURNING'
      throw new SqlFailure('NOT_SUPPORTED', [
        'a SELECT of sequence functions after a write in a transaction',
        hint,
      ])
    }
    return selectPart(this.#deps, plan, call, { values: inputs.values, context })
  }

  /** `parts` has, for each statement, what to send or the result that it already has. */
  #execute(
    parts: readonly PartOrResult[],
    execution: Execution,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    const { call, context, isKept, messages } = execution
    const steps: WriteStep[] = []
    for (const part of parts) if ('step' in part && part.step !== null) steps.push(part.step)
    const answer = (applied: AppliedWritePlans): void => {
      const changed = isKept ? applied.counts.reduce((sum, count) => sum + count, 0) : 0
      makeResults(this.#makers(parts, call, applied), changed, (outcome) => {
        if (outcome.kind !== 'results' || messages === null) return done(outcome)
        const isPlain = isKept || call.environment.dialect === 'postgres'
        const inner = isPlain ? outcome.results : outcome.results.map(rolledBack)
        done({ kind: 'results', results: [messages[0], ...inner, messages[1]] })
      })
    }
    if (steps.length === 0) return answer({ kind: 'done', counts: [], returned: null })
    let results: ResultsSection | undefined
    try {
      results = this.#resultsSection(parts, steps, execution)
    } catch (error) {
      return done({ kind: 'error', error: errorOf(this.#deps.host, error) })
    }
    new WritePlanRequest({ deps: this.#deps, call, context, isKept, results }, steps, (outcome) => {
      if (outcome.kind === 'error') {
        const step = steps[outcome.statement ?? 0]
        const statement = parts.findIndex((part) => 'step' in part && part.step === step)
        done({ kind: 'error', error: errorOfRow(outcome.error, step), statement })
      } else if (outcome.kind === 'done') answer(outcome)
      else done(outcome.kind === 'replayed' ? outcome.outcome : outcome)
    }).begin()
  }

  /** Undefined if the replicas only count the rows and the gateway computes any results. Throws SqlFailure. */
  #resultsSection(
    parts: readonly PartOrResult[],
    steps: readonly WriteStep[],
    { call, isKept, messages }: Execution,
  ): ResultsSection | undefined {
    const first = steps[0] as WriteStep
    if (messages === null && (first.output === null || (call.record === null && cannotFail(first))))
      return undefined
    if (this.#deps.host.group.state.engineLevel < RESULTS_LEVEL) return undefined
    let bytes = 0
    const queries = steps.map(({ output }) => {
      const query = output && encodeResultQuery(output.plan, output.columns.length, output.frame)
      bytes += query?.length ?? 0
      checkEncodedSize(bytes, limits.requestBytes)
      return query
    })
    if (call.record === null || !isKept) return { queries, memo: NO_MEMO }
    if (messages !== null) return { queries, memo: memoFor([messages[0], ...parts, messages[1]]) }
    const { columns } = first.output as StatementOutput
    if (!this.#memos.has(columns)) this.#memos.set(columns, Buffer.from(memoFor(parts)))
    return { queries, memo: this.#memos.get(columns) as Buffer }
  }

  #makers(
    parts: readonly PartOrResult[],
    call: StatementCall,
    { counts, returned }: AppliedWritePlans,
  ): MakeResult[] {
    const computed = returned?.kind === 'computed' ? returned.results.values() : null
    let at = 0
    return parts.map((part): MakeResult => {
      if (!('step' in part)) return (onResult) => onResult({ kind: 'result', result: part })
      const { template, output } = must(part.step, 'plan step of a statement')
      const stored = returned?.kind === 'stored' ? returned.rows[at] : null
      const count = counts[at++] as number
      if (output === null || computed === null)
        return (onResult) => part.answer({ count, rows: stored ?? null }, onResult)
      const rows = must(computed.next().value ?? null, 'result of a statement')
      const result = { kind: template.kind, columns: output.columns, count, rows }
      return (onResult) => deliverResult(this.#deps.reads, call, result, onResult)
    })
  }
}

/** A result of one row of fixed-size columns, such as RETURNING id, gives the replicas nothing to check. */
function cannotFail({ inputs, output }: WriteStep): boolean {
  if (isFinder(inputs) || inputs.rows.length + inputs.keys.length !== 1) return false
  return (output as StatementOutput).plan.items.every(
    ({ kind, type }) => kind === 'column' && !LONG_KINDS.has(type.kind),
  )
}

/** Empty when it is too large to be stored. */
function memoFor(parts: readonly PartOrResult[]): Buffer {
  const entries: MemoEntry[] = []
  for (const part of parts) {
    if ('step' in part) {
      if (part.step?.output != null)
        entries.push({ kind: 'rows', columns: part.step.output.columns, rows: null })
      continue
    }
    const entry = memoEntryOf(part)
    if (entry === null) return NO_MEMO
    entries.push(entry)
  }
  const memo = encodeMemo(entries)
  return memo.length > limits.keptReplyBytes ? NO_MEMO : memo
}

function errorOfRow(error: StatementError, step: WriteStep | undefined): StatementError {
  if (error.kind !== 'sql' || step === undefined) return error
  return { ...error, failure: failureOfRow(error.failure, step.rows) }
}

/** Q11: a write keeps its values while it searches or waits. The meter holds those that have just been evaluated. */
function holdValues({ reads }: WriteDeps, call: StatementCall, { meter }: GatewayContext): void {
  reads.hold(call, Math.max(meter.heldBytes, bytesOfParameters(call.parameters)))
}

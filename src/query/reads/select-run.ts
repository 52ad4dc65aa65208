/** SelectRun: one execution of a SELECT, with its result and its memory. */

import { isUnchanged } from '../../api/actor.ts'
import type { RowSink, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { Execution } from '../../sql/executor/operators/operator-run.ts'
import type { RowSources } from '../../sql/executor/operators/row-source.ts'
import type { RowWriter } from '../../sql/executor/operators/row-writer.ts'
import { QueryPipeline } from '../../sql/executor/pipeline/pipeline.ts'
import { ResultSink } from '../../sql/executor/result-sink.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryPlan, TableQuery } from '../../sql/planner/plan.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { refuseRowId } from '../../sql/types/kinds/transaction-ids.ts'
import { hasKind } from '../../sql/types/sql-type.ts'
import { extentOf, type Tuple } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { withDumpChecks } from '../catalogs/portability.ts'
import { withObjectNames } from '../catalogs/rows.ts'
import { cached } from '../runtime/cached.ts'
import { bytesOfConstants, bytesOfParameters, SMALL_VALUES_BYTES } from '../runtime/kept-values.ts'
import { asFinal, Restart, thrownFailure } from '../runtime/outcome.ts'
import type { QueryMemory, SqlMemoryPool } from '../runtime/query-memory.ts'
import type { WaitingQuery } from '../runtime/query-requests.ts'
import { QuerySpillSpace, type TemporaryFiles } from '../runtime/temporary-files.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { withoutProvisionalSeq } from '../transaction/state/provisional-seq.ts'

/** Compiled when a cached plan first needs one. */
const pipelineOf = cached((query: TableQuery) => new QueryPipeline(query))

/** Thousands of point reads may share one small plan, so it is counted only for a query that pauses. */
const SMALL_PLAN_BYTES = 256 * 1024
/** The objects of a run itself: its request, task and generators. */
const RUN_BYTES = 8 * 1024

/** Called for each attempt of a plan that locks or writes rows, before it reads any. */
export type OpenWriter = (query: WaitingQuery) => RowWriter

export class SelectRun {
  readonly call: StatementCall
  readonly frame: EvalFrame
  /** Set it before the run starts, to count the rows of each node. */
  counts: Execution['counts'] = null
  /**
   * Set it before the run starts if any schema change can alter the meaning of the query, as a new table earlier on the
   * search path does. The query is then planned again if the read barrier has brought a newer schema.
   */
  schema: { readonly definitions: Definitions } | null = null
  /** Set it before the run starts, to let its operators spill. */
  temporaryFiles: TemporaryFiles | undefined
  openWriter: OpenWriter | undefined
  /** Set if it uses sequences or advisory locks. It is called before each attempt, and may throw SqlFailure. */
  onAttempt: ((query: WaitingQuery) => void) | undefined
  /** The stored rows that a query on one table keeps reachable. They are counted when it pauses. */
  storedBytes = 0
  readonly #compiled: CompiledPlan
  readonly #memory: QueryMemory
  readonly #batchMemory: QueryMemory
  /** The plan, and the open scans of a query with several relations: a short text can make both large. */
  readonly #planMemory: QueryMemory
  readonly #scanMemory: QueryMemory
  #valueBytes: number | null = null
  /** Any plan must fit on an idle node, together with the rows of its query. */
  readonly #maxPlanBytes: number
  #spill: QuerySpillSpace | undefined
  #sink: RowSink | null = null
  /** The slice of the current step. */
  #slice: Slice | null = null
  #answer: ResultSink | null = null

  constructor(call: StatementCall, compiled: CompiledPlan, frame: EvalFrame, pool: SqlMemoryPool) {
    this.call = call
    this.frame = frame
    this.#compiled = compiled
    this.#maxPlanBytes = pool.maxBytes / 2
    const { principal } = call.options
    this.#memory = pool.open(principal)
    this.#batchMemory = pool.open(principal)
    this.#planMemory = pool.open(principal, Number.POSITIVE_INFINITY)
    this.#scanMemory = pool.open(principal, Number.POSITIVE_INFINITY)
  }

  get plan(): QueryPlan {
    return this.#compiled.plan
  }

  get hasLargePlan(): boolean {
    return this.#compiled.bytes > SMALL_PLAN_BYTES
  }

  /** The number of rows in the result. */
  get resultRows(): number {
    return this.#answer?.count ?? 0
  }

  get hasLongCalls(): boolean {
    return this.#compiled.hasLongCalls
  }

  /** The most memory that has counted toward the limit queryBytes at one time. */
  get peakBytes(): number {
    return this.#memory.peakBytes
  }

  /** Counts the plan and its values until the run ends, which includes the wait for a snapshot. Throws SqlFailure. */
  holdPlan(isPausing = false): void {
    const { bytes, plan } = this.#compiled
    this.#valueBytes ??=
      bytesOfParameters(this.call.parameters) + bytesOfConstants(plan.taken, this.frame.values)
    const isSmall = plan.isSimple && bytes <= SMALL_PLAN_BYTES && this.#valueBytes <= SMALL_VALUES_BYTES
    if (isSmall && !isPausing) return
    const planBytes = Math.min(bytes, this.#maxPlanBytes)
    this.#planMemory.resize(RUN_BYTES + planBytes + this.#valueBytes + this.storedBytes, 'The plan')
  }

  /** Runs the plan on the rows of `sources`. */
  over(sources: RowSources, ready: () => void, writer?: RowWriter): QueryExecution {
    const { call, counts, temporaryFiles } = this
    const frame = this.frame as Execution['frame']
    const scanMemory =
      this.plan.tableQuery === null
        ? this.#scanMemory
        : { take: (bytes: number) => (this.storedBytes += bytes) }
    const result = this.#begin()
    this.#spill =
      temporaryFiles &&
      new QuerySpillSpace(temporaryFiles, call.options.principal, this.#memory, this.#scanMemory, ready)
    const options = {
      frame,
      memory: this.#memory,
      batchMemory: this.#batchMemory,
      scanMemory,
      spill: this.#spill,
      sources,
      writer,
      counts,
      ready,
    }
    const work = this.#compiled.start(options, {
      add: (row) => {
        // Operators repeat a column without evaluating it, so this is the first place that sees a row's full size.
        frame.context.meter?.hold(row.values.reduce<number>((bytes, value) => bytes + extentOf(value), 0))
        return result.add(row)
      },
      finish: () => true,
    })
    return {
      step: (slice) => {
        this.#slice = slice
        const sink = this.#sink
        if (writer === undefined || sink?.whenCaughtUp === undefined) return work.step(slice)
        if (!sink.isBehind) return work.step(untilBehind(slice, sink))
        sink.whenCaughtUp(ready)
        return 'waiting'
      },
      close: work.close,
      memory: this,
    }
  }

  get heldBytes(): number {
    return this.#memory.bytes + this.#batchMemory.bytes + this.#scanMemory.bytes + this.#planMemory.bytes
  }

  /** Runs a query on one table as a write plan would, on rows that a transaction or a point read has found. */
  overFound(rows: Iterable<Tuple>): QueryExecution {
    const { frame } = this
    const pipeline = pipelineOf(must(this.plan.tableQuery, 'query on one table'))
    const input = pipeline.open({ frame, memory: this.#memory }, this.#begin())
    const left = rows[Symbol.iterator]()
    let isRead = false
    return {
      step: (slice) => {
        this.#slice = slice
        frame.context.beginSlice?.(slice)
        while (!isRead && slice.shouldContinue()) {
          frame.context.beginRow?.()
          const { done, value } = left.next()
          isRead = done === true || !input.add(value)
        }
        return isRead && input.finish(slice) ? 'done' : 'again'
      },
      memory: this,
    }
  }

  /** Each attempt gets a new result, so that no output of a failed attempt is returned. */
  #begin(): ResultSink {
    const { columns } = this.plan
    const { definitions, hints } = this.call
    if (this.schema !== null && this.schema.definitions !== definitions && !hints.hasRecentSchema) {
      hints.hasRecentSchema = true
      throw new Restart('schema')
    }
    this.#release()
    this.counts?.clear()
    const sink = this.call.rows(columns)
    if (sink.isOver === true) throw new SqlFailure('QUERY_TOO_LARGE', ['The result', `${limits.queryBytes}`])
    // D24: a write must fail before it commits, and not when its rows are printed.
    if (!sink.isInternal && columns.some(({ type }) => hasKind(type, 'tid'))) refuseRowId('printing')
    const isStreaming = sink.isStreaming === true
    const checked = withDumpChecks(withObjectNames(sink, columns, this.call), columns, this.call)
    const named = withoutProvisionalSeq(checked, columns, this.call)
    const add: RowSink['add'] = (row) => {
      // A row that has been sent cannot be withheld at the end of the statement.
      if (isStreaming && !isUnchanged(this.call.actor, this.call.options.principal))
        throw new SqlFailure('PRIVILEGES_CHANGED')
      const bytes = named.add(row)
      this.#slice?.weigh?.(bytes)
      return isStreaming ? 0 : bytes
    }
    this.#sink = sink
    this.#answer = new ResultSink({ add }, columns.length, this.#memory)
    return this.#answer
  }

  #release(): void {
    this.#spill?.close()
    this.#memory.release()
    this.#batchMemory.release()
    this.#scanMemory.release()
  }

  /** Returns the result of `read`, and releases the memory of the run. Every failure of a run is final. */
  *complete(read: () => Pauses): Pauses<StatementResult> {
    try {
      yield* read()
    } catch (thrown) {
      const code = thrownFailure(thrown)?.code
      if (code === 'SCHEMA_CHANGES') throw new Restart('schema')
      // P18: a demotion ends the lock holder, which would refuse every further attempt.
      const mayRestart = this.resultRows === 0 && this.call.session.holder?.isEnded !== true
      if (code === 'PRIVILEGES_CHANGED' && mayRestart) throw new Restart('privileges')
      throw asFinal(thrown)
    } finally {
      this.#release()
      this.#planMemory.release()
    }
    const sink = must(this.#sink, 'result sink')
    return { kind: 'rows', columns: this.plan.columns, sink, count: this.resultRows }
  }
}

function untilBehind(slice: Slice, sink: RowSink): Slice {
  return {
    shouldContinue: () => !sink.isBehind && slice.shouldContinue(),
    weigh: (bytes) => slice.weigh?.(bytes),
  }
}

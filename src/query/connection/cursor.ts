/**
 * Cursor: a query that DECLARE has started. Like a portal, it is the output of a run that is paused while no rows are
 * wanted, so it keeps its snapshot and computes nothing ahead. It moves only forward.
 */

import type { RowSink } from '../../api/sql.ts'
import type { DescribedColumn, OpenPortal, RunOutput, StatementRun } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ConnectionAction } from '../../sql/parser/session-syntax.ts'
import { type ErrorReport, reportOfFailure } from '../../sql/printer/error-report.ts'
import type { Value } from '../../sql/types/value.ts'
import { wait } from '../runtime/driver.ts'
import { COUNTED_BYTES, syntaxBytesOf } from '../runtime/kept-values.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { failureOfReport } from '../runtime/reports.ts'
import type { RunControl } from '../runtime/run-control.ts'

type Declaration = Extract<ConnectionAction, { kind: 'declare' }>
type Fetch = Extract<ConnectionAction, { kind: 'fetch' }>

/** The DECLARE, FETCH or MOVE that is waiting for the cursor. */
interface CursorClient {
  readonly control: RunControl
  /** Null unless it wants the rows. */
  readonly sink: RowSink | null
  readonly done: (answer: ErrorReport | number) => void
}

/** What a row that is only passed over adds to the weight of a time slice. */
const SKIPPED_BYTES = 64
const CURSOR_BYTES = 8 * 1024

export class Cursor implements RunOutput, OpenPortal {
  readonly text: string
  readonly isHoldable: boolean
  readonly maySuspend = true
  columns: readonly DescribedColumn[] | null = null
  readonly #declaration: Declaration
  readonly #clock: Clock
  readonly #memory: QueryMemory
  #run: StatementRun | null = null
  #client: CursorClient | null = null
  #state: 'open' | 'ended' | 'failed' = 'open'
  /** The number of the current row, from 1. */
  #position = 0
  /** The client gets the rows after `#from`, up to `#to`. */
  #from = 0
  #to = 0

  /** Throws SqlFailure if there is no memory for it. */
  constructor(clock: Clock, text: string, declaration: Declaration, memory: QueryMemory) {
    const syntaxBytes = Math.min(syntaxBytesOf(declaration.query.length), COUNTED_BYTES)
    memory.take(CURSOR_BYTES + 2 * text.length + syntaxBytes, 'The cursor')
    this.#memory = memory
    this.#clock = clock
    this.text = text
    this.isHoldable = declaration.isHoldable
    this.#declaration = declaration
  }

  get isFull(): boolean {
    return this.#client === null || this.#client.control.output?.isFull === true
  }

  get isSuspended(): boolean {
    return this.#client === null || this.#client.control.output?.isSuspended === true
  }

  /** Returns when the query has its snapshot. */
  *open(control: RunControl, start: () => StatementRun): Pauses {
    yield* this.#serve(control, null, () => {
      const run = start()
      if (this.#state === 'open') this.#run = run
    })
  }

  /** Returns the number of rows that it has passed. */
  *fetch({ direction, count, isMove }: Fetch, control: RunControl, sink: RowSink | null): Pauses<number> {
    if (this.#state === 'failed' || this.#client !== null)
      throw new SqlFailure('PORTAL_FINISHED', [this.#declaration.name])
    const position = this.#position
    const isOnRow = this.#state === 'open' && position > 0
    const to = direction === 'absolute' ? count : position + count
    if (to === position && count === 0 && (isMove || !isOnRow)) return isOnRow ? 1 : 0
    if (to <= position) {
      if (this.#declaration.isScrollable === false) throw new SqlFailure('CURSOR_FORWARD_ONLY')
      throw notSupported('moving a cursor backward', 'declare the cursor again')
    }
    if (this.#state === 'ended') return 0
    this.#from = direction === 'forward' ? position : to - 1
    this.#to = to
    return yield* this.#serve(control, sink, () => this.#run?.resume())
  }

  close(): void {
    this.#memory.release()
    this.#run?.drop()
    this.end(reportOfFailure(new SqlFailure('PORTAL_FINISHED', [this.#declaration.name])))
  }

  started(columns: readonly DescribedColumn[]): void {
    if (this.columns !== null) return
    this.columns = columns
    this.#answer(null)
  }

  row(row: readonly Value[]): number {
    const { sink } = must(this.#client, 'client of a cursor')
    const bytes = ++this.#position > this.#from && sink !== null ? sink.add(row) : SKIPPED_BYTES
    if (this.#position === this.#to) this.#answer(null)
    return bytes
  }

  end(error: ErrorReport | null): void {
    this.#state = error === null ? 'ended' : 'failed'
    this.#run = null
    this.#answer(error)
  }

  begin(): void {}
  complete(): void {}
  notice(): void {}

  *#serve(control: RunControl, sink: RowSink | null, resume: () => void): Pauses<number> {
    control.wake = () => (control.failure === null ? this.#run?.resume() : this.close())
    const answer = yield* wait<ErrorReport | number>((done) => {
      this.#client = { control, sink, done }
      resume()
    })
    if (typeof answer !== 'number') throw failureOfReport(answer)
    return answer
  }

  #answer(error: ErrorReport | null): void {
    const client = this.#client
    if (client === null) return
    this.#client = null
    client.control.wake = null
    const count = Math.max(0, this.#position - this.#from)
    // The statements that follow must not run in the middle of a step of the cursor's query.
    this.#clock.defer(() => client.done(error ?? count))
  }
}

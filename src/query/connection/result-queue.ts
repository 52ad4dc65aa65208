/** ResultQueue: the results of a run's last step that the client has yet to take. */

import type { DescribedColumn, RunOutput } from '../../api/sql-connection.ts'
import type { Task } from '../../lib/scheduler.ts'
import type { StatementExecutor } from '../statements/executor.ts'
import { TransactionFile } from '../transaction/state/transaction-file.ts'
import type { ConnectionState } from './connection-state.ts'
import { holdResults } from './held-results.ts'
import { ResultBuffer } from './result-buffer.ts'
import { SpilledRows } from './spilled-rows.ts'

/** The objects of a run whose rows wait. */
const RUN_BYTES = 2_048

export class ResultQueue implements Task {
  readonly #state: ConnectionState
  readonly #resume: () => void
  /** The first one is last. */
  #results: ResultBuffer[] = []
  #releaseHeld: (() => void) | null = null
  #isClosed = false
  #file: TransactionFile | null = null

  /** `resume` must lead to another flush(). */
  constructor(state: ConnectionState, resume: () => void) {
    this.#resume = resume
    this.#state = state
  }

  get isEmpty(): boolean {
    return this.#results.length === 0
  }

  get last(): ResultBuffer | undefined {
    return this.#results[0]
  }

  /** A result that waits for the end of its statement. L2: it may spill if its transaction may. */
  open(
    output: RunOutput,
    columns: readonly DescribedColumn[],
    executor: StatementExecutor | null,
  ): ResultBuffer {
    return new ResultBuffer(output, columns, -1, false, () => {
      const { host, options, session } = this.#state
      if (this.#isClosed || !(session.transaction ?? executor?.ownTransaction)?.mayUseLayer) return null
      this.#file ??= new TransactionFile(host, options.principal)
      return new SpilledRows(this.#file, host.scheduler)
    })
  }

  /** Must be called when the run ends. */
  close(): void {
    this.drop()
    this.#isClosed = true
    this.#file?.release()
    this.#file = null
  }

  replace(results: ResultBuffer[]): void {
    this.#results = results.reverse()
  }

  /** Sends as much as the client takes. */
  flush(): void {
    while (this.#results.at(-1)?.flush() === true) this.#results.pop()
    if (this.isEmpty) this.#release()
    else if (this.#results.at(-1)?.needsSlice) this.#state.host.scheduler.wake(this, 'low')
  }

  step(): 'done' {
    this.#resume()
    return 'done'
  }

  /** Q11: rows that outlast their statement count as the memory of a paused query. Throws SqlFailure. */
  hold(onEvicted: () => void): void {
    if (this.#releaseHeld !== null) return
    const bytes = this.#results.reduce((sum, result) => sum + result.bytes, 0)
    this.#releaseHeld = holdResults(this.#state, bytes === 0 ? 0 : RUN_BYTES + bytes, onEvicted)
  }

  drop(): void {
    for (const result of this.#results) result.isDropped = true
    this.#results = []
    this.#release()
  }

  #release(): void {
    this.#releaseHeld?.()
    this.#releaseHeld = null
  }
}

/** HeldRows: the result of a query that must not be shown before the log has confirmed what the query did. */

import type { RowSink } from '../../api/sql.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import type { RunStatement, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { deliverResult } from './results.ts'

/** The rows outlast the run of their query, so they must be few. */
const HELD_BYTES = 16 * 1024 * 1024
const ROW_BYTES = 64

/** A query that may have to run several times. */
export interface HeldQuery {
  readonly host: QueryHost
  readonly reads: SqlReads
  readonly call: StatementCall
  readonly context: StatementContext
  /** Runs the query once. */
  readonly run: RunStatement
}

export class HeldRows implements RowSink {
  readonly #used: string
  readonly #memory: MemoryAccount | null
  readonly #rows: (readonly Value[])[] = []
  #bytes = 0

  /** `used` names what the query uses, for the error. Rows that may wait for long must be counted in `memory`. */
  constructor(used: string, memory: MemoryAccount | null = null) {
    this.#memory = memory
    this.#used = used
  }

  add(row: readonly Value[]): number {
    const bytes = row.reduce<number>((sum, value) => sum + sizeOfValue(value), ROW_BYTES)
    this.#bytes += bytes
    if (this.#bytes > HELD_BYTES)
      throw new SqlFailure('QUERY_TOO_LARGE', [
        `The result of a query that uses ${this.#used}`,
        `${HELD_BYTES}`,
      ])
    this.#memory?.take(bytes, 'The result')
    this.#rows.push([...row])
    return bytes
  }

  /** Passes on the outcome of the run that produced these rows. */
  deliver(
    { reads, call }: HeldQuery,
    outcome: StatementOutcome,
    done: (outcome: StatementOutcome) => void,
  ): void {
    if (outcome.kind !== 'result' || outcome.result.kind !== 'rows') return done(outcome)
    deliverResult(
      reads,
      call,
      { kind: 'select', columns: outcome.result.columns, count: 0, rows: this.#rows },
      done,
    )
  }
}

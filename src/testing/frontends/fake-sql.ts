/** Fake SQL executor for frontend tests: records requests and returns the responses that the test supplies. */
import type { ExecuteOptions } from '../../api/execute.ts'
import {
  effectOfError,
  type ResultColumn,
  type RowSink,
  type SqlExecutor,
  type SqlRequest,
  type SqlRunResult,
  type StatementResult,
} from '../../api/sql.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'

/** Produces the response to a request. It may open row sinks through `request`. */
export type Respond = (request: SqlRequest) => Partial<SqlRunResult>

export class FakeSql implements SqlExecutor {
  readonly seen: { readonly request: SqlRequest; readonly options: ExecuteOptions }[] = []
  /** Null: requests are not answered. */
  respond: Respond | null = () => ({})

  mayCallVolatileRoutine(): boolean {
    return false
  }

  connect(): void {
    throw new Error('FakeSql has no connections')
  }

  run(request: SqlRequest, options: ExecuteOptions, done: (answer: SqlRunResult) => void): void {
    this.seen.push({ request, options })
    const { respond } = this
    if (respond === null) return
    setImmediate(() => {
      const answer = respond(request)
      const { results = [], error = null } = answer
      done({
        results,
        users: results.map(() => 'root'),
        error,
        effect: error === null ? 'none' : effectOfError(error),
        isReplay: false,
        workMs: 0,
        failed: 0,
        statements: results.length || 1,
        ...answer,
      })
    })
  }
}

export function column(
  name: string,
  type: SqlType,
  facts: Partial<Omit<ResultColumn, 'name' | 'type'>> = {},
): ResultColumn {
  return { name, type, isKey: false, isRequired: false, isUnique: false, ...facts }
}

/** The result of a query that found `rows`. */
export function found(
  { rows: open }: SqlRequest,
  columns: readonly ResultColumn[],
  rows: Iterable<readonly Value[]>,
): StatementResult & { readonly kind: 'rows' } {
  const sink: RowSink = open(columns)
  let count = 0
  for (const row of rows) {
    sink.add(row)
    count++
  }
  return { kind: 'rows', columns, sink, count }
}

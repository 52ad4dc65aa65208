/**
 * INSERT … SELECT whose query must run on the gateway first. Its rows are sent with the write plan, which applies only
 * if the source table has not changed meanwhile (Q10).
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { RowSink } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { hasLargeTransactions } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import { isLargeCommit, type RowLimitName, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { InsertedRow } from '../../sql/write-format/write-plan.ts'
import { type ComputedRows, evaluateAll } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { runSelect } from '../reads/select.ts'
import { allowsLayers } from '../write-sets/private-tables.ts'
import type { FoundInputs, InputFinder, WriteDeps } from './statement-part.ts'

/** The statement fails if the source table changes during each of this many attempts. */
const ROUNDS = 20
/** The most rows that are counted for the error of a statement with too many, whose query may be endless. */
const COUNTED_ROWS = 1_000_000

interface InsertSelect {
  readonly deps: WriteDeps
  readonly call: StatementCall
  readonly computed: ComputedRows
  readonly context: StatementContext
  readonly limit: RowLimitName
}

export function insertSelectFinder(insert: InsertSelect): InputFinder {
  const rounds = { left: ROUNDS }
  return () => findRows(insert, rounds)
}

function* findRows(insert: InsertSelect, rounds: { left: number }): Pauses<FoundInputs> {
  const { table } = insert.computed
  const { group } = insert.deps.host
  const changes = (): number => (table === null ? 0 : group.state.tables.changesOf(table.id))
  // In a table with owners, most changes are to other owners' rows, so the check is left to apply.
  const isCheckedHere = !(table !== null && isOwned(table)) && insert.call.transaction === null
  while (rounds.left-- > 0) {
    // The last `_seq` of a state that is no newer than the one that will be read.
    const found = { seq: group.state.tables.lastSeq, changes: changes() }
    const rows = yield* selectRows(insert)
    if (!isCheckedHere || changes() === found.changes) return { rows, keys: [], found }
  }
  throw new StatementFailure(new SqlFailure('SEARCH_OVERTAKEN', [table?.name ?? '']))
}

/** Runs the query. Rows beyond the limit of one statement are only counted. */
function* selectRows({ deps, call: given, computed, context, limit }: InsertSelect): Pauses<InsertedRow[]> {
  // A large transaction takes over, so the number of rows is of no interest.
  const counted = hasLargeTransactions(given.environment) ? limits[limit] : COUNTED_ROWS
  let rows: InsertedRow[] = []
  let count = 0
  let bytes = 0
  const tooManyBytes = (): SqlFailure =>
    new SqlFailure('TOO_MANY_BYTES', [`${bytes}`, `${limits.sqlChangedBytes}`])
  const add: RowSink['add'] = (row) => {
    if (count === counted) throw tooManyRows(limit, `more than ${counted}`)
    // L2: a few thousand wide rows would otherwise exhaust the query's memory before the batches take over.
    if (bytes > limits.sqlChangedBytes && (isLargeCommit(limit, count + 1) || allowsLayers(given)))
      throw tooManyBytes()
    if (++count > limits[limit]) return 0
    const values = evaluateAll(computed.columns, { values: row, context })
    rows.push({ form: 0, values })
    const size = values.reduce<number>((sum, value) => sum + sizeOfValue(value), 0)
    bytes += size
    return size
  }
  const openSink = (): RowSink => {
    rows = []
    count = 0
    bytes = 0
    return { isInternal: true, add }
  }
  const call = { ...given, parsed: { ...given.parsed, statement: computed.select }, rows: openSink }
  const { plan: prepared, inputs } = deps.selects.get(call)
  context.beginRow?.()
  const values = evaluateHoisted(prepared.plan.taken, { values: inputs.values, context })
  yield* runSelect(deps.host, deps.reads, call, prepared, { values, context })
  if (count > limits[limit]) throw new StatementFailure(tooManyRows(limit, count))
  if (bytes > limits.sqlChangedBytes) throw new StatementFailure(tooManyBytes())
  return rows
}

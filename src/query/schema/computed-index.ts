/**
 * CREATE INDEX on a gateway expression, outside a transaction (F16). It adds the index as `computing`, which makes
 * writers compute its hidden columns, fills those of the old rows, and then leaves the index to an ordinary job (Q18).
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { computingLock, removeComputingCommand, trailerIdOf } from '../../engine/tables/computing-indexes.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import {
  type Definitions,
  type NamedIndex,
  nextVersion,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { type StatementCall, withoutNote } from '../call.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import { message, Restart } from '../runtime/outcome.ts'
import { newHolder } from '../session/session-holder.ts'
import { waitForChange } from '../transaction/table-wait.ts'
import { withoutEffect, workOf } from '../transaction/work.ts'
import { lock } from '../waits.ts'
import { ddlContext, requireIdle } from './change-schema.ts'
import { fillHiddenColumns, withTrailerId } from './hidden-fill.ts'
import { inSchemaTransaction } from './own-transaction.ts'
import { replaceTable } from './validation.ts'

const DROPPED = 'another statement has dropped the index or its table'

/** `planned` is the next version of `table`, whose last index is the new one. */
export function* createComputedIndex(
  call: StatementCall,
  table: TableDefinition,
  planned: TableDefinition,
  result: StatementResult,
): Pauses<StatementResult> {
  const index = { ...must(planned.indexes.at(-1), 'new index'), state: 'computing' } as const
  const after = yield* withTrailerId(call, { ...planned, indexes: planned.indexes.with(-1, index) })
  const trailerId = trailerIdOf(after, index)
  const find = (definitions: Definitions): NamedIndex | null => {
    const current = definitions.tableByOid(table.oid ?? 0)
    const found = current?.indexes.find((each) => trailerIdOf(current, each) === trailerId)
    return current && found?.state === 'computing' ? { table: current, index: found } : null
  }
  const current = (): NamedIndex => {
    const found = find(call.tables.definitions)
    if (found === null) throw new StatementFailure(new SqlFailure('CHANGE_ROLLED_BACK', [DROPPED]))
    // A copy of the table has stored NULL for the values that were still missing.
    if (found.table.id !== table.id) throw new TableReplaced()
    return found
  }
  const holder = newHolder(call.host, call.session)
  try {
    try {
      yield* lock(holder, call, [computingLock(trailerId)], 'nowait', 'session')
      // The last change has the audit note and the idempotency key, because only that decides the outcome.
      const preparing = withoutNote({ ...call, record: null })
      yield* replaceTable(preparing, { ...ddlContext(call, table), table, after }, () => result)
      // The progress view needs the OID that the index has got.
      const added = { ...after, indexes: after.indexes.with(-1, current().index) }
      yield* withNewest(preparing, (newest) =>
        inSchemaTransaction(newest, function* (own) {
          yield* fillHiddenColumns(workOf(own), added, current)
          return message('')
        }),
      )
    } catch (thrown) {
      throw thrown instanceof StatementFailure ? withoutEffect(thrown.error) : thrown
    }
    return yield* withNewest(call, (newest) => startJob(newest, current(), result))
  } catch (thrown) {
    throw thrown instanceof TableReplaced ? new Restart('schema') : thrown
  } finally {
    const left = find(call.tables.definitions)
    if (left !== null && left.table.pending === undefined) yield* remove(call, left)
    holder.close()
  }
}

/** The name of such an index is taken only if its statement succeeds. Throws Restart once the index has moved on. */
export function* waitForComputing(call: StatementCall, { table, index }: NamedIndex): Pauses<never> {
  const busy = new SqlFailure('TABLE_BUSY', [`${table.namespace}.${table.name}`])
  // That statement may have to wait for the locks of this one's transaction.
  if (call.transaction !== null) throw busy
  const isComputing = ({ indexes }: TableDefinition): boolean =>
    indexes.some(({ oid, state }) => oid === index.oid && state === 'computing')
  yield* waitForChange(call.host, call, (definitions) => definitions.tableById(table.id), busy, isComputing)
  throw new Restart('schema')
}

/** The whole statement must start again, and not only its current step. */
class TableReplaced extends Error {}

/** Runs a step with the newest schema and privileges, and again after each Restart. */
function withNewest<Result>(
  call: StatementCall,
  step: (call: StatementCall) => Pauses<Result>,
): Pauses<Result> {
  return runAttempts({
    attempt: () => step(withNewestGrants({ ...call, definitions: call.tables.definitions })),
    restore: () => true,
  })
}

function* startJob(
  call: StatementCall,
  { table, index }: NamedIndex,
  result: StatementResult,
): Pauses<StatementResult> {
  yield* requireIdle(call, [table])
  const indexes = table.indexes.map((each) =>
    each === index ? ({ ...index, state: 'filling' } as const) : each,
  )
  const after = { ...nextVersion(table), indexes }
  return yield* replaceTable(call, { ...ddlContext(call, table), hasRows: true, table, after }, () => result)
}

/** If this fails, the leader removes the index later. */
function remove({ host, tables }: StatementCall, { table, index }: NamedIndex): Pauses {
  const command = removeComputingCommand(table, index, tables.definitions.epoch)
  return wait((done) => host.group.submit(command, () => done()))
}

/**
 * Large writes (P23): statements that change more rows than one local run can. Such a statement makes its table private
 * and writes in batches. Keys by which the table references itself are checked after the last batch.
 */

import type { StatementError } from '../../api/sql.ts'
import { type KeyLink, linksOf } from '../../engine/write-plans/key-link.ts'
import { must } from '../../lib/assert.ts'
import type { BoundWrite } from '../../sql/binder/bound-write.ts'
import type { SqlErrorName } from '../../sql/errors/failure.ts'
import { WRITE_OPERATOR } from '../../sql/executor/operators/write-rows.ts'
import { type Catalogue, keysOf, type TableDefinition } from '../../sql/schema/definition.ts'
import { failed } from '../host.ts'
import { type DdlRun, type DdlStep, inSequence } from '../schema/table-walk.ts'
import { isDeferredIn } from '../transactions/constraint-modes.ts'
import { checkPrivateKeys, copyRefusal, makePrivate, mayBePrivate } from '../transactions/private-tables.ts'
import { stageAll } from '../transactions/staging.ts'

const SIZE_ERRORS: ReadonlySet<SqlErrorName> = new Set([
  'TOO_MANY_ROWS',
  'TOO_MANY_BYTES',
  'TOO_MUCH_FOUND',
  'TOO_MANY_LOCKS',
  'CASCADE_TOO_LARGE',
])

/** Whether a write has failed only because of the number or size of its rows. */
export function isSizeError(error: StatementError): boolean {
  if (error.kind !== 'sql') return error.code === 'TOO_LARGE'
  const { code, values } = error.failure
  return SIZE_ERRORS.has(code) || (code === 'QUERY_TOO_LARGE' && values[0] === WRITE_OPERATOR)
}

/**
 * The other tables that the write's referential actions reach. Null if an action or a RESTRICT leads back to its own
 * table, where one batch would act on the rows of the next.
 */
export function cascadesOf(catalogue: Catalogue, write: BoundWrite): readonly TableDefinition[] | null {
  const { table, verb } = write
  const forms = verb === 'update' ? write.forms : (write.conflict?.update?.forms ?? [])
  const assigned = new Set(forms.flat().map(({ column }) => column))
  const isAffected = ({ key }: KeyLink): boolean =>
    verb === 'delete' || key.parentColumns.some((column) => assigned.has(column))
  // Maps each table to whether its rows are deleted. The loop also visits what it adds.
  const reached = new Map([[table, verb === 'delete']])
  for (const [parent, isDeleted] of reached) {
    for (const link of linksOf(catalogue, parent).incoming) {
      const action = isDeleted ? link.key.onDelete : link.key.onUpdate
      if (action === 'no action' || (parent === table && !isAffected(link))) continue
      if (link.table === table) return null
      if (action !== 'restrict' && !reached.has(link.table))
        reached.set(link.table, isDeleted && action === 'cascade')
    }
  }
  return [...reached.keys()].slice(1)
}

/**
 * Afterward the table has a new id, unless it was private already, and all its rows are staged. The tables in
 * `cascades` become private too if they can. The caller must have checked mayBePrivate() for `table`.
 */
export function beginLargeWrite(
  run: DdlRun,
  table: TableDefinition,
  cascades: readonly TableDefinition[] = [],
): DdlStep {
  const { transaction } = run.call
  const refusal = copyRefusal(run, table)
  if (refusal !== null) return (done) => done(failed(refusal))
  const others = cascades.filter(
    (other) =>
      transaction.tables.rowsOf(other.id) > 0 && mayBePrivate(run, other) && copyRefusal(run, other) === null,
  )
  const postpone: DdlStep = (done) => {
    const { constraints } = transaction.state
    const keys = keysOf(must(transaction.schema.newest.tableByOid(table.oid ?? 0), 'private table'))
    const own = keys.filter((key) => key.parent === table.oid && !isDeferredIn(constraints, key))
    const postponed = new Set(own.map(({ oid }) => oid))
    transaction.restore({ ...transaction.state, constraints: { ...constraints, postponed } })
    done(null)
  }
  const copies = [table, ...others].map(({ oid }) => makePrivate(run, must(oid, 'OID of a table')))
  return inSequence([...copies, stageAll(run), postpone])
}

/** Must follow the last batch. */
export function endLargeWrite(run: DdlRun): DdlStep {
  const { transaction } = run.call
  return (done) => {
    const { postponed, ...constraints } = transaction.state.constraints
    transaction.restore({ ...transaction.state, constraints })
    checkPrivateKeys(run, ({ oid }) => postponed?.has(oid) === true)(done)
  }
}

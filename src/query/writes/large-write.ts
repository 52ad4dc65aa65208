/**
 * Large writes (P23): statements that change more rows than one local run can. Such a statement makes its table private
 * and writes in batches. Keys among the tables that it changes are checked after the last batch.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { linksOfTable, parseLinkKey } from '../../engine/files/file-records.ts'
import { type KeyLink, linksOf } from '../../engine/write-plans/key-link.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { type BlockWrite, operationsOf, type WriteOperation } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type Definitions, foreignKeysOf, type TableDefinition } from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { isDeferrable } from '../../sql/schema/index-keys.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { rowLimitOf } from '../../sql/write-format/row-limit.ts'
import { wait } from '../runtime/driver.ts'
import { isDeferredIn } from '../transactions/constraint-modes.ts'
import { checkPrivateKeys, copyRefusal, makePrivate, mayBePrivate } from '../write-sets/private-tables.ts'
import { stageAll } from '../write-sets/staging.ts'
import { currentTable, type TransactionWork } from '../write-sets/work.ts'

/**
 * The other tables that the write's referential actions reach. Null if an action or a RESTRICT leads back to its own
 * table, where one batch would act on the rows of the next.
 */
export function cascadesOf(definitions: Definitions, write: BlockWrite): readonly TableDefinition[] | null {
  const all = operationsOf(write).map((each) => cascadesOfOperation(definitions, each))
  return all.includes(null) ? null : [...new Set(all.flatMap((tables) => tables ?? []))]
}

function cascadesOfOperation(
  definitions: Definitions,
  write: WriteOperation,
): readonly TableDefinition[] | null {
  const { table, verb } = write
  // F23: one partition's actions could reach the rows of another in a later batch.
  const isReferenced = ({ oid = 0 }: TableDefinition): boolean =>
    definitions.tablesReferencing(oid).length > 0
  if ((verb !== 'insert' || write.conflict?.update) && partitionsOf(definitions, table).some(isReferenced))
    return null
  const forms = verb === 'update' ? write.forms : (write.conflict?.update?.forms ?? [])
  const assigned = new Set(forms.flat().map(({ column }) => column))
  if (assigned.size > 0) for (const { id, generated } of table.columns) if (generated) assigned.add(id)
  const isAffected = ({ key }: KeyLink): boolean =>
    verb === 'delete' || key.parentColumns.some((column) => assigned.has(column))
  // Two keys may reach one table, of which one deletes rows and the other updates them. The loop visits what it adds.
  const reached = [{ parent: table, isDeleted: verb === 'delete' }]
  for (const { parent, isDeleted } of reached) {
    for (const link of linksOf(definitions, parent).incoming) {
      const action = isDeleted ? link.key.onDelete : link.key.onUpdate
      if (action === 'no action' || (parent === table && !isAffected(link))) continue
      if (link.table === table) return null
      const next = { parent: link.table, isDeleted: isDeleted && action === 'cascade' }
      const isKnown = reached.some((each) => each.parent === next.parent && each.isDeleted === next.isDeleted)
      if (action !== 'restrict' && !isKnown) reached.push(next)
    }
  }
  return [...new Set(reached.slice(1).map(({ parent }) => parent))]
}

/**
 * Afterward the table has a new id, unless it was private already, and all its rows are staged. The tables in
 * `cascades` become private too if they can. The caller must have checked mayBePrivate() for `table`. `cause` is
 * the size error of the statement. O17: what is certain to fail is refused before the first copy.
 */
export function* makeWrittenPrivate(
  run: TransactionWork,
  table: TableDefinition,
  cascades: readonly TableDefinition[] = [],
  cause?: StatementError,
): Pauses {
  const { transaction } = run.call
  const overflow =
    cause?.kind === 'sql' && cause.failure.code === 'CASCADE_EXCEEDS_COMMIT' ? cause.failure : null
  const partitions = partitionsOf(transaction.schema.newest, table)
  const required = [table, ...partitions, ...cascades.filter(({ oid }) => `${oid}` === overflow?.values[2])]
  for (const each of required) {
    const refusal = mayBePrivate(run, each)
      ? copyRefusal(run, each, [...partitions, ...cascades])
      : (overflow ?? notPrivate(each))
    if (refusal !== null) throw new StatementFailure(refusal)
  }
  const others = cascades.filter(
    (other) =>
      transaction.tables.rowsOf(other.id) > 0 && mayBePrivate(run, other) && copyRefusal(run, other) === null,
  )
  for (const each of required) yield* refuseFiles(run, each)
  yield* makePrivate(run, table)
  // F23: partitions can come and go until their parent is locked.
  const locked = currentTable(run, table)
  if (locked.partitioning?.revision !== table.partitioning?.revision)
    return yield* makeWrittenPrivate(run, locked, cascades, cause)
  for (const each of partitions) yield* makePrivate(run, each)
  // The copy of a table with uploaded files would fail, whereas a small cascade into it succeeds.
  for (const other of others) if ((yield* findLink(run, other)) === null) yield* makePrivate(run, other)
  yield* stageAll(run)
}

/** Like makeWrittenPrivate(), for a statement that enforces its keys with each batch. endLargeWrite() must follow. */
export function* beginLargeWrite(
  run: TransactionWork,
  planned: TableDefinition,
  cascades: readonly TableDefinition[] = [],
  cause?: StatementError,
): Pauses {
  const { transaction } = run.call
  yield* makeWrittenPrivate(run, planned, cascades, cause)
  const table = currentTable(run, planned)
  const partitions = partitionsOf(transaction.schema.newest, table)
  const changed = new Set([table, ...partitions, ...cascades].map(({ oid }) => oid))
  // A later batch may add the parent of a row, remove a row that has lost its parent, or free a unique value.
  const keys = [table, ...partitions, ...cascades]
    .flatMap(({ oid = 0 }) => transaction.schema.newest.tableByOid(oid) ?? [])
    .filter(({ id }) => transaction.state.writeSet.isPrivate(id))
    .flatMap((own) => [
      ...own.indexes.filter(isDeferrable),
      ...foreignKeysOf(own).filter(
        ({ parent, onDelete }) => parent === own.oid || (changed.has(parent) && onDelete === 'no action'),
      ),
    ])
  const { constraints } = transaction.state
  const postponed = new Set(keys.filter((key) => !isDeferredIn(constraints, key)).map(({ oid }) => oid))
  transaction.restore({ ...transaction.state, constraints: { ...constraints, postponed } })
}

function notPrivate({ name }: TableDefinition): SqlFailure {
  const hint = 'write fewer rows in one statement'
  return new SqlFailure('NOT_SUPPORTED', [
    `a large write while the partition "${name}" cannot be copied`,
    hint,
  ])
}

/** A transaction that has written to the table may have removed its files, which only the copy can tell. */
function* refuseFiles(run: TransactionWork, table: TableDefinition): Pauses {
  const { transaction, environment } = run.call
  const link = yield* findLink(run, table)
  const column =
    link === null ? undefined : fileColumnsOf(table).find(({ id }) => id === parseLinkKey(link).column)
  if (column === undefined || transaction.state.writeSet.has(table.id)) return
  const values = [column.name, table.name, `${limits[rowLimitOf(environment)]}`]
  throw new StatementFailure(new SqlFailure('FILE_IN_LARGE_TRANSACTION', values))
}

/** Finds the key of some link from the table to an uploaded file. */
function* findLink({ host }: TransactionWork, table: TableDefinition): Pauses<ByteString | null> {
  if (fileColumnsOf(table).length === 0) return null
  return yield* wait<ByteString | null>((done) =>
    host.group.readRange(linksOfTable(table.id), 1, (error, links) =>
      host.clock.defer(() => done(error === null ? (links[0]?.key ?? null) : null)),
    ),
  )
}

/** Must follow the last batch. */
export function* endLargeWrite(run: TransactionWork): Pauses {
  const { transaction } = run.call
  const { postponed, ...constraints } = transaction.state.constraints
  transaction.restore({ ...transaction.state, constraints })
  yield* checkPrivateKeys(run, ({ oid }) => postponed?.has(oid) === true)
}

/** Row validation (P22, F16): tests the existing rows against the new checks and indexes of a transaction. */

import { passesCheck } from '../../engine/write-plans/constraints.ts'
import { type CheckShape, shapeOf } from '../../engine/write-plans/table-shape.ts'
import { schemaOf } from '../../engine/write-plans/violations.ts'
import { domainViolation } from '../../sql/ddl/domain-columns.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Waiter } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import { isGateway } from '../../sql/schema/gateway-expressions.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { isUnvalidated, notNullName } from '../../sql/schema/pending-change.ts'
import { type TransactionCall, withNewestSchema } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { blamingRows, buildIndex, validateUnique } from '../transaction/existing-rows.ts'
import { TableWalk } from '../transaction/table-walk.ts'
import { currentTable, type TransactionWork, withoutRestart } from '../transaction/work.ts'
import { RowCompleter } from '../write/row-completer.ts'
import { triggerWaiter } from '../write/triggers/trigger-waiter.ts'

/** `planned` still marks what is new, and `table` is the same definition as the transaction sees it. */
export function validationSteps(
  run: TransactionWork,
  planned: TableDefinition,
  table: TableDefinition,
): Pauses[] {
  const indexes = table.indexes.filter((_index, at) => planned.indexes[at]?.state === 'filling')
  const { writeSet } = run.call.transaction.state
  return [
    ...(planned.checks.some(isUnvalidated) ? [blamingRows(table, checkRows(run, planned))] : []),
    ...indexes.map((index) => blamingRows(table, buildIndex(run, table, index, writeSet), index.name)),
    validateUniqueKeys(run, table, indexes),
  ]
}

/** F14, F36: filling an index finds no conflicts if its constraint is checked after the writes. */
export function* validateUniqueKeys(
  run: TransactionWork,
  table: TableDefinition,
  indexes = table.indexes,
): Pauses {
  for (const index of indexes.filter(isCheckedAfterWrites))
    yield* blamingRows(table, validateUnique(run, table, index), index.name)
}

function checkRows(run: TransactionWork, planned: TableDefinition): Pauses {
  const table = { ...planned, checks: planned.checks.filter(isUnvalidated) }
  const due = table.checks.map(({ condition }) => condition).filter(isGateway)
  if (due.length > 0)
    return new TableWalk(run, table).eachBatch((rows) =>
      onExistingRows(run, table, function* (call, waiter) {
        const completer = new RowCompleter(call, waiter, table, new Set(due))
        for (const { storageKey, bytes } of rows) {
          const broken = yield* completer.brokenCheck(new StoredRow().set(table, storageKey, bytes))
          if (broken !== null) throw oldRowViolation(table, broken)
        }
      }),
    )
  const { checks } = shapeOf(table)
  const context = new GatewayContext(run.host, run.call)
  return new TableWalk(run, table).eachRow(context, (row) => {
    const broken = checks.find((check) => !passesCheck(row, check, context))
    if (broken !== undefined) throw oldRowViolation(table, broken)
  })
}

function oldRowViolation(table: TableDefinition, broken: CheckShape): SqlFailure {
  if (broken.domain !== undefined)
    return domainViolation(table, broken.domain.column, broken.domain.constraint)
  if (broken.isBound) {
    const code =
      table.partitionOf?.bound.kind === 'default' ? 'SOME_ROW_LEAVES_DEFAULT' : 'SOME_ROW_OUTSIDE_PARTITION'
    return new SqlFailure(code, [schemaOf(table.namespace), table.name])
  }
  const column = liveColumns(table).find(({ name }) => notNullName(name) === broken.name)
  return column === undefined
    ? new SqlFailure('SOME_ROW_FAILS_CHECK', [schemaOf(table.namespace), table.name, broken.name])
    : new SqlFailure('COLUMN_HAS_NULLS', [column.name, table.name])
}

/** F16: a task for expressions that can pause. Their routines can neither alter nor write the table. */
export function* onExistingRows(
  run: TransactionWork,
  table: TableDefinition,
  use: (call: TransactionCall, waiter: Waiter) => Pauses,
): Pauses {
  const { control, transaction } = run.call
  function* evaluate(): Pauses {
    const call = withNewestSchema(run.call)
    yield* use(call, yield* triggerWaiter(call))
  }
  const { batchedTable } = transaction
  transaction.batchedTable = currentTable(run, table)
  try {
    yield* control.statement.writing([table], withoutRestart(run.reads.inSlices(run.call, evaluate())))
  } finally {
    transaction.batchedTable = batchedTable
  }
}

/**
 * Existing rows in a transaction's schema change (P22): the steps that give committed and uncommitted rows their
 * entries in new indexes, and validate them against new foreign keys. The transaction already sees the new definition.
 */

import { type BackfillDriver, BackfillScan } from '../../api/backfill-scan.ts'
import { errorOfAnyResult } from '../../api/command-error.ts'
import type { JobSteps } from '../../api/group.ts'
import type { StatementError } from '../../api/sql.ts'
import type { Row } from '../../engine/state/store.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { encodeBuild } from '../../engine/write-plans/build-index.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { withNewKeyForecast } from '../../engine/write-plans/commit-forecast.ts'
import { storedTokens } from '../../engine/write-plans/gin-entries.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { KeyLookups, type ReferencingRow } from '../../engine/write-plans/key-lookups.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { schemaOf } from '../../engine/write-plans/violations.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kindAt, kinds, ownerAt, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import {
  type ForeignKeyDefinition,
  type IndexDefinition,
  isOwned,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import { failed } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { stageIfDueCallback } from './staging.ts'
import { rowRangeOf, TableWalk, type WalkedRow } from './table-walk.ts'
import {
  currentTable,
  inFittingParts,
  inSequence,
  locally,
  type TransactionWork,
  type WorkStep,
} from './work.ts'

/** Reports violations as those of an existing row, and reveals nothing about the rows of other owners (Q12). */
export function blamingRows(table: TableDefinition, step: WorkStep, index = ''): WorkStep {
  const translated = (failure: SqlFailure, isOfRoutine: boolean): SqlFailure => {
    const { code, values, form } = failure
    if (form.isStatementLevel === true || /^(0A|40|5|72)/.test(form.state)) return failure
    if (code === 'COLUMN_HAS_NULLS' && !isOfRoutine) return failure
    if (code === 'NOT_NULL_VIOLATION' && !isOfRoutine)
      return new SqlFailure('COLUMN_HAS_NULLS', [values[2] ?? '', table.name])
    if (isOwned(table)) {
      const hidden = new SqlFailure('ROW_OF_ONE_USER')
      if (form.state === '23503') return new SqlFailure('HIDDEN_ORPHAN', [hidden.message])
      return index === '' ? hidden : new SqlFailure('ROW_BREAKS_INDEX', [hidden.message])
    }
    if (code === 'UNIQUE_VIOLATION') return new SqlFailure('INDEX_HAS_DUPLICATES', values)
    if (code === 'DUPLICATE_VALUE')
      return new SqlFailure('INDEX_HAS_DUPLICATES', [schemaOf(table.namespace), table.name, index, ...values])
    return new SqlFailure(code === 'ROW_FAILS_CHECK' ? 'SOME_ROW_FAILS_CHECK' : code, values)
  }
  return (done) =>
    step((outcome) => {
      // The error of a routine has a report, which can quote the row.
      if (outcome?.error.kind !== 'sql' || (outcome.error.report && !isOwned(table))) done(outcome)
      else done(failed(translated(outcome.error.failure, outcome.error.report !== undefined)))
    })
}

/** The committed rows come first, because only the transaction's own rows can be compared with both kinds. */
export function buildIndex(run: TransactionWork, table: TableDefinition, index: IndexDefinition): WorkStep {
  const { writeSet } = run.call.transaction.state
  if (writeSet.isPrivate(table.id))
    return new TableWalk(run, table).eachBatch((rows) =>
      inFittingParts(rows, (part) => indexRows(run, table, index, part), stageIfDueCallback(run)),
    )
  const { from, to } = rowRangeOf(table)
  const changed = [...writeSet.range(from, to)].filter(({ key }) => kindAt(key) === kinds.row)
  const written = changed.flatMap(({ key, value: { bytes } }) => (bytes ? { storageKey: key, bytes } : []))
  const own = written.length === 0 ? inSequence([]) : indexRows(run, table, index, written)
  if (run.host.group.state.tables.rowsOf(table.id) === 0) return own
  // Rows expire whatever the locks are, and would leave their entries behind.
  if (table.kind === 'stream') return (done) => done(failed(new SqlFailure('STREAM_INDEX_IN_TRANSACTION')))
  const replaced = changed.flatMap(({ key, value }) =>
    isGinIndex(index) && value.replacedSeq > 0 ? key : [],
  )
  const recount = replaced.length > 0 ? [countTokens(run, table, replaced)] : []
  return inSequence([...recount, storeEntries(run, table, index), own])
}

/** F19: the commit extracts the tokens of the committed rows that it replaces, even those that a build has left out. */
function countTokens(run: TransactionWork, table: TableDefinition, keys: readonly ByteString[]): WorkStep {
  const keyspace = TableKeyspace.visibleTo(run.call.actor.owner, table)
  return locally(run, (context) => {
    const { committed, meter } = context
    const budget = new WriteBudget()
    committed.need(keys)
    for (const key of keys) {
      const bytes = committed.get(key)
      if (bytes === null) continue
      const row = new StoredRow(meter).set(table, key, bytes)
      const { count } = storedTokens(keyspace, shapeOf(table).gins, row, keySuffix(key), meter)
      budget.takeTokens(count)
      // The new version of the row is counted when it enters the index.
      context.recountTokens(key, count)
    }
  })
}

/** The scan needs no read barrier, because this node has applied the command that begins the build. */
function storeEntries(
  { host, reads, call }: TransactionWork,
  table: TableDefinition,
  index: IndexDefinition,
): WorkStep {
  return (done) => {
    const fail = (error: StatementError): void => done({ kind: 'error', error: { ...error, effect: 'none' } })
    let refusal: StatementError | null = null
    const driver: BackfillDriver = {
      skips: (key) => call.transaction.state.writeSet.get(key) !== undefined,
      *read(range, limit, valueBytes) {
        return (yield (resume) =>
          host.group.readRange(
            range,
            limit,
            (error, rows) => host.clock.defer(() => (error ? fail(reads.errorOf(error)) : resume(rows))),
            valueBytes,
          )) as Row[]
      },
      *submit(keys) {
        const command = {
          spec: writePlanCommands.buildIndex,
          database: 0,
          args: encodeBuild(table, index, keys),
        }
        return (yield (resume) =>
          holderOf(host, call.session).writeKeepingLocks(call, command, (result) => {
            refusal = 'kind' in result ? result : errorOfAnyResult(result)
            if ('reply' in result) resume(result.reply)
            else fail(must(refusal, 'error of a build'))
          })) as Buffer
      },
    }
    function* build(): JobSteps {
      const scan = new BackfillScan(table)
      yield* driver.submit([])
      if (refusal === null) while ((yield* scan.step(driver)) === 'more') refusal = null
    }
    const steps = build()
    const resume = (value?: unknown): void => {
      if (call.control.failure !== null) return done(failed(call.control.failure))
      const next = steps.next(value)
      if (!next.done) next.value(resume)
      else if (refusal === null) done(null)
      else fail(refusal)
    }
    resume()
  }
}

/** Adds the entries of these rows to the write set. */
function indexRows(
  run: TransactionWork,
  table: TableDefinition,
  index: IndexDefinition,
  rows: readonly WalkedRow[],
): WorkStep {
  const shape = shapeOf(table)
  const built = must(
    shape.indexes.find(({ definition }) => definition === index),
    'new index',
  )
  const keyspace = TableKeyspace.visibleTo(run.call.actor.owner, table)
  return locally(run, (context) => {
    const found = rows.map(({ storageKey, bytes }) => ({
      key: keySuffix(storageKey),
      row: new StoredRow(context.meter).set(table, storageKey, bytes),
    }))
    new TableRows(context, shape, keyspace, new WriteBudget(), true).backfillIndex(built, found)
  })
}

/** Checks that each row of the table has its parent. */
export function keyValidation(
  run: TransactionWork,
  planned: TableDefinition,
  { name }: ForeignKeyDefinition,
): WorkStep {
  const validate: WorkStep = (done) => {
    const table = currentTable(run, planned)
    const { transaction } = run.call
    const { state } = transaction
    transaction.restore({ ...state, writeSet: withNewKeyForecast(state.writeSet, table.id) })
    new TableWalk(run, table).eachBatch((rows) =>
      locally(run, (context) => {
        const { definitions } = context.tables
        const { outgoing } = linksOf(definitions, must(definitions.tableById(table.id), 'referencing table'))
        const link = must(
          outgoing.find(({ key }) => key.name === name),
          'foreign key',
        )
        const byOwner = new Map<string, ReferencingRow[]>()
        for (const { storageKey, bytes } of rows) {
          const owner = isOwned(table) ? ownerAt(storageKey) : ''
          const own = byOwner.get(owner) ?? []
          own.push({ link, row: new StoredRow(context.meter).set(table, storageKey, bytes) })
          byOwner.set(owner, own)
        }
        context.rows.needEach([...byOwner], ([owner, own]) => {
          const orphan = new KeyLookups(context, owner).firstOrphan(own, false)
          if (orphan !== null) throw link.orphanFailure(orphan.row)
        })
      }),
    )(done)
  }
  return blamingRows(planned, validate)
}

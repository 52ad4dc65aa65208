/**
 * Existing rows in a transaction's schema change (P22): the steps that give committed and uncommitted rows their
 * entries in new indexes, and validate them against new foreign keys. The transaction already sees the new definition.
 */

import { type BackfillDriver, BackfillScan, backfillKeys } from '../../api/backfill-scan.ts'
import { errorOfAnyResult, StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { duplicateFailure } from '../../engine/write-plans/append.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { encodeBuild } from '../../engine/write-plans/build-index.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { withNewKeyForecast } from '../../engine/write-plans/commit-forecast.ts'
import { splitEntry } from '../../engine/write-plans/deferrable-keys.ts'
import { ExclusionSearch } from '../../engine/write-plans/exclusion-search.ts'
import { storedTokens } from '../../engine/write-plans/gin-entries.ts'
import { type KeyLink, linksOf } from '../../engine/write-plans/key-link.ts'
import { KeyLookups } from '../../engine/write-plans/key-lookups.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { type IndexShape, shapeOf, type TableShape } from '../../engine/write-plans/table-shape.ts'
import { schemaOf } from '../../engine/write-plans/violations.ts'
import type { WriteSet, WrittenEntry } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Command } from '../../protocol/commands.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { NO_PAUSE, type PauseReason, type Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, ownerAt, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import {
  type Definitions,
  type ForeignKeyDefinition,
  type IndexDefinition,
  isOwned,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import { buildInBulk, type IndexWork, suitsBulkBuild } from '../backfill/bulk-build.ts'
import { readRange } from '../backfill/changed-rows.ts'
import { scanForeignKey } from '../backfill/constraint-scans.ts'
import { showIndexProgress } from '../backfill/index-progress.ts'
import { asErrorOfTable } from '../privileges/hidden-values.ts'
import { thrownError } from '../runtime/outcome.ts'
import { Batcher } from './batcher.ts'
import { hasTooManyTokens } from './obstacles.ts'
import { eachWrittenBatch, stepReader, TableWalk, type WalkedRow, writtenRows } from './table-walk.ts'
import {
  checkCanceled,
  currentTable,
  locally,
  spillIfDue,
  type TransactionWork,
  withoutEffect,
  writeUncommitted,
} from './work.ts'

/** Reports violations as those of an existing row, and reveals nothing about the rows of other owners (Q12). */
export function* blamingRows(table: TableDefinition, work: Pauses, index = ''): Pauses {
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
    if (code === 'EXCLUSION_VIOLATION') return new SqlFailure('EXCLUSION_HAS_CONFLICTS', values)
    if (code === 'DUPLICATE_VALUE')
      return new SqlFailure('INDEX_HAS_DUPLICATES', [schemaOf(table.namespace), table.name, index, ...values])
    return asErrorOfTable(
      new SqlFailure(code === 'ROW_FAILS_CHECK' ? 'SOME_ROW_FAILS_CHECK' : code, values),
      table,
    )
  }
  try {
    yield* work
  } catch (thrown) {
    const error = thrownError(thrown)
    // The error of a routine has a report, which can quote the row.
    if (error?.kind !== 'sql' || (error.report && !isOwned(table))) throw thrown
    throw new StatementFailure(translated(error.failure, error.report !== undefined))
  }
}

/**
 * Indexes the rows as `writeSet` shows them. The committed rows come first, because only the transaction's own rows can
 * be compared with both kinds.
 */
export function* buildIndex(
  run: TransactionWork,
  table: TableDefinition,
  index: IndexDefinition,
  writeSet: WriteSet,
): Pauses {
  const inBatches = <Item>(items: readonly Item[], step: (batch: readonly Item[]) => Pauses): Pauses =>
    new Batcher(items.length).each(items, {
      run: step,
      isTooLarge: hasTooManyTokens,
      after: () => spillIfDue(run),
    })
  const add = (rows: readonly WalkedRow[]): Pauses =>
    inBatches(rows, (batch) => indexRows(run, table, index, batch))
  if (writeSet.isPrivate(table.id)) return yield* new TableWalk(run, table, { writeSet }).eachBatch(add)
  const { actor } = run.call
  const eachBatch = (handle: (batch: readonly WrittenEntry[]) => Pauses<unknown>): Pauses =>
    writeSet.has(table.id)
      ? eachWrittenBatch(run, [table], writtenRows(writeSet, table, actor.owner), handle)
      : NO_PAUSE
  if (run.host.group.state.tables.rowsOf(table.id) > 0) {
    // Rows expire whatever the locks are, and would leave their entries behind.
    if (table.kind === 'stream') throw new SqlFailure('STREAM_INDEX_IN_TRANSACTION')
    if (isGinIndex(index))
      yield* eachBatch((batch) => {
        const replaced = batch.flatMap(({ key, value }) => (value.replacedSeq > 0 ? key : []))
        return inBatches(replaced, (keys) => countTokens(run, table, keys))
      })
    yield* storeEntries(run, table, index)
  }
  yield* eachBatch((batch) =>
    add(batch.flatMap(({ key, value: { bytes } }) => (bytes ? { storageKey: key, bytes } : []))),
  )
}

/** F19: the commit extracts the tokens of the committed rows that it replaces, even those that a build has left out. */
function countTokens(run: TransactionWork, table: TableDefinition, keys: readonly ByteString[]): Pauses {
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

/** The scans need no read barrier, because this node has applied the command that begins the build. */
function* storeEntries(run: TransactionWork, table: TableDefinition, index: IndexDefinition): Pauses {
  const { host, call } = run
  const { writeSet } = call.transaction.state
  let lastError: StatementError | null = null
  function* send(spec: Command['spec'], args: readonly Buffer[]): Pauses<Buffer> {
    checkCanceled(call)
    const result = yield* writeUncommitted(run, { spec, database: 0, args })
    checkCanceled(call)
    lastError = errorOfAnyResult(result)
    return result.reply
  }
  const failure = (): StatementFailure => withoutEffect(must(lastError, 'error of a build'))
  const driver: BackfillDriver<PauseReason, void> = {
    skips: writeSet.has(table.id) ? (key) => writeSet.get(key) !== undefined : undefined,
    read: (range, limit, valueBytes) => readRange(run, range, limit, valueBytes),
    submit: (keys) => send(writePlanCommands.buildIndex, encodeBuild(table, index, keys)),
  }
  const work: IndexWork = {
    ...stepReader(run),
    view: (stored) => stored,
    table,
    skips: driver.skips,
    *confirm(keys) {
      if ((yield* backfillKeys(table, keys, driver.submit)) !== null) throw failure()
    },
    store: (args) => send(writePlanCommands.storeEntries, args),
    report: (progress) => showIndexProgress(call, table, index, progress),
  }
  showIndexProgress(call, table, index, null)
  try {
    if (isErrorReply(yield* driver.submit([]))) throw failure()
    if (suitsBulkBuild(host, table) && (yield* buildInBulk(work, shapeOfIndex(table, index)))) return
    const scan = new BackfillScan(table)
    for (let outcome = yield* scan.step(driver); outcome !== 'end'; outcome = yield* scan.step(driver))
      if (outcome !== 'more') throw failure()
  } finally {
    call.session.indexProgress = undefined
  }
}

function shapeOfIndex(table: TableDefinition, index: IndexDefinition): IndexShape {
  return must(
    shapeOf(table).indexes.find(({ definition }) => definition === index),
    'new index',
  )
}

/** Adds the entries of these rows to the write set. */
function indexRows(
  run: TransactionWork,
  table: TableDefinition,
  index: IndexDefinition,
  rows: readonly WalkedRow[],
): Pauses {
  const shape = shapeOf(table)
  const built = shapeOfIndex(table, index)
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
export function* validateKey(
  run: TransactionWork,
  planned: TableDefinition,
  { name }: ForeignKeyDefinition,
): Pauses {
  const table = currentTable(run, planned)
  const { transaction } = run.call
  const { state } = transaction
  transaction.restore({ ...state, writeSet: withNewKeyForecast(state.writeSet, table.id) })
  const linkIn = (definitions: Definitions): KeyLink => {
    const { outgoing } = linksOf(definitions, must(definitions.tableById(table.id), 'referencing table'))
    return must(
      outgoing.find(({ key }) => key.name === name),
      'foreign key',
    )
  }
  const reader = stepReader(run)
  function* confirm(keys: readonly ByteString[]): Pauses {
    for (const key of keys) {
      yield* locally(run, (context) => {
        const bytes = context.rows.get(key)
        if (bytes === null) return
        const link = linkIn(context.tables.definitions)
        const row = new StoredRow(context.meter).set(table, key, bytes)
        const lookups = new KeyLookups(context, isOwned(table) ? ownerAt(key) : '')
        if (lookups.firstOrphan([{ link, row }], false) !== null) throw link.orphanFailure(row)
      })
    }
  }
  const link = linkIn(transaction.privateState().definitions)
  yield* blamingRows(planned, scanForeignKey({ ...reader, table, confirm, report: () => {} }, link))
}

/**
 * Validation of a deferrable unique constraint (F14) by a scan of its index, in which equal values are adjacent. The
 * rows of an exclusion constraint (F36) are checked one by one. It is for new constraints and for tables whose changes
 * are not known. The table must be locked exclusively.
 */
export function* validateUnique(
  run: TransactionWork,
  planned: TableDefinition,
  { id }: IndexDefinition,
): Pauses {
  const table = currentTable(run, planned)
  const shape = shapeOf(table)
  const index = must(
    shape.indexes.find(({ definition }) => definition.id === id),
    'index of a constraint',
  )
  if (index.definition.exclusionOperators !== undefined) return yield* validateExclusion(run, shape, index)
  let previous: ByteString | null = null
  let duplicate: ByteString | null = null
  yield* new TableWalk(run, table, { index: id }).eachKey((entry) => {
    const { prefix, rowKey } = splitEntry(index, entry)
    if (prefix !== null && prefix === previous)
      duplicate = TableKeyspace.visibleTo(isOwned(table) ? ownerAt(entry) : '', table).row(rowKey)
    previous = prefix
    return duplicate === null
  })
  const key = duplicate
  if (key === null) return
  // A key does not keep the exact form of every value.
  yield* locally(run, (context) => {
    const row = new StoredRow(context.meter).set(table, key, must(context.rows.get(key), 'indexed row'))
    throw duplicateFailure(context, shape, index, row)
  })
}

function validateExclusion(run: TransactionWork, shape: TableShape, index: IndexShape): Pauses {
  const { table } = shape
  const keyspace = TableKeyspace.of(table, '')
  return new TableWalk(run, table).eachBatch((rows) =>
    locally(run, (context) => {
      const search = new ExclusionSearch(context, { shape, keyspace }, index)
      const keys = rows.flatMap(({ storageKey, bytes }) => {
        const key = search.keyOf(new StoredRow(context.meter).set(table, storageKey, bytes))
        return key === null ? [] : [[keySuffix(storageKey), key] as const]
      })
      const found = search.firstConflict(new Map(keys))
      if (found !== null) throw search.failure(...found)
    }),
  )
}

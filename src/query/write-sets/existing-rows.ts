/**
 * Existing rows in a transaction's schema change (P22): the steps that give committed and uncommitted rows their
 * entries in new indexes, and validate them against new foreign keys. The transaction already sees the new definition.
 */

import { errorOfAnyResult } from '../../api/command-error.ts'
import { processedKeys } from '../../engine/write-plans/backfill.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { encodeBuild } from '../../engine/write-plans/build-index.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { storedTokens } from '../../engine/write-plans/gin-entries.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { KeyLookups, type ReferencingRow } from '../../engine/write-plans/key-lookups.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { schemaOf } from '../../engine/write-plans/violations.ts'
import { WriteSet } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  keySuffix,
  kindAt,
  kinds,
  ownerAt,
  stripTablePrefix,
  TableKeyspace,
} from '../../sql/rows/storage-keys.ts'
import {
  type ForeignKeyDefinition,
  type IndexDefinition,
  isOwned,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import { failed } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { stageIfDue } from './staging.ts'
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
  const translated = (failure: SqlFailure): SqlFailure => {
    const { code, values, form } = failure
    if (form.isStatementLevel === true || /^(0A|40|5|72)/.test(form.state)) return failure
    if (isOwned(table)) {
      const hidden = new SqlFailure('ROW_OF_ONE_USER')
      if (form.state === '23503') return new SqlFailure('HIDDEN_ORPHAN', [hidden.message])
      return index === '' ? hidden : new SqlFailure('ROW_BREAKS_INDEX', [hidden.message])
    }
    if (code === 'UNIQUE_VIOLATION') return new SqlFailure('INDEX_HAS_DUPLICATES', values)
    if (code === 'DUPLICATE_VALUE')
      return new SqlFailure('INDEX_HAS_DUPLICATES', [schemaOf(table.namespace), table.name, index, ...values])
    if (code === 'NOT_NULL_VIOLATION')
      return new SqlFailure('COLUMN_HAS_NULLS', [values[2] ?? '', table.name])
    return new SqlFailure(code === 'ROW_FAILS_CHECK' ? 'SOME_ROW_FAILS_CHECK' : code, values)
  }
  return (done) =>
    step((outcome) => {
      // The error of a routine has a report, which can quote the row.
      if (outcome?.error.kind !== 'sql' || (outcome.error.report && !isOwned(table))) done(outcome)
      else done(failed(translated(outcome.error.failure)))
    })
}

/** The committed rows come first, because only the transaction's own rows can be compared with both kinds. */
export function buildIndex(run: TransactionWork, table: TableDefinition, index: IndexDefinition): WorkStep {
  const { writeSet } = run.call.transaction.state
  if (writeSet.isPrivate(table.id))
    return new TableWalk(run, table).eachBatch((rows) =>
      inFittingParts(rows, (part) => indexRows(run, table, index, part), stageIfDue(run)),
    )
  const { from, to } = rowRangeOf(table)
  const written = [...writeSet.range(from, to)].flatMap(({ key: storageKey, value: { bytes } }) =>
    bytes === null || kindAt(storageKey) !== kinds.row ? [] : { storageKey, bytes },
  )
  const own = written.length === 0 ? inSequence([]) : indexRows(run, table, index, written)
  if (run.host.group.state.tables.rowsOf(table.id) === 0) return own
  // Rows expire whatever the locks are, and would leave their entries behind.
  if (table.kind === 'stream') return (done) => done(failed(new SqlFailure('STREAM_INDEX_IN_TRANSACTION')))
  const batches = new TableWalk(run, table, WriteSet.EMPTY).eachBatch((rows) => {
    const keys = rows
      .filter(({ storageKey }) => writeSet.get(storageKey) === undefined)
      .map(({ storageKey }) => (isOwned(table) ? stripTablePrefix : keySuffix)(storageKey))
    const replaced = isGinIndex(index) ? rows.filter(({ storageKey }) => writeSet.get(storageKey)) : []
    return inSequence([
      ...(keys.length > 0 ? [storeEntries(run, table, index, keys)] : []),
      ...(replaced.length > 0 ? [countTokens(run, table, replaced)] : []),
    ])
  })
  return inSequence([storeEntries(run, table, index, []), batches, own])
}

/** F19: the commit extracts the tokens of the committed rows that it replaces, even those that a build has left out. */
function countTokens(run: TransactionWork, table: TableDefinition, rows: readonly WalkedRow[]): WorkStep {
  const keyspace = TableKeyspace.visibleTo(run.call.actor.owner, table)
  return locally(run, (context) => {
    const { meter } = context
    for (const { storageKey, bytes } of rows) {
      const row = new StoredRow(meter).set(table, storageKey, bytes)
      const { count } = storedTokens(keyspace, shapeOf(table).gins, row, keySuffix(storageKey), meter)
      // The new version of the row is counted when it enters the index.
      context.recountTokens(storageKey, count)
    }
  })
}

/** A batch that is too large for one command is split. */
function storeEntries(
  run: TransactionWork,
  table: TableDefinition,
  index: IndexDefinition,
  keys: readonly ByteString[],
): WorkStep {
  const { host, call } = run
  const part = (from: number, to?: number): WorkStep => storeEntries(run, table, index, keys.slice(from, to))
  return (done) => {
    const command = { spec: writePlanCommands.buildIndex, database: 0, args: encodeBuild(table, index, keys) }
    holderOf(host, call.session).writeKeepingLocks(call, command, (result) => {
      const error = 'kind' in result ? result : errorOfAnyResult(result)
      const count = 'reply' in result ? processedKeys(result.reply, keys.length) : null
      if (count === null)
        return done({ kind: 'error', error: { ...must(error, 'error of a build'), effect: 'none' } })
      if (error === null) return count < keys.length ? part(count)(done) : done(null)
      inSequence([part(0, keys.length >> 1), part(keys.length >> 1)])(done)
    })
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

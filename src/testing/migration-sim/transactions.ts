/**
 * Transaction model: what a statement sees, and what it makes of its transaction and of the committed state. The model
 * has no locks. A missing lock shows as a result that no order of the statements explains.
 */
import { must } from '../../lib/assert.ts'
import { LOW_ROW_LIMIT } from '../node-sim/transactions/row-limit.ts'
import { DEFERRED, NOT_DEFERRABLE } from './alter-table.ts'
import { checkConstraints, orphansOf } from './constraints.ts'
import { ModelExecution, type ModeledStatement, type ModelResult } from './execution.ts'
import { type DatabaseEntry, DatabaseModel, type ModelChanges, partitionOf } from './model.ts'

type Control = { readonly sql: string } & (
  | { readonly kind: 'begin'; readonly isRepeatable: boolean }
  | { readonly kind: 'commit' | 'rollback' | 'savepoint' }
  | { readonly kind: 'release' | 'rollback to'; readonly position: number }
  | { readonly kind: 'set constraints'; readonly mode: Work['mode'] }
)

export type SessionStatement = ModeledStatement | Control

export const COMMIT: SessionStatement = { kind: 'commit', sql: 'COMMIT' }
export const ROLLBACK: SessionStatement = { kind: 'rollback', sql: 'ROLLBACK' }

/** What a savepoint restores. */
interface Work {
  readonly changes: ModelChanges
  /** The committed entries that the changes replace. Nobody else may change them before the commit. */
  readonly bases: ModelChanges
  readonly replaced: readonly string[]
  readonly mode: 'DEFERRED' | 'IMMEDIATE' | null
  /** It has written or rewritten rows while a foreign key was deferred. */
  readonly hasDeferredChecks: boolean
}

export interface ModelTransaction {
  /** Null under read committed. */
  readonly snapshot: DatabaseModel | null
  readonly work: Work
  readonly savepoints: readonly Work[]
  readonly hasFailed: boolean
  /** The rows that it has written or copied, including those that it has rolled back. */
  readonly writtenRows: number
}

/** The state after a statement, if it succeeds. */
export interface PredictedOutcome {
  readonly execution: ModelExecution
  readonly result?: ModelResult
  readonly committed: DatabaseModel
  readonly transaction: ModelTransaction | null
}

const NO_WORK: Work = {
  changes: new Map(),
  bases: new Map(),
  replaced: [],
  mode: null,
  hasDeferredChecks: false,
}

/** `earlier` is the committed state that the statement reads, if that is not the newest. */
export function execute(
  statement: SessionStatement,
  committed: DatabaseModel,
  transaction: ModelTransaction | null,
  earlier = committed,
): PredictedOutcome {
  if (!('apply' in statement)) return control(statement, committed, transaction)
  const work = transaction?.work ?? NO_WORK
  const seen = earlier.with(work.changes)
  const newest = statement.kind === 'query' || earlier === committed ? seen : committed.with(work.changes)
  const execution = new ModelExecution(newest, seen, transaction?.snapshot != null)
  execution.isRestricted = statement.isRestricted === true
  const result = execution.attempt(() => statement.apply(execution) ?? undefined)
  const isDeferred = ({ timing }: DatabaseEntry<'key'>): boolean =>
    transaction !== null &&
    timing !== NOT_DEFERRABLE &&
    (work.mode ? work.mode === 'DEFERRED' : timing === DEFERRED)
  const { changes, replaced, model } = execution
  if (changes.size > 0) execution.attempt(() => checkConstraints(execution, isDeferred))
  if (transaction === null) return { execution, result, committed: committed.with(changes), transaction }
  if (statement.kind === 'ddl' && work.hasDeferredChecks) execution.permitted.add('55006')
  const next: Work = {
    ...work,
    changes: new Map([...work.changes, ...changes]),
    bases: new Map([
      ...[...changes.keys()].map((id) => [id, committed.get(id) ?? null] as const),
      ...work.bases,
    ]),
    replaced: [...work.replaced, ...replaced],
    hasDeferredChecks:
      work.hasDeferredChecks ||
      ((statement.kind === 'write' || replaced.length > 0) && model.all('key').some(isDeferred)),
  }
  const writtenRows =
    transaction.writtenRows +
    changes.size +
    (statement.kind === 'draw' ? 1 : 0) +
    replaced.flatMap((id) => model.all('row', id)).length
  return { execution, result, committed, transaction: { ...transaction, work: next, writtenRows } }
}

/** P19: an error undoes the work since the last savepoint at once. */
export function afterError(
  { kind }: SessionStatement,
  before: ModelTransaction | null,
  { transaction }: PredictedOutcome,
): ModelTransaction | null {
  if (before === null || kind === 'commit') return null
  const { writtenRows } = transaction ?? before
  return { ...before, work: before.savepoints.at(-1) ?? NO_WORK, hasFailed: true, writtenRows }
}

/**
 * What a repeatable read transaction may read. Its rows are those of the snapshot, except in tables that it has
 * rewritten. The definitions are those of the snapshot or, as in PostgreSQL, the newest.
 */
export function snapshotsOf(
  snapshot: DatabaseModel,
  { work }: ModelTransaction,
  committed: DatabaseModel,
): DatabaseModel[] {
  if (snapshot === committed) return [snapshot]
  // A partition that it has dropped takes along the rows that only the snapshot has.
  const isDropped = (row: DatabaseEntry<'row'>): boolean =>
    work.changes.get(partitionOf(snapshot, row)?.id ?? '') === null
  let rowSets = [snapshot.all('row').filter((row) => !isDropped(row))]
  // Not every change of a type rewrites its table.
  for (const table of new Set(work.replaced))
    rowSets = rowSets.flatMap((rows) => [
      rows,
      [...rows.filter(({ owner }) => owner !== table), ...committed.all('row', table)],
    ])
  return [snapshot, committed].flatMap(({ entries }) =>
    rowSets.map((rows) => DatabaseModel.of([...entries.filter(({ kind }) => kind !== 'row'), ...rows])),
  )
}

function control(
  statement: Control,
  committed: DatabaseModel,
  open: ModelTransaction | null,
): PredictedOutcome {
  const execution = new ModelExecution(committed)
  const leaving = (transaction: ModelTransaction | null): PredictedOutcome => ({
    execution,
    committed,
    transaction,
  })
  if (statement.kind === 'rollback') return leaving(null)
  if (statement.kind === 'begin') {
    const snapshot = statement.isRepeatable ? committed : null
    return leaving({ snapshot, work: NO_WORK, savepoints: [], hasFailed: false, writtenRows: 0 })
  }
  const transaction = must(open, 'transaction')
  const { work, savepoints } = transaction
  switch (statement.kind) {
    case 'savepoint':
      return leaving({ ...transaction, savepoints: [...savepoints, work] })
    case 'release':
      return leaving({ ...transaction, savepoints: savepoints.slice(0, statement.position) })
    case 'rollback to': {
      const kept = savepoints.slice(0, statement.position + 1)
      const restored = must(kept.at(-1), 'savepoint')
      // P23: staging cannot be undone.
      if (transaction.writtenRows >= LOW_ROW_LIMIT && restored.changes.size > 0)
        execution.permitted.add('0A000')
      return leaving({ ...transaction, savepoints: kept, work: restored, hasFailed: false })
    }
    case 'set constraints': {
      const { mode } = statement
      if (mode === 'IMMEDIATE') checkWork(execution, work)
      const hasDeferredChecks = work.hasDeferredChecks && mode === 'DEFERRED'
      return leaving({ ...transaction, work: { ...work, mode, hasDeferredChecks } })
    }
    default:
      checkWork(execution, work)
      return { execution, committed: execution.model, transaction: null }
  }
}

/** Applies the net changes of a transaction to the committed state, and checks the result. */
function checkWork(execution: ModelExecution, { changes, bases, replaced }: Work): void {
  execution.change(changes)
  execution.replaced.push(...replaced)
  const { before, model, errors } = execution
  for (const [id, base] of bases) {
    const isOfDroppedTable = base !== null && base.kind !== 'row' && changes.get(base.owner) === null
    if ((before.get(id) ?? null) !== base && !isOfDroppedTable) errors.add(`a lost update of ${id}`)
  }
  for (const { id, owner, partOf = [], needs = [] } of model.entries)
    for (const other of [owner, ...partOf, ...needs])
      if (other && !model.get(other)) errors.add(`${id} without ${other}`)
  execution.attempt(() => checkConstraints(execution, () => false))
  // The net changes do not show whether these orphans are older than their key.
  for (const key of model.all('key'))
    if (
      changes.has(key.id) &&
      key.timing !== NOT_DEFERRABLE &&
      execution.attempt(() => orphansOf(model, key))?.length
    )
      execution.permitted.add('23503')
}

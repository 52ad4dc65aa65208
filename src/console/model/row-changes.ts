/**
 * The changes of a grid, with the reason for any that had no effect. A statement skips a row without an error if the
 * row has changed, if a policy excludes it, or if a trigger says so. The rows are counted before and after it to tell
 * these apart, and a cause is named only if the table has it.
 */
import { count, counted, listed } from '../text/format.ts'
import { type GuardedEvent, type Relation, type RunText, readRowGuards } from './catalog.ts'
import type { RowFilter } from './row-query.ts'
import {
  type CellChange,
  cellOf,
  countUnchanged,
  deleteRows,
  insertRow,
  readAgain,
  type SeenRow,
  updateRow,
} from './rows.ts'

/** An edit that did not take effect as entered. */
export interface MissedEdit {
  readonly message: string
  /** null if the row can no longer be found. */
  readonly now: SeenRow | null
  /** Another change came first, so the edit can be saved over it. */
  readonly isStale: boolean
}

interface Shortfall {
  /** Another change came first. */
  readonly isStale: boolean
  readonly done: number
  readonly reason: string
}

/** Returns filters that find the new row, if the account can look for it. */
export async function addRow(
  run: RunText,
  relation: Relation,
  values: readonly CellChange[],
): Promise<readonly RowFilter[]> {
  const key = await insertRow(run, relation, values)
  if (key !== null) return key
  const { triggers } = await readRowGuards(run, relation, 'INSERT')
  throw new Error(`Not added: ${triggerNamed(triggers)} skipped the row, and may have stored it elsewhere.`)
}

/** Returns null if the edit was saved. */
export async function saveRow(
  run: RunText,
  relation: Relation,
  row: SeenRow,
  changes: readonly CellChange[],
): Promise<MissedEdit | null> {
  const write = async (): Promise<number> => Number(await updateRow(run, relation, row, changes))
  const shortfall = await attempt(run, relation, [row], 'UPDATE', write)
  // The row is saved, so a failure to look at it again must not be reported as that of the edit.
  if (shortfall === null) return findReverted(run, relation, row, changes).catch(() => null)
  const now = await readAgain(run, relation, row)
  const { isStale } = shortfall
  if (!isStale) return { message: `Not saved: ${shortfall.reason}`, now, isStale }
  // After a failover or a cancellation, the other change is often an earlier attempt at this one.
  if (now !== null && changes.every(([name, value]) => cellOf(relation, now, name) === value))
    return { message: 'The row already has what you entered.', now, isStale: false }
  const gone = relation.key.length > 0 ? 'deleted, or its key was changed,' : 'changed or deleted'
  const hidden = now === null && relation.isUnderPolicies ? ', or a policy now hides it' : ''
  const message = `Not saved: the row was ${now === null ? gone : 'changed'} after it was loaded${hidden}.`
  return { message, now, isStale }
}

/** Throws unless all rows were deleted. */
export async function removeRows(run: RunText, relation: Relation, rows: readonly SeenRow[]): Promise<void> {
  const shortfall = await attempt(run, relation, rows, 'DELETE', () => deleteRows(run, relation, rows))
  if (shortfall === null) return
  const { done, reason } = shortfall
  const outcome =
    done === 0 ? 'Nothing was deleted' : `Deleted only ${count(done)} of ${counted(rows.length, 'row')}`
  throw new Error(`${outcome}: ${reason}`)
}

/** `write` returns the number of rows that it changed. Returns null if that is all of them. */
async function attempt(
  run: RunText,
  relation: Relation,
  rows: readonly SeenRow[],
  event: GuardedEvent,
  write: () => Promise<number>,
): Promise<Shortfall | null> {
  const row = rows.length === 1 ? 'the row' : 'a selected row'
  const hidden = relation.isUnderPolicies ? ', or a policy now hides it' : ''
  const stale = `${row} was changed or deleted after it was loaded${hidden}. Select the rows again.`
  if ((await countUnchanged(run, relation, rows)) < rows.length)
    return { isStale: true, done: 0, reason: stale }
  const done = await write()
  if (done === rows.length) return null
  const found = await Promise.all([
    countUnchanged(run, relation, rows),
    readRowGuards(run, relation, event),
  ]).catch(() => null)
  if (found === null) return { isStale: false, done, reason: 'the reason could not be read.' }
  const [unchanged, { isUnderPolicies, triggers }] = found
  if (done + unchanged < rows.length) {
    if (triggers.length === 0) return { isStale: true, done, reason: stale }
    const reason = `${triggerNamed(triggers)} changed ${row} instead, unless another session did at that moment.`
    return { isStale: false, done, reason }
  }
  const skipped = done > 0 ? 'the rest' : rows.length === 1 ? 'the row' : 'these rows'
  const causes = [
    isUnderPolicies && `the table's policies do not let this account ${event.toLowerCase()} ${skipped}`,
    (triggers.length > 0 || !isUnderPolicies) && `${triggerNamed(triggers)} skipped ${skipped}`,
  ]
  return { isStale: false, done, reason: `${causes.filter(Boolean).join(', or ')}.` }
}

/** A trigger can also let an update through, but put the old values back. */
async function findReverted(
  run: RunText,
  relation: Relation,
  row: SeenRow,
  changes: readonly CellChange[],
): Promise<MissedEdit | null> {
  const { triggers } = await readRowGuards(run, relation, 'UPDATE')
  const now = triggers.length > 0 ? await readAgain(run, relation, row) : null
  const kept = changes.filter(([name]) => now && cellOf(relation, now, name) === cellOf(relation, row, name))
  if (kept.length === 0) return null
  const names = listed(kept.map(([name]) => name))
  const cause = `${triggerNamed(triggers)} can replace what you enter`
  const message = `The row was saved, but ${names} did not change: ${cause}.`
  return { message, now, isStale: false }
}

function triggerNamed(names: readonly string[]): string {
  if (names.length === 0) return 'a trigger'
  return `${names.length === 1 ? 'the trigger' : 'one of the triggers'} ${listed(names)}`
}

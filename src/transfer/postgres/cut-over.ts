/** `kvorum import postgres://… --cut-over` (D10). Each step can be repeated, so running it again completes it. */

import { bytesText } from '../../lib/bytes-text.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import { positionText, readPosition } from '../../sql/types/kinds/lsn.ts'
import { amount } from '../summary.ts'
import { interruptedError } from '../task.ts'
import { textArray } from './batch-statements.ts'
import { ChangeApplier } from './change-applier.ts'
import { compareTables } from './comparison.ts'
import type { ImportPlan } from './import-target.ts'
import { checkSameSchema, type PostgresMigration, requirePlan, startOver } from './migration.ts'
import { mayBeRewritten, tableVersions } from './rewritten-tables.ts'
import type { SourceConnection } from './source-connection.ts'
import { dropSlot, lock, tryLock } from './source-slot.ts'
import { IS_DUMPED } from './source-tables.ts'
import { withStatus } from './status-line.ts'

const SEQUENCES_PER_QUERY = 500
/** Its commit flushes the log, including commits that did not wait for that. */
const EMIT_MESSAGE = "SELECT pg_logical_emit_message(true, 'kvorum_import', 'cut-over')"
/** Autovacuum has no user. */
const OPEN_WRITERS = `SELECT 'process ' || pid FROM pg_stat_activity
  WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL
  UNION ALL SELECT 'the prepared transaction ' || quote_literal(gid)
  FROM pg_prepared_xacts WHERE database = current_database()`
/** A view is created after those that it reads. */
const VIEWS =
  "SELECT oid::regclass::text, relispopulated::text FROM pg_class WHERE relkind = 'm' ORDER BY oid"
const STOP_WRITES = 'stop all writes to the source, and run the cut-over again'

export interface CutOverSummary {
  readonly database: string
  /** The changes that were still to be applied. */
  readonly changes: number
  /** How long it took until the application could write. */
  readonly ready_seconds: number
}

export async function cutOver(
  migration: PostgresMigration,
  source: SourceConnection,
): Promise<CutOverSummary> {
  const { task, target } = migration
  const sinceMs = performance.now()
  const { slot } = (await requirePlan(migration, source)).plan
  let plan: ImportPlan
  let readyMs: number
  let refreshes: string[]
  // An import that is paused for the cut-over continues if this is refused.
  let isFollowed = !(await tryLock(source, slot))
  try {
    await withStatus(
      task.listener,
      'Waiting',
      () => 'for the import or the comparison to pause',
      lock(source, slot),
    )
    const state = await requirePlan(migration, source)
    plan = state.plan
    if (!state.isCutOver) await applyLastWrites(migration, source, plan)
    isFollowed = false
    refreshes = await viewRefreshes(migration, source)
    await runAll(migration, 'Adding triggers and constraints', plan.activation)
    readyMs = performance.now() - sinceMs
    task.listener.note(
      `The database ${target.database} is ready for writes. Start the application on Kvorum now.`,
    )
    await dropSlot(migration, slot)
  } catch (error) {
    if (!isFollowed)
      task.tally.warn(
        `The replication slot ${slot} remains until the cut-over is complete, and fills the disk of the source while no import follows it`,
      )
    throw error
  }
  await runAll(migration, 'Validating foreign keys and refreshing views', [...plan.validation, ...refreshes])
  await target.removeState()
  return { database: target.database, changes: task.tally.changes, ready_seconds: Math.round(readyMs) / 1000 }
}

/** Until its last step, the import can continue to follow if this fails. */
async function applyLastWrites(
  migration: PostgresMigration,
  source: SourceConnection,
  plan: ImportPlan,
): Promise<void> {
  const { task, target } = migration
  const applier = await ChangeApplier.open(migration, source, plan)
  const catchUp = async (): Promise<number> => {
    const end = await endOfLog(source)
    const status = (): string =>
      `${amount(task.tally.changes, 'change')}, ${bytesText(Number(end - applier.lsn))} of WAL to go until ${positionText(end)}`
    await withStatus(task.listener, 'Catching up:', status, applier.applyBefore(end))
    return task.tally.changes
  }
  try {
    const applied = await catchUp()
    await checkSameSchema(migration, source, plan)
    const rewritten = await rewrittenTables(migration, source, plan)
    await copySequences(migration, source)
    // A transaction that has written is either still open here, or commits before the second message.
    const writer = await source.value(OPEN_WRITERS)
    if (writer !== '')
      throw new CliError(exitCodes.failed, `The source is still being written to, by ${writer}`, STOP_WRITES)
    if ((await catchUp()) > applied)
      throw new CliError(exitCodes.failed, 'The source is still being written to', STOP_WRITES)
    // Only now is it certain that the differences do not come from new writes.
    if (rewritten.length > 0)
      throw new CliError(
        exitCodes.failed,
        `The source has rewritten the rows of ${rewritten.join(', ')} without streaming them, as ALTER COLUMN … USING does`,
        `make the same change in Kvorum, and run the cut-over again; or, ${startOver(migration)}`,
      )
    await target.markCutOver()
  } finally {
    applier.close()
  }
}

/** A position after all commits so far. On Aurora, the one that EMIT_MESSAGE returns can belong to another log. */
async function endOfLog(source: SourceConnection): Promise<bigint> {
  await source.rows(EMIT_MESSAGE)
  const position = await source.value('SELECT pg_current_wal_lsn()')
  // The position can be inside a record of another session, and the stream gets there only after a flush.
  await source.rows(EMIT_MESSAGE)
  return readPosition(position) as bigint
}

/** The tables that may have been rewritten since the copy, and whose rows differ. */
async function rewrittenTables(
  migration: PostgresMigration,
  source: SourceConnection,
  plan: ImportPlan,
): Promise<string[]> {
  const versions = await tableVersions(source)
  const suspects = plan.tables.filter(({ oid }) => mayBeRewritten(oid, plan.versions, versions))
  const targets = new Set(suspects.map(({ target }) => target))
  const tables = plan.tables.filter(({ target }) => target !== null && targets.has(target))
  const results = await compareTables(migration, source, tables)
  return results.filter(({ difference }) => difference !== null).map(({ table }) => table)
}

/** The stream does not carry sequences. Those that the copy has left out are skipped. */
async function copySequences({ target }: PostgresMigration, source: SourceConnection): Promise<void> {
  const names = await source.rows(
    `SELECT c.oid::regclass::text FROM pg_class c, pg_namespace n WHERE ${IS_DUMPED} AND c.relkind = 'S'`,
  )
  const existing = await target.rows(
    `SELECT name FROM unnest(${quoteLiteral(textArray(names.flat()))}::text[]) name WHERE to_regclass(name) IS NOT NULL`,
  )
  for (let at = 0; at < existing.length; at += SEQUENCES_PER_QUERY) {
    const reads = existing
      .slice(at, at + SEQUENCES_PER_QUERY)
      .map(([name]) => `SELECT ${quoteLiteral(name as string)}, last_value, is_called FROM ${name}`)
    const calls = (await source.rows(reads.join(' UNION ALL '))).map(
      ([name, value, isCalled]) =>
        `setval(${quoteLiteral(name as string)}, ${BigInt(value as string)}, ${isCalled === 't'})`,
    )
    await target.rows(`SELECT ${calls}`)
  }
}

/** The source may have filled a materialized view for the first time since the copy. */
async function viewRefreshes({ target }: PostgresMigration, source: SourceConnection): Promise<string[]> {
  const filled = (await source.rows(VIEWS)).filter(([, isFilled]) => isFilled === 'true')
  const names = new Set(filled.map(([name]) => name))
  return (await target.rows(VIEWS))
    .filter(([name, isFilled]) => isFilled === 'true' || names.has(name))
    .map(([name]) => `REFRESH MATERIALIZED VIEW ${name}`)
}

async function runAll(
  { task, target }: PostgresMigration,
  label: string,
  statements: readonly string[],
): Promise<void> {
  for (const [done, statement] of statements.entries()) {
    if (task.stop.aborted) throw interruptedError()
    task.listener.progress(label, done, statements.length, (count) => `${Math.round(count)}`)
    await target.alter(statement)
  }
}

/** `kvorum import postgres://…` (D8): checks the source and copies it. With --follow, it also follows or resumes. */
import { setTimeout as pause } from 'node:timers/promises'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { alwaysQuoted } from '../../sql/functions/quotes.ts'
import { BadInput } from '../bad-input.ts'
import type { Loader } from '../loader.ts'
import type { ImportOptions } from '../options.ts'
import { amount } from '../summary.ts'
import type { TransferTask } from '../task.ts'
import { followChanges } from './follower.ts'
import type { ImportPlan, TargetState } from './import-target.ts'
import { copyDatabase, copyForFollowing } from './initial-copy.ts'
import { checkSameSource, type PostgresMigration, withMigration } from './migration.ts'
import { copyProblems, followProblems } from './preflight.ts'
import type { SourceConnection } from './source-connection.ts'
import { dropSlot, slotState, slotWarning, tryLock } from './source-slot.ts'

/** The source needs a moment to release the lock of a process that has been killed. */
const [LOCK_ATTEMPTS, LOCK_PAUSE_MS] = [15, 200]

export function importPostgres(
  task: TransferTask,
  loader: Loader,
  text: string,
  options: ImportOptions,
): Promise<void> {
  return withMigration(task, text, options, async (migration, source) => {
    const { target } = migration
    if (options.follow !== true || task.isDryRun) {
      await check(migration, source, loader, options, (await target.state()).kind === 'absent')
      return copyDatabase(migration, loader, options)
    }
    const before = await target.state()
    await acquireLock(source, before.kind === 'copied' ? before.plan.slot : migration.newSlot)
    const state = await target.state()
    if (state.kind === 'copied') await checkSameSource(migration, source, state.plan)
    if (state.kind === 'copied' && state.isCutOver)
      throw new CliError(exitCodes.failed, 'The cut-over has begun', 'finish it with --cut-over')
    const plan = state.kind === 'copied' ? state.plan : await copy(migration, source, loader, options, state)
    const head = state.kind === 'copied' ? 'Resumed' : `Copied ${amount(task.tally.dump.rows, 'row')}`
    task.listener.note(
      `${head}; now following changes. Next, use --compare and --cut-over in another terminal.`,
    )
    await followChanges(migration, source, plan).catch((error) => {
      task.tally.warn(slotWarning(plan.slot))
      throw error
    })
  })
}

async function acquireLock(source: SourceConnection, slot: string): Promise<void> {
  for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
    if (await tryLock(source, slot)) return
    await pause(LOCK_PAUSE_MS)
  }
  throw new CliError(exitCodes.failed, 'Another kvorum import is working on this source and target')
}

/** Reports all problems. A dry run continues if pg_dump can, so that it also lists those of the schema and the rows. */
async function check(
  { task, target, newSlot }: PostgresMigration,
  source: SourceConnection,
  loader: Loader,
  { follow }: ImportOptions,
  isTargetFree: boolean,
): Promise<void> {
  const obstacles = await copyProblems(source)
  if (!isTargetFree) {
    const remedy = `choose another name with --into, or run DROP DATABASE ${alwaysQuoted(target.database)} in Kvorum`
    obstacles.push(new BadInput(`Kvorum already has a database ${target.database}`, remedy))
  }
  const problems = [...obstacles, ...(follow === true ? await followProblems(source, newSlot) : [])]
  for (const problem of problems) loader.reportError(problem)
  if ((task.isDryRun ? obstacles : problems).length > 0)
    throw new CliError(
      exitCodes.failed,
      `Stopped before changing anything, because of ${amount(problems.length, 'problem')}`,
    )
}

/** An interrupted copy starts over. It is recognized by its slot, and by a database that is marked or still empty. */
async function copy(
  migration: PostgresMigration,
  source: SourceConnection,
  loader: Loader,
  options: ImportOptions,
  { kind }: TargetState,
): Promise<ImportPlan> {
  const { task, target, newSlot } = migration
  const isUnfinished = (kind === 'copying' || kind === 'empty') && (await slotState(source, newSlot)) !== null
  try {
    await check(migration, source, loader, options, kind === 'absent' || isUnfinished)
  } catch (error) {
    if (await slotState(source, newSlot)) task.tally.warn(slotWarning(newSlot))
    throw error
  }
  if (isUnfinished) {
    task.listener.note('The previous copy was interrupted, so it starts over.')
    await target.drop()
  }
  await dropSlot(migration, newSlot)
  try {
    return await copyForFollowing(migration, source, loader, options)
  } catch (error) {
    await cleanUp(migration).catch(() => task.tally.warn(slotWarning(newSlot)))
    throw error
  }
}

/** The slot is dropped last, because a later run needs it to recognize the database. */
async function cleanUp(migration: PostgresMigration): Promise<void> {
  const { kind } = await migration.target.state()
  if (kind === 'copied') throw new Error('The copy is complete, so the import can resume')
  if (kind === 'copying') await migration.target.drop()
  await dropSlot(migration, migration.newSlot)
}

/** PostgresMigration: the two sides of an import from PostgreSQL, and what its commands share. */
import { createHash } from 'node:crypto'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { alwaysQuoted } from '../../sql/functions/quotes.ts'
import type { ImportOptions } from '../options.ts'
import { RetryableError } from '../retry-policy.ts'
import { textsOf } from '../tables/sql-requests.ts'
import type { TransferTask } from '../task.ts'
import { type ImportPlan, ImportTarget } from './import-target.ts'
import { changedObjects, schemaDigests } from './pg-dump.ts'
import { SourceConnection, withConnection } from './source-connection.ts'
import { contentIds } from './source-tables.ts'
import { type PostgresUrl, postgresUrl } from './source-url.ts'

const SHOWN_OBJECTS = 5

export interface PostgresMigration {
  readonly task: TransferTask
  readonly url: PostgresUrl
  readonly target: ImportTarget
  /** The system identifier of the source and the OID of its database. */
  readonly sourceId: string
  /** The name of a new slot and its publication. It differs for each source and target. */
  readonly newSlot: string
}

export async function withMigration<T>(
  task: TransferTask,
  text: string,
  { into }: ImportOptions,
  use: (migration: PostgresMigration, source: SourceConnection) => Promise<T>,
): Promise<T> {
  const url = postgresUrl(text)
  try {
    return await withConnection(SourceConnection.open(url, task.stop), async (source) => {
      const database = into ?? (await source.value('SELECT current_database()'))
      const sourceId = await sourceIdOf(source)
      const [cluster] = await textsOf(task.link, 'SELECT cluster_id FROM system.cluster_groups LIMIT 1')
      const digest = createHash('sha256').update(`${sourceId} ${cluster} ${database}`).digest('hex')
      const newSlot = `kvorum_import_${digest.slice(0, 12)}`
      return use({ task, url, target: new ImportTarget(task, database), sourceId, newSlot }, source)
    })
  } catch (error) {
    throw error instanceof RetryableError ? new CliError(exitCodes.unreachable, error.message) : error
  }
}

function sourceIdOf(source: SourceConnection): Promise<string> {
  return source.value(`SELECT system_identifier || '/' || oid
    FROM pg_control_system(), pg_database WHERE datname = current_database()`)
}

/** The remedy for everything that an import cannot continue after. */
export function startOver({ target }: Pick<PostgresMigration, 'target'>): string {
  const name = alwaysQuoted(target.database)
  return `to start over, run DROP DATABASE ${name} in Kvorum, and then the import with --follow`
}

/** Positions mean nothing on another server (D9). A name can lead to one after any reconnection. */
export async function checkSameSource(
  migration: PostgresMigration,
  source: SourceConnection,
  plan: ImportPlan,
): Promise<void> {
  const found = await sourceIdOf(source)
  if (found === plan.sourceId) return
  throw new CliError(
    exitCodes.failed,
    `The database ${migration.target.database} is a copy of another source: its system id and database are ${plan.sourceId}, not ${found}`,
    'use the URL of that source, or choose another database with --into',
  )
}

/** The stream carries no schema changes (D10). */
export async function checkSameSchema(
  migration: PostgresMigration,
  source: SourceConnection,
  plan: ImportPlan,
): Promise<void> {
  const changed = changedObjects(plan.schema, await schemaDigests(migration.url, [], migration.task.stop))
  if (changed.length > 0)
    throw new CliError(
      exitCodes.failed,
      `The schema of the source has changed since the copy: ${listOf(changed)}`,
      `undo the change; or, ${startOver(migration)}`,
    )
  const missed = changedObjects(plan.contents, await contentIds(source, plan.slot))
  if (missed.length > 0)
    throw new CliError(
      exitCodes.failed,
      `The import has missed changes of ${listOf(missed)}. It cannot follow large objects, or a table that was ` +
        'replaced, lost a column or left the publication',
      startOver(migration),
    )
}

function listOf(names: readonly string[]): string {
  const more = names.length > SHOWN_OBJECTS ? ` and ${names.length - SHOWN_OBJECTS} more` : ''
  return `${names.slice(0, SHOWN_OBJECTS).join(', ')}${more}`
}

/** The plan of the import that --compare and --cut-over continue. */
export async function requirePlan(
  migration: PostgresMigration,
  source: SourceConnection,
): Promise<{ readonly plan: ImportPlan; readonly isCutOver: boolean }> {
  const state = await migration.target.state()
  const { database } = migration.target
  if (state.kind === 'copying')
    throw new CliError(
      exitCodes.failed,
      `The copy into ${database} is not complete`,
      'wait until the import follows changes',
    )
  if (state.kind !== 'copied') {
    throw new CliError(
      exitCodes.failed,
      `No import with --follow leads into the database ${database}, or its cut-over is complete`,
      'start one, or name its database with --into',
    )
  }
  await checkSameSource(migration, source, state.plan)
  return state
}

/** The import driver: selects the reader and the sink, and builds the summary however the import ends. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CliError, exitCodeOf, exitCodes, usageError } from '../remote/cli-error.ts'
import type { TargetOptions } from '../remote/target.ts'
import { BadInput } from './bad-input.ts'
import { ClusterLink } from './cluster-link.ts'
import { importSql } from './dumps/import-dump.ts'
import { ImportInput } from './files/input.ts'
import { ARCHIVE_REMEDY } from './files/text.ts'
import { importKeyFile } from './keys/import-keys.ts'
import { databaseIn } from './keys/key-record.ts'
import { Loader } from './loader.ts'
import {
  checkFlags,
  extensionOf,
  formatOf,
  type ImportOptions,
  type TransferKind,
  transferKindOf,
} from './options.ts'
import { importPostgres } from './postgres/import-postgres.ts'
import { isPostgresUrl, postgresUrl, refuseConnectionString } from './postgres/source-url.ts'
import { importRedis } from './redis/import-redis.ts'
import { sourceName } from './redis/redis-source.ts'
import { UnknownOutcome } from './retry-policy.ts'
import { type ImportSummary, type PositionUnit, positionText } from './summary.ts'
import { importRows } from './tables/import-rows.ts'
import { type TransferContext, TransferStats, type TransferTask } from './task.ts'

/** The number of errors that are reported and kept. The rest are only counted. */
const ERRORS_KEPT = 1_000

/** Throws only if the import never started. */
export async function runImport(
  source: string,
  given: ImportOptions,
  target: TargetOptions,
  context: TransferContext,
): Promise<ImportSummary> {
  const isRedis = /^rediss?:\/\//i.test(source)
  const server = isRedis ? 'redis' : isPostgresUrl(source) ? 'postgres' : null
  const serverName = server && (isRedis ? sourceName(source) : postgresUrl(source).name)
  const work = transferKindOf(server ?? fileFormat(source, given), given.table !== undefined)
  checkFlags(work, given)
  const options = { ...defaultsOf(source, work, target), ...given }
  const input = server === null ? await ImportInput.open(source) : null
  const name = input?.name ?? serverName ?? ''
  const link = await ClusterLink.open(target, context).catch(async (error) => {
    await input?.close()
    throw error
  })
  const { dryRun, missingOwner } = given
  const task = { ...context, link, tally: new TransferStats(), isDryRun: dryRun === true, missingOwner }
  try {
    return await summarized(task, { name, work, input }, options, (loader) => {
      if (input === null) return (isRedis ? importRedis : importPostgres)(task, loader, source, options)
      if (work === 'sql rows') return importSql(task, loader, input, options)
      return (work.endsWith('keys') ? importKeyFile : importRows)(task, loader, input, work, options)
    })
  } finally {
    link.close()
    await input?.close()
  }
}

function fileFormat(path: string, options: ImportOptions): ReturnType<typeof formatOf> {
  refuseConnectionString(path)
  if (existsSync(join(path, 'toc.dat')))
    throw usageError(`${path} is an archive of pg_dump in the directory format`, ARCHIVE_REMEDY)
  // For an archive of pg_dump or a database of SQLite, the reader of SQL says what to do.
  const isDump =
    options.format === undefined && /^(?:dump|dmp|backup|tar|pgsql|db|sqlite3?)$/.test(extensionOf(path))
  const format = formatOf(path, isDump ? { format: 'sql' } : options)
  if (format === 'sql' && options.table !== undefined)
    throw usageError('--table cannot be used with a SQL file, because its statements name the tables')
  return format
}

function defaultsOf(source: string, work: TransferKind, target: TargetOptions): ImportOptions {
  const database = work.endsWith('keys') ? databaseIn(target) : 0
  return {
    ...(extensionOf(source) === 'tsv' && { delimiter: '\t' }),
    ...(database !== 0 && { database }),
  }
}

interface Subject {
  readonly name: string
  readonly work: TransferKind
  readonly input: ImportInput | null
}

async function summarized(
  { tally, listener, isDryRun }: TransferTask,
  { name, work, input }: Subject,
  options: ImportOptions,
  run: (loader: Loader) => Promise<void>,
): Promise<ImportSummary> {
  const sinceMs = performance.now()
  const errors: ImportSummary['errors'][number][] = []
  const loader = new Loader({
    errorsMax: options.maxErrors ?? (isDryRun ? Number.POSITIVE_INFINITY : 0),
    resumeAt: options.resumeAt ?? 0,
    onError: (error) => {
      if (errors.length === ERRORS_KEPT) return
      const { message, remedy, position } = error
      const positionUnit = positionUnitOf(work, input)
      const hasPosition = positionUnit !== null && position > 0
      errors.push({ ...(hasPosition && { [positionUnit]: position }), message, remedy })
      listener.error(hasPosition ? positionText(name, positionUnit, position) : name, error)
    },
    onProgress: () => {
      const shown = input ?? tally.dumpInput
      if (shown !== null) listener.progress(isDryRun ? 'Checking' : 'Importing', shown.position, shown.size)
    },
  })
  const failure = await run(loader).then(
    () => null,
    (error) => failureOf(error, loader),
  )
  if (failure === null && loader.next === 0 && tally.expired === 0 && input !== null) {
    tally.warn(`Found nothing to import in ${name}`)
  }
  const { written, skipped, expired, changes, warnings } = tally
  // Only a file can be resumed at a position.
  const positionUnit = input && positionUnitOf(work, input)
  const seconds = (performance.now() - sinceMs) / 1000
  return {
    source: name,
    unit:
      work === 'sql rows' || work === 'postgres rows' ? 'statement' : work.endsWith('keys') ? 'key' : 'row',
    dry_run: isDryRun,
    ...{ written, skipped, expired, changes },
    ...(tally.isDump && tally.dump),
    seconds: Number(seconds.toFixed(3)),
    per_second: Math.round((written + skipped + tally.dump.rows) / seconds),
    error_count: loader.errors,
    errors,
    warnings,
    stopped: failure && {
      reason: failure.message,
      remedy: failure.remedy,
      place: positionUnit,
      resume_at: positionUnit === null ? null : loader.next,
      unknown_to: isDryRun ? null : loader.unknownTo,
    },
    exit_status: failure?.exitCode ?? (loader.errors > 0 ? exitCodes.failed : exitCodes.ok),
  }
}

function positionUnitOf(work: TransferKind, input: ImportInput | null): PositionUnit | null {
  if (work === 'redis keys') return null
  if (work === 'rdb keys') return 'offset'
  return work === 'parquet rows' || input?.isArray === true ? 'row' : 'line'
}

function failureOf(error: unknown, loader: Loader): CliError {
  if (error instanceof CliError) return error
  if (error instanceof BadInput) {
    loader.reportError(error)
    return new CliError(exitCodes.failed, 'Stopped: the input cannot be read past this error')
  }
  const { message } = error as Error
  if (!(error instanceof UnknownOutcome)) return new CliError(exitCodeOf(error), message)
  return new CliError(
    exitCodes.unknownOutcome,
    `The last request may or may not have been applied: ${message}`,
  )
}

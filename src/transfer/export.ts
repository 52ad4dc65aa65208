/** The export driver: selects the source and the output format, and builds the summary. */
import { usageError } from '../remote/cli-error.ts'
import type { TargetOptions } from '../remote/target.ts'
import { ClusterLink } from './cluster-link.ts'
import { csvWriter } from './files/csv.ts'
import { checkOutput, type ExportContent, writeOutput } from './files/output.ts'
import { keysAsCsv } from './keys/csv-keys.ts'
import { keysAsJson } from './keys/json-keys.ts'
import { listedKeys } from './keys/key-listing.ts'
import { databaseIn } from './keys/key-record.ts'
import { exportedLibraries } from './keys/library-listing.ts'
import {
  checkFlags,
  type ExportOptions,
  extensionOf,
  formatOf,
  type TransferKind,
  transferKindOf,
} from './options.ts'
import { keysAsRdb } from './rdb/rdb-writer.ts'
import type { ExportSummary } from './summary.ts'
import { rowsAsCsv, rowsAsJson } from './tables/row-text.ts'
import { SnapshotLink } from './tables/snapshot-link.ts'
import { tablesAsSql } from './tables/sql-dump.ts'
import { describeTable, tableNamed } from './tables/table.ts'
import { queryRows, tableRows } from './tables/table-rows.ts'
import { type TransferContext, TransferStats, type TransferTask } from './task.ts'

/** An export of tables starts again if it loses its snapshot. */
const ATTEMPTS_MAX = 3

/** If it throws, no file was created or changed. */
export async function runExport(
  path: string,
  options: ExportOptions,
  target: TargetOptions,
  context: TransferContext,
  attempt = 1,
): Promise<ExportSummary> {
  const { table, query } = options
  const work = transferKindOf(formatOf(path, options), table !== undefined || query !== undefined)
  checkFlags(work, options)
  if (query !== undefined && table !== undefined && work !== 'sql rows') {
    throw usageError('Specify either --table or --query, not both')
  }
  const file = { path, isForced: options.force === true, isDryRun: options.dryRun === true }
  await checkOutput(file)
  const sinceMs = performance.now()
  const link = await ClusterLink.open(target, context)
  const snapshot = new SnapshotLink(link)
  // A query is one request, and a listing of keys has its own snapshot. Tables are read with post() alone.
  const source =
    query !== undefined || work.endsWith('keys')
      ? link
      : (snapshot as Pick<ClusterLink, 'post'> as ClusterLink)
  const task = { ...context, link: source, tally: new TransferStats(), isDryRun: file.isDryRun }
  try {
    const database = databaseIn(target)
    const defaults = {
      delimiter: extensionOf(path) === 'tsv' ? '\t' : ',',
      ...(database !== 0 && { database }),
    }
    const bytes = await writeOutput(file, await contentOf(task, work, { ...defaults, ...options }), task.stop)
    const { written, warnings } = task.tally
    const seconds = (performance.now() - sinceMs) / 1000
    return {
      file: path,
      unit: work.endsWith('keys') ? 'key' : 'row',
      dry_run: file.isDryRun,
      written,
      bytes,
      seconds: Number(seconds.toFixed(3)),
      per_second: Math.round(written / seconds),
      warnings,
    }
  } catch (error) {
    if (!snapshot.isLost || path === '-' || attempt === ATTEMPTS_MAX) throw error
    context.listener.note(`${(error as Error).message}. Starting again`)
  } finally {
    await snapshot.end()
    link.close()
  }
  return runExport(path, options, target, context, attempt + 1)
}

async function contentOf(
  task: TransferTask,
  work: TransferKind,
  options: ExportOptions,
): Promise<ExportContent> {
  const { table = '', query } = options
  if (work === 'sql rows') return tablesAsSql(task, options)
  if (work.endsWith('keys')) {
    const libraries = await exportedLibraries(task, options, work === 'rdb keys')
    const keys = listedKeys(task, options)
    if (work === 'csv keys') return keysAsCsv(keys, csvWriter(options, task.tally))
    return work === 'rdb keys' ? keysAsRdb(keys, libraries, task.tally) : keysAsJson(keys)
  }
  const rows =
    query === undefined
      ? tableRows(task, await describeTable(task.link, tableNamed(table)))
      : await queryRows(task, query)
  if (work === 'csv rows') return rowsAsCsv(rows, csvWriter(options, task.tally))
  if (work === 'jsonl rows') return rowsAsJson(rows)
  const { rowsAsParquet } = await import('./tables/parquet-writer.ts')
  return rowsAsParquet(rows)
}

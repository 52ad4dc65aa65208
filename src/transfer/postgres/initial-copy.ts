/** The initial copy of a database (D8): the output of pg_dump, which the importer of dumps restores. */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { alwaysQuoted, quoteLiteral } from '../../sql/functions/quotes.ts'
import { importSql } from '../dumps/import-dump.ts'
import { ImportInput } from '../files/input.ts'
import type { Loader } from '../loader.ts'
import type { ImportOptions } from '../options.ts'
import { textArray } from './batch-statements.ts'
import { type ImportPlan, type ImportTarget, MARK_AS_COPY } from './import-target.ts'
import type { PostgresMigration } from './migration.ts'
import type { FollowedTable } from './net-changes.ts'
import { dumpOf, schemaDigests } from './pg-dump.ts'
import { tableVersions } from './rewritten-tables.ts'
import type { SourceConnection } from './source-connection.ts'
import { createPublication, withNewSlot } from './source-slot.ts'
import { contentIds, type SourceTable, sourceTables } from './source-tables.ts'
import { signatureOf } from './stream-entries.ts'
import { DEFERRABLE_KEYS, suspendSchema } from './suspended-schema.ts'

/** With a snapshot, the copy is the start of an import that follows the source. */
export function copyDatabase(
  { task, url, target }: PostgresMigration,
  loader: Loader,
  options: ImportOptions,
  snapshot: string | null = null,
): Promise<void> {
  const flags = ['--create', ...(snapshot === null ? [] : [`--snapshot=${snapshot}`])]
  const input = ImportInput.of(url.name, dumpOf(url, flags, task.stop))
  task.tally.dumpInput = input
  const destination = { database: target.database, firstStatements: snapshot === null ? [] : [MARK_AS_COPY] }
  return importSql(task, loader, input, options, destination)
}

/** Creates the publication and the slot, copies the database as of the slot's start, and stores the plan. */
export async function copyForFollowing(
  migration: PostgresMigration,
  source: SourceConnection,
  loader: Loader,
  options: ImportOptions,
): Promise<ImportPlan> {
  const { task, url, target, sourceId, newSlot: slot } = migration
  const published = await sourceTables(source)
  await createPublication(source, slot, published)
  return withNewSlot(migration, source, { name: slot, isTemporary: false }, async (lsn, snapshot) => {
    const isUnchanged = JSON.stringify(await sourceTables(source)) === JSON.stringify(published)
    const contents = await contentIds(source, slot)
    const versions = await tableVersions(source)
    const deferrable = await source.rows(DEFERRABLE_KEYS)
    await source.rows('COMMIT')
    if (!isUnchanged)
      throw new CliError(
        exitCodes.failed,
        'The tables of the source have just changed',
        'run the command again',
      )
    const schema = await schemaDigests(url, [`--snapshot=${snapshot}`], task.stop)
    await copyDatabase(migration, loader, options, snapshot)
    const tables = await followedTables(target, published)
    const plan = {
      sourceId,
      slot,
      schema,
      contents,
      versions,
      tables,
      ...(await suspendSchema(target, deferrable)),
    }
    await target.store(plan, lsn)
    return plan
  })
}

export async function followedTables(
  target: ImportTarget,
  tables: readonly SourceTable[],
): Promise<FollowedTable[]> {
  const names = [...new Set(tables.flatMap(({ name, root }) => [name, root ?? name]))]
  const rows = await target.rows(
    `SELECT name, attname::text, format_type(atttypid, atttypmod)
      FROM unnest(${quoteLiteral(textArray(names))}::text[]) name
      JOIN pg_class c ON c.oid = to_regclass(name) LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum > 0`,
  )
  const existing = new Set(rows.map(([table]) => table))
  const types = new Map(rows.map(([table, column, type]) => [`${table}\0${column}`, type]))
  return tables.map(({ oid, name, root, key, columns }) => {
    const into = [name, root].find((one) => existing.has(one)) ?? null
    const plain = columns.filter(({ generated }) => generated === '')
    return {
      oid,
      name,
      target: into,
      columns: plain.map((column) => ({
        name: alwaysQuoted(column.name),
        type: types.get(`${into}\0${column.name}`) ?? 'text',
      })),
      signature: signatureOf(plain),
      generated: columns.filter((column) => !plain.includes(column)).map((column) => column.name),
      key: key?.map((part) => plain.findIndex((column) => column.name === part)) ?? null,
    }
  })
}

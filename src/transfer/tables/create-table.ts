/** Table creation for --create. It uses `classic`, unless the table requires `postgres`. */

import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { printName } from '../../sql/names/print-name.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import { aliasStatement, PUBLIC_ALIAS, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { postgresTypeText } from '../../sql/types/postgres/builtin-types.ts'
import { typeText } from '../../sql/types/print.ts'
import { targetIn } from '../infinity.ts'
import type { TransferTask } from '../task.ts'
import { areClassicNames } from './column-names.ts'
import { resultOf, runSql, textsOf } from './sql-requests.ts'
import { namesText, type TransferTable } from './table.ts'

/**
 * Creates the table, and its namespace if necessary. Returns what a transaction in `classic` must run before it can
 * insert rows: nothing, unless this is a dry run. Null means that a dry run cannot try the rows.
 */
export async function createTable(
  task: TransferTask,
  table: TransferTable,
  isClassic = areClassicNames([table.name]) && areClassicNames(table.columns.map(({ name }) => name)),
): Promise<string | null> {
  const { link, listener, isDryRun } = task
  const { namespace, columns, primaryKey } = table
  const target = targetIn(isClassic ? 'classic' : 'postgres', table)
  const parts = columns.map(({ name, type, maxLength }) => {
    const text = maxLength > 0 ? `VARCHAR(${maxLength})` : (isClassic ? typeText : postgresTypeText)(type)
    return `${printName(name)} ${text}`
  })
  if (primaryKey.length > 0) parts.push(`PRIMARY KEY (${namesText(primaryKey)})`)
  const definition = `${target.table} (${parts.join(', ')})`
  const question = 'SELECT schema_name FROM information_schema.schemata WHERE lower(schema_name) = lower($1)'
  const isNewSchema = (await textsOf(link, question, namespace)).length === 0
  const createSchema = `CREATE SCHEMA IF NOT EXISTS ${printName(namespace)}`
  // These statements need no idempotency key: they are safe to repeat, even after a node died during one.
  if (isNewSchema && !isDryRun) {
    const isAlias = namespace.toLowerCase() === PUBLIC_SCHEMA && (await ensureAlias(link))
    if (!isAlias) await resultOf(link, { sql: createSchema })
  }
  const create = `CREATE TABLE IF NOT EXISTS ${definition}`
  const creation = `${isNewSchema ? `${createSchema}; ` : ''}${create}; `
  const sql = isDryRun ? `BEGIN; ${creation}ROLLBACK` : create
  const { refusal } = await runSql(link, { sql, ...dialectOf(target) }, 'read')
  // In most namespaces, only `postgres` allows a shared table without a key.
  if (isClassic && refusal?.message.startsWith('Shared tables require a PRIMARY KEY'))
    return createTable(task, table, false)
  // A dry run does not set up the alias `public`.
  const isUntried = isDryRun && isNewSchema
  if (refusal !== null && !isUntried) {
    const remedy = refusal.cause?.name === 'NO_PRIMARY_KEY' ? 'use --primary-key COLUMN' : refusal.hint
    throw new CliError(exitCodes.failed, `Cannot create the table: ${refusal.message}`, remedy)
  }
  listener.note(`${isDryRun || task.isScratch ? 'Would create' : 'Created'} table ${definition}`)
  if (!isDryRun) return ''
  return isClassic && refusal === null ? creation : null
}

/**
 * P3: a table of `public` belongs in `default`, with the others that PostgreSQL clients find under that name. Returns
 * false if the alias is turned off.
 */
async function ensureAlias(link: TransferTask['link']): Promise<boolean> {
  const exists = async (): Promise<boolean> =>
    (await runSql(link, { sql: `USE ${PUBLIC_SCHEMA}` }, 'read')).refusal === null
  const sql = "SELECT options FROM system.namespaces WHERE name = 'default'"
  const { results, refusal } = await runSql(link, { sql }, 'read')
  const options = JSON.parse(`${results[0]?.rows?.[0]?.[0] ?? '{}'}`)
  // Only administrators may read the options. Others create the table in whatever `public` stands for.
  if (refusal !== null || PUBLIC_ALIAS in options) return exists()
  await resultOf(link, { sql: aliasStatement('postgresql') })
  return true
}

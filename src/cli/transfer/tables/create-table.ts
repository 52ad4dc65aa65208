/** Table creation for --create. It uses `classic`, which every node has, unless a name requires `postgres`. */
import { printName } from '../../../sql/names/print-name.ts'
import { dialectOf } from '../../../sql/printer/object-ddl.ts'
import { aliasStatement, PUBLIC_ALIAS, PUBLIC_SCHEMA } from '../../../sql/schema/namespace-names.ts'
import { postgresTypeText } from '../../../sql/types/postgres/builtin-types.ts'
import { typeText } from '../../../sql/types/print.ts'
import { CliError, exitCodes } from '../../exit.ts'
import { targetIn } from '../../sql/infinity.ts'
import type { TransferTask } from '../task.ts'
import { areClassicNames } from './column-names.ts'
import { resultOf, runSql, textsOf } from './sql-requests.ts'
import { namesText, type TransferTable } from './table.ts'

/** Creates the table, and its namespace if necessary. A dry run only prints the definition. */
export async function createTable(
  { link, listener, isDryRun }: TransferTask,
  table: TransferTable,
): Promise<void> {
  const { namespace, columns, primaryKey } = table
  const isClassic = areClassicNames([table.name]) && areClassicNames(columns.map(({ name }) => name))
  const target = targetIn(isClassic ? 'classic' : 'postgres', table)
  const parts = columns.map(({ name, type, maxLength }) => {
    const text = maxLength > 0 ? `VARCHAR(${maxLength})` : (isClassic ? typeText : postgresTypeText)(type)
    return `${printName(name)} ${text}`
  })
  if (primaryKey.length > 0) parts.push(`PRIMARY KEY (${namesText(primaryKey)})`)
  const definition = `${target.table} (${parts.join(', ')})`
  if (isDryRun) return listener.note(`Would create table ${definition}`)
  const question = 'SELECT schema_name FROM information_schema.schemata WHERE lower(schema_name) = lower($1)'
  // These statements need no idempotency key: they are safe to repeat, even after a node died during one.
  if ((await textsOf(link, question, namespace)).length === 0) {
    const isAlias = namespace.toLowerCase() === PUBLIC_SCHEMA && (await ensureAlias(link))
    if (!isAlias) await resultOf(link, { sql: `CREATE SCHEMA IF NOT EXISTS ${printName(namespace)}` })
  }
  const sql = `CREATE TABLE IF NOT EXISTS ${definition}`
  const { refusal } = await runSql(link, { sql, ...dialectOf(target) }, 'read')
  if (refusal === null) return listener.note(`Created table ${definition}`)
  const remedy =
    isClassic && primaryKey.length === 0
      ? 'use --primary-key COLUMN, or create the table in a new namespace'
      : refusal.hint
  throw new CliError(exitCodes.failed, `Cannot create the table: ${refusal.message}`, remedy)
}

/**
 * P3: a table of `public` belongs in `default`, with the others that PostgreSQL clients find under that name. Returns
 * false if the alias is turned off, or the node is too old to know it.
 */
async function ensureAlias(link: TransferTask['link']): Promise<boolean> {
  const exists = async (): Promise<boolean> =>
    (await runSql(link, { sql: `USE ${PUBLIC_SCHEMA}` }, 'read')).refusal === null
  if (await exists()) return true
  const [options] = (
    await textsOf(link, "SELECT options FROM system.namespaces WHERE name = 'default'")
  ).flat()
  if (PUBLIC_ALIAS in JSON.parse(options ?? '{}')) return false
  await resultOf(link, { sql: aliasStatement('postgresql') })
  if (await exists()) return true
  await resultOf(link, { sql: aliasStatement('') })
  return false
}

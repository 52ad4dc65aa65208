/** Table introspection, using only queries that any user who may read the table can run. */
import { suggestion } from '../../../lib/suggest.ts'
import { printName } from '../../../sql/expression/print.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import { CliError, exitCodes, usageError } from '../../exit.ts'
import { quoteValue } from '../bad-input.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { resultOf, textsOf, typeIn } from './sql-requests.ts'

export interface TransferTableName {
  readonly namespace: string
  readonly name: string
}

export interface TransferColumn {
  readonly name: string
  readonly type: SqlType
  readonly isNullable: boolean
  /** The default, as a SQL expression. */
  readonly default: string | null
  /** The length limit of a VARCHAR, or 0 for none. */
  readonly maxLength: number
}

export interface TransferTable extends TransferTableName {
  readonly columns: readonly TransferColumn[]
  readonly primaryKey: readonly string[]
}

/** Names are case-insensitive. */
const OF_TABLE = 'lower(table_schema) = lower($1) AND lower(table_name) = lower($2)'

export function tableNamed(text: string): TransferTableName {
  const [, namespace = 'default', name] = /^(?:(\w+)\.)?(\w+)$/.exec(text.replaceAll('"', '')) ?? []
  if (name === undefined)
    throw usageError(`${quoteValue(text)} is not a valid table name`, '--table shop.items')
  return { namespace, name }
}

export function tableText({ namespace, name }: TransferTableName): string {
  return `${printName(namespace)}.${printName(name)}`
}

export function namesText(names: readonly string[]): string {
  return names.map(printName).join(', ')
}

export function plainColumn(name: string, type: SqlType): TransferColumn {
  return { name, type, isNullable: true, default: null, maxLength: 0 }
}

/** Returns null if the table does not exist or is not visible to this user. */
export async function findTable(link: ClusterLink, wanted: TransferTableName): Promise<TransferTable | null> {
  const facts = await textsOf(
    link,
    `SELECT column_name, is_nullable, column_default, CAST(character_maximum_length AS TEXT), table_schema, table_name
     FROM information_schema.columns WHERE ${OF_TABLE} ORDER BY ordinal_position`,
    wanted.namespace,
    wanted.name,
  )
  const [, , , , namespace, name] = facts[0] ?? []
  if (namespace == null || name == null) return null
  const names = facts.map(([column]) => column ?? '')
  const { schema = [] } = await resultOf(link, {
    sql: `SELECT ${namesText(names)} FROM ${tableText(wanted)} LIMIT 0`,
  })
  const keys = await textsOf(
    link,
    `SELECT column_name FROM information_schema.key_column_usage
     WHERE ${OF_TABLE} AND constraint_name = table_name || '_pkey' ORDER BY ordinal_position`,
    namespace,
    name,
  )
  const columns = facts.map(([column, nullable, value = null, length], at) => ({
    name: column ?? '',
    type: typeIn(schema[at]?.data_type ?? 'Text'),
    isNullable: nullable === 'YES',
    default: value,
    maxLength: Number(length ?? 0),
  }))
  return { namespace, name, columns, primaryKey: keys.map(([column]) => column ?? '') }
}

export async function describeTable(
  link: ClusterLink,
  wanted: TransferTableName,
  remedy = '',
): Promise<TransferTable> {
  const table = await findTable(link, wanted)
  if (table !== null) return table
  const named = ({ namespace, name }: TransferTableName): string => `${namespace}.${name}`
  const near = suggestion(named(wanted), (await allTables(link)).map(named))
  throw new CliError(exitCodes.notFound, `Table ${named(wanted)} does not exist${near}`, remedy)
}

export async function allTables(link: ClusterLink): Promise<TransferTableName[]> {
  const rows = await textsOf(
    link,
    "SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE' ORDER BY 1, 2",
  )
  return rows.map(([namespace, name]) => ({ namespace: namespace ?? '', name: name ?? '' }))
}

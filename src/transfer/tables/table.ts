/** Table introspection, using only queries that any user who may read the table can run. */
import { suggestion } from '../../lib/suggest.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import { printName } from '../../sql/names/print-name.ts'
import { GENERATED_PREFIX } from '../../sql/printer/describe.ts'
import { DEFAULT_NAMESPACE, namespaceName, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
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
  /** Responses give an interval the type TEXT. */
  readonly isInterval?: boolean
  /** It holds ranges of dates or timestamps, to which responses give the type TEXT too. */
  readonly isDateRange?: boolean
}

export interface TransferTable extends TransferTableName {
  readonly columns: readonly TransferColumn[]
  readonly primaryKey: readonly string[]
  /** A trigger may fill a column or skip a row. Only an import looks this up. */
  readonly hasTriggers?: boolean
}

export const SKIPPED_BY_TRIGGER = 'A trigger has skipped some rows of'

const OF_TABLE = 'table_schema = $1 AND table_name = $2'
const PART = '\\w+|"(?:[^"]|"")+"'
const TABLE_NAME = new RegExp(`^(?:(?:(${PART})\\.)?(${PART})\\.)?(${PART})$`)

/** Parses [[database.]schema.]table, whose parts may be quoted. */
export function tableNamed(text: string): TransferTableName {
  const [, database, schema = DEFAULT_NAMESPACE, name] = Array.from(TABLE_NAME.exec(text) ?? [], (part) =>
    part?.startsWith('"') ? part.slice(1, -1).replaceAll('""', '"') : part,
  )
  if (name === undefined)
    throw usageError(`${quoteValue(text)} is not a valid table name`, '--table shop.items')
  return { namespace: database === undefined ? schema : namespaceName(database, schema), name }
}

/** The type as which the cluster reads the column's texts. */
export function declaredTypeOf({ type, isInterval }: TransferColumn): SqlType {
  return isInterval ? { kind: 'interval' } : type
}

/** The cluster computes its values, and refuses any other. */
export function isGenerated(column: TransferColumn): boolean {
  return column.default?.startsWith(GENERATED_PREFIX) === true
}

/** A query in `postgres` that has a row if the table or one of its partitions has a trigger. `table` is SQL text. */
export function hasTriggersQuery(table: string): string {
  const oid = `${quoteLiteral(table)}::regclass`
  return `SELECT 1 FROM pg_trigger WHERE NOT tgisinternal
    AND (tgrelid = ${oid} OR tgrelid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = ${oid})) LIMIT 1`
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
  const found = await exactName(link, wanted)
  if (found === null) return null
  const { namespace, name } = found
  const facts = await textsOf(
    link,
    `SELECT column_name, is_nullable, column_default, CAST(character_maximum_length AS TEXT), lower(data_type)
     FROM information_schema.columns WHERE ${OF_TABLE} ORDER BY ordinal_position`,
    namespace,
    name,
  )
  const names = facts.map(([column]) => column ?? '')
  const { schema = [] } = await resultOf(link, {
    sql: `SELECT ${namesText(names) || 'NULL'} FROM ${tableText(found)} LIMIT 0`,
  })
  const [[primary = null] = []] = await textsOf(
    link,
    `SELECT constraint_name FROM information_schema.table_constraints
     WHERE ${OF_TABLE} AND constraint_type = 'PRIMARY KEY'`,
    namespace,
    name,
  )
  const keys = await textsOf(
    link,
    `SELECT column_name FROM information_schema.key_column_usage
     WHERE ${OF_TABLE} AND constraint_name = $3 ORDER BY ordinal_position`,
    namespace,
    name,
    primary ?? '',
  )
  const columns = facts.map(([column, nullable, value = null, length, declared], at) => ({
    name: column ?? '',
    type: typeIn(schema[at] ?? { data_type: 'Text' }),
    isNullable: nullable === 'YES',
    default: value,
    maxLength: Number(length ?? 0),
    ...(declared === 'interval' && { isInterval: true }),
    ...(/^(?:date|ts|tstz)(?:multi)?range\b/.test(schema[at]?.sql_type ?? '') && { isDateRange: true }),
  }))
  return { namespace, name, columns, primaryKey: keys.map(([column]) => column ?? '') }
}

/** P2: an exact match wins, and otherwise case is ignored if that leaves one table. */
async function exactName(link: ClusterLink, wanted: TransferTableName): Promise<TransferTableName | null> {
  const rows = await textsOf(
    link,
    `SELECT table_schema, table_name FROM information_schema.tables
     WHERE lower(table_schema) = lower($1) AND lower(table_name) = lower($2) AND table_type <> 'VIEW'`,
    wanted.namespace,
    wanted.name,
  )
  const all = rows.map(([namespace, name]) => ({ namespace: namespace ?? '', name: name ?? '' }))
  const exact = all.find(({ namespace, name }) => namespace === wanted.namespace && name === wanted.name)
  if (exact === undefined && all.length > 1)
    throw usageError(`${tableText(wanted)} is ambiguous`, `use one of ${all.map(tableText).join(', ')}`)
  if (all.length > 0 || wanted.namespace.toLowerCase() !== PUBLIC_SCHEMA) return exact ?? all[0] ?? null
  const schemas = await textsOf(
    link,
    "SELECT schema_name FROM information_schema.schemata WHERE lower(schema_name) = 'public'",
  )
  return schemas.length > 0 ? null : exactName(link, { ...wanted, namespace: DEFAULT_NAMESPACE })
}

export async function describeTable(
  link: ClusterLink,
  wanted: TransferTableName,
  remedy = '',
): Promise<TransferTable> {
  const table = await findTable(link, wanted)
  if (table !== null) return table
  const named = ({ namespace, name }: TransferTableName): string => `${namespace}.${name}`
  const views = `SELECT table_name FROM information_schema.tables WHERE ${OF_TABLE} AND table_type = 'VIEW'`
  if ((await textsOf(link, views, wanted.namespace, wanted.name)).length > 0)
    throw usageError(`${named(wanted)} is a view`, 'name a table, or export its rows with --query')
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

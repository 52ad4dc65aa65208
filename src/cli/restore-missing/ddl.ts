/** DDL generation: idempotent SQL that recreates namespaces, storages and tables. */
import type { StorageDefinition } from '../../engine/tables/parquet/definitions.ts'
import { printExpression, printName, printText } from '../../sql/expression/print.ts'
import {
  type ColumnDefinition,
  liveColumns,
  type NamespaceDefinition,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { columnTypeText, defaultText, optionsText } from '../../sql/schema/describe.ts'
import type { RestoreTableName } from './current-tables.ts'

export function namespaceText({ name, options }: NamespaceDefinition): string {
  const all = Object.entries(options).map(([option, value]) => `${printText(option)} = ${printText(value)}`)
  return `CREATE NAMESPACE IF NOT EXISTS ${printName(name)}${all.length === 0 ? '' : ` WITH (${all.join(', ')})`}`
}

export function storageText(storage: StorageDefinition): string {
  const options = {
    PATH: storage.folder,
    NAME: storage.title,
    DESCRIPTION: storage.description,
    SHARED_TABLES_TEMPLATE: storage.sharedTemplate,
    USER_TABLES_TEMPLATE: storage.userTemplate,
  }
  const all = Object.entries(options).map(([name, value]) => `${name} ${printText(value)}`)
  return `CREATE STORAGE IF NOT EXISTS ${printText(storage.name)} TYPE 'filesystem' ${all.join(' ')}`
}

/** CREATE TABLE with all constraints, then the other indexes separately, as their names may be taken by now. */
export function tableTexts(table: TableDefinition): readonly string[] {
  const name = tableName(table)
  const columns = liveColumns(table)
  const named = (ids: readonly number[]): string => ids.map((id) => printName(nameOf(table, id))).join(', ')
  const indexes = table.indexes.filter(({ state }) => state === 'ready' || state === 'filling')
  const parts = [
    ...columns.map((column) => columnText(column, table)),
    ...(table.primaryKey.length === 0 ? [] : [`PRIMARY KEY (${named(table.primaryKey)})`]),
    ...indexes
      .filter(({ isUnique }) => isUnique)
      .map((index) => `CONSTRAINT ${printName(index.name)} UNIQUE (${named(index.columns)})`),
    ...table.checks
      .filter(({ state }) => state !== 'failed')
      .map(({ name: check, condition: { expression, values } }) => {
        const text = printExpression(expression, values, (id) => nameOf(table, id))
        return `CONSTRAINT ${printName(check)} CHECK (${text})`
      }),
  ]
  const options = Object.entries(JSON.parse(optionsText(table)) as Record<string, string | number>)
  const settings = options.map(([option, value]) => `${option} = ${printText(String(value))}`)
  return [
    `CREATE TABLE IF NOT EXISTS ${name} (${parts.join(', ')}) WITH (${settings.join(', ')})`,
    ...indexes
      .filter(({ isUnique }) => !isUnique)
      .map((index) => `CREATE INDEX ${printName(index.name)} ON ${name} (${named(index.columns)})`),
  ]
}

export function tableName({ namespace, name }: RestoreTableName): string {
  return `${printName(namespace)}.${printName(name)}`
}

function nameOf({ columns }: TableDefinition, id: number): string {
  return columns.find((column) => column.id === id)?.name ?? ''
}

function columnText(column: ColumnDefinition, table: TableDefinition): string {
  const type = `${printName(column.name)} ${columnTypeText(column)}`
  const isRequired = column.isNullable ? '' : ' NOT NULL'
  if (column.isAlwaysGenerated) return `${type}${isRequired} GENERATED ALWAYS AS IDENTITY`
  const value = defaultText(column, table)
  return `${type}${isRequired}${value === null ? '' : ` DEFAULT (${value})`}`
}

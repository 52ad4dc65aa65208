/**
 * EXPLAIN for INSERT, UPDATE and DELETE: what changes, how rows are found, which constraints are checked, and how much
 * of the work happens when the write plan is applied.
 */

import type { Expression } from '../expression/expression.ts'
import { printName } from '../names/print-name.ts'
import { type AccessPath, chooseAccessPath } from '../planner/access-path.ts'
import { nameOf, rowsText, scanText, shortened } from '../planner/explain.ts'
import { searchPath } from '../planner/search-path.ts'
import type { EstimateSource } from '../planner/statistics.ts'
import { checkText, columnTypeText, defaultText } from '../printer/describe.ts'
import { Placeholder, type PrintedValue, printOver } from '../printer/expression.ts'
import {
  foreignKeysOf,
  type IndexDefinition,
  liveColumns,
  type TableDefinition,
} from '../schema/definition.ts'
import { indexedColumns } from '../schema/index-keys.ts'
import {
  ANY_CONSTRAINT,
  type ColumnAssignment,
  EXCLUDED_COLUMNS,
  type OnConflictRule,
} from '../write-format/write-plan.ts'
import type { PreparedWrite, TargetAccess } from './prepared-write.ts'

export interface ExplainWriteInput {
  readonly plan: PreparedWrite
  /** The values of one execution. */
  readonly values: readonly PrintedValue[]
  /** The plan of the query that is computed beforehand; empty if there is none. */
  readonly query: readonly string[]
  readonly estimates: EstimateSource
}

export function explainWrite(input: ExplainWriteInput): readonly string[] {
  const explained = { ...input, values: input.values.map(shortened) }
  const { plan, query } = explained
  const { table, access } = plan
  const source = access === null ? query : rowLines(explained, access, pathOf(input, access))
  const lines = source.length > 0 ? source : [`Values: ${rowsText(plan.rows.length)}`]
  return [
    headOf(explained),
    ...lines.map((line, at) => (at === 0 ? `  -> ${line}` : `  ${line}`)),
    ...conflictLines(explained),
    ...defaultLines(plan),
    ...listLine('Policy checks', checksOf(explained)),
    ...listLine('Constraints', constraintsOf(plan)),
    ...listLine(
      'Indexes',
      changedIndexes(plan).map((index) => indexText(table, index)),
    ),
    `Raft log: one write plan ${contentOf(plan)}`,
  ]
}

function contentOf({ access, computed }: PreparedWrite): string {
  if (computed !== null) {
    const given = 'that contains the rows returned by the query'
    return computed.table === null
      ? given
      : `${given}; the statement restarts if the source table changes before the write`
  }
  if (access === null) return 'that contains the rows'
  if (access.keys !== null) return 'that looks up the rows by primary key'
  return 'that contains the keys found by a search; rows that changed after the search are checked again'
}

function headOf({ plan, values }: ExplainWriteInput): string {
  const { table, template, verb } = plan
  const name = `${printName(table.namespace)}.${printName(table.name)}`
  if (verb === 'delete') return `Delete from ${name}`
  if (template.kind === 'update') return `Update ${name}: ${assigned(table, template.assignments, values)}`
  const names = [...givenColumns(plan)].map((id) => nameOf(table, id))
  return `Insert into ${name}${names.length === 0 ? '' : ` (${names.join(', ')})`}`
}

function assigned(
  table: TableDefinition,
  list: readonly ColumnAssignment[],
  values: readonly PrintedValue[],
): string {
  return list
    .map(({ column, value }) => {
      const given = value === null ? 'DEFAULT' : printOver(value, values, conflictNames(table))
      return `${nameOf(table, column)} = ${given}`
    })
    .join(', ')
}

function conflictNames(table: TableDefinition): (column: number) => string {
  return (column) =>
    column < EXCLUDED_COLUMNS ? nameOf(table, column) : `excluded.${nameOf(table, column - EXCLUDED_COLUMNS)}`
}

function pathOf(
  { plan, values, estimates }: ExplainWriteInput,
  { table, condition, keys }: TargetAccess,
): AccessPath {
  const { rowsOf } = estimates
  if (keys !== null) {
    // Rows that are specified by primary key are never found through an index.
    const request = {
      tableRows: plan.uses.securedTables ? 1 : rowsOf(table.id),
      where: condition,
      order: [],
      take: Number.POSITIVE_INFINITY,
    }
    return chooseAccessPath({ ...table, indexes: [] }, request)
  }
  // Statistics would take a parameter without a value for NULL, which matches nothing.
  const isGeneric = values.some((value) => value instanceof Placeholder)
  const known = values.map((value) => (value instanceof Placeholder ? null : value))
  return searchPath(table, condition, known, isGeneric ? { rowsOf } : estimates)
}

/** Describes how the existing rows are found. */
function rowLines(
  { plan, values }: ExplainWriteInput,
  { table, condition, keys }: TargetAccess,
  access: AccessPath,
): readonly string[] {
  const { template } = plan
  const target = template.kind === 'insert' ? template.source : template.target
  const where = keys === null ? condition : (target?.condition ?? null)
  const print = (expression: Expression): string =>
    printOver(expression, values, (column) => nameOf(table, column))
  // F29: an estimate would count hidden rows.
  const estimate = plan.uses.securedTables ? '' : `, about ${rowsText(Math.round(access.rows))}`
  const scan = scanText({ table, isDeleted: false, access }, print) + estimate
  const lines = where === null ? [scan] : [`Filter ${print(where)}`, `  -> ${scan}`]
  if (template.kind !== 'insert') return lines
  const columns = (template.forms[0] ?? []).flatMap(({ value }) => (value === null ? [] : [value]))
  const texts = columns.map(print)
  return [
    `Compute ${texts.join(', ')}`,
    ...lines.map((line, at) => (at === 0 ? `  -> ${line}` : `  ${line}`)),
  ]
}

function conflictLines({ plan, values }: ExplainWriteInput): readonly string[] {
  const { template, table } = plan
  if (template.kind !== 'insert' || template.conflict === null) return []
  const { assignments, condition } = template.conflict
  const where = condition === null ? '' : ` where ${printOver(condition, values, conflictNames(table))}`
  const does = assignments === null ? 'do nothing' : `update ${assigned(table, assignments, values)}${where}`
  return [`On conflict${arbiterText(table, template.conflict)}: ${does}`]
}

function arbiterText(table: TableDefinition, { arbiter }: OnConflictRule): string {
  if (arbiter === ANY_CONSTRAINT) return ''
  const index = table.indexes.find(({ id }) => id === arbiter)
  return ` with ${index === undefined ? keyText(table) : indexText(table, index)}`
}

/** The columns that every row of an INSERT supplies. */
function givenColumns({ template }: PreparedWrite): ReadonlySet<number> {
  const forms = template.kind === 'insert' ? template.forms : []
  const given = forms.map((form) => form.filter(({ value }) => value !== null).map(({ column }) => column))
  return new Set(given[0]?.filter((column) => given.every((columns) => columns.includes(column))))
}

function defaultLines(plan: PreparedWrite): readonly string[] {
  if (plan.verb !== 'insert') return []
  const { table } = plan
  const given = givenColumns(plan)
  const others = liveColumns(table).filter(({ id, default: value }) => value !== null && !given.has(id))
  return listLine(
    'Defaults',
    others.map((column) => `${nameOf(table, column.id)} = ${defaultText(column, table)}`),
  )
}

/** The columns that are assigned; null means all. */
function touchedColumns({ template }: PreparedWrite): ReadonlySet<number> | null {
  return template.kind === 'update' ? new Set(template.assignments.map(({ column }) => column)) : null
}

function checksOf({ plan: { table, template }, values }: ExplainWriteInput): readonly string[] {
  const checks = 'checks' in template ? template.checks : []
  return checks.map(({ condition }) => printOver(condition, values, (column) => nameOf(table, column)))
}

/** The constraints that a written row must satisfy. A DELETE has none. */
function constraintsOf(plan: PreparedWrite): readonly string[] {
  const { table, verb } = plan
  if (verb === 'delete') return []
  const touched = touchedColumns(plan)
  const isTouched = (columns: readonly number[]): boolean =>
    touched === null || columns.some((column) => touched.has(column))
  const required = liveColumns(table).filter(({ id, isNullable }) => !isNullable && isTouched([id]))
  return [
    ...(table.primaryKey.length > 0 && isTouched(table.primaryKey) ? [keyText(table)] : []),
    ...required.map(({ id }) => `${nameOf(table, id)} NOT NULL`),
    ...liveColumns(table)
      .filter(({ id, maxLength }) => maxLength > 0 && isTouched([id]))
      .map((column) => `${nameOf(table, column.id)} ${columnTypeText(column)}`),
    ...table.checks
      .filter(({ state, isBound }) => state !== 'failed' && !isBound)
      .map((check) => checkText(check, table)),
    ...foreignKeysOf(table)
      .filter(({ columns }) => isTouched(columns))
      .map(
        ({ name, columns }) =>
          `${printName(name)} FOREIGN KEY (${columns.map((id) => nameOf(table, id)).join(', ')})`,
      ),
  ]
}

/** The indexes that the statement must maintain. */
function changedIndexes(plan: PreparedWrite): readonly IndexDefinition[] {
  const { indexes, primaryKey } = plan.table
  const touched = touchedColumns(plan)
  return indexes.filter((index) => {
    if (index.state !== 'ready' && index.state !== 'filling') return false
    // Index entries contain the primary key.
    return touched === null || [...indexedColumns(index), ...primaryKey].some((column) => touched.has(column))
  })
}

function keyText(table: TableDefinition): string {
  return `PRIMARY KEY (${table.primaryKey.map((id) => nameOf(table, id)).join(', ')})`
}

function indexText(table: TableDefinition, { name, columns, keys, isUnique }: IndexDefinition): string {
  const texts = columns.map((id, at) => keys?.[at]?.expression?.source ?? nameOf(table, id))
  return `${name === '' ? 'for a foreign key' : printName(name)}${isUnique ? ' UNIQUE' : ''} (${texts.join(', ')})`
}

function listLine(label: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [`${label}: ${items.join(', ')}`]
}

/** ALTER TABLE: computes the new table definition, and a summary of the changes. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { coerce, TEXT } from '../expression/coerce.ts'
import { columnsOf } from '../expression/conditions.ts'
import { isVolatile, rewriteExpression } from '../expression/hoist.ts'
import type { ExpressionSyntax, Name } from '../parser/query-syntax.ts'
import type { TableChange } from '../parser/syntax.ts'
import { castValue } from '../types/cast.ts'
import { typeText } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import { textLength } from '../types/text-length.ts'
import { isSameInKeys, isWidening } from '../types/widening.ts'
import { checkTextLength, columnNamed, columnType, findColumn, keyColumn, newColumn } from './columns.ts'
import { findNamed, type TableDdlContext, withCheck, withConstraint } from './constraints.ts'
import { columnConstraints, isSameTable } from './create-table.ts'
import {
  type ColumnDefinition,
  type IndexDefinition,
  liveColumns,
  type StoredExpression,
  type TableDefinition,
} from './definition.ts'
import { columnTypeText } from './describe.ts'
import { checkName, checkQuotedName } from './names.ts'
import { tableOptions } from './options.ts'
import { storedDefault, valueForExistingRows } from './stored-expression.ts'

const SOME_LOST = 'some values might not fit'

type Of<Kind extends TableChange['kind']> = Extract<TableChange, { readonly kind: Kind }>

export interface AlteredTable {
  readonly table: TableDefinition
  /** A summary for the user, such as ADD COLUMN c TEXT. */
  readonly said: string
  readonly isChanged: boolean
}

/** Applies all changes to `next`, which is `table` with a new version, or throws SqlFailure. */
export function alteredTable(
  table: TableDefinition,
  next: TableDefinition,
  changes: readonly TableChange[],
  ddl: TableDdlContext,
): AlteredTable {
  if (changes.length > limits.sqlAlterActions) {
    throw new SqlFailure('SCHEMA_LIMIT', [
      'actions in one ALTER TABLE',
      `${limits.sqlAlterActions}`,
      'sqlAlterActions',
    ])
  }
  let altered = next
  const said = new Map<TableChange, string>()
  for (const change of inExecutionOrder(table, changes)) {
    const step = apply(altered, change, ddl)
    altered = step.table
    said.set(change, step.said)
  }
  if (ddl.hasRows) altered = withNotNullChecks(table, altered, ddl)
  const isChanged = altered.name !== table.name || !isSameTable(table, altered)
  return { table: isChanged ? altered : table, said: changes.map((it) => said.get(it)).join(', '), isChanged }
}

type Step = Pick<AlteredTable, 'table' | 'said'>

function apply(table: TableDefinition, change: TableChange, ddl: TableDdlContext): Step {
  switch (change.kind) {
    case 'add column':
      return addColumn(table, change, ddl)
    case 'drop column':
      return dropColumn(table, change)
    case 'rename column':
      return renameColumn(table, change)
    case 'rename table':
      return renameTable(table, change.to, ddl)
    case 'column type':
      return changeType(table, change, ddl)
    case 'nullable':
      return changeNullable(table, change.column, change.isNullable)
    case 'default':
      return changeDefault(table, change, ddl)
    case 'add constraint': {
      const { kind, name } = change.constraint
      return {
        table: withConstraint(table, change.constraint, ddl),
        said: `ADD ${name === '' ? kind.toUpperCase() : name}`,
      }
    }
    case 'drop constraint':
      return dropConstraint(table, change)
    case 'options':
      return changeOptions(table, change)
  }
}

function addColumn(
  table: TableDefinition,
  { column, ifNotExists, at }: Of<'add column'>,
  ddl: TableDdlContext,
): Step {
  const known = findColumn(table.columns, column.name.text)
  if (known !== null && ifNotExists)
    return { table, said: `ADD COLUMN ${known.name} ${columnTypeText(known)}` }
  if (known !== null) throw new SqlFailure('COLUMN_EXISTS', [known.name], column.name.at)
  if (column.isPrimaryKey) throw new SqlFailure('MULTIPLE_PRIMARY_KEYS', [], column.at)
  const made = newColumn(column, table.columns, table.version, ddl)
  if (ddl.hasRows && !made.isNullable && made.default === null) {
    throw new SqlFailure('NOT_NULL_WITHOUT_DEFAULT', [made.name], at)
  }
  // As in PostgreSQL, a default that does not fit is refused even if no row needs it yet.
  const isEvaluated = made.default !== null && (ddl.hasRows || !isVolatile(made.default.expression))
  const value = isEvaluated ? valueForExistingRows(made.default, ddl.context, at) : null
  checkTextLength(value, made)
  const initial = ddl.hasRows ? value : null
  let altered: TableDefinition = { ...table, columns: [...table.columns, { ...made, initial }] }
  for (const constraint of columnConstraints(column)) altered = withConstraint(altered, constraint, ddl)
  return { table: altered, said: `ADD COLUMN ${made.name} ${columnTypeText(made)}` }
}

function dropColumn(table: TableDefinition, { column, ifExists }: Of<'drop column'>): Step {
  refuseSystemColumn(column, 'drop')
  const said = `DROP COLUMN ${column.text}`
  if (ifExists && findColumn(table.columns, column.text) === null) return { table, said }
  const { id, name } = columnNamed(table.columns, column)
  if (table.primaryKey.includes(id)) {
    throw new SqlFailure('COLUMN_IN_USE', ['drop', name, 'it is part of the primary key'], column.at)
  }
  if (liveColumns(table).length === 1) {
    throw new SqlFailure('COLUMN_IN_USE', ['drop', name, "it is the table's only column"], column.at)
  }
  const altered: TableDefinition = {
    ...withColumn(table, id, { droppedIn: table.version, default: null, initial: null }),
    indexes: table.indexes.map((index) => (index.columns.includes(id) ? dropped(index) : index)),
    checks: table.checks.filter(({ condition }) => !columnsOf(condition.expression).has(id)),
  }
  return { table: altered, said }
}

function renameColumn(table: TableDefinition, { column, to }: Of<'rename column'>): Step {
  refuseSystemColumn(column, 'rename')
  const { id, name } = columnNamed(table.columns, column)
  checkQuotedName(to)
  const other = findColumn(table.columns, to.text)
  if (other !== null && other.id !== id) throw new SqlFailure('COLUMN_EXISTS', [other.name], to.at)
  return { table: withColumn(table, id, { name: to.text }), said: `RENAME COLUMN ${name} TO ${to.text}` }
}

function renameTable(table: TableDefinition, to: Name, { catalogue }: TableDdlContext): Step {
  const check = catalogue.namespace(table.namespace)?.isPlain === true ? checkQuotedName : checkName
  check(to)
  const other = catalogue.table(table.namespace, to.text)
  if (other !== null && other.id !== table.id) {
    throw new SqlFailure('TABLE_EXISTS', [other.namespace, other.name], to.at)
  }
  return { table: { ...table, name: to.text }, said: `RENAME TO ${to.text}` }
}

function changeType(table: TableDefinition, change: Of<'column type'>, ddl: TableDdlContext): Step {
  refuseSystemColumn(change.column, 'alter')
  const column = columnNamed(table.columns, change.column)
  const type = columnType(change.column, change.type)
  const maxLength = textLength(change.type)
  const said = `MODIFY COLUMN ${column.name} ${columnTypeText({ type, maxLength })}`
  const typed =
    typeText(type) === typeText(column.type) ? table : withType(table, column, type, ddl, change.at)
  const retyped =
    maxLength === column.maxLength ? typed : withLength(typed, column, maxLength, ddl, change.at)
  if (change.isNullable === null) return { table: retyped, said }
  const { table: altered } = changeNullable(retyped, change.column, change.isNullable)
  return { table: altered, said: `${said}${change.isNullable ? ' NULL' : ' NOT NULL'}` }
}

function withType(
  table: TableDefinition,
  column: ColumnDefinition,
  type: SqlType,
  { hasRows }: TableDdlContext,
  at: number,
): TableDefinition {
  const { id, name, type: from, initial } = column
  const refuse = (why: string): never => {
    throw new SqlFailure('TYPE_CHANGE', [name, typeText(from), typeText(type), why], at)
  }
  const isKey = table.primaryKey.includes(id)
  const isIndexed = table.indexes.some(({ columns, state }) => state !== 'dropped' && columns.includes(id))
  if (hasRows && !isWidening(from, type)) refuse(SOME_LOST)
  // A key column is restricted even without rows, because tombstones keep their keys.
  if ((isKey || (isIndexed && hasRows)) && !isSameInKeys(from, type))
    refuse('the new type is encoded differently in keys and indexes')
  if (isKey || isIndexed) keyColumn([{ ...column, type }], { text: name, at })
  const isChecked = table.checks.some(({ condition }) => columnsOf(condition.expression).has(id))
  if (isChecked && !isSameInKeys(from, type)) refuse('a CHECK constraint uses the column')
  const altered = withColumn(table, id, {
    type,
    earlier: [...column.earlier, { type: from, before: table.version }],
    default: column.default === null ? null : retyped(column.default, type, at),
    initial: initial === null ? null : castValue(initial, from, type),
  })
  return {
    ...altered,
    checks: table.checks.map((check) => {
      const expression = rewriteExpression(check.condition.expression, (part) =>
        part.kind === 'column' && part.column === id ? { ...part, type } : null,
      )
      return { ...check, condition: { ...check.condition, expression } }
    }),
  }
}

function withLength(
  table: TableDefinition,
  column: ColumnDefinition,
  maxLength: number,
  { hasRows }: TableDdlContext,
  at: number,
): TableDefinition {
  const isShorter = maxLength > 0 && (column.maxLength === 0 || maxLength < column.maxLength)
  if (!hasRows || !isShorter) return withColumn(table, column.id, { maxLength })
  const to = columnTypeText({ type: TEXT, maxLength })
  throw new SqlFailure('TYPE_CHANGE', [column.name, columnTypeText(column), to, SOME_LOST], at)
}

function retyped({ expression, values }: StoredExpression, type: SqlType, at: number): StoredExpression {
  return { expression: coerce(expression, type, 'assignment', at), values }
}

function changeNullable(table: TableDefinition, name: Name, isNullable: boolean): Step {
  refuseSystemColumn(name, 'alter')
  const column = columnNamed(table.columns, name)
  const said = `ALTER COLUMN ${column.name} ${isNullable ? 'DROP' : 'SET'} NOT NULL`
  if (isNullable && table.primaryKey.includes(column.id)) {
    throw new SqlFailure('COLUMN_IN_USE', ['alter', column.name, 'it is part of the primary key'], name.at)
  }
  return { table: withColumn(table, column.id, { isNullable }), said }
}

/** A column that becomes NOT NULL is validated as a check. withNotNull() turns the check back into the flag. */
function withNotNullChecks(
  before: TableDefinition,
  after: TableDefinition,
  ddl: TableDdlContext,
): TableDefinition {
  const wasNullable = new Map(before.columns.map(({ id, isNullable }) => [id, isNullable]))
  let table = after
  for (const { id, name, isNullable, initial } of liveColumns(after)) {
    if (isNullable || !(wasNullable.get(id) ?? initial === null)) continue
    const at = -1
    const operand: ExpressionSyntax = { kind: 'column', table: '', name, isQuoted: false, at }
    const condition: ExpressionSyntax = { kind: 'is', operand, what: 'null', isNegated: true, at }
    const checks = table.checks.filter((check) => check.name !== notNullName(name))
    const nullable = { ...withColumn(table, id, { isNullable: true }), checks }
    table = withCheck(nullable, { name: notNullName(name), condition, at }, ddl)
  }
  return table
}

/** A name that no statement can specify. */
function notNullName(column: string): string {
  return `${column} NOT NULL`
}

/** Makes the columns NOT NULL whose checks are validated. Returns `table` itself when there are none. */
export function withNotNull(table: TableDefinition): TableDefinition {
  const ready = new Set(table.checks.filter(({ state }) => state === 'ready').map(({ name }) => name))
  const done = liveColumns(table).filter(({ name }) => ready.has(notNullName(name)))
  if (done.length === 0) return table
  return {
    ...table,
    columns: table.columns.map((column) =>
      done.includes(column) ? { ...column, isNullable: false } : column,
    ),
    checks: table.checks.filter(({ name }) => !done.some((column) => notNullName(column.name) === name)),
  }
}

function changeDefault(
  table: TableDefinition,
  { column: name, value }: Of<'default'>,
  ddl: TableDdlContext,
): Step {
  refuseSystemColumn(name, 'alter')
  const column = columnNamed(table.columns, name)
  const stored = value === null ? null : storedDefault(value, column.type, ddl)
  const said = `ALTER COLUMN ${column.name} ${value === null ? 'DROP' : 'SET'} DEFAULT`
  return { table: withColumn(table, column.id, { default: stored }), said }
}

function dropConstraint(table: TableDefinition, { name, ifExists }: Of<'drop constraint'>): Step {
  const said = `DROP CONSTRAINT ${name.text}`
  const check = findNamed(table.checks, name.text)
  if (check !== null)
    return { table: { ...table, checks: table.checks.filter((each) => each !== check) }, said }
  const index = findNamed(table.indexes, name.text)
  if (index?.isUnique === true && index.state !== 'dropped')
    return { table: withoutIndex(table, index), said }
  if (ifExists) return { table, said }
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name.text], name.at)
}

export function withoutIndex(table: TableDefinition, index: IndexDefinition): TableDefinition {
  return { ...table, indexes: table.indexes.map((each) => (each === index ? dropped(each) : each)) }
}

/** The name is free at once. The entries are removed later, and then the definition. */
function dropped(index: IndexDefinition): IndexDefinition {
  return { ...index, name: '', state: 'dropped', problem: '' }
}

function changeOptions(table: TableDefinition, { options }: Of<'options'>): Step {
  const changed = tableOptions(table.kind, table.options, options)
  const said = options.map(({ name, value }) =>
    name === 'access_level'
      ? `SET ACCESS LEVEL ${value.charAt(0).toUpperCase()}${value.slice(1).toLowerCase()}`
      : `SET ${name.toUpperCase()} = '${value}'`,
  )
  return { table: { ...table, options: changed }, said: said.join(', ') }
}

function withColumn(table: TableDefinition, id: number, changes: Partial<ColumnDefinition>): TableDefinition {
  const columns = table.columns.map((column) => (column.id === id ? { ...column, ...changes } : column))
  return { ...table, columns }
}

function refuseSystemColumn({ text, at }: Name, action: string): void {
  if (!text.startsWith('_')) return
  throw new SqlFailure('COLUMN_IN_USE', [action, text, 'system column cannot be modified'], at)
}

const PASS = { drop: 0, type: 1, addColumn: 2, rest: 3 } as const

/**
 * PostgreSQL runs the actions of one ALTER TABLE in passes, whatever their written order: drops, then type changes,
 * then new columns, then the rest.
 *
 * Two cases that PostgreSQL refuses keep their written order: a statement that renames something, and an action on a
 * column that an earlier action adds, as in ADD COLUMN c INT NOT NULL DEFAULT 0, ALTER COLUMN c DROP DEFAULT.
 */
function inExecutionOrder(table: TableDefinition, actions: readonly TableChange[]): readonly TableChange[] {
  if (actions.some(({ kind }) => kind === 'rename column' || kind === 'rename table')) return actions
  const added = new Set<string>()
  const passes = actions.map((action) => {
    if (action.kind === 'add column') {
      const { text } = action.column.name
      if (!action.ifNotExists || findColumn(table.columns, text) === null) added.add(text.toLowerCase())
      return { action, pass: PASS.addColumn }
    }
    const isOnAdded = 'column' in action && added.has(action.column.text.toLowerCase())
    return { action, pass: isOnAdded ? PASS.addColumn : passOf(action) }
  })
  return passes.sort((a, b) => a.pass - b.pass).map(({ action }) => action)
}

function passOf(action: TableChange): number {
  switch (action.kind) {
    case 'drop column':
    case 'drop constraint':
      return PASS.drop
    case 'nullable':
      return action.isNullable ? PASS.drop : PASS.rest
    case 'default':
      return action.value === null ? PASS.drop : PASS.rest
    case 'column type':
      return PASS.type
    default:
      return PASS.rest
  }
}

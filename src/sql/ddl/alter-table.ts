/** ALTER TABLE: computes the new table definition, and a summary of the changes. */

import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf } from '../expression/expression.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { foldName, namedIn } from '../names/name-match.ts'
import { printName } from '../names/print-name.ts'
import { forTable, ofRelation } from '../names/qualifiers.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { TableChange } from '../parser/syntax.ts'
import { columnTypeText } from '../printer/describe.ts'
import { checkTextLength } from '../rows/text-length.ts'
import {
  type ColumnDefinition,
  foreignKeysOf,
  type IndexDefinition,
  liveColumns,
  primaryKeyName,
  primaryKeyNeeds,
  type StoredExpression,
  type TableDefinition,
  withForeignKeys,
} from '../schema/definition.ts'
import { declaredIndex, withoutHiddenColumns } from '../schema/gateway-expressions.ts'
import { droppedIndex, indexedColumns } from '../schema/index-keys.ts'
import { allowsPlainTables } from '../schema/namespace-names.ts'
import { ownedSequences } from '../schema/object-users.ts'
import { notNullName } from '../schema/pending-change.ts'
import { castValue } from '../types/cast.ts'
import { storedFileIn } from '../types/file-ref.ts'
import { typeText } from '../types/print.ts'
import { type SqlType, TEXT } from '../types/sql-type.ts'
import { isSameInKeys, isWidening } from '../types/widening.ts'
import {
  checkNotInKey,
  dropConstraint,
  renameConstraint,
  validateConstraint,
  withIndexAsConstraint,
  withoutPrimaryKey,
} from './alter-constraints.ts'
import { inExecutionOrder } from './alter-order.ts'
import { isClassicColumn, withPostgresType, withRevalidatedChecks } from './column-type.ts'
import {
  checkOrdered,
  clashingColumn,
  columnDefault,
  columnNamed,
  columnOfRelation,
  declaredType,
  embeddingNamed,
  findColumn,
  newColumn,
  renamed,
  withColumn,
  withoutField,
} from './columns.ts'
import { type TableDdlContext, withConstraint } from './constraints.ts'
import { columnConstraints, isSameTable, withoutRepeatedKeys } from './create-table.ts'
import { isRelationName } from './default-names.ts'
import { notNullCondition, withDomainCopies, withoutDomainCopies } from './domain-columns.ts'
import { withAlteredKey } from './foreign-keys.ts'
import { changeIdentity, dropGeneration, withGeneration, withNewSequences } from './generated-columns.ts'
import { withHiddenNames } from './hidden-columns.ts'
import { checkColumnName, checkName, checkQuotedName } from './names.ts'
import { tableOptions } from './options.ts'
import { securedTable } from './policies.ts'
import { withNewMutability } from './retyped-expressions.ts'
import { movedRelation } from './set-schema.ts'
import { valueForExistingRows } from './stored-expression.ts'
import { withTriggerMode } from './triggers.ts'
import { withoutTuning, withTuningAction, withTuningOptions } from './tuning.ts'
import { checkVirtualColumns } from './virtual-columns.ts'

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
  let altered = next
  const said = new Map<TableChange, string>()
  for (const change of inExecutionOrder(table, changes, dialectOf(ddl))) {
    const step = apply(altered, change, withNewSequences(ddl))
    altered = step.table
    said.set(change, step.said)
  }
  checkVirtualColumns(altered)
  const retyping = changes.find(({ kind }) => kind === 'column type')
  if (retyping !== undefined) altered = withNewMutability(table, altered, ddl, retyping.at)
  if (ddl.hasRows && !ddl.effects.isRewritten) altered = withNotNullChecks(table, altered, ddl)
  altered = withDomainCopies(altered, ddl.definitions, ddl.hasRows ? 'of new columns' : 'none')
  const isChanged =
    altered.name !== table.name ||
    altered.namespace !== table.namespace ||
    !isSameTable(table, altered) ||
    ddl.effects.objects.length > 0 ||
    ddl.effects.adoptedIndexes.size > 0 ||
    (ddl.hasRows && ddl.effects.isRewritten)
  return { table: isChanged ? altered : table, said: changes.map((it) => said.get(it)).join(', '), isChanged }
}

type Step = Pick<AlteredTable, 'table' | 'said'>

function dialectOf({ inputs }: TableDdlContext): Dialect {
  return inputs.environment.dialect
}

function apply(table: TableDefinition, change: TableChange, ddl: TableDdlContext): Step {
  switch (change.kind) {
    case 'add column':
      return addColumn(table, change, ddl)
    case 'drop column':
      return dropColumn(table, change, ddl)
    case 'rename column':
      return renameColumn(table, change, dialectOf(ddl))
    case 'set schema':
      return setSchema(table, change.to, ddl)
    case 'rename table':
      return renameTable(table, change.to, ddl)
    case 'column type':
      return changeType(table, change, ddl)
    case 'nullable':
      return changeNullable(table, change.column, change.isNullable, dialectOf(ddl))
    case 'default':
      return changeDefault(table, change, ddl)
    case 'add constraint': {
      const { constraint } = change
      const { kind, name } = constraint
      const index = 'index' in constraint ? constraint.index : undefined
      return {
        table: index
          ? withIndexAsConstraint(table, constraint, index, ddl)
          : withConstraint(table, constraint, ddl),
        said: `ADD ${name === '' ? kind.toUpperCase() : name}`,
      }
    }
    case 'drop constraint':
      return { table: dropConstraint(table, change, ddl), said: `DROP CONSTRAINT ${change.name.text}` }
    case 'rename constraint':
      return { table: renameConstraint(table, change, ddl), said: `RENAME CONSTRAINT ${change.name.text}` }
    case 'validate constraint':
      return {
        table: validateConstraint(table, change, ddl),
        said: `VALIDATE CONSTRAINT ${change.name.text}`,
      }
    case 'alter constraint':
      return { table: withAlteredKey(table, change, ddl), said: `ALTER CONSTRAINT ${change.name.text}` }
    case 'add identity':
    case 'alter identity':
      return { table: changeIdentity(table, change, ddl), said: `ALTER COLUMN ${change.column.text}` }
    case 'drop identity':
    case 'drop expression':
      return { table: dropGeneration(table, change, ddl), said: `ALTER COLUMN ${change.column.text}` }
    case 'vector index':
      return changeMetric(table, change)
    case 'trigger mode':
      return {
        table: withTriggerMode(table, change, ddl.definitions),
        said: `${change.mode === 'disabled' ? 'DISABLE' : 'ENABLE'} TRIGGER`,
      }
    case 'row security':
      return {
        table: securedTable(table, change.flags),
        said: `${change.action.toUpperCase()} ROW LEVEL SECURITY`,
      }
    case 'no effect':
      return { table: withTuningAction(table, change.setting, ddl.inputs.environment), said: 'tuning' }
    case 'options':
      return changeOptions(table, change, ddl)
  }
}

/** Searches are exact, so KalamDB's vector index is only the choice of a metric. */
function changeMetric(table: TableDefinition, { column: name, metric }: Of<'vector index'>): Step {
  const column = embeddingNamed(table, name, 'a vector index')
  const changed = metric === null ? withoutField(column, 'metric') : { ...column, metric }
  return {
    table: { ...table, columns: table.columns.map((each) => (each === column ? changed : each)) },
    said:
      metric === null
        ? `DROP INDEX ${column.name}`
        : `CREATE INDEX ${column.name} USING ${metric.toUpperCase()}`,
  }
}

function addColumn(
  table: TableDefinition,
  { column, ifNotExists, at }: Of<'add column'>,
  ddl: TableDdlContext,
): Step {
  const known = clashingColumn(table.columns, column.name.text, dialectOf(ddl))
  if (known !== null && ifNotExists)
    return { table, said: `ADD COLUMN ${known.name} ${columnTypeText(known)}` }
  if (known !== null) throw new SqlFailure('COLUMN_EXISTS', [known.name, ofRelation(table)], column.name.at)
  if (column.isPrimaryKey && dialectOf(ddl) === 'classic')
    throw new SqlFailure('MULTIPLE_PRIMARY_KEYS', [forTable(table)], column.at)
  const made = newColumn(column, table.columns, table.version, ddl)
  if (
    ddl.effects.rows > 0 &&
    !made.isNullable &&
    made.default === null &&
    !column.isGenerated &&
    column.computed === null
  ) {
    throw new SqlFailure('NOT_NULL_WITHOUT_DEFAULT', [made.name], at)
  }
  // As in PostgreSQL, a default that does not fit is refused even if no row needs it yet.
  const constant = made.default === null ? undefined : valueForExistingRows(made.default, ddl)
  const value = constant ?? null
  if (ddl.hasRows && constant === undefined && (made.default !== null || column.isGenerated)) {
    ddl.effects.rewrite('adding a column whose DEFAULT differs from row to row', at)
    ddl.effects.newValues.set(made.id, null)
  }
  checkTextLength(value, made)
  // Existing rows would get the reference without being written, so nothing would keep its file.
  if (made.type.kind === 'file' && typeof value === 'string' && storedFileIn(value) !== null)
    throw new SqlFailure('FILE_MISUSE', ['an uploaded file cannot be the DEFAULT of a new column'], at)
  // The snapshot of another transaction may have rows that have been deleted since.
  const initial = ddl.hasRows || dialectOf(ddl) === 'postgres' ? value : null
  let altered = withGeneration({ ...table, columns: [...table.columns, { ...made, initial }] }, column, ddl)
  for (const constraint of withoutRepeatedKeys(columnConstraints(column), dialectOf(ddl)))
    altered = withConstraint(altered, constraint, ddl)
  return { table: altered, said: `ADD COLUMN ${made.name} ${columnTypeText(made)}` }
}

function dropColumn(table: TableDefinition, change: Of<'drop column'>, ddl: TableDdlContext): Step {
  const { column: name, ifExists, isCascade } = change
  const dialect = dialectOf(ddl)
  const said = `DROP COLUMN ${name.text}`
  refuseSystemColumn(table, name, 'drop', dialect)
  if (ifExists && findColumn(table.columns, name.text, dialect) === null) return { table, said }
  const column = columnOfRelation(table, name, dialect)
  const isKey = primaryKeyNeeds(table, column.id)
  if (isKey && dialect === 'classic') {
    throw new SqlFailure('COLUMN_IN_USE', ['drop', column.name, 'it is part of the primary key'], name.at)
  }
  if (liveColumns(table).length === 1 && dialect === 'classic') {
    throw new SqlFailure('COLUMN_IN_USE', ['drop', column.name, "it is the table's only column"], name.at)
  }
  return {
    table: withoutColumn(isKey ? withoutPrimaryKey(table, ddl, name.at) : table, column, isCascade),
    said,
  }
}

/** Its indexes and constraints go with it, and with `isCascade` also the columns that are generated from it. */
export function withoutColumn(
  given: TableDefinition,
  { id, name }: ColumnDefinition,
  isCascade: boolean,
): TableDefinition {
  const indexes = given.indexes.filter((index) => indexedColumns(declaredIndex(given, index)).has(id))
  // As in PostgreSQL, an exclusion constraint goes silently only with a column that it lists.
  const exclusion = indexes.find(
    ({ isExclusion, columns, included = [] }) => isExclusion && ![...columns, ...included].includes(id),
  )
  if (exclusion !== undefined && !isCascade)
    throw new SqlFailure('COLUMN_IN_USE', ['drop', name, `the constraint ${exclusion.name} uses it`])
  const table = indexes.reduce(withoutIndex, given)
  const gone = { droppedIn: table.version, default: null, initial: null }
  const rest: TableDefinition = {
    ...withForeignKeys(
      table,
      foreignKeysOf(table).filter(({ columns }) => !columns.includes(id)),
    ),
    columns: table.columns.map((column) =>
      column.id === id ? { ...withoutField(column, 'generated'), ...gone } : column,
    ),
    checks: table.checks.filter(
      ({ condition, copyOf }) => copyOf?.column !== id && !columnsOf(condition.expression).has(id),
    ),
  }
  const derived = rest.columns.filter(({ generated }) => generated && columnsOf(generated.expression).has(id))
  const blocking = derived.find((column) => !isCascade || primaryKeyNeeds(table, column.id))
  if (blocking === undefined) return derived.reduce((each, column) => withoutColumn(each, column, true), rest)
  throw new SqlFailure('COLUMN_IN_USE', ['drop', name, `the generated column ${blocking.name} uses it`])
}

function renameColumn(
  table: TableDefinition,
  { column: name, to }: Of<'rename column'>,
  dialect: Dialect,
): Step {
  refuseSystemColumn(table, name, 'rename', dialect)
  const column = columnNamed(table.columns, name, dialect)
  checkColumnName(to, dialect)
  const other = clashingColumn(table.columns, to.text, dialect)
  if (other !== null && (other !== column || (dialect === 'postgres' && other.name === to.text)))
    throw new SqlFailure('COLUMN_EXISTS', [other.name, ofRelation(table)], to.at)
  const columns = table.columns.map((each) => (each === column ? renamed(column, to.text, dialect) : each))
  const indexes = table.indexes.map((index) => withRenamedSources(index, column.name, to.text))
  return {
    table: { ...table, columns: withHiddenNames(columns), indexes },
    said: `RENAME COLUMN ${column.name} TO ${to.text}`,
  }
}

/** A string, or a name that no parenthesis follows. */
const SOURCE_TOKEN = /'(?:[^']|'')*'|"((?:[^"]|"")*)"|([\w$\x80-\uffff]+)(\s*\()?/g

/** Violations and EXPLAIN show the text of key expressions. */
function withRenamedSources(index: IndexDefinition, from: string, to: string): IndexDefinition {
  const rename = (token: string, quoted?: string, plain = '', call?: string): string =>
    call === undefined && (quoted?.replaceAll('""', '"') ?? foldName(plain)) === from ? printName(to) : token
  const keys = index.keys?.map((key) => {
    const { expression } = key
    if (expression?.source === undefined) return key
    return { ...key, expression: { ...expression, source: expression.source.replace(SOURCE_TOKEN, rename) } }
  })
  return keys === undefined ? index : { ...index, keys }
}

/** The sequences that the table owns move with it. */
function setSchema(
  table: TableDefinition,
  to: Name,
  { definitions, inputs, effects }: TableDdlContext,
): Step {
  const resolution = { definitions, environment: inputs.environment }
  const moved = movedRelation(resolution, table, to)
  for (const sequence of ownedSequences(definitions, table))
    effects.replace(sequence.oid, movedRelation(resolution, sequence, to))
  return { table: moved, said: `SET SCHEMA ${to.text}` }
}

function renameTable(table: TableDefinition, to: Name, ddl: TableDdlContext): Step {
  const { definitions } = ddl
  const dialect = dialectOf(ddl)
  const check = allowsPlainTables(definitions.namespace(table.namespace)) ? checkQuotedName : checkName
  check(to, dialect)
  if (dialect === 'postgres' && isRelationName(definitions, table.namespace, to.text, table))
    throw new SqlFailure('NAME_TAKEN', [to.text], to.at)
  const other = definitions.member(table.namespace, to.text, dialect)
  if (other === null && definitions.isTaken(table.namespace, { name: to.text, dialect }))
    throw new SqlFailure('NAME_TAKEN', [to.text], to.at)
  if (other !== null && other !== definitions.tableById(table.id)) {
    throw new SqlFailure('TABLE_EXISTS', [other.namespace, other.name], to.at)
  }
  const key = dialect === 'postgres' &&
    table.primaryKey.length > 0 && { primaryKeyName: primaryKeyName(table) }
  return { table: { ...renamed(table, to.text, dialect), ...key }, said: `RENAME TO ${to.text}` }
}

function changeType(given: TableDefinition, change: Of<'column type'>, ddl: TableDdlContext): Step {
  const dialect = dialectOf(ddl)
  refuseSystemColumn(given, change.column, 'alter', dialect)
  const table = withBaseType(given, columnOfRelation(given, change.column, dialect))
  const column = columnOfRelation(table, change.column, dialect)
  const declared = declaredType(change.column, change.type, ddl.inputs)
  const said = `MODIFY COLUMN ${column.name} ${columnTypeText(declared)}`
  const isClassic = dialect === 'classic' && isClassicColumn(table, column)
  const changed = (isClassic ? withClassicType : withPostgresType)(table, column, declared, change, ddl)
  const { dimensions } = declared
  const typed = dimensions === column.dimensions ? changed : withColumn(changed, column.id, { dimensions })
  const widensRows =
    ddl.hasRows && declared.type.kind !== column.type.kind && !ddl.effects.newValues.has(column.id)
  const retyped = widensRows ? withRevalidatedChecks(typed, column.id) : typed
  if (change.isNullable === null) return { table: retyped, said }
  const { table: altered } = changeNullable(retyped, change.column, change.isNullable, dialect)
  return { table: altered, said: `${said}${change.isNullable ? ' NULL' : ' NOT NULL'}` }
}

function withBaseType(table: TableDefinition, { id, domain }: ColumnDefinition): TableDefinition {
  if (domain === undefined) return table
  const plain = withoutDomainCopies(table, id)
  return {
    ...plain,
    columns: plain.columns.map((each) => (each.id === id ? withoutField(each, 'domain') : each)),
  }
}

function withClassicType(
  table: TableDefinition,
  column: ColumnDefinition,
  { type, maxLength }: Pick<ColumnDefinition, 'type' | 'maxLength'>,
  { at }: Of<'column type'>,
  ddl: TableDdlContext,
): TableDefinition {
  const typed = typeText(type) === typeText(column.type) ? table : withType(table, column, type, ddl, at)
  return maxLength === column.maxLength ? typed : withLength(typed, column, maxLength, ddl, at)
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
  if (
    table.indexes.some((index) => index.declaredMethod && index.name !== '' && indexedColumns(index).has(id))
  )
    refuse('a GIN, GiST or BRIN index uses the column, so the change requires the dialect postgres')
  if (hasRows && !isWidening(from, type)) refuse(SOME_LOST)
  // A key column is restricted even without rows, because tombstones keep their keys.
  if ((isKey || (isIndexed && hasRows)) && !isSameInKeys(from, type))
    refuse('the new type is encoded differently in keys and indexes')
  if (isKey || isIndexed) checkOrdered({ name, type }, at, 'classic')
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

function retyped(stored: StoredExpression, type: SqlType, at: number): StoredExpression {
  return { ...stored, expression: coerce(stored.expression, type, 'assignment', at) }
}

function changeNullable(table: TableDefinition, name: Name, isNullable: boolean, dialect: Dialect): Step {
  refuseSystemColumn(table, name, 'alter', dialect)
  const column = columnOfRelation(table, name, dialect)
  if (isNullable && column.identity !== undefined) refuseGenerated(table, column, name.at)
  const said = `ALTER COLUMN ${column.name} ${isNullable ? 'DROP' : 'SET'} NOT NULL`
  if (isNullable) checkNotInKey(table, column, dialect, name.at)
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
  for (const { id, name, type, isNullable, initial } of liveColumns(after)) {
    if (isNullable || !(wasNullable.get(id) ?? initial === null)) continue
    const named = { name: notNullName(name), ...namedIn(dialectOf(ddl)) }
    const checks = table.checks.filter((check) => check.name !== named.name)
    checks.push({ ...named, condition: notNullCondition(type, id), state: 'checking', problem: '' })
    table = { ...withColumn(table, id, { isNullable: true }), checks }
  }
  return table
}

function changeDefault(
  table: TableDefinition,
  { column: name, value, text }: Of<'default'>,
  ddl: TableDdlContext,
): Step {
  refuseSystemColumn(table, name, 'alter', dialectOf(ddl))
  const column = columnOfRelation(table, name, dialectOf(ddl))
  if (column.identity !== undefined || column.generated !== undefined) refuseGenerated(table, column, name.at)
  const stored = value === null ? null : columnDefault({ expression: value, text }, column, ddl)
  const said = `ALTER COLUMN ${column.name} ${value === null ? 'DROP' : 'SET'} DEFAULT`
  return {
    table: withColumn(table, column.id, {
      default: stored,
      ...(column.domain && { hasDomainDefault: false }),
    }),
    said,
  }
}

function refuseGenerated(table: TableDefinition, { name, identity }: ColumnDefinition, at: number): never {
  const kind = identity === undefined ? 'a generated' : 'an identity'
  throw new SqlFailure(
    'CONFLICTING_CLAUSES',
    [`column "${name}" of relation "${table.name}" is ${kind} column`],
    at,
  )
}

export function withoutIndex(table: TableDefinition, index: IndexDefinition): TableDefinition {
  const indexes = table.indexes.map((each) => (each === index ? droppedIndex(each) : each))
  return { ...withoutHiddenColumns(table, index), indexes }
}

function changeOptions(
  table: TableDefinition,
  { options, isReset = false, at }: Of<'options'>,
  { inputs: { environment } }: TableDdlContext,
): Step {
  const own = withoutTuning(options, environment)
  if (isReset && own.length > 0)
    throw new SqlFailure('NOT_SUPPORTED', [`RESET (${own[0]?.name})`, 'use SET (…)'], at)
  const tuned = withTuningOptions(table, options, isReset, environment)
  const changed = tableOptions(table.kind, table.options, own)
  const said = options.map(({ name, value }) =>
    name === 'access_level'
      ? `SET ACCESS LEVEL ${value.charAt(0).toUpperCase()}${value.slice(1).toLowerCase()}`
      : `SET ${name.toUpperCase()} = '${value}'`,
  )
  return { table: { ...tuned, options: changed }, said: said.join(', ') }
}

function refuseSystemColumn(
  table: TableDefinition,
  { text, at }: Name,
  action: string,
  dialect: Dialect,
): void {
  if (!text.startsWith('_') || dialect === 'postgres' || findColumn(table.columns, text) !== null) return
  throw new SqlFailure('COLUMN_IN_USE', [action, text, 'system column cannot be modified'], at)
}

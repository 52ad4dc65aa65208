/** CREATE TABLE: builds the table definition. */

import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { namedIn } from '../names/name-match.ts'
import { forTable } from '../names/qualifiers.ts'
import type { ColumnSyntax, ConstraintSyntax, CreateTableSyntax } from '../parser/syntax.ts'
import { ON_COMMIT } from '../parser/temporary.ts'
import type {
  ColumnDefinition,
  NamespaceDefinition,
  TableDefinition,
  TableKind,
  TableOptions,
} from '../schema/definition.ts'
import { encodeTableShape } from '../schema/definition-codec.ts'
import { withKeyIndexes } from '../schema/key-indexes.ts'
import { allowsPlainTables } from '../schema/namespace-names.ts'
import { columnDefault, columnNamed, newColumn, withoutField } from './columns.ts'
import { type TableDdlContext, withConstraint, withIndex, withPrimaryKey } from './constraints.ts'
import { withDomainCopies } from './domain-columns.ts'
import { withGeneration, withNewSequences } from './generated-columns.ts'
import { checkName, checkQuotedName } from './names.ts'
import { newTableOptions, tableOptions } from './options.ts'
import { withPartitionKey } from './partition-bounds.ts'
import { checkPartitioned, checkPersistence, inheritedColumns } from './partition-inheritance.ts'
import { onCommitOf } from './temporary-rules.ts'
import { withoutTuning, withTuningOptions } from './tuning.ts'
import { checkVirtualColumns } from './virtual-columns.ts'

/**
 * Throws SqlFailure. `id` is that of an existing table of this name, for comparison. A new table passes 0, and gets its
 * id and times when the command is applied. A new partition starts with the columns and options of its `parent`.
 */
export function newTable(
  statement: CreateTableSyntax,
  kind: TableKind,
  namespace: NamespaceDefinition,
  ddl: TableDdlContext,
  id: number,
  parent?: TableDefinition,
): TableDefinition {
  const { table, columns, constraints, at } = statement
  const { dialect } = ddl.inputs.environment
  const isPlain = namespace.isPlain || dialect === 'postgres'
  const isLenient = isPlain || allowsPlainTables(namespace)
  const check = isLenient ? checkQuotedName : checkName
  check({ text: table.name, at: table.at }, dialect)
  const options = optionsOf(statement, kind, isPlain, ddl, parent)
  const written = [...columns.flatMap(columnConstraints), ...constraints]
  const all = [...withoutRepeatedKeys(written, dialect), ...(statement.copiedKeys ?? [])]
  const keys = all.filter(({ kind }) => kind === 'primary key')
  if (keys.length > 1) throw new SqlFailure('MULTIPLE_PRIMARY_KEYS', [forTable(table)], at)
  if (keys.length === 0 && !isLenient && kind !== 'stream') {
    throw new SqlFailure('NO_PRIMARY_KEY', [namespace.name, kind === 'user' ? 'User' : 'Shared'], at)
  }
  const made: ColumnDefinition[] = parent ? [...inheritedColumns(parent)] : []
  // A default may name the sequence of any column, so it is bound once those exist.
  const defersDefaults = dialect === 'postgres' && columns.some(({ isGenerated }) => isGenerated)
  for (const column of columns)
    made.push(newColumn(defersDefaults ? { ...column, default: null } : column, made, 1, ddl))
  let definition: TableDefinition = {
    id,
    namespace: namespace.name,
    name: table.name,
    ...namedIn(dialect),
    kind,
    version: 1,
    columns: made,
    primaryKey: [],
    indexes: [],
    checks: [],
    ...onCommitOf(statement, namespace),
    options,
    floorSeq: 0,
    expiredSeq: 0,
    createdMs: 0,
    updatedMs: 0,
  }
  if (parent) checkPersistence(definition, parent)
  const [key] = keys
  if (key?.kind === 'primary key') definition = withPrimaryKey(definition, key, ddl)
  for (const column of columns) definition = withGeneration(definition, column, ddl)
  const complete = withNewSequences(ddl)
  if (defersDefaults) for (const column of columns) definition = withDefault(definition, column, complete)
  if (statement.partitionBy) definition = withPartitionKey(definition, statement.partitionBy, ddl.inputs)
  definition = withTuningOptions(definition, statement.options, false, ddl.inputs.environment)
  for (const constraint of all)
    if (constraint !== key && !isForeignKey(constraint))
      definition = withConstraint(definition, constraint, complete)
  for (const index of statement.indexes ?? [])
    definition = withIndex(definition, { ...index, name: '' }, ddl, 'idx')
  // A foreign key may reference any unique constraint of its own table.
  for (const key of all.filter(isForeignKey)) definition = withConstraint(definition, key, ddl)
  if (statement.partitionBy) checkPartitioned(definition)
  checkVirtualColumns(definition)
  return withKeyIndexes(withDomainCopies(definition, ddl.definitions, 'none'), null, false)
}

function optionsOf(
  statement: CreateTableSyntax,
  kind: TableKind,
  isPlain: boolean,
  { inputs }: TableDdlContext,
  parent: TableDefinition | undefined,
): TableOptions {
  const options = withoutTuning(statement.options, inputs.environment)
  if (parent === undefined) return newTableOptions({ ...statement, options }, kind, isPlain)
  return tableOptions(
    kind,
    parent.options,
    options.filter(({ name }) => name !== ON_COMMIT),
  )
}

function withDefault(table: TableDefinition, syntax: ColumnSyntax, ddl: TableDdlContext): TableDefinition {
  if (syntax.default === null) return table
  const column = columnNamed(table.columns, syntax.name, 'postgres')
  const stored = columnDefault({ expression: syntax.default, text: syntax.defaultText }, column, ddl)
  const own = { ...withoutField(column, 'hasDomainDefault'), default: stored }
  return { ...table, columns: table.columns.map((each) => (each === column ? own : each)) }
}

function isForeignKey({ kind }: ConstraintSyntax): boolean {
  return kind === 'foreign key'
}

/**
 * PostgreSQL builds one index for equal keys. It belongs to the primary key or else to the first of them, and takes the
 * first name that was given. Unlike there, keys with different names all stay, because an export declares them so.
 */
export function withoutRepeatedKeys(
  constraints: readonly ConstraintSyntax[],
  dialect: Dialect,
): readonly ConstraintSyntax[] {
  if (dialect === 'classic') return constraints
  const kept = constraints.map((constraint): ConstraintSyntax | null => constraint)
  const primary = constraints.findIndex(({ kind }) => kind === 'primary key')
  const firsts = new Map([[keyText(constraints[primary]), primary]])
  for (const [position, constraint] of constraints.entries()) {
    if (constraint.kind !== 'unique') continue
    const text = keyText(constraint)
    const at = firsts.get(text) ?? -1
    const first = kept[at]
    if (!first) firsts.set(text, position)
    else if (first.name === '' || constraint.name === '' || first.name === constraint.name) {
      kept[at] = { ...first, name: first.name || constraint.name }
      kept[position] = null
    }
  }
  return kept.filter((constraint) => constraint !== null)
}

function keyText(constraint: ConstraintSyntax | undefined): string {
  if (constraint?.kind !== 'primary key' && constraint?.kind !== 'unique') return ''
  const { columns, included = [], timing = 'immediate', isNullUnique = false } = constraint
  return JSON.stringify([
    timing,
    isNullUnique,
    [columns, included].map((names) => names.map(({ text }) => text)),
  ])
}

/** Whether the same statement would create both tables. */
export function isSameTable(a: TableDefinition, b: TableDefinition): boolean {
  // The most frequent changes show without encoding.
  if (a.columns.length !== b.columns.length || a.defersKeys !== b.defersKeys) return false
  const shape = (table: TableDefinition): Buffer =>
    encodeTableShape({
      ...table,
      id: 0,
      name: a.name,
      version: 1,
      floorSeq: 0,
      expiredSeq: 0,
      createdMs: 0,
      updatedMs: 0,
    })
  return shape(a).equals(shape(b))
}

/**
 * The constraints in a column definition. Of its equal unique keys only the last stays. PostgreSQL keeps the
 * first name, but applications written for Kvorum may rely on the last.
 */
export function columnConstraints(column: ColumnSyntax): readonly ConstraintSyntax[] {
  const { name, isPrimaryKey, primaryKeyName, uniqueKeys, checks, at } = column
  const primary = {
    kind: 'primary key',
    name: primaryKeyName,
    columns: [name],
    parameters: column.primaryKeyParameters,
    at,
  } as const
  const unique = new Map(uniqueKeys.map((key) => [keyText(key), key]))
  return [...(isPrimaryKey ? [primary] : []), ...unique.values(), ...checks]
}

/** Column definitions: lookup by name, and construction of a new column. */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnType, type TypeScope } from '../expression-binder/named-type.ts'
import { textLength } from '../expression-binder/text-length.ts'
import { matchName, type Named, namedIn, namesClash } from '../names/name-match.ts'
import { ofRelation } from '../names/qualifiers.ts'
import { plainCall } from '../parser/calls.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { ColumnSyntax, WrittenExpression } from '../parser/syntax.ts'
import { type ColumnDefinition, isLiveColumn, type TableDefinition } from '../schema/definition.ts'
import type { StoredExpression } from '../schema/definition-parts.ts'
import { currentType } from '../schema/user-types.ts'
import { descriptors } from '../types/descriptors.ts'
import { refuseRowId } from '../types/kinds/transaction-ids.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { typeText } from '../types/print.ts'
import {
  declaredCollation,
  elementOf,
  hasDomain,
  hasKind,
  hasPart,
  isComposite,
  isJsonPath,
  isPgvectorKind,
  partsOf,
  type SqlType,
  type TypeKind,
  withoutDomain,
} from '../types/sql-type.ts'
import { withDomainDefault } from './domain-columns.ts'
import { checkColumnName } from './names.ts'
import { type DdlContext, storedDefault } from './stored-expression.ts'

/** Types whose values have no sort order. */
const WITHOUT_ORDER: readonly TypeKind[] = ['json', 'file', 'embedding']
/** Types that are too narrow for generated ids. */
const TOO_SMALL: readonly TypeKind[] = ['smallint', 'int']

/** The types of `postgres` that SERIAL and its relatives stand for. */
const SERIAL_TYPES: ReadonlyMap<string, SqlType> = new Map([
  ['smallserial', { kind: 'smallint' }],
  ['serial2', { kind: 'smallint' }],
  ['serial', { kind: 'int' }],
  ['serial4', { kind: 'int' }],
  ['bigserial', { kind: 'bigint' }],
  ['serial8', { kind: 'bigint' }],
])
const PSEUDO_TYPES: readonly TypeKind[] = ['void', 'record', 'unknown']

export function isPseudoType(type: SqlType): boolean {
  return PSEUDO_TYPES.includes(elementOf(type).kind) && !isComposite(elementOf(type))
}

/** `others` are the table's existing columns, including dropped ones. */
export function newColumn(
  syntax: ColumnSyntax,
  others: readonly ColumnDefinition[],
  version: number,
  ddl: DdlContext,
): ColumnDefinition {
  const { name, at } = syntax
  const { dialect } = ddl.inputs.environment
  checkColumnName(name, dialect)
  if (clashingColumn(others, name.text, dialect) !== null)
    throw new SqlFailure('DUPLICATE_COLUMN', [name.text], name.at)
  if (others.filter(isLiveColumn).length >= limits.sqlColumns) {
    throw new SqlFailure('SCHEMA_LIMIT', ['columns in a table', `${limits.sqlColumns}`, 'sqlColumns'], at)
  }
  checkColumnSlots(others, at)
  const isClassic = dialect === 'classic'
  const serial = isClassic ? undefined : SERIAL_TYPES.get(syntax.type.name)
  if (serial !== undefined && syntax.type.isArray)
    throw new SqlFailure('NOT_SUPPORTED', ['an array of serial', ''], at)
  const declared: ColumnDeclaration =
    serial === undefined ? declaredType(name, syntax.type, ddl.inputs) : { type: serial, maxLength: 0 }
  // In `classic`, generated numbers have 64 bits. In `postgres`, withGeneration() adds their default.
  const isSnowflake = isClassic && syntax.isGenerated
  const type: SqlType =
    isSnowflake && TOO_SMALL.includes(declared.type.kind) ? { kind: 'bigint' } : declared.type
  const value = isSnowflake ? plainCall('snowflake_id', [], at) : syntax.default
  const column: ColumnDefinition = {
    id: Math.max(0, ...others.map(({ id }) => id)) + 1,
    name: name.text,
    ...namedIn(dialect),
    ...declared,
    type,
    earlier: [],
    isNullable: syntax.isNullable ?? true,
    isAlwaysGenerated: syntax.isAlwaysGenerated,
    default:
      value === null
        ? null
        : columnDefault({ expression: value, text: syntax.defaultText }, { ...declared, type }, ddl),
    addedIn: version,
    initial: null,
    droppedIn: 0,
    ...(syntax.tuning?.compression && { tuning: syntax.tuning }),
  }
  return syntax.isGenerated || syntax.computed !== null
    ? column
    : withDomainDefault(column, ddl.inputs.definitions)
}

export function checkColumnSlots(others: readonly ColumnDefinition[], at: number): void {
  if (others.length < limits.sqlColumnSlots) return
  const what = 'columns in a table, including dropped ones'
  throw new SqlFailure('SCHEMA_LIMIT', [what, `${limits.sqlColumnSlots}`, 'sqlColumnSlots'], at)
}

export type ColumnDeclaration = Pick<ColumnDefinition, 'type' | 'maxLength' | 'domain' | 'dimensions'>

/** DEFAULT NULL is stored only where it overrides the default of a domain. */
export function columnDefault(
  written: WrittenExpression,
  { type, domain }: ColumnDeclaration,
  ddl: DdlContext,
): StoredExpression | null {
  const stored = storedDefault(written, type, ddl, true)
  return (
    stored ??
    (domain === undefined ? null : { expression: { kind: 'value', type, index: 0 }, values: [null] })
  )
}

/** Ignores dropped and hidden columns. */
export function findColumn(
  columns: readonly ColumnDefinition[],
  name: string,
  dialect: Dialect = 'classic',
): ColumnDefinition | null {
  return matchName(columns.filter(isLiveColumn), name, dialect)
}

/** The column that prevents giving another one this name. */
export function clashingColumn(
  columns: readonly ColumnDefinition[],
  name: string,
  dialect: Dialect,
): ColumnDefinition | null {
  return columns.find((column) => isLiveColumn(column) && namesClash(column, { name, dialect })) ?? null
}

export function columnNamed(
  columns: readonly ColumnDefinition[],
  { text, at }: Name,
  dialect: Dialect,
  qualifier = '',
): ColumnDefinition {
  const column = findColumn(columns, text, dialect)
  if (column === null) throw new SqlFailure('COLUMN_NOT_FOUND', [text, qualifier], at)
  return column
}

export function columnOfRelation(table: TableDefinition, name: Name, dialect: Dialect): ColumnDefinition {
  return columnNamed(table.columns, name, dialect, ofRelation(table))
}

/** Finds a column for a key or index, and checks that its type is sortable. */
export function keyColumn(
  columns: readonly ColumnDefinition[],
  name: Name,
  dialect: Dialect,
  qualifier = '',
): ColumnDefinition {
  const column = columnNamed(columns, name, dialect, qualifier)
  checkOrdered({ name: name.text, type: column.type }, name.at, dialect)
  return column
}

export function checkOrdered(
  { name, type }: Pick<ColumnDefinition, 'name' | 'type'>,
  at: number,
  dialect: Dialect,
): void {
  const element = elementOf(type)
  if (isComposite(element)) {
    for (const field of element.fields) checkOrdered({ name, type: field.type }, at, dialect)
    return
  }
  const { kind } = element
  if (isPgvectorKind(kind))
    throw new SqlFailure('NOT_SUPPORTED', [`a B-tree index on a ${kind}`, 'use hnsw or ivfflat'], at)
  if (kind === 'point' || kind === 'xml') throw new SqlFailure('NO_OPERATOR_CLASS', [kind], at)
  if (descriptors[kind].hasUnorderedKeys)
    throw new SqlFailure('NOT_SUPPORTED', [`a B-tree index on a ${kind}`, ''], at)
  if (isJsonPath(type)) throw new SqlFailure('NO_OPERATOR_CLASS', ['jsonpath'], at)
  if (!WITHOUT_ORDER.includes(kind) && !PSEUDO_TYPES.includes(kind)) return
  if (dialect === 'postgres') throw new SqlFailure('NO_OPERATOR_CLASS', [kind], at)
  const why = 'values of this type cannot be ordered, so they cannot be part of a key or an index'
  throw new SqlFailure('INVALID_COLUMN_TYPE', [name, kind.toUpperCase(), why], at)
}

/** Throws SqlFailure unless the column is an embedding. `user` names what requires that. */
export function embeddingNamed({ columns }: TableDefinition, name: Name, user: string): ColumnDefinition {
  const column = columnNamed(columns, name, 'classic')
  if (column.type.kind === 'embedding') return column
  throw new SqlFailure('NOT_AN_EMBEDDING', [column.name, typeText(column.type), user], name.at)
}

/** In `postgres`, a length limit is part of the type. */
export function declaredType(name: Name, syntax: ColumnSyntax['type'], scope: TypeScope): ColumnDeclaration {
  const named = columnType(syntax, scope)
  // The result columns of a materialized view refer to a composite type without its fields.
  const type =
    scope.definitions && isComposite(elementOf(named)) ? currentType(named, scope.definitions) : named
  const refuse = (why: string): never => {
    throw new SqlFailure('INVALID_COLUMN_TYPE', [name.text, type.kind.toUpperCase(), why], syntax.at)
  }
  if (isPseudoType(type)) refuse('it is a pseudo-type')
  if (declaredCollation(type)?.oid === 0) throw new SqlFailure('NO_COLLATION_DERIVED', [name.text], syntax.at)
  if (hasKind(type, 'tid')) refuseRowId('storing', syntax.at)
  checkColumnParts(type, scope, syntax.at)
  if (type.domain !== undefined && scope.definitions !== null) {
    return { type: withoutDomain(type), maxLength: 0, domain: type.domain }
  }
  const dimensions = scope.environment.clusterVersion >= RELEASE_19_LEVEL ? syntax.dimensions : undefined
  if (scope.environment.dialect === 'postgres')
    return { type, maxLength: 0, ...(dimensions && { dimensions }) }
  if (type.kind === 'interval') refuse('store durations in a BIGINT column')
  return { type, maxLength: textLength(syntax) }
}

function checkColumnParts(type: SqlType, { definitions }: TypeScope, at: number): void {
  if (!hasPart(type, isComposite) && !hasDomain(withoutDomain(type))) return
  // The stored values could not follow the changes of a table or view.
  const row = partsOf(type).find(
    (part) => isComposite(part) && definitions?.objectByOid(part.named.owner)?.kind !== 'composite',
  )
  if (row !== undefined)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`a column with the row type ${postgresTypeText(row)}`, 'create a composite type with the same fields'],
      at,
    )
}

export function withColumn(
  table: TableDefinition,
  id: number,
  changes: Partial<ColumnDefinition>,
): TableDefinition {
  const columns = table.columns.map((column) => (column.id === id ? { ...column, ...changes } : column))
  return { ...table, columns }
}

/** A copy of a definition without one of its optional fields. */
export function withoutField<T extends object>(definition: T, field: keyof T): T {
  const { [field]: _removed, ...rest } = definition
  return rest as T
}

/** The definition with a name that is given in `dialect`. */
export function renamed<T extends Named>(definition: T, name: string, dialect: Dialect): T {
  return { ...withoutField(definition, 'dialect'), name, ...namedIn(dialect) }
}

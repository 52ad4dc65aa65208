/** Indexes and constraints: adding them to a table definition, and generating their names. */

import { limits } from '../../protocol/limits.ts'
import { columnAt } from '../binder/column-numbers.ts'
import { nameOf } from '../binder/select-list.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import type { SequenceCounter } from '../expression/sequence-access.ts'
import { namedIn } from '../names/name-match.ts'
import { forRelation, forTable, IN_KEY } from '../names/qualifiers.ts'
import type { ExpressionSyntax, Name } from '../parser/query-syntax.ts'
import type { ConstraintSyntax, IndexKeySyntax, OptionSyntax, WrittenExpression } from '../parser/syntax.ts'
import { columnOf } from '../rows/layout.ts'
import {
  type CheckDefinition,
  type Definitions,
  type IndexDefinition,
  type IndexKeyDefinition,
  ownChecks,
  type TableDefinition,
} from '../schema/definition.ts'
import type { ExclusionOperator, KeyTiming } from '../schema/definition-parts.ts'
import type { IndexMethod } from '../schema/index-keys.ts'
import type { SequenceDefinition } from '../schema/objects.ts'
import { withPartitions } from '../schema/partitions.ts'
import type { SqlType } from '../types/sql-type.ts'
import { keyCollation, refuseNondeterministic } from './collated-keys.ts'
import { checkOrdered, columnNamed, keyColumn } from './columns.ts'
import { defaultName, isConstraintName, isIndexNameOf, isRelationName } from './default-names.ts'
import { withForeignKey } from './foreign-keys.ts'
import { withStoredIndex } from './hidden-columns.ts'
import {
  checkExclusionOperators,
  fitsBtree,
  withKeyParameters,
  withMethod,
  withStorageParameters,
} from './index-methods.ts'
import { checkName } from './names.ts'
import type { DdlSideEffects } from './side-effects.ts'
import { type DdlContext, storedCheck, storedComputation } from './stored-expression.ts'
import { checkVirtualColumns } from './virtual-columns.ts'

/** The context for changing a table definition. */
export interface TableDdlContext extends DdlContext {
  readonly definitions: Definitions
  /** Resolves unqualified names in `classic`. */
  readonly namespace?: string
  /** Existing rows must be validated before the change takes effect. */
  readonly hasRows: boolean
  readonly effects: DdlSideEffects
  readonly counterOf: (sequence: SequenceDefinition) => SequenceCounter
}

interface IndexSyntax {
  /** If '', the name is derived from the keys. */
  readonly name: string
  readonly columns: readonly IndexKeySyntax[]
  readonly included?: readonly Name[]
  readonly where?: WrittenExpression | null
  readonly method?: IndexMethod
  readonly parameters?: readonly OptionSyntax[] | undefined
  readonly isUnique: boolean
  readonly isNullUnique?: boolean | undefined
  readonly timing?: KeyTiming | undefined
  readonly exclusionOperators?: readonly ExclusionOperator[]
  readonly at: number
}

/** PostgreSQL's limit. */
const KEYS_MAX = 32
/** Dropped indexes stay listed until their entries are removed, which a transaction holds off. */
const LISTED_INDEXES_MAX = 1_000

/** Returns `table` with the constraint added. */
export function withConstraint(
  table: TableDefinition,
  constraint: ConstraintSyntax,
  ddl: TableDdlContext,
): TableDefinition {
  const { name, at } = constraint
  const { dialect } = ddl.inputs.environment
  switch (constraint.kind) {
    case 'unique':
      return withIndex(
        table,
        { ...constraint, columns: constraint.columns.map(plainKey), isUnique: true },
        ddl,
        'key',
      )
    case 'exclusion':
      return withExclusion(table, constraint, ddl)
    case 'check':
      if (name !== '') checkName({ text: name, at }, dialect)
      if (name !== '' && isConstraintName(table, name, dialect))
        throw new SqlFailure('CONSTRAINT_EXISTS', [name, forRelation(table)], at)
      if (ownChecks(table).length >= limits.sqlChecks) {
        throw new SqlFailure(
          'SCHEMA_LIMIT',
          ['CHECK constraints on a table', `${limits.sqlChecks}`, 'sqlChecks'],
          at,
        )
      }
      return withCheck(table, constraint, ddl)
    case 'primary key': {
      if (table.primaryKey.length > 0) throw new SqlFailure('MULTIPLE_PRIMARY_KEYS', [forTable(table)], at)
      const hint = 'create a new table with the primary key, then copy the rows with INSERT … SELECT'
      if (dialect === 'classic') throw new SqlFailure('NOT_SUPPORTED', ['ADD PRIMARY KEY', hint], at)
      const keyed = withPrimaryKey(table, constraint, ddl)
      ddl.effects.rewrite('ADD PRIMARY KEY', at)
      return keyed
    }
    case 'foreign key':
      return withForeignKey(table, constraint, ddl)
  }
}

/** F36: it is built as a unique index if two rows conflict exactly when that would reject them. */
function withExclusion(
  table: TableDefinition,
  syntax: ConstraintSyntax & { readonly kind: 'exclusion' },
  ddl: TableDdlContext,
): TableDefinition {
  const { method, operators, where, timing, at } = syntax
  const refuse = (what: string, hint = ''): never => {
    throw new SqlFailure('NOT_SUPPORTED', [`an exclusion constraint ${what}`, hint], at)
  }
  if (table.partitioning !== undefined) refuse('on a partitioned table')
  if (table.kind !== 'shared') refuse(`on a ${table.kind.toUpperCase()} table`)
  const isOrdered = method === 'btree' || method === 'hash'
  if (!isOrdered && method !== 'gist' && method !== 'spgist') refuse(`with the method ${method}`)
  const exclusionOperators = operators as readonly ExclusionOperator[]
  const indexed = withIndex(table, { ...syntax, isUnique: false, exclusionOperators }, ddl, 'excl')
  const index = indexed.indexes.at(-1) as IndexDefinition
  if (isOrdered) checkExclusionOperators(indexed, index)
  // The deferred check of a unique constraint looks up the values of plain columns in ascending order (F14).
  const suitsTiming = timing === undefined || (where === null && index.keys === undefined)
  if (isOrdered && !suitsTiming)
    refuse('that is deferrable and has an expression, an order or WHERE', 'use the method gist')
  const { extractors: _extractors, exclusionOperators: _operators, ...unique } = index
  const exclusion: IndexDefinition =
    suitsTiming && operators.every((operator) => operator === '=') && fitsBtree(indexed, index)
      ? { ...unique, isUnique: timing === undefined, isExclusion: true }
      : { ...index, timing: timing ?? 'immediate', isExclusion: true }
  return { ...indexed, indexes: indexed.indexes.with(-1, exclusion) }
}

function checkKeyCount(count: number, at: number): void {
  if (count > KEYS_MAX)
    throw new SqlFailure('SCHEMA_LIMIT', ['columns in an index', `${KEYS_MAX}`, 'of PostgreSQL'], at)
}

function plainKey({ text, at }: Name): IndexKeySyntax {
  const expression: ExpressionSyntax = { kind: 'column', table: '', name: text, isQuoted: false, at }
  return { expression, text, isDescending: false, nullsFirst: null }
}

export function withPrimaryKey(
  table: TableDefinition,
  {
    name,
    columns,
    included = [],
    parameters = [],
    at,
  }: ConstraintSyntax & { readonly kind: 'primary key' | 'unique' },
  ddl: TableDdlContext,
): TableDefinition {
  const { dialect } = ddl.inputs.environment
  const primaryKey = columns.map((column) => keyColumn(table.columns, column, dialect, IN_KEY).id)
  if (new Set(primaryKey).size < primaryKey.length) {
    if (dialect === 'postgres') throw new SqlFailure('SAME_COLUMN', [columns.at(-1)?.text ?? ''], at)
    throw new SqlFailure('INVALID_OPTION', ['a column is listed more than once in the PRIMARY KEY'], at)
  }
  // The values of key columns are read back from the key, and that of jsonb cannot be decoded.
  const isJsonb = (type: SqlType): boolean => (type.kind === 'array' ? type.element : type).kind === 'jsonb'
  if (table.columns.some(({ id, type }) => primaryKey.includes(id) && isJsonb(type)))
    throw new SqlFailure('NOT_SUPPORTED', ['jsonb in a primary key', 'use UNIQUE NOT NULL'], at)
  for (const id of primaryKey) refuseNondeterministic(columnOf(table, id).type, 'primary keys', at)
  const primaryKeyIncluded = included.map((column) => columnNamed(table.columns, column, dialect, IN_KEY).id)
  if (included.length > 0) checkKeyCount(columns.length + included.length, at)
  return {
    ...withKeyParameters(table, parameters, ddl.inputs.environment),
    columns: table.columns.map((column) =>
      primaryKey.includes(column.id) ? { ...column, isNullable: false } : column,
    ),
    primaryKey,
    ...(included.length > 0 && { primaryKeyIncluded }),
    ...(dialect === 'postgres' && { primaryKeyName: indexName(table, { name, at }, [], 'pkey', ddl) }),
  }
}

export function withIndex(
  table: TableDefinition,
  syntax: IndexSyntax,
  ddl: TableDdlContext,
  ending: 'key' | 'idx' | 'excl',
): TableDefinition {
  const { columns: keys, included = [], isUnique, isNullUnique, exclusionOperators, at } = syntax
  const { dialect } = ddl.inputs.environment
  const { method = 'btree' } = syntax
  const isOrdered = method === 'btree' || method === 'hash'
  const ids = keys.map(({ expression }) => {
    if (expression.kind === 'column')
      return (isOrdered ? keyColumn : columnNamed)(
        table.columns,
        { text: expression.name, at: expression.at },
        dialect,
        ending === 'key' ? IN_KEY : '',
      ).id
    if (dialect === 'postgres') return 0
    const hint = 'store the value in a column and index that column'
    throw new SqlFailure('NOT_SUPPORTED', ['an index on an expression', hint], expression.at)
  })
  if (new Set(ids).size < ids.length) {
    if (dialect === 'classic')
      throw new SqlFailure('INVALID_OPTION', ['a column is listed more than once'], at)
    if (ending === 'key') throw new SqlFailure('SAME_COLUMN', [keys.at(-1)?.text ?? ''], at)
  }
  checkIndexCount(table, at)
  const names = [...keys.map(({ expression }) => keyName(expression)), ...included.map(({ text }) => text)]
  const keyed: IndexDefinition = {
    id: Math.max(0, ...table.indexes.map(({ id }) => id)) + 1,
    ...(dialect === 'postgres' && postgresFields(table, syntax, ddl, ending)),
    name: indexName(table, syntax, numbered(names), ending, ddl),
    columns: ids,
    isUnique,
    ...(isNullUnique && { isNullUnique }),
    ...(exclusionOperators && { exclusionOperators }),
    ...deferrableFields(table, syntax),
    state: ddl.hasRows ? 'filling' : 'ready',
    problem: '',
  }
  const index = isOrdered
    ? withStorageParameters(keyed, syntax.parameters ?? [], ddl.inputs.environment)
    : withMethod(table, keyed, method, syntax, ddl.inputs)
  return checkVirtualColumns(withStoredIndex(table, index, ddl, at))
}

function deferrableFields(
  { kind }: TableDefinition,
  { timing = 'immediate', isNullUnique, at }: IndexSyntax,
): Partial<IndexDefinition> {
  if (timing === 'immediate') return {}
  if (isNullUnique) throw new SqlFailure('NOT_SUPPORTED', ['DEFERRABLE with NULLS NOT DISTINCT', ''], at)
  // Expired rows keep their entries for a while.
  if (kind === 'stream')
    throw new SqlFailure('NOT_SUPPORTED', ['UNIQUE … DEFERRABLE on a STREAM table', ''], at)
  return { isUnique: false, timing }
}

/** Throws SqlFailure if the table has no room for another index. */
export function checkIndexCount(table: TableDefinition, at: number): void {
  const declared = table.indexes.filter(({ isHidden, state }) => isHidden !== true && state !== 'dropped')
  if (declared.length >= limits.sqlIndexes || table.indexes.length >= LISTED_INDEXES_MAX) {
    throw new SqlFailure('SCHEMA_LIMIT', ['indexes on a table', `${limits.sqlIndexes}`, 'sqlIndexes'], at)
  }
}

/** The B-tree operator classes that are not the default of a type. P26: all entries are in the order of bytes. */
const OPTIONAL_CLASSES = /^(cidr|varchar|(text|citext|varchar|bpchar)_pattern)_ops$/

/** `classic` ignores directions, and has none of the rest. */
function postgresFields(
  table: TableDefinition,
  { columns, included = [], where = null, method = 'btree', isUnique, at }: IndexSyntax,
  ddl: TableDdlContext,
  ending: string,
): Partial<IndexDefinition> {
  const refuse = (what: string): never => {
    throw new SqlFailure('NOT_SUPPORTED', [what, ''], at)
  }
  checkKeyCount(columns.length + included.length, at)
  const keys = columns.map((key): IndexKeyDefinition => {
    const direction = { isDescending: key.isDescending, isNullsFirst: key.nullsFirst ?? key.isDescending }
    if (key.expression.kind === 'column') {
      const { type } = columnNamed(table.columns, { text: key.expression.name, at }, 'postgres')
      return { ...direction, ...keyCollation(key.collation, columnAt(type, 0), ddl.inputs) }
    }
    const expression = storedComputation(key, table, ddl, 'index expression')
    if (method === 'btree' || method === 'hash')
      checkOrdered({ name: key.text, type: expression.expression.type }, key.expression.at, 'postgres')
    return { ...direction, expression, ...keyCollation(key.collation, expression.expression, ddl.inputs) }
  })
  const isOrdinary = keys.every(
    (key) => !key.isDescending && !key.isNullsFirst && (key.expression ?? key.collation) === undefined,
  )
  if (method === 'hash' && (isUnique || keys.length + included.length > 1 || keys[0]?.isDescending))
    refuse('a hash index that is unique, ordered or on several columns')
  // Expiry must remove index entries, and may neither fail nor take long.
  if (table.kind === 'stream' && (where !== null || keys.some(({ expression }) => expression)))
    refuse('a partial or expression index on a STREAM table')
  const operatorClasses = columns.map(({ operatorClass }) =>
    operatorClass && OPTIONAL_CLASSES.test(operatorClass.name) ? operatorClass.name : '',
  )
  const hasClasses = operatorClasses.some(Boolean)
  return {
    dialect: 'postgres',
    ...(hasClasses && { operatorClasses }),
    ...(ending !== 'idx' && { isConstraint: true }),
    ...(!isOrdinary && { keys }),
    ...(where && { predicate: storedComputation(where, table, ddl, 'index predicate') }),
    ...(included.length > 0 && {
      included: included.map(
        (name) => columnNamed(table.columns, name, 'postgres', ending === 'key' ? IN_KEY : '').id,
      ),
    }),
    ...(method === 'hash' && { isHash: true }),
  }
}

/** What PostgreSQL calls the column of an index that has this key. */
export function keyName(key: ExpressionSyntax): string {
  return nameOf(key, 'postgres') ?? 'expr'
}

/** expr, expr1, expr2 … */
export function numbered(names: readonly string[]): readonly string[] {
  return names.map(
    (name, at) => `${name}${names.slice(0, at).filter((other) => other === name).length || ''}`,
  )
}

/** Checks the given name of a new index, or chooses one. */
export function indexName(
  table: TableDefinition,
  { name, at }: { readonly name: string; readonly at: number },
  columns: readonly string[],
  ending: string,
  { definitions, inputs }: TableDdlContext,
): string {
  const { dialect } = inputs.environment
  const isTaken = (candidate: string): boolean => {
    if (dialect === 'postgres') return isRelationName(definitions, table.namespace, candidate, table)
    const other = definitions.indexNamed(table.namespace, candidate)
    return isIndexNameOf(table, candidate, dialect) || (other !== null && other.table.id !== table.id)
  }
  const isCheck = (candidate: string): boolean =>
    dialect === 'postgres' && ending !== 'idx' && isConstraintName(table, candidate, dialect)
  if (name === '')
    return defaultName(table.name, columns, ending, dialect, (each) => isTaken(each) || isCheck(each))
  checkName({ text: name, at }, dialect)
  if (isTaken(name))
    throw dialect === 'postgres'
      ? new SqlFailure('NAME_TAKEN', [name], at)
      : new SqlFailure('INDEX_EXISTS', [table.namespace, name], at)
  if (isCheck(name)) throw new SqlFailure('CONSTRAINT_EXISTS', [name, forRelation(table)], at)
  return name
}

interface CheckSyntax {
  readonly name: string
  readonly condition: ExpressionSyntax
  readonly text: string
  readonly isNotValid?: boolean
}

/** For a list of checks that one statement is adding to: by the stem of a default name, the last number that it got. */
const checkNumbers = new WeakMap<readonly CheckDefinition[], Map<string, number>>()

export function withCheck(
  table: TableDefinition,
  { name, condition, text, isNotValid = false }: CheckSyntax,
  ddl: TableDdlContext,
): TableDefinition {
  const { dialect } = ddl.inputs.environment
  const stored = storedCheck({ expression: condition, text }, table, ddl)
  // CREATE TABLE ignores NOT VALID.
  const isSkipped = isNotValid && table.version > 1
  const numbers = checkNumbers.get(table.checks) ?? new Map<string, number>()
  checkNumbers.delete(table.checks)
  const check: CheckDefinition = {
    name: name === '' ? checkNameFor(table, stored.expression, ddl, numbers) : name,
    ...namedIn(dialect),
    condition: stored,
    state: isSkipped ? 'not valid' : ddl.hasRows ? 'checking' : 'ready',
    problem: '',
  }
  const checks = [...table.checks, check]
  checkNumbers.set(checks, numbers)
  return { ...table, checks }
}

function checkNameFor(
  table: TableDefinition,
  condition: Expression,
  ddl: TableDdlContext,
  numbers: Map<string, number>,
): string {
  const { dialect } = ddl.inputs.environment
  const ids = columnsOf(condition)
  const names = ids.size === 1 ? table.columns.filter(({ id }) => ids.has(id)).map(({ name }) => name) : []
  // The partitions inherit the check with its name.
  const tables = withPartitions(ddl.definitions, table)
  const stem = [table.name, ...names].join('_')
  const isTaken = (name: string, number: number): boolean => {
    numbers.set(stem, number)
    return tables.some((each) => isConstraintName(each, name, dialect))
  }
  return defaultName(table.name, names, 'check', dialect, isTaken, numbers.get(stem))
}

/** Indexes and constraints: adding them to a table definition, and generating their names. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import type { ExpressionSyntax, Name } from '../parser/query-syntax.ts'
import type { ConstraintSyntax } from '../parser/syntax.ts'
import { keyColumn } from './columns.ts'
import type { Catalogue, CheckDefinition, IndexDefinition, TableDefinition } from './definition.ts'
import { checkName } from './names.ts'
import { type DdlContext, storedCheck } from './stored-expression.ts'

/** The context for changing a table definition. */
export interface TableDdlContext extends DdlContext {
  readonly catalogue: Catalogue
  /** Existing rows must be validated before the change takes effect. */
  readonly hasRows: boolean
}

interface IndexSyntax {
  /** If '', the name is derived from the column names. */
  readonly name: string
  readonly columns: readonly Name[]
  readonly isUnique: boolean
  readonly at: number
}

/** Returns `table` with the constraint added. */
export function withConstraint(
  table: TableDefinition,
  constraint: ConstraintSyntax,
  ddl: TableDdlContext,
): TableDefinition {
  switch (constraint.kind) {
    case 'unique':
      return withIndex(table, { ...constraint, isUnique: true }, ddl, 'key')
    case 'check': {
      const { name, at } = constraint
      if (name !== '') checkName({ text: name, at })
      if (findNamed(table.checks, name) !== null) throw new SqlFailure('CONSTRAINT_EXISTS', [name], at)
      if (table.checks.length >= limits.sqlChecks) {
        throw new SqlFailure(
          'SCHEMA_LIMIT',
          ['CHECK constraints on a table', `${limits.sqlChecks}`, 'sqlChecks'],
          at,
        )
      }
      return withCheck(table, constraint, ddl)
    }
    case 'primary key': {
      if (table.primaryKey.length > 0) throw new SqlFailure('MULTIPLE_PRIMARY_KEYS', [], constraint.at)
      const hint = 'create a new table with the primary key, then copy the rows with INSERT … SELECT'
      throw new SqlFailure('NOT_SUPPORTED', ['ADD PRIMARY KEY', hint], constraint.at)
    }
    case 'foreign key': {
      const hint = 'enforce the reference in your application'
      throw new SqlFailure('NOT_SUPPORTED', ['FOREIGN KEY', hint], constraint.at)
    }
  }
}

export function withIndex(
  table: TableDefinition,
  { name, columns, isUnique, at }: IndexSyntax,
  { catalogue, hasRows }: TableDdlContext,
  ending: 'key' | 'idx',
): TableDefinition {
  const ids = columns.map((column) => keyColumn(table.columns, column).id)
  if (new Set(ids).size < ids.length)
    throw new SqlFailure('INVALID_OPTION', ['a column is listed more than once'], at)
  if (table.indexes.length >= limits.sqlIndexes) {
    throw new SqlFailure('SCHEMA_LIMIT', ['indexes on a table', `${limits.sqlIndexes}`, 'sqlIndexes'], at)
  }
  const isTaken = (candidate: string): boolean => isIndexName(catalogue, table, candidate)
  if (name !== '') {
    checkName({ text: name, at })
    if (isTaken(name)) throw new SqlFailure('INDEX_EXISTS', [table.namespace, name], at)
  }
  const index: IndexDefinition = {
    id: Math.max(0, ...table.indexes.map(({ id }) => id)) + 1,
    name: name === '' ? nameFor(table, columns, ending, isTaken) : name,
    columns: ids,
    isUnique,
    state: hasRows ? 'filling' : 'ready',
    problem: '',
  }
  return { ...table, indexes: [...table.indexes, index] }
}

interface CheckSyntax {
  readonly name: string
  readonly condition: ExpressionSyntax
  readonly at: number
}

export function withCheck(
  table: TableDefinition,
  { name, condition, at }: CheckSyntax,
  ddl: TableDdlContext,
): TableDefinition {
  const stored = storedCheck(condition, table, ddl)
  const check: CheckDefinition = {
    name: name === '' ? checkNameFor(table, stored.expression, at) : name,
    condition: stored,
    state: ddl.hasRows ? 'checking' : 'ready',
    problem: '',
  }
  return { ...table, checks: [...table.checks, check] }
}

function checkNameFor(table: TableDefinition, condition: Expression, at: number): string {
  const ids = columnsOf(condition)
  const columns = ids.size === 1 ? table.columns.filter(({ id }) => ids.has(id)) : []
  const names = columns.map(({ name }) => ({ text: name, at }))
  const taken = new Set(table.checks.map(({ name }) => name.toLowerCase()))
  return nameFor(table, names, 'check', (candidate) => taken.has(candidate.toLowerCase()))
}

/** Names are case-insensitive. */
export function findNamed<T extends { readonly name: string }>(items: readonly T[], name: string): T | null {
  const candidate = name.toLowerCase()
  return items.find((item) => item.name.toLowerCase() === candidate) ?? null
}

/** `table` may be newer than the catalogue's. */
function isIndexName(
  catalogue: Catalogue,
  { id, namespace, indexes }: TableDefinition,
  name: string,
): boolean {
  if (findNamed(indexes, name) !== null) return true
  const known = catalogue.indexNamed(namespace, name)
  return known !== null && known.table.id !== id
}

/** Generates a name as PostgreSQL does: table_column_key, then table_column_key1. */
function nameFor(
  table: TableDefinition,
  columns: readonly Name[],
  ending: string,
  isTaken: (name: string) => boolean,
): string {
  const base = [table.name, ...columns.map(({ text }) => text)].join('_')
  for (let number = 0; ; number++) {
    const end = `_${ending}${number === 0 ? '' : number}`
    const name = base.slice(0, limits.sqlNameLength - end.length) + end
    if (!isTaken(name)) return name
  }
}

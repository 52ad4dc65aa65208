/** Changes of existing constraints and indexes: DROP, RENAME and VALIDATE CONSTRAINT, and USING INDEX. */

import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { matchName, type Named } from '../names/name-match.ts'
import { forRelation, forTable, ofRelation } from '../names/qualifiers.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { ConstraintSyntax } from '../parser/syntax.ts'
import { columnOf } from '../rows/layout.ts'
import {
  type ColumnDefinition,
  foreignKeysOf,
  type IndexDefinition,
  isPrimaryKeyName,
  ownChecks,
  type TableDefinition,
  withForeignKeys,
} from '../schema/definition.ts'
import { declaredIndex, withoutHiddenColumns } from '../schema/gateway-expressions.ts'
import { droppedIndex, isDeclaredUnique, isPlainIndex } from '../schema/index-keys.ts'
import { identityIndexOf } from '../schema/publications.ts'
import { renamed } from './columns.ts'
import { indexName, type TableDdlContext, withConstraint } from './constraints.ts'
import { isConstraintName, isRelationName } from './default-names.ts'
import { withAlteredKey } from './foreign-keys.ts'
import { withKeyTuning } from './tuning.ts'

/** `classic` does not distinguish unique indexes from constraints, neither in its statements nor in what they made. */
function uniqueConstraint(
  table: TableDefinition,
  name: string,
  { inputs }: TableDdlContext,
): IndexDefinition | null {
  const { dialect } = inputs.environment
  const index = matchName(table.indexes, name, dialect)
  if (index === null || !(isDeclaredUnique(index) || index.isExclusion) || index.state === 'dropped')
    return null
  return index.isConstraint === true || dialect === 'classic' || index.dialect !== 'postgres' ? index : null
}

export function dropConstraint(
  table: TableDefinition,
  { name, ifExists }: { readonly name: Name; readonly ifExists: boolean },
  ddl: TableDdlContext,
): TableDefinition {
  const { dialect } = ddl.inputs.environment
  const check = matchName(ownChecks(table), name.text, dialect)
  if (check !== null) return { ...table, checks: table.checks.filter((each) => each !== check) }
  const key = matchName(foreignKeysOf(table), name.text, dialect)
  if (key !== null)
    return withForeignKeys(
      table,
      foreignKeysOf(table).filter((each) => each !== key),
    )
  const index = uniqueConstraint(table, name.text, ddl)
  if (index !== null)
    return {
      ...withoutHiddenColumns(table, index),
      indexes: table.indexes.map((each) => (each === index ? droppedIndex(each) : each)),
    }
  if (dialect === 'postgres' && isPrimaryKeyName(table, name.text))
    return withoutPrimaryKey(table, ddl, name.at)
  if (ifExists) return table
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name.text, ofRelation(table)], name.at)
}

export function withoutPrimaryKey(
  table: TableDefinition,
  { effects }: TableDdlContext,
  at: number,
): TableDefinition {
  effects.rewrite('dropping the primary key', at)
  const {
    primaryKeyName: _name,
    primaryKeyIncluded,
    primaryKeyComment,
    primaryKeyIndexComment,
    ...rest
  } = withKeyTuning(table, undefined)
  return { ...rest, primaryKey: [] }
}

export function renameConstraint(
  table: TableDefinition,
  { name, to }: { readonly name: Name; readonly to: Name },
  ddl: TableDdlContext,
): TableDefinition {
  const found = matchName<Named>([...ownChecks(table), ...foreignKeysOf(table)], name.text, 'postgres')
  if (found !== null) {
    if (isConstraintName(table, to.text, 'postgres'))
      throw new SqlFailure('CONSTRAINT_EXISTS', [to.text, forRelation(table)], to.at)
    const rename = <T extends Named>(each: T): T =>
      each === found ? renamed(each, to.text, 'postgres') : each
    return withForeignKeys({ ...table, checks: table.checks.map(rename) }, foreignKeysOf(table).map(rename))
  }
  const index = uniqueConstraint(table, name.text, ddl)
  if (index !== null || isPrimaryKeyName(table, name.text)) return renameIndex(table, index, to, ddl)
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name.text, forTable(table)], name.at)
}

/** `index` is null for the primary key. */
export function renameIndex(
  table: TableDefinition,
  index: IndexDefinition | null,
  to: Name,
  ddl: TableDdlContext,
): TableDefinition {
  const ending = index === null || index.isConstraint === true ? 'key' : 'idx'
  const name = indexName(table, { name: to.text, at: to.at }, [], ending, ddl)
  if (index === null) return { ...table, primaryKeyName: name }
  return {
    ...table,
    indexes: table.indexes.map((each) => (each === index ? renamed(index, name, 'postgres') : each)),
  }
}

export function validateConstraint(
  table: TableDefinition,
  change: Parameters<typeof withAlteredKey>[1],
  ddl: TableDdlContext,
): TableDefinition {
  const check = matchName(ownChecks(table), change.name.text, ddl.inputs.environment.dialect)
  if (check === null) return withAlteredKey(table, change, ddl)
  if (check.state !== 'not valid') return table
  const state = ddl.hasRows ? 'checking' : 'ready'
  return { ...table, checks: table.checks.map((each) => (each === check ? { ...check, state } : each)) }
}

/** ADD CONSTRAINT … USING INDEX. Rows are stored by their primary key, so a new one replaces its index in a rewrite. */
export function withIndexAsConstraint(
  table: TableDefinition,
  constraint: ConstraintSyntax,
  wanted: Name,
  ddl: TableDdlContext,
): TableDefinition {
  const { kind, name: given, at } = constraint
  const index = indexForConstraint(table, wanted, ddl)
  const name = given || index.name
  const replacedBy = (other: IndexDefinition): TableDefinition => ({
    ...table,
    indexes: table.indexes.map((each) => (each === index ? other : each)),
  })
  const without = replacedBy(droppedIndex(index))
  const names = (ids: readonly number[] = []): Name[] =>
    ids.map((id) => ({ text: columnOf(table, id).name, at }))
  const key = {
    name,
    columns: names(declaredIndex(table, index).columns),
    included: names(index.included),
    at,
  }
  // F14: the entries of a deferrable constraint have another form, so it needs a new index.
  if (kind === 'unique' && constraint.timing !== undefined) {
    const { comment, isNullUnique } = index
    const added = withConstraint(without, { ...key, kind, timing: constraint.timing, isNullUnique }, ddl)
    if (comment === undefined) return added
    return {
      ...added,
      indexes: added.indexes.map((each) => (each.name === name ? { ...each, comment } : each)),
    }
  }
  if (kind === 'unique') {
    ddl.effects.adoptedIndexes.set(index.id, index.id)
    return replacedBy({
      ...renamed(index, indexName(without, { name, at }, [], 'key', ddl), 'postgres'),
      isConstraint: true,
    })
  }
  ddl.effects.adoptedIndexes.set(index.id, 0)
  const keyed = withConstraint(without, { ...key, kind: 'primary key' }, ddl)
  const { isClustered, isReplicaIdentity } = index
  return {
    ...withKeyTuning(keyed, { isClustered, isReplicaIdentity }),
    ...(index.comment !== undefined && { primaryKeyIndexComment: index.comment }),
  }
}

function indexForConstraint(
  table: TableDefinition,
  { text, at }: Name,
  { definitions }: TableDdlContext,
): IndexDefinition {
  const index = matchName(table.indexes, text, 'postgres')
  const refuse = (what: string): never => {
    throw new SqlFailure('WRONG_OBJECT_KIND', [text, what, ''], at)
  }
  if (index?.isConstraint === true || isPrimaryKeyName(table, text))
    throw new SqlFailure('INDEX_STATE', [text, 'is already associated with a constraint'], at)
  if (index === null) {
    if (definitions.member(table.namespace, text, 'postgres') !== null) refuse('an index')
    if (!isRelationName(definitions, table.namespace, text, table))
      throw new SqlFailure('UNKNOWN_OBJECT', ['index', text], at)
    throw new SqlFailure('INDEX_STATE', [text, `does not belong to table "${table.name}"`], at)
  }
  if (index.state !== 'ready') throw new SqlFailure('INDEX_STATE', [text, 'is not valid'], at)
  if (!index.isUnique) refuse('a unique index')
  const declared = declaredIndex(table, index)
  if (!isPlainIndex(declared)) refuse('an index without expressions and WHERE')
  // D16: earlier releases ignored COLLATE "C", which does not change what is equal.
  const isSpecial = declared.keys?.some(
    ({ isDescending, isNullsFirst, expression, collation }) =>
      isDescending || isNullsFirst || expression !== undefined || collation?.order,
  )
  if (isSpecial || index.operatorClasses !== undefined) refuse('an index with the default sort order')
  // No dump could declare such a constraint.
  if (new Set(declared.columns).size < declared.columns.length)
    throw new SqlFailure('NOT_SUPPORTED', ['a constraint that lists a column twice', ''], at)
  return index
}

/** The columns of the primary key and of the replica identity must stay NOT NULL. Throws SqlFailure. */
export function checkNotInKey(
  table: TableDefinition,
  { id, name }: ColumnDefinition,
  dialect: Dialect,
  at: number,
): void {
  if (table.primaryKey.includes(id)) {
    if (dialect === 'postgres') throw new SqlFailure('COLUMN_IN_KEY', [name], at)
    throw new SqlFailure('COLUMN_IN_USE', ['alter', name, 'it is part of the primary key'], at)
  }
  if (identityIndexOf(table)?.columns.includes(id)) throw new SqlFailure('COLUMN_IN_IDENTITY', [name], at)
}

/**
 * Inheritance (F23): the columns, checks, indexes and foreign keys that a partition has because its parent has them.
 * Columns and checks belong to the parent's by name. Indexes and keys record what they belong to.
 */

import { ByteWriter } from '../../lib/byte-writer.ts'
import { renumbered } from '../binder/column-numbers.ts'
import { type ColumnMapping, columnMapping } from '../binder/partition-columns.ts'
import { SqlFailure } from '../errors/failure.ts'
import { forRelation } from '../names/qualifiers.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import { columnOf } from '../rows/layout.ts'
import {
  type ColumnDefinition,
  columnType,
  type ForeignKeyDefinition,
  foreignKeysOf,
  type IndexDefinition,
  listedIndexes,
  liveColumns,
  ownChecks,
  type StoredExpression,
  type TableDefinition,
  withForeignKeys,
} from '../schema/definition.ts'
import { STORED } from '../schema/definition-codec.ts'
import { fileColumnsOf } from '../schema/file-columns.ts'
import { declaredIndex } from '../schema/gateway-expressions.ts'
import { isDeferrable } from '../schema/index-keys.ts'
import { isTemporaryObject } from '../schema/temporary.ts'
import { declaredCollation } from '../types/sql-type.ts'
import { withoutField } from './columns.ts'
import {
  checkIndexCount,
  indexName,
  keyName,
  numbered,
  type TableDdlContext,
  withConstraint,
} from './constraints.ts'
import { declaredType } from './declared-type.ts'
import { defaultName, isConstraintName } from './default-names.ts'
import { checkKeyLimits } from './foreign-keys.ts'
import { withStoredIndex } from './hidden-columns.ts'
import { withoutParentTriggers, withParentTriggers } from './inherited-triggers.ts'
import { invalidChange, keyColumnsOf, withoutBound } from './partition-bounds.ts'

/** Copies an expression of the parent for a partition. */
function translated(stored: StoredExpression, idOf: ColumnMapping): StoredExpression {
  const references = stored.references?.map((each) =>
    each.column ? { ...each, column: idOf(each.column) } : each,
  )
  return { ...stored, expression: renumbered(stored.expression, idOf), ...(references && { references }) }
}

/** It is equal for expressions that mean the same. Only a gateway expression needs its text for that. */
function meaningOf(stored: StoredExpression | null | undefined): string {
  if (stored == null) return ''
  const writer = new ByteWriter()
  const source =
    stored.gateway && stored.source?.replace(/'(?:[^']|'')*'|"[^"]*"|\s+/g, (token) => token.trim())
  STORED.write(writer, { expression: stored.expression, values: stored.values, ...(source && { source }) })
  return writer.finish().toString('latin1')
}

export function hasSameDefault(a: ColumnDefinition, b: ColumnDefinition): boolean {
  return meaningOf(a.default) === meaningOf(b.default)
}

export function hasSameType(a: ColumnDefinition, b: ColumnDefinition): boolean {
  const [own, other] = [a, b].map(({ type }) => declaredCollation(type)?.order ?? '')
  return (
    own === other &&
    a.maxLength === b.maxLength &&
    declaredType(columnType(a)) === declaredType(columnType(b))
  )
}

/** The columns of a new partition. As in PostgreSQL 15, an identity stays with the parent. */
export function inheritedColumns(parent: TableDefinition): readonly ColumnDefinition[] {
  const live = liveColumns(parent)
  const idOf = (id: number): number => live.findIndex((column) => column.id === id) + 1
  return live.map(({ comment: _comment, identity, generated, ...column }) => ({
    ...column,
    id: idOf(column.id),
    earlier: [],
    addedIn: 1,
    initial: null,
    ...(identity && { default: null, isAlwaysGenerated: false }),
    ...(generated && { generated: translated(generated, idOf) }),
  }))
}

/** Throws SqlFailure unless the table has the columns and checks that a partition of `parent` needs. */
export function checkAttachable(table: TableDefinition, parent: TableDefinition): void {
  const refuse = (message: string): never => {
    throw new SqlFailure('PARTITION_MISMATCH', [message])
  }
  const names = new Set(liveColumns(parent).map(({ name }) => name))
  const extra = liveColumns(table).find(({ name }) => !names.has(name))
  if (extra)
    refuse(`table "${table.name}" contains column "${extra.name}" not found in parent "${parent.name}"`)
  const idOf = columnMapping(parent, table)
  for (const column of liveColumns(parent)) {
    const { id, name, isNullable, generated } = column
    if (idOf(id) === 0) refuse(`child table is missing column "${name}"`)
    const own = columnOf(table, idOf(id))
    if (!hasSameType(own, column))
      refuse(`child table "${table.name}" has different type for column "${name}"`)
    if (own.isNullable && !isNullable) refuse(`column "${name}" in child table must be marked NOT NULL`)
    if (generated && !own.generated) refuse(`column "${name}" in child table must be a generated column`)
    if (own.isVirtual !== column.isVirtual)
      refuse(`column "${name}" inherits from generated column of different kind`)
    if (meaningOf(own.generated) !== meaningOf(generated && translated(generated, idOf)))
      refuse(`column "${name}" in child table has a conflicting generation expression`)
  }
  for (const { name } of ownChecks(parent))
    if (!ownChecks(table).some((check) => check.name === name))
      refuse(`child table is missing constraint "${name}"`)
}

/**
 * Gives a partition the checks, indexes, keys and triggers of its parent that it lacks, or adopts equal ones.
 * An invalid index of the parent is left to ALTER INDEX … ATTACH PARTITION, unless the partition `isNew`.
 */
export function withInherited(
  partition: TableDefinition,
  parent: TableDefinition,
  ddl: TableDdlContext,
  isNew: boolean,
): TableDefinition {
  checkPersistence(partition, parent)
  const idOf = columnMapping(parent, partition)
  let table = withInheritedChecks(partition, parent, idOf, ddl, isNew)
  if (isNew || !parent.partitioning?.isKeyInvalid) table = withInheritedKey(table, parent, idOf, ddl)
  for (const index of listedIndexes(parent))
    if (isNew || index.state === 'ready') table = withInheritedIndex(table, parent, index, ddl)
  for (const key of foreignKeysOf(parent)) table = withInheritedForeignKey(table, key, idOf, ddl)
  return isNew ? withParentTriggers(table, parent) : table
}

function withInheritedChecks(
  table: TableDefinition,
  parent: TableDefinition,
  idOf: ColumnMapping,
  { hasRows }: TableDdlContext,
  isNew: boolean,
): TableDefinition {
  const checks = [...table.checks]
  for (const { oid: _oid, comment: _comment, ...check } of ownChecks(parent)) {
    const condition = translated(check.condition, idOf)
    const own = ownChecks(table).find(({ name }) => name === check.name)
    const isDifferent = own !== undefined && meaningOf(own.condition) !== meaningOf(condition)
    if (own === undefined ? isConstraintName(table, check.name, 'postgres') : isDifferent && !isNew)
      throw new SqlFailure('CONSTRAINT_EXISTS', [check.name, forRelation(table)])
    if (own === undefined)
      checks.push({
        ...check,
        condition,
        state: hasRows && check.state === 'ready' ? 'checking' : check.state,
      })
    else if (isDifferent || (own.state === 'not valid' && check.state === 'ready'))
      throw new SqlFailure('PARTITION_MISMATCH', [
        `child table "${table.name}" has different definition for check constraint "${check.name}"`,
      ])
  }
  return { ...table, checks }
}

export function hasSameKey(table: TableDefinition, parent: TableDefinition): boolean {
  const idOf = columnMapping(parent, table)
  const { primaryKey, primaryKeyIncluded = [] } = parent
  return (
    `${table.primaryKey}` === `${primaryKey.map(idOf)}` &&
    `${table.primaryKeyIncluded ?? []}` === `${primaryKeyIncluded.map(idOf)}`
  )
}

export function withKeyAttached(table: TableDefinition, inheritsKey: boolean): TableDefinition {
  const { partitionOf } = table
  return partitionOf === undefined ? table : { ...table, partitionOf: { ...partitionOf, inheritsKey } }
}

function withInheritedKey(
  table: TableDefinition,
  parent: TableDefinition,
  idOf: ColumnMapping,
  ddl: TableDdlContext,
): TableDefinition {
  const hasKey = parent.primaryKey.length > 0
  if (!hasKey || hasSameKey(table, parent)) return withKeyAttached(table, hasKey)
  const names = (ids: readonly number[] = []) =>
    ids.map((id) => ({ text: columnOf(table, idOf(id)).name, at: -1 }))
  const [columns, included] = [names(parent.primaryKey), names(parent.primaryKeyIncluded)]
  return withKeyAttached(
    withConstraint(table, { kind: 'primary key', name: '', columns, included, at: -1 }, ddl),
    true,
  )
}

/** The index of the parent as the partition would declare it. */
function translatedIndex(
  table: TableDefinition,
  parent: TableDefinition,
  index: IndexDefinition,
): IndexDefinition {
  const idOf = columnMapping(parent, table)
  const {
    oid: _oid,
    comment: _comment,
    constraintComment: _other,
    ...declared
  } = declaredIndex(parent, index)
  const { columns, included, keys, predicate } = declared
  return {
    ...declared,
    columns: columns.map(idOf),
    ...(included && { included: included.map(idOf) }),
    ...(keys && {
      keys: keys.map((key) =>
        key.expression ? { ...key, expression: translated(key.expression, idOf) } : key,
      ),
    }),
    ...(predicate && { predicate: translated(predicate, idOf) }),
  }
}

function shapeOfIndex(index: IndexDefinition): string {
  const {
    columns,
    included,
    keys,
    predicate,
    isUnique,
    isHash,
    declaredMethod,
    extractors,
    operatorClasses,
  } = index
  const order = keys?.map((key) => [
    key.isDescending,
    key.isNullsFirst,
    key.collation?.oid,
    meaningOf(key.expression),
  ])
  const method = [isHash, declaredMethod, extractors, operatorClasses]
  const uniqueness = [isUnique, index.isNullUnique, index.isExclusion, index.exclusionOperators]
  return JSON.stringify([columns, included, order, meaningOf(predicate), uniqueness, method])
}

/** Whether `own`, an index of a partition, can belong to `index` of its parent. */
export function isSameIndex(
  table: TableDefinition,
  own: IndexDefinition,
  parent: TableDefinition,
  index: IndexDefinition,
): boolean {
  return (
    own.state === 'ready' &&
    !own.isHidden &&
    own.timing === undefined &&
    (own.isConstraint === true || !index.isConstraint) &&
    shapeOfIndex(declaredIndex(table, own)) === shapeOfIndex(translatedIndex(table, parent, index))
  )
}

export function withIndexAttached(
  table: TableDefinition,
  own: IndexDefinition,
  parentIndex: number,
): TableDefinition {
  return { ...table, indexes: table.indexes.map((each) => (each === own ? { ...own, parentIndex } : each)) }
}

function withInheritedIndex(
  table: TableDefinition,
  parent: TableDefinition,
  index: IndexDefinition,
  ddl: TableDdlContext,
): TableDefinition {
  if (table.indexes.some(({ parentIndex }) => parentIndex === index.id)) return table
  const own = table.indexes.find(
    (each) => each.parentIndex === undefined && isSameIndex(table, each, parent, index),
  )
  if (own !== undefined) return withIndexAttached(table, own, index.id)
  checkIndexCount(table, -1)
  const copy = translatedIndex(table, parent, index)
  const names = [...copy.columns, ...(copy.included ?? [])].map((id, at) =>
    id === 0
      ? keyName(parseExpressionText(copy.keys?.[at]?.expression?.source ?? 'NULL').expression)
      : columnOf(table, id).name,
  )
  const made: IndexDefinition = {
    ...copy,
    id: Math.max(0, ...table.indexes.map(({ id }) => id)) + 1,
    name: indexName(table, { name: '', at: -1 }, numbered(names), index.isConstraint ? 'key' : 'idx', ddl),
    state: ddl.hasRows ? 'filling' : 'ready',
    parentIndex: index.id,
  }
  return withStoredIndex(table, made, ddl, -1)
}

function shapeOfKey(key: ForeignKeyDefinition): string {
  const { columns, parent, parentColumns, isMatchFull, onUpdate, onDelete, deleteColumns, timing } = key
  return JSON.stringify([
    columns,
    parent,
    parentColumns,
    isMatchFull,
    onUpdate,
    onDelete,
    deleteColumns,
    timing,
  ])
}

function withInheritedForeignKey(
  table: TableDefinition,
  { oid = 0, comment: _comment, ...key }: ForeignKeyDefinition,
  idOf: ColumnMapping,
  { definitions, hasRows }: TableDdlContext,
): TableDefinition {
  const keys = foreignKeysOf(table)
  if (keys.some(({ inheritedFrom }) => inheritedFrom === oid)) return table
  const columns = key.columns.map(idOf)
  const copy = { ...key, columns, ...(key.deleteColumns && { deleteColumns: key.deleteColumns.map(idOf) }) }
  const own = keys.find(
    (each) =>
      each.inheritedFrom === undefined && each.state === key.state && shapeOfKey(each) === shapeOfKey(copy),
  )
  if (own !== undefined)
    return withForeignKeys(
      table,
      keys.map((each) => (each === own ? { ...own, inheritedFrom: oid } : each)),
    )
  checkKeyLimits(table, definitions.tableByOid(key.parent) ?? table, columns.length, definitions)
  const isTaken = (name: string): boolean => isConstraintName(table, name, 'postgres')
  const names = columns.map((id) => columnOf(table, id).name)
  const name = isTaken(key.name) ? defaultName(table.name, names, 'fkey', 'postgres', isTaken) : key.name
  const state = hasRows && key.state === 'ready' ? 'checking' : key.state
  return withForeignKeys(table, [...keys, { ...copy, name, state, inheritedFrom: oid }])
}

/** A detached partition keeps all that it has inherited as its own, except for triggers. */
export function detached(partition: TableDefinition): TableDefinition {
  const table = withoutBound(withoutField(withoutParentTriggers(partition), 'partitionOf'))
  return withForeignKeys(
    { ...table, indexes: table.indexes.map((index) => withoutField(index, 'parentIndex')) },
    foreignKeysOf(table).map((key) => withoutField(key, 'inheritedFrom')),
  )
}

/** An index of a parent is valid if each partition has one for it. Returns `parent` itself if nothing changes. */
export function withValidity(
  parent: TableDefinition,
  partitions: readonly TableDefinition[],
): TableDefinition {
  const { partitioning, primaryKey } = parent
  const isKeyInvalid =
    primaryKey.length > 0 && partitions.some(({ partitionOf }) => !partitionOf?.inheritsKey)
  const declared = listedIndexes(parent)
  const indexes = parent.indexes.map((index): IndexDefinition => {
    const isValid = partitions.every((each) =>
      each.indexes.some(({ parentIndex }) => parentIndex === index.id),
    )
    const state = isValid ? 'ready' : 'failed'
    if (!declared.includes(index) || index.state === state) return index
    return { ...index, state, problem: isValid ? '' : 'some partition has no index attached to it' }
  })
  const isSame =
    isKeyInvalid === Boolean(partitioning?.isKeyInvalid) &&
    indexes.every((it, at) => it === parent.indexes[at])
  return isSame || partitioning === undefined
    ? parent
    : { ...parent, indexes, partitioning: { ...partitioning, isKeyInvalid } }
}

/** Throws SqlFailure. */
export function checkPartitioned(table: TableDefinition, before = table): void {
  const keys = keyColumnsOf(before)
  for (const column of keys) {
    const now = columnOf(table, column.id)
    const verb = now.droppedIn !== 0 ? 'drop' : hasSameType(now, column) ? null : 'alter'
    if (verb !== null)
      throw invalidChange(
        `cannot ${verb} column "${column.name}" because it is part of the partition key of relation "${table.name}"`,
      )
  }
  const unique = listedIndexes(table).flatMap(({ isUnique, columns }) => (isUnique ? [columns] : []))
  for (const columns of table.primaryKey.length > 0 ? [table.primaryKey, ...unique] : unique) {
    const missing = keys.find(({ id }) => !columns.includes(id))
    if (missing !== undefined)
      throw new SqlFailure('NOT_SUPPORTED', [
        'a unique constraint on a partitioned table without all partitioning columns',
        `add the column "${missing.name}"`,
      ])
  }
  if (table.indexes.some(isDeferrable))
    throw new SqlFailure('NOT_SUPPORTED', ['UNIQUE … DEFERRABLE on a partitioned table', ''])
  if (fileColumnsOf(table).length > 0)
    throw new SqlFailure('NOT_SUPPORTED', ['a FILE column in a partitioned table', ''])
}

/** F11: a partition is temporary exactly if its parent is. Throws SqlFailure. */
export function checkPersistence(partition: TableDefinition, parent: TableDefinition): void {
  if (isTemporaryObject(partition) !== isTemporaryObject(parent))
    throw new SqlFailure('WRONG_PARTITION_OBJECT', [
      `"${partition.name}" and its parent "${parent.name}" must both be temporary or both be permanent`,
    ])
}

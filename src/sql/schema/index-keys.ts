/** Index keys: what the columns, expressions and predicate of an index mean to those who write and read it. */

import { columnsOf, uncollated } from '../expression/expression.ts'
import { columnOf } from '../rows/layout.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { IndexDefinition, IndexKeyDefinition, StoredExpression, TableDefinition } from './definition.ts'
import type { DeferrableConstraint } from './definition-parts.ts'

export const INDEX_METHODS = ['btree', 'hash', 'gin', 'gist', 'spgist', 'brin', 'hnsw', 'ivfflat'] as const
export type IndexMethod = (typeof INDEX_METHODS)[number]

export function indexTypes(table: TableDefinition, { columns, keys }: IndexDefinition): readonly SqlType[] {
  return columns.map((id, at) => keys?.[at]?.expression?.expression.type ?? columnOf(table, id).type)
}

/** F19: its entries are tokens, so it can serve no order, range or uniqueness. */
export function isGinIndex({ extractors }: IndexDefinition): boolean {
  return extractors !== undefined
}

/** D19, D32: its entries are cut sort keys or codes, so they give back no values, and may select other rows too. */
export function isCompanion({ companionOf }: IndexDefinition): boolean {
  return companionOf !== undefined
}

/** D32: such an index is a GIN index without extractors. Its entries are those of its companion, once it has one. */
export function isVectorMethod(method: IndexMethod | undefined): boolean {
  return method === 'hnsw' || method === 'ivfflat'
}

export function dimensionsOf(type: SqlType): number | undefined {
  return 'modifiers' in type ? type.modifiers?.[0] : undefined
}

export function declaredMethodOf({
  declaredMethod,
  isHash,
}: Pick<IndexDefinition, 'declaredMethod' | 'isHash'>): IndexMethod {
  return declaredMethod ?? (isHash === true ? 'hash' : 'btree')
}

/** Whether it is a B-tree that has an entry for every row, and only columns as its keys. */
export function isPlainIndex(index: IndexDefinition): boolean {
  return (
    !isGinIndex(index) && !isCompanion(index) && index.predicate === undefined && !index.columns.includes(0)
  )
}

/** The indexes that can serve any query on their columns. */
export function plainIndexes({ indexes }: TableDefinition): readonly IndexDefinition[] {
  return indexes.filter((index) => index.state === 'ready' && isPlainIndex(index))
}

/** The column ids of the primary key and of each plain unique index. */
export function uniqueKeysOf(table: TableDefinition | null): readonly (readonly number[])[] {
  if (table === null) return []
  const indexes = plainIndexes(table).filter(({ isUnique }) => isUnique)
  return [table.partitioning?.isKeyInvalid ? [] : table.primaryKey, ...indexes.map(({ columns }) => columns)]
}

/** F14, F36: whether its constraint needs a check at the end of a statement or later, as its entries enforce none. */
export function isCheckedAfterWrites(
  index: IndexDefinition,
): index is IndexDefinition & DeferrableConstraint {
  return index.timing !== undefined
}

export function isDeferrable({ timing = 'immediate' }: IndexDefinition): boolean {
  return timing !== 'immediate'
}

/** Whether committed rows have distinct values in it. Unless `isUnique` is set, no query may rely on that. */
export function isDeclaredUnique(index: IndexDefinition): boolean {
  return index.isUnique || (isDeferrable(index) && index.exclusionOperators === undefined)
}

/** The key expressions and the predicate. */
export function indexExpressions({ keys = [], predicate }: IndexDefinition): readonly StoredExpression[] {
  return [...keys.map(({ expression }) => expression), predicate].filter((each) => each !== undefined)
}

/** The ids of all columns that the index needs. */
export function indexedColumns(index: IndexDefinition): ReadonlySet<number> {
  const found = new Set([...index.columns, ...(index.included ?? [])])
  for (const { expression } of indexExpressions(index)) columnsOf(expression, found)
  return found
}

/** The name is free at once. The entries are removed later, and then the definition. */
export function droppedIndex(index: IndexDefinition): IndexDefinition {
  const {
    keys,
    predicate,
    included,
    isConstraint,
    isExclusion,
    exclusionOperators,
    timing,
    isHidden,
    companionOf,
    cells,
    isBackground,
    extractors,
    dependsOn,
    parentIndex,
    ...rest
  } = index
  return { ...rest, name: '', state: 'dropped', problem: '' }
}

export function isCollatedKey(key: IndexKeyDefinition | undefined): boolean {
  const expression = key?.expression?.expression
  return expression !== undefined && uncollated(expression) !== expression
}

/** D20: the index with the columns and expressions that were written, in place of their sort keys. */
export function withoutCollatedKeys<Index extends Pick<IndexDefinition, 'columns' | 'keys'>>(
  index: Index,
): Index {
  if (!index.keys?.some(isCollatedKey)) return index
  const columns = [...index.columns]
  const keys = index.keys.map((key, at) => {
    const { expression: stored, ...plain } = key
    if (stored === undefined || !isCollatedKey(key)) return key
    const expression = uncollated(stored.expression)
    if (expression.kind !== 'column' || stored.source !== undefined)
      return { ...key, expression: { ...stored, expression } }
    columns[at] = expression.column
    return plain
  })
  return { ...index, columns, keys }
}

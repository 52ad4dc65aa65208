/** Gateway expressions (F15) in definitions, and the hidden columns that store them for indexes. */

import type { CallExpression } from '../expression/expression.ts'
import type { ColumnDefinition, Definitions, IndexDefinition, TableDefinition } from './definition.ts'
import type { GatewayExpression, GatewayTraits, StoredExpression } from './definition-parts.ts'
import { withoutCollatedKeys } from './index-keys.ts'
import { dependenciesOf } from './object-kinds.ts'
import type { RoutineDefinition } from './objects.ts'

export type StoredGatewayExpression = StoredExpression &
  GatewayExpression & { readonly expression: CallExpression; readonly gateway: GatewayTraits }

export function isGateway(stored: StoredExpression | null | undefined): stored is StoredGatewayExpression {
  return stored?.gateway !== undefined
}

const byTable = new WeakMap<TableDefinition, readonly StoredGatewayExpression[]>()

export function gatewayExpressionsOf(table: TableDefinition): readonly StoredGatewayExpression[] {
  let found = byTable.get(table)
  if (found === undefined) {
    found = [
      ...table.columns.map((column) => column.generated ?? column.default),
      ...table.checks.map(({ condition }) => condition),
    ].filter(isGateway)
    byTable.set(table, found)
  }
  return found
}

/** Includes those of the domains that it uses, whose checks a cast runs. */
export function routinesUsedBy(
  { dependsOn = [] }: StoredExpression,
  definitions: Definitions,
): RoutineDefinition[] {
  const reached = new Set(dependsOn.map(({ oid }) => definitions.objectByOid(oid)))
  // The loop also visits the objects that it adds.
  for (const object of reached)
    if (object?.kind === 'domain')
      for (const { oid } of dependenciesOf(object)) reached.add(definitions.objectByOid(oid))
  return [...reached].filter((each) => each?.kind === 'routine')
}

/** That of the predicate comes first. */
export function hiddenColumnsOf(
  table: TableDefinition,
  { columns, predicate, state }: IndexDefinition,
): ColumnDefinition[] {
  if (state === 'dropped' || gatewayExpressionsOf(table).length === 0) return []
  const ids = predicate?.expression.kind === 'column' ? [predicate.expression.column, ...columns] : columns
  return ids.flatMap(
    (id) => table.columns.find((each) => each.id === id && each.isHidden && each.generated) ?? [],
  )
}

/** Drops the hidden columns of the index. */
export function withoutHiddenColumns(table: TableDefinition, index: IndexDefinition): TableDefinition {
  const hidden = hiddenColumnsOf(table, index)
  if (hidden.length === 0) return table
  const columns = table.columns.map((column) => {
    const { generated: _expression, trailerId: _id, ...rest } = column
    return hidden.includes(column) ? { ...rest, name: '', droppedIn: table.version } : column
  })
  return { ...table, columns }
}

/** The index as it was written. */
export function declaredIndex(table: TableDefinition, index: IndexDefinition): IndexDefinition {
  return withoutCollatedKeys(withHiddenExpressions(table, index))
}

/** The index with expressions in place of its hidden columns. */
export function withHiddenExpressions(table: TableDefinition, index: IndexDefinition): IndexDefinition {
  const sources = new Map(hiddenColumnsOf(table, index).map(({ id, generated }) => [id, generated]))
  if (sources.size === 0) return index
  const condition = index.predicate?.expression
  const predicate = condition?.kind === 'column' && sources.get(condition.column)
  const keys = index.keys?.map((key, at) => {
    const expression = sources.get(index.columns[at] ?? 0)
    return expression === undefined ? key : { ...key, expression }
  })
  const columns = index.columns.map((id) => (sources.has(id) ? 0 : id))
  return { ...index, columns, ...(keys && { keys }), ...(predicate && { predicate }) }
}

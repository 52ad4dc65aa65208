/**
 * The columns of a function in FROM (F10). If it returns a row type or composite type, a view sees the fields that the
 * type had when the view was created, as it does for a table.
 */

import type { SourceSyntax } from '../parser/query-syntax.ts'
import type { Definitions } from '../schema/definition.ts'
import type { Dependency, SourceColumn } from '../schema/objects.ts'
import { isComposite, type SqlType } from '../types/sql-type.ts'
import type { PlanContext } from './statement.ts'
import { sourceColumns } from './view-inputs.ts'

export interface FunctionColumn {
  readonly name: string
  /** Its index in today's result. A dropped column has -1: it is unused, but a list of aliases still counts it. */
  readonly index: number
  readonly origin?: Dependency
}

export interface FunctionResult {
  readonly type: SqlType | undefined
  readonly columns: readonly FunctionColumn[]
}

/** `call` is the index of the call in its FROM item. */
export function knownColumns(
  { at, formerFields }: Extract<SourceSyntax, { readonly kind: 'function' }>,
  call: number,
  { type, columns }: FunctionResult,
  { definitions, observer, inputs, isInView }: PlanContext,
): readonly FunctionColumn[] {
  if (!isInView || inputs.environment.dialect !== 'postgres' || !type || !isComposite(type)) return columns
  const oid = type.named.owner
  const current = currentFields(definitions, oid)
  // The whole row of one of the view's own tables may have its former columns already.
  if (current.length !== columns.length || current.some(({ name }, i) => name !== columns[i]?.name))
    return columns
  observer?.functionRow({ at, call, columns: current })
  const indexes = new Map(current.map(({ id, name }, i) => [id || name, columns[i]?.index]))
  const isTable = definitions.tableByOid(oid) !== null
  return (formerFields?.[call] ?? current).map(({ id, name }) => ({
    name,
    index: indexes.get(id || name) ?? -1,
    ...(isTable && { origin: { oid, column: id } }),
  }))
}

function currentFields(definitions: Definitions, oid: number): readonly SourceColumn[] {
  const object = definitions.objectByOid(oid)
  if (object?.kind === 'composite') return object.columns.map(({ name }) => ({ id: 0, name }))
  const relation = object?.kind === 'view' ? object : definitions.tableByOid(oid)
  return relation === null ? [] : sourceColumns(relation)
}

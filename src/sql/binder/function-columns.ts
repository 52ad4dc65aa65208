/**
 * The columns of a function in FROM (F10). If it returns a row type or composite type, stored text sees the fields that
 * the type had when the text was written, as it does for a table.
 */

import type { SourceSyntax } from '../parser/query-syntax.ts'
import type { Dependency } from '../schema/objects.ts'
import { numberedFields } from '../schema/user-types.ts'
import { isComposite, type SqlType } from '../types/sql-type.ts'
import type { PlanContext } from './statement.ts'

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
  { definitions, observer }: PlanContext,
): readonly FunctionColumn[] {
  const former = formerFields?.[call]
  if (!(former || observer?.hasReferences) || !type || !isComposite(type)) return columns
  const oid = type.named.owner
  const current = numberedFields(definitions, oid)
  observer?.functionRow({ at, call, oid, columns: current })
  const indexes = new Map(current.map(({ id }, i) => [id, columns[i]?.index]))
  const canBeDropped = definitions.objectByOid(oid)?.kind !== 'view'
  return (former ?? current).map(({ id, name }) => ({
    name,
    index: indexes.get(id) ?? -1,
    ...(canBeDropped && { origin: { oid, column: id } }),
  }))
}

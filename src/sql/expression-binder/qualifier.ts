/** Qualifiers: the table that a reference such as t.id or app.t.id means. */

import type { ColumnQualifier } from '../parser/query-syntax.ts'
import type { NameScope } from './scope.ts'

/** The second name in a scope of a table without an alias. */
export function fullNameOf(namespace: string, table: string): string {
  return `${namespace}.${table}`
}

/**
 * The name to look up in the scope. A table of the given namespace wins over a nearer table or alias with the same
 * name. If there is none, the namespace is ignored, which existing applications may rely on.
 */
export function qualifierOf(scope: NameScope, { namespace, table }: ColumnQualifier): string {
  if (namespace === undefined) return table
  const full = fullNameOf(namespace, table)
  // Every table has _seq.
  return scope.column(full, '_seq') === null ? table : full
}

/** Whether a table or alias of this name is in scope. The scope of a write has no whole rows, but it has _seq. */
export function isSourceName(scope: NameScope, name: string): boolean {
  return (scope.row?.(name) ?? scope.column(name, '_seq')) !== null
}

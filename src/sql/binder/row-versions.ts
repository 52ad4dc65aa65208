/**
 * OLD and NEW in RETURNING (P30). Triggers and routines have variables with these names, and so can tables and columns.
 * A statement gets them only if it names one that means nothing else.
 */

import { notSupported, SqlFailure } from '../errors/failure.ts'
import type { ExpressionSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import { columnAt, columnNumber, MARKER_INDEX } from './column-numbers.ts'
import { NO_NAMES, type SourceNames } from './source-names.ts'
import type { StatementBinding } from './statement.ts'
import type { RowVersionRelations } from './write-operation.ts'

export interface ReturningNames {
  readonly names: SourceNames
  /** Undefined if RETURNING has neither OLD nor NEW. */
  readonly versions?: RowVersionRelations
}

const VERSIONS = ['old', 'new'] as const

/** `rowOf` gives a row of the target an alias. `updated` is the relation that has the old row of an UPDATE already. */
export function withRowVersions(
  syntax: WriteSyntax,
  names: SourceNames,
  statement: StatementBinding,
  rowOf: (alias: string, relation: number) => SourceNames,
  updated?: number,
): ReturningNames {
  const { versionNames: given = {}, at } = syntax
  if (statement.dialect === 'classic' || (syntax.versionNames === undefined && !namesVersion(syntax, names)))
    return { names }
  if (statement.context.observer !== undefined) {
    const refuse = (): never => {
      throw notSupported('OLD or NEW in the RETURNING of an unquoted body', 'quote the body', at)
    }
    return syntax.versionNames === undefined ? { names: withRefusedVersions(names, refuse) } : refuse()
  }
  const versions = { old: updated ?? statement.newRelation(), new: statement.newRelation() }
  const tables = new Map(names.tables)
  // An alias of WITH hides the default name of the other version.
  for (const version of VERSIONS.toSorted((a, b) => Number(!given[a]) - Number(!given[b]))) {
    const { text: alias, at: aliasAt } = given[version] ?? { text: version, at }
    const relation = versions[version]
    if (tables.has(alias) && given[version]) throw new SqlFailure('DUPLICATE_ALIAS', [alias], aliasAt)
    if (tables.has(alias)) continue
    if (relation !== updated)
      statement.markers.set(relation, columnAt({ kind: 'bigint' }, columnNumber(relation, MARKER_INDEX)))
    tables.set(alias, rowOf(alias, relation))
  }
  return { names: { ...names, tables }, versions }
}

/** A subquery may have its own table or column of such a name, so `refuse` is called only if a version is reached. */
function withRefusedVersions(names: SourceNames, refuse: () => never): SourceNames {
  const row = { ...NO_NAMES, columns: refuse, find: refuse }
  return { ...names, tables: new Map([...VERSIONS.map((name) => [name, row] as const), ...names.tables]) }
}

function namesVersion({ returning }: WriteSyntax, names: SourceNames): boolean {
  const isFree = (name: string): boolean => (name === 'old' || name === 'new') && !names.tables.has(name)
  let isFound = false
  walkSyntax(returning, null, (node) => {
    const syntax = node as ExpressionSyntax
    if (syntax.kind === 'star') isFound ||= isFree(syntax.table)
    if (syntax.kind !== 'column' || syntax.rowParameter !== undefined) return null
    const { table, name } = syntax
    isFound ||= table === '' ? isFree(name) && names.find(name, 'postgres').length === 0 : isFree(table)
    return null
  })
  return isFound
}

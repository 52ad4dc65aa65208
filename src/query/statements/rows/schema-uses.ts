/** The relations that DDL statements name, and how they use them. */

import type { QualifiedName } from '../../../sql/names/object-name.ts'
import type { SequenceOptions } from '../../../sql/parser/object-syntax.ts'
import type { ConstraintSyntax, TableChange } from '../../../sql/parser/syntax.ts'
import { walkSyntax } from '../../../sql/parser/walk.ts'
import type { NamedUse } from '../../authorization.ts'
import type { SyntaxOf } from '../../call.ts'

export function createTableUses(statement: SyntaxOf<'create table'>): NamedUse[] {
  const { likes = [], partitionOf } = statement
  const { columns, constraints } = partitionOf ?? statement
  return [
    ...(partitionOf ? [{ name: partitionOf.parent, use: 'alter' } as const] : []),
    ...likes.map(({ table }): NamedUse => ({ name: table, use: 'read' })),
    ...referenceUses([...columns.flatMap(({ checks }) => checks), ...constraints]),
  ]
}

export function alterTableUses({ table, changes }: SyntaxOf<'alter table'>): NamedUse[] {
  const added = changes.flatMap((change) =>
    change.kind === 'add column'
      ? change.column.checks
      : change.kind === 'add constraint'
        ? [change.constraint]
        : [],
  )
  return [{ name: table, use: changes.every(isExtension) ? 'extend' : 'alter' }, ...referenceUses(added)]
}

export function alterSequenceUses({ name, change }: SyntaxOf<'alter sequence'>): NamedUse[] {
  return [{ name, use: 'alter' }, ...(change.kind === 'options' ? ownerUses(change.options) : [])]
}

/** %TYPE reveals the type of a column. */
export function signatureUses(statement: object): NamedUse[] {
  const uses: NamedUse[] = []
  walkSyntax(statement, null, (node) => {
    if ('column' in node && 'table' in node) uses.push({ name: node.table as QualifiedName, use: 'read' })
    return null
  })
  return uses
}

export function ownerUses({ owner }: SequenceOptions): NamedUse[] {
  return owner ? [{ name: owner.table, use: 'alter' }] : []
}

/** P12: a foreign key restricts every writer of the table that it references. */
function referenceUses(constraints: readonly ConstraintSyntax[]): NamedUse[] {
  return constraints.flatMap((each) =>
    each.kind === 'foreign key'
      ? { name: each.references.table, use: 'reference', referenced: each.references.columns }
      : [],
  )
}

/**
 * Whether the change adds a column that is valid for every row. A NOT NULL, unique, checked or generated column could
 * block other users' writes, and whether adding it succeeds would leak the contents of their rows.
 */
function isExtension(change: TableChange): boolean {
  if (change.kind !== 'add column') return false
  const {
    isNullable,
    isPrimaryKey,
    uniqueKeys,
    isGenerated,
    computed,
    checks,
    default: value,
  } = change.column
  const isFree =
    isNullable !== false && !isPrimaryKey && !isGenerated && uniqueKeys.length + checks.length === 0
  const constant = value?.kind === 'unary' ? value.operand : value
  return isFree && computed === null && (constant === null || constant.kind === 'literal')
}

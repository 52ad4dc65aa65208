/** Statement uses: what the binder has found that a statement touches. Authorization and routing rely on them. */

import type { ExpressionUses } from '../expression-binder/inputs.ts'
import { isTable, type NamespaceMember, type TableDefinition } from '../schema/definition.ts'
import type { StoredExpression } from '../schema/definition-parts.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import type { ColumnNeeds } from './column-needs.ts'

export interface RelationUse {
  /** A table, view or sequence. */
  readonly relation: NamespaceMember
  readonly use: 'read' | 'lock' | 'write to'
  readonly at: number
  /** F24: the masks of the privileges that a write or a row lock needs, all of them. */
  readonly needs?: readonly number[]
  /** Only a relation that has grants on columns has it. */
  readonly columns?: ColumnNeeds
  /** The views whose text contains it, the outermost first. */
  readonly views?: readonly ViewDefinition[]
  /** The same for policies. */
  readonly inPolicies?: readonly EnclosingPolicy[]
}

export interface EnclosingPolicy {
  readonly table: TableDefinition
  readonly author: number
  /** The number of views around it. */
  readonly depth: number
}

/** P6: what a write needs because it uses a sequence that one of its defaults may draw from. */
export interface DrawUses {
  /** Each row must get its defaults before the next one is computed. */
  needsRowOrder?: true
  /** For each gateway default, the OIDs of the sequences that later values of its row use. 0 stands for any. */
  usedAfterDefault?: Map<StoredExpression, ReadonlySet<number | null>>
}

/** They include those of its views. */
export interface StatementUses extends Readonly<ExpressionUses & DrawUses> {
  readonly relations: readonly RelationUse[]
}

export function tablesIn(relations: readonly RelationUse[]): readonly TableDefinition[] {
  return [...new Set(relations.map(({ relation }) => relation).filter(isTable))]
}

export function viewsIn(relations: readonly RelationUse[]): readonly ViewDefinition[] {
  return [...new Set(relations.map(({ relation }) => relation).filter((each) => each.kind === 'view'))]
}

/** F23: whoever uses a parent uses its partitions too. */
export function reachesTable({ relation }: RelationUse, { oid, partitionOf }: TableDefinition): boolean {
  return relation.oid === oid || (partitionOf !== undefined && relation.oid === partitionOf.parent)
}

/** A write locks its rows too. */
export function locksRows({ use }: RelationUse): boolean {
  return use !== 'read'
}

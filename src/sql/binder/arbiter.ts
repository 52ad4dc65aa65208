/** Arbiter inference: the primary key or unique index whose conflicts ON CONFLICT handles. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import { hoist } from '../expression-binder/hoist.ts'
import { usesParameter } from '../expression-binder/inputs.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import { matchName, namesClash } from '../names/name-match.ts'
import { forTable } from '../names/qualifiers.ts'
import type { ConflictSyntax } from '../parser/query-syntax.ts'
import { coversRows, isStored, testOfInputs } from '../planner/index-matching.ts'
import { type IndexDefinition, primaryKeyName, type TableDefinition } from '../schema/definition.ts'
import { isDeferrable } from '../schema/index-keys.ts'
import { ANY_CONSTRAINT, PRIMARY_KEY } from '../write-format/write-plan.ts'
import { namedColumns } from './assigned-columns.ts'
import { boundIndex } from './outdated-expressions.ts'

/** Until its backfill ends, an index can miss a conflicting row. Conflicts are sought in the newest state. */
function findsConflicts({ isUnique, timing, state, isAfterSnapshot }: IndexDefinition): boolean {
  return (isUnique || timing === 'immediate') && (state === 'ready' || isAfterSnapshot === true)
}

/** Throws SqlFailure if there is none. With `isOptional`, only a constraint that is named must exist. */
export function arbiterOf(
  table: TableDefinition,
  syntax: ConflictSyntax,
  scope: NameScope,
  isOptional = false,
): number {
  const { columns, expressions, indexWhere, constraint, at } = syntax
  const { inputs } = scope
  const { dialect } = inputs.environment
  const unique = table.indexes.filter(findsConflicts)
  const refuseDeferrable = (isArbiter: (index: IndexDefinition) => boolean): void => {
    if (!isOptional && table.indexes.filter(isDeferrable).some(isArbiter))
      throw new SqlFailure('DEFERRABLE_ARBITER', [], at)
  }
  const hasKey = table.primaryKey.length > 0 && !table.partitioning?.isKeyInvalid
  const { arbiter } = syntax
  if (arbiter === PRIMARY_KEY ? hasKey : unique.some(({ id }) => id === arbiter)) return arbiter as number
  if (constraint !== '') {
    const key = { ...table, name: primaryKeyName(table) }
    if (hasKey && namesClash(key, { name: constraint, dialect })) return PRIMARY_KEY
    refuseDeferrable((each) => namesClash(each, { name: constraint, dialect }))
    const index = matchName(unique, constraint, dialect)
    if (index?.isExclusion && syntax.assignments !== null) throw new SqlFailure('EXCLUSION_ARBITER', [], at)
    if (index !== null && (index.isConstraint === true || index.dialect !== 'postgres')) return index.id
    throw dialect === 'postgres'
      ? new SqlFailure('CONSTRAINT_NOT_FOUND', [constraint, forTable(table)], at)
      : new SqlFailure('NO_CONSTRAINT', [], at)
  }
  if (columns.length + expressions.length === 0) {
    // In `classic` the clause covers the other keys, and a duplicate in a deferrable one is an error.
    refuseDeferrable(() => dialect === 'postgres')
    return ANY_CONSTRAINT
  }
  const named =
    dialect === 'postgres' ? [...new Map(columns.map((name) => [name.text, name])).values()] : columns
  const ids = namedColumns(table, named, dialect, '').map(({ id }) => id)
  const taken: Expression[] = []
  const keys = expressions.map((key) => hoist(bind(key, scope), taken))
  const conditions = indexWhere === null ? [] : conjunctsOf(hoist(bindCondition(indexWhere, scope), taken))
  const holds = testOfInputs(inputs, taken)
  const hasKeys = (index: Pick<IndexDefinition, 'columns' | 'keys'>): boolean => {
    const stored = index.keys?.flatMap(({ expression }) => expression ?? []) ?? []
    return (
      index.columns.every((id) => id === 0 || ids.includes(id)) &&
      ids.every((id) => index.columns.includes(id)) &&
      stored.every((own) => keys.some((key) => isStored(key, own, holds))) &&
      keys.every((key) => stored.some((own) => isStored(key, own, holds)))
    )
  }
  refuseDeferrable((each) => !each.isExclusion && hasKeys(each))
  if (hasKey && hasKeys({ columns: table.primaryKey })) return PRIMARY_KEY
  const matching = unique
    .map((index) => boundIndex(table, index, inputs))
    .filter((index) => !index.isExclusion && hasKeys(index) && coversRows(index, conditions, holds))
  // An index of all rows finds the conflicts of the others on the same keys, but those of NULLs only if it has
  // NULLS NOT DISTINCT.
  const full = matching.filter(({ predicate }) => predicate === undefined)
  const index = full.find(({ isNullUnique }) => isNullUnique) ?? full[0] ?? matching[0]
  // P7: a statement that is only described has no values yet. Each execution finds the index for its own.
  const needsValues = inputs.listParameters !== undefined && taken.some((part) => usesParameter(part, inputs))
  if (index === undefined && (isOptional || needsValues)) return ANY_CONSTRAINT
  if (index === undefined) throw new SqlFailure('NO_CONSTRAINT', [], at)
  if (index.predicate === undefined || matching.length === 1) return index.id
  throw new SqlFailure('NOT_SUPPORTED', ['ON CONFLICT that matches several partial indexes', ''], at)
}

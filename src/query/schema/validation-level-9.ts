/**
 * Validation while the cluster is still at version 9, which has no pending changes: the new definition takes effect at
 * once, and the leader marks each new index or check as ready or failed. That is atomic only for a statement that adds
 * one of them and changes nothing else, so all others are refused.
 */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { withNotNull, withoutIndex } from '../../sql/schema/alter-table.ts'
import { isSameTable } from '../../sql/schema/create-table.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { type Constraint, isUnvalidated, unvalidatedOf } from '../../sql/schema/pending-change.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import { poll } from './poll.ts'
import {
  changeSchema,
  failed,
  replaced,
  type StatementCallback,
  stillValidating,
  unknownOutcome,
} from './runner.ts'

export function addConstraintAtLevel9(
  host: QueryHost,
  call: StatementCall,
  table: TableDefinition,
  after: TableDefinition,
  done: StatementCallback,
  then: (version: number) => void,
): void {
  const added = unvalidatedOf(after)[0] as Constraint
  const rest = {
    ...after,
    indexes: after.indexes.filter((index) => index !== added),
    checks: after.checks.filter((check) => check !== added),
  }
  if (after.name !== table.name || !isSameTable(table, rest)) {
    const what = 'combining a new constraint with other actions on a table that has rows'
    return done(failed(new SqlFailure('NEEDS_ATOMIC_CHANGES', [what])))
  }
  const find = (): FoundConstraint | null =>
    findSame(host.group.state.tables.catalogue.tableById(table.id), added)
  const isOver = (): boolean => {
    const found = find()
    return found === null || !isUnvalidated(found.constraint)
  }
  const report = (): void => {
    const found = find()
    if (found === null) return done(unknownOutcome('another statement changed the table during validation'))
    const { current, constraint } = found
    if (isUnvalidated(constraint))
      return done(stillValidating(table, 'SHOW INDEXES or information_schema.table_constraints'))
    const isReady = constraint.state === 'ready'
    const code = 'columns' in constraint ? 'ROW_BREAKS_INDEX' : 'ROW_BREAKS_CHECK'
    const answer = (version: number): void =>
      isReady ? then(version) : done(failed(new SqlFailure(code, [constraint.problem])))
    const tidied = isReady ? withNotNull(current) : without(current, constraint)
    if (tidied === current) return answer(current.version)
    // The outcome is decided, whether or not this last step succeeds: only a ready constraint is enforced.
    const next = { ...tidied, version: current.version + 1 }
    const retry: StatementCallback = ({ kind }) =>
      kind === 'again' && find()?.current.version !== current.version ? report() : answer(current.version)
    changeSchema(host, call, { tables: [replaced(current, next)] }, retry, () => answer(next.version))
  }
  changeSchema(host, call, { tables: [replaced(table, after)] }, done, () => poll(host, call, isOver, report))
}

interface FoundConstraint {
  readonly current: TableDefinition
  readonly constraint: Constraint
}

/** Compares whole definitions: another statement may have given the name to a different constraint. */
function findSame(current: TableDefinition | null, target: Constraint): FoundConstraint | null {
  if (current === null) return null
  const withOnly = (constraint: Constraint): TableDefinition => {
    const ready = { ...constraint, state: 'ready', problem: '' } as const
    return 'columns' in ready
      ? { ...current, indexes: [ready], checks: [] }
      : { ...current, indexes: [], checks: [ready] }
  }
  const constraint = [...current.indexes, ...current.checks].find(
    (each) => each.name === target.name && isSameTable(withOnly(each), withOnly(target)),
  )
  return constraint === undefined ? null : { current, constraint }
}

function without(table: TableDefinition, constraint: Constraint): TableDefinition {
  if ('columns' in constraint) return withoutIndex(table, constraint)
  return { ...table, checks: table.checks.filter((check) => check !== constraint) }
}

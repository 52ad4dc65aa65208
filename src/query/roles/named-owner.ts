/** The owner that CREATE DATABASE, CREATE SCHEMA or one of several actions of ALTER TABLE names (F25). */

import type { StatementResult } from '../../api/sql.ts'
import { notSupported } from '../../sql/errors/failure.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import { DATABASE_OWNER_ROLE } from '../../sql/privileges/securable.ts'
import type { Access } from '../../sql/schema/access.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { resultOf } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { inSchemaTransaction } from '../schema/own-transaction.ts'
import { runSteps } from '../schema/table-steps.ts'
import { checkMember, ownRole } from './own-privileges.ts'
import { changeOwner, ownerChange } from './owners.ts'
import { findOwner, RESERVED_ROLES } from './role-lookup.ts'

/** `create` gets what the new definition must have. */
export function* withNamedOwner(
  call: StatementCall,
  owner: RoleName | undefined,
  create: (own: { readonly access?: Access }) => MayPause<StatementResult>,
): Pauses<StatementResult> {
  if (owner === undefined) return yield* resultOf(create({}))
  const own = ownRole(call)
  const role = yield* findOwner(call, owner)
  if (role !== null) checkMember(own, role)
  if (role === null || role.oid === ROOT_AUTHOR) return yield* resultOf(create({}))
  const followsDatabase = role.oid === DATABASE_OWNER_ROLE && call.parsed.statement.kind !== 'create database'
  if (RESERVED_ROLES.get(role.name) === role.oid && !followsDatabase)
    throw notSupported(`${role.name} as the owner of this object`, '', owner.at)
  return yield* resultOf(create({ access: { owner: role.oid } }))
}

/** As in PostgreSQL, an OWNER TO among other actions takes effect after them, in the same transaction. */
export function withOwnerAction(run: RunnerOf<'alter table'>): RunnerOf<'alter table'> {
  return function* (call, statement) {
    const to = statement.changes
      .flatMap((change) => (change.kind === 'no effect' && change.owner) || [])
      .at(-1)
    const found = to && lookUpRelation(call, statement.table)
    const alter = (own: StatementCall): Pauses<StatementResult> => resultOf(run(own, statement))
    if (!to || !found) return yield* alter(call)
    const change = yield* ownerChange(call, found, to)
    if (typeof change === 'string') return withIgnoredOwner(yield* alter(call), change)
    if (change.isEmpty) return yield* alter(call)
    // One of the other actions may rename it.
    const target = { kind: 'table', name: { ...statement.table, oid: found.oid ?? 0 } } as const
    const transfer = (own: StatementCall): Pauses<StatementResult> =>
      resultOf(changeOwner(own, { kind: 'owner', target, ifExists: false, to, at: statement.at }))
    return yield* inSchemaTransaction(call, (own) => runSteps(own, [alter, transfer]))
  }
}

function withIgnoredOwner(result: StatementResult, reason: string): StatementResult {
  return result.kind === 'done'
    ? message(result.message, warning('01000', `the owner is ignored: ${reason}`))
    : result
}

/** The owner that CREATE DATABASE or CREATE SCHEMA names (F25). */

import { ROLES_LEVEL } from '../../sql/environment.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import type { Access } from '../../sql/schema/access.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { messageResult, type StatementCallback } from '../runtime/outcome.ts'
import { warning } from './access-change.ts'
import { checkMember, ownRole } from './own-privileges.ts'
import { RESERVED_ROLES, roleText, withRoles } from './role-lookup.ts'

/** `create` gets what the new definition must have. As in released versions, an unknown role is no error. */
export function withNamedOwner(
  host: QueryHost,
  call: StatementCall,
  owner: RoleName | undefined,
  done: StatementCallback,
  create: (own: { readonly access?: Access }, done: StatementCallback) => void,
): void {
  if (owner === undefined) return create({}, done)
  const ignore = (): void =>
    create({}, (outcome) => {
      if (outcome.kind !== 'result' || outcome.result.kind !== 'done') return done(outcome)
      done(
        messageResult(
          outcome.result.message,
          warning(`the owner is ignored: role "${roleText(call, owner)}" does not exist`),
        ),
      )
    })
  if (call.environment.clusterVersion < ROLES_LEVEL) return ignore()
  const own = ownRole(call)
  withRoles(
    host,
    call,
    [owner],
    done,
    (roles) => {
      const role = roles.find(owner)
      if (role === null || (role.oid !== ROOT_AUTHOR && RESERVED_ROLES.get(role.name) === role.oid))
        return ignore()
      checkMember(own, role)
      create(role.oid === ROOT_AUTHOR ? {} : { access: { owner: role.oid } }, done)
    },
    true,
  )
}

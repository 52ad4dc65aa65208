/** CREATE, ALTER and DROP POLICY (F28). */

import { ROLES_LEVEL } from '../../protocol/cluster-versions.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { findPolicy, policyNamed, withPolicy } from '../../sql/ddl/policies.ts'
import { withConditions } from '../../sql/ddl/policy-conditions.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { PolicyStatementSyntax } from '../../sql/parser/syntax.ts'
import { PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { isTable, nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { type CallbackRunnerOf, type StatementCall, tableOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { withRoles } from '../roles/role-lookup.ts'
import { messageResult, refusedWith, type StatementCallback } from '../runtime/outcome.ts'
import { changeSchemaCallback, ddlContext, replaced } from '../schema/change-schema.ts'
import { confirmUnchangedCallback } from '../schema/objects.ts'
import { waitForTableCallback } from '../write-sets/table-wait.ts'

export const createPolicy: CallbackRunnerOf<'create policy'> = (host, call, statement, done) => {
  if (call.environment.clusterVersion < ROLES_LEVEL) return done(refusedWith('UPGRADING'))
  const { name, command, isRestrictive } = statement
  changePolicies(host, call, statement, 'created', done, (table, roles = [PUBLIC_ROLE]) => {
    const policy = { name: name.text, command, isRestrictive, roles }
    return withPolicy(
      table,
      undefined,
      withConditions(policy, statement, table, ddlContext(host, call, table)),
    )
  })
}

export const alterPolicy: CallbackRunnerOf<'alter policy'> = (host, call, statement, done) =>
  changePolicies(host, call, statement, 'altered', done, (table, roles) => {
    const old = policyNamed(table, statement.name)
    const policy = { ...old, name: statement.to?.text ?? old.name, roles: roles ?? old.roles }
    return withPolicy(table, old, withConditions(policy, statement, table, ddlContext(host, call, table)))
  })

export const dropPolicy: CallbackRunnerOf<'drop policy'> = (host, call, statement, done) => {
  const { name, table: wanted, ifExists } = statement
  const found = lookUpRelation(call, wanted)
  if (ifExists && (found === null || !isTable(found) || findPolicy(found, name) === undefined)) {
    const missing = `${found === null ? '' : `policy "${name.text}" for `}relation "${wanted.name}"`
    return confirmUnchangedCallback(host, call, `${missing} does not exist, skipping`, done)
  }
  changePolicies(host, call, statement, 'dropped', done, (table) =>
    withPolicy(table, policyNamed(table, name)),
  )
}

/** `change` gets the roles after TO, if the statement has that clause. */
function changePolicies(
  host: QueryHost,
  call: StatementCall,
  statement: PolicyStatementSyntax,
  verb: string,
  done: StatementCallback,
  change: (table: TableDefinition, roles?: readonly number[]) => TableDefinition,
): void {
  const { name, table: wanted } = statement
  const found = findRelation(call, wanted)
  if (!isTable(found)) throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a table', ''], wanted.at)
  const table = tableOf(call, wanted)
  if (isBeingChanged(table)) return waitForTableCallback(host, call, table, done)
  const propose = (roles?: readonly number[]): void =>
    changeSchemaCallback(
      host,
      call,
      { tables: [replaced(table, change(nextVersion(table), roles))] },
      done,
      () => done(messageResult(`Policy ${name.text} on ${table.namespace}.${table.name} ${verb}`)),
    )
  const names = statement.kind === 'drop policy' ? null : statement.roles
  if (names === null) return propose()
  withRoles(host, call, names, done, (roles) => {
    const oids = new Set(names.map((role) => roles.get(role, true).oid))
    propose(oids.has(PUBLIC_ROLE) ? [PUBLIC_ROLE] : [...oids])
  })
}

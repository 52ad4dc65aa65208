/** CREATE, ALTER and DROP POLICY (F28). */

import type { StatementResult } from '../../api/sql.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { findPolicy, policyNamed, securedTable, withPolicy } from '../../sql/ddl/policies.ts'
import { withConditions } from '../../sql/ddl/policy-conditions.ts'
import { requestEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import type { PolicyStatementSyntax } from '../../sql/parser/syntax.ts'
import { PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import { type RunnerOf, type StatementCall, tableOf } from '../call.ts'
import { findRoles } from '../roles/role-lookup.ts'
import { message } from '../runtime/outcome.ts'
import { changeSchema, ddlContext, nextVersions, requireIdle } from '../schema/change-schema.ts'
import { confirmUnchanged } from '../schema/objects.ts'

export const createPolicy: RunnerOf<'create policy'> = (call, statement) => {
  const { name, command, isRestrictive } = statement
  return changePolicies(call, statement, 'created', (table, roles = [PUBLIC_ROLE]) => {
    const policy = { name: name.text, command, isRestrictive, roles }
    const changed = withPolicy(
      table,
      undefined,
      withConditions(policy, statement, table, contextOf(call, table)),
    )
    // KalamDB's scripts never enable row-level security, and must not leave the table open.
    return call.environment.dialect === 'classic' ? securedTable(changed, { isEnabled: true }) : changed
  })
}

export const alterPolicy: RunnerOf<'alter policy'> = (call, statement) =>
  changePolicies(call, statement, 'altered', (table, roles) => {
    const old = policyNamed(table, statement.name)
    const policy = { ...old, name: statement.to?.text ?? old.name, roles: roles ?? old.roles }
    return withPolicy(table, old, withConditions(policy, statement, table, contextOf(call, table)))
  })

export const dropPolicy: RunnerOf<'drop policy'> = (call, statement) => {
  const { name, table: wanted, ifExists } = statement
  const found = lookUpRelation(call, wanted)
  if (ifExists && (found === null || !isTable(found) || findPolicy(found, name) === undefined)) {
    const missing = `${found === null ? '' : `policy "${name.text}" for `}relation "${wanted.name}"`
    return confirmUnchanged(call, `${missing} does not exist, skipping`)
  }
  return changePolicies(call, statement, 'dropped', (table) => withPolicy(table, policyNamed(table, name)))
}

/** A condition is stored text of `postgres`, whichever dialect defines it. */
function contextOf(call: StatementCall, table: TableDefinition): ReturnType<typeof ddlContext> {
  const { dialect, clusterVersion } = call.environment
  if (dialect === 'postgres') return ddlContext(call, table)
  const choice = { dialect: 'postgres', database: databaseOf(table.namespace) } as const
  return ddlContext(
    { ...call, environment: requestEnvironment(choice, call.namespace, clusterVersion) },
    table,
  )
}

/** `change` gets the roles after TO, if the statement has that clause. */
function* changePolicies(
  call: StatementCall,
  statement: PolicyStatementSyntax,
  verb: string,
  change: (table: TableDefinition, roles?: readonly number[]) => TableDefinition,
): Pauses<StatementResult> {
  const { name, table: wanted } = statement
  const found = findRelation(call, wanted)
  if (!isTable(found)) throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a table', ''], wanted.at)
  const table = tableOf(call, wanted)
  yield* requireIdle(call, [table])
  const names = statement.kind === 'drop policy' ? null : statement.roles
  const roles = names === null ? undefined : yield* policyRoles(call, names)
  const tables = yield* nextVersions(call, [table], (next) => change(next, roles))
  const result = message(`Policy ${name.text} on ${table.namespace}.${table.name} ${verb}`)
  return yield* changeSchema(call, { tables }, result)
}

function* policyRoles(call: StatementCall, names: readonly RoleName[]): Pauses<number[]> {
  const roles = yield* findRoles(call, names)
  const oids = new Set(names.map((name) => roles.get(name, true).oid))
  return oids.has(PUBLIC_ROLE) ? [PUBLIC_ROLE] : [...oids]
}

/**
 * Finds the roles that a statement names, and the definitions that name a role (F24). An account gets its role object
 * when it is first named.
 */

import { nameProblem } from '../../api/accounts.ts'
import { actorOf } from '../../api/actor.ts'
import { type Account, ownerOf, type SqlRole, sqlRoleOf } from '../../engine/accounts/account.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import { BUILT_IN_ROLES, droppedName } from '../../sql/privileges/role-names.ts'
import { type DefaultPrivileges, PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { type AnyDefinition, rolesNamedIn } from '../../sql/schema/access-changes.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { ROOT_AUTHOR, type RoleDefinition } from '../../sql/schema/objects.ts'
import { DEFAULT_DATABASE_OID } from '../../sql/schema/oids.ts'
import type { ObjectReplacement } from '../../sql/schema/schema-change.ts'
import { type StatementCall, withoutNote } from '../call.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { quotaFailure } from '../privileges/schema-quota.ts'
import { message, Restart } from '../runtime/outcome.ts'
import { changeSchema } from '../schema/change-schema.ts'
import { readAccount, readBarrier } from '../waits.ts'

/** The names that need no role object. */
export const RESERVED_ROLES: ReadonlyMap<string, number> = new Map([
  ['public', PUBLIC_ROLE],
  ...[...BUILT_IN_ROLES].map(([oid, name]) => [name, oid] as const),
])

export interface FoundRole {
  readonly name: string
  readonly oid: number
  /** That of its account, if it has one. */
  readonly accountRole: SqlRole
}

/** The roles of one statement. */
export interface NamedRoles {
  /** Null if there is no such role. */
  find(name: RoleName): FoundRole | null
  /** Throws SqlFailure if there is no such role. Only a grantee can be PUBLIC. */
  get(name: RoleName, mayBePublic?: boolean): FoundRole
}

/** The accounts that have not been dropped. */
export type NamedAccounts = ReadonlyMap<string, Account>

export function roleText({ actor, options }: StatementCall, { text, keyword }: RoleName): string {
  if (keyword === undefined) return text
  return keyword === 'current' ? actor.user : (actorOf(options.principal)?.user ?? '')
}

export function newRole(oid: number, name: string, account: Account | null): RoleDefinition {
  const attributes = { inherits: true, createsDatabases: false, bypassesRowSecurity: false }
  const own = {
    kind: 'role',
    oid,
    namespace: '',
    name,
    dialect: 'postgres',
    memberships: [],
    defaults: [],
  } as const
  return { ...own, ...attributes, ...(account && { account: ownerOf(account) }) }
}

/** The role of a dropped account gives up its name. It stays only if objects depend on it. */
export function vacatedName(definitions: Definitions, name: string): readonly ObjectReplacement[] {
  const role = definitions.role(name)
  if (role === null) return []
  const hasMembers = definitions.objects.some(
    (other) => other.kind === 'role' && other.memberships.some((one) => one.role === role.oid),
  )
  const isNeeded = hasMembers || dependentOf(definitions, role.oid) !== null
  return [{ oid: role.oid, after: isNeeded ? { ...role, name: droppedName(role) } : null }]
}

/** Afterward `call` has the newest schema, and any error of the statement is final. */
export function* findAccounts(call: StatementCall, names: readonly RoleName[]): Pauses<NamedAccounts> {
  const texts = [...new Set(names.map((name) => roleText(call, name)))].filter(
    (text) => nameProblem(text) === null,
  )
  // Reading an account includes a read barrier.
  if (texts.length === 0) yield* readBarrier(call.host.group, call.options)
  const accounts = new Map<string, Account>()
  for (const name of texts.reverse()) {
    const account = yield* readAccount(call.host.accounts, name, call.options)
    if (account?.droppedMs === 0) accounts.set(name, account)
  }
  if (call.tables.definitions.permanentVersion !== call.definitions.permanentVersion)
    throw new Restart('schema')
  return accounts
}

/**
 * Like findAccounts(). If an account lacks its role object, the statement adds that and starts again. `areOwners`
 * spares the accounts of administrators, whose objects belong to root.
 */
export function* findRoles(
  call: StatementCall,
  names: readonly RoleName[],
  areOwners = false,
): Pauses<NamedRoles> {
  const { definitions, actor } = call
  const accounts = yield* findAccounts(call, names)
  const isRoot = (account: Account | undefined): boolean =>
    areOwners && isAdministrator(account?.role ?? 'none')
  const unknown = [...accounts.values()].filter(
    (one) => !isRoot(one) && definitions.role(one.name)?.account !== ownerOf(one),
  )
  if (unknown.length > 0) {
    const overQuota = quotaFailure(actor, definitions, { sqlObjects: unknown.length })
    if (overQuota !== null) throw overQuota
    const objects = unknown.flatMap((account, at) => {
      const after = newRole(definitions.nextOid + at, account.name, account)
      return [...vacatedName(definitions, account.name), { oid: after.oid, after }]
    })
    yield* changeSchema(withoutRecord(call), { objects, isAuthorized: true }, message(''))
    throw new Restart('schema')
  }
  const find = (written: RoleName): FoundRole | null => {
    const name = roleText(call, written)
    const account = accounts.get(name)
    const builtIn = account === undefined ? RESERVED_ROLES.get(name) : undefined
    const oid = isRoot(account) ? ROOT_AUTHOR : (builtIn ?? definitions.role(name)?.oid)
    return oid === undefined ? null : { name, oid, accountRole: account ? sqlRoleOf(account) : 'none' }
  }
  return {
    find,
    get: (name, mayBePublic = false) => {
      const found = find(name)
      if (found !== null && (mayBePublic || found.oid !== PUBLIC_ROLE)) return found
      if (name.text.startsWith('pg_')) throw notSupported(`the predefined role ${name.text}`, '', name.at)
      throw new SqlFailure('ROLE_NOT_FOUND', [roleText(call, name)], name.at)
    },
  }
}

/**
 * The new owner of an object. Null for a missing `postgres`: scripts and dumps name PostgreSQL's usual superuser,
 * whose place root takes. Throws SqlFailure for any other role that is missing.
 */
export function* findOwner(call: StatementCall, name: RoleName): Pauses<FoundRole | null> {
  const roles = yield* findRoles(call, [name], true)
  return roleText(call, name) === 'postgres' ? roles.find(name) : roles.get(name)
}

/** For a step that is not the statement's own change: it is not audited, and does not answer a retry. */
export function withoutRecord(call: StatementCall): StatementCall {
  return { ...withoutNote(call), record: null }
}

/** The default privileges of a dropped schema or database stay stored until their role next changes. */
export function liveDefaults(
  definitions: Definitions,
  { defaults }: RoleDefinition,
): readonly DefaultPrivileges[] {
  return defaults.filter(({ database, namespace }) =>
    namespace === 0
      ? database === DEFAULT_DATABASE_OID || definitions.objectByOid(database) !== null
      : definitions.namespaces.some(({ oid }) => oid === namespace),
  )
}

/** Any definition that keeps the role from being dropped. A role object stands for its default privileges. */
export function dependentOf(definitions: Definitions, role: number): AnyDefinition | null {
  const isDependent = (definition: AnyDefinition): boolean =>
    'kind' in definition && definition.kind === 'role'
      ? liveDefaults(definitions, definition).some(
          ({ grants }) => definition.oid === role || grants.some(({ grantee }) => grantee === role),
        )
      : rolesNamedIn(definition, definitions).includes(role)
  return [...definitions.objects, ...definitions.namespaces, ...definitions.tables].find(isDependent) ?? null
}

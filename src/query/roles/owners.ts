/** OWNER TO, REASSIGN OWNED and DROP OWNED (F25). */

import { findRelation } from '../../sql/binder/find-table.ts'
import { schemaNamed } from '../../sql/ddl/comments.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { checkNotOfExtension } from '../../sql/ddl/extension-names.ts'
import { listedSchemas, publicationNamed } from '../../sql/ddl/publications.ts'
import { findRoutine } from '../../sql/ddl/routine-names.ts'
import { searchConfigNamed } from '../../sql/ddl/search-configs.ts'
import { userTypeNamed } from '../../sql/ddl/type-names.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ObjectName } from '../../sql/parser/name-syntax.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import { supportedGrants } from '../../sql/privileges/grant-lists.ts'
import { PREDEFINED_ROLES } from '../../sql/privileges/role-names.ts'
import { OWNERSHIP, RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import { accessWithOwner, DATABASE_OWNER_ROLE, maskOf } from '../../sql/privileges/securable.ts'
import { type Grant, PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { authorsIn } from '../../sql/schema/access-changes.ts'
import { definedCollation } from '../../sql/schema/collations.ts'
import { type Definitions, isOwned, isTable, type NamespaceDefinition } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOf, databaseOid } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { policiesOf, withoutPolicyRoles } from '../../sql/schema/policies.ts'
import { publicationsOf } from '../../sql/schema/publications.ts'
import { lookUpIndex, lookUpPrimaryKey, lookUpRelation, schemasOf } from '../../sql/schema/resolver.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import type { DeniedRole } from '../privileges/denials.ts'
import { authorizeChangeByGrants } from '../privileges/granted-changes.ts'
import { allows, isAdministrator, isService } from '../privileges/holders.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { replaced } from '../schema/change-schema.ts'
import { contentsOf, removal } from '../schema/namespaces.ts'
import { AccessChange, type OwnedObject } from './access-change.ts'
import { ownedDatabase } from './grants.ts'
import { checkConnected, checkMember, denialOn, ownRole, privilegesOn } from './own-privileges.ts'
import { type FoundRole, findOwner, findRoles, liveDefaults, RESERVED_ROLES } from './role-lookup.ts'

const CREATE = maskOf('create')
const ROOT_ROLE: FoundRole = { name: 'root', oid: ROOT_AUTHOR, accountRole: 'system' }
/** These hold SQL values and expressions. */
const WITHOUT_AUTHORS: ReadonlySet<string> = new Set(['expression', 'values', 'initial'])

/**
 * F26: a definition in which `to` has written what `from` had. It is `part` itself if there was nothing. What a domain
 * has lent to a table changes only with `includesLent`.
 */
function withAuthor<Part>(part: Part, from: number, to: number, includesLent = false): Part {
  if (Array.isArray(part)) {
    const items = part.map((item) => withAuthor(item, from, to, includesLent))
    return items.every((item, at) => item === part[at]) ? part : (items as Part)
  }
  if (typeof part !== 'object' || part?.constructor !== Object) return part
  if ('copyOf' in part && !includesLent) return part
  const changed = Object.entries(part).flatMap(([field, value]) => {
    if (field === 'author') return value === from ? [[field, to]] : []
    if (WITHOUT_AUTHORS.has(field) || (field === 'type' && !includesLent)) return []
    const after = withAuthor(value, from, to, includesLent)
    return Object.is(after, value) ? [] : [[field, after]]
  })
  return changed.length === 0 ? part : { ...part, ...Object.fromEntries(changed) }
}

function transfer(definitions: Definitions, change: AccessChange, target: OwnedObject, to: number): void {
  const securable = change.securable(target)
  if (securable.owner === to) return
  const access = accessWithOwner(securable, to)
  if (typeof target === 'string' || !('kind' in target)) return change.set(target, access)
  const after = withAuthor(change.current(target), securable.owner, to)
  change.put(after)
  if (after.kind === 'routine') checkNotOfExtension(definitions, after)
  if (after.kind !== 'routine') change.set(target, access)
  else if (access.grants !== undefined) change.set(target, { grants: access.grants })
  if (!isTable(target)) return
  for (const sequence of definitions.membersOf(target.namespace))
    if (sequence.kind === 'sequence' && sequence.owner?.oid === target.oid)
      transfer(definitions, change, sequence, to)
}

/** Null for an index, which belongs to its table, and for a missing object under IF EXISTS. Throws SqlFailure. */
function ownedObject(call: StatementCall, target: ObjectName, ifExists: boolean): OwnedObject | null {
  if (target.kind === 'routine') return findRoutine(call, target)
  if (target.kind === 'search config') return searchConfigNamed(call, target.name)
  if (target.kind === 'collation') return definedCollation(call, target.name)
  if (target.kind === 'publication') return publicationNamed(call, target.name)
  if (!('namespace' in target.name))
    return target.kind === 'schema' ? schemaNamed(call, target.name) : ownedDatabase(call, target.name)
  const { kind, name } = target
  if (kind === 'type' || kind === 'domain') return userTypeNamed(call, name)
  const isIndex = (lookUpIndex(call, name) ?? lookUpPrimaryKey(call, name)) !== null
  return lookUpRelation(call, name) === null && (ifExists || isIndex) ? null : findRelation(call, name)
}

/** As in PostgreSQL, only an administrator can give a role what it could not have created. Throws SqlFailure. */
function checkNewOwner(call: StatementCall, own: DeniedRole, target: OwnedObject, to: FoundRole): void {
  const { definitions } = call
  checkMember(own, to)
  if (typeof target === 'string') {
    if (own.privileges.definition?.createsDatabases !== true)
      throw new SqlFailure('CREATEDB_ONLY', [own.name])
    return
  }
  const [role, container] =
    'kind' in target
      ? [
          { name: to.name, privileges: RolePrivileges.of(definitions, to.oid) },
          definitions.namespace(target.namespace, 'postgres') ?? databaseOf(target.namespace),
        ]
      : [own, databaseOf(target.name)]
  if ((privilegesOn(role.privileges, container) & CREATE) === 0) throw denialOn(role, container, CREATE)
  const isPublication = 'kind' in target && target.kind === 'publication'
  if (isPublication && (target.isAllTables || listedSchemas(definitions, target).length > 0))
    throw new SqlFailure('PUBLICATION_OWNER', [target.name])
}

/** The OID under which `role` owns `target`; null if it cannot. What an account role allows belongs to no account. */
function ownerOid({ oid, accountRole }: FoundRole, target: OwnedObject): number | null {
  const kind = typeof target === 'string' ? 'database' : 'kind' in target ? target.kind : 'schema'
  if (
    kind === 'system' ||
    kind === 'user' ||
    kind === 'stream' ||
    oid === PUBLIC_ROLE ||
    PREDEFINED_ROLES.includes(oid)
  )
    return null
  if (oid === DATABASE_OWNER_ROLE) return kind === 'schema' ? oid : null
  if (oid === SERVICE_AUTHOR) return kind === 'routine' ? oid : null
  return isAdministrator(accountRole)
    ? ROOT_AUTHOR
    : kind === 'routine' && isService(accountRole)
      ? SERVICE_AUTHOR
      : oid
}

/**
 * The change that gives `target` to a role. A text says why the owner stays, which it does only if the role has at
 * least the privileges of the account, so that no view or function gains any. Throws SqlFailure.
 */
export function* ownerChange(
  call: StatementCall,
  target: OwnedObject,
  to: RoleName,
): Pauses<AccessChange | string> {
  const { actor, definitions } = call
  const isOwner = allows(actor, isAdministrator, (held) => (privilegesOn(held, target) & OWNERSHIP) !== 0)
  if (!isOwner && !isService(actor.role)) throw denialOn(ownRole(call) as DeniedRole, target)
  const found = yield* findOwner(call, to)
  if (found === null && !isAdministrator(actor.role)) return `role "${to.text}" does not exist`
  const role = found ?? ROOT_ROLE
  const bypassesGrants = isService(role.accountRole) || [ROOT_AUTHOR, SERVICE_AUTHOR].includes(role.oid)
  if (!isOwner) {
    if (bypassesGrants) return 'only an administrator or the owner can change it'
    throw new SqlFailure('ADMIN_ONLY', [`giving this object to the role "${role.name}"`], to.at)
  }
  const own = ownRole(call)
  const change = new AccessChange(call)
  const member = typeof target !== 'string' && 'kind' in target ? target : null
  const owner = ownerOid(role, target)
  if (own !== null && role.oid !== change.securable(target).owner) checkNewOwner(call, own, target, role)
  // F26: a dump names kvorum_service as the owner of a view that a service has written.
  if (member?.kind === 'view' && role.oid === SERVICE_AUTHOR) {
    if (member.author !== undefined) change.put({ ...member, author: SERVICE_AUTHOR })
  } else if (owner === null || (own !== null && owner !== role.oid)) {
    if (bypassesGrants) return `role "${role.name}" cannot own this object`
    throw notSupported(`giving this object to the role "${role.name}"`, '', to.at)
  } else if (member?.kind === 'sequence' && member.owner !== undefined) {
    if (change.securable(member).owner !== owner)
      throw notSupported("another owner for a column's sequence", 'change the owner of its table', to.at)
  } else transfer(definitions, change, target, owner)
  return change
}

export const changeOwner: RunnerOf<'owner'> = function* (call, { target: name, ifExists, to }) {
  if (!isService(call.actor.role) && name.kind !== 'database') checkConnected(call)
  const target = ownedObject(call, name, ifExists)
  if (target === null) return message('OWNER TO has no effect')
  const change = yield* ownerChange(call, target, to)
  if (typeof change !== 'string') return yield* change.propose(message('Owner changed'))
  const text = `the owner is unchanged: ${change}`
  return message(text, warning('01000', text))
}

/** The objects of the session's database that have an owner, and all databases. */
function allObjects(call: StatementCall): readonly OwnedObject[] {
  const { definitions } = call
  const databases = definitions.objects.flatMap(({ kind, name }) => (kind === 'database' ? name : []))
  const members = schemasOf(call).flatMap((schema) => [schema, ...contentsOf(definitions, schema)])
  const hasOwner = (object: (typeof members)[number]): boolean =>
    !('kind' in object) ||
    (object.kind !== 'topic' && object.kind !== 'extension' && !(isTable(object) && isOwned(object)))
  return [
    DEFAULT_DATABASE,
    ...databases,
    ...members.filter(hasOwner),
    ...publicationsOf(definitions, call.environment.database),
  ]
}

interface OldOwners {
  readonly oids: ReadonlySet<number>
  /** The role `to`, if the statement has one. */
  readonly heir: FoundRole | undefined
  readonly own: DeniedRole | null
}

function* findOldOwners(call: StatementCall, names: readonly RoleName[], to?: RoleName): Pauses<OldOwners> {
  const own = ownRole(call)
  const database = canonicalDatabase(call.environment.database)
  const roles = yield* findRoles(call, to ? [...names, to] : names)
  const old = names.map((name) => roles.get(name))
  const heir = to && roles.get(to)
  for (const { name, oid } of heir ? [...old, heir] : old)
    if (own !== null && !own.privileges.hasPrivilegesOf(oid, database))
      throw new SqlFailure('MEMBER_ONLY', [name, own.name])
  const builtIn = old.find(({ name, oid }) => RESERVED_ROLES.get(name) === oid)
  if (builtIn !== undefined)
    throw new SqlFailure('OBJECT_REQUIRED', [`the objects of role ${builtIn.name}`, 'the database system'])
  return { oids: new Set(old.map(({ oid }) => oid)), heir, own }
}

export const reassignOwned: RunnerOf<'reassign owned'> = function* (call, { roles, to }) {
  const { oids, heir, own } = yield* findOldOwners(call, roles, to)
  const change = new AccessChange(call)
  for (const object of allObjects(call)) {
    const isOwner = oids.has(change.securable(object).owner)
    const member = typeof object !== 'string' && 'kind' in object ? object : null
    // A role can have written triggers, views and expressions for the objects of others.
    const authors = member === null ? [] : authorsIn(member).filter((author) => oids.has(author))
    if (heir === undefined || (!isOwner && authors.length === 0)) continue
    const owner = ownerOid(heir, object)
    if (owner === null || (own !== null && owner !== heir.oid))
      throw new SqlFailure('INVALID_GRANT', [`role "${heir.name}" cannot own these objects`], to.at)
    if (isOwner) transfer(call.definitions, change, object, owner)
    if (member !== null)
      for (const author of authors) change.put(withAuthor(change.current(member), author, owner, true))
  }
  return yield* change.propose(message('REASSIGN OWNED'))
}

export const dropOwned: RunnerOf<'drop owned'> = function* (call, { roles, isCascade, at }) {
  const { oids, own } = yield* findOldOwners(call, roles)
  const { definitions, environment, actor } = call
  const change = new AccessChange(call)
  const all = allObjects(call)
  const owned = all
    .filter((object) => typeof object !== 'string')
    .filter((object) => oids.has(change.securable(object).owner))
  const schemas = owned.filter((object) => !('kind' in object)) as NamespaceDefinition[]
  const members = new Set(owned.filter((object) => 'kind' in object))
  for (const schema of schemas) {
    const others = contentsOf(definitions, schema).filter((member) => !members.has(member))
    if (others.length > 0 && !isCascade)
      throw new SqlFailure('HAS_DEPENDENTS', [
        `schema ${schema.name}`,
        `${others[0]?.name} belongs to another role`,
      ])
    for (const member of others) members.add(member)
  }
  const tables = [...members].filter(isTable).map((table) => replaced(table, null))
  const objects = [...members].flatMap((member) => (isTable(member) ? [] : { oid: member.oid, after: null }))
  const dropped = {
    namespaces: schemas.map(removal),
    ...withDependents(definitions, { tables, objects }, isCascade),
  }
  if (own !== null) authorizeChangeByGrants(actor, dropped, definitions, 0, at)
  // CASCADE changes some tables that remain, and those lose their grants too.
  for (const { after } of dropped.tables) if (after !== null) change.put(after)
  for (const object of all) {
    const { owner, grants, columns } = change.securable(object)
    // As with REVOKE, a role that is no administrator changes only the grants of its own objects.
    if (oids.has(owner) || (own !== null && (privilegesOn(own.privileges, object) & OWNERSHIP) === 0))
      continue
    const table = typeof object !== 'string' && 'rowSecurity' in object ? object : null
    if (table !== null && policiesOf(table).some((policy) => policy.roles.some((oid) => oids.has(oid))))
      change.put(withoutPolicyRoles(change.current(table), oids))
    const isKept = ({ grantee }: Grant): boolean => !oids.has(grantee)
    const kept = grants.every(isKept) ? grants : supportedGrants(grants.filter(isKept), owner)
    if (kept !== grants) change.set(object, { grants: kept })
    change.setColumns(
      object,
      new Map(columns.map((one) => [one.column, supportedGrants(one.grants.filter(isKept), owner, kept)])),
    )
  }
  const database = databaseOid(definitions, environment.database)
  for (const role of definitions.objects) {
    if (role.kind !== 'role' || (own !== null && !own.privileges.isMemberOf(role.oid))) continue
    const isAffected = ({ grantee }: { readonly grantee: number }): boolean => oids.has(grantee)
    if (
      !role.defaults.some(
        (one) => one.database === database && (oids.has(role.oid) || one.grants.some(isAffected)),
      )
    )
      continue
    const defaults = liveDefaults(definitions, role).flatMap((one) => {
      if (one.database !== database) return one
      const grants = one.grants.filter((grant) => !isAffected(grant))
      return oids.has(role.oid) || (grants.length === 0 && one.namespace !== 0) ? [] : { ...one, grants }
    })
    change.put({ ...role, defaults })
  }
  const revoked = dropped.tables.map((one) => ({ ...one, after: one.after && change.current(one.after) }))
  return yield* change.propose(message('DROP OWNED'), { ...dropped, tables: revoked })
}

/**
 * Privilege inquiry: has_table_privilege() and its kin. They count the account role of the current role, and for an
 * administrator's query that of any account. Others may not read accounts, and learn only of ownership and grants.
 */

import type { Actor } from '../../api/actor.ts'
import { isAtLeast, type SqlRole } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CatalogLookup, PrivilegeKind, PrivilegeQuestion } from '../../sql/expression/catalog-lookup.ts'
import { alwaysQuoted } from '../../sql/functions/quotes.ts'
import { ofRelation } from '../../sql/names/qualifiers.ts'
import type { RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import {
  maskOf,
  type Securable,
  securableColumn,
  securableDatabase,
  securableOf,
  securableSchema,
} from '../../sql/privileges/securable.ts'
import { type Privilege, PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { isOwned, isTable } from '../../sql/schema/definition.ts'
import { canonicalDatabase, hasDatabase } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import { TEMPLATE_DATABASE_OID } from '../../sql/schema/oids.ts'
import { typeOwnerOf } from '../../sql/schema/user-types.ts'
import { usesGrantsIn } from '../authorization.ts'
import { allows, asAuthor, isAdministrator, withGrants } from '../privileges/holders.ts'
import type { AccountDirectory } from './account-directory.ts'
import { CatalogObjects, columnsOf, databasesOf, SYSTEM_SCHEMAS } from './objects.ts'
import { administers, type RoleDirectory } from './role-directory.ts'

/** The lowest account role that has each privilege on an object that it can see. */
type LowestRoles = Readonly<Record<string, SqlRole>>

const OF_COLUMN: LowestRoles = { SELECT: 'user', INSERT: 'service', UPDATE: 'service', REFERENCES: 'service' }
const LOWEST_ROLES: Readonly<Record<PrivilegeKind, LowestRoles>> = {
  table: { ...OF_COLUMN, DELETE: 'service', TRUNCATE: 'dba', TRIGGER: 'dba' },
  any_column: OF_COLUMN,
  column: OF_COLUMN,
  sequence: { USAGE: 'service', SELECT: 'service', UPDATE: 'service' },
  schema: { USAGE: 'user', CREATE: 'service' },
  database: { CONNECT: 'user', CREATE: 'dba', TEMPORARY: 'service', TEMP: 'service' },
  function: { EXECUTE: 'user' },
  type: { USAGE: 'user' },
  role: { MEMBER: 'dba', USAGE: 'dba' },
}
/** In USER and STREAM tables, every account has these for its own rows. */
const ON_OWN_ROWS = ['INSERT', 'UPDATE', 'DELETE']

interface AskedPrivilege {
  readonly name: string
  readonly hasOption: boolean
}

interface AskedObject {
  /** Null for a built-in object, which every role may use. */
  readonly securable: Securable | null
  readonly isVisibleIn: (objects: CatalogObjects) => boolean
  readonly hasOwnRows?: boolean
}

export class PrivilegeInquiry {
  readonly #objects: CatalogObjects
  readonly #roles: RoleDirectory
  /** F27: a role is told which objects exist in its database, so there the answer is false instead of an error. */
  readonly #known: CatalogObjects
  readonly #lookup: CatalogLookup

  constructor(
    objects: CatalogObjects,
    roles: RoleDirectory,
    lookupOf: (objects: CatalogObjects) => CatalogLookup,
  ) {
    const { actor, environment } = objects.reader
    this.#objects = objects
    this.#roles = roles
    this.#known = usesGrantsIn(actor, environment) ? this.#seenBy('dba') : objects
    this.#lookup = lookupOf(this.#known)
  }

  answer(question: PrivilegeQuestion, accounts?: AccountDirectory): boolean | null {
    const { kind, user, object } = question
    const { actor, definitions } = this.#objects.reader
    const account = user === null || !isAdministrator(actor.role) ? undefined : accounts?.find(user)
    const oid =
      user === null
        ? this.#roles.current
        : user === 'public' && kind !== 'role'
          ? PUBLIC_ROLE
          : (account?.oid ?? this.#role(user))
    const isCurrent = oid === this.#roles.current
    const asked = isCurrent
      ? actor
      : account
        ? withGrants(account, definitions)
        : asAuthor(oid, actor, definitions, false)
    const isHidden = !isCurrent && !account && oid !== PUBLIC_ROLE && !this.#roles.maySee(oid)
    if (kind === 'role') {
      const role = this.#role(object)
      const answers = askedPrivileges(question).map((one) => this.#hasRole(asked, oid, role, one))
      return isHidden ? null : answers.includes(true)
    }
    const found = this.#find(question)
    const privileges = askedPrivileges(question)
    if (found === null || (isHidden && (kind === 'database' || typeof user === 'number'))) return null
    if (!isCurrent && !found.isVisibleIn(this.#objects)) return null
    return privileges.some((one) =>
      allows(
        asked,
        (role) => this.#roleHas(role, kind, found, one),
        (held) => found.securable !== null && isGranted(held, found.securable, one),
      ),
    )
  }

  #seenBy(role: SqlRole): CatalogObjects {
    const { reader, meter } = this.#objects
    const { user, owner, revision } = reader.actor
    return new CatalogObjects({ ...reader, actor: { user, owner, revision, role } }, meter)
  }

  #role(given: string | number): number {
    return typeof given === 'number' ? given : this.#lookup.oidNamed('regrole', alwaysQuoted(given))
  }

  #hasRole(asked: Actor, member: number, role: number, { name, hasOption }: AskedPrivilege): boolean {
    if (member === role && !hasOption) return true
    const database = canonicalDatabase(this.#objects.reader.environment.database)
    return allows(asked, isAdministrator, (held) => {
      if (hasOption) return administers(held, role)
      if (role === PUBLIC_ROLE || role === ROOT_AUTHOR) return false
      return held.hasPrivilegesOf(role, database) || (name === 'MEMBER' && held.isMemberOf(role))
    })
  }

  #roleHas(
    role: SqlRole,
    kind: PrivilegeKind,
    found: AskedObject,
    { name, hasOption }: AskedPrivilege,
  ): boolean {
    if (hasOption) return isAdministrator(role)
    const lowest =
      found.hasOwnRows && ON_OWN_ROWS.includes(name) ? 'user' : (LOWEST_ROLES[kind][name] ?? 'dba')
    if (found.securable === null && lowest === 'user') return true
    return isAtLeast(role, lowest) && found.isVisibleIn(this.#seenBy(role))
  }

  /** As in PostgreSQL, an unknown name is an error, and an unknown number gives null. */
  #find({ kind, object, column }: PrivilegeQuestion): AskedObject | null {
    const [known, lookup] = [this.#known, this.#lookup]
    const { definitions } = known.reader
    if (kind === 'database') {
      const all = [...databasesOf(known.reader), { oid: TEMPLATE_DATABASE_OID, name: 'template1' }]
      const name = typeof object === 'string' ? object : all.find(({ oid }) => oid === object)?.name
      if (name === undefined) return null
      if (!hasDatabase(definitions, name)) throw new SqlFailure('UNKNOWN_DATABASE', [name])
      return { securable: securableDatabase(definitions, canonicalDatabase(name)), isVisibleIn: () => true }
    }
    const variant = VARIANTS[kind] ?? 'regclass'
    const oid =
      typeof object === 'number'
        ? object
        : lookup.oidNamed(variant, kind === 'schema' ? alwaysQuoted(object) : object)
    if (lookup.nameOf(variant, oid) === null) return null
    if (kind === 'schema') {
      const namespace = definitions.namespaces.find((each) => each.oid === oid)
      if (namespace === undefined || SYSTEM_SCHEMAS.includes(namespace.name)) return BUILT_IN
      const isVisibleIn = (objects: CatalogObjects): boolean =>
        [...objects.namespaces()].includes(namespace.name)
      return { securable: securableSchema(namespace), isVisibleIn }
    }
    if (kind === 'function') {
      const routine = known.routine(oid)
      if (routine === null) return BUILT_IN
      return { securable: securableOf(routine), isVisibleIn: (objects) => objects.routine(oid) !== null }
    }
    const relation = known.relation(oid)
    const member = kind === 'type' ? typeOwnerOf(definitions, oid) : relation?.member
    if (member == null) return BUILT_IN
    const isVisibleIn = (objects: CatalogObjects): boolean => objects.maySee(member)
    // The error would reveal the columns of a hidden table.
    const checksColumn = kind === 'column' && relation !== undefined && isVisibleIn(this.#objects)
    const named = relation && columnsOf(relation).find(({ id, name }) => id === column || name === column)
    if (checksColumn && named === undefined) {
      if (typeof column === 'number') return null
      throw new SqlFailure('UNKNOWN_COLUMN', [column, '', ofRelation(relation)])
    }
    if (member.kind === 'system') return BUILT_IN
    const whole = securableOf(member)
    const ofColumn = kind === 'column' || kind === 'any_column'
    const securable = ofColumn
      ? securableColumn(whole, kind === 'column' ? (named?.id ?? 0) : undefined)
      : whole
    // A row type has no grants of its own.
    if (kind === 'type' && securable.kind !== 'type') return isVisibleIn(this.#objects) ? BUILT_IN : null
    return { securable, isVisibleIn, hasOwnRows: isTable(member) && isOwned(member) }
  }
}

const BUILT_IN: AskedObject = { securable: null, isVisibleIn: () => true }
const VARIANTS: Readonly<Partial<Record<PrivilegeKind, 'regnamespace' | 'regprocedure' | 'regtype'>>> = {
  schema: 'regnamespace',
  function: 'regprocedure',
  type: 'regtype',
}

function askedPrivileges({ kind, privileges }: PrivilegeQuestion): AskedPrivilege[] {
  return privileges.split(',').flatMap((written) => {
    const text = written.trim().toUpperCase()
    const name = text.replace(kind === 'role' ? / WITH (GRANT|ADMIN) OPTION$/ : / WITH GRANT OPTION$/, '')
    // PostgreSQL 15 still accepts this former privilege, which nobody has.
    if (kind === 'table' && name === 'RULE') return []
    if (!Object.hasOwn(LOWEST_ROLES[kind], name))
      throw new SqlFailure('INVALID_ARGUMENT', [`unrecognized privilege type: "${written.trim()}"`])
    return { name, hasOption: name !== text }
  })
}

/** As in PostgreSQL, it does not matter whether the role may use the object's schema and database. */
function isGranted(held: RolePrivileges, target: Securable, { name, hasOption }: AskedPrivilege): boolean {
  const { owner, grants, database } = target
  const mask = maskOf(name === 'TEMP' ? 'temporary' : (name.toLowerCase() as Privilege))
  if (name === 'CONNECT' && !hasOption) return held.mayConnect(database)
  if (!hasOption) return (held.directlyOn(target) & mask) !== 0
  return (
    held.hasPrivilegesOf(owner, database) ||
    grants.some(({ grantee, options }) => (options & mask) !== 0 && held.hasPrivilegesOf(grantee, database))
  )
}

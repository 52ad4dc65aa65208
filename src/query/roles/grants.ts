/** GRANT and REVOKE on objects, and ALTER DEFAULT PRIVILEGES (F24). */

import { findRelation } from '../../sql/binder/find-table.ts'
import { sourceColumns } from '../../sql/binder/view-inputs.ts'
import { databaseNamed, schemaNamed } from '../../sql/ddl/comments.ts'
import { findRoutine, routineWord } from '../../sql/ddl/routine-names.ts'
import { userTypeNamed } from '../../sql/ddl/type-names.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { matchName } from '../../sql/names/name-match.ts'
import { ofRelation } from '../../sql/names/qualifiers.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { GrantAction, GrantTarget } from '../../sql/parser/role-syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import {
  changedGrants,
  checkGrantCount,
  type GrantChange,
  isSameGrants,
  namedPrivileges,
} from '../../sql/privileges/grant-lists.ts'
import { OWNERSHIP, type RolePrivileges, roleByOid } from '../../sql/privileges/role-privileges.ts'
import {
  ALL_OF_COLUMN,
  initialDefaults,
  maskOf,
  type Securable,
  securableColumn,
} from '../../sql/privileges/securable.ts'
import { PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { isOwned, isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOid } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, type SourceColumn, type ViewDefinition } from '../../sql/schema/objects.ts'
import { routinesIn } from '../../sql/schema/routines.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { isService } from '../privileges/holders.ts'
import { roleMayRead } from '../privileges/object-access.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { AccessChange, type OwnedObject } from './access-change.ts'
import { checkConnected, checkMember, denialOn, ownRole, privilegesOn } from './own-privileges.ts'
import { type FoundRole, findRoles, liveDefaults, newRole } from './role-lookup.ts'

export const grantOrRevoke: RunnerOf<'grant' | 'revoke'> = function* (call, { kind, action, target }) {
  if (target.kind !== 'database') checkConnected(call)
  const objects = [...new Set(objectsOf(call, target))]
  const own = ownRole(call)
  // As in PostgreSQL, privileges on columns count only for a statement that names columns.
  const counted = action.onColumns.length > 0 ? ~0 : OWNERSHIP | (OWNERSHIP - 1)
  const unreachable = own && objects.find((object) => (privilegesOn(own.privileges, object) & counted) === 0)
  if (own && unreachable) throw denialOn(own, unreachable)
  const roles = yield* findRoles(call, action.grantees)
  const found = action.grantees.map((name) => roles.get(name, true))
  const grantees = found.map(({ oid }) => oid)
  const change = new AccessChange(call)
  let notice = maintainWarning(action)
  /** Who grants what on `target`. The statement warns if that is less than it names. */
  const changeOf = (target: Securable, wanted: number, isAll: boolean, name: string): GrantChange => {
    const [grantor, privileges] = grantorOf(own?.privileges, target, wanted)
    if (privileges !== wanted && (privileges === 0 || !isAll)) {
      const outcome = action.isRevoke ? 'could be revoked' : 'were granted'
      const amount = privileges === 0 ? 'no' : 'not all'
      notice ??= warning(action.isRevoke ? '01006' : '01007', `${amount} privileges ${outcome} for ${name}`)
    }
    return { ...action, grantees, grantor, privileges }
  }
  for (const object of objects) {
    const securable = change.securable(object)
    const { owner } = securable
    const name = `"${typeof object === 'string' ? object : object.name}"`
    const whole = changeOf(
      securable,
      namedPrivileges(action, securable.kind),
      action.privileges === null,
      name,
    )
    const keeper = action.isRevoke ? found.find((role) => keepsAccess(call, role, object)) : undefined
    if (keeper !== undefined)
      notice ??= warning('01000', `the account role of ${keeper.name} still gives access to ${name}`)
    const grants = changedGrants(securable.grants, owner, whole)
    if (securable.isDefault ? whole.privileges !== 0 : !isSameGrants(grants, securable.grants))
      change.set(object, { grants })

    // As in PostgreSQL, what is revoked on a relation is also revoked on each of its columns.
    const columns = new Map(
      securable.columns.map((one) => [
        one.column,
        action.isRevoke ? changedGrants(one.grants, owner, whole, grants) : one.grants,
      ]),
    )
    let count = securable.columns.reduce((sum, one) => sum + one.grants.length, 0)
    for (const [column, wanted] of namedColumns(call, action, object)) {
      const label = `column "${column.name}" of relation ${name}`
      const part = changeOf(securableColumn(securable, column.id), wanted, wanted === ALL_OF_COLUMN, label)
      const old = columns.get(column.id) ?? []
      const changed = changedGrants(old, owner, part, grants)
      count += changed.length - old.length
      checkGrantCount(count)
      columns.set(column.id, changed)
    }
    change.setColumns(object, columns)
  }
  return yield* change.propose(message(kind.toUpperCase(), notice))
}

/** The masks of the privileges that the statement names for each column. Throws SqlFailure. */
function namedColumns(
  { environment }: StatementCall,
  { onColumns }: GrantAction,
  object: OwnedObject,
): ReadonlyMap<SourceColumn, number> {
  const masks = new Map<SourceColumn, number>()
  if (onColumns.length === 0) return masks
  if (!isTableOrView(object))
    throw new SqlFailure('INVALID_GRANT', ['column privileges are only valid for relations'])
  const all = sourceColumns(object)
  for (const { privilege, columns } of onColumns)
    for (const { text, at } of columns) {
      const column = matchName(all, text, environment.dialect)
      if (column === null) throw new SqlFailure('UNKNOWN_COLUMN', [text, '', ofRelation(object)], at)
      masks.set(column, (masks.get(column) ?? 0) | (privilege === null ? ALL_OF_COLUMN : maskOf(privilege)))
    }
  return masks
}

function isTableOrView(object: OwnedObject): object is TableDefinition | ViewDefinition {
  return typeof object !== 'string' && 'kind' in object && (isTable(object) || object.kind === 'view')
}

function maintainWarning({ hasMaintain, isRevoke }: GrantAction): ErrorReport | undefined {
  if (!hasMaintain || isRevoke) return undefined
  return warning('01007', 'MAINTAIN was not granted, because only owners and administrators maintain tables')
}

/** As in PostgreSQL: the owner, or else the one role that can pass on most of `wanted`. Also returns what it can. */
function grantorOf(
  own: RolePrivileges | undefined,
  securable: Securable,
  wanted: number,
): readonly [grantor: number, privileges: number] {
  const { owner, grants, database } = securable
  if (own === undefined || (own.directlyOn(securable) & OWNERSHIP) !== 0) return [owner, wanted]
  const options = new Map([[own.oid, 0]])
  for (const { grantee, options: held } of grants)
    if (own.hasPrivilegesOf(grantee, database))
      options.set(grantee, (options.get(grantee) ?? 0) | (held & wanted))
  const count = (mask: number): number => mask.toString(2).replaceAll('0', '').length
  return [...options].reduce((best, other) => (count(other[1]) > count(best[1]) ? other : best))
}

function keepsAccess(
  { definitions }: StatementCall,
  { oid, accountRole }: FoundRole,
  object: OwnedObject,
): boolean {
  if (!isTableOrView(object)) return isService(accountRole)
  return oid === PUBLIC_ROLE
    ? isTable(object) && roleMayRead('user', definitions, object)
    : roleMayRead(accountRole, definitions, object)
}

/** The canonical name. Throws SqlFailure. */
export function ownedDatabase(call: StatementCall, name: Name): string {
  const database = canonicalDatabase(name.text)
  if (databaseNamed(call, name) !== null || database === DEFAULT_DATABASE) return database
  throw new SqlFailure('BUILT_IN_TEMPLATE', [], name.at)
}

function objectsOf(call: StatementCall, target: GrantTarget): readonly OwnedObject[] {
  const { definitions } = call
  switch (target.kind) {
    case 'database':
      return target.names.map((name) => ownedDatabase(call, name))
    case 'schema':
      return target.names.map((name) => schemaNamed(call, name))
    case 'type':
      return target.names.map((name) => userTypeNamed(call, name))
    case 'routine':
      return target.names.map((name) => {
        if (name.name.namespace !== 'pg_temp') return findRoutine(call, name)
        throw notSupported('a privilege on a temporary function', '', name.name.at)
      })
    case 'all':
      return [...new Set(target.names.map((name) => schemaNamed(call, name)))].flatMap(
        ({ name }): readonly OwnedObject[] => {
          const { of } = target
          if (of !== 'table' && of !== 'sequence')
            return routinesIn(definitions, name).filter(
              (routine) => of === 'routine' || of === routineWord(routine),
            )
          return definitions
            .membersOf(name)
            .filter(({ kind }) => (of === 'table' ? kind === 'shared' || kind === 'view' : kind === of))
        },
      )
    default:
      return target.names.map((name) => {
        const found = findRelation(call, name)
        if (target.kind === 'sequence' && found.kind !== 'sequence')
          throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a sequence', ''], name.at)
        if (found.kind !== 'system' && !(isTable(found) && isOwned(found))) return found
        const what = `a privilege on the ${found.kind.toUpperCase()} table ${found.name}`
        throw notSupported(what, 'only the account role decides who may use it', name.at)
      })
  }
}

export const alterDefaultPrivileges: RunnerOf<'default privileges'> = function* (call, statement) {
  const { definitions, environment } = call
  const { of: kind, action, at } = statement
  if (kind === 'schema' && statement.schemas.length > 0)
    throw new SqlFailure(
      'INVALID_GRANT',
      ['cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS'],
      at,
    )
  const database = databaseOid(definitions, environment.database)
  const namespaces =
    statement.schemas.length === 0
      ? [0]
      : new Set(statement.schemas.map((name) => schemaNamed(call, name).oid ?? 0))
  const privileges = namedPrivileges(action, kind)
  const own = ownRole(call)
  const names = statement.roles.length > 0 ? statement.roles : [{ text: '', keyword: 'current', at } as const]
  const roles = yield* findRoles(call, [...names, ...action.grantees])
  const grantees = action.grantees.map((name) => roles.get(name, true).oid)
  const change = new AccessChange(call)
  for (const creator of names.map((name) => roles.get(name))) {
    const { oid, name } = creator
    checkMember(own, creator)
    const known = roleByOid(definitions, oid) ?? (oid === ROOT_AUTHOR ? newRole(oid, name, null) : null)
    if (known === null) throw new SqlFailure('RESERVED_ROLE', [name], at)
    let defaults = liveDefaults(definitions, change.current(known))
    for (const namespace of namespaces) {
      const old = defaults.find(
        (one) => one.database === database && one.namespace === namespace && one.kind === kind,
      )
      const builtIn = initialDefaults(kind, oid, namespace !== 0)
      const grants = changedGrants(old?.grants ?? builtIn, oid, {
        ...action,
        grantees,
        grantor: oid,
        privileges,
      })
      const others = defaults.filter((one) => one !== old)
      defaults = isSameGrants(grants, builtIn) ? others : [...others, { database, namespace, kind, grants }]
    }
    change.put({ ...known, defaults })
  }
  return yield* change.propose(message('ALTER DEFAULT PRIVILEGES', maintainWarning(action)))
}

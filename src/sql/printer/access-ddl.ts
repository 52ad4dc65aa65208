/** DDL generation for roles, owners, grants and default privileges (F24). The statements are in `postgres`. */

import { sourceColumns } from '../binder/view-inputs.ts'
import { quoteIdentifier } from '../functions/postgres/strings.ts'
import { roleName } from '../privileges/role-names.ts'
import {
  grantsOnColumn,
  initialDefaults,
  mergedGrants,
  type Securable,
  securableOf,
} from '../privileges/securable.ts'
import { settingsIn } from '../privileges/stored-settings.ts'
import { type DefaultPrivileges, type Grant, PRIVILEGES, PUBLIC_ROLE } from '../schema/access.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import { databaseOid, schemaName } from '../schema/namespace-names.ts'
import type { RoleDefinition, ViewDefinition } from '../schema/objects.ts'
import { printText } from './expression.ts'
import { settingClause } from './routine-text.ts'

export interface AccessDdl {
  readonly statements: readonly string[]
  /** The OIDs of the roles that they name. */
  readonly roles: readonly number[]
}

export function roleText(definitions: Definitions, oid: number): string {
  return oid === PUBLIC_ROLE ? 'PUBLIC' : quoteIdentifier(roleName(definitions, oid))
}

/** The role cannot log in, because a dump has no passwords. An account of that name takes its place. */
export function roleStatements(definition: RoleDefinition): string[] {
  const { name, inherits, createsDatabases, bypassesRowSecurity, replicates } = definition
  const role = `ROLE ${quoteIdentifier(name)}`
  const options = [
    ...(inherits ? [] : ['NOINHERIT']),
    ...(createsDatabases ? ['CREATEDB'] : []),
    ...(bypassesRowSecurity ? ['BYPASSRLS'] : []),
    ...(replicates ? ['REPLICATION'] : []),
  ]
  return [
    `DO ${printText(`BEGIN CREATE ${role}; EXCEPTION WHEN duplicate_object THEN NULL; END`)}`,
    ...(options.length === 0 ? [] : [`ALTER ${role} ${options.join(' ')}`]),
    ...settingsIn(definition, 0).map((setting) => `ALTER ${role}${settingClause(setting)}`),
  ]
}

/** The settings of a database, and those that roles have in it. */
export function databaseSettingsDdl(definitions: Definitions, name: string): AccessDdl {
  const target = `DATABASE ${quoteIdentifier(name)}`
  const statements = (definitions.database(name)?.settings ?? []).map(
    (one) => `ALTER ${target}${settingClause(one)}`,
  )
  const roles: number[] = []
  for (const role of definitions.objects)
    for (const setting of role.kind === 'role' ? settingsIn(role, databaseOid(definitions, name)) : []) {
      statements.push(`ALTER ROLE ${quoteIdentifier(role.name)} IN ${target}${settingClause(setting)}`)
      roles.push(role.oid)
    }
  return { statements, roles }
}

/**
 * The statements that take an object from the grants `from` to `to`. `others` may have got privileges on it as well.
 * The owner becomes the grantor of all, because only it is sure to reach the object while a restore runs.
 */
function grantChanges(
  definitions: Definitions,
  on: string,
  from: readonly Grant[],
  to: readonly Grant[],
  others: readonly number[] = [],
  column = '',
): string[] {
  const wanted = mergedGrants(to.map((grant) => ({ ...grant, grantor: 0 })))
  const kept = wanted.filter(
    ({ grantee, privileges, options }) =>
      !others.includes(grantee) &&
      from.some((old) => old.grantee === grantee && old.privileges === privileges && options === 0),
  )
  const revoked = [...new Set([...from.map(({ grantee }) => grantee), ...others])]
    .filter((role) => !kept.some(({ grantee }) => grantee === role))
    .map((role) => `REVOKE ALL ON ${on} FROM ${roleText(definitions, role)}`)
  const grant = (mask: number, grantee: number, tail = ''): string[] => {
    const names = PRIVILEGES.filter((_, at) => (mask >> at) & 1).map((name) => name.toUpperCase() + column)
    return mask === 0
      ? []
      : [`GRANT ${names.join(', ')} ON ${on} TO ${roleText(definitions, grantee)}${tail}`]
  }
  const granted = wanted
    .filter((one) => !kept.includes(one))
    .flatMap(({ grantee, privileges, options }) => [
      ...grant(privileges & ~options, grantee),
      ...grant(options, grantee, ' WITH GRANT OPTION'),
    ])
  return [...revoked, ...granted]
}

/**
 * `first` is what the object would have without grants. `target` is its kind and name, as ALTER takes them.
 * `defaultGrantees` are the SQL names of further roles that default privileges give it to.
 */
export function grantsDdl(
  definitions: Definitions,
  target: string,
  { kind, database, owner, grants }: Securable,
  first: Securable,
  defaultGrantees: readonly string[],
): AccessDdl {
  // Default privileges that are in force during a restore must not add to the grants.
  const oid = databaseOid(definitions, database)
  const defaults = administratorDefaults(definitions).filter(
    (one) => one.database === oid && one.kind === kind,
  )
  const others = defaults.flatMap((one) => one.grants.map(({ grantee }) => grantee))
  if (defaults.some(({ namespace }) => namespace === 0)) others.push(PUBLIC_ROLE, owner)
  const on = target.replace(/^VIEW /, 'TABLE ')
  const revoked = defaultGrantees.map((role) => `REVOKE ALL ON ${on} FROM ${role}`)
  // Those defaults can also have taken privileges away, so all are granted again.
  if (revoked.length > 0) others.push(PUBLIC_ROLE, owner)
  return {
    statements: [...new Set([...revoked, ...grantChanges(definitions, on, first.grants, grants, others)])],
    roles: [owner, ...grants.map(({ grantee }) => grantee), ...others],
  }
}

/** These must follow the statements for the whole relation, whose REVOKE also applies to its columns. */
export function columnGrantsDdl(
  definitions: Definitions,
  name: string,
  relation: TableDefinition | ViewDefinition,
): AccessDdl {
  const target = securableOf(relation)
  return {
    statements: sourceColumns(relation).flatMap((column) =>
      grantChanges(
        definitions,
        `TABLE ${name}`,
        [],
        grantsOnColumn(target, column.id),
        [],
        ` (${quoteIdentifier(column.name)})`,
      ),
    ),
    roles: target.columns.flatMap(({ grants }) => grants.map(({ grantee }) => grantee)),
  }
}

/** Root has the default privileges of administrators, and its objects are the ones that a restore creates. */
function administratorDefaults(definitions: Definitions): readonly DefaultPrivileges[] {
  return definitions.role('root')?.defaults ?? []
}

/** Null if its schema was dropped. */
export function defaultPrivilegesDdl(
  definitions: Definitions,
  role: number,
  { namespace, kind, grants }: DefaultPrivileges,
): AccessDdl | null {
  const schema = definitions.namespaces.find(({ oid }) => oid === namespace)
  if (namespace !== 0 && schema === undefined) return null
  const scope =
    schema === undefined ? '' : ` IN SCHEMA ${quoteIdentifier(schemaName(definitions, schema.name))}`
  const first = initialDefaults(kind, role, schema !== undefined)
  const head = `ALTER DEFAULT PRIVILEGES FOR ROLE ${roleText(definitions, role)}${scope}`
  return {
    statements: grantChanges(definitions, `${kind.toUpperCase()}S`, first, grants).map(
      (text) => `${head} ${text}`,
    ),
    roles: [role, ...grants.map(({ grantee }) => grantee)],
  }
}

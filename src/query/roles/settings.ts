/** ALTER ROLE and ALTER DATABASE with SET or RESET (F27). */

import { actorOf } from '../../api/actor.ts'
import type { StatementResult } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { SettingClause } from '../../sql/parser/routine-syntax.ts'
import { OWNERSHIP, roleByOid } from '../../sql/privileges/role-privileges.ts'
import { clusterSettingsOf, liveSettings, settingsIn } from '../../sql/privileges/stored-settings.ts'
import { databaseOid } from '../../sql/schema/namespace-names.ts'
import type { DatabaseDefinition, RoleDefinition, RoutineSetting } from '../../sql/schema/objects.ts'
import { schemaLimit } from '../../sql/schema/schema-change.ts'
import { checkRank } from '../accounts/users.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { routineSettings } from '../routines/routine-ddl.ts'
import { message } from '../runtime/outcome.ts'
import { lengthOfSettings } from '../session/setting-map.ts'
import { LOG_MIN_DURATION } from '../session/setting-table.ts'
import { AccessChange } from './access-change.ts'
import { ownedDatabase } from './grants.ts'
import { denialOn, ownRole } from './own-privileges.ts'
import { findRoles, RESERVED_ROLES, roleText } from './role-lookup.ts'

/** Whether a session may set these depends on its account, or they last for only one transaction. */
const NOT_STORED = new RegExp(`^(?:role|session_authorization|transaction_\\w+|${LOG_MIN_DURATION})$`, 'i')

export const setDefault: RunnerOf<'set default'> = function* (call, { role, database, setting }) {
  const { actor, definitions, options } = call
  if (role === null) {
    if (database === null) return yield* setClusterDefault(call, setting)
    yield* findRoles(call, [])
    return yield* proposeSettings(call, changedDatabase(call, database, setting))
  }
  const name = roleText(call, role)
  const denial = new SqlFailure('ADMIN_ONLY', ['the settings of another role'], role.at)
  if (!isAdministrator(actor.role) && name !== actorOf(options.principal)?.user) throw denial
  if (RESERVED_ROLES.has(name))
    throw notSupported(`a stored setting of the role ${name}`, 'use SET in the session', role.at)
  const roles = yield* findRoles(call, [role])
  const { oid, accountRole } = roles.get(role)
  // F26: the code of another role must not change the settings of the account that runs it.
  if ((ownRole(call)?.privileges.oid ?? oid) !== oid) throw denial
  if (accountRole === 'system') checkRank({ role: accountRole }, actor.role, role.at)
  const old = roleByOid(definitions, oid) as RoleDefinition
  const scope = database === null ? 0 : databaseOid(definitions, ownedDatabase(call, database))
  const own = changedSettings(call, settingsIn(old, scope), setting).map((one) => ({
    ...one,
    database: scope,
  }))
  const others = liveSettings(definitions, old).filter((one) => one.database !== scope)
  return yield* proposeSettings(call, { ...old, settings: [...others, ...own] })
}

function proposeSettings(
  call: StatementCall,
  changed: RoleDefinition | DatabaseDefinition,
): Pauses<StatementResult> {
  const holder = `${changed.kind} '${changed.name}'`
  checkLength(holder, changed.settings ?? [])
  return new AccessChange(call).put(changed).propose(message(`The settings of ${holder} have changed`))
}

function* setClusterDefault(call: StatementCall, setting: SettingClause): Pauses<StatementResult> {
  if (!isAdministrator(call.actor.role)) throw new SqlFailure('ADMIN_ONLY', ['the settings of all roles'])
  yield* findRoles(call, [])
  const settings = changedSettings(call, clusterSettingsOf(call.definitions), setting)
  checkLength('all roles', settings)
  const change = new AccessChange(call)
  change.setClusterSettings(settings)
  return yield* change.propose(message('The settings of all roles have changed'))
}

/** Stored settings must leave room for the client's own, or nobody could connect. */
function checkLength(holder: string, settings: readonly RoutineSetting[]): void {
  if (lengthOfSettings(settings.map((one) => [one.name, one.value])) > limits.sqlStoredSettingsLength)
    throw schemaLimit(`characters in the stored settings of ${holder}`, 'sqlStoredSettingsLength')
}

function changedDatabase(call: StatementCall, written: Name, setting: SettingClause): DatabaseDefinition {
  const name = ownedDatabase(call, written)
  const own = ownRole(call)
  if (own !== null && (own.privileges.onDatabase(name) & OWNERSHIP) === 0) throw denialOn(own, name)
  if (name === DEFAULT_DATABASE)
    throw notSupported(
      'a setting of the default database',
      'use ALTER ROLE … SET, or ALTER ROLE ALL SET',
      written.at,
    )
  const old = call.definitions.database(name) as DatabaseDefinition
  return { ...old, settings: changedSettings(call, old.settings ?? [], setting) }
}

function changedSettings(
  { session }: StatementCall,
  old: readonly RoutineSetting[],
  clause: SettingClause,
): readonly RoutineSetting[] {
  if (clause.values !== null && NOT_STORED.test(clause.name ?? ''))
    throw notSupported(`a stored value of "${clause.name}"`, 'use SET in the session')
  return routineSettings(session, old, [clause])
}

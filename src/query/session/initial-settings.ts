/** Initial settings (F27): the stored values that a connection, a request or a live query starts with. */

import { actorOf } from '../../api/actor.ts'
import type { Principal } from '../../api/execute.ts'
import type { SqlRequest } from '../../api/sql.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { roleByOid } from '../../sql/privileges/role-privileges.ts'
import { clusterSettingsOf, settingsIn } from '../../sql/privileges/stored-settings.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { databaseOid, hasDatabase } from '../../sql/schema/namespace-names.ts'
import { accountRoleOid } from '../privileges/holders.ts'
import { cached } from '../runtime/cached.ts'
import { unlessFailed } from '../runtime/outcome.ts'
import { SessionState } from './session-state.ts'
import { NO_VALUES, type SettingValues, withValue } from './setting-map.ts'
import { SEARCH_PATH } from './withheld-settings.ts'

/** Each entry can hold three times sqlStoredSettingsLength, and there is one for each pair of a role and a database. */
const MAX_CACHED = 256

/** By account role, role and database. Null if the schema has no stored settings at all. */
const valuesIn = cached((definitions: Definitions): Map<string, SettingValues> | null => {
  const hasAny =
    clusterSettingsOf(definitions).length > 0 ||
    definitions.objects.some(
      (one) => (one.kind === 'role' || one.kind === 'database') && one.settings?.length,
    )
  return hasAny ? new Map() : null
})

/** As in PostgreSQL, a stored setting that cannot be applied must not prevent the login that could remove it. */
export function applyStoredSettings(
  session: SessionState,
  definitions: Definitions,
  database: string,
  hasClusterSettings = true,
): void {
  const account = actorOf(session.principal)
  const role = account && roleByOid(definitions, accountRoleOid(account, definitions))
  const settings = [
    ...(hasClusterSettings ? clusterSettingsOf(definitions) : []),
    ...(definitions.database(database)?.settings ?? []),
    ...settingsIn(role, 0),
    ...settingsIn(role, databaseOid(definitions, database)),
  ]
  for (const { name, value } of settings) unlessFailed(() => session.set(name, value, false))
}

/** What a request starts with. Like the options of a connection, its own choices take precedence. */
export function requestSettings(
  definitions: Definitions,
  principal: Principal,
  request: Pick<SqlRequest, 'dialect' | 'database' | 'namespace' | 'ignoredSettings'>,
): SettingValues {
  const known = request.dialect === 'postgres' ? valuesIn(definitions) : null
  const account = known && actorOf(principal)
  const { database = DEFAULT_DATABASE, namespace, ignoredSettings = [] } = request
  if (known === null || account === null || !hasDatabase(definitions, database)) return NO_VALUES
  const hasToken = principal.account?.token !== undefined
  const key = `${account.role} ${hasToken} ${accountRoleOid(account, definitions)} ${database}`
  let values = known.get(key)
  if (values === undefined) {
    const session = new SessionState(principal, { logFromMs: -1 })
    applyStoredSettings(session, definitions, database)
    values = session.version
    if (known.size >= MAX_CACHED) known.clear()
    known.set(key, values)
  }
  for (const name of ignoredSettings) values = withValue(values, name, undefined)
  return inNamespace(values, namespace)
}

/** The namespace of a request replaces a stored search path. */
export function inNamespace(values: SettingValues, namespace: string): SettingValues {
  return namespace === 'default' ? values : withValue(values, SEARCH_PATH, undefined)
}

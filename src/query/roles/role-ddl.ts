/**
 * CREATE, ALTER and DROP ROLE (F24, F27). A role that can log in also has an account, which changes by a command of its
 * own. Each statement orders its two commands so that no failure between them gives anybody a privilege.
 */

import { type AccountDraft, nameProblem } from '../../api/accounts.ts'
import { actorOf } from '../../api/actor.ts'
import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { type Account, accountOf, newAccount, ownerOf } from '../../engine/accounts/account.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { RoleName, RoleOptions } from '../../sql/parser/role-syntax.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import { objectKindOf } from '../../sql/schema/object-kinds.ts'
import { ROOT_AUTHOR, type RoleDefinition } from '../../sql/schema/objects.ts'
import type { ObjectReplacement } from '../../sql/schema/schema-change.ts'
import {
  applyChanges,
  changeAccount,
  checkRank,
  createdResult,
  createUser,
  dropUser,
} from '../accounts/users.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { resultOf } from '../runtime/driver.ts'
import { message, Restart } from '../runtime/outcome.ts'
import { readAccount } from '../waits.ts'
import { AccessChange } from './access-change.ts'
import { grantRole, revokeRole } from './memberships.ts'
import {
  dependentOf,
  findAccounts,
  findRoles,
  type NamedRoles,
  newRole,
  RESERVED_ROLES,
  roleText,
  vacatedName,
  withoutRecord,
} from './role-lookup.ts'

function checkName({ text, keyword, at }: RoleName): void {
  if (
    keyword !== undefined ||
    RESERVED_ROLES.has(text) ||
    text === 'none' ||
    text === 'default' ||
    text.startsWith('pg_')
  )
    throw new SqlFailure(text === 'root' ? 'ROLE_EXISTS' : 'RESERVED_ROLE', [text], at)
}

/** An account is no part of a transaction. */
function checkAlone({ transaction }: StatementCall, what: string): void {
  if (transaction !== null)
    throw notSupported(`${what} inside a transaction or DO block`, 'send it by itself')
}

function withAttributes(role: RoleDefinition, options: RoleOptions): RoleDefinition {
  const {
    inherits = role.inherits,
    createsDatabases = role.createsDatabases,
    bypassesRowSecurity = role.bypassesRowSecurity,
    replicates = role.replicates,
  } = options
  return { ...role, inherits, createsDatabases, bypassesRowSecurity, replicates: replicates || undefined }
}

function withLogin(
  account: Account,
  { canLogIn = account.isOn, password }: RoleOptions,
  call: StatementCall,
): AccountDraft {
  const after = {
    ...account,
    isOn: canLogIn,
    ...(password === null && { verifiers: [], needsNoPassword: false }),
  }
  return applyChanges(
    after,
    password ? [{ kind: 'password', value: password.text, at: password.at }] : [],
    call,
  )
}

function relatedRoles({ memberOf = [], members = [], admins = [] }: RoleOptions): readonly RoleName[] {
  return [...memberOf, ...members, ...admins]
}

/** Proposes the role object. Throws SqlFailure. */
function addRole(
  call: StatementCall,
  role: RoleDefinition,
  roles: NamedRoles,
  options: RoleOptions,
): Pauses<StatementResult> {
  const change = roleChange(call, role, roles, options)
  const objects =
    call.definitions.role(role.name)?.oid === role.oid ? [] : vacatedName(call.definitions, role.name)
  return change.propose(message(`Role '${role.name}' created`), { objects })
}

function roleChange(
  call: StatementCall,
  role: RoleDefinition,
  roles: NamedRoles,
  options: RoleOptions,
): AccessChange {
  const { memberOf = [], members = [], admins = [] } = options
  const added = withAttributes(role, options)
  const change = new AccessChange(call).put(added)
  for (const name of memberOf) grantRole(change, roles.get(name), added, ROOT_AUTHOR, false)
  for (const name of [...members, ...admins])
    grantRole(change, added, roles.get(name), ROOT_AUTHOR, admins.includes(name))
  return change
}

export const createRole: RunnerOf<'create role'> = function* (call, { name, options }) {
  checkName(name)
  const accounts = yield* findAccounts(call, [name])
  if (accounts.size > 0 || isWithoutAccount(call, name.text))
    throw new SqlFailure('ROLE_EXISTS', [name.text], name.at)
  const roles = yield* findRoles(call, relatedRoles(options))
  return yield* addRole(call, newRole(call.definitions.nextOid, name.text, null), roles, options)
}

function isWithoutAccount({ definitions }: StatementCall, name: string): boolean {
  const role = definitions.role(name)
  return role !== null && role.account === undefined
}

/** The account comes first. Without its role object, it has no privileges. */
export const createLogin: RunnerOf<'create login'> = function* (call, { name, options, isUser }) {
  checkName(name)
  const exists = new SqlFailure('ROLE_EXISTS', [name.text], name.at)
  const roles = yield* findRoles(call, relatedRoles(options))
  if (isWithoutAccount(call, name.text)) throw exists
  // This only finds the errors, while nothing has changed yet.
  roleChange(call, newRole(call.definitions.nextOid, name.text, null), roles, options)
  const account = yield* changeAccount(call, name, (before) => {
    if (before?.droppedMs === 0) throw exists
    const kind = isUser ? { lockout: false } : { hasOnlyGrants: true as const }
    return withLogin({ ...newAccount(name.text, before), ...kind }, options, call)
  })
  // The statement as a whole cannot start again, because it would find its own account.
  yield* runAttempts({
    attempt: () => {
      const newest = { ...withoutRecord(call), definitions: call.tables.definitions }
      const known = newest.definitions.role(name.text)
      const role =
        known?.account === ownerOf(account) ? known : newRole(newest.definitions.nextOid, name.text, account)
      return addRole(newest, role, roles, options)
    },
    restore: () => true,
    recover: (thrown) => {
      throw halfDone(call.host, thrown)
    },
  })
  return createdResult(call, `Role '${name.text}' created`)
}

/** The failure of a statement's second command, after the first has taken effect. */
function halfDone(host: QueryHost, thrown: unknown): StatementFailure {
  return new StatementFailure({ ...errorOf(host, thrown), effect: 'unknown' })
}

/** The role object comes first, so that a new account is tied to it from the start. Repeating either is harmless. */
export const alterRole: RunnerOf<'alter role'> = function* (call, { name: written, options }) {
  const { host } = call
  const name = { text: roleText(call, written), at: written.at }
  const { canLogIn, password, isNoSuperuser } = options
  if (RESERVED_ROLES.has(name.text)) throw new SqlFailure('RESERVED_ROLE', [name.text], name.at)
  const roles = yield* findRoles(call, [name])
  const { accountRole } = roles.get(name)
  const role = call.definitions.role(name.text) as RoleDefinition
  if (isNoSuperuser && isAdministrator(accountRole))
    throw notSupported('NOSUPERUSER', `run ALTER USER "${name.text}" SET ROLE user`, name.at)
  const result = message(`Role '${name.text}' updated`)
  const needsAccount = canLogIn === true || Boolean(password)
  if (!needsAccount && (role.account === undefined || (canLogIn === undefined && password === undefined))) {
    return yield* new AccessChange(call).put(withAttributes(role, options)).propose(result)
  }
  checkAlone(call, 'changing the login of a role')
  const problem = nameProblem(name.text)
  if (problem !== null) throw new SqlFailure('INVALID_USER', [name.text, problem], name.at)
  const stored = yield* readAccount(host.accounts, name.text, call.options)
  const loginOf = (before: Account | null): Account => {
    if (before?.droppedMs === 0) return before
    const login = { ...newAccount(name.text, before), hasOnlyGrants: true as const, isOn: false }
    // No account is stored, and `before` is the one to which this statement has tied the role.
    return before?.revision === 0 ? { ...login, incarnation: before.incarnation } : login
  }
  const edit = (before: Account | null): AccountDraft => {
    checkRank(loginOf(before), call.actor.role, name.at)
    return withLogin(loginOf(before), options, call)
  }
  // This only finds the errors, while nothing has changed yet.
  edit(stored)
  const change = new AccessChange(withoutRecord(call))
  change.put({ ...withAttributes(role, options), account: ownerOf(loginOf(stored)) })
  yield* change.propose(result)
  try {
    yield* changeAccount(call, name, edit)
  } catch (thrown) {
    throw thrown instanceof Restart ? thrown : halfDone(host, thrown)
  }
  return result
}

/** Each account goes first, and the statement starts again after it. A role without its account is still a role. */
export const dropRole: RunnerOf<'drop role'> = function* (call, { names, ifExists }) {
  const { definitions, actor, options } = call
  const accounts = yield* findAccounts(call, names)
  const dropped = new Set<RoleDefinition>()
  for (const { text, keyword, at } of names) {
    if (keyword !== undefined || text === actor.user || text === actorOf(options.principal)?.user)
      throw new SqlFailure('CURRENT_ROLE_IN_USE', [], at)
    if (RESERVED_ROLES.has(text) && !accounts.has(text)) throw new SqlFailure('RESERVED_ROLE', [text], at)
    const role = definitions.role(text)
    if (role === null && !accounts.has(text) && !ifExists) throw new SqlFailure('ROLE_NOT_FOUND', [text], at)
    if (role !== null) dropped.add(checkUnused(call, role))
  }
  if (accounts.size > 0) {
    yield* dropFirstAccount(call, [...accounts.values()])
    throw new Restart('schema')
  }
  const change = new AccessChange(call)
  for (const member of definitions.objects)
    for (const { oid } of member.kind === 'role' ? dropped : []) revokeRole(change, oid, member.oid, false)
  const objects = [...dropped].map(({ oid }) => ({ oid, after: null }))
  return yield* change.propose(message(`Dropped ${objects.length} role(s)`), { objects })
}

/** An account without a role object gets one first, so that the statement finds something when it starts again. */
function* dropFirstAccount(call: StatementCall, accounts: readonly Account[]): Pauses {
  checkAlone(call, 'dropping a role that can log in')
  for (const account of accounts) checkRank(account, call.actor.role, -1)
  const names = accounts.map(({ name }) => ({ text: name, at: -1 }))
  yield* findRoles(call, names)
  yield* changeAccount(withoutRecord(call), names[0] as RoleName, (before) => {
    const account = before ?? (accounts[0] as Account)
    checkRank(account, call.actor.role, -1)
    return { account: { ...account, droppedMs: 1 } }
  })
}

/**
 * The forms of DROP USER that keep the role, so that the account can be restored with it. As in PostgreSQL, `postgres`
 * refuses an owner or a grantee. PURGE also removes a role that nothing names.
 */
export const dropAccount: RunnerOf<'drop user'> = function* (call, statement) {
  const { environment, definitions } = call
  const { name, isPurged } = statement
  const isChecked = environment.dialect === 'postgres'
  const account = isChecked ? (yield* findAccounts(call, [name])).get(name.text) : undefined
  const role = definitions.role(name.text)
  if (account !== undefined && role?.account === ownerOf(account)) checkUnused(call, role)
  const result = yield* resultOf(dropUser(call, statement))
  if (!isPurged || role?.account === undefined) return result
  return yield* vacateName(call, role, result, ({ after }) => after === null)
}

/** CREATE USER. Grants are shown and dumped by name, so the role of a dropped account must give up its own. */
export const createAccount: RunnerOf<'create user'> = function* (call, statement) {
  const result = yield* resultOf(createUser(call, statement))
  const role = call.tables.definitions.role(statement.name.text)
  if (role?.account === undefined) return result
  try {
    const account = yield* readAccount(call.host.accounts, role.name, call.options)
    // ALTER ROLE ties a role to its next account before that exists, and a stale read may show an earlier one.
    if (account === null || account.incarnation <= accountOf(role.account).incarnation) return result
  } catch (thrown) {
    throw halfDone(call.host, thrown)
  }
  return yield* vacateName(call, role, result)
}

/** Removes or renames `role`, if it `accepts` that. The account has already changed, and `result` says so. */
function vacateName(
  call: StatementCall,
  role: RoleDefinition,
  result: StatementResult,
  accepts: (replacement: ObjectReplacement) => boolean = () => true,
): Pauses<StatementResult> {
  return runAttempts({
    attempt: () => {
      const newest = { ...withoutRecord(call), definitions: call.tables.definitions }
      // ALTER ROLE may have given it a new login meanwhile.
      const now = newest.definitions.role(role.name)
      const isSame = now?.oid === role.oid && now.account === role.account
      const objects = isSame ? vacatedName(newest.definitions, role.name).filter(accepts) : []
      return objects.length === 0 ? result : new AccessChange(newest).propose(result, { objects })
    },
    restore: () => true,
    recover: (thrown) => {
      throw halfDone(call.host, thrown)
    },
  })
}

function checkUnused({ definitions }: StatementCall, role: RoleDefinition): RoleDefinition {
  const dependent = dependentOf(definitions, role.oid)
  if (dependent === null) return role
  const isObject = 'kind' in dependent
  const noun = !isObject ? 'schema' : isTable(dependent) ? 'table' : objectKindOf(dependent).noun
  const what = noun === 'role' ? `default privileges of role ${dependent.name}` : `${noun} ${dependent.name}`
  const database =
    noun === 'database'
      ? dependent.name
      : noun === 'role'
        ? `that has them`
        : databaseOf(isObject ? dependent.namespace : dependent.name)
  throw new SqlFailure('ROLE_IN_USE', [role.name, `it is named by ${what}`, database || DEFAULT_DATABASE])
}

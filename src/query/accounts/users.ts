/** CREATE, ALTER and DROP USER. They are authorized here, against the account as it is when it is changed. */

import {
  type AccountChangeDone,
  type AccountDraft,
  type EditAccount,
  type PasswordChange,
  providerUserProblem,
} from '../../api/accounts.ts'
import { actorOf } from '../../api/actor.ts'
import type { StatementResult } from '../../api/sql.ts'
import {
  type Account,
  type AccountRole,
  hasLockout,
  isAtLeast,
  newAccount,
  type ProviderUser,
  type SqlRole,
} from '../../engine/accounts/account.ts'
import { ALL_PRIVILEGES } from '../../engine/accounts/acl/rules.ts'
import { must } from '../../lib/assert.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { UserChange } from '../../sql/parser/syntax.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { wait } from '../runtime/driver.ts'
import { message, Restart, refusal } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { encryptedPassword } from './encrypted-password.ts'

/** Role names, including KalamDB's aliases. */
const ROLES: Readonly<Record<string, AccountRole>> = {
  user: 'user',
  viewer: 'user',
  readonly: 'user',
  service: 'service',
  developer: 'service',
  analyst: 'service',
  dba: 'dba',
  admin: 'dba',
  system: 'system',
}
const EMAIL_BYTES = 254
const OPEN_ROOT_WARNING =
  'root has no password, so anyone who can connect has full access until you set --password'

export function createdResult({ isRootOpen }: StatementCall, created: string): StatementResult {
  if (!isRootOpen) return message(created)
  return message(`${created}; warning: ${OPEN_ROOT_WARNING}`, warning('01000', OPEN_ROOT_WARNING))
}

export const createUser: RunnerOf<'create user'> = function* (call, { name, ifNotExists, changes }) {
  const exists = new SqlFailure('USER_EXISTS', [name.text], name.at)
  const provider = changes.find(({ kind }) => kind === 'provider')
  if (provider === undefined && !changes.some(({ kind }) => kind === 'password')) {
    throw new SqlFailure('INVALID_USER', [name.text, "WITH PASSWORD '…' is required"], name.at)
  }
  // Without a ROLE, it is like an account that is created at its first login.
  const login = provider && { provider: providerUserIn(provider, name), hasOnlyGrants: true as const }
  const lockout = call.environment.dialect === 'postgres' ? false : undefined
  try {
    yield* changeAccount(call, name, (before) => {
      if (before !== null && before.droppedMs === 0) throw exists
      return applyChanges({ ...newAccount(name.text, before), ...login, lockout }, changes, call)
    })
  } catch (thrown) {
    if (ifNotExists && thrown === exists) return message(exists.message)
    throw thrown
  }
  return createdResult(call, `User '${name.text}' created`)
}

/** Older versions of KalamDB call the issuer `provider`. */
function providerUserIn({ value, at }: UserChange, name: Name): ProviderUser {
  let problem: string | null = 'expected {"issuer": "https://…", "subject": "…"}'
  try {
    const { provider, issuer = provider, subject } = JSON.parse(value)
    if (URL.canParse(issuer)) problem = providerUserProblem({ issuer, subject })
    if (problem === null) return { issuer, subject }
  } catch {
    // Invalid JSON gets the same error as a missing issuer.
  }
  throw new SqlFailure('INVALID_USER', [name.text, `${problem}`], at)
}

export const alterUser: RunnerOf<'alter user'> = function* (call, { name, changes }) {
  const { role, user } = call.actor
  const isAdmin = isAtLeast(role, 'dba')
  // Neither SET ROLE nor SECURITY DEFINER gives away the password of an account.
  const isOwn =
    user === name.text &&
    user === actorOf(call.options.principal)?.user &&
    changes.every(({ kind }) => kind === 'password' || kind === 'email')
  if (!isAdmin && !isOwn) throw new SqlFailure('ADMIN_ONLY', ['user operations'], name.at)
  if (changes.some(({ kind }) => kind === 'provider'))
    throw new SqlFailure(
      'INVALID_USER',
      [name.text, 'only CREATE USER can set an issuer and a subject'],
      name.at,
    )
  const isRestored = changes.some(({ kind }) => kind === 'restore')
  yield* changeAccount(call, name, (before) => {
    if (before === null || (before.droppedMs > 0 && !isRestored)) {
      throw new SqlFailure('USER_NOT_FOUND', [name.text], name.at)
    }
    if (isRestored && before.droppedMs === 0) throw new SqlFailure('USER_NOT_DROPPED', [name.text], name.at)
    if (before.isErased)
      throw new SqlFailure('INVALID_USER', [name.text, 'the user was dropped permanently'], name.at)
    checkRank(before, role, name.at)
    return applyChanges({ ...before, droppedMs: 0 }, changes, call)
  })
  return message(`User '${name.text}' updated`)
}

export const dropUser: RunnerOf<'drop user'> = function* (call, { name, ifExists, isPurged }) {
  const missing = new SqlFailure('USER_NOT_FOUND', [name.text], name.at)
  try {
    yield* changeAccount(call, name, (before) => {
      const isGone = before !== null && (isPurged ? before.isErased : before.droppedMs > 0)
      if (before === null || isGone) throw missing
      checkRank(before, call.actor.role, name.at)
      return { account: { ...before, droppedMs: 1, isErased: isPurged } }
    })
  } catch (thrown) {
    if (ifExists && thrown === missing) return message(`User '${name.text}' does not exist`)
    throw thrown
  }
  return message(`User '${name.text}' dropped (${isPurged ? 'permanently' : 'soft delete'})`)
}

/** Returns the account as `edit` has left it. `edit` runs again after a concurrent change, and may throw SqlFailure. */
export function* changeAccount(
  { host, options }: StatementCall,
  { text, at }: Name,
  edit: (before: Account | null) => AccountDraft,
): Pauses<Account> {
  let edited: AccountDraft | SqlFailure | undefined
  // It runs on the stack of the account service, which takes a text in place of an exception.
  const tryEdit: EditAccount = (before) => {
    try {
      edited = edit(before)
      return edited
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      edited = error
      return error.message
    }
  }
  const failure = yield* wait<Parameters<AccountChangeDone>[0]>((done) =>
    host.accounts.change(text, tryEdit, options, done),
  )
  if (edited instanceof SqlFailure) throw edited
  if (failure === null) return must(edited, 'draft of a changed account').account
  if ('text' in failure) throw new SqlFailure('INVALID_USER', [text, failure.text], at)
  throw failure.code === 'ACCOUNT_CHANGED' ? new Restart('privileges') : refusal(failure.code)
}

/** An admin cannot change a user with a higher role. */
export function checkRank({ role }: Pick<Account, 'role'>, actor: SqlRole, at: number): void {
  if (role === 'system' && actor !== 'system') {
    throw new SqlFailure('ROLE_TOO_HIGH', [actor.toUpperCase(), 'change users with the'], at)
  }
}

export function applyChanges(
  before: Account,
  changes: readonly UserChange[],
  { actor, environment }: StatementCall,
): AccountDraft {
  let account = before
  let passwords: readonly PasswordChange[] = []
  for (const { kind, value, at } of changes) {
    if (kind === 'password') {
      if (value === '')
        throw new SqlFailure('INVALID_USER', [before.name, 'the password must not be empty'], at)
      account = { ...account, verifiers: [], needsNoPassword: false }
      const encrypted = environment.dialect === 'postgres' ? encryptedPassword(value) : null
      if (typeof encrypted === 'string') throw new SqlFailure('INVALID_USER', [before.name, encrypted], at)
      passwords = [encrypted ?? { kind: 'add', secret: Buffer.from(value) }]
    } else if (kind === 'email') {
      if (Buffer.byteLength(value) > EMAIL_BYTES) {
        throw new SqlFailure(
          'INVALID_USER',
          [before.name, `the email address must be at most ${EMAIL_BYTES} bytes long`],
          at,
        )
      }
      account = { ...account, email: value }
    } else if (kind === 'lockout') {
      if (environment.clusterVersion < RELEASE_19_LEVEL) throw refusal('UPGRADING')
      account = { ...account, lockout: value === 'on' }
    } else if (kind === 'role') account = withRole(account, value, actor.role, at)
  }
  return { account, passwords }
}

function withRole(account: Account, name: string, actor: SqlRole, at: number): Account {
  const role = Object.hasOwn(ROLES, name) ? ROLES[name] : undefined
  if (role === undefined) throw new SqlFailure('UNKNOWN_ROLE', [name], at)
  if (role === 'system' && actor !== 'system') {
    throw new SqlFailure('ROLE_TOO_HIGH', [actor.toUpperCase(), 'grant'], at)
  }
  // Admin privileges come and go with the role: a demoted admin keeps none of them.
  const isSameClass = isAtLeast(account.role, 'dba') === isAtLeast(role, 'dba')
  const { hasOnlyGrants: _, ...rest } = account
  return { ...rest, role, lockout: hasLockout(account), acl: isSameClass ? account.acl : privilegesOf(role) }
}

/** An admin has all privileges on keys and channels. Others have none until ACL SETUSER grants them. */
function privilegesOf(role: AccountRole): string {
  return isAtLeast(role, 'dba') ? ALL_PRIVILEGES : ''
}

/** CREATE, ALTER and DROP USER. They are authorized here, against the account as it is when it is changed. */

import type { AccountDraft, PasswordChange } from '../../api/accounts.ts'
import { actorOf } from '../../api/actor.ts'
import {
  type Account,
  type AccountRole,
  isAtLeast,
  newAccount,
  type SqlRole,
} from '../../engine/accounts/account.ts'
import { ALL_PRIVILEGES } from '../../engine/accounts/acl/rules.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { UserChange } from '../../sql/parser/syntax.ts'
import type { CallbackRunnerOf, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import {
  failed,
  messageResult,
  refusedWith,
  type StatementCallback,
  type StatementOutcome,
} from '../runtime/outcome.ts'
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

export function createdResult({ isRootOpen }: StatementCall, created: string): StatementOutcome {
  if (!isRootOpen) return messageResult(created)
  const notice = { severity: 'WARNING', code: '01000', message: OPEN_ROOT_WARNING } as const
  return messageResult(`${created}; warning: ${OPEN_ROOT_WARNING}`, notice)
}

export const createUser: CallbackRunnerOf<'create user'> = (
  host,
  call,
  { name, ifNotExists, changes },
  done,
) => {
  const exists = new SqlFailure('USER_EXISTS', [name.text], name.at)
  const made = createdResult(call, `User '${name.text}' created`)
  const password = changes.find(({ kind }) => kind === 'password')
  if (password === undefined) {
    throw new SqlFailure('INVALID_USER', [name.text, "WITH PASSWORD '…' is required"], name.at)
  }
  changeAccount(
    host,
    call,
    name,
    done,
    made,
    (before) => {
      if (before !== null && before.droppedMs === 0) throw exists
      return applyChanges(newAccount(name.text, before), changes, call)
    },
    (failure) => (ifNotExists && failure === exists ? messageResult(exists.message) : null),
  )
}

export const alterUser: CallbackRunnerOf<'alter user'> = (host, call, { name, changes }, done) => {
  const { role, user } = call.actor
  const isAdmin = isAtLeast(role, 'dba')
  // Neither SET ROLE nor SECURITY DEFINER gives away the password of an account.
  const isOwn =
    user === name.text &&
    user === actorOf(call.options.principal)?.user &&
    changes.every(({ kind }) => kind === 'password' || kind === 'email')
  if (!isAdmin && !isOwn) throw new SqlFailure('ADMIN_ONLY', ['user operations'], name.at)
  const isRestored = changes.some(({ kind }) => kind === 'restore')
  changeAccount(host, call, name, done, messageResult(`User '${name.text}' updated`), (before) => {
    if (before === null || (before.droppedMs > 0 && !isRestored)) {
      throw new SqlFailure('USER_NOT_FOUND', [name.text], name.at)
    }
    if (isRestored && before.droppedMs === 0) throw new SqlFailure('USER_NOT_DROPPED', [name.text], name.at)
    if (before.isErased)
      throw new SqlFailure('INVALID_USER', [name.text, 'the user was dropped permanently'], name.at)
    checkRank(before, role, name.at)
    return applyChanges({ ...before, droppedMs: 0 }, changes, call)
  })
}

export const dropUser: CallbackRunnerOf<'drop user'> = (host, call, { name, ifExists, isPurged }, done) => {
  const missing = new SqlFailure('USER_NOT_FOUND', [name.text], name.at)
  changeAccount(
    host,
    call,
    name,
    done,
    messageResult(`User '${name.text}' dropped (${isPurged ? 'permanently' : 'soft delete'})`),
    (before) => {
      const isGone = before !== null && (isPurged ? before.isErased : before.droppedMs > 0)
      if (before === null || isGone) throw missing
      checkRank(before, call.actor.role, name.at)
      return { account: { ...before, droppedMs: 1, isErased: isPurged } }
    },
    (failure) =>
      ifExists && failure === missing ? messageResult(`User '${name.text}' does not exist`) : null,
  )
}

/** `edit` may throw SqlFailure. `recover` can turn that failure into a result, as for IF EXISTS. */
export function changeAccount(
  { accounts }: QueryHost,
  { options }: StatementCall,
  { text, at }: Name,
  done: StatementCallback,
  outcome: StatementOutcome,
  edit: (before: Account | null) => AccountDraft,
  recover: (failure: SqlFailure) => StatementOutcome | null = () => null,
): void {
  let failure: SqlFailure | null = null
  const tryEdit = (before: Account | null): AccountDraft | string => {
    try {
      return edit(before)
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      failure = error
      return error.message
    }
  }
  accounts.change(text, tryEdit, options, (refusal) => {
    if (refusal === null) return done(outcome)
    if ('text' in refusal) {
      const reason = failure ?? new SqlFailure('INVALID_USER', [text, refusal.text], at)
      return done(recover(reason) ?? failed(reason))
    }
    const { code } = refusal
    if (code === 'ACCOUNT_CHANGED') done({ kind: 'again' })
    else done(refusedWith(code))
  })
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
  return { ...rest, role, acl: isSameClass ? account.acl : privilegesOf(role) }
}

/** An admin has all privileges on keys and channels. Others have none until ACL SETUSER grants them. */
function privilegesOf(role: AccountRole): string {
  return isAtLeast(role, 'dba') ? ALL_PRIVILEGES : ''
}

/**
 * EXECUTE AS USER: impersonation, which runs a statement on another user's rows. The named users are looked up before
 * the request starts. Rows written for a user who does not exist yet become theirs when they are created. Every use is
 * audited.
 */

import { type Accounts, nameProblem } from '../api/accounts.ts'
import { type Actor, actorOf } from '../api/actor.ts'
import { errorOf, StatementFailure } from '../api/command-error.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type { StatementError } from '../api/sql.ts'
import { type Account, type AccountRole, isAtLeast, ownerOf } from '../engine/accounts/account.ts'
import type { AuditNote } from '../engine/accounts/audit.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { Pauses } from '../sql/expression/pauses.ts'
import type { ParsedStatement, StatementSyntax } from '../sql/parser/syntax.ts'
import type { QueryHost } from './host.ts'
import { drive } from './runtime/driver.ts'
import { readAccount } from './waits.ts'

const SUBJECT_LENGTH = 128

interface Impersonated {
  readonly owner: string
  readonly role: AccountRole
  /** Null if the user does not exist or is root. */
  readonly account: Account | null
}

/** Keyed by user name. */
export type ImpersonatedUsers = ReadonlyMap<string, Impersonated>

/** Looks up the users, provided that the caller may impersonate at all. */
export function* findImpersonatedUsers(
  accounts: Accounts,
  named: readonly string[],
  caller: Actor | null,
  options: ExecuteOptions,
): Pauses<ImpersonatedUsers> {
  const targets = new Map<string, Impersonated>([['root', { owner: 'root', role: 'system', account: null }]])
  if (caller === null || !isAtLeast(caller.role, 'service')) return targets
  for (const name of [...new Set(named)].reverse()) {
    if (targets.has(name)) continue
    const invalid = (problem: string): StatementFailure =>
      new StatementFailure(new SqlFailure('INVALID_USER', [name, problem]))
    const problem = nameProblem(name)
    if (problem !== null) throw invalid(problem)
    const account = yield* readAccount(accounts, name, options)
    // The next user with this name will have a different set of rows.
    if (account !== null && account.droppedMs > 0) throw invalid('was dropped')
    targets.set(name, {
      owner: account === null ? name : ownerOf(account),
      role: account?.role ?? 'user',
      account,
    })
  }
  return targets
}

/** The same for a request that is no statement. */
export function lookUpImpersonated(
  host: Pick<QueryHost, 'accounts' | 'scheduler' | 'onBug'>,
  named: readonly string[],
  caller: Actor,
  options: ExecuteOptions,
  done: (users: ImpersonatedUsers, error: StatementError | null) => void,
): void {
  const work = findImpersonatedUsers(host.accounts, named, caller, options)
  drive(
    host.scheduler,
    work,
    (users) => done(users, null),
    (thrown) => done(new Map(), errorOf(host, thrown)),
  )
}

/** The user that EXECUTE AS USER names; '' for any other statement. */
export function impersonatedName({ statement, literals }: ParsedStatement): string {
  const name = statement.kind === 'execute as' ? literals[statement.user] : undefined
  return name?.kind === 'text' ? name.text : ''
}

/** The user that a statement or a download runs as. */
export interface Impersonation {
  readonly actor: Actor
  /** Null if the caller runs it as themselves. */
  readonly note: AuditNote | null
  /** The impersonated account, if it is another user who exists. */
  readonly subject: Account | null
}

export interface EffectiveStatement extends Impersonation {
  readonly parsed: ParsedStatement
}

/** Throws SqlFailure if the caller may not impersonate the user that the statement names. */
export function effectiveStatement(
  parsed: ParsedStatement,
  caller: Actor,
  targets: ImpersonatedUsers,
  address: string,
): EffectiveStatement {
  const { statement } = parsed
  if (statement.kind !== 'execute as') return { parsed, actor: caller, note: null, subject: null }
  const own = { ...parsed, statement: statement.statement }
  return { parsed: own, ...impersonation(impersonatedName(parsed), caller, targets, address, statement.at) }
}

/** Throws SqlFailure if the caller may not impersonate that user. */
export function impersonation(
  name: string,
  caller: Actor,
  targets: ImpersonatedUsers,
  address: string,
  at = -1,
): Impersonation {
  if (name === caller.user)
    return {
      actor: { ...caller, role: caller.role === 'none' ? 'none' : 'user', holders: undefined },
      note: null,
      subject: null,
    }
  const target = targets.get(name)
  if (target === undefined || !isAtLeast(caller.role, target.role)) {
    throw new SqlFailure('CANNOT_ACT_AS', [caller.role, name], at)
  }
  return {
    actor: { user: name, owner: target.owner, role: 'user', revision: caller.revision },
    note: noteOf('EXECUTE_AS_USER', caller.user, name, address),
    subject: target.account,
  }
}

/** The audit log entry for a denied impersonation; null for any other outcome. */
export function denialNoteOf(
  error: StatementError | null,
  { principal }: ExecuteOptions,
  address: string,
): AuditNote | null {
  if (error?.kind !== 'sql' || error.failure.code !== 'CANNOT_ACT_AS') return null
  const [, name = ''] = error.failure.values
  return noteOf('EXECUTE_AS_USER_DENIED', actorOf(principal)?.user ?? principal.name, name, address)
}

function noteOf(action: string, actor: string, name: string, address: string): AuditNote {
  // The name in a denied statement can be of any length.
  const subject = name.slice(0, SUBJECT_LENGTH)
  const details = JSON.stringify({ success: action === 'EXECUTE_AS_USER' })
  return { action, actor, subject, target: `user:${subject}`, details, address }
}

export function isImpersonation({ statement }: ParsedStatement): boolean {
  return statement.kind === 'execute as'
}

/** A transaction covers the rows of only one owner. Throws SqlFailure. */
export function checkSameOwner({ note }: EffectiveStatement, { at }: StatementSyntax): void {
  if (note !== null) throw new SqlFailure('NOT_IN_TRANSACTION', ['EXECUTE AS USER'], at)
}

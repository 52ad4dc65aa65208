/**
 * EXECUTE AS USER: impersonation, which runs a statement on another user's rows. The named users are looked up before
 * the request starts. Rows written for a user who does not exist yet become theirs when they are created. Every use is
 * audited.
 */

import { type Accounts, nameProblem } from '../api/accounts.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type { StatementError } from '../api/sql.ts'
import { type Account, isAtLeast, ownerOf, type Role } from '../engine/accounts/account.ts'
import type { AuditNote } from '../engine/accounts/audit.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { ParsedStatement } from '../sql/parser/syntax.ts'
import { type Actor, actorOf } from './actor.ts'
import { StepLoop } from './step-loop.ts'

const SUBJECT_LENGTH = 128

interface Target {
  readonly owner: string
  readonly role: Role
  /** Null if the user does not exist or is root. */
  readonly account: Account | null
}

/** Keyed by user name. */
export type Targets = ReadonlyMap<string, Target>

/** Looks up every user that the statements name, provided that the caller may impersonate at all. */
export function findTargets(
  accounts: Accounts,
  statements: readonly ParsedStatement[],
  asking: Actor | null,
  options: ExecuteOptions,
  done: (targets: Targets, error: StatementError | null) => void,
): void {
  const targets = new Map<string, Target>([['root', { owner: 'root', role: 'system', account: null }]])
  const named = statements.filter(({ statement }) => statement.kind === 'execute as').map(nameIn)
  const names = asking === null || asking.role === 'user' ? [] : [...new Set(named)]
  const fail = (name: string, problem: string): void =>
    done(targets, { kind: 'sql', failure: new SqlFailure('INVALID_USER', [name, problem]) })
  const steps = new StepLoop(() => {
    const name = names.pop()
    if (name === undefined) return done(targets, null)
    if (targets.has(name)) return steps.next()
    const problem = nameProblem(name)
    if (problem !== null) return fail(name, problem)
    accounts.read(name, options, (account, error) => {
      if (error !== null) return done(targets, { kind: 'cluster', code: error, detail: '' })
      // The next user with this name will have a different set of rows.
      if (account !== null && account.droppedMs > 0) return fail(name, 'was dropped')
      const owner = account === null ? name : ownerOf(account)
      targets.set(name, { owner, role: account?.role ?? 'user', account })
      steps.next()
    })
  })
  steps.next()
}

/** The user that EXECUTE AS USER names; '' for any other statement. */
export function nameIn({ statement, literals }: ParsedStatement): string {
  const name = statement.kind === 'execute as' ? literals[statement.user] : undefined
  return name?.kind === 'text' ? name.text : ''
}

/** The statement to execute, and the user that it runs as. */
export interface Acted {
  readonly parsed: ParsedStatement
  readonly actor: Actor
  /** Null if the caller runs it as themselves. */
  readonly note: AuditNote | null
  /** The impersonated account, if it is another user who exists. */
  readonly subject: Account | null
}

/** Throws SqlFailure if the caller may not impersonate that user. */
export function actedBy(parsed: ParsedStatement, asking: Actor, targets: Targets, address: string): Acted {
  const { statement } = parsed
  if (statement.kind !== 'execute as') return { parsed, actor: asking, note: null, subject: null }
  const name = nameIn(parsed)
  const own = { ...parsed, statement: statement.statement }
  if (name === asking.user)
    return { parsed: own, actor: { ...asking, role: 'user' }, note: null, subject: null }
  const target = targets.get(name)
  if (target === undefined || !isAtLeast(asking.role, target.role)) {
    throw new SqlFailure('CANNOT_ACT_AS', [asking.role, name], statement.at)
  }
  return {
    parsed: own,
    actor: { user: name, owner: target.owner, role: 'user', revision: asking.revision },
    note: noteOf('EXECUTE_AS_USER', asking.user, name, address),
    subject: target.account,
  }
}

/** The audit log entry for a denied impersonation; null for any other outcome. */
export function denialOf(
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

/** Audit records for HTTP logins that outlast a single request. */
import type { LiveAccount } from '../../api/execute.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import type { HttpCall } from '../http/call.ts'
import type { Identity } from './identity.ts'
import { ROOT_USER } from './tokens.ts'

/** How long a login waits for its record. */
const RECORD_WAIT_MS = 1_000

/** Records an admin's login in system.audit_log. Without a majority, the login succeeds without a record. */
export function recordLogin({ frontend, request }: HttpCall, { principal }: Identity): Promise<void> {
  const { account } = principal
  if (!isAdmin(account)) return Promise.resolve()
  const nowMs = frontend.clock.monotonicMs()
  const deadlineMs = nowMs + RECORD_WAIT_MS
  const options = { ...frontend.gate.executeOptions(frontend.authSession, principal, nowMs), deadlineMs }
  const user = account?.name ?? ROOT_USER.name
  const address = request.raw.socket.remoteAddress ?? ''
  const note = { action: 'LOGIN', actor: user, subject: user, target: user, details: '', address }
  return new Promise((resolve) => frontend.executor.accounts.audit(note, options, () => resolve()))
}

/** Whether the account may use the admin pages. */
export function isAdmin(account: LiveAccount | null): boolean {
  return account === null || isAtLeast(account.now?.role ?? 'user', 'dba')
}

/** Adds authorization stamps (protocol/auth-stamp.ts) to writes, and reports writes refused for a changed account. */

import type { ExecuteDone, ExecuteOptions, Principal } from '../api/execute.ts'
import { ACCOUNT_CHANGED } from '../engine/accounts/auth-stamp-check.ts'
import { ACCOUNTS_LEVEL } from '../engine/level.ts'
import { encodeAuthStamp } from '../protocol/auth-stamp.ts'
import { type Command, encodeCommand, withAuthStamp } from '../protocol/commands.ts'

const NO_AUDIT_NOTE = Buffer.alloc(0)

/** Encodes a write for the log. It applies only if the account is unchanged since now. Root needs no stamp. */
export function encodeWrite(
  { spec, database, args }: Command,
  { principal, note = NO_AUDIT_NOTE }: ExecuteOptions,
  engineLevel: number,
): Buffer {
  const { account } = principal
  const command = encodeCommand(spec.code, database, args)
  if (account === null && (note.length === 0 || engineLevel < ACCOUNTS_LEVEL)) return command
  // No account has revision 0, so a dropped account can do nothing.
  const warrant = { account: account?.name ?? '', revision: account?.now?.revision ?? 0, note }
  return withAuthStamp(command, encodeAuthStamp(warrant))
}

/** Wraps `done` so that a write refused for a changed account has the error ACCOUNT_CHANGED. */
export function reportingAccountChange({ account }: Principal, done: ExecuteDone): ExecuteDone {
  if (account === null) return done
  return (result) => {
    const isChanged = result.error === null && result.reply.equals(ACCOUNT_CHANGED)
    done(isChanged ? { reply: result.reply, error: 'ACCOUNT_CHANGED' } : result)
  }
}

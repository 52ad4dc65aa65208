/** Adds authorization stamps (protocol/auth-stamp.ts) to writes, and reports writes refused for a changed account. */

import type { ExecuteDone, ExecuteOptions, Principal } from '../api/execute.ts'
import type { Account } from '../engine/accounts/account.ts'
import { ACCOUNT_CHANGED } from '../engine/accounts/auth-stamp-check.ts'
import { copyToKeep } from '../lib/bytes.ts'
import { encodeAuthStamp } from '../protocol/auth-stamp.ts'
import { type Command, encodeCommand } from '../protocol/commands.ts'

const NO_AUDIT_NOTE = Buffer.alloc(0)
/** All writes of an account that are not audited have the same stamp, until the account changes. */
const plainStamps = new WeakMap<Account, Buffer>()

/** Encodes a write for the log. It applies only if the account is unchanged since now. Root needs no stamp. */
export function encodeWrite(
  { spec, database, args }: Command,
  { principal, note = NO_AUDIT_NOTE }: ExecuteOptions,
): Buffer {
  const { account } = principal
  const isStamped = account !== null || note.length > 0
  return encodeCommand(spec.code, database, args, isStamped ? stampOf(account, note) : undefined)
}

function stampOf(account: Principal['account'], note: Buffer): Buffer {
  const now = account?.now ?? null
  const isPlain = now !== null && note.length === 0
  const known = isPlain ? plainStamps.get(now) : undefined
  if (known !== undefined) return known
  // No account has revision 0, so a dropped account can do nothing.
  const stamp = encodeAuthStamp({ account: account?.name ?? '', revision: now?.revision ?? 0, note })
  if (isPlain) plainStamps.set(now, copyToKeep(stamp, 0, stamp.length))
  return stamp
}

/** Wraps `done` so that a write refused for a changed account has the error ACCOUNT_CHANGED. */
export function reportingAccountChange({ account }: Principal, done: ExecuteDone): ExecuteDone {
  if (account === null) return done
  return (result) => {
    const isChanged = result.error === null && result.reply.equals(ACCOUNT_CHANGED)
    done(isChanged ? { reply: result.reply, error: 'ACCOUNT_CHANGED' } : result)
  }
}

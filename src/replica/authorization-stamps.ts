/** Adds authorization stamps (protocol/warrant.ts) to writes, and reports writes refused for a changed account. */

import type { ExecuteDone, ExecuteOptions, Principal } from '../api/execute.ts'
import { ACCOUNT_CHANGED } from '../engine/accounts/under-warrant.ts'
import { ACCOUNTS_LEVEL } from '../engine/level.ts'
import { type Command, encodeCommand, withWarrant } from '../protocol/commands.ts'
import { encodeWarrant } from '../protocol/warrant.ts'

const NO_NOTE = Buffer.alloc(0)

/** Encodes a write for the log. It applies only if the account is unchanged since now. Root needs no stamp. */
export function encodeWrite(
  { spec, database, args }: Command,
  { principal, note = NO_NOTE }: ExecuteOptions,
  engineLevel: number,
): Buffer {
  const { account } = principal
  const command = encodeCommand(spec.code, database, args)
  if (account === null && (note.length === 0 || engineLevel < ACCOUNTS_LEVEL)) return command
  // No account has revision 0, so a dropped account can do nothing.
  const warrant = { account: account?.name ?? '', revision: account?.now?.revision ?? 0, note }
  return withWarrant(command, encodeWarrant(warrant))
}

/** Wraps `done` so that a write refused for a changed account has the error ACCOUNT_CHANGED. */
export function tellingChanges({ account }: Principal, done: ExecuteDone): ExecuteDone {
  if (account === null) return done
  return (result) => {
    const isChanged = result.error === null && result.reply.equals(ACCOUNT_CHANGED)
    done(isChanged ? { reply: result.reply, error: 'ACCOUNT_CHANGED' } : result)
  }
}

/** On whose behalf commands go into the log (protocol/warrant.ts), and what becomes of those whose account changed. */

import type { ExecuteDone, ExecuteOptions, Principal } from '../api/execute.ts'
import { ACCOUNT_CHANGED } from '../engine/accounts/under-warrant.ts'
import { ACCOUNTS_LEVEL } from '../engine/level.ts'
import { type Command, encodeCommand, withWarrant } from '../protocol/commands.ts'
import { encodeWarrant } from '../protocol/warrant.ts'

const NO_NOTE = Buffer.alloc(0)

/**
 * The write as it stands in the log: it counts while the account is as it is here and now. Root's bear nothing more.
 */
export function encodeWrite(
  { spec, database, args }: Command,
  { principal, note = NO_NOTE }: ExecuteOptions,
  engineLevel: number,
): Buffer {
  const { account } = principal
  const command = encodeCommand(spec.code, database, args)
  if (account === null && (note.length === 0 || engineLevel < ACCOUNTS_LEVEL)) return command
  // No account has revision 0: what was dropped may do nothing.
  const warrant = { account: account?.name ?? '', revision: account?.now?.revision ?? 0, note }
  return withWarrant(command, encodeWarrant(warrant))
}

/** Tells whether the cluster refused a write because its account had changed. */
export function tellingChanges({ account }: Principal, done: ExecuteDone): ExecuteDone {
  if (account === null) return done
  return (result) => {
    const isChanged = result.error === null && result.reply.equals(ACCOUNT_CHANGED)
    done(isChanged ? { reply: result.reply, error: 'ACCOUNT_CHANGED' } : result)
  }
}

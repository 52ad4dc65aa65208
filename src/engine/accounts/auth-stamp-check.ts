/**
 * Authorization check at apply time (protocol/auth-stamp.ts). A command that the gateway node authorized is applied
 * only if its account is unchanged, which every replica decides alike. A write that was in flight when its account was
 * dropped changes nothing.
 */

import { decodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import type { CommandRow } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { accountKey, aclIn, revisionIn } from './account.ts'
import { AclRules } from './acl/rules.ts'
import { writeAuditRecord } from './audit-log.ts'

/** Nothing was changed. The frontend authorizes the command again, or reports the error to the client. */
export const ACCOUNT_CHANGED = errorCodeReply('ACCOUNT_CHANGED')

/** Runs the command with `execute`, unless its account has changed since it was authorized. */
export function runWithAuthStamp(
  context: CommandContext,
  warrant: Buffer,
  execute: (context: CommandContext, row: CommandRow, args: readonly Buffer[]) => Buffer,
  row: CommandRow,
  args: readonly Buffer[],
): Buffer {
  const { account, revision, note } = decodeAuthStamp(warrant)
  if (account !== '') {
    const stored = context.rows.get(accountKey(account))
    if (stored === null || revisionIn(stored) !== revision) return ACCOUNT_CHANGED
    context.rules = AclRules.of(aclIn(stored))
    context.account = account
  }
  const before = context.revision
  const reply = execute(context, row, args)
  if (note.length > 0 && context.revision > before && !isErrorReply(reply)) writeAuditRecord(context, note)
  return reply
}

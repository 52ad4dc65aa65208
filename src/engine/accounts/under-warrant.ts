/**
 * Authorization check at apply time (protocol/warrant.ts). A command that the gateway node authorized is applied only
 * if its account is unchanged, which every replica decides alike. A write that was in flight when its account was
 * dropped changes nothing.
 */
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import { decodeWarrant } from '../../protocol/warrant.ts'
import type { CommandRow } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { accountKey, aclIn, revisionIn } from './account.ts'
import { AclRules } from './acl/rules.ts'
import { record } from './audit-log.ts'

/** Nothing was changed. The frontend authorizes the command again, or reports the error to the client. */
export const ACCOUNT_CHANGED = errorCodeReply('ACCOUNT_CHANGED')

/** Runs the command with `execute`, unless its account has changed since it was authorized. */
export function underWarrant(
  context: CommandContext,
  warrant: Buffer,
  execute: (context: CommandContext, row: CommandRow, args: readonly Buffer[]) => Buffer,
  row: CommandRow,
  args: readonly Buffer[],
): Buffer {
  const { account, revision, note } = decodeWarrant(warrant)
  if (account !== '') {
    const stored = context.rows.get(accountKey(account))
    if (stored === null || revisionIn(stored) !== revision) return ACCOUNT_CHANGED
    context.rules = AclRules.of(aclIn(stored))
  }
  const before = context.revision
  const reply = execute(context, row, args)
  if (note.length > 0 && context.revision > before && !isErrorReply(reply)) record(context, note)
  return reply
}

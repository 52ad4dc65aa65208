/**
 * Authorization check at apply time (protocol/auth-stamp.ts). A command that the gateway node authorized is applied
 * only if its account is unchanged, which every replica decides alike. A write that was in flight when its account was
 * dropped changes nothing.
 */

import { type ByteString, sameBytes } from '../../lib/bytes.ts'
import { type AuthStamp, decodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { errorCodeReply, isErrorReply } from '../../protocol/reply.ts'
import type { CommandRow } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { accountKey, aclIn, revisionIn } from './account.ts'
import { AclRules } from './acl/rules.ts'
import { writeAuditRecord } from './audit-log.ts'

/** Nothing was changed. The frontend authorizes the command again, or reports the error to the client. */
export const ACCOUNT_CHANGED = errorCodeReply('ACCOUNT_CHANGED')

interface KnownStamp extends AuthStamp {
  readonly bytes: Buffer
  readonly key: ByteString
}

/** Successive commands mostly come from one account. Decoding its stamp again would take 2% of a point write's time. */
let lastStamp: KnownStamp | null = null

function stampOf(encoded: Buffer): KnownStamp {
  if (lastStamp !== null && sameBytes(lastStamp.bytes, encoded)) return lastStamp
  // A view would keep the whole log entry in memory.
  const bytes = Buffer.from(encoded)
  const { account, revision, note } = decodeAuthStamp(bytes)
  lastStamp = { account, revision, note, bytes, key: accountKey(account) }
  return lastStamp
}

/** Runs the command with `execute`, unless its account has changed since it was authorized. */
export function runWithAuthStamp(
  context: CommandContext,
  stamp: Buffer,
  execute: (context: CommandContext, row: CommandRow, args: readonly Buffer[]) => Buffer,
  row: CommandRow,
  args: readonly Buffer[],
): Buffer {
  const { account, revision, note, key } = stampOf(stamp)
  if (account !== '') {
    const stored = context.rows.getRepeated(key)
    if (stored === null || revisionIn(stored) !== revision) return ACCOUNT_CHANGED
    context.rules = AclRules.of(aclIn(stored))
    context.account = account
  }
  const before = context.revision
  const reply = execute(context, row, args)
  if (note.length > 0 && context.revision > before && !isErrorReply(reply)) writeAuditRecord(context, note)
  return reply
}

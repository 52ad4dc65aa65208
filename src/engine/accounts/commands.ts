/** Internal commands that change accounts, token keys and the audit log. */

import { readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import { bulkReply, integerReply, OK_REPLY } from '../../protocol/reply.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { ACCOUNTS_LEVEL } from '../history/versions.ts'
import { type Account, accountKey, decodeAccount, encodeAccount } from './account.ts'
import { writeAuditRecord } from './audit-log.ts'
import { linkProviderUser } from './provider-users.ts'
import { nextTokenKeys, TOKEN_KEYS } from './token-keys.ts'
import { purgeUser, schedulePurge } from './user-purge.ts'

/** This many consecutive failed logins lock an account for LOCKED_MS. */
export const FAILURES_MAX = 5
export const LOCKED_MS = 15 * 60_000

/**
 * Builds the arguments that replace the account at `revision` (0 if there was none) with `after`. The revision, times
 * and failures of `after` are ignored, except that a nonzero `droppedMs` drops the account.
 */
export function accountChange(revision: number, after: Account): Buffer[] {
  const bytes = Buffer.allocUnsafe(8)
  writeU64(bytes, 0, revision)
  return [Buffer.from(after.name), bytes, encodeAccount(after)]
}

function accountAt({ rows }: CommandContext, name: string): Account | null {
  const row = rows.get(accountKey(name))
  return row === null ? null : decodeAccount(name, row)
}

function store(context: CommandContext, account: Account): void {
  const row = encodeAccount(account)
  context.rows.put(accountKey(account.name), row)
  context.effects.account(account.name, row)
}

/** F24: whether `after` would bring an account to life under the name of a role that has none. */
export function takesRoleName(definitions: Definitions, before: Account | null, after: Account): boolean {
  const role = before?.droppedMs === 0 || after.droppedMs !== 0 ? null : definitions.role(after.name)
  return role !== null && role.account === undefined
}

/**
 * A compare-and-set: replies 1, or 0 without any change if the revision differs, or -1 if the provider's user has
 * another account. It also lifts a lockout.
 */
const changeAccount = internalCommand(40, 'internal|account', {
  syntax: 'name:string revision:string account:string',
  does: 'write',
  level: ACCOUNTS_LEVEL,
  summary: 'Creates, changes or drops an account.',
  execute: (context, [nameBytes, revision, row]) => {
    const name = String(nameBytes)
    const before = accountAt(context, name)
    if ((before?.revision ?? 0) !== readU64(revision as Buffer, 0)) return integerReply(0)
    const after = decodeAccount(name, row as Buffer)
    if (takesRoleName(context.tables.definitions, before, after)) return integerReply(0)
    if (after.provider && after.droppedMs === 0 && !linkProviderUser(context.rows, after.provider, name))
      return integerReply(-1)
    const { stampMs } = context
    const same = before?.incarnation === after.incarnation ? before : null
    context.touch()
    const isDropped = after.droppedMs !== 0
    const account = {
      ...after,
      revision: context.revision,
      createdMs: same?.createdMs ?? stampMs,
      updatedMs: stampMs,
      droppedMs: isDropped ? same?.droppedMs || stampMs : 0,
      isErased: isDropped && after.isErased,
      failures: 0,
      lockedUntilMs: 0,
      lastLoginMs: same?.lastLoginMs ?? 0,
    }
    store(context, account)
    const wasDropped = same !== null && same.droppedMs !== 0
    if (isDropped && (!wasDropped || account.isErased)) schedulePurge(context.rows, account)
    return integerReply(1)
  },
})

/** The account's revision does not change, so commands that its clients have in flight still apply. */
const countLogin = internalCommand(43, 'internal|login', {
  syntax: 'name:string right:string',
  does: 'write',
  level: ACCOUNTS_LEVEL,
  summary: 'Records a successful (1) or failed (0) login.',
  execute: (context, [name, right]) => {
    const { stampMs } = context
    const account = accountAt(context, String(name))
    if (account === null || account.lockedUntilMs > stampMs) return OK_REPLY
    const isRight = String(right) === '1'
    const failures = isRight ? 0 : account.failures + 1
    const isLocked = failures >= FAILURES_MAX
    store(context, {
      ...account,
      failures: isLocked ? 0 : failures,
      lockedUntilMs: isLocked ? stampMs + LOCKED_MS : 0,
      lastLoginMs: isRight ? stampMs : account.lastLoginMs,
    })
    return OK_REPLY
  },
})

/**
 * Builds the arguments that make `secret` the signing key, provided that `newest` (0 if none) still is. `isAlone`
 * revokes all older keys.
 */
export function tokenKeyChange(newest: number, secret: Buffer, isAlone: boolean): Buffer[] {
  const id = Buffer.allocUnsafe(4)
  writeU32(id, 0, newest)
  return [id, secret, Buffer.from(isAlone ? '1' : '0')]
}

/** Replies with the resulting row. If several nodes create a key at once, one wins and all use that key. */
const changeTokenKeys = internalCommand(44, 'internal|tokenkeys', {
  syntax: 'newest:string secret:string alone:string',
  does: 'write',
  level: ACCOUNTS_LEVEL,
  summary: 'Creates a token signing key.',
  execute: (context, [newest, secret, isAlone]) => {
    const before = context.rows.get(TOKEN_KEYS)
    const after = nextTokenKeys(before, {
      newest: readU32(newest as Buffer, 0),
      secret: secret as Buffer,
      isAlone: String(isAlone) === '1',
      stampMs: context.stampMs,
    })
    if (after === before) return bulkReply(after)
    context.rows.put(TOKEN_KEYS, after)
    context.effects.account('', after)
    return bulkReply(after)
  },
})

const writeRecord = internalCommand(45, 'internal|audit', {
  syntax: 'note:string',
  does: 'write',
  level: ACCOUNTS_LEVEL,
  summary: 'Writes an audit record.',
  execute: (context, [note]) => {
    writeAuditRecord(context, note as Buffer)
    return OK_REPLY
  },
})

export const accountCommands = { changeAccount, countLogin, changeTokenKeys, writeRecord, purgeUser }

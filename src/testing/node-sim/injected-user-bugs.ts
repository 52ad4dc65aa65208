/** Injected bugs of accounts and of rows with owners (see injected-bugs.ts). */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { writeU32 } from '../../lib/bytes.ts'
import { decodeAuthStamp, encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { LiveHub } from '../../query/live/live-hub.ts'
import { LiveService } from '../../query/live/live-service.ts'
import { AccountCache } from '../../services/accounts/account-cache.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { intercept, patch, undoAll } from '../patch.ts'

/** Offset in an account's row, after its format, flags and role. */
const INCARNATION_AT = 3

export const userBugs = {
  /** A write is authorized at the gateway node, but not again when it is applied. */
  warrantsNotCompared: () =>
    intercept(KvEngine.prototype, 'executeWrite', ({ original }, command, ...rest) => {
      const { authStamp } = command
      if (authStamp === undefined) return original(command, ...rest)
      const blank = encodeAuthStamp({ ...decodeAuthStamp(authStamp), account: '' })
      return original({ ...command, authStamp: blank }, ...rest)
    }),
  /** Q12: a new user with the name of a dropped one inherits that user's rows. */
  namesOwnRows: () =>
    patch(internalCommands.changeAccount, 'execute', (execute) => (context, args) => {
      const row = Buffer.from(args[2] as Buffer)
      writeU32(row, INCARNATION_AT, 0)
      return execute(context, [...args.slice(0, 2), row])
    }),
  /** Q12: the owner whose rows a statement reaches is cached with the table. */
  ownerKeptWithTable: () => {
    const kept = new WeakMap<object, TableKeyspace>()
    return patch(TableKeyspace, 'visibleTo', (reachedBy) => (user, table) => {
      const keyspace = kept.get(table) ?? reachedBy(user, table)
      if (isOwned(table)) kept.set(table, keyspace)
      return keyspace
    })
  },
  /** A node never updates its cached accounts. */
  accountsNotFollowed: () => patch(AccountCache.prototype, 'apply', () => () => {}),
  /** A node keeps its cached accounts after installing a snapshot. */
  accountsOutliveSnapshot: () => patch(AccountCache.prototype, 'forgetAll', () => () => {}),
  /** A live query keeps using the account as it was when the query began. */
  liveOutlivesAccount: () =>
    intercept(LiveService.prototype, 'open', ({ original }, request, options, sink) => {
      const { name, account } = options.principal
      const frozen = account === null ? null : { name, now: account.now, hold: () => () => {} }
      return original(request, { ...options, principal: { name, account: frozen } }, sink)
    }),
  /** Q12: changes are sent to any subscriber of the table, not only to their owner. */
  toldOfOthers: () => {
    const listening = new WeakMap<LiveHub, ByteString>()
    return undoAll(
      intercept(LiveHub.prototype, 'join', ({ self, original }, plan, member) => {
        if (plan.owner !== '') listening.set(self, plan.keyspace.prefix)
        return original(plan, member)
      }),
      intercept(LiveHub.prototype, 'effects', ({ self, original }, effects) => {
        const prefix = listening.get(self)
        const rows = effects.rows.map((row) => (prefix === undefined ? row : { ...row, prefix }))
        original({ ...effects, rows })
      }),
    )
  },
} satisfies Record<string, () => () => void>

/** Injected bugs of accounts and of rows with owners (see planted.ts). */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { writeU32 } from '../../lib/bytes.ts'
import { decodeWarrant, encodeWarrant } from '../../protocol/warrant.ts'
import { LiveHub } from '../../query/live/live-hub.ts'
import { KnownAccounts } from '../../services/accounts/account-cache.ts'
import { TablePlaces } from '../../sql/rows/places.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { patch } from '../patch.ts'

/** Offset in an account's row, after its format, flags and role. */
const INCARNATION_AT = 3

export const peopleMistakes = {
  /** A write is authorized at the gateway node, but not again when it is applied. */
  warrantsNotCompared: () =>
    patch(
      KvEngine.prototype,
      'executeWrite',
      (executeWrite) =>
        function (this: KvEngine, command, ...rest) {
          const { warrant } = command
          if (warrant === undefined) return executeWrite.call(this, command, ...rest)
          const blank = encodeWarrant({ ...decodeWarrant(warrant), account: '' })
          return executeWrite.call(this, { ...command, warrant: blank }, ...rest)
        },
    ),
  /** Q12: a new user with the name of a dropped one inherits that user's rows. */
  namesOwnRows: () =>
    patch(internalCommands.changeAccount, 'execute', (execute) => (context, args) => {
      const row = Buffer.from(args[2] as Buffer)
      writeU32(row, INCARNATION_AT, 0)
      return execute(context, [...args.slice(0, 2), row])
    }),
  /** Q12: the owner whose rows a statement reaches is cached with the table. */
  ownerKeptWithTable: () => {
    const kept = new WeakMap<object, TablePlaces>()
    return patch(TablePlaces, 'reachedBy', (reachedBy) => (user, table) => {
      const places = kept.get(table) ?? reachedBy(user, table)
      if (isOwned(table)) kept.set(table, places)
      return places
    })
  },
  /** A node never updates its cached accounts. */
  accountsNotFollowed: () => patch(KnownAccounts.prototype, 'apply', () => () => {}),
  /** A node keeps its cached accounts after installing a snapshot. */
  accountsOutliveSnapshot: () => patch(KnownAccounts.prototype, 'forgetAll', () => () => {}),
  /** A live query keeps using the account as it was when the query began. */
  liveOutlivesAccount: () =>
    patch(
      LiveHub.prototype,
      'open',
      (open) =>
        function (this: LiveHub, request, options, sink) {
          const { name, account } = options.principal
          const frozen = account === null ? null : { name, now: account.now, hold: () => () => {} }
          return open.call(this, request, { ...options, principal: { name, account: frozen } }, sink)
        },
    ),
  /** Q12: changes are sent to any subscriber of the table, not only to their owner. */
  toldOfOthers: () => {
    const listening = new WeakMap<LiveHub, ByteString>()
    const undoJoin = patch(
      LiveHub.prototype,
      'join',
      (join) =>
        function (this: LiveHub, plan, member) {
          if (plan.owner !== '') listening.set(this, plan.places.prefix)
          return join.call(this, plan, member)
        },
    )
    const undoEffects = patch(
      LiveHub.prototype,
      'effects',
      (effects) =>
        function (this: LiveHub, told) {
          const prefix = listening.get(this)
          const rows = told.rows.map((row) => (prefix === undefined ? row : { ...row, prefix }))
          effects.call(this, { ...told, rows })
        },
    )
    return () => {
      undoEffects()
      undoJoin()
    }
  },
} satisfies Record<string, () => () => void>

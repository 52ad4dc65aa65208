/** Known mistakes of accounts and of rows that have owners, planted as those of planted.ts are. */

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

/** Of an account's row, behind its format, flags and role. */
const INCARNATION_AT = 3

export const peopleMistakes = {
  /** A write is judged where it is given, and not once more where it takes effect. */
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
  /** Q12: whoever gets the name of somebody who was dropped gets his rows. */
  namesOwnRows: () =>
    patch(internalCommands.changeAccount, 'execute', (execute) => (context, args) => {
      const row = Buffer.from(args[2] as Buffer)
      writeU32(row, INCARNATION_AT, 0)
      return execute(context, [...args.slice(0, 2), row])
    }),
  /** Q12: whose rows a statement reaches is kept with the table's plan. */
  ownerKeptWithTable: () => {
    const kept = new WeakMap<object, TablePlaces>()
    return patch(TablePlaces, 'reachedBy', (reachedBy) => (user, table) => {
      const places = kept.get(table) ?? reachedBy(user, table)
      if (isOwned(table)) kept.set(table, places)
      return places
    })
  },
  /** A node goes by accounts as they were when it first met them. */
  accountsNotFollowed: () => patch(KnownAccounts.prototype, 'apply', () => () => {}),
  /** The same of those that changed while it was away, and got another node's state. */
  accountsOutliveSnapshot: () => patch(KnownAccounts.prototype, 'forgetAll', () => () => {}),
  /** A live query goes by the account with which it began. */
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
  /** Q12: changes are told to whoever listens to the table, and not to their owner alone. */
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

/** Internal commands of the lock table (P13, P18). Their arguments and replies are in lock-codec.ts. */

import { limits } from '../../protocol/limits.ts'
import { integerReply, isErrorReply, OK_REPLY } from '../../protocol/reply.ts'
import { decodeDraws, type SequenceDraw } from '../../sql/write-format/draw-request.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { BUSY_PERIOD_LEVEL, TRANSACTIONS_LEVEL } from '../history/versions.ts'
import { schemaCommands } from '../tables/commands.ts'
import { applyDraws, areAsExpected } from '../write-plans/draw.ts'
import {
  decodeHeld,
  decodeLockOrder,
  decodeReleaseOrder,
  HOLDER_ENDED,
  type LockOrder,
  NO_ROOM_FOR_HOLDER,
} from './lock-codec.ts'
import { LOCK_KINDS } from './lock-request.ts'
import type { StoredHolder } from './lock-store.ts'

/** Meter charge for decoding requests. */
const ORDER_BYTE_COST = 20
const SCHEMA_CHANGED = integerReply(1)

/** Without an argument it does nothing but renew the lease, as every command of a node does. */
const takeLocks = internalCommand(62, 'internal|lock', {
  syntax: '[order:string] [draws:string]',
  does: 'write',
  level: TRANSACTIONS_LEVEL,
  summary: 'Takes SQL locks, or queues for one.',
  execute: (context, [bytes, draws]) => {
    if (bytes === undefined) return OK_REPLY
    context.meter.reportCharges()
    context.meter.charge(bytes.length * ORDER_BYTE_COST)
    const { lockTable, sender } = context
    const order = decodeLockOrder(bytes)
    let holder = holderOf(context, order.holder)
    if (holder === null) {
      if (order.client === null) return HOLDER_ENDED
      holder = lockTable.create({ session: sender.id, number: order.holder }, sender.peerId, order.client)
      if (holder === null) return NO_ROOM_FOR_HOLDER
    }
    if (holder.transactionId === 0 && context.hasTransactionIds && needsTransactionId(order))
      lockTable.store.setTransactionId(holder, context.tables.takeTransactionId())
    if (draws !== undefined) return lockAndDraw(context, holder, order, decodeDraws(draws))
    lockTable.lock(holder, order, context.stampMs)
    // R20: stored locks need room in the entry.
    context.mayGrow ||= context.staged > 0
    const name = order.requests[0]?.name
    if (name?.[0] === LOCK_KINDS.snapshot && holder.result.status === 'done')
      context.effects.exported(name.slice(1))
    return OK_REPLY
  },
})

/**
 * D21: an order without requests asks only for the id. Advisory locks and exported snapshots take none, because they
 * may be held for hours, and the oldest id holds back whoever reads an outbox.
 */
function needsTransactionId({ scope, requests: [first] }: LockOrder): boolean {
  const kind = first?.name[0]
  return scope === 'transaction' && kind !== LOCK_KINDS.advisory && kind !== LOCK_KINDS.snapshot
}

/**
 * O15: the order begins with the shared locks of tables and sequences, and values are drawn only under those. The other
 * names may consist of the expected values, so they are locked only if the holder gets exactly these. The reply is that
 * of `draw`, or OK if nothing was drawn.
 */
function lockAndDraw(
  context: CommandContext,
  holder: StoredHolder,
  order: Required<LockOrder>,
  draws: readonly SequenceDraw[],
): Buffer {
  const objects = order.requests.filter(({ mode }) => mode === 'shared').length
  const wanted = areAsExpected(context, draws) ? order.wanted : objects
  context.lockTable.lock(holder, { ...order, wanted }, context.stampMs)
  if (holder.result.index < objects) return OK_REPLY
  context.locks.holder = holder
  const reply = applyDraws(
    context,
    draws.map((draw) => ({ ...draw, expected: null })),
    false,
  )
  return isErrorReply(reply) ? OK_REPLY : reply
}

const releaseLocks = internalCommand(63, 'internal|release', {
  syntax: 'order:string',
  does: 'write',
  isNeverRefused: true,
  level: TRANSACTIONS_LEVEL,
  summary: 'Releases SQL locks, or ends their holder.',
  execute: (context, [bytes]) => {
    const order = decodeReleaseOrder(bytes as Buffer)
    const holder = holderOf(context, order.holder)
    if (holder === null) return HOLDER_ENDED
    context.lockTable.release(holder, order.command, order)
    return OK_REPLY
  },
})

const endHolders = internalCommand(64, 'internal|endholders', {
  syntax: 'session:string',
  does: 'write',
  isNeverRefused: true,
  level: TRANSACTIONS_LEVEL,
  summary: 'Ends the lock holders of a node whose lease has expired.',
  execute: ({ lockTable, stampMs }, [session]) => {
    lockTable.endIfExpired(Number(`${session}`), stampMs)
    return OK_REPLY
  },
})

/** A read is not in the log, so this command adds its highest possible cost to the busy period. */
const announceRead = internalCommand(99, 'internal|announce', {
  syntax: '',
  does: 'write',
  isNeverRefused: true,
  level: BUSY_PERIOD_LEVEL,
  summary: 'Extends the leases of lock holders before an expensive read.',
  execute: ({ meter }) => {
    meter.charge(limits.commandCost)
    return OK_REPLY
  },
})

/** A write that does not succeed keeps the holder's locks, because the gateway node may send it again (P14). */
const held = internalCommand(65, 'internal|held', {
  runsCommands: true,
  syntax: 'order:string command:string',
  does: 'write',
  level: TRANSACTIONS_LEVEL,
  summary: 'Runs a write as a lock holder.',
  execute: (context, args) => {
    const { holder: number, command, after, inner } = decodeHeld(args)
    const holder = holderOf(context, number)
    if (holder === null) return HOLDER_ENDED
    context.locks.holder = holder
    const reply = context.runInner(inner)
    if (!isSuccess(inner.code, reply)) return reply
    const { lockTable } = context
    if (after === 'keep') lockTable.complete(holder, command)
    else if (after === 'end') lockTable.end([holder])
    else lockTable.release(holder, command, { kind: 'transaction', from: 0 })
    return reply
  },
})

/** A schema change reports that it has changed nothing with an integer other than 1. */
function isSuccess(code: number, reply: Buffer): boolean {
  const isSchemaOutcome = code === schemaCommands.changeSchema.code && reply[0] === SCHEMA_CHANGED[0]
  return isSchemaOutcome ? reply.equals(SCHEMA_CHANGED) : !isErrorReply(reply)
}

function holderOf({ lockTable, sender }: CommandContext, number: number): StoredHolder | null {
  return lockTable.holder(sender.id, number)
}

export const lockCommands = { takeLocks, releaseLocks, endHolders, announceRead, held }

/** The command of logical replication (D5). Its first argument names one of the operations below. */

import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, integerReply, OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { DEFAULT_DATABASE_OID } from '../../sql/schema/oids.ts'
import type { LogicalMessage } from '../../sql/write-format/commit-request.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { REPLICATION_LEVEL } from '../history/versions.ts'
import { slotLock } from '../locks/lock-request.ts'
import { CommandAborted } from '../state/abort.ts'
import type { ReplicationSlot, ReplicationView } from './replication-log.ts'

/** The arguments of each operation. Positions and OIDs are decimal numbers. */
interface ReplicationOrders {
  /** D6: the slot is unfinished until its first `confirm`. */
  create: [name: string, database: number, isTemporary: 0 | 1]
  confirm: [name: string, position: number]
  drop: [name: string]
  /** A message outside any transaction. It replies with the position of its end. */
  emit: [database: number, prefix: string, content: Buffer]
  /** `keptBytes` is max_slot_wal_keep_size, or -1 for no limit. */
  trim: [keptBytes: number]
}

type Operation = (context: CommandContext, args: readonly Buffer[]) => Buffer

const OPERATIONS: Readonly<Record<keyof ReplicationOrders, Operation>> = {
  create: withSlotLock(({ replication, tables }, name, [oid, isTemporary]) => {
    const database = Number(`${oid}`)
    if (replication.slot(name) !== null) throw new SqlFailure('SLOT_EXISTS', [name])
    if (replication.slots.length >= limits.replicationSlots)
      throw new SqlFailure('TOO_MANY_SLOTS', [`${limits.replicationSlots}`])
    if (database !== DEFAULT_DATABASE_OID && tables.definitions.objectByOid(database)?.kind !== 'database')
      throw new SqlFailure('SCHEMA_CONFLICT')
    const confirmed = replication.end
    const added = {
      name,
      database,
      state: 'unfinished',
      isTemporary: `${isTemporary}` === '1',
      confirmed,
    } as const
    replication.changeSlots((slot) => slot, added)
  }),
  confirm: withSlotLock((context, name, [position]) => advance(context, name, Number(`${position}`))),
  drop: withSlotLock(({ replication }, name) => {
    if (replication.slot(name) === null) throw new SqlFailure('UNKNOWN_SLOT', [name])
    replication.changeSlots((slot) => (slot.name === name ? null : slot))
  }),
  emit(context, [database, prefix, content]) {
    logMessage(
      context,
      { database: Number(`${database}`), prefix: `${prefix}`, content: content as Buffer },
      false,
    )
    context.replication.endTransaction()
    return integerReply(context.replication.end)
  },
  trim({ replication, growthRefused }, [keptBytes]) {
    replication.changeSlots((slot) =>
      isTooFarBehind(replication, slot, growthRefused, Number(`${keptBytes}`))
        ? { ...slot, state: 'lost' }
        : slot,
    )
    replication.trim()
    return OK_REPLY
  },
}

/** All operations do a bounded amount of work. */
export const replicate = internalCommand(18, 'internal|replication', {
  syntax: 'operation:string [argument:string]...',
  does: 'write',
  isNeverRefused: true,
  level: REPLICATION_LEVEL,
  summary: 'Changes a replication slot, logs a message, or trims the replication log.',
  execute: (context, [operation, ...args]) =>
    OPERATIONS[`${operation}` as keyof ReplicationOrders](context, args),
})

export function replicationArguments<Name extends keyof ReplicationOrders>(
  operation: Name,
  ...args: ReplicationOrders[Name]
): Buffer[] {
  return [operation, ...args].map((arg) => (Buffer.isBuffer(arg) ? arg : Buffer.from(`${arg}`)))
}

/** Nobody could read a message of a database without slots. */
export function logMessage(context: CommandContext, message: LogicalMessage, isInTransaction: boolean): void {
  if (!context.replication.hasSlotIn(message.database)) return
  if (context.growthRefused) throw new CommandAborted(errorCodeReply('DISK_FULL'))
  context.replication.add({ kind: 'message', ...message }, isInTransaction)
}

/** Whether the slot must be given up to free its part of the log. */
export function isTooFarBehind(
  { end }: ReplicationView,
  { state, confirmed }: ReplicationSlot,
  areDisksFull: boolean,
  keptBytes: number,
): boolean {
  const lag = end - confirmed
  const exceedsSetting = keptBytes >= 0 && lag > keptBytes
  return state !== 'lost' && (exceedsSetting || (areDisksFull && lag >= limits.replicationFullDiskBytes))
}

/** P13: only the holder of a slot's lock can change it, so a node that has lost the lock confirms nothing. */
function withSlotLock(
  run: (context: CommandContext, name: string, args: readonly Buffer[]) => void,
): Operation {
  return (context, [first, ...args]) => {
    const name = `${first}`
    try {
      if (!context.locks.holds(slotLock(name), 'session')) throw new SqlFailure('LOCKS_LOST')
      run(context, name, args)
      return OK_REPLY
    } catch (error) {
      if (error instanceof SqlFailure) return failedReply(error, 0)
      throw error
    }
  }
}

/** A slot never moves back, nor beyond the log. */
function advance({ replication }: CommandContext, name: string, position: number): void {
  const slot = replication.slot(name)
  if (slot === null) throw new SqlFailure('UNKNOWN_SLOT', [name])
  if (slot.state === 'lost') throw new SqlFailure('SLOT_LOST', [name])
  const confirmed = Math.max(slot.confirmed, Math.min(position, replication.end))
  replication.changeSlots((each) => (each === slot ? { ...slot, state: 'ready', confirmed } : each))
}

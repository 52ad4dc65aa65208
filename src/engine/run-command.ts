/** Command dispatch: the checks that the engine applies around every command's implementation. */

import { AssertionError } from '../lib/assert.ts'
import { wrongArity } from '../protocol/arguments.ts'
import { hasArity } from '../protocol/check-command.ts'
import { commandKeys } from '../protocol/command-keys.ts'
import type { DecodedCommand } from '../protocol/commands.ts'
import { limits } from '../protocol/limits.ts'
import { errorCodeReply, errorReply, isErrorReply } from '../protocol/reply.ts'
import { decodeInner } from '../protocol/transaction.ts'
import type { CommandRow } from './commands/command.ts'
import {
  commandRow,
  INTERNAL_CODE_MAX,
  internalCommands,
  WRITE_PLAN_CODES,
} from './commands/command-table.ts'
import { addsData, grows, writesRecords } from './commands/growth.ts'
import type { CommandContext } from './context.ts'
import { CACHE_FULL, growsKeys, isCacheFull, TRANSACTION_REFUSED } from './eviction/refusal.ts'
import { errorAtLevel } from './history/error-texts.ts'
import { KEYED_DRAWS_LEVEL, ORDERS_LEVEL } from './history/versions.ts'
import { checkOwnKeys } from './shards/own-rows.ts'
import { CommandAborted } from './state/abort.ts'

const DISK_FULL = errorCodeReply('DISK_FULL')
const ENTRY_FULL = errorCodeReply('OVERLOADED', 'too much would be written at once')
const NOT_IN_TRANSACTION = errorReply('ERR command is not possible inside MULTI')

/** A larger DEL reaches the log only if its gateway could not split it, as under an idempotency key. */
export function liftMeterIfExempt({ meter }: CommandContext, row: CommandRow, args: readonly Buffer[]): void {
  if (row.isNeverRefused && args.length <= limits.atomicDeleteKeys) meter.begin(false)
}

/** Runs one command of a transaction. Its failure does not affect the others. */
export function runInner(context: CommandContext, command: DecodedCommand): Buffer {
  const row = commandRow(command.code)
  // SQL writes, setval(), the lock command and CONSUME can run under an idempotency key, just as client commands can.
  const isClients =
    row.code > INTERNAL_CODE_MAX ||
    WRITE_PLAN_CODES.includes(row.code) ||
    row === internalCommands.commit ||
    row === internalCommands.joinLock ||
    row === internalCommands.claimMessages ||
    (row === internalCommands.draw && context.engineLevel >= KEYED_DRAWS_LEVEL)
  // `held` wraps whatever a SQL session writes.
  if (!isClients && context.spec !== internalCommands.held) return NOT_IN_TRANSACTION
  if (context.spec === internalCommands.once) liftMeterIfExempt(context, row, command.args)
  context.spec = row
  context.database = command.database
  context.work.legacy?.nextCommand()
  const reply = execute(context, row, command.args)
  context.work.endInner(reply)
  return reply
}

export function execute(context: CommandContext, row: CommandRow, args: readonly Buffer[]): Buffer {
  if (!hasArity(row, args.length)) return wrongArity(row)
  if (context.sharding.isShard) checkOwnKeys(context, commandKeys(row, args))
  if (context.growthRefused && grows(row, args)) return DISK_FULL
  if (context.usage.limit.bytes > 0 && exceedsLimit(context, row, args))
    return row === internalCommands.exec ? TRANSACTION_REFUSED : CACHE_FULL
  if (context.isMetered) context.mayGrow ||= addsData(row)
  else if (context.rows.legacyEntryIsFull && writesRecords(row)) return ENTRY_FULL
  if (row.group !== 'internal') context.work.command(args)
  const staged = context.staged
  if (row.isTaking && context.engineLevel >= ORDERS_LEVEL) context.isTaking = true
  const reply = row.execute(context, args)
  // As in Redis, what a script did before it failed stays.
  if (isErrorReply(reply) && context.staged !== staged && row.group !== 'scripting') {
    throw new AssertionError(`Failed ${row.name} left changes behind`)
  }
  // A command that runs others passes on errors that are already converted, or that a script made up.
  return row.runsCommands ? reply : errorAtLevel(context.engineLevel, reply)
}

/** D15: a transaction is refused as a whole if one of its commands would be. */
function exceedsLimit(context: CommandContext, row: CommandRow, args: readonly Buffer[]): boolean {
  if (row !== internalCommands.exec) return isCacheFull(context) && growsKeys(row)
  return (
    context.usage.limit.databases.some((database) => isCacheFull(context, database)) &&
    decodeInner(args).some(
      ({ code, database }) => isCacheFull(context, database) && growsKeys(commandRow(code)),
    )
  )
}

/**
 * R20: undoes a whole command, transaction or script when earlier commands have filled its entry. This is checked after
 * it has run, so the answer is TRYAGAIN only for a command that fits into another entry.
 */
export function checkRoomInEntry({ mayGrow, rows }: CommandContext): void {
  if (mayGrow && rows.entryIsFull && rows.changes > 0) throw new CommandAborted(ENTRY_FULL)
}

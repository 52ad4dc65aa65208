/**
 * Builders with which frontends turn MULTI … EXEC and WATCH into single commands. A transaction that only reads is
 * itself a read, and needs no log entry.
 */
import type { Command } from '../../protocol/commands.ts'
import { encodeTransaction, type WatchedKey } from '../../protocol/transaction.ts'
import { internalCommands } from '../commands/command-table.ts'

/** True when none of `commands` can change anything: the transaction may be executed as a read. */
export function isReadOnly(commands: readonly Command[]): boolean {
  return commands.every((command) => command.spec.kind === 'read')
}

/**
 * One command for the whole transaction. Its reply is that of EXEC: an array, or a null array if a watched key changed.
 * Every command must be a read or write that passed checkCommand(); the frontend handles local commands.
 */
export function transactionCommand(watched: readonly WatchedKey[], commands: readonly Command[]): Command {
  const spec = isReadOnly(commands) ? internalCommands.execRead : internalCommands.exec
  return { spec, database: 0, args: encodeTransaction(watched, commands) }
}

/**
 * A read that replies with the tokens that the transaction will compare (R14): each key's modRevision or, for an absent
 * or expired key, the negated revision of the state.
 */
export function watchCommand(database: number, keys: readonly Buffer[]): Command {
  return { spec: internalCommands.watch, database, args: keys }
}

/** How doors make the KV command (protocol/kv.ts): a read when nothing in it changes anything. */
import type { Command, CommandSpec } from '../../protocol/commands.ts'
import { encodeKv, type KvRequest } from '../../protocol/kv.ts'
import { internalCommands } from '../commands/command-table.ts'

/**
 * The command of a request that checkKv() passed; decodeKvReply() reads its reply. Without a write it costs no log
 * entry, unless it has an idempotency key: its repeats get the first answer, too (R13).
 */
export function kvCommand(database: number, request: KvRequest): Command {
  return { spec: kvSpec(request), database, args: encodeKv(request) }
}

const NO_ARGS = encodeKv({ compares: [], then: [], otherwise: [], idempotency: null })

/** Reads nothing: its reply says that the state as a whole may be read, because nothing in it is due (R12). */
export function stateCommand(database: number): Command {
  return { spec: internalCommands.kvRead, database, args: NO_ARGS }
}

/** Whether a command was made by stateCommand(). */
export function isStateCommand(command: Command): boolean {
  return command.args === NO_ARGS
}

/** Puts grow data (R6); updates and deletions go on when growth is refused. */
function kvSpec({ then, otherwise, idempotency }: KvRequest): CommandSpec {
  const operations = [...then, ...otherwise]
  if (operations.some((one) => one.kind === 'put' && one.expiry.kind === 'lease'))
    return internalCommands.kvLeased
  if (operations.some(({ kind }) => kind === 'put')) return internalCommands.kvPut
  const isRead = idempotency === null && operations.every(({ kind }) => kind === 'get')
  return isRead ? internalCommands.kvRead : internalCommands.kv
}

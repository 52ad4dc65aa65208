/** Builder of the KV command (protocol/kv.ts) for frontends. A request that changes nothing becomes a read. */
import type { Command, CommandSpec } from '../../protocol/commands.ts'
import { encodeKv, type KvRequest } from '../../protocol/kv.ts'
import { internalCommands } from '../commands/command-table.ts'

/**
 * The command for a request that passed checkKv(); decodeKvReply() decodes its reply. A request without writes needs no
 * log entry, unless it has an idempotency key, because its retries must get the first reply too (R13).
 */
export function kvCommand(database: number, request: KvRequest): Command {
  return { spec: kvSpec(request), database, args: encodeKv(request) }
}

const NO_ARGS = encodeKv({ compares: [], then: [], otherwise: [], idempotency: null })

/** A read of no keys. Its reply means that the whole state may be read, because no expiry is pending (R12). */
export function stateCommand(database: number): Command {
  return { spec: internalCommands.kvRead, database, args: NO_ARGS }
}

/** Whether a command was made by stateCommand(). */
export function isStateCommand(command: Command): boolean {
  return command.args === NO_ARGS
}

/** Puts grow data (R6). Updates and deletes are still allowed while growth is rejected. */
function kvSpec({ then, otherwise, idempotency }: KvRequest): CommandSpec {
  const operations = [...then, ...otherwise]
  if (operations.some((one) => one.kind === 'put' && one.expiry.kind === 'lease'))
    return internalCommands.kvLeased
  if (operations.some(({ kind }) => kind === 'put')) return internalCommands.kvPut
  const isRead = idempotency === null && operations.every(({ kind }) => kind === 'get')
  return isRead ? internalCommands.kvRead : internalCommands.kv
}

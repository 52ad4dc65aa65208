/** Builders of the exactly-once commands (protocol/once.ts) for frontends. */
import type { Command } from '../../protocol/commands.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { encodeIdempotency, encodeOnce } from '../../protocol/once.ts'
import { internalCommands } from '../commands/command-table.ts'

/** `command` must be a read or write that passed checkCommand(). decodeOnceReply() decodes the reply. */
export function onceCommand(idempotency: KvIdempotency, command: Command): Command {
  return { spec: internalCommands.once, database: command.database, args: encodeOnce(idempotency, command) }
}

/** Looks a key up. The reply is that of a repeat, or DISK_FULL when the key has none. */
export function recallCommand(idempotency: KvIdempotency): Command {
  return {
    spec: internalCommands.onceRefused,
    database: 0,
    args: [encodeIdempotency(idempotency), Buffer.alloc(0)],
  }
}

/** Stores `reply` under a key. If the key has a reply already, that one is returned as a repeat. */
export function rememberCommand(idempotency: KvIdempotency, reply: Buffer, shortReply: Buffer): Command {
  return {
    spec: internalCommands.remember,
    database: 0,
    args: [encodeIdempotency(idempotency), reply, shortReply],
  }
}

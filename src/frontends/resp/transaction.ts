/**
 * The commands that a connection has queued in MULTI. The cluster sees nothing until EXEC, which it receives as one
 * command.
 */
import { checkCommand } from '../../protocol/check-command.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import { BUFFER_BYTES } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, errorReply } from '../../protocol/reply.ts'
import type { CommandEntry } from '../registry/commands.ts'

/** Redis' error, for the commands that it forbids too. */
const NOT_ALLOWED = errorReply('ERR Command not allowed inside a transaction')

export interface QueuedCommand {
  readonly entry: CommandEntry
  readonly args: readonly Buffer[]
}

/** The executor's command for a queued command, or null if it is purely local. */
export function remoteSpec({ local, spec }: CommandEntry): CommandSpec | null {
  return local === null ? spec : (local.remote?.spec ?? null)
}

/** The executor runs it as the client gave it, and its reply is the client's. */
export function isPassThrough({ entry: { local, spec } }: QueuedCommand): boolean {
  return local === null || local.remote?.spec === spec
}

export class QueuedTransaction {
  readonly commands: QueuedCommand[] = []
  #bytes = 0
  /** A command was rejected while being queued, so EXEC discards the transaction. */
  isBroken = false
  readonly #hold: (bytes: number) => Buffer | null

  /** `hold` counts memory, or returns an error reply. */
  constructor(hold: (bytes: number) => Buffer | null) {
    this.#hold = hold
  }

  /** Queues a command of size `bytes`, or returns the error reply. */
  offer(entry: CommandEntry, args: readonly Buffer[], bytes: number): Buffer | null {
    const { local, spec } = entry
    if (local?.inTransaction === 'refuse') return local.refusal ?? notInside(spec)
    const refusal = local === null ? checkCommand({ spec, database: 0, args }) : null
    if (refusal !== null) return refusal
    this.#bytes += bytes
    if (this.#bytes > limits.multiBytes || this.commands.length >= limits.multiCommands) {
      return errorCodeReply(
        'TOO_LARGE',
        `a transaction may contain at most ${limits.multiCommands} commands and ${limits.multiBytes} bytes`,
      )
    }
    const noRoom = this.#hold(bytes + BUFFER_BYTES * (1 + args.length))
    if (noRoom !== null) return noRoom
    // Copied: a transaction may stay open for long, and views would keep whole chunks of the stream.
    this.commands.push({ entry, args: args.map((arg) => Buffer.from(arg)) })
    return null
  }
}

function notInside({ name, flags }: CommandSpec): Buffer {
  if (flags.includes('no_multi')) return NOT_ALLOWED
  const words = name.toUpperCase().replace('|', ' ')
  return errorReply(`ERR ${words} is not allowed inside a transaction; send it before MULTI or after EXEC`)
}

/** Command abort: ends a command that has already staged changes, and undoes them. */
import type { Resource } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'

/**
 * Thrown by a command and caught only by the engine. Everything that the command or its enclosing transaction did is
 * dropped, and the error `reply` is returned.
 */
export class CommandAborted extends Error {
  readonly reply: Buffer

  constructor(reply: Buffer) {
    super(reply.toString('latin1'))
    this.reply = reply
  }
}

const LIMITS: Readonly<Record<Resource, string>> = {
  cpu: `about ${limits.commandCost / 1e9} seconds of CPU time`,
  memory: `${limits.commandMemoryBytes / 2 ** 20} MiB of memory`,
}

/** The reply to a command that the cost meter ended. */
export function costLimitReply(resource: Resource): Buffer {
  return errorCodeReply(
    'TOO_LARGE',
    `the command needs more than ${LIMITS[resource]}; nothing was changed: send fewer keys, elements or commands at once, or keep the key smaller`,
  )
}

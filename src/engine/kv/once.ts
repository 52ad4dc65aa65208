/** Exactly-once execution under an idempotency key (protocol/once.ts). The first reply is stored for retries. */

import type { KvIdempotency } from '../../protocol/kv.ts'
import { decodeIdempotency, decodeOnce, encodeOnceReply } from '../../protocol/once.ts'
import { errorCodeReply, isErrorReply, OK_REPLY } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { errorAtLevel } from '../history/error-texts.ts'
import { RESULTS_LEVEL } from '../history/versions.ts'
import { CommandAborted } from '../state/abort.ts'

const REUSED = errorCodeReply('IDEMPOTENCY_REUSED')
/** What a retry gets instead of a reply that was too large to store. */
const NOT_KEPT = errorCodeReply('REPLY_NOT_KEPT')
const DISK_FULL = errorCodeReply('DISK_FULL')

/**
 * An error that changed nothing is not remembered, because a repeat may fare better, and its reply is not wrapped.
 * With an empty key nothing is remembered: the caller only learns from the wrapping whether a failed script wrote.
 */
export const once = internalCommand(13, 'internal|once', {
  runsCommands: true,
  syntax: 'idempotency:string command:string',
  does: 'write',
  summary: 'Runs a command that takes effect once.',
  execute: (context, args) => {
    const { idempotency, command } = decodeOnce(args)
    const hasKey = idempotency.key.length > 0 || context.engineLevel < RESULTS_LEVEL
    const repeated = hasKey ? replyToRepeat(context, idempotency) : null
    if (repeated !== null) return repeated
    const { staged } = context
    const changes = changesOf(context)
    const reply = context.runInner(command)
    if (isErrorReply(reply) && changesOf(context) === changes) {
      if (context.staged === staged) return reply
      // The failed script was added to the cache. That is undone too, so that the error has no effect at all.
      throw new CommandAborted(reply)
    }
    if (hasKey) context.idempotency.remember(context, idempotency, reply, NOT_KEPT)
    return encodeOnceReply(false, reply)
  },
})

/** Stores a reply that the gateway made, unless the key has one. `short` replaces it when there is no room. */
export const remember = internalCommand(16, 'internal|remember', {
  syntax: 'idempotency:string reply:string short:string',
  does: 'write',
  level: RESULTS_LEVEL,
  summary: 'Stores the reply for retries of a request.',
  execute: (context, [key, reply, shortReply]) => {
    const idempotency = decodeIdempotency(key as Buffer)
    const repeated = replyToRepeat(context, idempotency)
    if (repeated !== null) return repeated
    context.idempotency.remember(context, idempotency, reply as Buffer, shortReply as Buffer)
    return encodeOnceReply(false, OK_REPLY)
  },
})

/** Looks a key up. Also replaces `once` when that is rejected for lack of disk space (R6). Never logged. */
export const onceRefused = internalCommand(14, 'internal|oncerefused', {
  syntax: 'idempotency:string command:string',
  does: 'read',
  summary: 'Answers a retry of a command that takes effect once.',
  execute: (context, [key]) => replyToRepeat(context, decodeIdempotency(key as Buffer)) ?? DISK_FULL,
})

/** Grows when the command changes something. Below version 10, caching a script counts too, and publishing does not. */
function changesOf(context: CommandContext): number {
  return context.engineLevel < RESULTS_LEVEL ? context.staged : context.revision + context.effects.published
}

/** The reply for a retry; null if the idempotency key is new. */
export function replyToRepeat(context: CommandContext, idempotency: KvIdempotency): Buffer | null {
  const known = context.idempotency.recall(context, idempotency)
  if (known.kind === 'fresh') return null
  if (known.kind === 'conflict') return errorAtLevel(context.engineLevel, REUSED)
  return known.reply.equals(NOT_KEPT) ? NOT_KEPT : encodeOnceReply(true, known.reply)
}

/** EXEC and WATCH in the engine. A transaction is a single command that carries the tokens of its watched keys. */

import { AssertionError } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { decodeReceivers, RECEIVERS_CODE } from '../../protocol/receivers.ts'
import { arrayReply, errorCodeReply, integerReply, NULL_ARRAY_REPLY } from '../../protocol/reply.ts'
import { decodeInner, decodeWatched } from '../../protocol/transaction.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { FIXES_17_LEVEL, REDIS_7_LEVEL } from '../history/versions.ts'
import { joinedReply } from '../sessions/needed-replies.ts'
import { CommandAborted } from '../state/abort.ts'
import { forecastCost } from '../values/string/cost-forecast.ts'

const TOO_LARGE = errorCodeReply(
  'TOO_LARGE',
  `the replies of a transaction exceed ${limits.multipleReplyBytes} bytes; nothing was changed: read less in one transaction`,
)

/** A transaction looks ahead only once it has used this share of the cost limit, and then at growing intervals. */
const FIRST_FORECAST = 0.01

/** Returns all replies in order, or a null array if a watched key changed. One command's error stops no other. */
function execute(context: CommandContext, args: readonly Buffer[]): Buffer {
  for (const { database, modRevision, key } of decodeWatched(args)) {
    if (hasChangedSince(context, database, key, modRevision)) return NULL_ARRAY_REPLY
  }
  let bytes = 0
  const { effects, meter, scripts } = context
  const commands = decodeInner(args)
  const hasReceivers = commands[0]?.code === RECEIVERS_CODE
  if (hasReceivers) scripts.receivers = decodeReceivers(commands.shift()?.args ?? [])
  let forecastAt = limits.commandCost * FIRST_FORECAST
  const replies = commands.map((command, index) => {
    if (meter.cost > forecastAt && context.engineLevel >= FIXES_17_LEVEL) {
      meter.expect(forecastCost(context, commands.slice(index)))
      forecastAt = 4 * meter.cost
    }
    effects.commandIndex = index
    const reply = context.runInner(command)
    bytes += reply.length
    if (bytes > limits.multipleReplyBytes) throw new CommandAborted(TOO_LARGE)
    // The reply, and its copy in that of the transaction.
    meter.hold(2 * reply.length)
    return reply
  })
  effects.commandIndex = 0
  scripts.abortIfCountsMissing()
  return joinedReply(context, replies, bytes)
}

export const exec = internalCommand(3, 'internal|exec', {
  runsCommands: true,
  syntax: 'part:string...',
  does: 'write',
  summary: 'Runs a transaction.',
  execute,
})

export const execRead = internalCommand(4, 'internal|execread', {
  runsCommands: true,
  syntax: 'part:string...',
  does: 'read',
  summary: 'Runs a read transaction.',
  execute,
})

/** Returns the tokens that EXEC compares: each key's modRevision, or the negated revision if it is absent. */
export const watch = internalCommand(5, 'internal|watch', {
  syntax: 'key:key...',
  does: 'read',
  summary: 'Returns the revisions of keys.',
  execute: (context, args) => arrayReply(args.map((key) => integerReply(watchTokenOf(context, key)))),
})

/** Carries the subscriber counts for the scripts of a transaction. `exec` consumes it. */
export const receivers = internalCommand(RECEIVERS_CODE, 'internal|receivers', {
  syntax: 'count:string...',
  does: 'write',
  level: REDIS_7_LEVEL,
  summary: 'Passes subscriber counts to scripts.',
  execute: () => {
    throw new AssertionError('Cannot execute this as a command')
  },
})

/**
 * A watch token is what WATCH records for a key and EXEC compares (R14): the key's modRevision or, for an absent or
 * expired key, the negated revision of the state.
 */
function watchTokenOf(context: CommandContext, key: Buffer): number {
  return context.header(key)?.modRevision ?? 0 - context.revision
}

/**
 * True if the key has changed since watchTokenOf() returned `token`. Creating and deleting it again is a change too.
 */
function hasChangedSince(context: CommandContext, database: number, key: Buffer, token: number): boolean {
  return context.within(database, () => {
    const modRevision = context.header(key)?.modRevision ?? 0
    if (token > 0 || modRevision !== 0) return modRevision !== token
    const { record: due, physicalKey } = context.stored(key)
    if (due !== null) return due.modRevision > -token
    return context.presence.mayHaveComeAndGone(database, physicalKey, -token)
  })
}

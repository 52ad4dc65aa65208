/**
 * The outbox (M13): what a shard's commands have produced for the meta group. It is a numbered log, in which the first
 * byte of each body is its kind. The meta group's side is in delivery.ts.
 */

import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import { CommandAborted } from '../state/abort.ts'
import { OUTBOX } from './numbered-log.ts'

/** The numbers are stored. */
export const OutboxKind = { topicMessage: 1, notifications: 2, audit: 3, task: 4, published: 5 } as const
export type OutboxKind = (typeof OutboxKind)[keyof typeof OutboxKind]

/** Aborts the command if the outbox was full before it. Task results are always accepted. */
export function addToOutbox(context: CommandContext, kind: OutboxKind, ...content: readonly Buffer[]): void {
  appendToOutbox(context, kind, ...content)
  if (kind !== OutboxKind.task) checkRoom(context)
}

/** Like addToOutbox(), whether or not there is room. */
export function appendToOutbox(
  context: CommandContext,
  kind: OutboxKind,
  ...content: readonly Buffer[]
): void {
  const { sharding } = context
  const { trimmed, trimmedBytes, last, bytes } = sharding.outbox
  const size = OUTBOX.append(context, last + 1, trimmedBytes + bytes, [Buffer.from([kind]), ...content])
  sharding.update({ outbox: { trimmed, trimmedBytes, last: last + 1, bytes: bytes + size } })
}

/** One account's bulk write can fill the outbox at once, which must not stop the small writes of all others. */
function checkRoom({ sharding: { group, outbox, committed } }: CommandContext): void {
  const isSmall = outbox.bytes - committed.outbox.bytes <= limits.outboxSmallBytes
  const limit = isSmall ? limits.outboxBytesMax : limits.outboxBytes
  if (committed.outbox.bytes <= limit) return
  const detail = `shard ${group} has more than ${limit} bytes of undelivered messages`
  throw new CommandAborted(errorCodeReply('OVERLOADED', detail))
}

/**
 * Deletes items that a meta replica at catalog version `version` had received. A shard below that version keeps them,
 * because its next record may be a restore point (M20) at which the meta group did not have them yet.
 */
export function trimOutbox({ sharding, rows }: CommandContext, delivered: number, version: number): void {
  const { trimmed, trimmedBytes, last, bytes } = sharding.outbox
  const until = Math.min(delivered, last)
  if (sharding.version < version || until <= trimmed) return
  const { number, endBytes } = OUTBOX.remove(rows, trimmed, until)
  sharding.update({
    outbox: { trimmed: number, trimmedBytes: endBytes, last, bytes: trimmedBytes + bytes - endBytes },
  })
}

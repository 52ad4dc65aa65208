/**
 * Topic messages in a shard's outbox (M13). The meta group gives them their offsets when they arrive.
 *
 *   topic OID u32 | the topic's `clears` u64 | partition u32 | message (messages.ts)
 */

import { must } from '../../lib/assert.ts'
import { readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import { topicOf } from '../../sql/schema/topics.ts'
import type { CommandContext } from '../context.ts'
import { addToOutbox, appendToOutbox, OutboxKind } from '../shards/outbox.ts'
import { decodeContent, encodeMessage } from './messages.ts'
import type { AddressedMessage } from './partitions.ts'

const ADDRESS_SIZE = 16

/** With `isCommitted`, the change can no longer be refused, however long the outbox is. */
export function sendMessage(context: CommandContext, message: AddressedMessage, isCommitted = false): void {
  const { tables, stampMs, wallTime } = context
  const address = Buffer.allocUnsafe(ADDRESS_SIZE)
  writeU32(address, 0, message.topic)
  writeU64(address, 4, must(topicOf(tables.definitions, message.topic), 'topic').clears)
  writeU32(address, 12, message.partition)
  const encoded = encodeMessage(message, stampMs, message.timestampMs ?? wallTime.toWall(stampMs))
  const add = isCommitted ? appendToOutbox : addToOutbox
  add(context, OutboxKind.topicMessage, address, encoded)
}

/** Null if the topic has been dropped or cleared since the catalog version at which the shard wrote the message. */
export function receiveMessage({ tables }: CommandContext, item: Buffer): AddressedMessage | null {
  const topic = readU32(item, 0)
  if (topicOf(tables.definitions, topic)?.clears !== readU64(item, 4)) return null
  return { topic, partition: readU32(item, 12), ...decodeContent(item.subarray(ADDRESS_SIZE)) }
}

/**
 * Topic partitions (Q20): append-only logs of messages. Offsets start at 0, have no gaps and are never reused, so the
 * messages of a partition are exactly those from `first` to `next - 1`.
 */

import { must } from '../../lib/assert.ts'
import { type ByteString, readU64, writeU64 } from '../../lib/bytes.ts'
import type { TopicDefinition } from '../../sql/schema/objects.ts'
import type { CommandContext } from '../context.ts'
import type { Rows } from '../state/rows.ts'
import {
  decodeMessage,
  encodeMessage,
  MESSAGE_HEADER_BYTES,
  type MessageContent,
  readMessageHeader,
  type TopicMessage,
} from './messages.ts'
import { messageKey, messageRange, partitionAt, partitionKey, partitionRange } from './topic-keys.ts'

export interface PartitionState {
  readonly first: number
  readonly next: number
  /** The total size of the messages. */
  readonly bytes: number
  /** The log time of the first message, if there is one. */
  readonly firstMs: number
}

export interface AddressedMessage extends MessageContent {
  readonly topic: number
  readonly partition: number
  /** The wall time of the change, if an earlier command of a shard has made it. */
  readonly timestampMs?: number
}

const UNUSED: PartitionState = { first: 0, next: 0, bytes: 0, firstMs: 0 }
const STATE_BYTES = 32

/** `value` is null for a partition that never had a message. */
export function decodePartition(value: Buffer | null): PartitionState {
  if (value === null) return UNUSED
  return {
    first: readU64(value, 0),
    next: readU64(value, 8),
    bytes: readU64(value, 16),
    firstMs: readU64(value, 24),
  }
}

export function readPartition(rows: Rows, topic: number, partition: number): PartitionState {
  return decodePartition(rows.get(partitionKey(topic, partition)))
}

export function writePartition(rows: Rows, key: ByteString, state: PartitionState): void {
  const value = Buffer.allocUnsafe(STATE_BYTES)
  writeU64(value, 0, state.first)
  writeU64(value, 8, state.next)
  writeU64(value, 16, state.bytes)
  writeU64(value, 24, state.firstMs)
  rows.put(key, value)
}

/** How many messages of average size fit into `maxBytes`, and at least 1. Reading a header loads its whole block. */
export function countWithin({ first, next, bytes }: PartitionState, maxBytes: number): number {
  return bytes === 0 ? 1 : Math.max(1, Math.floor((maxBytes * (next - first)) / bytes))
}

export function appendMessages(context: CommandContext, messages: readonly AddressedMessage[]): void {
  const { rows, stampMs, wallTime } = context
  const keys = messages.map(({ topic, partition }) => partitionKey(topic, partition))
  const distinct = [...new Set(keys)]
  rows.need(distinct)
  const states = new Map(distinct.map((key) => [key, decodePartition(rows.get(key))]))
  const timestampMs = wallTime.toWall(stampMs)
  messages.forEach((message, at) => {
    const key = keys[at] as ByteString
    const { first, next, bytes, firstMs } = must(states.get(key), 'partition')
    const value = encodeMessage(message, stampMs, message.timestampMs ?? timestampMs)
    rows.put(messageKey(message.topic, message.partition, next), value)
    context.effects.topic(message.topic)
    states.set(key, {
      first,
      next: next + 1,
      bytes: bytes + value.length,
      firstMs: first === next ? stampMs : firstMs,
    })
  })
  for (const [key, state] of states) writePartition(rows, key, state)
}

/**
 * Up to `count` messages from offset `from`, or from the first one if that is later. They total at most `maxBytes`,
 * except that the first is returned whatever its size.
 */
export function readMessages(
  rows: Rows,
  topic: number,
  partition: number,
  from: number,
  count: number,
  maxBytes: number,
): TopicMessage[] {
  const state = readPartition(rows, topic, partition)
  const start = Math.max(from, state.first)
  const end = Math.min(state.next, start + count, start + countWithin(state, 2 * maxBytes))
  if (start >= end) return []
  const range = messageRange(topic, partition, start, end)
  const keys: ByteString[] = []
  let bytes = 0
  for (const { key, value } of rows.range(range.from, range.to, end - start, MESSAGE_HEADER_BYTES)) {
    bytes += readMessageHeader(value).size
    if (bytes > maxBytes && keys.length > 0) break
    keys.push(key)
  }
  rows.need(keys)
  return keys.map((key) => decodeMessage({ key, value: must(rows.get(key), 'message') }))
}

/** Removes all messages with a range tombstone for each partition. Offsets continue where they were. */
export function clearPartitions(rows: Rows, { oid, partitions }: TopicDefinition): void {
  const { from, to } = partitionRange(oid)
  for (const { key, value } of rows.range(from, to, partitions, STATE_BYTES)) {
    const { first, next } = decodePartition(value)
    if (first === next) continue
    rows.dropRange(messageRange(oid, partitionAt(key), first, next))
    writePartition(rows, key, { ...UNUSED, first: next, next })
  }
}

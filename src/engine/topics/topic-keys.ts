/**
 * Storage keys of topics. They are system rows, so no Redis command or flush reaches them.
 *
 *   0 u32 | 0x14 | topic OID u32 BE | 'c' | partition u32 BE                  the number of its groups, u32 BE
 *                                   | 'g' | partition u32 BE | name           a consumer group
 *                                   | 'm' | partition u32 BE | offset u64 BE  a message
 *                                   | 'p' | partition u32 BE                  the state of a partition
 *
 * DROP TOPIC and CLEAR TOPIC leave range tombstones, which must never be read. A scan therefore stays within one topic
 * that exists, and starts at the first offset of its partition or later.
 */

import { bigEndian32, bigEndian64, readBigEndian32, readBigEndian64 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'

const TOPICS = `${bigEndian32(0)}\x14`
const PARTITION_AT = TOPICS.length + 5

function topicPrefix(topic: number): ByteString {
  return TOPICS + bigEndian32(topic)
}

export function topicRange(topic: number): StorageKeyRange {
  return { from: topicPrefix(topic), to: topicPrefix(topic + 1) }
}

export function groupRange(topic: number): StorageKeyRange {
  return { from: `${topicPrefix(topic)}g`, to: `${topicPrefix(topic)}h` }
}

export function groupCountKey(topic: number, partition: number): ByteString {
  return `${topicPrefix(topic)}c${bigEndian32(partition)}`
}

export function groupKey(topic: number, partition: number, name: ByteString): ByteString {
  return groupRange(topic).from + bigEndian32(partition) + name
}

export function groupNameAt(key: ByteString): ByteString {
  return key.slice(PARTITION_AT + 4)
}

export function partitionKey(topic: number, partition: number): ByteString {
  return `${topicPrefix(topic)}p${bigEndian32(partition)}`
}

export function partitionRange(topic: number): StorageKeyRange {
  return { from: `${topicPrefix(topic)}p`, to: `${topicPrefix(topic)}q` }
}

export function messageKey(topic: number, partition: number, offset: number): ByteString {
  return `${topicPrefix(topic)}m${bigEndian32(partition)}${bigEndian64(offset)}`
}

/** The messages with from <= offset < to. */
export function messageRange(topic: number, partition: number, from: number, to: number): StorageKeyRange {
  return { from: messageKey(topic, partition, from), to: messageKey(topic, partition, to) }
}

export function topicAt(key: ByteString): number {
  return readBigEndian32(key, TOPICS.length)
}

/** The partition in the key of a message, a group or a partition. */
export function partitionAt(key: ByteString): number {
  return readBigEndian32(key, PARTITION_AT)
}

export function offsetAt(key: ByteString): number {
  return readBigEndian64(key, PARTITION_AT + 4)
}

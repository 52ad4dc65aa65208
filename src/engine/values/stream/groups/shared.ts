/** Helpers of the consumer group commands: their common description, their errors, and consumers made on first use. */

import { limits } from '../../../../protocol/limits.ts'
import type { CommandContext } from '../../../context.ts'
import { CONSUMER_GROUPS_LEVEL } from '../../../history/versions.ts'
import type { Consumer } from './consumer.ts'
import type { OpenedGroup } from './stream-groups.ts'

export const GROUP_ROW = { group: 'stream', since: '5.0.0', level: CONSUMER_GROUPS_LEVEL } as const

/** An error reply that quotes arguments byte for byte. As in Redis, each ends at a zero byte. */
export function quotingError(texts: TemplateStringsArray, ...words: Buffer[]): Buffer {
  const quoted = words.map((word) => word.toString('latin1', 0, limits.keyBytes).split('\0', 1)[0])
  return Buffer.from(`-${String.raw(texts, ...quoted).replace(/[\r\n]/g, ' ')}\r\n`, 'latin1')
}

export function noKeyOrGroup(key: Buffer, name: Buffer): Buffer {
  return quotingError`NOGROUP No such key '${key}' or consumer group '${name}'`
}

export function noGroup(key: Buffer, name: Buffer): Buffer {
  return quotingError`NOGROUP No such consumer group '${name}' for key name '${key}'`
}

/** Finds or creates the consumer, and records that it was seen now. */
export function seeConsumer(context: CommandContext, { stream, group }: OpenedGroup, name: Buffer): Consumer {
  let consumer = group.consumer(name)
  if (consumer === null) {
    consumer = group.addConsumer(name, context.nowMs)
    context.notify('t', 'xgroup-createconsumer', stream.key)
  }
  consumer.seenAt = context.nowMs
  return consumer
}

/** Counts one more delivery. The count is stored in 53 bits. */
export function oneMore(deliveries: number): number {
  return Math.min(deliveries + 1, Number.MAX_SAFE_INTEGER)
}

/** Validation of the options of topics and their sources. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { OptionSyntax } from '../../sql/parser/syntax.ts'
import { PAYLOAD_MODES, type PayloadMode, type TopicDefinition } from '../../sql/schema/objects.ts'

type Retention = Pick<TopicDefinition, 'retentionSeconds' | 'retentionBytes'>

/** KalamDB's defaults. */
export const DEFAULT_RETENTION: Retention = { retentionSeconds: 7 * 24 * 60 * 60, retentionBytes: 2 ** 30 }

const RETENTION_FIELDS: ReadonlyMap<string, keyof Retention> = new Map([
  ['retention_seconds', 'retentionSeconds'],
  ['retention_max_bytes', 'retentionBytes'],
])

export function invalidOption(text: string, at: number): SqlFailure {
  return new SqlFailure('INVALID_TOPIC_OPTION', [text], at)
}

export function checkPartitions(partitions: number, at: number): void {
  if (partitions < 1) throw invalidOption('Topic partitions must be greater than 0', at)
  if (partitions > limits.topicPartitions)
    throw invalidOption(`A topic may have ${limits.topicPartitions} partitions (limit topicPartitions)`, at)
}

/** An option that is omitted keeps its value, and NULL removes the limit. */
export function withRetention(topic: TopicDefinition, options: readonly OptionSyntax[]): TopicDefinition {
  const changed = { ...topic }
  for (const { name, value, at } of options) {
    const field = RETENTION_FIELDS.get(name)
    if (field === undefined)
      throw invalidOption(
        `Unknown topic option '${name}'. Expected retention_seconds or retention_max_bytes`,
        at,
      )
    const number = /^\d+$/.test(value) ? Number(value) : 0
    if (value.toLowerCase() === 'null') delete changed[field]
    else if (number < 1) throw invalidOption(`${name} must be greater than 0 or NULL`, at)
    else changed[field] = Math.min(number, Number.MAX_SAFE_INTEGER)
  }
  return changed
}

export function payloadMode(options: readonly OptionSyntax[]): PayloadMode {
  let mode: PayloadMode | undefined = 'full'
  for (const { name, value, at } of options) {
    if (name !== 'payload') throw invalidOption(`Unknown source option '${name}'. Expected payload`, at)
    mode = PAYLOAD_MODES.find((each) => each === value.toLowerCase())
    if (mode === undefined)
      throw invalidOption(`Invalid payload mode '${value}'. Expected 'key', 'full' or 'diff'`, at)
  }
  return mode
}

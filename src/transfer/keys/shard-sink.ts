/**
 * The sink for the keys of Redis Cluster. It divides each batch among the shards and writes to all at once, so when one
 * rejects a key, the others may already have later ones.
 */

import { must } from '../../lib/assert.ts'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import type { ImportSink, SendResult } from '../loader.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import { bytesOf, type TransferKey } from './key-record.ts'
import type { KeySink } from './key-sink.ts'

export class ShardSink implements ImportSink<TransferKey> {
  readonly recordsMax: number
  readonly #sinks: readonly KeySink[]
  readonly #first: KeySink
  /** The loader offers the records after a rejected one again. */
  readonly #written = new WeakSet<TransferKey>()

  /** The sink of shard K is at index K - 1. */
  constructor(sinks: readonly KeySink[]) {
    this.#sinks = sinks
    this.#first = must(sinks[0], 'shard')
    this.recordsMax = this.#first.recordsMax
  }

  get unfinishedAt(): number | null {
    const positions = this.#sinks.flatMap(({ unfinishedAt }) => unfinishedAt ?? [])
    return positions.length === 0 ? null : Math.min(...positions)
  }

  /** Any part of what fits into one request fits too. */
  fitting(records: readonly TransferKey[]): number {
    return this.#first.fitting(records)
  }

  async send(records: readonly TransferKey[]): Promise<SendResult> {
    const parts = this.#sinks.map((): TransferKey[] => [])
    for (const record of records)
      if (!this.#written.has(record))
        parts[shardOfSlot(keySlot(bytesOf(record.key)), parts.length) - 1]?.push(record)
    const settled = await Promise.allSettled(
      this.#sinks.map((sink, at) => this.#sendPart(sink, parts[at] ?? [], records)),
    )
    const failures = settled.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []))
    if (failures.length > 0)
      throw failures.find((failure) => failure instanceof UnknownOutcome) ?? failures[0]
    return settled
      .flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
      .reduce((a, b) => (a.done <= b.done ? a : b))
  }

  async close(): Promise<void> {
    for (const sink of this.#sinks) await sink.close()
  }

  /** The result counts `records`. */
  async #sendPart(
    sink: KeySink,
    part: readonly TransferKey[],
    records: readonly TransferKey[],
  ): Promise<SendResult> {
    const sent = part.length === 0 ? { done: 0, refusal: null } : await sink.send(part)
    for (const record of part.slice(0, sent.done)) this.#written.add(record)
    const rejected = sent.refusal === null ? undefined : part[sent.done]
    return { ...sent, done: rejected === undefined ? records.length : records.indexOf(rejected) }
  }
}

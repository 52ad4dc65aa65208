/**
 * Table feed (Q20): turns the row changes of one table into messages, in the command that stores the rows. Filters and
 * payloads depend only on the row and the definitions, so all replicas write the same bytes. A local run builds
 * messages only to learn what they will cost its commit (O16).
 */

import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { stripTablePrefix } from '../../sql/rows/storage-keys.ts'
import type { StoredExpression } from '../../sql/schema/definition.ts'
import type { TopicOperation } from '../../sql/schema/objects.ts'
import { type TopicRoute, topicName } from '../../sql/schema/topics.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { RowEvent } from '../effects/effects.ts'
import { COST, OBJECT_BYTES } from '../write-plans/budget.ts'
import { type BoundExpression, boundOf, isSelected, type TableShape } from '../write-plans/table-shape.ts'
import type { WriteContext } from '../write-plans/write-context.ts'
import { sendMessage } from './outbox-messages.ts'
import { type AddressedMessage, appendMessages } from './partitions.ts'
import { messageKeyOf, payloadOf } from './payloads.ts'

const MESSAGE_COST = 5_000
/** At least the storage key and header of a message. */
const ENVELOPE_BYTES = 100

const filters = new WeakMap<StoredExpression, BoundExpression>()

export class TableFeed {
  readonly #context: WriteContext
  readonly #shape: TableShape
  readonly #routes: readonly TopicRoute[]
  readonly #user: string
  #messages: AddressedMessage[] = []

  constructor(context: WriteContext, shape: TableShape, routes: readonly TopicRoute[], user: string) {
    this.#context = context
    this.#shape = shape
    this.#routes = routes
    this.#user = user
    context.meter.charge(COST.key * routes.length)
  }

  /** Builds the messages of one change. Throws SqlFailure. */
  add(event: RowEvent): void {
    try {
      this.#build(event)
    } catch (error) {
      // A transaction may yet change the row again, and publishes only its last version.
      if (this.#context.replicated !== null || !(error instanceof SqlFailure)) throw error
    }
  }

  /** L10: returns the messages of one change instead of storing them. Throws SqlFailure. */
  messagesOf(event: RowEvent): readonly AddressedMessage[] {
    this.#build(event)
    return this.#messages.splice(0)
  }

  #build({ storageKey, before, after, seq }: RowEvent): void {
    const { meter } = this.#context
    const shape = this.#shape
    const op: TopicOperation = before === null ? 'insert' : after === null ? 'delete' : 'update'
    const read = (bytes: Buffer): Tuple => new StoredRow(meter).set(shape.table, storageKey, bytes)
    const held = meter.heldBytes
    const row = read((after ?? before) as Buffer)
    let kept = 0
    meter.charge(COST.column * this.#routes.length)
    for (const route of this.#routes) {
      const { topic, source } = route
      if (source.op !== op || !this.#matches(route, row)) continue
      meter.charge(MESSAGE_COST + COST.keyByte * storageKey.length)
      const old = source.payload === 'diff' && op === 'update' ? read(before as Buffer) : null
      const payload = payloadOf(shape, source.payload, { row, old, seq, isDeleted: op === 'delete' }, meter)
      if (payload.length > limits.topicPayloadBytes)
        throw new SqlFailure('PAYLOAD_TOO_LARGE', [
          topicName(topic),
          `${payload.length}`,
          `${limits.topicPayloadBytes}`,
        ])
      const key = messageKeyOf(shape, row, meter)
      const partition = partitionOf(storageKey, topic.partitions)
      this.#messages.push({ topic: topic.oid, partition, op, user: this.#user, key, payload })
      kept += 2 * OBJECT_BYTES + payload.length + 2 * (key?.length ?? 0)
    }
    meter.release(meter.heldBytes - held)
    meter.hold(kept)
  }

  /** Stores the messages that add() has built. They are batched so that their partitions cause a single miss (C2). */
  flush(): void {
    if (this.#messages.length === 0) return
    const { replicated, rows } = this.#context
    if (replicated === null)
      for (const { key, payload } of this.#messages)
        rows.chargeNew(0, ENVELOPE_BYTES + (key?.length ?? 0) + payload.length)
    else if (replicated.sharding.isShard)
      for (const message of this.#messages) sendMessage(replicated, message)
    else appendMessages(replicated, this.#messages)
    this.#messages = []
  }

  #matches({ topic, source: { filter } }: TopicRoute, row: Tuple): boolean {
    if (filter === undefined) return true
    const bound = filters.get(filter) ?? boundOf(filter)
    filters.set(filter, bound)
    try {
      return isSelected(bound, row, this.#context.meter)
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      throw new SqlFailure('TOPIC_FILTER_FAILED', [topicName(topic)])
    }
  }
}

/** The table id is left out, because TRUNCATE changes it. */
function partitionOf(storageKey: ByteString, partitions: number): number {
  return partitions === 1 ? 0 : (crc32(fromByteString(stripTablePrefix(storageKey))) >>> 0) % partitions
}

/**
 * Deferred events (F40): the calls of constraint triggers that wait for the commit or for SET CONSTRAINTS. The list is
 * immutable, so a savepoint restores it. Beyond some memory, new events wait in the transaction's file.
 */

import { limits } from '../../../protocol/limits.ts'
import { sizeOfValues } from '../../../sql/executor/pipeline/retained-values.ts'
import { SpillReader, SpillWriter } from '../../../sql/executor/spill/spill-codec.ts'
import type { SpilledBlock } from '../../../sql/executor/spill/spill-space.ts'
import { detached } from '../../../sql/expression/compile.ts'
import { NO_PAUSE, type Pauses } from '../../../sql/expression/pauses.ts'
import type { TriggerData } from '../../../sql/expression/routine-access.ts'
import type { DeferrableConstraint } from '../../../sql/schema/definition-parts.ts'
import type { TransactionFile } from './transaction-file.ts'

export type DeferredEvent = readonly [
  tableOid: number,
  triggerOid: number,
  operation: TriggerData['operation'],
  oldRow: TriggerData['oldRow'],
  newRow: TriggerData['newRow'],
  causingAuthors: readonly number[],
]

/** The newest events, and a link to the earlier ones. */
export interface DeferredEvents {
  readonly earlier: DeferredEvents | null
  readonly events: readonly DeferredEvent[] | SpilledBlock
  readonly count: number
  /** These two cover the whole list. */
  readonly tableOids: ReadonlySet<number>
  readonly heldBytes: number
}

/** What the list needs of its transaction. */
interface EventOwner {
  readonly state: { readonly deferred: DeferredEvents | null }
  readonly file: TransactionFile
  readonly mayUseLayer: boolean
  update(change: { readonly deferred: DeferredEvents }): void
}

/** A chunk ends with the event that fills it. Until then it is too small to be counted. */
const CHUNK_BYTES = 256 * 1024
const LINK_BYTES = 200
const EVENT_BYTES = 100
/** The share of sqlWriteSetBytes above which new events spill. */
const SPILL_SHARE = 1 / 8

/** Adds events to a transaction in chunks. flush() must follow the last. Both throw SqlFailure. */
export class EventDeferral {
  readonly #owner: EventOwner
  #events: DeferredEvent[] = []
  #bytes = 0

  constructor(owner: EventOwner) {
    this.#owner = owner
  }

  get isEmpty(): boolean {
    return this.#events.length === 0
  }

  add([table, trigger, operation, oldRow, newRow, authors]: DeferredEvent): Pauses {
    this.#events.push([
      table,
      trigger,
      operation,
      oldRow?.map(detached) ?? null,
      newRow?.map(detached) ?? null,
      authors,
    ])
    this.#bytes += EVENT_BYTES + sizeOfValues(oldRow ?? []) + sizeOfValues(newRow ?? [])
    return this.#bytes < CHUNK_BYTES ? NO_PAUSE : this.flush()
  }

  *flush(): Pauses {
    const [owner, events, bytes] = [this.#owner, this.#events, this.#bytes]
    if (events.length === 0) return
    this.#events = []
    this.#bytes = 0
    const earlier = owner.state.deferred
    const known = earlier?.tableOids ?? new Set<number>()
    const added = events.map(([oid]) => oid).filter((oid) => !known.has(oid))
    const tableOids = added.length === 0 ? known : new Set([...known, ...added])
    const heldBytes = (earlier?.heldBytes ?? 0) + LINK_BYTES
    const chunk = { earlier, events, count: events.length, tableOids, heldBytes: heldBytes + bytes }
    if (!owner.mayUseLayer || chunk.heldBytes <= SPILL_SHARE * limits.sqlWriteSetBytes)
      return owner.update({ deferred: chunk })
    const writer = new SpillWriter(Buffer.allocUnsafe(LINK_BYTES))
    for (const event of events) writer.write(event)
    owner.update({ deferred: { ...chunk, events: yield* owner.file.write(writer.finish()), heldBytes } })
  }
}

/** Oldest first. */
export function chunksOf(list: DeferredEvents): readonly DeferredEvents[] {
  const chunks: DeferredEvents[] = []
  for (let chunk: DeferredEvents | null = list; chunk !== null; chunk = chunk.earlier) chunks.push(chunk)
  return chunks.reverse()
}

/** A savepoint may still need the block, so it is freed only with the file. */
export function* eventsOf(
  { events, count }: DeferredEvents,
  owner: EventOwner,
): Pauses<readonly DeferredEvent[]> {
  if (Array.isArray(events)) return events
  const reader = new SpillReader(yield* owner.file.read(events as SpilledBlock))
  return Array.from({ length: count }, () => reader.read() as unknown as DeferredEvent)
}

export interface ConstraintModes {
  /** The choice of SET CONSTRAINTS ALL; null if there was none. */
  readonly areAllDeferred: boolean | null
  /** Later choices for single keys, by OID. */
  readonly named: ReadonlyMap<number | undefined, boolean>
}

export const DECLARED_MODES: ConstraintModes = { areAllDeferred: null, named: new Map() }

/** Constraint modes (P12): which constraints a transaction defers, after its SET CONSTRAINTS statements. */
export function isDeferredIn(
  { areAllDeferred, named }: ConstraintModes,
  { oid, timing }: DeferrableConstraint,
): boolean {
  return timing !== 'immediate' && (named.get(oid) ?? areAllDeferred ?? timing === 'deferred')
}

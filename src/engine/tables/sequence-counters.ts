/** Sequence counters (P6), as replicated state. Changes since commit() can be rolled back (R2). */

import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import { readCounter, writeCounter } from '../../sql/write-format/draw-request.ts'

/** It counts only while the definition has the same number of restarts, so a RESTART is just a schema change. */
interface StoredCounter extends SequenceCounter {
  readonly restarts: number
}

export class SequenceCounters {
  /** Both by OID. A sequence that was never used has no entry. */
  readonly #committed = new Map<number, StoredCounter>()
  readonly #changed = new Map<number, StoredCounter>()

  counterOf({ oid, first, restarts }: SequenceDefinition): SequenceCounter {
    const stored = this.#changed.get(oid) ?? this.#committed.get(oid)
    return stored?.restarts === restarts ? stored : { value: first, isCalled: false }
  }

  put(sequence: SequenceDefinition, { value, isCalled }: SequenceCounter, startsGeneration = false): void {
    const before = this.counterOf(sequence).generation
    const generation = startsGeneration ? ((before ?? 0) + 1) >>> 0 : before
    this.#changed.set(sequence.oid, { value, isCalled, generation, restarts: sequence.restarts })
  }

  commit(): void {
    if (this.#changed.size === 0) return
    for (const [oid, counter] of this.#changed) this.#committed.set(oid, counter)
    this.#changed.clear()
  }

  rollBack(): void {
    this.#changed.clear()
  }

  /** Forgets the counters of dropped sequences. */
  keepOnly(definitions: Definitions): void {
    for (const oid of this.#committed.keys())
      if (definitions.objectByOid(oid) === null) this.#committed.delete(oid)
  }

  save(writer: ByteWriter): void {
    writer.list([...this.#committed], ([oid, counter]) => {
      writer.u32(oid)
      writer.u32(counter.restarts)
      writeCounter(writer, counter)
    })
  }

  /** `reader` is null if the saved state predates sequences. */
  load(reader: ByteReader | null): void {
    this.#committed.clear()
    this.#changed.clear()
    reader?.list(() => this.#committed.set(reader.u32(), { restarts: reader.u32(), ...readCounter(reader) }))
  }
}

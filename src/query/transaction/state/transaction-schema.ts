/**
 * TransactionSchema (P21): the schema and the sequences as one transaction sees them. Its draft is part of the state
 * that savepoints restore. The ids that it has borrowed and the counters of its own sequences are not.
 */

import { StatementFailure } from '../../../api/command-error.ts'
import type { ExecuteOptions } from '../../../api/execute.ts'
import type { WriteSet } from '../../../engine/write-plans/write-set.ts'
import type { KvIdempotency } from '../../../protocol/kv.ts'
import { hasRoom, type IdBlock, type IdCounts, type SchemaDraft } from '../../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import type { SequenceCounter } from '../../../sql/expression/sequence-access.ts'
import type { Definitions } from '../../../sql/schema/definition.ts'
import type { SequenceDefinition } from '../../../sql/schema/objects.ts'
import type { ObjectReplacement } from '../../../sql/schema/schema-change.ts'
import type { SchemaCommit } from '../../../sql/schema/schema-commit.ts'
import type { CatalogView } from '../../host.ts'
import type { SchemaIdPool } from '../../runtime/id-pool.ts'
import type { TransactionSnapshot } from './snapshot.ts'

const COUNTING = ['increment', 'min', 'max', 'isCyclic'] as const

export class TransactionSchema {
  /** Set if the transaction is a single statement of a request with an idempotency key. */
  idempotency: KvIdempotency | null = null
  readonly #applied: CatalogView
  readonly #pool: SchemaIdPool
  readonly #draft: () => SchemaDraft
  /** The draft has used the first `draft.blocks` of them. A rollback to a savepoint frees the others for reuse. */
  readonly #borrowed: IdBlock[] = []
  /** By counterKey(). */
  readonly #counters = new Map<string, SequenceCounter>()
  #isEnded = false

  constructor(applied: CatalogView, pool: SchemaIdPool, draft: () => SchemaDraft) {
    this.#applied = applied
    this.#pool = pool
    this.#draft = draft
  }

  /** The node's current schema with the transaction's changes. */
  get newest(): Definitions {
    return this.#draft().over(this.#applied.definitions)
  }

  /** Finds the draft's next block of ids. */
  *nextBlock(needed: IdCounts, options: ExecuteOptions): Pauses<IdBlock> {
    const at = this.#draft().blocks
    const spare = this.#borrowed[at]
    if (spare !== undefined && hasRoom(spare, needed)) return spare
    const block = yield* this.#pool.borrow(needed, options)
    if (this.#isEnded) {
      this.#pool.giveBack([block])
      throw new StatementFailure(new SqlFailure('CANCELED'))
    }
    this.#borrowed.splice(at, 0, block)
    return block
  }

  /** P6: whether the transaction has created or restarted the sequence, so that it counts here until the commit. */
  countsHere(oid: number): boolean {
    const own = this.#draft().replacesObject(oid) ? this.newest.objectByOid(oid) : null
    const committed = this.#applied.definitions.objectByOid(oid)
    return own?.kind === 'sequence' && (committed?.kind !== 'sequence' || committed.restarts !== own.restarts)
  }

  counterOf(sequence: SequenceDefinition): SequenceCounter {
    if (!this.countsHere(sequence.oid)) return this.#applied.sequences.counterOf(sequence)
    return this.#counters.get(counterKey(sequence)) ?? { value: sequence.first, isCalled: false }
  }

  setCounter(sequence: SequenceDefinition, counter: SequenceCounter): void {
    this.#counters.set(counterKey(sequence), counter)
  }

  /**
   * A sequence that is to count differently gets a counter of its own, as in a restart. Otherwise a rollback could
   * leave the shared one before values that it has already given.
   */
  withOwnCounters(objects: readonly ObjectReplacement[]): readonly ObjectReplacement[] {
    return objects.map(({ oid, after }) => {
      const old = this.newest.objectByOid(oid)
      const isChanged =
        old?.kind === 'sequence' &&
        after?.kind === 'sequence' &&
        COUNTING.some((option) => old[option] !== after[option])
      return { oid, after: isChanged ? { ...after, restarts: old.restarts + 1 } : after }
    })
  }

  /**
   * Sets the counters that the planned `objects` start from, before they join the draft. A statement that was rolled
   * back may have counted under the same OID and number of restarts.
   */
  beginCounters(objects: readonly ObjectReplacement[]): void {
    for (const { oid, after } of objects) {
      if (after?.kind !== 'sequence') continue
      const old = this.newest.objectByOid(oid)
      if (old?.kind !== 'sequence' || old.restarts !== after.restarts)
        this.#counters.delete(counterKey(after))
      else this.setCounter({ ...old, restarts: old.restarts + 1 }, this.counterOf(old))
    }
  }

  /** Null if the transaction has no schema change to commit. */
  toCommit(): SchemaCommit | null {
    const draft = this.#draft()
    if (draft.isEmpty) return null
    const { change, notes } = draft
    // F11: temporary objects that were created and dropped again have no notes either.
    if (notes.length + change.namespaces.length + change.tables.length + change.objects.length === 0)
      return null
    const counters = change.objects.flatMap(({ oid, after }) =>
      after?.kind === 'sequence' && this.countsHere(oid) ? [[oid, this.counterOf(after)] as const] : [],
    )
    return { change, counters, notes, idempotency: this.idempotency }
  }

  /** Returns the unused ids. `committed` is the draft that was or may have been committed. */
  end(committed: SchemaDraft | null): void {
    this.#isEnded = true
    const unused = this.#borrowed.splice(0).slice(committed?.blocks ?? 0)
    this.#pool.giveBack(committed === null ? unused : [...unused, committed.ids])
  }
}

function counterKey({ oid, restarts }: SequenceDefinition): string {
  return `${oid} ${restarts}`
}

interface ViewedTransaction {
  readonly schema: TransactionSchema
  readonly snapshot: TransactionSnapshot | null
  readonly state: { readonly writeSet: WriteSet; readonly draft: SchemaDraft }
}

/**
 * TransactionTables: the schema and the row counts as a transaction sees them.
 *
 * This must be a class. V8 puts the getters of an object literal into the old generation, where they would keep every
 * finished transaction alive until the next full garbage collection.
 */
export class TransactionTables implements CatalogView {
  readonly sequences: CatalogView['sequences']
  readonly maintenance: CatalogView['maintenance']
  readonly #applied: CatalogView
  readonly #transaction: ViewedTransaction
  readonly #usesSnapshot: boolean

  constructor(applied: CatalogView, transaction: ViewedTransaction, usesSnapshot: boolean) {
    this.sequences = transaction.schema
    this.maintenance = applied.maintenance
    this.#applied = applied
    this.#transaction = transaction
    this.#usesSnapshot = usesSnapshot
  }

  get definitions(): Definitions {
    const { schema, state } = this.#transaction
    const snapshot = this.#snapshot
    return (snapshot && state.draft.overSnapshot(snapshot.definitions, snapshot.rowCounts)) ?? schema.newest
  }

  rowsOf(id: number): number {
    const snapshot = this.#snapshot
    const committed = snapshot === null ? this.#applied.rowsOf(id) : (snapshot.rowCounts.get(id) ?? 0)
    return committed + this.#transaction.state.writeSet.addedRows(id)
  }

  get #snapshot(): TransactionSnapshot | null {
    return this.#usesSnapshot ? this.#transaction.snapshot : null
  }
}

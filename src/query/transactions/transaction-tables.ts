/**
 * TransactionTables: the schema and the row counts as a transaction sees them.
 *
 * This must be a class. V8 puts the getters of an object literal into the old generation, where they would keep every
 * finished transaction alive until the next full garbage collection.
 */

import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import type { SchemaDraft } from '../../sql/ddl/schema-draft.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { CatalogView } from '../host.ts'
import type { TransactionSnapshot } from './snapshot.ts'
import type { TransactionSchema } from './transaction-schema.ts'

interface ViewedTransaction {
  readonly schema: TransactionSchema
  readonly snapshot: TransactionSnapshot | null
  readonly state: { readonly writeSet: WriteSet; readonly draft: SchemaDraft }
}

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

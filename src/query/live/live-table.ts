/**
 * LiveTable: an index of the live queries on one table, or on one owner's rows in it. A change looks up the queries
 * that it may affect by its row's column values, and does not test each one. With 10 000 queries that filter by room,
 * only those for the row's room are evaluated.
 */

import type { RowEvent } from '../../engine/effects/effects.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { LivePlan } from './live-plan.ts'
import { LiveQuery } from './live-query.ts'

type Queries = Set<LiveQuery>

/** The key under which a query is indexed. */
interface Equality {
  readonly column: number
  readonly value: Value
}

export class LiveTable {
  /** All its queries were planned against this definition. */
  readonly definition: TableDefinition
  readonly #all = new Map<string, LiveQuery>()
  /** Keyed by column, then by the required value. */
  readonly #byValue = new Map<number, Map<Value, Queries>>()
  /** The index key of each query; null for queries that every change may affect. */
  readonly #slots = new Map<LiveQuery, Equality | null>()
  readonly #unindexed: Queries = new Set()
  readonly #before = new StoredRow()
  readonly #after = new StoredRow()

  constructor(definition: TableDefinition) {
    this.definition = definition
  }

  get isEmpty(): boolean {
    return this.#all.size === 0
  }

  get queries(): Iterable<LiveQuery> {
    return this.#all.values()
  }

  /** Equal plans share one LiveQuery. */
  query(plan: LivePlan): LiveQuery {
    const known = this.#all.get(plan.identity)
    if (known !== undefined) return known
    const query = new LiveQuery(plan)
    this.#all.set(plan.identity, query)
    const slot = this.#mostSelective(plan)
    this.#slots.set(query, slot)
    if (slot === null) this.#unindexed.add(query)
    else this.#at(slot).add(query)
    return query
  }

  /** Removes a query that has no members left. Returns false if it is not in this table. */
  forget(query: LiveQuery): boolean {
    const slot = this.#slots.get(query)
    if (slot === undefined) return false
    this.#all.delete(query.plan.identity)
    this.#slots.delete(query)
    if (slot === null) return this.#unindexed.delete(query)
    const queries = this.#at(slot)
    queries.delete(query)
    const values = this.#byValue.get(slot.column)
    if (queries.size === 0) values?.delete(slot.value)
    if (values?.size === 0) this.#byValue.delete(slot.column)
    return true
  }

  /** Yields each query that the change may affect, once. Queries may be added or removed meanwhile. */
  *affectedBy({ storageKey, before, after }: RowEvent): Generator<LiveQuery> {
    yield* this.#unindexed
    if (this.#byValue.size === 0) return
    const old = before === null ? null : this.#before.set(this.definition, storageKey, before)
    const now = after === null ? null : this.#after.set(this.definition, storageKey, after)
    for (const [column, values] of this.#byValue) {
      const left = old === null ? undefined : values.get(old.at(column))
      const entered = now === null ? undefined : values.get(now.at(column))
      if (entered !== undefined) yield* entered
      if (left !== undefined && left !== entered) yield* left
    }
  }

  /** The equality that the fewest other queries share. */
  #mostSelective({ form, frame }: LivePlan): Equality | null {
    const shared = ({ column, value }: Equality): number => this.#byValue.get(column)?.get(value)?.size ?? 0
    const equalities = form.equalities
      .map(({ column, index }) => ({ column, value: frame.values[index] ?? null }))
      // Objects can be equal without being the same Map key, and nothing equals NULL.
      .filter(({ value }) => typeof value !== 'object')
    const [rarest = null] = equalities.sort((a, b) => shared(a) - shared(b))
    return rarest
  }

  #at({ column, value }: Equality): Queries {
    const values = this.#byValue.get(column) ?? new Map<Value, Queries>()
    const queries: Queries = values.get(value) ?? new Set()
    this.#byValue.set(column, values.set(value, queries))
    return queries
  }
}

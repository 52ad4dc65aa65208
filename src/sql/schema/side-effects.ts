/** Side effects of a table's DDL: what must change together with its definition. */

import { SqlFailure } from '../errors/failure.ts'
import type { Catalogue } from './definition.ts'
import type { SchemaObject, SequenceDefinition } from './objects.ts'
import { oidsFrom, type TakeOids } from './oids.ts'
import type { ObjectReplacement } from './schema-change.ts'

export class DdlSideEffects {
  readonly #catalogue: Catalogue
  readonly #hasRows: boolean
  /** By OID; null if it is dropped. */
  readonly #objects = new Map<number, SchemaObject | null>()
  readonly takeOids: TakeOids
  /** The table needs a new id, because its stored keys and tombstones no longer fit the definition. */
  isRewritten = false

  constructor(catalogue: Catalogue, hasRows: boolean) {
    this.#catalogue = catalogue
    this.#hasRows = hasRows
    this.takeOids = oidsFrom(catalogue.nextOid)
  }

  get objects(): readonly ObjectReplacement[] {
    return [...this.#objects].map(([oid, after]) => ({ oid, after }))
  }

  replace(oid: number, after: SchemaObject | null): void {
    this.#objects.set(oid, after)
  }

  /** Includes the changes made so far. */
  sequence(oid: number): SequenceDefinition | null {
    const found = this.#objects.has(oid) ? this.#objects.get(oid) : this.#catalogue.objectByOid(oid)
    return found?.kind === 'sequence' ? found : null
  }

  /** Only a table without rows can be rewritten. Throws SqlFailure, which names `what`. */
  rewrite(what: string, at: number): void {
    const hint = 'create a new table, then copy the rows with INSERT … SELECT'
    if (this.#hasRows) throw new SqlFailure('NOT_SUPPORTED', [`${what} on a table that has rows`, hint], at)
    this.isRewritten = true
  }
}

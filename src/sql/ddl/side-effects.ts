/** Side effects of a table's DDL: what must change together with its definition. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import type { Definitions } from '../schema/definition.ts'
import type { SchemaObject, SequenceDefinition } from '../schema/objects.ts'
import { oidsFrom, type TakeOids } from '../schema/oids.ts'
import type { ObjectReplacement } from '../schema/schema-change.ts'

export class DdlSideEffects {
  readonly #definitions: Definitions
  /** The number of rows in the newest state. */
  readonly rows: number
  readonly #mayRewriteRows: boolean
  readonly #mustRewrite: boolean
  /** By OID; null if it is dropped. */
  readonly #objects = new Map<number, SchemaObject | null>()
  readonly takeOids: TakeOids
  /** F16: the rows can get the values of a new hidden column without a rewrite. */
  mayFillRows = false
  /** P22: the action for which the table needs a new id, because its stored rows no longer fit; '' if there is none. */
  rewriteCause = ''
  /** By column id: the value that a rewrite computes from the old row. Null stands for the column's default. */
  readonly newValues = new Map<number, Expression | null>()
  /** By column id: conversions that need no rewrite, provided that they change no value of any row. */
  readonly narrowings = new Map<number, Expression>()
  /** The ids of the indexes that USING INDEX turns into constraints, with their new ids: 0 for the primary key. */
  readonly adoptedIndexes = new Map<number, number>()

  constructor(definitions: Definitions, rows: number, mayRewriteRows = false, mustRewrite = false) {
    this.#mustRewrite = mustRewrite
    this.#mayRewriteRows = mayRewriteRows
    this.#definitions = definitions
    this.rows = rows
    this.takeOids = oidsFrom(definitions.nextOid)
  }

  get objects(): readonly ObjectReplacement[] {
    return [...this.#objects].map(([oid, after]) => ({ oid, after }))
  }

  replace(oid: number, after: SchemaObject | null): void {
    this.#objects.set(oid, after)
  }

  /** Includes the changes made so far. */
  sequence(oid: number): SequenceDefinition | null {
    const found = this.#objects.has(oid) ? this.#objects.get(oid) : this.#definitions.objectByOid(oid)
    return found?.kind === 'sequence' ? found : null
  }

  get isRewritten(): boolean {
    return this.rewriteCause !== ''
  }

  /** Whether the table has so many rows that a scan is tried in place of a rewrite. */
  get isTooLargeToRewrite(): boolean {
    return this.#mayRewriteRows && !this.#mustRewrite && this.rows > limits.sqlChangedRows
  }

  /** Throws SqlFailure, which names `what`, if the table has rows that cannot be rewritten. */
  rewrite(what: string, at: number): void {
    const hint = 'create a new table, then copy the rows with INSERT … SELECT'
    if (this.rows > 0 && !this.#mayRewriteRows)
      throw new SqlFailure('NOT_SUPPORTED', [`${what} on a table that has rows`, hint], at)
    this.rewriteCause ||= what
  }
}

/** INSERT at apply, including ON CONFLICT. */

import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import { NO_ROW } from '../../sql/expression/compile.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { checkReplicaIdentity } from '../../sql/schema/publications.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import {
  ANY_CONSTRAINT,
  EXCLUDED_COLUMNS,
  PRIMARY_KEY,
  type WriteInputs,
} from '../../sql/write-format/write-plan.ts'
import type { CompiledAssignment, CompiledConflict, CompiledInsert } from './compiled.ts'
import { checkPolicies, checkRow } from './constraints.ts'
import { isSame, NewRow } from './new-row.ts'
import type { ReturnedRow } from './returned-rows.ts'
import type { ChangedRow, StatementEffect, TableRows } from './table-rows.ts'
import type { WritePlanTables } from './targets.ts'

export function insertRows(
  tables: WritePlanTables,
  plan: CompiledInsert,
  inputs: WriteInputs,
  frame: EvalFrame,
): StatementEffect {
  const rows = tables.open(plan.table, plan.version)
  if (plan.conflict?.assignments) checkReplicaIdentity(tables.definitions, rows.shape.table, 'update')
  rows.lockTable()
  rows.expectRows(inputs.rows.length + inputs.keys.length)
  if (plan.basis !== null) tables.checkUnchanged(plan.basis, inputs)
  const { meter } = rows
  const found = plan.source === null ? [] : tables.find(plan.source, inputs, frame)
  const held = meter.heldBytes
  const made = makeRows(tables, rows, plan, inputs, found, frame)
  const madeBytes = meter.heldBytes - held
  mapRows(made, (row) => {
    if (plan.checks !== undefined) checkPolicies(row, plan.checks, rows.shape, frame)
    checkRow(row, rows, frame.context)
  })
  if (plan.takes?.(made)) return { changed: [], returned: [] }
  const effect =
    plan.conflict === null ? insertAll(rows, made) : new Upsert(rows, plan.conflict, frame).run(made)
  // Only the encoded rows outlive the statement.
  meter.release(madeBytes)
  return effect
}

function insertAll(rows: TableRows, made: readonly NewRow[]): StatementEffect {
  const changed = rows.change(made.map((after) => ({ before: null, after })))
  return { changed, returned: changed }
}

function makeRows(
  tables: WritePlanTables,
  { shape, meter }: TableRows,
  { forms, source }: CompiledInsert,
  inputs: WriteInputs,
  found: readonly ReturnedRow[],
  frame: EvalFrame,
): readonly NewRow[] {
  if (source === null) {
    return mapRows(inputs.rows, ({ form, values }) =>
      NewRow.inserted(shape, forms[form] as readonly CompiledAssignment[], NO_ROW, {
        values,
        context: frame.context,
      }),
    )
  }
  const { shape: from, keyspace } = tables.open(source.table, source.version)
  const row = new StoredRow(meter)
  const form = forms[0] as readonly CompiledAssignment[]
  return found.map(({ key, bytes }) =>
    NewRow.inserted(shape, form, row.set(from.table, keyspace.row(key), bytes), frame),
  )
}

/** The existing row, together with the proposed row as `excluded`. */
class ConflictingRows implements Tuple {
  readonly #existing: Tuple
  readonly #excluded: Tuple

  constructor(existing: Tuple, excluded: Tuple) {
    this.#existing = existing
    this.#excluded = excluded
  }

  at(column: number): Value {
    return column < EXCLUDED_COLUMNS
      ? this.#existing.at(column)
      : this.#excluded.at(column - EXCLUDED_COLUMNS)
  }
}

/** ON CONFLICT runs row by row, since each row may conflict with those before it. */
class Upsert {
  readonly #rows: TableRows
  readonly #conflict: CompiledConflict
  readonly #frame: EvalFrame
  readonly #changed: ChangedRow[] = []
  readonly #returned: ReturnedRow[] = []
  /** The keys of the rows that this statement inserted or selected for an update. */
  readonly #taken = new Set<ByteString>()

  constructor(rows: TableRows, conflict: CompiledConflict, frame: EvalFrame) {
    this.#rows = rows
    this.#conflict = conflict
    this.#frame = frame
  }

  run(made: readonly NewRow[]): StatementEffect {
    const { assignments } = this.#conflict
    this.#rows.needInserted(made, assignments !== null)
    mapRows(made, (row) => {
      const existing = this.#conflicting(row)
      if (existing === null) return this.#put(null, row)
      this.#rows.awaitWriters(this.#rows.keyspace.row(existing))
      this.#rows.observe(existing)
      if (assignments !== null) this.#update(existing, row, assignments)
    })
    return { changed: this.#changed, returned: this.#returned }
  }

  /** The key of the conflicting row; null if there is no conflict that the clause covers. */
  #conflicting(row: NewRow): ByteString | null {
    const { shape } = this.#rows
    const { arbiter, assignments } = this.#conflict
    if (shape.hasKey && (arbiter === ANY_CONSTRAINT || arbiter === PRIMARY_KEY)) {
      const key = this.#rows.keyOf(row)
      if (this.#rows.get(key) !== null) return key
    }
    for (const index of shape.indexes) {
      const isExcluding = index.definition.timing === 'immediate' && assignments === null
      if (!index.definition.isUnique && !isExcluding) continue
      if (arbiter !== ANY_CONSTRAINT && arbiter !== index.definition.id) continue
      const holder = this.#rows.holderOf(index, row)
      if (holder !== null) return holder
    }
    return null
  }

  #update(key: ByteString, excluded: NewRow, assignments: readonly CompiledAssignment[]): void {
    const { shape, keyspace, meter } = this.#rows
    if (this.#taken.has(key) || this.#conflict.written?.has(key)) throw new SqlFailure('SECOND_CHANGE')
    this.#rows.lock(key, 'no key update')
    const bytes = this.#rows.get(key) as Buffer
    const { condition, defer } = this.#conflict
    if (defer !== undefined)
      return defer({ existing: { key, bytes }, excluded, position: this.#returned.length })
    const held = meter.heldBytes
    const existing = new StoredRow(meter).set(shape.table, keyspace.row(key), bytes)
    const both = new ConflictingRows(existing, excluded)
    if (condition !== null && condition(both, this.#frame) !== true)
      return meter.release(meter.heldBytes - held)
    this.#taken.add(key)
    const after = NewRow.updated(shape, existing, assignments, both, this.#frame)
    if (!this.#rows.isPostgres && isSame(existing, after, assignments, meter)) {
      this.#returned.push({ key, bytes })
      return meter.release(meter.heldBytes - held)
    }
    checkRow(after, this.#rows, this.#frame.context)
    this.#put({ key, bytes }, after)
  }

  #put(before: ReturnedRow | null, after: NewRow): void {
    for (const changed of this.#rows.change([{ before, after }])) {
      this.#taken.add(changed.key)
      this.#changed.push(changed)
      this.#returned.push(changed)
    }
  }
}

/** INSERT at apply, including ON CONFLICT. */

import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { Frame } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { NO_ROW } from '../../sql/write-plan/plan.ts'
import { ANY_CONSTRAINT, EXCLUDED_COLUMNS, type Inputs, PRIMARY_KEY } from '../../sql/write-plan/program.ts'
import type { CompiledAssignment, CompiledConflict, CompiledInsert } from './compiled.ts'
import { checkRow } from './constraints.ts'
import { isSame, NewRow } from './new-row.ts'
import type { ReturnedRow } from './returned-rows.ts'
import type { ChangedRow, Effect, TableRows } from './table-rows.ts'
import type { ProgramTables } from './targets.ts'

export function insertRows(
  tables: ProgramTables,
  program: CompiledInsert,
  inputs: Inputs,
  frame: Frame,
): Effect {
  const rows = tables.open(program.table, program.version)
  if (program.basis !== null) tables.checkUnchanged(program.basis, inputs)
  const { meter } = rows
  const found = program.source === null ? [] : tables.find(program.source, inputs, frame)
  const held = meter.heldBytes
  const made = makeRows(tables, rows, program, inputs, found, frame)
  const madeBytes = meter.heldBytes - held
  mapRows(made, (row) => checkRow(row, rows.shape, frame.moment))
  const effect =
    program.conflict === null ? insertAll(rows, made) : new Upsert(rows, program.conflict, frame).run(made)
  // Only the encoded rows outlive the statement.
  meter.release(madeBytes)
  return effect
}

function insertAll(rows: TableRows, made: readonly NewRow[]): Effect {
  const changed = rows.change(made.map((after) => ({ before: null, after })))
  return { changed, returned: changed }
}

function makeRows(
  tables: ProgramTables,
  { shape, meter }: TableRows,
  { forms, source }: CompiledInsert,
  inputs: Inputs,
  found: readonly ReturnedRow[],
  frame: Frame,
): readonly NewRow[] {
  if (source === null) {
    return mapRows(inputs.rows, ({ form, values }) =>
      NewRow.inserted(shape, forms[form] as readonly CompiledAssignment[], NO_ROW, {
        values,
        moment: frame.moment,
      }),
    )
  }
  const { shape: from, places } = tables.open(source.table, source.version)
  const row = new StoredRow(meter)
  const form = forms[0] as readonly CompiledAssignment[]
  return found.map(({ key, bytes }) =>
    NewRow.inserted(shape, form, row.set(from.table, places.row(key), bytes), frame),
  )
}

/** The existing row, together with the proposed row as `excluded`. */
class ConflictingRows implements Tuple {
  readonly #there: Tuple
  readonly #excluded: Tuple

  constructor(there: Tuple, excluded: Tuple) {
    this.#there = there
    this.#excluded = excluded
  }

  at(column: number): Value {
    return column < EXCLUDED_COLUMNS ? this.#there.at(column) : this.#excluded.at(column - EXCLUDED_COLUMNS)
  }
}

/** ON CONFLICT runs row by row, since each row may conflict with those before it. */
class Upsert {
  readonly #rows: TableRows
  readonly #conflict: CompiledConflict
  readonly #frame: Frame
  readonly #changed: ChangedRow[] = []
  readonly #returned: ReturnedRow[] = []
  /** The keys of the rows that this statement inserted or selected for an update. */
  readonly #taken = new Set<ByteString>()

  constructor(rows: TableRows, conflict: CompiledConflict, frame: Frame) {
    this.#rows = rows
    this.#conflict = conflict
    this.#frame = frame
  }

  run(made: readonly NewRow[]): Effect {
    this.#rows.needInserted(made, this.#conflict.assignments !== null)
    mapRows(made, (row) => {
      const there = this.#conflicting(row)
      if (there === null) this.#put(null, row)
      else if (this.#conflict.assignments !== null) this.#update(there, row, this.#conflict.assignments)
    })
    return { changed: this.#changed, returned: this.#returned }
  }

  /** The key of the conflicting row; null if there is no conflict that the clause covers. */
  #conflicting(row: NewRow): ByteString | null {
    const { shape } = this.#rows
    const { arbiter } = this.#conflict
    if (shape.hasKey && (arbiter === ANY_CONSTRAINT || arbiter === PRIMARY_KEY)) {
      const key = this.#rows.keyOf(row)
      if (this.#rows.get(key) !== null) return key
    }
    for (const index of shape.indexes) {
      if (!index.definition.isUnique) continue
      if (arbiter !== ANY_CONSTRAINT && arbiter !== index.definition.id) continue
      const holder = this.#rows.holderOf(index, row)
      if (holder !== null) return holder
    }
    return null
  }

  #update(key: ByteString, excluded: NewRow, assignments: readonly CompiledAssignment[]): void {
    const { shape, places, meter } = this.#rows
    if (this.#taken.has(key)) throw new SqlFailure('SECOND_CHANGE')
    const bytes = this.#rows.get(key) as Buffer
    const held = meter.heldBytes
    const there = new StoredRow(meter).set(shape.table, places.row(key), bytes)
    const both = new ConflictingRows(there, excluded)
    const { condition } = this.#conflict
    if (condition !== null && condition(both, this.#frame) !== true)
      return meter.release(meter.heldBytes - held)
    this.#taken.add(key)
    const after = NewRow.updated(shape, there, assignments, both, this.#frame)
    if (isSame(there, after, assignments, meter)) {
      this.#returned.push({ key, bytes })
      return meter.release(meter.heldBytes - held)
    }
    checkRow(after, shape, this.#frame.moment)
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

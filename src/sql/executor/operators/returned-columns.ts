/** The columns that a write adds for RETURNING: those of the written row, and those of its versions OLD and NEW. */

import { indexOf, MARKER_INDEX, relationOf } from '../../binder/column-numbers.ts'
import type { RowVersionRelations } from '../../binder/write-operation.ts'
import type { Tuple, Value } from '../../types/value.ts'

export class ReturnedColumns {
  readonly columns: readonly number[]
  readonly #versions: RowVersionRelations | undefined

  /** `needed` must not have the columns that the input of the write supplies. */
  constructor(needed: readonly number[], relation: number, versions: RowVersionRelations | undefined) {
    const relations = [relation, versions?.old, versions?.new]
    this.columns = needed.filter((column) => relations.includes(relationOf(column)))
    this.#versions = versions
  }

  /** `written` is the old row of a DELETE, and otherwise the new one. `replaced` is the old row of an UPDATE. */
  values(written: Tuple, isDeleted: boolean, replaced: Tuple | null): Value[] {
    const versions = this.#versions
    const [before, after] = isDeleted ? [written, null] : [replaced, written]
    return this.columns.map((column) => {
      const relation = relationOf(column)
      const row = relation === versions?.old ? before : relation === versions?.new ? after : written
      if (row === null) return null
      return indexOf(column) === MARKER_INDEX ? 1 : row.at(indexOf(column))
    })
  }
}

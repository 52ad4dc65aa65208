/** ChangesSinceSearch: finds the keys of a table that changed after a search, and those of them that match now. */

import type { ByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Moment } from '../../sql/expression/expression.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { ownPart, type TablePlaces } from '../../sql/rows/places.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { PinnedState } from '../../storage/store/types.ts'
import type { QueryExecution } from '../reads/query-task.ts'
import { RangeRows } from '../reads/range-rows.ts'
import { within } from '../reads/within.ts'

export class ChangedRows implements QueryExecution {
  readonly changed: ByteString[] = []
  readonly matching: ByteString[] = []
  readonly #changes: QueryExecution
  readonly #makeRows: () => QueryExecution
  #rows: QueryExecution | null = null

  /** `seq` is the last one that the search saw. */
  constructor(
    pinned: PinnedState,
    table: TableDefinition,
    places: TablePlaces,
    seq: number,
    matches: (row: StoredRow) => boolean,
    moment: Moment,
    ready: () => void,
  ) {
    const living: ByteString[] = []
    const state = within(places, pinned)
    const changes = { ...places.changes(seq), reverse: false }
    this.#changes = new RangeRows(
      state,
      [changes],
      ({ value }) => {
        const { isDeletion, key } = readChange(value)
        this.changed.push(key)
        if (!isDeletion) living.push(places.row(key))
        if (this.changed.length <= limits.sqlFollowedChanges) return true
        throw new SqlFailure('SEARCH_OVERTAKEN', [table.name])
      },
      ready,
    )
    this.#makeRows = () => {
      const row = new StoredRow(moment.meter)
      const ranges = living.map((place) => ({ from: place, to: `${place}\0`, reverse: false }))
      const visit = ({ key, value }: { readonly key: ByteString; readonly value: Buffer }): boolean => {
        moment.beginRow?.()
        if (matches(row.set(table, key, value))) this.matching.push(ownPart(key))
        return true
      }
      return new RangeRows(state, ranges, visit, ready)
    }
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' | Error {
    if (this.#rows === null) {
      const outcome = this.#changes.step(slice)
      if (outcome !== 'done') return outcome
      this.#rows = this.#makeRows()
    }
    return this.#rows.step(slice)
  }
}

/** ChangesSinceSearch: finds the keys of a table that changed after a search, and those of them that match now. */

import type { ByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { guardKeyspace } from '../reads/keyspace-guard.ts'
import type { QueryExecution } from '../reads/query-task.ts'
import { RangeScan } from '../reads/range-scan.ts'

export class ChangesSinceSearch implements QueryExecution {
  readonly changed: ByteString[] = []
  readonly matching: ByteString[] = []
  readonly #changes: QueryExecution
  readonly #makeRows: () => QueryExecution
  #rows: QueryExecution | null = null

  /** `seq` is the last one that the search saw. */
  constructor(
    pinned: PinnedState,
    table: TableDefinition,
    keyspace: TableKeyspace,
    seq: number,
    matches: (row: StoredRow) => boolean,
    context: StatementContext,
    ready: () => void,
  ) {
    const liveKeys: ByteString[] = []
    const state = guardKeyspace(keyspace, pinned)
    const changes = { ...keyspace.changes(seq), reverse: false }
    this.#changes = new RangeScan(
      state,
      [changes],
      ({ value }) => {
        const { isDeletion, key } = readChange(value)
        this.changed.push(key)
        if (!isDeletion) liveKeys.push(keyspace.row(key))
        if (this.changed.length <= limits.sqlFollowedChanges) return true
        throw new SqlFailure('SEARCH_OVERTAKEN', [table.name])
      },
      ready,
    )
    this.#makeRows = () => {
      const row = new StoredRow(context.meter)
      const ranges = liveKeys.map((storageKey) => ({
        from: storageKey,
        to: `${storageKey}\0`,
        reverse: false,
      }))
      const visit = ({ key, value }: { readonly key: ByteString; readonly value: Buffer }): boolean => {
        context.beginRow?.()
        if (matches(row.set(table, key, value))) this.matching.push(keySuffix(key))
        return true
      }
      return new RangeScan(state, ranges, visit, ready)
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

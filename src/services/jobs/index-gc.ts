/**
 * Index GC: a leader job that removes the computing indexes which no statement is filling (F16). They remain after the
 * death of a node, after a restore, and in the copy of a database.
 */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { computingLock, removeComputingCommand, trailerIdOf } from '../../engine/tables/computing-indexes.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { reverseIndex } from '../../sql/schema/reverse-index.ts'

const tablesWith = reverseIndex(isTable, ({ indexes }) =>
  indexes.flatMap(({ state }) => (state === 'computing' ? state : [])),
)

export function indexGc(state: Pick<AppliedState, 'locks' | 'tables'>): LeaderJob {
  return {
    name: 'index_gc',
    intervalMs: 1_000,
    *run(pass) {
      for (const { id } of tablesWith(state.tables.definitions, 'computing')) {
        const { definitions } = state.tables
        const table = definitions.tableById(id)
        if (table === null || table.pending !== undefined) continue
        const abandoned = table.indexes.find(
          (index) =>
            index.state === 'computing' && !state.locks.conflicts(computingLock(trailerIdOf(table, index))),
        )
        // If a lock or a concurrent change is in the way, the next pass tries again.
        if (abandoned) yield* pass.submit(removeComputingCommand(table, abandoned, definitions.epoch))
      }
    },
  }
}

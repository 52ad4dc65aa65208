/** Injected bugs of schema changes that overlap transactions (see node-sim/injected-bugs.ts). */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { Rows } from '../../engine/state/rows.ts'
import type { Row } from '../../engine/state/store.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { Holder } from '../../query/locks/holder.ts'
import { LocalRun } from '../../query/transaction/local-run.ts'
import { TransactionSnapshot } from '../../query/transaction/state/snapshot.ts'
import { Transaction } from '../../query/transaction/state/transaction.ts'
import { TransactionSchema } from '../../query/transaction/state/transaction-schema.ts'
import { RaftGroup } from '../../replica/raft-group.ts'
import { type ChangeRecord, readChange } from '../../sql/rows/changes.ts'
import { kindAt, kinds } from '../../sql/rows/storage-keys.ts'
import { foreignKeysOf, withoutPending } from '../../sql/schema/definition.ts'
import { Schema } from '../../sql/schema/schema.ts'
import { intercept, undoAll } from '../patch.ts'

/** Q22: hides some entries of the change log from a build's commands, and perhaps from its node too. */
function withoutChanges(isHidden: (change: ChangeRecord) => boolean, isHiddenFromNode = true): () => void {
  const visible = (rows: readonly Row[]): Row[] =>
    rows.filter(({ key, value }) => kindAt(key) !== kinds.change || !isHidden(readChange(value)))
  return undoAll(
    intercept(internalCommands.storeEntries, 'execute', ({ original }, ...args) => {
      const undo = intercept(Rows.prototype, 'range', (call, ...range) => visible(call.original(...range)))
      try {
        return original(...args)
      } finally {
        undo()
      }
    }),
    intercept(RaftGroup.prototype, 'readRange', ({ original }, range, limit, done, valueBytes) => {
      const filtered: typeof done = (error, rows) => (error ? done(error, rows) : done(null, visible(rows)))
      original(range, limit, isHiddenFromNode ? filtered : done, valueBytes)
    }),
  )
}

export const migrationBugs = {
  /** Q22: a row that is inserted after the scan gets no entry. */
  buildMissesInsert: () =>
    intercept(TableRows.prototype, 'change', ({ self, original }, changes) => {
      const { shape } = self
      const { indexes, btrees, gins } = shapeOf(withoutPending(shape.table))
      if (changes.every(({ before }) => before === null))
        Object.assign(self, { shape: { ...shape, indexes, btrees, gins } })
      return original(changes)
    }),
  buildMissesUpdate: () => withoutChanges(({ isDeletion }) => !isDeletion),
  buildMissesDelete: () => withoutChanges(({ isDeletion }) => isDeletion),
  /** Q22: replicas store the entries of rows that have changed while the batch was on its way. */
  batchIgnoresChanges: () => withoutChanges(() => true, false),
  /** Q18: a write set has no tombstone for an index entry that the backfill stores later. */
  unbuiltEntriesKept: () =>
    undoAll(
      intercept(Rows.prototype, 'putIndex', ({ self, original }, key, value) => {
        if (value !== null || self.get(key) !== null) original(key, value)
      }),
      intercept(Transaction.prototype, 'update', ({ original }, change) =>
        original({ ...change, unbuilt: [] }),
      ),
    ),
  /** P12: a key that stops being deferred loses the checks that were still due. */
  deferredChecksLost: () =>
    intercept(LocalRun.prototype, 'run', function* ({ self, original }) {
      const { call } = self
      const { statement } = call.parsed
      const isTiming =
        statement.kind === 'alter table' && statement.changes.every(({ kind }) => kind === 'alter constraint')
      return isTiming ? undefined : yield* original()
    }),
  /** P12: changes of a parent overlook the keys that are still being validated. */
  pendingKeysOverlooked: () =>
    intercept(Schema.prototype, 'tablesReferencing', ({ original }, oid) =>
      original(oid).filter((table) => foreignKeysOf(table).some(({ parent }) => parent === oid)),
    ),
  /** P6: a transaction restarts a sequence without locking it. */
  restartWithoutLock: () => {
    const sequences = new Set<string>()
    return undoAll(
      intercept(TransactionSchema.prototype, 'withOwnCounters', ({ original }, objects) => {
        sequences.clear()
        for (const { oid, after } of objects)
          if (after?.kind === 'sequence') sequences.add(objectLock(oid, 'exclusive').name)
        return original(objects)
      }),
      intercept(
        Holder.prototype,
        'holds',
        ({ original }, request, scope) =>
          (request.mode === 'exclusive' && sequences.has(request.name)) || original(request, scope),
      ),
    )
  },
  /** P17: the removal of a dropped index counts as a concurrent schema change. */
  indexRemovalConflicts: () =>
    intercept(TransactionSnapshot.prototype, 'checkFor', ({ original }, writeSet, visible) => ({
      ...original(writeSet, visible),
      suits: ({ id, version }) => visible.tableById(id)?.version === version,
    })),
}

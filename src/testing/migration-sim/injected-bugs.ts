/** Injected bugs of schema changes that overlap transactions (see node-sim/injected-bugs.ts). */
import { objectLock } from '../../engine/locks/lock-request.ts'
import { Rows } from '../../engine/state/rows.ts'
import { Holder } from '../../query/locks/holder.ts'
import { TransactionSnapshot } from '../../query/transactions/snapshot.ts'
import { Transaction } from '../../query/transactions/transaction.ts'
import { TransactionSchema } from '../../query/transactions/transaction-schema.ts'
import { LocalRun } from '../../query/write-sets/local-run.ts'
import { foreignKeysOf } from '../../sql/schema/definition.ts'
import { Schema } from '../../sql/schema/schema.ts'
import { intercept, undoAll } from '../patch.ts'

export const migrationBugs = {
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
      const { call } = self.options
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

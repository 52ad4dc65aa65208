/** Injected bugs of logical replication (see injected-bugs.ts): plausible but wrong versions of D1 to D6. */

import { RENEW_LEASE } from '../../engine/locks/command-builders.ts'
import { ReplicationLog } from '../../engine/replication/replication-log.ts'
import { TableLog } from '../../engine/replication/table-log.ts'
import { SessionSlots } from '../../query/replication/slots.ts'
import { LogStaging } from '../../query/transaction/layer/stage-log.ts'
import { RaftGroup } from '../../replica/raft-group.ts'
import { intercept, patch, patchGetter } from '../patch.ts'

export const replicationBugs = {
  /** D3: a row may take a unique value that a later one still holds. */
  swapWithoutDebts: () =>
    intercept(TableLog.prototype, 'add', ({ original }, changes, ...rest) =>
      original(
        changes.map((change) => ({ ...change, left: [] })),
        ...rest,
      ),
    ),
  /** The same in a layer. */
  layerWithoutDebts: () => patch(LogStaging.prototype, 'findDebtors', () => () => {}),
  /** D3: a commit logs only its net changes. */
  outboxRowForgotten: () => patch(TableLog.prototype, 'addDiscarded', () => () => {}),
  /** D6: a new slot starts at its creation, and not at the end of its snapshot. */
  slotStartsAtCreation: () => {
    const started = new Set<string>()
    return intercept(SessionSlots.prototype, 'confirm', ({ original }, name, position) =>
      original(name, started.size < started.add(name).size ? 0 : position),
    )
  },
  /** D6: a follower pins the state that it has a few commands later. */
  snapshotPinnedLate: () =>
    intercept(RaftGroup.prototype, 'pinAfterEntry', ({ self, original }, done) => {
      const pinAfter = (commands: number): void =>
        self.submit(RENEW_LEASE, () => {
          if (commands > 1) return pinAfter(commands - 1)
          self.snapshot(self.ownReadOptions('stale'), (state) =>
            done(typeof state === 'string' ? null : state),
          )
        })
      if (self.leaderTimeMs() === null) pinAfter(8)
      else original(done)
    }),
  /** L14: readers pass the positions that a merge has yet to fill. */
  readerPassesReservation: () => patchGetter(ReplicationLog.prototype, 'readableEnd', (self) => self.end),
  /** D5: the trim follows the fastest slot. */
  trimmedTooFar: () =>
    patchGetter(ReplicationLog.prototype, 'neededFrom', (self, original) =>
      Math.min(self.readableEnd, Math.max(original(), ...self.slots.map(({ confirmed }) => confirmed))),
    ),
  /** D5: a table is taken to belong to the database of the oldest slot. */
  databaseMistaken: () =>
    intercept(ReplicationLog.prototype, 'describe', ({ self, original }, published) =>
      original({ ...published, database: self.slots[0]?.database ?? 0 }),
    ),
}

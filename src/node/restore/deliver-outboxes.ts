/** Offline delivery (M13, M22): the meta group takes what is left in the outboxes, as it would from the relays. */

import { deliverCommand } from '../../engine/shards/commands.ts'
import { OUTBOX } from '../../engine/shards/numbered-log.ts'
import { must } from '../../lib/assert.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { eachInSeries } from '../../storage/steps.ts'
import { eachBatch, executeOffline, type OfflineWriter } from './offline-batches.ts'
import type { OfflineState } from './offline-state.ts'

/** `states` is indexed by group. */
export function deliverOutboxes(
  states: readonly OfflineState[],
  writer: OfflineWriter,
  done: Callback,
): void {
  const [first, ...shards] = states
  const meta = must(first, 'meta group')
  const deliverOutbox = ({ store, engine: { sharding } }: OfflineState, next: Callback): void => {
    const { delivered } = meta.engine.sharding.reportOf(sharding.group)
    const deliver = (rows: readonly Row[], then: Callback): void => {
      const items = rows.map(({ value }) => value)
      executeOffline(meta, deliverCommand(sharding.group, items), 'deliver an outbox', (error) => {
        if (error === null) writer.endEntry(() => then(null))
        else then(error)
      })
    }
    if (delivered >= sharding.outbox.last) next(null)
    else eachBatch(store, OUTBOX.range(delivered, sharding.outbox.last), deliver, next)
  }
  eachInSeries(shards, deliverOutbox, done)
}

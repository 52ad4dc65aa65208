/** Offline delivery (M13, M22): the meta group takes what is left in the outboxes, as it would from the relays. */

import { deliverCommand } from '../../engine/shards/commands.ts'
import { OUTBOX } from '../../engine/shards/numbered-log.ts'
import { must } from '../../lib/assert.ts'
import type { DecodedCommand } from '../../protocol/commands.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import type { Callback } from '../../storage/disk.ts'
import { MISS, type Pin, type Row } from '../../storage/lsm/types.ts'
import { eachInSeries } from '../../storage/steps.ts'
import { eachBatch, type OfflineWriter } from './offline-batches.ts'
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
      execute(meta, { ...deliverCommand(sharding.group, items), database: 0 }, null, (error) => {
        if (error === null) writer.endEntry(() => then(null))
        else then(error)
      })
    }
    if (delivered >= sharding.outbox.last) next(null)
    else eachBatch(store, OUTBOX.range(delivered, sharding.outbox.last), deliver, next)
  }
  eachInSeries(shards, deliverOutbox, done)
}

/** R2: runs the command again until all that it reads is in memory. `pin` holds what the last fetch loaded. */
function execute(state: OfflineState, command: DecodedCommand, pin: Pin | null, done: Callback): void {
  const { store, engine } = state
  let failure: Error | null = null
  try {
    const reply = engine.executeOffline(command)
    if (!reply.equals(OK_REPLY)) failure = new Error(`Cannot deliver an outbox: ${`${reply}`.trim()}`)
  } catch (error) {
    failure = error as Error
  }
  if (failure !== MISS) {
    pin?.release()
    return done(failure)
  }
  const fetched: Callback<Pin> = (error, next) => {
    pin?.release()
    if (error === null) execute(state, command, next, done)
    else done(error)
  }
  store.fetch(engine.missedKeys, engine.missedRanges, fetched, engine.missedPlan)
}

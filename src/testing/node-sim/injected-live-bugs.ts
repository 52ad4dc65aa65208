/** Injected bugs of live queries (see injected-bugs.ts). */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { EffectsStage } from '../../engine/effects/effects.ts'
import { Rows } from '../../engine/state/rows.ts'
import { LiveHub } from '../../query/live/live-hub.ts'
import { LiveQuery } from '../../query/live/live-query.ts'
import { LiveService } from '../../query/live/live-service.ts'
import { PolicyView } from '../../query/live/policy-view.ts'
import { type SetLease, SetWatches } from '../../query/live/set-watches.ts'
import { LiveFilters } from '../../query/policies/live-filters.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import { readTombstone } from '../../sql/rows/changes.ts'
import { writeU56 } from '../../sql/rows/row-codec.ts'
import { kindAt, kinds } from '../../sql/rows/storage-keys.ts'
import { Schema } from '../../sql/schema/schema.ts'
import { intercept, patch, undoAll } from '../patch.ts'

/** Offset in the reply of internal|changedsince, after its length and the last `_seq`. */
const FLOOR_AT = 8
/** Layout of a deleted row's tombstone: its `_seq`, then the `_seq` of its creation. */
const BORN_AT = 7
const DELETION_SIZE = 14
const LINE_END = 0x0a

export const liveBugs = {
  /** Q13: a subscription starts receiving changes slightly after its last read. */
  memberTooLate: () =>
    intercept(LiveHub.prototype, 'join', ({ self, original }, plan, member) => {
      const query = original(plan, member)
      query.members.delete(member)
      self.host.clock.setTimer(1, () => query.members.add(member))
      return query
    }),
  /** Q13: the filter is evaluated only on the new row, as in KalamDB. */
  oldImageNotJudged: () =>
    intercept(LiveQuery.prototype, 'evaluate', ({ original }, event) => {
      const change = original(event)
      return change?.kind === 'delete' && event.after !== null ? null : change
    }),
  /** Q14: a tombstone records its deletion as the row's creation, so resuming clients miss the delete. */
  birthNotKept: () =>
    intercept(Rows.prototype, 'putIndex', ({ original }, key, value) => {
      if (value !== null && value.length === DELETION_SIZE && kindAt(key) === kinds.deleted) {
        writeU56(value, BORN_AT, readTombstone(value).seq)
      }
      original(key, value)
    }),
  /** Q14: a resume does not check whether the missed changes are still retained. */
  floorNotAsked: () =>
    undoAll(
      patch(internalCommands.changedSince, 'execute', (execute) => (context, args) => {
        const reply = execute(context, args)
        const at = reply.indexOf(LINE_END) + 1 + FLOOR_AT
        return reply.length > at ? reply.fill(0, at, at + FLOOR_AT) : reply
      }),
      // A subscription that resumes also checks the floor in the table's definition.
      intercept(Schema.prototype, 'versionsOf', ({ original }, id) =>
        original(id).map((version) => ({ ...version, floorSeq: 0 })),
      ),
    ),
  /** A full queue silently drops its oldest change. */
  oldestLost: () =>
    intercept(LiveHub.prototype, 'effects', ({ original }, effects) =>
      original(effects.rows.length > 2 ? { ...effects, rows: effects.rows.slice(1) } : effects),
    ),
  /** Q5: subscribers are not notified that a table was truncated or replaced. */
  schemaNotTold: () => patch(EffectsStage.prototype, 'schema', () => () => {}),
  /** D27: a change of a membership leaves the sets as they are. */
  membershipsNotWatched: () =>
    intercept(SetWatches.prototype, 'effects', ({ original }, effects) => original({ ...effects, rows: [] })),
  /** D27: the sets of a subscription end only after the rows of their command have been delivered. */
  setsEndTooLate: () =>
    intercept(LiveHub.prototype, 'effects', ({ self, original }, effects) => {
      const undo = patch(SetWatches.prototype, 'effects', () => () => {})
      original(effects)
      undo()
      const kept = { ...effects, rows: [...effects.rows] }
      self.host.clock.setTimer(1, () => self.sets.effects(kept))
    }),
  /** D27: the commit of a layer leaves the sets as they are. */
  layerKeepsSets: () =>
    intercept(SetWatches.prototype, 'effects', ({ original }, effects) =>
      original({ ...effects, rows: effects.rows.filter(({ before, after }) => before ?? after) }),
    ),
  /** D27: a schema change leaves the sets as they are, although it may truncate their tables. */
  schemaKeepsSets: () =>
    intercept(SetWatches.prototype, 'effects', ({ original }, effects) =>
      original({ ...effects, schemaChanged: false }),
    ),
  /** D27: a subscription keeps its filter when a Raft snapshot replaces the state. */
  snapshotKeepsSets: () => {
    const filters = new WeakMap<object, Expression>()
    const stale = new WeakSet<object>()
    const leases = new Map<object, SetLease>()
    return undoAll(
      intercept(SetWatches.prototype, 'reset', ({ original }) => {
        const current = [...leases].filter(([, lease]) => lease.isCurrent)
        original()
        for (const [session, lease] of current) if (!lease.isCurrent) stale.add(session)
      }),
      intercept(LiveFilters.prototype, 'resolve', function* ({ original }, request, options, lease) {
        const { session } = options
        const condition = yield* original(request, options, lease)
        if (!stale.delete(session) || !filters.has(session)) filters.set(session, condition)
        leases.set(session, lease)
        return filters.get(session) ?? condition
      }),
    )
  },
  /** D28: catching up reports every deleted or hidden key. */
  allKeysReported: () => patch(PolicyView.prototype, 'hasShown', () => () => true),
  /** D28: a subscription goes on under a new filter, without changing the rows that it has sent. */
  filterChangeIgnored: () => intercept(PolicyView.prototype, 'isReady', ({ self }) => self.isCurrent),
  /** D28: a subscriber with `restart` resumes although its earlier filter is unknown. */
  restartResumes: () =>
    intercept(LiveService.prototype, 'open', ({ original }, request, options, sink) =>
      original(request.from === null ? request : { ...request, restarts: false }, options, sink),
    ),
} satisfies Record<string, () => () => void>

/** Injected bugs of live queries (see injected-bugs.ts). */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { EffectsStage } from '../../engine/effects/effects.ts'
import { Rows } from '../../engine/state/rows.ts'
import { LiveHub } from '../../query/live/live-hub.ts'
import { LiveQuery } from '../../query/live/live-query.ts'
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
} satisfies Record<string, () => () => void>

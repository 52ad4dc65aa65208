/** Injected bugs of live queries (see injected-bugs.ts). */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { EffectsStage } from '../../engine/effects/effects.ts'
import { Rows } from '../../engine/state/rows.ts'
import { LiveHub } from '../../query/live/live-hub.ts'
import { LiveQuery } from '../../query/live/live-query.ts'
import { Subscription } from '../../query/live/subscription.ts'
import { readTombstone } from '../../sql/rows/changes.ts'
import { writeU56 } from '../../sql/rows/row-codec.ts'
import { kindAt, kinds } from '../../sql/rows/storage-keys.ts'
import { Schema } from '../../sql/schema/catalogue.ts'
import { patch } from '../patch.ts'

/** Offset in the reply of internal|changedsince, after its length and the last `_seq`. */
const FLOOR_AT = 8
/** Layout of a deleted row's tombstone: its `_seq`, then the `_seq` of its creation. */
const BORN_AT = 7
const DELETION_SIZE = 14
const LINE_END = 0x0a

export const liveBugs = {
  /** Q13: a subscription starts receiving changes slightly after its last read. */
  memberTooLate: () =>
    patch(
      LiveHub.prototype,
      'join',
      (join) =>
        function (this: LiveHub, plan, member) {
          const query = join.call(this, plan, member)
          query.members.delete(member)
          this.host.clock.setTimer(1, () => query.members.add(member))
          return query
        },
    ),
  /** Q13: changes that a subscription has already read are sent again when they are broadcast. */
  changesToldAgain: () =>
    patch(
      Subscription.prototype,
      'notify',
      (tell) =>
        function (this: Subscription, change) {
          let isAsked = false
          const { seq } = change
          const passing = () => {
            const told = isAsked ? seq : Number.POSITIVE_INFINITY
            isAsked = true
            return told
          }
          tell.call(this, Object.defineProperty({ ...change }, 'seq', { get: passing }))
        },
    ),
  /** Q13: the filter is evaluated only on the new row, as in KalamDB. */
  oldImageNotJudged: () =>
    patch(
      LiveQuery.prototype,
      'evaluate',
      (judge) =>
        function (this: LiveQuery, event) {
          const change = judge.call(this, event)
          return change?.kind === 'delete' && event.after !== null ? null : change
        },
    ),
  /** Q14: a tombstone records its deletion as the row's creation, so resuming clients miss the delete. */
  birthNotKept: () =>
    patch(
      Rows.prototype,
      'putIndex',
      (putIndex) =>
        function (this: Rows, key, value) {
          if (value !== null && value.length === DELETION_SIZE && kindAt(key) === kinds.deleted) {
            writeU56(value, BORN_AT, readTombstone(value).seq)
          }
          putIndex.call(this, key, value)
        },
    ),
  /** Q14: a resume does not check whether the missed changes are still retained. */
  floorNotAsked: () => {
    const undoReply = patch(internalCommands.changedSince, 'execute', (execute) => (context, args) => {
      const reply = execute(context, args)
      const at = reply.indexOf(LINE_END) + 1 + FLOOR_AT
      return reply.length > at ? reply.fill(0, at, at + FLOOR_AT) : reply
    })
    // A subscription that resumes also checks the floor in the table's definition.
    const undoVersions = patch(
      Schema.prototype,
      'versionsOf',
      (versionsOf) =>
        function (this: Schema, id) {
          return versionsOf.call(this, id).map((version) => ({ ...version, floorSeq: 0 }))
        },
    )
    return () => {
      undoVersions()
      undoReply()
    }
  },
  /** A full queue silently drops its oldest change. */
  oldestLost: () =>
    patch(
      LiveHub.prototype,
      'effects',
      (effects) =>
        function (this: LiveHub, told) {
          effects.call(this, told.rows.length > 2 ? { ...told, rows: told.rows.slice(1) } : told)
        },
    ),
  /** Q5: subscribers are not notified that a table was truncated or replaced. */
  schemaNotTold: () => patch(EffectsStage.prototype, 'schema', () => () => {}),
} satisfies Record<string, () => () => void>

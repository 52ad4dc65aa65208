/** Injected bugs of triggers and routines (see injected-bugs.ts): plausible but wrong versions of F2, F6 and F8. */

import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { StatementExecutor } from '../../query/statements/executor.ts'
import { Transaction } from '../../query/transaction/state/transaction.ts'
import { StatementRuns } from '../../query/write/statement-runs.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { Schema } from '../../sql/schema/schema.ts'
import { SECTIONS } from '../../sql/write-format/commit-request.ts'
import { intercept, patch, patchGetter, undoAll } from '../patch.ts'

/** Nor does a statement's first write plan carry the schema's own epoch, which would mask the bug in most seeds. */
const withoutRulesEpoch = (): (() => void) =>
  undoAll(
    patchGetter(Schema.prototype, 'rulesEpoch', () => 0),
    intercept(StatementExecutor.prototype, 'beginStep', ({ self, original }, ...args) => {
      original(...args)
      self.hints.checksSchema = false
    }),
  )

export const triggerBugs = {
  /** F2: only table versions are compared. The three cases differ in what they must find, and where. */
  cascadeWithoutEpoch: withoutRulesEpoch,
  shardWithoutEpoch: withoutRulesEpoch,
  inlinedWithoutEpoch: withoutRulesEpoch,
  /** F2: a query keeps the routines that it was bound with before its read barrier. */
  routinesNotRebound: () =>
    intercept(StatementExecutor.prototype, 'beginStep', ({ self, original }, ...args) => {
      self.hints.hasRecentSchema = true
      original(...args)
    }),
  /** F6: a commit does not store its answer under the idempotency key. */
  answerNotCommitted: () =>
    patch(
      writePlanCommands.commit,
      'execute',
      (execute) => (context, args) =>
        execute(
          context,
          args.filter((section, at) => at === 0 || section[0] !== SECTIONS.answer),
        ),
    ),
  /** F6: code that runs again keeps the rows of its earlier attempt. */
  attemptNotUndone: () =>
    intercept(Transaction.prototype, 'restore', ({ self, original }, state) =>
      original({ ...state, writeSet: self.state.writeSet }),
    ),
  /** F8: a query write looks for the triggers of a child table before it has locked that table. */
  triggersSeenBeforeLock: () =>
    intercept(StatementRuns.prototype, 'run', ({ original }, work) => {
      let first: Definitions | undefined
      return original((tables, frame, local) => {
        first ??= tables.definitions
        return work(Object.defineProperty(tables, 'definitions', { value: first }), frame, local)
      })
    }),
}

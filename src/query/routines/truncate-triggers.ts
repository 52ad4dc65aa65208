/** TRUNCATE with triggers (F7): they fire before and after all its tables are emptied, in one transaction. */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { firedTriggers, type TableEvent } from '../../sql/binder/fired-triggers.ts'
import { truncatedWith } from '../../sql/ddl/key-dependencies.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import {
  type CallbackRunnerOf,
  type RunStatement,
  type TransactionCall,
  tableOf,
  withNewestSchema,
} from '../call.ts'
import { declined } from '../routing/route.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { checkUnused } from '../schema/draft-change.ts'
import { waitsForLocks } from '../schema/table-steps.ts'
import { truncateCallback } from '../schema/tables.ts'
import type { EventTriggers } from '../writes/triggers/event-triggers.ts'
import { TriggerRun } from '../writes/triggers/trigger-run.ts'
import { triggerWaiter } from '../writes/triggers/trigger-waiter.ts'
import { type Routine, RoutineRun } from './routine-run.ts'

export const truncateWithTriggers: CallbackRunnerOf<'truncate', ReadDeps> = (
  host,
  call,
  statement,
  done,
  deps,
) => {
  const named = statement.tables.map((name) => tableOf(call, name))
  const tables = [...truncatedWith(call.definitions, named, statement.isCascade)]
  const changes = tables.map((table): TableEvent => ({ table, event: 'truncate', assigned: [] }))
  const empty: RunStatement = (own, end) => truncateCallback(host, withNewestSchema(own), statement, end)
  // For a table that is being changed, it only waits, and then the statement is planned again.
  if (changes.every((change) => firedTriggers(change).length === 0) || tables.some(isBeingChanged))
    return empty(call, done)
  const { transaction } = call
  if (transaction === null) return done(declined('transaction'))
  const own = { ...call, transaction }
  checkUnused(own, { tables })
  if (waitsForLocks(own, tables, done)) return
  function* body(run: RoutineRun): Routine<() => void> {
    const result = yield* betweenTriggers(run, own, changes, empty)
    return () => done({ kind: 'result', result })
  }
  new RoutineRun(deps, call.executor, body, ({ error }) =>
    done({ kind: 'error', error: { ...error, effect: 'none' } }),
  ).schedule()
}

function* betweenTriggers(
  run: RoutineRun,
  call: TransactionCall,
  changes: readonly TableEvent[],
  work: RunStatement,
): Routine<StatementResult> {
  const triggers = new TriggerRun(call, yield* triggerWaiter(call, run.ready))
  const { control } = call
  // F5: the tables are in use for the triggers, but not for the statement that empties them.
  const used = changes.map(({ table }) => ({ relation: table, use: 'write to', at: -1 }) as const)
  try {
    control.relations = used
    const events: EventTriggers[] = []
    for (const change of changes) events.push(yield* triggers.begin(change))
    control.relations = []
    const [result] = yield* run.withCallCallback({ ...call.parsed, values: call.parameters }, work)
    control.relations = used
    for (const event of events) yield* triggers.end(event)
    yield* triggers.fireQueued()
    return must(result, 'result of TRUNCATE')
  } finally {
    triggers.close()
  }
}

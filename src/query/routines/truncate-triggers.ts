/** TRUNCATE with triggers (F7): they fire before and after all its tables are emptied, in one transaction. */

import type { StatementResult } from '../../api/sql.ts'
import { firedTriggers, type TableEvent } from '../../sql/binder/fired-triggers.ts'
import { truncatedWith } from '../../sql/ddl/key-dependencies.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import {
  type RunnerOf,
  type StatementCall,
  type TransactionCall,
  tableOf,
  withNewestSchema,
} from '../call.ts'
import { NeedsTransaction } from '../runtime/outcome.ts'
import { checkUnused } from '../schema/draft-change.ts'
import { requireExclusiveLocks } from '../schema/table-steps.ts'
import { truncate } from '../schema/tables.ts'
import type { EventTriggers } from '../write/triggers/event-triggers.ts'
import { TriggerRun } from '../write/triggers/trigger-run.ts'
import { triggerWaiter } from '../write/triggers/trigger-waiter.ts'
import { type Routine, type RoutineRun, runForStatement } from './routine-run.ts'

export const truncateWithTriggers: RunnerOf<'truncate'> = function* (call, statement) {
  const named = statement.tables.map((name) => tableOf(call, name))
  const tables = [...truncatedWith(call.definitions, named, statement.isCascade)]
  const changes = tables.map((table): TableEvent => ({ table, event: 'truncate', assigned: [] }))
  const empty = (own: StatementCall): Pauses<StatementResult> => truncate(withNewestSchema(own), statement)
  // For a table that is being changed, it only waits, and then the statement is planned again.
  if (changes.every((change) => firedTriggers(change).length === 0) || tables.some(isBeingChanged))
    return yield* empty(call)
  const { transaction } = call
  if (transaction === null) throw new NeedsTransaction()
  const own = { ...call, transaction }
  checkUnused(own, { tables })
  yield* requireExclusiveLocks(own, tables)
  return yield* runForStatement(own, (run) => betweenTriggers(run, own, changes, empty))
}

function* betweenTriggers(
  run: RoutineRun,
  call: TransactionCall,
  changes: readonly TableEvent[],
  work: (call: StatementCall) => Pauses<StatementResult>,
): Routine<StatementResult> {
  const triggers = new TriggerRun(call, yield* triggerWaiter(call))
  const { control } = call
  // F5: the tables are in use for the triggers, but not for the statement that empties them.
  const used = changes.map(({ table }) => ({ relation: table, use: 'write to', at: -1 }) as const)
  try {
    control.statement.relations = used
    const events: EventTriggers[] = []
    for (const change of changes) events.push(yield* triggers.begin(change))
    control.statement.relations = []
    const result = yield* run.withCall({ ...call.parsed, values: call.parameters }, work)
    control.statement.relations = used
    for (const event of events) yield* triggers.end(event)
    yield* triggers.fireQueued()
    return result
  } finally {
    triggers.close()
  }
}

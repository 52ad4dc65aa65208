/** Waits for pending schema changes. Their jobs run on the leader, so a statement polls its node's applied state. */

import { objectLock } from '../../engine/locks/lock-request.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Catalogue, TableDefinition } from '../../sql/schema/definition.ts'
import { isRetyped } from '../../sql/schema/dependencies.ts'
import { dependenciesOf } from '../../sql/schema/object-users.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { failed, type QueryHost, type StatementCall } from '../host.ts'
import type { QueryCaller } from '../reads/query-task.ts'
import type { PlannedChange } from './draft-change.ts'
import type { StatementCallback } from './runner.ts'

const BACKOFF: Backoff = { initialMs: 5, maxMs: 200 }

export type WaitingCaller = Pick<QueryCaller, 'options' | 'control'>

/**
 * Q18: a table whose pending change must end before `change` can be planned, although `change` does not replace it.
 * The end of a job checks nothing, so no change may undermine its validation, or rely on a column that it alters.
 */
export function busyDependency(
  catalogue: Catalogue,
  { objects = [], rewrite }: Partial<PlannedChange>,
): TableDefinition | undefined {
  for (const { oid, column } of objects.flatMap(({ after }) => (after ? dependenciesOf(after) : []))) {
    const table = catalogue.tableByOid(oid)
    if (table?.pending === undefined) continue
    const [now, next] = [table, table.pending].map(({ columns }) => columns.find(({ id }) => id === column))
    if (now && next && (next.droppedIn !== 0 || isRetyped(now, next))) return table
  }
  return catalogue.tablesReferencing(rewrite?.table.oid ?? 0).find(({ pending }) => pending !== undefined)
}

/** Waits for another statement's change of `table` to end, then has the statement planned again. */
export function waitForTable(
  host: QueryHost,
  call: StatementCall,
  table: TableDefinition,
  done: StatementCallback,
): void {
  const isFree = (): boolean => {
    const current = host.group.state.tables.catalogue.tableById(table.id)
    return current === null || !isBeingChanged(current)
  }
  // An exclusive lock stops a backfill that has no job (P21). The deadlock search would not see a cycle through it.
  const mayDeadlock = (): boolean =>
    table.pending === undefined &&
    (call.session.holder?.lockCount ?? 0) > 0 &&
    host.group.state.locks.conflicts(objectLock(table.oid ?? 0, 'shared'))
  const isOver = (): boolean => isFree() || mayDeadlock()
  poll(host, call, isOver, () =>
    done(
      isFree()
        ? { kind: 'again' }
        : failed(new SqlFailure('TABLE_BUSY', [`${table.namespace}.${table.name}`])),
    ),
  )
}

/** Calls `then` once `isOver` holds, or the statement is canceled, has lost its client or is past its deadline. */
export function poll(
  { clock }: QueryHost,
  { options, control }: WaitingCaller,
  isOver: () => boolean,
  then: () => void,
): void {
  const check = (retries: number): void => {
    const isGivenUp =
      control?.failure != null || options.session.closed || clock.monotonicMs() >= options.deadlineMs
    if (isOver() || isGivenUp) then()
    else clock.setTimer(backoffMs(BACKOFF, retries), () => check(retries + 1))
  }
  check(0)
}

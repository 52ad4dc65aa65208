/** Waits for pending schema changes. Their jobs run on the leader, so a statement polls its node's applied state. */

import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { failed, type QueryHost, type StatementCall } from '../host.ts'
import type { QueryCaller } from '../reads/query-task.ts'
import type { StatementCallback } from './runner.ts'

const BACKOFF: Backoff = { initialMs: 5, maxMs: 200 }

export type WaitingCaller = Pick<QueryCaller, 'options' | 'control'>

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
  poll(host, call, isFree, () =>
    done(
      isFree()
        ? { kind: 'again' }
        : failed(new SqlFailure('TABLE_BUSY', [`${table.namespace}.${table.name}`])),
    ),
  )
}

/** Calls `then` once `isOver` holds, or the statement is canceled or past its deadline. */
export function poll(
  { clock }: QueryHost,
  { options, control }: WaitingCaller,
  isOver: () => boolean,
  then: () => void,
): void {
  const check = (retries: number): void => {
    const isGivenUp = control?.failure != null || clock.monotonicMs() >= options.deadlineMs
    if (isOver() || isGivenUp) then()
    else clock.setTimer(backoffMs(BACKOFF, retries), () => check(retries + 1))
  }
  check(0)
}

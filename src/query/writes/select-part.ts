/**
 * SELECT inside a transaction. Its rows are read and filtered at apply, so that it sees the effects of the earlier
 * statements.
 */

import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { targetOf } from '../../sql/write-plan/plan-target.ts'
import { keysOf } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { runSelect } from '../reads/select.ts'
import { SelectRun } from '../reads/select-run.ts'
import { fitsEitherRoute } from '../routing/expensive-writes.ts'
import { allowsLayers } from '../write-sets/private-tables.ts'
import { keyFinder } from './key-search.ts'
import type { StatementPart, WriteDeps } from './statement-part.ts'

/** The query must fit a command (routing/command-fit.ts). */
export function selectPart(
  deps: WriteDeps,
  prepared: CompiledPlan,
  call: StatementCall,
  given: EvalFrame,
): StatementPart {
  const { host, reads } = deps
  const { tableQuery: query, taken } = prepared.plan
  call.resultType?.check(prepared.plan.columns)
  const values = evaluateHoisted(taken, given)
  // NOW() is already among the values, so it remains the transaction's time.
  const frame = {
    values,
    context: query !== null ? given.context : new GatewayContext(host, call, reads.ids),
  }
  if (query === null) {
    // Q21: it runs before the cost of the writes is known.
    if (!fitsEitherRoute(prepared.plan.uses)) call.hints.expensiveWrite = 'apply'
    return { step: null, answer: () => runSelect(host, reads, call, prepared, frame) }
  }
  const run = new SelectRun(call, prepared, frame, reads.memory)
  const { table, where } = query
  const { access, target } = targetOf(table, where)
  return {
    step: {
      template: { kind: 'select', target },
      values: frame.values,
      inputs:
        access.keys === null
          ? keyFinder(deps, call, access, frame, 'read')
          : { rows: [], keys: keysOf(access, frame), found: null },
      output: { columns: prepared.plan.columns, plan: query, frame },
      rows: [],
      mayBecomeQuery: fitsEitherRoute(prepared.plan.uses),
      isBounded: allowsLayers(call) && !prepared.plan.uses.rowVersions,
    },
    answer: (applied) => {
      if (applied === null || applied.rows === null) throw new SqlFailure('ROWS_GONE', ['0'])
      const tuples = storedRows(table, call.actor.owner, applied.rows, run.frame)
      return run.complete(() => reads.run(call, () => run.overFound(tuples)))
    },
  }
}

function* storedRows(
  table: TableDefinition,
  owner: string,
  rows: readonly ReturnedRow[],
  frame: EvalFrame,
): Iterable<Tuple> {
  const row = new StoredRow(frame.context.meter)
  const keyspace = TableKeyspace.visibleTo(owner, table)
  for (const { key, bytes } of rows) yield row.set(table, keyspace.row(key), bytes)
}

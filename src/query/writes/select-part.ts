/**
 * SELECT inside a transaction. Its rows are read and filtered at apply, so that it sees the effects of the earlier
 * statements.
 */

import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Frame } from '../../sql/expression/expression.ts'
import { valuesOf } from '../../sql/expression/hoist.ts'
import { TablePlaces } from '../../sql/rows/places.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { keysOf } from '../../sql/write-plan/plan.ts'
import { targetOf } from '../../sql/write-plan/plan-target.ts'
import type { StatementCall } from '../host.ts'
import { executeSelect } from '../reads/select.ts'
import { type PreparedSelect, SelectRun } from '../reads/select-run.ts'
import { OriginMoment } from './gateway-context.ts'
import type { Part, Tools } from './part.ts'
import { Search } from './search.ts'

export function selectPart(tools: Tools, prepared: PreparedSelect, call: StatementCall, given: Frame): Part {
  const { host, reads } = tools
  const { source, where, taken } = prepared.plan
  const values = valuesOf(taken, given)
  const frame = { values, moment: source.kind === 'table' ? given.moment : momentWithIds(tools, call) }
  const run = new SelectRun(call, prepared, frame, reads.memory.open())
  if (source.kind !== 'table') {
    return { step: null, answer: (_applied, done) => executeSelect(host, reads, run, done) }
  }
  if (source.isDeleted) throw new SqlFailure('NOT_IN_TRANSACTION', ['SELECT of deleted rows'])
  const { table } = source
  const { access, target } = targetOf(table, where)
  return {
    step: {
      template: { kind: 'select', target },
      values: frame.values,
      inputs:
        access.keys === null
          ? new Search(tools, call, access, frame, true)
          : { rows: [], keys: keysOf(access, frame), found: null },
      output: { columns: prepared.plan.columns, plan: prepared.plan, frame },
      rows: [],
    },
    answer: (applied, done) => {
      if (applied === null || applied.rows === null) throw new SqlFailure('ROWS_GONE', ['0'])
      const tuples = storedRows(table, call.actor.owner, applied.rows, run.frame)
      reads.run(
        call,
        () => run.over(tuples),
        (outcome) => done(run.end(outcome)),
      )
    },
  }
}

/** NOW() is already among the values, so it remains the transaction's time. */
function momentWithIds({ host, reads }: Tools, { actor }: StatementCall): OriginMoment {
  return new OriginMoment(host, actor.user, reads.ids)
}

function* storedRows(
  table: TableDefinition,
  owner: string,
  rows: readonly ReturnedRow[],
  frame: Frame,
): Iterable<Tuple> {
  const row = new StoredRow(frame.moment.meter)
  const places = TablePlaces.reachedBy(owner, table)
  for (const { key, bytes } of rows) yield row.set(table, places.row(key), bytes)
}

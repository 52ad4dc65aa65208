/**
 * Binding of conditions on _deleted. Deleted rows are hidden unless the condition selects only them: WHERE _deleted =
 * true. Tombstones are stored apart from live rows and a query reads only one of the two, so a condition that needs
 * both is refused.
 */

import { SqlFailure } from '../errors/failure.ts'
import { compile } from '../expression/compile.ts'
import { columnsOf, type Expression, type StatementContext } from '../expression/expression.ts'
import { usesStatementContext } from '../expression-binder/hoist.ts'
import { assumeValues, type StatementInputs } from '../expression-binder/inputs.ts'
import { STEP_COST } from '../functions/costs.ts'
import { DELETED_COLUMN } from '../schema/definition.ts'
import { leavesOf, type Source } from './bound-query.ts'
import { columnNumber, indexOf, relationOf } from './column-numbers.ts'

/** Marks the tables of which WHERE or a join condition selects the deleted rows. */
export function withDeletedRows(from: Source, where: readonly Expression[], inputs: StatementInputs): Source {
  const byColumn = new Map<number, Expression[]>()
  const note = (condition: Expression, preserved?: ReadonlySet<number>): void => {
    for (const column of columnsOf(condition)) {
      if (indexOf(column) !== DELETED_COLUMN || preserved?.has(relationOf(column))) continue
      if (byColumn.get(column)?.push(condition) === undefined) byColumn.set(column, [condition])
    }
  }
  const mark = (source: Source): Source => {
    if (source.kind === 'join') {
      // ON removes no rows from a side that an outer join preserves, so it cannot replace them with deleted ones.
      const leaves = source.type === 'inner' ? [] : leavesOf(source.type === 'left' ? source.left : source)
      const preserved = new Set(leaves.map(({ relation }) => relation))
      for (const condition of source.on) note(condition, preserved)
      return { ...source, left: mark(source.left), right: mark(source.right) }
    }
    if (source.kind !== 'table') return source
    const conditions = byColumn.get(columnNumber(source.relation, DELETED_COLUMN)) ?? []
    const matches = conditions.map((condition) => matchesDeleted(condition, inputs, planningContext(inputs)))
    return { ...source, isDeleted: matches.includes(true) }
  }
  for (const condition of where) note(condition)
  return mark(from)
}

/** Whether a condition on _deleted selects deleted rows rather than live ones. */
function matchesDeleted(condition: Expression, inputs: StatementInputs, context: StatementContext): boolean {
  if (columnsOf(condition).size > 1 || usesStatementContext(condition)) throw both()
  assumeValues(condition, inputs)
  const holds = compile(condition)
  const [forDeleted, forOthers] = [true, false].map(
    (isDeleted) => holds({ at: () => isDeleted }, { values: inputs.values, context }) === true,
  )
  if (forDeleted === true && forOthers === true) throw both()
  return forDeleted === true
}

/** No function that reads the time or ids runs here. Calls are charged, because planning cannot yield. */
function planningContext({ meter }: StatementInputs): StatementContext {
  return {
    nowMicros: 0,
    user: '',
    version: '',
    snowflakeId: () => 0,
    uniqueBytes: () => Buffer.alloc(0),
    meter,
    spend: (steps) => meter.charge(STEP_COST * steps),
  }
}

function both(): SqlFailure {
  const hint = 'query the deleted rows separately, with … AND _deleted = true'
  return new SqlFailure('NOT_SUPPORTED', [
    'a condition on _deleted that matches both live and deleted rows',
    hint,
  ])
}

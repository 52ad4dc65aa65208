/** A transition table in FROM (F40): a subquery that expands one row into the table's parts, and each into its rows. */

import { must } from '../../lib/assert.ts'
import type { StatementContext } from '../expression/expression.ts'
import { routinesOf, type TransitionRows } from '../expression/routine-access.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import { defineSet, type SetFunction, type SetRows } from '../functions/set-function.ts'
import type { RowType, SqlType } from '../types/sql-type.ts'
import { type BoundQuery, blockOver, type NumberedCall } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import type { StatementBinding } from './statement.ts'

const INT: SqlType = { kind: 'int' }

export function transitionQuery(
  version: 'old' | 'new',
  name: string,
  statement: StatementBinding,
  at: number,
): BoundQuery {
  const { inputs } = statement.context
  const { rowType, rows } = must(inputs.environment.transitionTables, 'transition tables')
  const { fields } = rowType as RowType
  const tableIn = (context: StatementContext): TransitionRows =>
    must(routinesOf(context).transitions?.[version], 'transition table')
  const listParts = defineSet(name, [], function* (_args, _call, _spend, context): SetRows {
    for (let part = 0; part < tableIn(context).parts; part++) yield [part]
  })
  const readPart: SetFunction = {
    ...listParts,
    run: ({ frame }, [part]) => tableIn(frame.context).read(part as number),
  }
  const first = statement.relations
  const partColumns = [{ name: 'part', type: INT, length: 0 }]
  const parts: NumberedCall = {
    name,
    callee: listParts,
    args: [],
    columns: partColumns,
    rows: 1,
    at,
    relation: statement.newRelation(),
  }
  const args = [columnAt(INT, columnNumber(parts.relation, 0))]
  const columns = fields.map(({ name, type }) => ({ name, type, length: 0 }))
  const all: NumberedCall = {
    name,
    callee: readPart,
    args,
    columns,
    rows,
    at,
    relation: statement.newRelation(),
  }
  chargeNodes(inputs, columns.length)
  const items = columns.map(({ name, type }, i) => ({
    name,
    expression: columnAt(type, columnNumber(all.relation, i)),
  }))
  const oneRow = { kind: 'values', relation: statement.newRelation(), rows: [[]] } as const
  const expansions = [parts, all].map((call) => ({ calls: [call], ordinality: null }))
  return statement.complete({ ...blockOver(oneRow, items), expansions }, first, at)
}

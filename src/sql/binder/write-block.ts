/**
 * Write blocks: a bound write as a query (P11). The block's rows are those to write, its `write` says how, and its
 * select list is RETURNING.
 */

import type { Expression } from '../expression/expression.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import type { ColumnDefinition } from '../schema/definition.ts'
import { blockOver, type QueryBlock, type Source } from './bound-query.ts'
import {
  type BoundAssignment,
  type BoundChange,
  type BoundConflict,
  type BoundInsert,
  type BoundWrite,
  type ListedRows,
  type SelectedRows,
  withDefaults,
} from './bound-write.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { rowMarkOf } from './row-marks.ts'
import { withItems } from './select-list.ts'
import type { StatementBinding } from './statement.ts'
import type { ConflictOperation, NewValues, WriteOperation, WrittenCell } from './write-operation.ts'

type WritingBlock = QueryBlock & { readonly write: WriteOperation }
type WrittenRows = NewValues & { readonly from: Source }

const INTEGER = { kind: 'bigint' } as const
const FIRST_FORM: Expression = { kind: 'constant', type: INTEGER, value: 0 }

export function writeBlock(write: BoundWrite, statement: StatementBinding): QueryBlock {
  const block = write.verb === 'insert' ? insertBlock(write, statement) : changeBlock(write)
  return {
    ...block,
    write: { ...block.write, checks: write.checks, viewChecks: write.viewChecks, versions: write.versions },
    columns: write.returning.map(({ shown }) => shown),
    items: write.returning.map(({ expression }) => expression),
  }
}

function changeBlock({
  verb,
  table,
  relation,
  target,
  viewRows,
  joined,
  where,
  assignments,
}: BoundChange): WritingBlock {
  const left = viewRows ?? target
  const from: Source = joined === null ? left : { kind: 'join', type: 'inner', left, right: joined, on: [] }
  const block = { ...blockOver(from, []), where: where === null ? [] : conjunctsOf(where) }
  const write = { verb, table, relation, ...assigned(assignments), conflict: null, isJoined: joined !== null }
  if (viewRows !== undefined) {
    // No row is locked, so the old one follows the new values.
    const oldRow = table.columns.map(({ id, type }) => columnAt(type, columnNumber(target.relation, id)))
    return { ...block, write: { ...write, values: [...write.values, ...oldRow] } }
  }
  // The engine takes the stronger lock if the update turns out to change a key.
  const mark = rowMarkOf(target, { strength: verb === 'update' ? 'no key update' : 'update', wait: 'wait' })
  return { ...block, marks: [{ ...mark, isWritten: true }], write }
}

export function assigned(assignments: readonly BoundAssignment[]): NewValues {
  const values: Expression[] = []
  const cells = assignments.map(({ value, ...cell }): WrittenCell => {
    if (value === null) return { ...cell, index: null }
    // The columns of SET (a, b) = (SELECT …) share one run of the subquery.
    const known = cell.field === undefined ? -1 : values.indexOf(value)
    return { ...cell, index: known < 0 ? values.push(value) - 1 : known }
  })
  return { values, forms: [cells], form: FIRST_FORM }
}

function insertBlock(
  { verb, table, relation, source, defaults, conflict }: BoundInsert,
  statement: StatementBinding,
): WritingBlock {
  const { from, values, forms, form } =
    source.kind === 'values' ? listed(source, statement) : selected(source, statement)
  const defaultCells = defaults.map(({ column }, i) => ({ column, index: values.length + i }))
  return {
    ...blockOver(from, []),
    write: {
      verb,
      table,
      relation,
      values: [...values, ...defaults.map(({ value }) => value)],
      forms: forms.map((cells) => withDefaults(cells, defaultCells)),
      form,
      conflict: conflict && conflictOperation(conflict),
    },
  }
}

function conflictOperation({ arbiter, update }: BoundConflict): ConflictOperation {
  if (update === null) return { arbiter, update }
  const { assignments, ...rest } = update
  return { arbiter, update: { ...rest, ...assigned(assignments) } }
}

/** The last column of the source has the number of the row's form. */
function listed({ columns, rows }: ListedRows, statement: StatementBinding): WrittenRows {
  const forms: (readonly WrittenCell[])[] = []
  const numbers = new Map<string, number>()
  const bound = rows.map(({ cells }): Expression[] => {
    const form: WrittenCell[] = []
    const values = columns.map(({ id, type }, index): Expression => {
      const cell = cells[form.length]
      if (cell?.column !== id) return { kind: 'constant', type, value: null }
      form.push({ column: id, index })
      return cell.value
    })
    const key = form.map(({ index }) => index).join()
    if (!numbers.has(key)) numbers.set(key, forms.push(form) - 1)
    return [...values, { kind: 'constant', type: INTEGER, value: numbers.get(key) as number }]
  })
  const relation = statement.newRelation()
  const form = columnAt(INTEGER, columnNumber(relation, columns.length))
  return {
    from: { kind: 'values', relation, rows: bound },
    values: columnsIn(relation, columns),
    forms,
    form,
  }
}

function selected({ columns, query, casts }: SelectedRows, statement: StatementBinding): WrittenRows {
  const relation = statement.newRelation()
  return {
    from: { kind: 'query', relation, query: withItems(query, casts, statement.context.inputs) },
    values: columnsIn(relation, columns),
    forms: [columns.map(({ id }, index) => ({ column: id, index }))],
    form: FIRST_FORM,
  }
}

function columnsIn(relation: number, columns: readonly ColumnDefinition[]): readonly Expression[] {
  return columns.map(({ type }, index) => columnAt(type, columnNumber(relation, index)))
}

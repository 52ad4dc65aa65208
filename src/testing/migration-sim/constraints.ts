/** Constraint checks of the model. They compare two states, so the same code serves writes, DDL and commits. */
import type { ModelExecution } from './execution.ts'
import { cellOf, type DatabaseEntry, type DatabaseModel, partitionOf } from './model.ts'

type Key = DatabaseEntry<'key'>
type Row = DatabaseEntry<'row'>

/** Adds the SQLSTATE of each constraint that the execution has violated. */
export function checkConstraints(execution: ModelExecution, isDeferred: (key: Key) => boolean): void {
  const { model, errors } = execution
  const changed = new Set([...execution.changes.values()].map((entry) => entry?.owner))
  for (const { id, isPartitioned } of model.all('table').filter((table) => changed.has(table.id))) {
    const rows = model.all('row', id)
    checkRows(execution, id, rows)
    for (const index of model.all('index', id)) {
      const hasKey =
        !index.isOnExpression && index.columns.some((column) => model.column(column).name === 'id')
      if (isPartitioned && index.role !== 'INDEX' && !hasKey) errors.add('0A000')
      const keys = rows.flatMap((row) => uniqueKeyOf(model, index, row) ?? [])
      if (new Set(keys).size < keys.length) errors.add('23505')
    }
  }
  for (const key of model.all('key')) checkKey(execution, key, isDeferred(key))
}

/** Checks the constraints that concern one row at a time. */
export function checkRows({ model, errors }: ModelExecution, table: string, rows: readonly Row[]): void {
  for (const column of model.all('column', table))
    if (column.isNotNull && rows.some((row) => cellOf(row, column) === null)) errors.add('23502')
  if (model.get<'table'>(table)?.isPartitioned && rows.some((row) => !partitionOf(model, row)))
    errors.add('23514')
  for (const check of model.all('check', table))
    if (rows.some((row) => cellOf(row, model.column(check.column)) === check.forbidden)) errors.add('23514')
}

/** Null if the row cannot conflict with another in this index. */
export function uniqueKeyOf(model: DatabaseModel, index: DatabaseEntry<'index'>, row: Row): string | null {
  if (index.role === 'INDEX') return null
  if (index.filter !== null && Number(cellOf(row, model.column(index.filter))) <= 0) return null
  const values = index.columns.map((id) => cellOf(row, model.column(id)))
  if (values.includes(null)) return null
  return values.map((value) => (index.isOnExpression ? Math.abs(Number(value)) : value)).join()
}

export function orphansOf(model: DatabaseModel, key: Key): Row[] {
  const [column, parent] = [model.column(key.column), model.column(key.parentColumn)]
  const parents = new Set([null, ...model.all('row', parent.owner).map((row) => cellOf(row, parent))])
  return model.all('row', key.owner).filter((row) => !parents.has(cellOf(row, column)))
}

function checkKey(execution: ModelExecution, key: Key, isDeferred: boolean): void {
  const { model, before, errors, permitted, replaced } = execution
  const [column, parent] = [model.column(key.column), model.column(key.parentColumn)]
  if (column.type === 'numeric' && parent.type !== 'numeric') errors.add('42804')
  if (model.get<'table'>(parent.owner)?.isPartitioned) errors.add('0A000')
  const orphans = orphansOf(model, key)
  if (orphans.length === 0) return
  const old = before.get<'key'>(key.id)
  if (key.isValid && !old?.isValid) errors.add('23503')
  if (old === undefined) return
  const isRewritten = replaced.includes(key.owner) || replaced.includes(parent.owner)
  const known = new Map(orphansOf(before, old).map((row) => [row.id, cellOf(row, column)]))
  const hasNew = orphans.some((row) => known.get(row.id) !== cellOf(row, column))
  if (hasNew && (isRewritten ? key.isValid : !isDeferred)) errors.add('23503')
  // Rewrites, large transactions and deferred checks can also report the old orphans of a key that is NOT VALID.
  else if (isRewritten || !isDeferred) permitted.add('23503')
}

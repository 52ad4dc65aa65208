/**
 * Generators of partitions by ranges of `id`. In the model all rows belong to the parent, and a partition is only a
 * range. A table is therefore attached in the transaction that creates it, and dropped in the one that detaches it.
 */
import { ddl, type ModeledStatement } from './execution.ts'
import { type DatabaseEntry, type DatabaseModel, partitionOf, refuse } from './model.ts'
import type { ChoiceScope, WeightedGenerators } from './scope.ts'

type Bound = DatabaseEntry<'partition'>['range']

export const BOUNDS: readonly Bound[] = [null, [0, 5], [5, 10], [10, 30], [30, 60]]

export const PARTITION_STATEMENTS = {
  addPartition: [4, (scope) => addPartition(scope, scope.choices.pick(BOUNDS))],
  removePartition: [2, removePartition],
} satisfies WeightedGenerators

function parentNamed(model: DatabaseModel, name: string): string {
  const { id, isPartitioned } = model.named('table', name)
  return isPartitioned ? id : refuse('42P17')
}

function rowsOf(model: DatabaseModel, partition: DatabaseEntry<'partition'>): DatabaseEntry<'row'>[] {
  return model.all('row', partition.owner).filter((row) => partitionOf(model, row) === partition)
}

export function addPartition(scope: ChoiceScope, range: Bound): ModeledStatement {
  const id = scope.fresh('partition')
  const { name } = scope.oneOf(scope.model.all('table').filter(({ isPartitioned }) => isPartitioned))
  const bound = range === null ? 'DEFAULT' : `FOR VALUES FROM (${range[0]}) TO (${range[1]})`
  const sql = scope.choices.pick([
    `CREATE TABLE ${id} PARTITION OF ${name} ${bound}`,
    `LOCK ${name} IN SHARE MODE; CREATE TABLE ${id} (LIKE ${name} INCLUDING CONSTRAINTS INCLUDING DEFAULTS); ` +
      `ALTER TABLE ${name} ATTACH PARTITION ${id} ${bound}`,
  ])
  return ddl(sql, (execution) => {
    const owner = parentNamed(execution.model, name)
    if (execution.model.all('partition', owner).some((other) => other.range === range)) refuse('42P17')
    const partition = { kind: 'partition', id, name: id, owner, range } as const
    execution.put(partition)
    if (rowsOf(execution.model, partition).length > 0) refuse('23514')
  })
}

function removePartition(scope: ChoiceScope): ModeledStatement {
  const { table } = scope
  const { name } = scope.any('partition', table.id)
  const detach = scope.choices.pick(['', `ALTER TABLE ${table.name} DETACH PARTITION ${name}; `])
  return ddl(`${detach}DROP TABLE ${name}`, (execution) => {
    const { model } = execution
    const partition = model.named('partition', name, detach ? parentNamed(model, table.name) : undefined)
    execution.remove(rowsOf(model, partition))
    execution.drop(partition, false)
  })
}

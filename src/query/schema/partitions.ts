/** CREATE TABLE … PARTITION OF, ATTACH PARTITION, DETACH PARTITION and ALTER INDEX … ATTACH PARTITION (F23). */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { alteredTable } from '../../sql/ddl/alter-table.ts'
import { columnConstraints, withoutRepeatedKeys } from '../../sql/ddl/create-table.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import {
  checkBoundIsFree,
  evaluateBound,
  invalidPartitioning,
  withBound,
} from '../../sql/ddl/partition-bounds.ts'
import { withNextRevision } from '../../sql/ddl/partition-dependencies.ts'
import {
  checkAttachable,
  detached,
  hasSameKey,
  isSameIndex,
  withIndexAttached,
  withInherited,
  withKeyAttached,
  withValidity,
} from '../../sql/ddl/partition-inheritance.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type {
  BoundSyntax,
  CreateTableSyntax,
  PartitionOfSyntax,
  TableChange,
} from '../../sql/parser/syntax.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { creationNamespace, lookUpRelation } from '../../sql/schema/resolver.ts'
import { type RunnerOf, type StatementCall, type SyntaxOf, tableOf } from '../call.ts'
import { authorizeAccess } from '../privileges/object-access.ts'
import { oidOfTable } from '../transaction/work.ts'
import { findIndex } from './alter-table.ts'
import { ddlContext } from './change-schema.ts'
import { confirmUnchanged } from './objects.ts'
import type { SchemaStep } from './own-transaction.ts'
import { inTableSteps, newestOf, type TableSteps, tableStep } from './table-steps.ts'
import { createTable } from './tables.ts'

function partitionedTable(call: StatementCall, name: QualifiedName): TableDefinition {
  const table = tableOf(call, name)
  if (table.partitioning !== undefined) return table
  throw invalidPartitioning(`table "${table.name}" is not partitioned`, name.at)
}

/** The steps that make the table which `find` returns a partition. Throws SqlFailure if its bound is not free. */
function attachment(
  call: StatementCall,
  parent: TableDefinition,
  name: string,
  syntax: BoundSyntax,
  find: (call: StatementCall) => TableDefinition,
): TableSteps {
  const siblings = partitionsOf(call.definitions, parent)
  const bound = evaluateBound(syntax, parent, ddlContext(call, null))
  checkBoundIsFree(name, bound, siblings)
  const partitionOf = { parent: oidOfTable(parent), bound }
  const others = siblings.filter((sibling) => sibling.partitionOf?.bound.kind === 'default')
  const steps = [
    tableStep(newestOf(parent), withNextRevision, { text: `Partition ${name} attached` }),
    tableStep(find, (table, ddl) =>
      withBound(withInherited({ ...table, partitionOf }, parent, ddl, true), parent, siblings, ddl.hasRows),
    ),
    ...others.map((other) =>
      tableStep(newestOf(other), (table, { definitions, hasRows }) =>
        withBound(table, parent, partitionsOf(definitions, parent), hasRows),
      ),
    ),
  ]
  return { tables: [parent, ...others], steps }
}

export function createPartition(
  given: StatementCall,
  statement: CreateTableSyntax,
  syntax: PartitionOfSyntax,
): Pauses<StatementResult> {
  const { name } = statement.table
  return inTableSteps(given, (call) => {
    const namespace = creationNamespace(call, statement.table, statement.at).name
    // This reports the name, or skips the statement.
    if (isRelationName(call.definitions, namespace, name))
      return { tables: [], steps: [(own) => createTable(own, statement)] }
    const parent = partitionedTable(call, syntax.parent)
    const find = ({ definitions }: StatementCall): TableDefinition =>
      must(definitions.table(namespace, name, 'postgres'), 'new partition')
    const { tables, steps } = attachment(call, parent, name, syntax.bound, find)
    const changes = changesOf(syntax)
    const create: SchemaStep = (own) => createTable(own, statement, parent)
    const alter = tableStep(find, (table, ddl) => alteredTable(table, table, changes, ddl).table)
    return { tables, steps: [create, ...(changes.length > 0 ? [alter] : []), ...steps] }
  })
}

/** What PARTITION OF adds to the columns and constraints of the parent. */
function changesOf({ columns, constraints }: PartitionOfSyntax): readonly TableChange[] {
  const changes: TableChange[] = []
  for (const { name: column, isNullable, default: value, defaultText: text, at } of columns) {
    if (isNullable === false) changes.push({ kind: 'nullable', column, isNullable, at })
    if (value !== null) changes.push({ kind: 'default', column, value, text, at })
  }
  for (const constraint of withoutRepeatedKeys(
    [...columns.flatMap(columnConstraints), ...constraints],
    'postgres',
  ))
    changes.push({ kind: 'add constraint', constraint, at: constraint.at })
  return changes
}

/** The runner of a statement that names a partitioned table and another table. */
function partitionChange<Kind extends 'attach partition' | 'detach partition'>(
  stepsOf: (
    call: StatementCall,
    statement: SyntaxOf<Kind>,
    parent: TableDefinition,
    table: TableDefinition,
  ) => TableSteps,
): RunnerOf<Kind> {
  return (given, statement) => {
    const { parent, partition, ifExists } = statement
    if (ifExists && lookUpRelation(given, parent) === null)
      return confirmUnchanged(given, `Table ${parent.name} does not exist (skipped)`)
    return inTableSteps(given, (call) =>
      stepsOf(call, statement, partitionedTable(call, parent), tableOf(call, partition)),
    )
  }
}

export const attachPartition = partitionChange<'attach partition'>((call, statement, parent, table) => {
  const { at } = statement.partition
  if (table.partitionOf !== undefined)
    throw new SqlFailure('WRONG_PARTITION_OBJECT', [`"${table.name}" is already a partition`], at)
  if (table.partitioning !== undefined) throw notSupported('a partition that is partitioned itself', '', at)
  if (table.kind !== 'shared')
    throw notSupported(`a ${table.kind.toUpperCase()} table as a partition`, '', at)
  const { tables, steps } = attachment(call, parent, table.name, statement.bound, newestOf(table))
  checkAttachable(table, parent)
  return { tables: [...tables, table], steps }
})

/** withPartitionDependents() adds the changes of the parent and of its default partition. */
export const detachPartition = partitionChange<'detach partition'>((_call, statement, parent, table) => {
  if (table.partitionOf?.parent !== parent.oid)
    throw new SqlFailure('NOT_A_PARTITION', [table.name, parent.name], statement.partition.at)
  const step = tableStep(newestOf(table), detached, { text: `Partition ${table.name} detached` })
  return { tables: [parent, table], steps: [step] }
})

/** The step that marks the indexes of a parent as valid or invalid. */
export function validityStep(parent: TableDefinition): SchemaStep {
  return tableStep(newestOf(parent), (table, { definitions }) =>
    withValidity(table, partitionsOf(definitions, table)),
  )
}

export const attachIndex: RunnerOf<'attach index'> = (given, statement) => {
  if (statement.ifExists && findIndex(given, statement.parent) === null)
    return confirmUnchanged(given, `Index ${statement.parent.name} does not exist (skipped)`)
  return inTableSteps(given, (call) => {
    const named = (name: QualifiedName): NonNullable<ReturnType<typeof findIndex>> => {
      const found = findIndex(call, name)
      if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [name.name], name.at)
      authorizeAccess(call.actor, call.definitions, found.table, { use: 'alter' }, name.at)
      return found
    }
    const refuse = (why: string): never => {
      throw new SqlFailure('INDEX_NOT_ATTACHABLE', [statement.partition.name, statement.parent.name, why])
    }
    const { table: parent, index } = named(statement.parent)
    if (parent.partitioning === undefined)
      throw invalidPartitioning(`index "${statement.parent.name}" is not partitioned`, statement.parent.at)
    const { table, index: own } = named(statement.partition)
    if (table.partitionOf?.parent !== parent.oid)
      refuse(`It is not an index on a partition of table "${parent.name}".`)
    const isSame =
      own && index ? isSameIndex(table, own, parent, index) : own === index && hasSameKey(table, parent)
    if (!isSame)
      throw invalidPartitioning(
        `cannot attach index "${statement.partition.name}" as a partition of index "${statement.parent.name}": their definitions do not match`,
      )
    if ((own?.parentIndex ?? index?.id) !== index?.id) refuse('It is already attached to another index.')
    if (index !== null && table.indexes.some((other) => other !== own && other.parentIndex === index.id))
      refuse(`Another index is already attached for partition "${table.name}".`)
    const attach = (next: TableDefinition): TableDefinition =>
      own && index ? withIndexAttached(next, own, index.id) : withKeyAttached(next, true)
    const text = `Index ${statement.partition.name} attached`
    return {
      tables: [parent, table],
      steps: [tableStep(newestOf(table), attach, { text }), validityStep(parent)],
    }
  })
}

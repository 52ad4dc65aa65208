/** ALTER TABLE and CREATE INDEX on a partitioned table (F23): they change the parent first, and then each partition. */

import type { StatementResult } from '../../api/sql.ts'
import { alteredTable } from '../../sql/ddl/alter-table.ts'
import { rowTriggersOf } from '../../sql/ddl/inherited-triggers.ts'
import { invalidChange } from '../../sql/ddl/partition-bounds.ts'
import { withInherited, withKeyAttached } from '../../sql/ddl/partition-inheritance.ts'
import { isTuning } from '../../sql/ddl/tuning.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { matchName } from '../../sql/names/name-match.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { TableChange } from '../../sql/parser/syntax.ts'
import {
  foreignKeysOf,
  isPrimaryKeyName,
  isTable,
  liveColumns,
  ownChecks,
  primaryKeyName,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { resultOf } from '../runtime/driver.ts'
import { checkRestrictedDrops } from './alter-table.ts'
import { validityStep } from './partitions.ts'
import { inTableSteps, newestOf, tableStep } from './table-steps.ts'

/** These actions concern only the table that they name. */
const OWN_ACTIONS: readonly TableChange['kind'][] = [
  'rename table',
  'set schema',
  'add identity',
  'alter identity',
  'drop identity',
  'trigger mode',
  'row security',
  'no effect',
]
const COLUMN_ACTIONS: readonly TableChange['kind'][] = [
  'add column',
  'drop column',
  'rename column',
  'column type',
]

export function repeatedOnPartitions<Kind extends 'alter table' | 'create index'>(
  run: RunnerOf<Kind>,
): RunnerOf<Kind> {
  return (given, statement) => {
    const parentIn = (call: StatementCall): TableDefinition | null => {
      const found = lookUpRelation(call, statement.table)
      return found !== null && isTable(found) && found.partitioning !== undefined ? found : null
    }
    const own = (call: StatementCall): Pauses<StatementResult> => resultOf(run(call, statement))
    const changes: readonly TableChange[] = 'changes' in statement ? statement.changes : []
    const isOwn = changes.length > 0 && changes.every(({ kind }) => OWN_ACTIONS.includes(kind))
    for (const change of changes)
      if (change.kind === 'column type') checkOwnColumn(given, statement.table, change.column)
    const named = parentIn(given)
    if (
      named &&
      statement.table.isOnly &&
      rowTriggersOf(named).length > 0 &&
      changes.some(({ kind }) => kind === 'trigger mode')
    )
      throw notSupported(
        'ONLY with ENABLE or DISABLE TRIGGER on a partitioned table',
        'leave out ONLY, and then alter the partitions',
      )
    if (isOwn || named === null) return own(given)
    if (given.environment.dialect !== 'postgres')
      throw notSupported('changing a partitioned table in classic', 'use the postgres dialect')
    if ('isConcurrent' in statement)
      throw notSupported(
        'CREATE INDEX CONCURRENTLY on a partitioned table',
        'create it ON ONLY the table, and attach an index of each partition',
      )
    return inTableSteps(given, (call) => {
      const parent = parentIn(call)
      if (parent === null) return { tables: [], steps: [own] }
      const partitions = partitionsOf(call.definitions, parent)
      const { isOnly } = statement.table
      if (isOnly && partitions.length > 0) for (const change of changes) checkOnly(change, parent, partitions)
      // The keys of the partitions depend on the parent's, so ONLY does not keep them.
      const shared = isOnly ? changes.filter(({ kind }) => kind === 'drop constraint') : changes
      if (isOnly && shared.length === 0) return { tables: [parent], steps: [own, validityStep(parent)] }
      const isCascade = changes.some((change) => 'isCascade' in change && change.isCascade)
      const repeatedOn = (partition: TableDefinition): TableChange[] =>
        shared.flatMap((change) => repeatedChange(change, parent, partition) ?? [])
      if (isCascade)
        checkRestrictedDrops(call, [parent, ...partitions], (table) =>
          table === parent ? changes : repeatedOn(table),
        )
      const steps = partitions.map((partition) => {
        const repeated = repeatedOn(partition)
        return tableStep(
          newestOf(partition),
          (next, ddl) => {
            const altered = repeated.length === 0 ? next : alteredTable(next, next, repeated, ddl).table
            if (isOnly)
              return altered.primaryKey.length < next.primaryKey.length
                ? withKeyAttached(altered, false)
                : altered
            return withInherited(altered, newestOf(parent)(ddl), ddl, false)
          },
          { isCascade },
        )
      })
      return {
        tables: [parent, ...partitions],
        steps: [own, ...steps, validityStep(parent)],
        changesColumns: changes.some(({ kind }) => COLUMN_ACTIONS.includes(kind)),
      }
    })
  }
}

/** Throws SqlFailure for a column of a partition, whose type changes only through the parent. */
function checkOwnColumn(call: StatementCall, name: QualifiedName, { text, at }: Name): void {
  const table = lookUpRelation(call, name)
  if (table === null || !isTable(table) || table.partitionOf === undefined) return
  if (matchName(liveColumns(table), text, call.environment.dialect) !== null)
    throw invalidChange(`cannot alter inherited column "${text}"`, at)
}

/** Throws SqlFailure if the change would leave the parent with other columns or rules than its partitions. */
function checkOnly(
  change: TableChange,
  parent: TableDefinition,
  partitions: readonly TableDefinition[],
): void {
  const isRequired = ({ text }: Name): boolean =>
    partitions.every((table) => matchName(liveColumns(table), text, 'postgres')?.isNullable !== true)
  if (OWN_ACTIONS.includes(change.kind) || change.kind === 'default' || change.kind === 'options') return
  if (change.kind === 'nullable' && !change.isNullable && isRequired(change.column)) return
  if (
    change.kind === 'drop constraint' &&
    matchName(ownChecks(parent), change.name.text, 'postgres') === null
  )
    return
  const added = change.kind === 'add constraint' ? change.constraint : null
  if (added?.kind === 'unique' || (added?.kind === 'primary key' && added.columns.every(isRequired))) return
  if (added?.kind === 'foreign key')
    throw new SqlFailure(
      'WRONG_PARTITION_OBJECT',
      ['cannot use ONLY for foreign key on partitioned table'],
      change.at,
    )
  throw invalidChange(
    'this change must be made to the partitions too',
    change.at,
    'Do not specify the ONLY keyword.',
  )
}

/**
 * The action for a partition, or null if it needs none. New constraints and indexes are left to withInherited(), and
 * dropped indexes and foreign keys to withPartitionDependents().
 */
function repeatedChange(
  change: TableChange,
  parent: TableDefinition,
  partition: TableDefinition,
): TableChange | null {
  if (OWN_ACTIONS.includes(change.kind)) return null
  switch (change.kind) {
    case 'add constraint':
      if (!('index' in change.constraint)) return null
      throw notSupported('USING INDEX on a partitioned table', '', change.at)
    case 'options':
      return { ...change, options: change.options.filter((option) => !isTuning(option)) }
    case 'add column':
      if (change.column.isGenerated || change.column.identity !== null)
        throw notSupported(
          'adding a serial or identity column to a table that has partitions',
          'use DEFAULT nextval(…)',
          change.at,
        )
      return { ...change, column: { ...change.column, isPrimaryKey: false, uniqueKeys: [], checks: [] } }
    case 'drop constraint':
    case 'rename constraint':
    case 'validate constraint':
    case 'alter constraint': {
      const text = inheritedName(change, parent, partition)
      return text === undefined ? null : { ...change, name: { ...change.name, text } }
    }
    default:
      return change
  }
}

/** The name of the partition's constraint that must undergo the same action as the parent's. */
function inheritedName(
  { kind, name: { text } }: TableChange & { readonly name: Name },
  parent: TableDefinition,
  partition: TableDefinition,
): string | undefined {
  if (matchName(ownChecks(parent), text, 'postgres') !== null) return text
  if (kind === 'rename constraint') return undefined
  if (kind === 'drop constraint')
    return isPrimaryKeyName(parent, text) && partition.partitionOf?.inheritsKey
      ? primaryKeyName(partition)
      : undefined
  const key = matchName(foreignKeysOf(parent), text, 'postgres')
  return foreignKeysOf(partition).find(({ inheritedFrom }) => key !== null && inheritedFrom === key.oid)?.name
}

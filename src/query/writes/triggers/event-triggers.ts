/** Bound triggers: those of one operation on a table, with their functions and conditions. Each schema caches them. */

import { firedTriggers, type TableEvent } from '../../../sql/binder/fired-triggers.ts'
import type { WrittenCell } from '../../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { StatementContext } from '../../../sql/expression/expression.ts'
import type { ResolvedRoutine, TriggerData } from '../../../sql/expression/routine-access.ts'
import type { RowCalls } from '../../../sql/expression/suspension.ts'
import {
  type ColumnDefinition,
  type Definitions,
  liveColumns,
  type TableDefinition,
  type TriggerDefinition,
} from '../../../sql/schema/definition.ts'
import { routineOf } from '../../../sql/schema/routines.ts'
import type { Value } from '../../../sql/types/value.ts'
import type { TransactionCall } from '../../call.ts'

/** OLD or NEW: a value for each column that is not dropped. */
export type RowFields = readonly Value[]

export interface BoundTrigger {
  readonly definition: TriggerDefinition
  readonly routine: ResolvedRoutine
  readonly condition:
    | ((
        oldRow: RowFields | null,
        newRow: RowFields | null,
        calls: RowCalls,
        context: StatementContext,
      ) => boolean)
    | null
  readonly mayUseTables: boolean
}

interface TableTriggers extends Pick<TriggerData, 'table' | 'rowType'> {
  readonly columns: readonly ColumnDefinition[]
  /** Assigns a whole row. */
  readonly cells: readonly WrittenCell[]
  readonly bound: Map<TriggerDefinition, BoundTrigger>
}

export interface EventTriggers extends Omit<TableTriggers, 'bound'>, Pick<TriggerData, 'operation'> {
  /** Identifies the table and the operation. */
  readonly key: string
  readonly beforeStatement: readonly BoundTrigger[]
  readonly beforeRow: readonly BoundTrigger[]
  readonly afterRow: readonly BoundTrigger[]
  readonly afterStatement: readonly BoundTrigger[]
}

const OPERATIONS = { insert: 'INSERT', update: 'UPDATE', delete: 'DELETE', truncate: 'TRUNCATE' } as const

const cache = new WeakMap<Definitions, WeakMap<TableDefinition, TableTriggers>>()

/** Throws SqlFailure. */
export function eventTriggers(call: TransactionCall, change: TableEvent): EventTriggers {
  const definitions = call.transaction.schema.newest
  const known = tableTriggers(definitions, change.table)
  const { table, rowType, columns, cells, bound } = known
  const all = firedTriggers(change).map((trigger) => {
    const found = bound.get(trigger) ?? bindTrigger(definitions, known, trigger)
    bound.set(trigger, found)
    return found
  })
  const select = (timing: TriggerDefinition['timing'], level: TriggerDefinition['level']): BoundTrigger[] =>
    all.filter(({ definition }) => definition.timing === timing && definition.level === level)
  return {
    table,
    rowType,
    columns,
    cells,
    operation: OPERATIONS[change.event],
    key: `${table.oid} ${change.event}`,
    beforeStatement: select('before', 'statement'),
    beforeRow: select('before', 'row'),
    afterRow: select('after', 'row'),
    afterStatement: select('after', 'statement'),
  }
}

function tableTriggers(definitions: Definitions, table: TableDefinition): TableTriggers {
  const tables = cache.get(definitions) ?? new WeakMap<TableDefinition, TableTriggers>()
  const known = tables.get(table)
  if (known !== undefined) return known
  const columns = liveColumns(table)
  const cells = columns.flatMap(({ id, generated }, index) => (generated ? [] : { column: id, index }))
  const made = {
    table,
    rowType: { kind: 'record', fields: columns } as const,
    columns,
    cells,
    bound: new Map(),
  }
  cache.set(definitions, tables.set(table, made))
  return made
}

function bindTrigger(
  definitions: Definitions,
  { rowType }: TableTriggers,
  trigger: TriggerDefinition,
): BoundTrigger {
  const definition = routineOf(definitions, trigger.routine)
  // A shard can know a trigger whose function has yet to reach this node's replica of the meta group.
  if (definition === null) throw new SqlFailure('SCHEMA_CHANGES')
  if (trigger.condition) throw new SqlFailure('NOT_SUPPORTED', ['WHEN in a trigger', ''])
  return {
    definition: trigger,
    routine: { definition, argumentTypes: [], resultType: rowType },
    condition: null,
    mayUseTables: true,
  }
}

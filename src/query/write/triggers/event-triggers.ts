/** Bound triggers: those of one operation on a table, with their functions and conditions. Each schema caches them. */

import {
  checkTriggerAuthors,
  firedTriggers,
  isBeforeRow,
  precedesActions,
  type TableEvent,
  withTriggerAssignments,
} from '../../../sql/binder/fired-triggers.ts'
import { type BoundTriggerCondition, bindTriggerCondition } from '../../../sql/binder/trigger-condition.ts'
import type { WrittenCell } from '../../../sql/binder/write-operation.ts'
import { isSameEnvironment, type SqlEnvironment, type TransitionScope } from '../../../sql/environment.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { compile } from '../../../sql/expression/compile.ts'
import type { StatementContext } from '../../../sql/expression/expression.ts'
import type { ResolvedRoutine, TriggerData } from '../../../sql/expression/routine-access.ts'
import type { RowCalls } from '../../../sql/expression/suspension.ts'
import { mayUseTables } from '../../../sql/plpgsql/table-use.ts'
import { builtInTriggerName } from '../../../sql/schema/built-in-triggers.ts'
import {
  type ColumnDefinition,
  type Definitions,
  liveColumns,
  type TableDefinition,
  type TriggerDefinition,
} from '../../../sql/schema/definition.ts'
import { routineOf } from '../../../sql/schema/routines.ts'
import { rowTypeOfRelation } from '../../../sql/schema/user-types.ts'
import { isViewTable } from '../../../sql/schema/view-table.ts'
import type { Value } from '../../../sql/types/value.ts'
import { EXCLUDED_COLUMNS } from '../../../sql/write-format/write-plan.ts'
import type { TransactionCall } from '../../call.ts'

/** OLD or NEW: a value for each column that is not dropped. */
export type RowFields = readonly Value[]

export interface BoundTrigger {
  readonly definition: TriggerDefinition
  /** Null for a built-in function. */
  readonly routine: ResolvedRoutine | null
  readonly condition:
    | ((
        oldRow: RowFields | null,
        newRow: RowFields | null,
        calls: RowCalls,
        context: StatementContext,
      ) => boolean)
    | null
  /** It is a BEFORE row trigger that must see the earlier rows of its statement. */
  readonly mayUseTables: boolean
  /** That in which the condition was bound. */
  readonly environment: SqlEnvironment
  /** F40: by the order of magnitude of the rows. Plans are cached by the identity of a scope. */
  readonly scopes: TransitionScope[]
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
  readonly assigned: TableEvent['assigned']
  readonly beforeStatement: readonly BoundTrigger[]
  readonly beforeRow: readonly BoundTrigger[]
  readonly afterRow: readonly BoundTrigger[]
  /** Those of `afterRow` that fire before the actions of foreign keys. */
  readonly beforeActions: readonly BoundTrigger[]
  readonly afterStatement: readonly BoundTrigger[]
  /** F40: whether a trigger has a transition table with the old rows, and one with the new. */
  readonly keepsOld: boolean
  readonly keepsNew: boolean
  /** The changed rows must be passed to TriggerRun.afterRow(). */
  readonly needsRows: boolean
}

const OPERATIONS = { insert: 'INSERT', update: 'UPDATE', delete: 'DELETE', truncate: 'TRUNCATE' } as const

const cache = new WeakMap<Definitions, WeakMap<TableDefinition, TableTriggers>>()

/** The settings of the session do not skip a trigger whose event `isQueued` already. Throws SqlFailure. */
export function eventTriggers(call: TransactionCall, change: TableEvent, isQueued = false): EventTriggers {
  const definitions = call.transaction.schema.newest
  const { environment } = call
  const known = tableTriggers(definitions, change.table)
  const { table, rowType, columns, cells, bound } = known
  // F40: the row triggers of a partitioned table fire as the copies in its partitions.
  const fired = (isQueued ? firedTriggers(change) : unlessSkipped(call, change)).filter(
    ({ level }) => level === 'statement' || !change.table.partitioning,
  )
  const all = fired.map((trigger) => {
    const last = bound.get(trigger)
    if (last && (last.condition === null || isSameEnvironment(last.environment, environment))) return last
    const found = bindTrigger({ definitions, environment }, known, trigger)
    bound.set(trigger, found)
    return found
  })
  const select = (timing: TriggerDefinition['timing'], level: TriggerDefinition['level']): BoundTrigger[] =>
    all.filter(({ definition }) => definition.timing === timing && definition.level === level)
  const afterRow = select('after', 'row')
  const keepsOld = all.some(({ definition }) => definition.oldTable !== undefined)
  const keepsNew = all.some(({ definition }) => definition.newTable !== undefined)
  return {
    table,
    rowType,
    columns,
    cells,
    keepsOld,
    keepsNew,
    needsRows: afterRow.length > 0 || keepsOld || keepsNew,
    operation: OPERATIONS[change.event],
    assigned: change.assigned,
    key: `${table.oid} ${change.event}`,
    beforeStatement: select('before', 'statement'),
    beforeRow: select(isViewTable(table) ? 'instead' : 'before', 'row'),
    afterRow,
    beforeActions: afterRow.filter(({ definition }) =>
      precedesActions(definitions, withTriggerAssignments(change), definition),
    ),
    afterStatement: select('after', 'statement'),
  }
}

/** F7: session_replication_role selects them, and `restore --missing` skips those of inserts. Throws SqlFailure. */
function unlessSkipped({ session }: TransactionCall, change: TableEvent): readonly TriggerDefinition[] {
  const skipped = session.isReplica ? 'origin' : 'replica'
  const triggers = firedTriggers(change).filter(({ mode }) => mode !== skipped)
  if (!session.skipsInsertTriggers || change.event !== 'insert' || triggers.length === 0) return triggers
  if (session.isSuperuser) return []
  throw new SqlFailure('ADMIN_ONLY', ['skipping triggers'])
}

function tableTriggers(definitions: Definitions, table: TableDefinition): TableTriggers {
  const tables = cache.get(definitions) ?? new WeakMap<TableDefinition, TableTriggers>()
  const known = tables.get(table)
  if (known !== undefined) return known
  const columns = liveColumns(table)
  const cells = columns.flatMap(({ id, generated }, index) => (generated ? [] : { column: id, index }))
  const view = isViewTable(table) ? definitions.objectByOid(table.oid ?? 0) : null
  const made = {
    table,
    rowType: rowTypeOfRelation(view?.kind === 'view' ? view : table, definitions),
    columns,
    cells,
    bound: new Map(),
  }
  cache.set(definitions, tables.set(table, made))
  return made
}

function bindTrigger(
  { definitions, environment }: Pick<TransactionCall, 'definitions' | 'environment'>,
  { table, rowType, columns, bound }: TableTriggers,
  trigger: TriggerDefinition,
): BoundTrigger {
  const definition = routineOf(definitions, trigger.routine)
  // A shard can know a trigger whose function has yet to reach this node's replica of the meta group.
  if (definition === null && builtInTriggerName(trigger.routine) === undefined)
    throw new SqlFailure('SCHEMA_CHANGES')
  checkTriggerAuthors(table, trigger, definition)
  const condition = bindTriggerCondition(trigger, table, { definitions, environment })
  return {
    definition: trigger,
    // A language caches its work by the identity of this object.
    routine:
      bound.get(trigger)?.routine ?? (definition && { definition, argumentTypes: [], resultType: rowType }),
    condition: condition && compileCondition(condition, columns),
    mayUseTables:
      isBeforeRow(trigger) &&
      mayUseTables(definitions, [
        ...(definition ? [definition] : []),
        ...(condition?.inputs.uses.routines ?? []),
      ]),
    environment,
    scopes: bound.get(trigger)?.scopes ?? [],
  }
}

function compileCondition(
  { expression, inputs: { values } }: BoundTriggerCondition,
  columns: readonly ColumnDefinition[],
): BoundTrigger['condition'] {
  const evaluate = compile(expression)
  const positions = new Map(columns.map(({ id }, position) => [id, position]))
  return (oldRow, newRow, calls, context) => {
    const at = (column: number): Value =>
      (column < EXCLUDED_COLUMNS ? oldRow : newRow)?.[positions.get(column % EXCLUDED_COLUMNS) ?? -1] ?? null
    return evaluate({ at, calls }, { values, context }) === true
  }
}

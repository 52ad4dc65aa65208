/**
 * Timestamp triggers (F9): a BEFORE UPDATE trigger whose body is `NEW.c := e; RETURN NEW` becomes an assignment of the
 * write plan, so an update by key stays one command. Whatever could change a result is left to a query write.
 */

import type { BoundAssignment, BoundWrite } from '../binder/bound-write.ts'
import { columnAt, columnNumber } from '../binder/column-numbers.ts'
import { dueExpressions } from '../binder/due-expressions.ts'
import {
  actionsRunCode,
  checkTriggerAuthors,
  eventsOfWrite,
  firedTriggers,
  isBeforeRow,
  precedesActions,
  type TableEvent,
} from '../binder/fired-triggers.ts'
import type { PlanContext } from '../binder/statement.ts'
import { withStoredValues } from '../binder/zoned-defaults.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { immutableContext } from '../expression/row-context.ts'
import { bind } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { evaluateHoisted, hoist, isFrozen, isLiteral, isVolatile } from '../expression-binder/hoist.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import { emptyScope } from '../expression-binder/scope.ts'
import { functionOf } from '../functions/function-table.ts'
import { programOf, timestampAssignment } from '../plpgsql/programs.ts'
import { routinesInAnySchema } from '../plpgsql/table-use.ts'
import { columnOf } from '../rows/layout.ts'
import { liveColumns, type TableDefinition, type TriggerDefinition } from '../schema/definition.ts'
import { routineOf } from '../schema/routines.ts'

/** Planning cannot pause, so it leaves the parsing of a longer body to the call. */
const MAX_BODY = 8_192

export interface WriteWithoutTriggers {
  readonly write: BoundWrite
  /** The constants that triggers have replaced. They must still be evaluated, because their casts may fail. */
  readonly replaced: readonly Expression[]
  /** Set if AFTER triggers remain. */
  readonly afterEvent?: TableEvent | undefined
}

/**
 * Returns null if the write fires a trigger that can neither become an assignment nor follow the write plan, or
 * if it must evaluate a gateway expression.
 */
export function withoutTriggers(write: BoundWrite, context: PlanContext): WriteWithoutTriggers | null {
  const events = eventsOfWrite(write)
  const isBefore = ({ timing }: TriggerDefinition): boolean => timing === 'before'
  if (events.some((change) => change.event !== 'update' && firedTriggers(change).some(isBefore))) return null
  const all = events.flatMap(firedTriggers)
  if (all.some(({ mode }) => mode === 'replica')) return null
  const before = all.filter(isBefore)
  const result = before.length === 0 ? { write, replaced: [] } : withAssignments(write, before, context)
  if (result === null) return null
  const extended = eventsOfWrite(result.write)
  if (extended.some((change) => dueExpressions(change).size > 0)) return null
  if (actionsRunCode(context.definitions, extended)) return null
  if (all.length === before.length) return result
  if (extended.some((change) => all.some((trigger) => precedesActions(context.definitions, change, trigger))))
    return null
  // An upsert does not report which rows it has updated. A batched write finds its triggers from the plan.
  const isSame = events.length === 1 && extended.flatMap(firedTriggers).length === all.length
  return isSame ? { ...result, afterEvent: events[0] } : null
}

function withAssignments(
  write: BoundWrite,
  triggers: readonly TriggerDefinition[],
  context: PlanContext,
): WriteWithoutTriggers | null {
  const replaced: Expression[] = []
  const extend = (given: readonly BoundAssignment[], oldRow: number): readonly BoundAssignment[] | null => {
    const assignments = new Map(given.map((assignment) => [assignment.column, assignment]))
    for (const trigger of triggers) {
      const added = assignmentOf(trigger, write.table, oldRow, context)
      if (added === null) return null
      const earlier = assignments.get(added.column)?.value
      // F10: the value that is replaced must still be tested against the column's domain.
      if (earlier !== undefined && columnOf(write.table, added.column).domain !== undefined) return null
      if (earlier === null || (earlier?.kind === 'call' && !isLiteral(earlier) && !isNow(earlier)))
        return null
      if (earlier?.kind === 'call' && isLiteral(earlier)) replaced.push(earlier)
      assignments.set(added.column, added)
    }
    return [...assignments.values()]
  }
  if (write.verb !== 'insert') {
    const assignments = extend(write.assignments, write.target.relation)
    return assignments && { write: { ...write, assignments }, replaced }
  }
  const { conflict } = write
  if (!conflict?.update) return null
  const assignments = extend(conflict.update.assignments, conflict.update.existing)
  return (
    assignments && {
      write: { ...write, conflict: { ...conflict, update: { ...conflict.update, assignments } } },
      replaced,
    }
  )
}

function isNow(expression: Expression): boolean {
  return expression.kind === 'call' && functionOf(expression.function).name === 'now'
}

function assignmentOf(
  trigger: TriggerDefinition,
  table: TableDefinition,
  oldRow: number,
  context: PlanContext,
): BoundAssignment | null {
  try {
    return isBeforeRow(trigger) && trigger.condition === undefined
      ? bindBody(trigger, table, oldRow, context)
      : null
  } catch (error) {
    // The trigger must fail only if it fires.
    if (error instanceof SqlFailure) return null
    throw error
  }
}

/** Throws SqlFailure. */
function bindBody(
  trigger: TriggerDefinition,
  table: TableDefinition,
  oldRow: number,
  { definitions, inputs: { environment, meter } }: PlanContext,
): BoundAssignment | null {
  const routine = routineOf(definitions, trigger.routine)
  if (routine?.language !== 'plpgsql' || routine.isSecurityDefiner || routine.settings.length > 0) return null
  if (routine.body.length > MAX_BODY) return null
  checkTriggerAuthors(table, trigger, routine)
  const program = programOf(routine)
  const body = timestampAssignment(program)
  if (
    body === null ||
    [...program.calledNames].some((name) => routinesInAnySchema(definitions, name).length > 0)
  )
    return null
  const { parsed, references, expression } = body.value
  const columns = new Map(liveColumns(table).map((column) => [column.name, column]))
  const target = columns.get(body.column)
  if (target === undefined || target.generated || parsed instanceof SqlFailure || expression === null)
    return null
  const variables = references.flatMap(({ variable, field }) => {
    const column = variable.name === 'old' ? columns.get(field ?? '') : undefined
    return column === undefined ? [] : columnAt(column.type, columnNumber(oldRow, column.id))
  })
  if (variables.length < references.length) return null
  // Without a schema, only built-in names resolve, and those mean the same for every caller.
  const inputs = inputsOf(parsed.literals, [], meter, { ...environment, dialect: 'postgres' })
  const bound = bind(expression, { ...emptyScope(inputs), variables, hasClock: true })
  if (!isFrozen(bound) || isVolatile(bound)) return null
  const taken: Expression[] = []
  const hoisted = hoist(coerce(bound, target.type, 'assignment', -1, inputs), taken)
  const values = evaluateHoisted(taken, { values: inputs.values, context: immutableContext(meter) })
  return { column: target.id, value: withStoredValues(hoisted, values) }
}

/** The call of an aggregate of the schema (F42): it passes the rows of one group through the aggregate's functions. */

import { must } from '../../lib/assert.ts'
import type { ResolvedRoutine } from '../../sql/expression/routine-access.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { parse } from '../../sql/parser/parse.ts'
import { mapSyntax } from '../../sql/parser/walk.ts'
import { onlyExpressionOf, replaceVariables } from '../../sql/plpgsql/embedded-sql.ts'
import { parsedBodyOf } from '../../sql/plpgsql/programs.ts'
import type { EmbeddedSql, PlReference } from '../../sql/plpgsql/syntax.ts'
import type { AggregateParts, AggregateSupport } from '../../sql/schema/objects.ts'
import { routineOf } from '../../sql/schema/routines.ts'
import { type SqlType, UNKNOWN } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { Evaluator } from './plpgsql/evaluator.ts'
import type { Routine, RoutineRun } from './routine-run.ts'

/** Its only argument lists the arguments of each row of the group. It is NULL if there are no rows. */
export function* runAggregate(
  run: RoutineRun,
  routine: ResolvedRoutine,
  [rows]: readonly Value[],
): Routine<Value> {
  const { definition, argumentTypes, resultType } = routine
  const parts = must(definition.aggregate, 'parts of an aggregate')
  const stateType = must(routine.stateType, 'state of an aggregate')
  const program = parsedBodyOf(definition, () => programOf(parts, argumentTypes.length))
  const evaluator = new Evaluator(run, program)
  const { variables, conversions } = evaluator
  const { state, inputs } = program
  const isStrict = ({ oid = 0, isStrict }: AggregateSupport): boolean =>
    isStrict ?? routineOf(run.executor.definitions, oid)?.isStrict === true
  const setInputs = (values: readonly Value[]): void => {
    for (const [at, { variable }] of inputs.entries())
      variables.declare(variable, argumentTypes[at] as SqlType, values[at] ?? null)
  }
  const isStateNull = (): boolean => variables.at(state.variable.slot) === null
  const skipsNulls = isStrict(parts.transition)
  let awaitsFirst = skipsNulls && parts.initial === undefined
  variables.declare(state.variable, stateType, null)
  if (parts.initial !== undefined)
    yield* conversions.finish(() => variables.set(state, UNKNOWN, parts.initial ?? null))
  for (const row of (rows ?? []) as readonly (readonly Value[])[]) {
    if (run.isDue()) yield* evaluator.pause()
    if (skipsNulls && row.includes(null)) continue
    if (awaitsFirst) variables.declare(state.variable, stateType, row[0] ?? null)
    else if (skipsNulls && isStateNull()) break
    else {
      setInputs(row)
      const next = yield* evaluator.value(program.transition)
      yield* conversions.finish(() => variables.set(state, evaluator.type, next))
    }
    awaitsFirst = false
  }
  if (program.final === undefined) return variables.get(state).value
  setInputs([])
  const result = yield* evaluator.value(program.final)
  return yield* conversions.finish(() => conversions.convert(result, evaluator.type, resultType))
}

/** The state and the arguments are variables, so the calls are expressions like those of PL/pgSQL. */
function programOf({ transition, final, hasFinalExtra }: AggregateParts, count: number) {
  const referenceTo = (slot: number): PlReference => ({
    variable: { name: `$${slot + 1}`, slot, isConstant: false, isRequired: false, mayHaveFields: false },
    field: null,
  })
  const all = Array.from({ length: count + 1 }, (_each, slot) => referenceTo(slot))
  const [state, ...inputs] = all as [PlReference, ...PlReference[]]
  return {
    slots: count + 2,
    found: referenceTo(count + 1).variable,
    state,
    inputs,
    transition: { ...callOf(transition, all, 0), target: state.variable.slot },
    final: final && callOf(final, hasFinalExtra ? all : [state], 1),
  }
}

function callOf(
  { oid, name }: AggregateSupport,
  references: readonly PlReference[],
  index: number,
): EmbeddedSql {
  const callee = name === undefined ? 'support' : `pg_catalog.${quoteName(name)}`
  const written = must(
    parse(`SELECT ${callee}(${references.map(({ variable }) => variable.name)})`, 'postgres')[0],
    'call',
  )
  const numbered = replaceVariables(written, ([parameter = '']) => Number(parameter.slice(1)), 'error')
  // A stored function is named by its OID, so no later overload and no search path can replace it.
  const statement = mapSyntax(numbered.statement, (node) =>
    node.kind === 'call' && oid !== undefined ? { ...node, routine: oid } : node,
  )
  const parsed = { ...numbered, statement }
  return { index, parsed, references, expression: onlyExpressionOf(parsed) }
}

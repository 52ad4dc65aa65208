/** The language plpgsql (F5): gives a program its parameters and trigger variables, and starts the interpreter. */

import { routineLabel } from '../../../sql/ddl/routine-names.ts'
import { notSupported } from '../../../sql/errors/failure.ts'
import type { ResolvedRoutine, TriggerData } from '../../../sql/expression/routine-access.ts'
import { underCallCollation } from '../../../sql/expression-binder/collation.ts'
import { parseProgram } from '../../../sql/plpgsql/parse-program.ts'
import { cachedProgramOf, headerOf, INLINE_HEADER, parsedBodyOf } from '../../../sql/plpgsql/programs.ts'
import type { PlHeader, PlProgram, PlVariable, TRIGGER_VARIABLES } from '../../../sql/plpgsql/syntax.ts'
import { schemaName } from '../../../sql/schema/namespace-names.ts'
import { isInput, isOutput } from '../../../sql/schema/routines.ts'
import { type SqlType, TEXT, UNKNOWN } from '../../../sql/types/sql-type.ts'
import type { Value } from '../../../sql/types/value.ts'
import type { Routine, RoutineRun } from '../routine-run.ts'
import { Evaluator } from './evaluator.ts'
import { Interpreter } from './interpreter.ts'
import { outputTypes, RoutineResult } from './results.ts'
import { MEMORY_OWNER } from './variables.ts'

export function* runPlpgsql(
  run: RoutineRun,
  { definition, argumentTypes, resultType, collation }: ResolvedRoutine,
  args: readonly Value[],
  trigger?: TriggerData,
): Routine<Value> {
  const { body, parameters, isProcedure } = definition
  const known = cachedProgramOf(definition)
  const program = known ?? (yield* compiled(run, body, headerOf(definition)))
  if (known === undefined) parsedBodyOf(definition, () => program)
  // The cache may drop the program while it runs. The calls of a recursion share it.
  else if (!run.shared.callStack.some(({ code }) => code === program))
    run.memory.take(program.bytes, MEMORY_OWNER)
  const evaluator = new Evaluator(run, program)
  const { variables } = evaluator
  evaluator.collation = collation
  const types = outputTypes(resultType, parameters.filter(isOutput).length, isProcedure)
  const outputs: PlVariable[] = []
  let input = 0
  for (const [at, parameter] of parameters.entries()) {
    const variable = program.parameters[at] as PlVariable
    if (isInput(parameter))
      variables.declare(variable, argumentTypes[input] as SqlType, args[input++] as Value)
    else variables.declare(variable, underCallCollation(types[outputs.length] as SqlType, collation), null)
    if (isOutput(parameter)) outputs.push(variable)
  }
  if (program.result !== null) variables.declare(program.result, resultType, null)
  if (program.header.returns === 'trigger') {
    if (trigger === undefined) throw notSupported('calling a trigger function outside a trigger')
    for (const variable of program.triggerVariables)
      variables.declare(variable, ...TRIGGER_VALUES[variable.name as TriggerVariable](trigger, run))
  }
  const result = new RoutineResult(evaluator, resultType, outputs)
  const label = (): string => routineLabel(run.executor.resolution.definitions, definition)
  return yield* new Interpreter(evaluator, result, label).call()
}

/** Runs the body of DO. */
export function* runInlineBlock(run: RoutineRun, body: string): Routine {
  const evaluator = new Evaluator(run, yield* compiled(run, body, INLINE_HEADER))
  const result = new RoutineResult(evaluator, UNKNOWN, [])
  yield* new Interpreter(evaluator, result, () => INLINE_HEADER.name).call()
}

function* compiled(run: RoutineRun, body: string, header: PlHeader): Routine<PlProgram> {
  let context: string | undefined
  const steps = parseProgram(body, header, (line) => {
    context = `compilation of PL/pgSQL function "${header.name}" near line ${line}`
  })
  try {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value
      run.memory.take(step.value, MEMORY_OWNER)
      run.slice.weigh?.(step.value)
      if (run.isDue()) yield* run.pause()
    }
  } catch (error) {
    throw run.errorOf(error, context)
  }
}

const NAME: SqlType = { kind: 'text', variant: 'name' }
const OID: SqlType = { kind: 'oid' }
const INT: SqlType = { kind: 'int' }
const ARGUMENTS: SqlType = { kind: 'array', element: TEXT, variant: 'zero-based' }

type TriggerVariable = (typeof TRIGGER_VARIABLES)[number]
type TriggerValue = (trigger: TriggerData, run: RoutineRun) => [type: SqlType, value: Value]

const TRIGGER_VALUES: Readonly<Record<TriggerVariable, TriggerValue>> = {
  new: ({ rowType, newRow }) => [rowType, newRow],
  old: ({ rowType, oldRow }) => [rowType, oldRow],
  tg_name: ({ name }) => [NAME, name],
  tg_when: ({ timing }) => [TEXT, timing],
  tg_level: ({ level }) => [TEXT, level],
  tg_op: ({ operation }) => [TEXT, operation],
  tg_relid: ({ table }) => [OID, table.oid ?? null],
  tg_relname: ({ table }) => [NAME, table.name],
  tg_table_name: ({ table }) => [NAME, table.name],
  tg_table_schema: ({ table }, run) => [
    NAME,
    schemaName(run.executor.resolution.definitions, table.namespace),
  ],
  tg_nargs: ({ args }) => [INT, args.length],
  tg_argv: ({ args }) => [ARGUMENTS, args.length === 0 ? null : args],
}

/** The defaults and the unquoted body of a routine, as PostgreSQL prints them: with today's names (F1). */

import type { Meter } from '../../../protocol/cost-meter.ts'
import { limits } from '../../../protocol/limits.ts'
import { parseStored } from '../../binder/stored-syntax.ts'
import { POSTGRES } from '../../environment.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { type Pauses, withoutPauses } from '../../expression/pauses.ts'
import { inputsOf } from '../../expression-binder/inputs.ts'
import { queryOf } from '../../parser/walk.ts'
import type { Definitions } from '../../schema/definition.ts'
import { databaseOf } from '../../schema/namespace-names.ts'
import type { RoutineDefinition } from '../../schema/objects.ts'
import type { NameResolution } from '../../schema/resolver.ts'
import { isInput } from '../../schema/routines.ts'
import { typeByOid } from '../../schema/user-types.ts'
import { UNKNOWN } from '../../types/sql-type.ts'
import { bodySource, defaultSource, type RoutineSource } from '../routine-text.ts'
import { BoundText, outdatedCall } from './bound-text.ts'
import { exportStyle } from './exported-view.ts'
import { render, separated, type TextLayout } from './layout.ts'
import { StatementPrinter, type ViewStyle } from './view-text.ts'

/** Units of the cost meter for binding and printing a statement, apart from its characters. */
const STATEMENT_COST = 200_000

export function printRoutineSource(...args: Parameters<typeof currentText>): string {
  try {
    return withoutPauses(currentText(...args))
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.code === 'CPU_LIMIT') throw error
    const [, { text, typeOid }] = args
    return `${typeOid === undefined ? ' SELECT ' : ''}${outdatedCall(text)}`
  }
}

/** Throws SqlFailure if a dump could not restore the defaults and the body of a new routine. */
export function* checkPrintable(routine: RoutineDefinition, definitions: Definitions, meter: Meter): Pauses {
  const reader = { definitions, environment: POSTGRES }
  const style = exportStyle(definitions, routine.namespace)
  let length = 0
  for (const source of [...routine.parameters.map(defaultSource), bodySource(routine)])
    if (source !== null) length += (yield* currentText(routine, source, reader, meter, style)).length
  if (length > limits.sqlRoutineLength) tooLong()
}

function tooLong(): never {
  throw new SqlFailure('SCHEMA_LIMIT', [
    'characters in the printed form of an unquoted body',
    `${limits.sqlRoutineLength}`,
    'sqlRoutineLength',
  ])
}

function* currentText(
  routine: RoutineDefinition,
  { text, names, typeOid }: RoutineSource,
  { definitions, environment: around }: NameResolution,
  meter: Meter | undefined,
  style: ViewStyle,
): Pauses<string> {
  const { namespace, dependsOn } = routine
  const database = databaseOf(namespace)
  const environment = { ...around, dialect: 'postgres', database, dependsOn } as const
  const values = routine.parameters
    .filter(isInput)
    .map((each) => ({ type: typeByOid(definitions, each.typeOid) ?? UNKNOWN, value: null }))
  let source: BoundText | undefined
  const statements: TextLayout[] = []
  yield 'again'
  for (const { statement, literals } of parseStored(text, names, definitions, meter)) {
    yield 'again'
    meter?.charge(STATEMENT_COST)
    source = new BoundText(source ?? text, inputsOf(literals, values, meter, environment, definitions))
    const printer = new StatementPrinter(queryOf(statement), source, definitions, routine, style)
    yield 'again'
    statements.push(
      typeOid === undefined ? printer.text() : printer.expression(typeByOid(definitions, typeOid) ?? UNKNOWN),
    )
  }
  const layout = [{ indent: 1 }, separated(statements, ';\n')]
  const indented = typeOid === undefined ? render(layout) : null
  // Indentation must not make the text too long to be restored.
  if (indented !== null && indented.length <= limits.sqlRoutineLength) return indented
  return render(layout, true) ?? tooLong()
}

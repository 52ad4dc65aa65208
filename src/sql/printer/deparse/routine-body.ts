/** The defaults and the unquoted body of a routine, as PostgreSQL prints them: with today's names (F1). */

import type { Meter } from '../../../protocol/cost-meter.ts'
import { limits } from '../../../protocol/limits.ts'
import { parseStored } from '../../binder/stored-syntax.ts'
import { withCurrentSources } from '../../binder/view-inputs.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { inputsOf } from '../../expression-binder/inputs.ts'
import { queryOf } from '../../parser/walk.ts'
import { replaceVariables } from '../../plpgsql/embedded-sql.ts'
import { databaseOf } from '../../schema/namespace-names.ts'
import type { RoutineDefinition, StoredNames } from '../../schema/objects.ts'
import type { NameResolution } from '../../schema/resolver.ts'
import { isInput } from '../../schema/routines.ts'
import { typeByOid } from '../../schema/user-types.ts'
import { UNKNOWN } from '../../types/sql-type.ts'
import { BoundText } from './bound-text.ts'
import { render, separated } from './layout.ts'
import { StatementPrinter, type ViewStyle } from './view-text.ts'

/** Units of the cost meter for binding and printing a statement, apart from its characters. */
const STATEMENT_COST = 200_000

export interface RoutineSource {
  readonly text: string
  readonly names: StoredNames
  /** Set if the text is SELECT and an expression, of which only the latter is wanted: the type that a literal gets. */
  readonly typeOid?: number
}

export function printRoutineSource(
  routine: RoutineDefinition,
  { text, names, typeOid }: RoutineSource,
  { definitions, environment: around }: NameResolution,
  meter: Meter | undefined,
  style: ViewStyle,
): string {
  const { namespace, dependsOn } = routine
  const database = databaseOf(namespace)
  const environment = { ...around, dialect: 'postgres', database, dependsOn } as const
  const values = routine.parameters
    .filter(isInput)
    .map((each) => ({ type: typeByOid(definitions, each.typeOid) ?? UNKNOWN, value: null }))
  try {
    let source: BoundText | undefined
    const statements = parseStored(text, names, definitions, meter).map((written) => {
      meter?.charge(STATEMENT_COST)
      const { statement, literals } = replaceVariables(written, parameterNumber, 'variable')
      source = new BoundText(source ?? text, inputsOf(literals, values, meter, environment, definitions))
      const printer = new StatementPrinter(queryOf(statement), source, definitions, routine, style)
      return typeOid === undefined
        ? printer.text()
        : printer.expression(typeByOid(definitions, typeOid) ?? UNKNOWN)
    })
    const printed = render([{ indent: 1 }, separated(statements, ';\n')], typeOid !== undefined)
    if (printed !== null && printed.length <= limits.sqlRoutineLength) return printed
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.code === 'CPU_LIMIT') throw error
  }
  const written = withCurrentSources(text, names, definitions)
  return typeOid === undefined ? ` ${written}` : written.slice('SELECT '.length)
}

/** In stored syntax, every parameter has its number already. */
function parameterNumber([name = '']: readonly string[]): number | null {
  return /^\$\d+$/.test(name) ? Number(name.slice(1)) : null
}

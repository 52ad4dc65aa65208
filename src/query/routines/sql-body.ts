/** SqlRoutineBody: the statements of a routine in the language `sql`, with its arguments as their parameters (F1). */

import { parseStored } from '../../sql/binder/stored-syntax.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import {
  onlyExpressionOf,
  type ResolveVariable,
  replaceVariables,
  withLimit,
} from '../../sql/plpgsql/embedded-sql.ts'
import { parsedBodyOf } from '../../sql/plpgsql/programs.ts'
import type { EmbeddedSql, PlProgram, PlReference, PlVariable } from '../../sql/plpgsql/syntax.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import { isInput, isOutput } from '../../sql/schema/routines.ts'
import { postgresTypeText, typeOfOid } from '../../sql/types/postgres/builtin-types.ts'
import { canCast, isAnyRecord } from '../../sql/types/postgres/cast-rules.ts'
import type { RowType, SqlType } from '../../sql/types/sql-type.ts'

export interface SqlRoutineBody extends Pick<PlProgram, 'parameters' | 'found' | 'slots'> {
  readonly statements: readonly (EmbeddedSql & { readonly parsed: ParsedStatement })[]
  /** Whether a.b is a field of an argument depends on its type, which can differ between calls. */
  readonly fields: readonly { readonly slot: number; readonly field: string; readonly exists: boolean }[]
  /** If its rows or constants are those of one schema: a set of just that, which does not keep it in memory. */
  readonly schema: WeakSet<Definitions> | null
}

const TRANSACTION_CONTROL = /^(?:begin|commit|rollback|savepoint|release)/

/** Throws SqlFailure. */
export function sqlBodyOf(
  routine: RoutineDefinition,
  types: readonly SqlType[],
  definitions: Definitions,
): SqlRoutineBody {
  return parsedBodyOf(
    routine,
    () => parseBody(routine, types, definitions),
    ({ fields, schema }) =>
      schema?.has(definitions) !== false &&
      fields.every(({ slot, field, exists }) => exists === (fieldType(types[slot], field) !== undefined)),
  )
}

/** Throws SqlFailure. */
export function refuseTransactionControl({ statement: { kind } }: ParsedStatement): void {
  if (TRANSACTION_CONTROL.test(kind)) throw new SqlFailure('NOT_IN_SQL_FUNCTION', [kind.toUpperCase()])
}

/** The type of an argument, or of one of its fields. */
export function fieldType(type: SqlType | undefined, field: string | null): SqlType | undefined {
  if (field === null) return type
  return type?.kind === 'record' ? type.fields.find(({ name }) => name === field)?.type : undefined
}

function parseBody(
  routine: RoutineDefinition,
  types: readonly SqlType[],
  definitions: Definitions,
): SqlRoutineBody {
  const { body, bodyNames } = routine
  const parameters = routine.parameters.filter(isInput).map(({ name }, slot) => variableAt(name, slot))
  const fields = new Map<string, SqlRoutineBody['fields'][number]>()
  const find = ([name, field, other]: readonly string[]): PlReference | null => {
    // In stored syntax, every parameter has its number already.
    const variable = parameters.find(
      (one) => (!bodyNames && one.name === name) || `$${one.slot + 1}` === name,
    )
    if (variable === undefined || other !== undefined) return null
    if (field === undefined || field === '*') return { variable, field: null }
    const { slot } = variable
    const exists = fieldType(types[slot], field) !== undefined
    fields.set(`${slot} ${field}`, { slot, field, exists })
    return exists ? { variable, field } : null
  }
  const all = bodyNames
    ? parseStored(body, bodyNames, definitions)
    : parse(body, 'postgres', { isStored: true })
  const resultKind = typeOfOid(routine.typeOid)?.kind
  // An untyped record takes the names of its fields from the columns, which a bare expression lacks.
  const needsNames = resultKind === 'record' && !routine.parameters.some(isOutput)
  const statements = all.map((written, index) => {
    const references: PlReference[] = []
    const resolve: ResolveVariable = (given, isRow) => {
      const path = isRow ? [...given, '*'] : given
      const found = (path[0] === routine.name ? find(path.slice(1)) : null) ?? find(path)
      if (found === null) return null
      const known = references.findIndex(
        ({ variable, field }) => variable === found.variable && field === found.field,
      )
      return known === -1 ? references.push(found) : known + 1
    }
    const parsed = replaceVariables(written, resolve, 'column')
    // As in PostgreSQL, the rows after the first are neither computed nor locked.
    const needsOneRow = written === all.at(-1) && !routine.returnsSet && resultKind !== 'void'
    return {
      index,
      parsed: needsOneRow ? withLimit(parsed, 1) : parsed,
      references,
      expression: needsNames ? null : onlyExpressionOf(parsed),
    }
  })
  const found = variableAt('found', parameters.length)
  const schema = bodyNames?.references?.some(({ kind }) => kind === 'row' || kind === 'constant')
    ? new WeakSet([definitions])
    : null
  return { schema, parameters, found, slots: found.slot + 1, statements, fields: [...fields.values()] }
}

function variableAt(name: string, slot: number): PlVariable {
  return { name, slot, isConstant: true, isRequired: false, mayHaveFields: true }
}

/**
 * Whether the result is the only column of the last statement, or a row of all its columns. `columns` is null if that
 * returns no rows. Throws SqlFailure if they do not fit `type`.
 */
export function resultForm(
  columns: RowType['fields'] | null,
  type: SqlType,
  isProcedure: boolean,
): 'column' | 'row' {
  const mismatch = (detail: string): SqlFailure =>
    new SqlFailure('RETURN_TYPE_MISMATCH', [postgresTypeText(type), detail])
  if (columns === null)
    throw mismatch("Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.")
  const only = columns.length === 1 ? columns[0]?.type : undefined
  if (type.kind !== 'record' || type.domain !== undefined) {
    if (only === undefined) throw mismatch('Final statement must return exactly one column.')
    if (canCast(only, type, 'assignment')) return 'column'
    throw mismatch(`Actual return type is ${postgresTypeText(only)}.`)
  }
  if (only?.kind === 'record' && !isProcedure && isSameRow(only, type)) return 'column'
  if (isAnyRecord(type)) return 'row'
  for (const [at, { type: given }] of columns.entries()) {
    const wanted = type.fields[at]?.type
    if (wanted === undefined) throw mismatch('Final statement returns too many columns.')
    if (!canCast(given, wanted, 'assignment'))
      throw mismatch(
        `Final statement returns ${postgresTypeText(given)} instead of ${postgresTypeText(wanted)} at column ${at + 1}.`,
      )
  }
  if (columns.length < type.fields.length) throw mismatch('Final statement returns too few columns.')
  return 'row'
}

/** Any row is a `record`. Its fields are compared with the expected ones when it is returned. */
function isSameRow(given: RowType, wanted: RowType): boolean {
  return wanted.named === undefined || canCast(given, wanted, 'assignment')
}

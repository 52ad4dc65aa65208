/**
 * Parameter type inference (P7): binds a statement without the values of its parameters. As in PostgreSQL, the first
 * use that implies a type determines it.
 */

import { TEXT } from '../expression/coerce.ts'
import { inputsOf, type StatementInputs } from '../expression/inputs.ts'
import { OpenType } from '../expression/open-type.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import type { SqlType } from '../types/sql-type.ts'

export interface InferredParameter {
  readonly type: SqlType
  /** It is a list of values of that type, as in = ANY ($1). */
  readonly isList: boolean
}

export interface GenericPlan<Plan> {
  readonly plan: Plan
  /** The parameters are NULL among its values. */
  readonly inputs: StatementInputs
  readonly parameters: readonly InferredParameter[]
}

/**
 * `plan` binds or plans the statement, and throws SqlFailure. It runs once to determine the types, and once with them.
 * A parameter that is not `declared`, and whose uses imply no type, is text.
 */
export function planGeneric<Plan>(
  { literals, parameters: count }: Pick<ParsedStatement, 'literals' | 'parameters'>,
  plan: (inputs: StatementInputs) => Plan,
  { environment, catalogue }: Partial<Pick<StatementInputs, 'environment' | 'catalogue'>> = {},
  declared: readonly (SqlType | null)[] = [],
): GenericPlan<Plan> {
  const given = inputsOf(literals, new Array<null>(count).fill(null), undefined, environment, catalogue)
  const types = [...given.types]
  for (let index = literals.length; index < types.length; index++)
    types[index] = declared[index - literals.length] ?? new OpenType(types, index)
  const listParameters = new Set<number>()
  plan({ ...given, types, listParameters })
  const determined = types.map((type) => (type instanceof OpenType ? TEXT : type))
  const inputs = { ...given, types: determined, listParameters }
  const parameters = determined.map((type, index) => ({ type, isList: listParameters.has(index) }))
  return {
    plan: plan(inputs),
    inputs,
    parameters: parameters.slice(literals.length, literals.length + count),
  }
}

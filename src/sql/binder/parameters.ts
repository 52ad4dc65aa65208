/**
 * Parameter type inference (P7): binds a statement without the values of its parameters. As in PostgreSQL, the first
 * use that implies a type determines it.
 */

import { SqlFailure } from '../errors/failure.ts'
import type { Pauses } from '../expression/pauses.ts'
import { bind } from '../expression-binder/bind.ts'
import { inputsOf, type StatementInputs } from '../expression-binder/inputs.ts'
import { OpenType } from '../expression-binder/open-type.ts'
import { emptyScope } from '../expression-binder/scope.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import { withoutModifiers } from '../types/postgres/cast-rules.ts'
import { type SqlType, TEXT, UNKNOWN } from '../types/sql-type.ts'
import { type ParameterUses, repeatedParameters } from './parameter-uses.ts'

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

type Planner<Plan> = (inputs: StatementInputs) => Plan
type DeclaredTypes = readonly (SqlType | null)[]
type OpenInputs = StatementInputs & { readonly types: SqlType[]; readonly listParameters: Set<number> }

/**
 * `plan` binds or plans the statement, and throws SqlFailure. It runs to determine the types, and then with them,
 * each time after a pause. A parameter that is not `declared`, and whose uses imply no type, is text.
 */
export function* planGeneric<Plan>(
  { statement, literals, parameters: count }: Pick<ParsedStatement, 'statement' | 'literals' | 'parameters'>,
  plan: Planner<Plan>,
  { environment, definitions }: Partial<Pick<StatementInputs, 'environment' | 'definitions'>> = {},
  declared: DeclaredTypes = [],
): Pauses<GenericPlan<Plan>> {
  const open = (known: DeclaredTypes): OpenInputs => {
    const given = inputsOf(literals, new Array<null>(count).fill(null), undefined, environment, definitions)
    const types = [...given.types]
    for (let index = literals.length; index < types.length; index++)
      types[index] = known[index - literals.length] ?? new OpenType(types, index)
    return { ...given, types, listParameters: new Set() }
  }
  function* infer(known: DeclaredTypes): Pauses<GenericPlan<Plan>> {
    const first = open(known)
    yield 'again'
    plan(first)
    yield 'again'
    const inputs = { ...first, types: first.types.map((type) => (type instanceof OpenType ? TEXT : type)) }
    const all = inputs.types.map((type, index) => ({ type, isList: first.listParameters.has(index) }))
    return { plan: plan(inputs), inputs, parameters: all.slice(literals.length, literals.length + count) }
  }
  const repeated = count === 0 ? [] : repeatedParameters(statement)
  const undeclared = repeated.filter(([{ syntax }]) => (declared[syntax.number - 1] ?? null) === null)
  if (undeclared.length === 0) return yield* infer(declared)
  yield 'again'
  const known = withFirstUses(declared, undeclared, open(declared), plan)
  // PostgreSQL refuses a statement that these types do not fit, but those of other uses may make it work.
  try {
    return yield* infer(known)
  } catch (error) {
    ignoreInvalid(error)
    return yield* infer(declared)
  }
}

/** Adds the types that the `repeated` parameters get if only their first uses can determine them. */
function withFirstUses(
  declared: DeclaredTypes,
  repeated: readonly ParameterUses[],
  inputs: OpenInputs,
  plan: Planner<unknown>,
): DeclaredTypes {
  const laterUses = new Map(repeated.flatMap(([, ...later]) => later.map(({ syntax }) => [syntax, UNKNOWN])))
  try {
    for (const [{ cast }] of repeated) if (cast !== null) bind(cast, emptyScope(inputs))
    plan({ ...inputs, laterUses })
  } catch (error) {
    ignoreInvalid(error)
  }
  const known = [...declared]
  for (const [{ syntax }] of repeated) {
    const index = inputs.literals + syntax.number - 1
    const type = inputs.types[index] as SqlType
    if (!(type instanceof OpenType || inputs.listParameters.has(index))) known[syntax.number - 1] = type
  }
  return known
}

/**
 * Plans a statement whose parameters have values. A string fits any type at each use, like a quoted literal. In
 * `postgres`, a cast at the first use also gives later operands its type, if the statement is valid that way.
 */
export function* planWithValues<Plan>(
  statement: object,
  inputs: StatementInputs,
  plan: Planner<Pauses<Plan>>,
): Pauses<Plan> {
  const { environment, types, literals } = inputs
  if (environment.dialect !== 'postgres' || !types.includes(UNKNOWN, literals)) return yield* plan(inputs)
  const laterUses = new Map<ExpressionSyntax, SqlType>()
  for (const [{ syntax, cast }, ...later] of repeatedParameters(statement)) {
    if (cast === null || types[literals + syntax.number - 1] !== UNKNOWN) continue
    const { type } = bind(cast, emptyScope(inputs))
    for (const use of later) if (use.isOperand) laterUses.set(use.syntax, withoutModifiers(type))
  }
  try {
    if (laterUses.size > 0) return yield* plan({ ...inputs, laterUses })
  } catch (error) {
    ignoreInvalid(error)
  }
  return yield* plan(inputs)
}

/** Throws unless the error means that the statement is invalid. An exceeded limit must not lead to a second attempt. */
function ignoreInvalid(error: unknown): void {
  if (!(error instanceof SqlFailure) || error.form.state.startsWith('5')) throw error
}

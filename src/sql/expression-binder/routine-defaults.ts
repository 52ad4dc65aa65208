/** Parameter defaults (F1): their stored text is bound again for each call that omits the argument. */

import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { parseStored } from '../binder/stored-syntax.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import type { ResolvedRoutine } from '../expression/routine-access.ts'
import type { QuerySyntax, SelectSyntax } from '../parser/query-syntax.ts'
import { queryOf } from '../parser/walk.ts'
import type { RoutineDefinition, RoutineParameter } from '../schema/objects.ts'
import { typeByOid } from '../schema/user-types.ts'
import { declaredOid } from '../types/postgres/builtin-types.ts'
import { coerce } from './coerce.ts'
import { isVolatile } from './hoist.ts'
import { inputsOf } from './inputs.ts'
import { chargeNodes } from './plan-size.ts'
import { type Binder, emptyScope } from './scope.ts'

/** Units of the cost meter for parsing and binding a default, and each of its characters. */
const DEFAULT_COST = 10_000
const CHARACTER_COST = 1_500
/** After CREATE OR REPLACE, a default can lead back to itself. Each level can be as deep as a statement. */
const MAX_DEPTH = 4

/** Returns an expression without inputs, all of whose errors point to `at`. */
export function bindDefault(
  binder: Binder,
  routine: RoutineDefinition,
  { default: text = '', defaultNames, typeOid }: RoutineParameter,
  at: number,
): Expression {
  const {
    meter,
    definitions,
    environment: around,
    uses,
    bound,
    authors,
    defaultDepth = 0,
  } = binder.scope.inputs
  if (defaultDepth >= MAX_DEPTH) throw new SqlFailure('TOO_DEEP', [`${MAX_DEPTH}`], at)
  // Defaults can make even a short, simple statement arbitrarily large.
  bound.defaultsCost = (bound.defaultsCost ?? 0) + DEFAULT_COST + CHARACTER_COST * text.length
  if (bound.defaultsCost > limits.sqlPlanningCost) throw new SqlFailure('PLAN_TOO_COMPLEX')
  const [parsed] = parseStored(
    `SELECT ${text}`,
    must(defaultNames, 'default'),
    must(definitions, 'schema'),
    meter,
  )
  const { statement, literals } = must(parsed, 'default')
  const query = queryOf(statement) as QuerySyntax
  const environment = { ...around, dependsOn: routine.dependsOn }
  const inputs = {
    ...inputsOf(literals, [], meter, environment, definitions),
    uses,
    bound,
    authors,
    defaultDepth: defaultDepth + 1,
  }
  const detach = (part: Expression): Expression => {
    chargeNodes(inputs, 1)
    if (part.kind === 'call') return { ...part, args: part.args.map(detach), at }
    return part.kind === 'value'
      ? { kind: 'constant', type: part.type, value: inputs.values[part.index] ?? null }
      : part
  }
  try {
    const { expression } = must((query.body as SelectSyntax).items[0], 'default')
    const value = binder.inner({ ...emptyScope(inputs), hasClock: true }).bind(expression)
    // The strings in a row can take the types of its fields only while they are inputs.
    const type = expression.kind === 'row' && definitions ? typeByOid(definitions, typeOid) : null
    return detach(type === null ? value : coerce(value, type, 'assignment', at, inputs))
  } catch (error) {
    throw error instanceof SqlFailure ? new SqlFailure(error.code, error.values, at) : error
  }
}

/** F26: a function that computes a default, so that the default can do only what the routine's author may. */
export function defaultAsRoutine(
  routine: RoutineDefinition,
  { default: text = '', defaultNames }: RoutineParameter,
  value: Expression,
): ResolvedRoutine {
  const definition: RoutineDefinition = {
    ...routine,
    isProcedure: false,
    parameters: [],
    typeOid: declaredOid(value.type),
    returnsSet: false,
    language: 'sql',
    body: `SELECT ${text}`,
    bodyForm: 'return',
    bodyNames: defaultNames,
    volatility: isVolatile(value) ? 'volatile' : 'stable',
    isSecurityDefiner: false,
    settings: [],
  }
  return { definition, argumentTypes: [], resultType: value.type }
}

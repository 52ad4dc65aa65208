/** Statement inputs: the literals of a statement, followed by its parameters. */

import { JsonNumber } from '../../lib/exact-json.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { mayBeMilliseconds } from '../../protocol/milliseconds.ts'
import { CLASSIC, type Dialect, type SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { characterCount } from '../functions/characters.ts'
import type { ExpressionSyntax, Literal } from '../parser/query-syntax.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import type { RoutineDefinition, RoutineParameter, ViewDefinition } from '../schema/objects.ts'
import type { PolicyDefinition } from '../schema/policies.ts'
import { bindsAlike } from '../types/compatibility.ts'
import { readDecimal } from '../types/decimal.ts'
import { readDouble } from '../types/double.ts'
import { integerOf, smallNatural } from '../types/integer.ts'
import { readNumeric } from '../types/numeric.ts'
import { checkNoNul } from '../types/postgres/bytes-input.ts'
import { withoutPadding } from '../types/postgres/scalar-text.ts'
import { BOOLEAN, type SqlType, UNKNOWN } from '../types/sql-type.ts'
import type { Decimal, Value } from '../types/value.ts'
import { type CoercionInputs, type DecimalType, MILLISECONDS, STRUCTURED } from './coerce.ts'
import { QueryMeter } from './query-meter.ts'

export interface StatementInputs extends CoercionInputs {
  /** Resolves the names of types and sequences in expressions. Null where there is no schema. */
  readonly definitions: Definitions | null
  readonly types: readonly SqlType[]
  readonly values: readonly Value[]
  /** The number of literals, which is also the index of $1. */
  readonly literals: number
  /** The facts about individual values that the binder relied on. */
  readonly assumptions: Assumption[]
  /** The nodes of the text that have been bound, and the calls among them. The meter is not charged for these. */
  readonly bound: {
    nodes: number
    calls: number
    /** The whole rows of `classic` among the nodes. */
    wholeRows: number
    /** What the defaults of parameters have cost. */
    defaultsCost?: number
  }
  readonly uses: ExpressionUses
  /** The default namespace; a plan is valid only for this one. Undefined where it must not be used. */
  readonly namespace?: string
  /** Present only if the parameters have no values (P7). Collects the indexes of those that are used as lists. */
  readonly listParameters?: Set<number>
  /** Uses of parameters that must not determine their type (P7), with the type that they have while it is unknown. */
  readonly laterUses?: ReadonlyMap<ExpressionSyntax, SqlType>
  /** Is charged for planning work that can exceed what the length of the text suggests. */
  readonly meter: Meter
  /** Is told what each part of an expression has become. The catalogs print definitions with it. */
  readonly onBound?: (syntax: ExpressionSyntax, expression: Expression) => void
  /** Is told of each call of a routine in the text itself. It throws where those are not allowed. */
  readonly onRoutine?: ((syntax: ExpressionSyntax, call: WrittenRoutineCall) => void) | undefined
  /** F26: the authors of the enclosing views or stored expression, other than root. It is never empty. */
  readonly authors?: readonly number[] | undefined
  /** F28: it must be present whenever the statement is going to run. */
  readonly policyReader?: PolicyReader
  /** How many defaults of parameters are being bound. */
  readonly defaultDepth?: number
}

/**
 * Returns the policies of each role whose policies apply to a table with row-level security, which is none if they are
 * bypassed. `views` are those whose text names the table.
 */
export type PolicyReader = (
  table: TableDefinition,
  views: readonly ViewDefinition[] | undefined,
) => readonly (readonly PolicyDefinition[])[]

export interface WrittenRoutineCall {
  readonly definition: RoutineDefinition
  /** What the written arguments are cast to, and the parameter that each is passed to. */
  readonly types: readonly SqlType[]
  readonly parameters: readonly RoutineParameter[]
}

/** What the expressions of a statement use besides their operands. The binder fills it in. */
export interface ExpressionUses {
  sequences?: true
  /** The OIDs of the sequences in calls of nextval(); null stands for a computed one. */
  drawsFrom?: Set<number | null>
  advisoryLocks?: true
  /** D5: it calls a function of replication slots or of logical messages. This implies `advisoryLocks`. */
  replication?: true
  /** One of the advisory locks, or an id, lasts until the end of the transaction. */
  transactionLocks?: true
  /** D21: it calls a function of the current transaction ids. */
  transactionIds?: true
  /** Its own transaction needs an id before it runs. */
  takesTransactionId?: true
  /** It shows which transactions its snapshot includes. */
  idSnapshot?: true
  /** D6: it exports its snapshot before it runs. */
  exportsSnapshot?: true
  /** It names `xmin`, `xmax` or `ctid`. */
  systemColumns?: true
  notifications?: true
  /** F3: one of its writes can fire a trigger, or evaluates a gateway expression (F15). */
  triggers?: true
  /** F5: the function or condition of such a trigger shares the statement's snapshot. */
  stableTriggers?: true
  /** F28: the tables whose policies apply. */
  securedTables?: Set<TableDefinition>
  /** It names `_seq`, which a row gets only at its commit. */
  rowVersions?: true
  /** It reads pg_stat_activity, or calls a function on another connection. */
  backends?: true
  /** It calls a function that returns the size of stored data. */
  sizes?: true
  /** It asks about the privileges of a role that need not be its own. */
  otherAccounts?: true
  /** It also reads or resets pg_stat_statements. */
  statementStatistics?: true
  changesSettings?: true
  changesTimeZone?: true
  changesIntervalStyle?: true
  /** It names a type that the schema defines. */
  userTypes?: true
  /** F26: the view of a service calls a function that shows more to an administrator. */
  catalogCallsOfService?: true
  /** F26: the view of a service calls a function that changes its reader's settings, sessions or statistics. */
  privilegedEffectsOfService?: true
  /** F26: the view of a service calls a sequence function. */
  sequencesOfService?: true
  /** It calls a built-in function that changes something. */
  sideEffects?: true
  /** F26: such a call is in the view of a service. */
  sideEffectsOfService?: true
  /** It is empty if only a built-in function waits as a routine does, which needs the same kind of plan (F4). */
  routines?: Set<RoutineDefinition>
  volatileRoutines?: true
  /** F22: the long calls among its hoisted expressions. */
  longConstants?: CallExpression[]
  /** F22: the casts of its inputs that may take long, each with the index of its input. */
  inputCasts?: { readonly cast: CallExpression; readonly input: number }[]
  /** It has = ANY or <> ALL with an array. */
  searchesArrays?: true
}

interface Assumption {
  readonly index: number
  readonly probe: Probe
  readonly found: Value
}

/** Extracts a property of a value, or of several. The result must be a primitive, so that === can compare it. */
type Probe = (value: Value, all: readonly Value[]) => Value

/** What a bound statement depends on, apart from the schema. Inputs that match it can share the plan. */
export interface InputsKey extends Pick<StatementInputs, 'types' | 'assumptions'> {
  /** False if the plan contains a long value, and so should not be cached. */
  readonly isCacheable: boolean
}

/**
 * A parameter as a frontend receives it. A JsonNumber is a number that no double can represent, or else one that may be
 * a time in milliseconds, and must not become a timestamp.
 */
export type ParameterInput =
  null | boolean | number | string | JsonNumber | { readonly json: string } | TypedValue

export interface TypedValue {
  readonly type: SqlType
  readonly value: Value
}

/** The maximum length of a string in a cached plan. */
const MAX_CACHED_LENGTH = 1_024
const INT_MAX = 0x7fff_ffff
const BIGINT_MAX = 2n ** 63n - 1n
/** Numbers outside this range become doubles, because a decimal has too few digits for them. */
const DECIMAL_MAX = 1e38
const DECIMAL_MIN = 1e-20

export function inputsOf(
  literals: readonly Literal[],
  parameters: readonly ParameterInput[],
  meter: Meter = new QueryMeter(),
  environment: SqlEnvironment = CLASSIC,
  definitions: Definitions | null = null,
): StatementInputs {
  const { dialect } = environment
  const count = literals.length + parameters.length
  const types = new Array<SqlType>(count)
  const values = new Array<Value>(count)
  for (let at = 0; at < count; at++) {
    const { type, value } =
      at < literals.length
        ? literalInput(literals[at] as Literal, environment)
        : parameterInput(parameters[at - literals.length] as ParameterInput, dialect)
    types[at] = type
    values[at] = value
  }
  return {
    environment,
    definitions,
    types,
    values,
    literals: literals.length,
    assumptions: [],
    bound: { nodes: 0, calls: 0, wholeRows: 0 },
    uses: {},
    meter,
  }
}

/** Appends the literals of a view, which follow the parameters, and returns the index of the first. */
export function addInputs(
  inputs: StatementInputs,
  types: readonly SqlType[],
  values: readonly Value[],
): number {
  const first = inputs.values.length
  for (const type of types) (inputs.types as SqlType[]).push(type)
  for (const value of values) (inputs.values as Value[]).push(value)
  return first
}

/** Returns the result of `probe` on a value, and records that the plan is valid only for that result. */
export function assume(inputs: StatementInputs, index: number, probe: Probe = (value) => value): Value {
  const found = probe(inputs.values[index] as Value, inputs.values)
  inputs.assumptions.push({ index, probe, found })
  return found
}

/** Whether it is a parameter that holds an array. Unlike an object, an array may have been meant as a list. */
export function isArrayParameter(expression: Expression, inputs: StatementInputs): boolean {
  if (expression.type !== STRUCTURED) return false
  return (
    expression.kind !== 'value' ||
    assume(inputs, expression.index, (json) => (json as string)[0] === '[') === true
  )
}

export function usesParameter(expression: Expression, inputs: StatementInputs): boolean {
  if (expression.kind === 'call') return expression.args.some((arg) => usesParameter(arg, inputs))
  return expression.kind === 'value' && expression.index >= inputs.literals
}

/** Records that the plan is valid only for the values that `expression` refers to. */
export function assumeValues(expression: Expression, inputs: StatementInputs): void {
  if (expression.kind === 'value') assume(inputs, expression.index)
  if (expression.kind !== 'call') return
  for (const arg of expression.args) assumeValues(arg, inputs)
  assumeLiterals(expression.syntax, inputs)
}

function assumeLiterals(syntax: unknown, inputs: StatementInputs): void {
  if (typeof syntax !== 'object' || syntax === null) return
  if (isLiteral(syntax)) assume(inputs, syntax.index)
  else for (const part of Object.values(syntax)) assumeLiterals(part, inputs)
}

/** For any node of a syntax tree. */
export function isLiteral(syntax: object): syntax is Extract<ExpressionSyntax, { readonly kind: 'literal' }> {
  return 'kind' in syntax && syntax.kind === 'literal'
}

/** Call this after the statement has been bound. Inputs from `given` on are literals of views, and never vary. */
export function keyOfInputs(inputs: StatementInputs, given = inputs.types.length): InputsKey {
  const types = inputs.types.slice(0, given)
  const assumptions = inputs.assumptions.filter(({ index }) => index < given)
  const isLong = ({ found }: Assumption): boolean =>
    typeof found === 'string' && found.length > MAX_CACHED_LENGTH
  return { types, assumptions, isCacheable: !assumptions.some(isLong) }
}

/** `values` are those of the inputs, followed by the literals of the views, which a probe may read too. */
export function fitsInputs(
  { types, assumptions }: InputsKey,
  inputs: StatementInputs,
  values: readonly Value[],
): boolean {
  return (
    types.length === inputs.types.length &&
    types.every(
      (type, at) =>
        bindsAlike(type, inputs.types[at] as SqlType) &&
        (type === STRUCTURED) === (inputs.types[at] === STRUCTURED) &&
        (type === MILLISECONDS) === (inputs.types[at] === MILLISECONDS),
    ) &&
    assumptions.every(({ index, probe, found }) => probe(values[index] as Value, values) === found)
  )
}

function literalInput(literal: Literal, { dialect, clusterVersion }: SqlEnvironment): TypedValue {
  switch (literal.kind) {
    case 'null':
      return { type: UNKNOWN, value: null }
    case 'boolean':
      return { type: BOOLEAN, value: literal.value }
    case 'text':
      if (!literal.isPadded || dialect !== 'postgres' || clusterVersion < RELEASE_19_LEVEL)
        return { type: UNKNOWN, value: literal.text }
      return {
        type: { kind: 'text', variant: 'bpchar', modifiers: [characterCount(literal.text)] },
        value: withoutPadding(literal.text),
      }
    case 'bytes':
      return { type: { kind: 'bytes' }, value: literal.value }
    default:
      return numberInput(literal.text, dialect)
  }
}

/** A string fits every type, like a quoted literal. So does the JSON text of an array or object. */
function parameterInput(value: ParameterInput, dialect: Dialect): TypedValue {
  if (typeof value === 'object' && value !== null && 'type' in value) return value
  if (typeof value === 'boolean') return { type: BOOLEAN, value }
  if (typeof value === 'number') return numberInput(String(value), dialect)
  if (value instanceof JsonNumber) {
    const input = numberInput(value.text, dialect)
    return input.type === BIGINT && mayBeMilliseconds(input.value) ? { ...input, type: MILLISECONDS } : input
  }
  if (typeof value === 'string' && dialect === 'postgres') checkNoNul(value)
  if (typeof value === 'string' && !value.isWellFormed()) {
    throw new SqlFailure('MALFORMED', ['unpaired UTF-16 surrogate in a parameter', '', ''])
  }
  return value === null || typeof value === 'string'
    ? { type: UNKNOWN, value }
    : { type: STRUCTURED, value: value.json }
}

const INT: SqlType = { kind: 'int' }
const BIGINT: SqlType = { kind: 'bigint' }

/** Picks the first type that fits: INT, BIGINT, and then numeric, or in classic DECIMAL or DOUBLE. */
function numberInput(text: string, dialect: Dialect): TypedValue {
  const small = smallNatural(text)
  if (small >= 0) return { type: INT, value: small }
  const number = Number(text)
  const size = Math.abs(number)
  if (/^-?\d{1,19}$/.test(text)) {
    // Adding 0 turns -0 into 0.
    if (size <= INT_MAX) return { type: INT, value: number + 0 }
    if (Number.isSafeInteger(number)) return { type: BIGINT, value: number }
    const value = BigInt(text)
    if (value <= BIGINT_MAX && value >= -BIGINT_MAX) {
      return { type: BIGINT, value: integerOf(value) }
    }
  }
  if (dialect === 'postgres') return { type: { kind: 'numeric' }, value: readNumeric(text) }
  const decimal = size !== 0 && (size >= DECIMAL_MAX || size < DECIMAL_MIN) ? null : readDecimal(text)
  if (decimal !== null) return { type: typeOfDecimal(decimal), value: decimal }
  const value = readDouble(text)
  if (value === null) throw new SqlFailure('OUT_OF_RANGE', ['double precision'])
  return { type: { kind: 'double' }, value }
}

/** The narrowest type that holds `value`. */
export function typeOfDecimal({ units, scale }: Decimal): DecimalType {
  const digits = (units < 0n ? -units : units).toString().length
  return { kind: 'decimal', precision: Math.max(digits, scale, 1), scale }
}

/** The sign is part of a literal in PostgreSQL, so -2147483648 is an integer. Null for any other negated literal. */
export function leastInteger(inputs: StatementInputs, index: number): Expression | null {
  const { kind } = inputs.types[index] as SqlType
  if (kind === 'bigint' && assume(inputs, index, (value) => value === INT_MAX + 1))
    return { kind: 'constant', type: { kind: 'int' }, value: -INT_MAX - 1 }
  const isLeast = (value: Value): boolean =>
    (value as Decimal).units === BIGINT_MAX + 1n && (value as Decimal).scale === 0
  if (kind !== 'numeric' || !assume(inputs, index, isLeast)) return null
  return { kind: 'constant', type: { kind: 'bigint' }, value: -BIGINT_MAX - 1n }
}

/** The parameter for `a.b` in a routine whose variable `a` has no fields. The name then means a column. */
export const NO_FIELD: TypedValue = { type: { kind: 'void' }, value: null }

/** Function definitions: the entries of the function table, and helpers for declaring them. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Evaluate, Expression, StatementContext } from '../expression/expression.ts'
import type { ExtensionName } from '../schema/extensions.ts'
import { arrayOfArrays } from '../types/postgres/array-text.ts'
import { builtinTypes } from '../types/postgres/builtin-types.ts'
import { returnedType } from '../types/postgres/cast-rules.ts'
import { subtypeOf } from '../types/ranges/subtypes.ts'
import type { SqlType, TypeKind, TypeVariant } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import type { DistanceEstimate } from './distance-estimates.ts'

/**
 * What a parameter accepts: a type; `whole`, any integer type, without a cast; `any`, any type, without a cast;
 * `shown`, any type, cast to text; or `same`, which casts all such arguments to their common type. The `postgres`
 * dialect also has variants such as `name`, arrays such as `text[]`, and PostgreSQL's polymorphic types.
 */
export type ParameterType =
  | TypeKind
  | 'whole'
  | 'any'
  | 'shown'
  | 'same'
  | TypeVariant
  | `${TypeKind | TypeVariant}[]`
  | `any${'element' | 'nonarray' | 'enum' | 'array' | 'compatible' | 'compatiblearray' | 'compatiblenonarray'}`
  | `any${'' | 'compatible'}${'range' | 'multirange'}`

export interface FunctionSignature {
  readonly parameters: readonly ParameterType[]
  /** The number of required parameters. */
  readonly required: number
  /** Whether the last parameter may repeat. */
  readonly isVariadic: boolean
  /** The signature as declared, for messages and documentation. */
  readonly text: string
  readonly result: ResultTypeRule
}

/** Computes the result type from the argument types after casting, and from constant argument values. */
export type ResultTypeRule = (types: readonly SqlType[], constant: ConstantArgument) => SqlType

/** Returns an argument's value if it is known at bind time. The plan is then valid only for that value. */
export type ConstantArgument = (argument: number) => Value | undefined

/**
 * When equal arguments give equal results: always (immutable), within a statement (stable) or never (volatile). A
 * subquery is stable, but only a running query can evaluate it. The same holds for a routine that is not volatile.
 */
export type Stability = 'always' | 'statement' | 'never' | 'subquery'

/** Only a nondeterministic collation changes what is equal. */
export type CollationUse = 'equality' | 'order'

/** Compiles a call into a closure. `args` are the closures of its arguments, and `compile` makes further ones. */
export type CompileCall = (
  call: CallExpression,
  args: readonly Evaluate[],
  compile?: (expression: Expression) => Evaluate,
) => Evaluate

export interface SqlFunction extends NamedFunction {
  /** Must never change: write plans in the log carry it. A function with a different result needs a new number. */
  readonly number: number
  /** The name in lower case, or the symbol of an operator. */
  readonly name: string
  /** The name and its aliases. Empty for special forms such as CASE, which cannot be called by name. */
  readonly names: readonly string[]
  /** Q2: the result is identical on every Node version, so the function may appear in a write plan. */
  readonly isFrozen: boolean
  readonly stability: Stability
  /** F4: in a query, it may suspend its expression. */
  readonly waits: boolean
  /** F22: it works in time slices where it can (long-calls.ts). */
  readonly isLong: boolean
  /** Equal integers of different widths can give different results. Only frozen functions must declare it. */
  readonly dependsOnWidth: boolean
  /** It compares the values of its polymorphic arguments, so the binder applies their collations. */
  readonly compares?: CollationUse | undefined
  readonly compile: CompileCall
  /** Its cost in steps, if it is slower than most functions (costs.ts). */
  readonly steps?: FunctionSteps | undefined
  /** Chooses the function that evaluates a call of this one. */
  readonly bindsAs?: FunctionChoice
  /** For a distance between two vectors. */
  readonly estimate?: DistanceEstimate | undefined
}

/**
 * Returns a function number. `pattern` is the second argument if it is a string literal or parameter. A frozen function
 * cannot be corrected or extended, so it keeps the calls that it answers correctly, which stored indexes then still
 * match, and a newer one takes the others.
 */
export type FunctionChoice = (pattern: string | null, clusterVersion: number, argumentCount: number) => number

export interface FunctionSteps {
  readonly call?: number
  /** For each character or byte of its arguments. */
  readonly character?: number
}

/**
 * Parses a signature such as `text whole [whole] -> text`. [x] is optional and x* repeats. The result is a type, or
 * `first` for the type of the first argument.
 */
export function signature(text: string, result?: ResultTypeRule): FunctionSignature {
  const [left = '', right = ''] = text.split('->').map((part) => part.trim())
  const words = left === '' ? [] : left.split(/\s+/)
  const parameters = words.map((word) => word.replace(/^\[|(?<!\[)\]|\*/g, '') as ParameterType)
  return {
    parameters,
    required: words.filter((word) => !word.startsWith('[')).length,
    isVariadic: left.endsWith('*') || left.endsWith('*]'),
    text,
    result: result ?? resultOf(right, parameters),
  }
}

function resultOf(text: string, parameters: readonly ParameterType[]): ResultTypeRule {
  if (text === 'first') return (types) => must(types[0], 'type of the first argument')
  if (text === 'widest') return widestOf
  if (text.startsWith('any')) return polymorphicResult(text, parameters)
  const type = declaredType(text)
  return () => type
}

/** It follows from the first parameter of the same family. */
function polymorphicResult(result: string, parameters: readonly ParameterType[]): ResultTypeRule {
  const isArray = (name = ''): boolean => name === 'anyarray' || name === 'anycompatiblearray'
  const at = parameters.findIndex(
    (name) => /^any./.test(name) && name.includes('compatible') === result.includes('compatible'),
  )
  return (types) => {
    const type = must(types[at], 'polymorphic argument')
    const subtype = parameters[at]?.endsWith('range') ? subtypeOf(type) : undefined
    if (subtype !== undefined)
      return result.endsWith('multirange')
        ? subtype.multirange
        : result.endsWith('range')
          ? subtype.range
          : subtype.type
    const given = isArray(parameters[at]) && type.kind === 'array' ? type.element : type
    const element = returnedType(given)
    if (isArray(result) && element.kind === 'array') throw arrayOfArrays()
    return isArray(result) ? { kind: 'array', element } : element
  }
}

const VARIANTS: ReadonlyMap<string, SqlType> = new Map(
  builtinTypes.flatMap(({ type }) => ('variant' in type ? [[type.variant as string, type]] : [])),
)

/** The type that a word of a signature names. */
export function declaredType(word: string): SqlType {
  if (word.endsWith('[]')) return { kind: 'array', element: declaredType(word.slice(0, -2)) }
  return VARIANTS.get(word) ?? ({ kind: word } as SqlType)
}

/** The parameter that argument `at` is passed to. */
export function parameterAt<Parameter>(
  { parameters, isVariadic }: { readonly parameters: readonly Parameter[]; readonly isVariadic: boolean },
  at: number,
): Parameter {
  return parameters[isVariadic ? Math.min(at, parameters.length - 1) : at] as Parameter
}

/** From narrow to wide. */
const INTEGER_KINDS: readonly TypeKind[] = ['smallint', 'int', 'bigint']

export function isIntegerType({ kind }: SqlType): boolean {
  return INTEGER_KINDS.includes(kind)
}

/** The widest of the given integer types. */
function widestOf(types: readonly SqlType[]): SqlType {
  const widest = Math.max(...types.map(({ kind }) => INTEGER_KINDS.indexOf(kind)))
  return { kind: must(INTEGER_KINDS[widest], 'integer type') } as SqlType
}

interface Traits {
  readonly isSpecialForm?: boolean
  readonly isFrozen?: boolean
  readonly stability?: Stability
  readonly waits?: boolean
  readonly isLong?: boolean
  readonly dependsOnWidth?: boolean
  readonly compares?: CollationUse
  readonly steps?: FunctionSteps
}

/** Defines an entry of the function table. `called` and `signatures` are comma-separated lists. */
export function define(
  number: number,
  called: string,
  signatures: string | readonly FunctionSignature[],
  compile: CompileCall,
  {
    isSpecialForm = false,
    isFrozen = true,
    stability = 'always',
    waits = false,
    isLong = false,
    dependsOnWidth = false,
    compares,
    steps,
  }: Traits = {},
): SqlFunction {
  const all =
    typeof signatures === 'string' ? signatures.split(',').map((text) => signature(text.trim())) : signatures
  const names = called.split(',')
  return {
    number,
    name: names[0] ?? '',
    names: isSpecialForm ? [] : names,
    signatures: all,
    isFrozen,
    stability,
    waits,
    isLong,
    dependsOnWidth,
    compares,
    compile,
    steps,
  }
}

export function ofExtension(extension: ExtensionName, functions: readonly SqlFunction[]): SqlFunction[] {
  return functions.map((each) => ({ ...each, extension }))
}

/** What scalar, aggregate, window and set-returning functions have in common. */
export interface NamedFunction {
  /** The name and its aliases. */
  readonly names: readonly string[]
  readonly signatures: readonly FunctionSignature[]
  /** The cluster version below which calls are refused. The functions of the previous release have none. */
  readonly level?: number
  /** F22: its names exist only in the schema of this extension. */
  readonly extension?: ExtensionName
}

/** A node below the cluster version `level` could not evaluate a write plan or a view that calls the function. */
export function afterUpgrade(level: number): <Callee extends NamedFunction>(callee: Callee) => Callee {
  return (callee) => ({ ...callee, level })
}

export function checkFunctionVersion(
  { names, level = 0 }: NamedFunction,
  clusterVersion: number,
  at: number,
): void {
  if (clusterVersion < level)
    throw new SqlFailure('NOT_SUPPORTED', [`${names[0]}()`, 'finish the upgrade of the cluster'], at)
}

/** Marks a function that only special syntax can produce. */
export const specialForm = { isSpecialForm: true } as const

/** Compiles a strict function, which returns NULL if any argument is NULL. */
export function strict(evaluate: (...args: never[]) => Value): CompileCall {
  const call = evaluate as (...args: Value[]) => Value
  return (_call, args) => {
    const [first, second, third] = args
    if (first === undefined) return () => call()
    if (second === undefined) {
      return (row, frame) => {
        const a = first(row, frame)
        return a === null ? null : call(a)
      }
    }
    if (third === undefined) {
      return (row, frame) => {
        const a = first(row, frame)
        if (a === null) return null
        const b = second(row, frame)
        return b === null ? null : call(a, b)
      }
    }
    if (args.length === 3) {
      return (row, frame) => {
        const a = first(row, frame)
        if (a === null) return null
        const b = second(row, frame)
        if (b === null) return null
        const c = third(row, frame)
        return c === null ? null : call(a, b, c)
      }
    }
    return (row, frame) => {
      const values: Value[] = []
      for (const arg of args) {
        const value = arg(row, frame)
        if (value === null) return null
        values.push(value)
      }
      return call(...values)
    }
  }
}

/** Like strict(), for a function that also needs the context of its statement. */
export function strictInContext(
  evaluate: (context: StatementContext, ...args: never[]) => Value,
): CompileCall {
  return (_call, args) => (row, frame) => {
    const values = args.map((arg) => arg(row, frame))
    return values.includes(null) ? null : evaluate(frame.context, ...(values as never[]))
  }
}

/** Like strictInContext(), but the context follows the arguments, and nothing is evaluated after a NULL. */
export function strictWithContext(evaluate: (...args: never[]) => Value): CompileCall {
  const context: Evaluate = (_row, frame) => frame.context as unknown as Value
  return (call, args) => strict(evaluate)(call, [...args, context])
}

/** Compiles a function that handles NULLs itself. It receives all arguments in one array. */
export function nonStrict(evaluate: (values: readonly Value[], call: CallExpression) => Value): CompileCall {
  return (call, args) => (row, frame) =>
    evaluate(
      args.map((arg) => arg(row, frame)),
      call,
    )
}

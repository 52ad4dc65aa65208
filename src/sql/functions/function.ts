/** Function definitions: the entries of the function table, and helpers for declaring them. */

import { must } from '../../lib/assert.ts'
import type { CallExpression, Evaluate } from '../expression/expression.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

/**
 * What a parameter accepts: a type; `whole`, any integer type, without a cast; `any`, any type, without a cast;
 * `shown`, any type, cast to text; or `same`, which casts all such arguments to their common type.
 */
export type Parameter = TypeKind | 'whole' | 'any' | 'shown' | 'same'

export interface Signature {
  readonly parameters: readonly Parameter[]
  /** The number of required parameters. */
  readonly required: number
  /** Whether the last parameter may repeat. */
  readonly isVariadic: boolean
  /** The signature as declared, for messages and documentation. */
  readonly text: string
  readonly result: Result
}

/** Computes the result type from the argument types after casting, and from constant argument values. */
export type Result = (types: readonly SqlType[], constant: Constant) => SqlType

/** Returns an argument's value if it is known at bind time. The plan is then valid only for that value. */
export type Constant = (argument: number) => Value | undefined

/** When equal arguments give equal results: always (immutable), within a statement (stable) or never (volatile). */
export type Stability = 'always' | 'moment' | 'never'

/** Compiles a call into a closure. `args` are the closures of its arguments. */
export type Compile = (call: CallExpression, args: readonly Evaluate[]) => Evaluate

export interface SqlFunction {
  /** Must never change: write plans in the log carry it. A function with a different result needs a new number. */
  readonly number: number
  /** The name in lower case, or the symbol of an operator. */
  readonly name: string
  /** The name and its aliases. Empty for special forms such as CASE, which cannot be called by name. */
  readonly names: readonly string[]
  readonly signatures: readonly Signature[]
  /** Q2: the result is identical on every Node version, so the function may appear in a write plan. */
  readonly isFrozen: boolean
  readonly stability: Stability
  readonly compile: Compile
}

/**
 * Parses a signature such as `text whole [whole] -> text`. [x] is optional and x* repeats. The result is a type, or
 * `first` for the type of the first argument.
 */
export function signature(text: string, result?: Result): Signature {
  const [left = '', right = ''] = text.split('->').map((part) => part.trim())
  const words = left === '' ? [] : left.split(/\s+/)
  return {
    parameters: words.map((word) => word.replace(/[[\]*]/g, '') as Parameter),
    required: words.filter((word) => !word.startsWith('[')).length,
    isVariadic: left.endsWith('*') || left.endsWith('*]'),
    text,
    result: result ?? resultOf(right),
  }
}

function resultOf(text: string): Result {
  if (text === 'first') return (types) => must(types[0], 'type of the first argument')
  if (text === 'widest') return widestOf
  const type = { kind: text } as SqlType
  return () => type
}

/** From narrow to wide. */
const WHOLE: readonly TypeKind[] = ['smallint', 'int', 'bigint']

export function isWhole({ kind }: SqlType): boolean {
  return WHOLE.includes(kind)
}

/** The widest of the given integer types. */
function widestOf(types: readonly SqlType[]): SqlType {
  const widest = Math.max(...types.map(({ kind }) => WHOLE.indexOf(kind)))
  return { kind: must(WHOLE[widest], 'integer type') } as SqlType
}

interface Nature {
  readonly isForm?: boolean
  readonly isFrozen?: boolean
  readonly stability?: Stability
}

/** Defines an entry of the function table. `called` and `signatures` are comma-separated lists. */
export function define(
  number: number,
  called: string,
  signatures: string | readonly Signature[],
  compile: Compile,
  { isForm = false, isFrozen = true, stability = 'always' }: Nature = {},
): SqlFunction {
  const all =
    typeof signatures === 'string' ? signatures.split(',').map((text) => signature(text.trim())) : signatures
  const names = called.split(',')
  return {
    number,
    name: names[0] ?? '',
    names: isForm ? [] : names,
    signatures: all,
    isFrozen,
    stability,
    compile,
  }
}

/** Marks a function that only special syntax can produce. */
export const form = { isForm: true } as const

/** Compiles a strict function, which returns NULL if any argument is NULL. */
export function strict(evaluate: (...args: never[]) => Value): Compile {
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

/** Compiles a function that handles NULLs itself. It receives all arguments in one array. */
export function general(evaluate: (values: readonly Value[], call: CallExpression) => Value): Compile {
  return (call, args) => (row, frame) =>
    evaluate(
      args.map((arg) => arg(row, frame)),
      call,
    )
}

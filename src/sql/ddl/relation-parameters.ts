/** Relation parameters: the `name=value` pairs of WITH, SET and RESET, as pg_class.reloptions lists them. */

import { SqlFailure } from '../errors/failure.ts'
import type { OptionSyntax } from '../parser/syntax.ts'

/** The words that a parameter can be, or the range of its numbers. */
export type ParameterValues = readonly string[] | { readonly min: number; readonly max: number }
export type KnownParameters = Readonly<Record<string, ParameterValues>>

const TRUE_WORDS = ['true', 't', 'on', 'yes', 'y', '1']
export const SWITCH = [...TRUE_WORDS, 'false', 'f', 'off', 'of', 'no', 'n', '0']

export function between(min: number, max: number): ParameterValues {
  return { min, max }
}

export function isTrue(parameters: readonly string[], name: string): boolean {
  return TRUE_WORDS.some((word) => parameters.includes(`${name}=${word}`))
}

/** As in PostgreSQL, a parameter that is set again moves to the end, and any name can be reset. Throws SqlFailure. */
export function withParameters(
  old: readonly string[],
  given: readonly OptionSyntax[],
  isReset: boolean,
  known: KnownParameters,
): readonly string[] {
  const names = new Set(given.map(({ name }) => name))
  const kept = old.filter((pair) => !names.has(pair.slice(0, pair.indexOf('='))))
  if (isReset) return kept
  const added = given.map(({ name, value: written, at }) => {
    const refuse = (text: string): never => {
      throw new SqlFailure('INVALID_OPTION', [text], at)
    }
    const values = Object.hasOwn(known, name)
      ? (known[name] as ParameterValues)
      : refuse(`unrecognized parameter "${name}"`)
    if (!names.delete(name)) refuse(`parameter "${name}" specified more than once`)
    const value = written.toLowerCase()
    const isValid = 'min' in values ? /^-?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/.test(value) : values.includes(value)
    if (!isValid || value.length > LONGEST_VALUE) refuse(`invalid value for option "${name}": ${written}`)
    if ('min' in values && (Number(value) < values.min || Number(value) > values.max))
      refuse(`value ${written} out of bounds for option "${name}"`)
    return `${name}=${value}`
  })
  return [...kept, ...added]
}

/** Leading zeros could make a valid number of any length. */
const LONGEST_VALUE = 32

/** The kinds of settings, each with the values that it accepts. */

import type { ListedSetting } from '../../sql/expression/gateway-state.ts'
import { readQuantity, realText, type UNITS } from './setting-values.ts'

export interface SettingSpec {
  /** As SHOW and ParameterStatus spell it. */
  readonly name: string
  readonly description: string
  readonly type: ListedSetting['type']
  readonly initial: string
  readonly unit?: keyof typeof UNITS
  /** Returns the canonical form of a value, or null if it is invalid. A setting without this cannot be changed. */
  readonly read?: (value: string) => string | null
  /** The valid values, for the hint. */
  readonly choices?: readonly string[]
  readonly range?: readonly [min: string, max: string]
  /** The only values that we can honor. */
  readonly supported?: readonly string[]
  /** Only administrators may set it, except to one of these values. */
  readonly openValues?: readonly string[]
  /** The client is told of every change. */
  readonly isReported?: boolean
}

export type SettingKind = Omit<SettingSpec, 'name' | 'description'>

export const INT_MAX = 0x7fff_ffff
const BOOLEANS: ReadonlyMap<string, string> = new Map([
  ...['on', 't', 'tr', 'tru', 'true', 'y', 'ye', 'yes', '1'].map((word) => [word, 'on'] as const),
  ...['of', 'off', 'f', 'fa', 'fal', 'fals', 'false', 'n', 'no', '0'].map((word) => [word, 'off'] as const),
])

export function fixed(initial: string, type: SettingKind['type'] = 'string'): SettingKind {
  return { type, initial }
}

export function text(initial: string, read: SettingKind['read'] = (value) => value): SettingKind {
  return { type: 'string', initial, read }
}

export function flag(initial: 'on' | 'off'): SettingKind {
  return { type: 'bool', initial, read: (value) => BOOLEANS.get(value.toLowerCase()) ?? null }
}

/** The first choice is the default. */
export function oneOf(...choices: readonly string[]): SettingKind {
  const read = (value: string): string | null => {
    const word = value.toLowerCase()
    return choices.find((choice) => choice === word || choice === BOOLEANS.get(word)) ?? null
  }
  return { type: 'enum', initial: choices[0] ?? '', choices, read }
}

export function integer(initial: number, min: number, max: number, unit?: SettingKind['unit']): SettingKind {
  const read = (value: string): string | null => {
    const number = Math.round(readQuantity(value, unit) ?? Number.NaN)
    return number >= min && number <= max ? `${number}` : null
  }
  return { type: 'integer', initial: `${initial}`, read, range: [`${min}`, `${max}`], ...(unit && { unit }) }
}

export function real(initial: number, min = 0, max = Number.MAX_VALUE): SettingKind {
  const read = (value: string): string | null => {
    const number = readQuantity(value, undefined) ?? Number.NaN
    return number >= min && number <= max ? realText(number) : null
  }
  return { type: 'real', initial: `${initial}`, read, range: [realText(min), realText(max)] }
}

export function only(kind: SettingKind, ...others: readonly string[]): SettingKind {
  return { ...kind, supported: [kind.initial, ...others] }
}

export function privileged(kind: SettingKind, ...openValues: readonly string[]): SettingKind {
  return { ...kind, openValues }
}

export function reported(kind: SettingKind): SettingKind {
  return { ...kind, isReported: true }
}

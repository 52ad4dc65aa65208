/**
 * Zoned functions: those whose result depends on a time zone. Each has two numbers. The first is for fixed offsets and
 * is frozen. The second is for named zones, whose rules only the gateway node may use (P5).
 */

import { type CompileCall, define, type FunctionSignature, type SqlFunction } from '../function.ts'

export interface ZonedFunction extends SqlFunction {
  readonly zone: {
    readonly fixed: number
    readonly named: number
    /** The argument that names the zone. If it is absent, the binder appends the session's zone to the arguments. */
    readonly argument: number | undefined
    /** It needs the zone only to print an argument of type timestamptz, and otherwise gets UTC. */
    readonly printsArguments: boolean
  }
}

interface ZonedTraits extends Partial<Pick<SqlFunction, 'stability' | 'steps'>> {
  readonly argument?: number
  readonly printsArguments?: boolean
  readonly isSpecialForm?: boolean
}

/** The extra steps for a named zone. Reading its rules takes longer, but they are cached. */
const NAMED_ZONE_STEPS = 5000

export function defineZoned(
  [fixed, named]: readonly [fixed: number, named: number],
  called: string,
  signatures: string | readonly FunctionSignature[],
  compile: CompileCall,
  { argument, printsArguments = false, steps = {}, ...traits }: ZonedTraits = {},
): ZonedFunction[] {
  const zone = { fixed, named, argument, printsArguments }
  const slower = { ...steps, call: (steps.call ?? 0) + NAMED_ZONE_STEPS }
  const unfrozen = { ...traits, steps: slower, isFrozen: false, isSpecialForm: true }
  return [
    { ...define(fixed, called, signatures, compile, { ...traits, steps }), zone },
    { ...define(named, called, signatures, compile, unfrozen), zone },
  ]
}

export function zoneRuleOf(callee: SqlFunction): ZonedFunction['zone'] | undefined {
  return (callee as Partial<ZonedFunction>).zone
}

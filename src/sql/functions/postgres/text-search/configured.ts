/** Definitions of the functions whose first argument is an optional text search configuration. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import type { StatementContext } from '../../../expression/expression.ts'
import type { GatewayState } from '../../../expression/gateway-state.ts'
import { type LongWork, longCall } from '../../../expression/long-calls.ts'
import type { Value } from '../../../types/value.ts'
import { type CompileCall, define, type SqlFunction } from '../../function.ts'
import { CONFIG_SETTING, DEFAULT_CONFIG, type TextSearchConfig } from './configurations.ts'
import { configWithOid, findConfig } from './find-config.ts'

/** A live query has no session, and gets the initial value. */
export function defaultConfig({ gateway }: StatementContext): TextSearchConfig {
  const state = gateway as GatewayState | undefined
  return findConfig(state, state?.session.setting(CONFIG_SETTING) ?? DEFAULT_CONFIG)
}

/** The steps for each character limit a text to 4 Mi characters (checkArgumentLength). */
export const PARSING = { isFrozen: false, steps: { call: 2000, character: 16 } } as const

type Arguments = readonly (Value | undefined)[]
type Configured<Args, Result> = (config: TextSearchConfig, args: Args, meter: Meter | undefined) => Result

/**
 * Defines two strict functions. `number` takes a regconfig before the parameters of `signatures`, and is immutable. The
 * next number uses default_text_search_config.
 */
export function defineConfigured<Args extends Arguments>(
  number: number,
  name: string,
  signatures: string,
  evaluate: Configured<Args, Value>,
): SqlFunction[] {
  return definePair(number, name, signatures, false, (call, args) => {
    const run = withConfig(call.function === number, evaluate)
    return (row, frame) => {
      const values = args.map((arg) => arg(row, frame))
      return values.includes(null) ? null : run(values, frame.context.meter, frame.context)
    }
  })
}

/** Like defineConfigured(), for a function that reads a document and so may take long. */
export function defineOnDocument<Args extends Arguments>(
  number: number,
  name: string,
  signatures: string,
  start: Configured<Args, LongWork<Value>>,
): SqlFunction[] {
  return definePair(number, name, signatures, true, (call, args) =>
    longCall(call, args, withConfig(call.function === number, start)),
  )
}

function withConfig<Args extends Arguments, Result>(isGiven: boolean, evaluate: Configured<Args, Result>) {
  return (values: Arguments, meter: Meter | undefined, context: StatementContext): Result => {
    const config = isGiven ? configWithOid(context, values[0] as number) : defaultConfig(context)
    return evaluate(config, (isGiven ? values.slice(1) : values) as Args, meter)
  }
}

function definePair(
  number: number,
  name: string,
  signatures: string,
  isLong: boolean,
  compile: CompileCall,
): SqlFunction[] {
  return [
    define(number, name, signatures.replace(/^|,/g, '$&regconfig '), compile, { ...PARSING, isLong }),
    define(number + 1, name, signatures, compile, { ...PARSING, isLong, stability: 'statement' }),
  ]
}

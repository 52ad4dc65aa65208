/** Definitions of the functions whose first argument is an optional text search configuration. */

import type { CallExpression, StatementContext } from '../../../expression/expression.ts'
import type { GatewayState } from '../../../expression/gateway-state.ts'
import type { Value } from '../../../types/value.ts'
import { type CompileCall, define, type SqlFunction } from '../../function.ts'
import { CONFIG_SETTING, DEFAULT_CONFIG, type TextSearchConfig } from './configurations.ts'
import { searchObject } from './search-objects.ts'

/** A live query has no session, and gets the initial value. */
export function defaultConfig({ gateway }: StatementContext): TextSearchConfig {
  const name = (gateway as GatewayState | undefined)?.session.setting(CONFIG_SETTING)
  return searchObject('configuration', name ?? DEFAULT_CONFIG)
}

/** A call cannot pause. The steps for each character limit its text to 4 Mi characters (checkArgumentLength). */
export const PARSING = { isFrozen: false, steps: { call: 2000, character: 16 } } as const

/**
 * Defines two strict functions. `number` takes a regconfig before the parameters of `signatures`, and is immutable. The
 * next number uses default_text_search_config.
 */
export function defineConfigured<Args extends readonly (Value | undefined)[]>(
  number: number,
  name: string,
  signatures: string,
  evaluate: (config: TextSearchConfig, args: Args, context: StatementContext, call: CallExpression) => Value,
): SqlFunction[] {
  const compile: CompileCall = (call, args) => (row, frame) => {
    const values = args.map((arg) => arg(row, frame))
    if (values.includes(null)) return null
    const { context } = frame
    const config =
      call.function === number
        ? searchObject('configuration', values.shift() as number)
        : defaultConfig(context)
    return evaluate(config, values as readonly Value[] as Args, context, call)
  }
  return [
    define(number, name, signatures.replace(/^|,/g, '$&regconfig '), compile, PARSING),
    define(number + 1, name, signatures, compile, { ...PARSING, stability: 'statement' }),
  ]
}

/** Binding after a call that changes a setting: the rest of the statement must follow the new value, or is refused. */

import { notSupported } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { CHANGED_SETTING } from '../functions/postgres/session.ts'
import { canonicalTimeZone } from '../types/postgres/time-zone.ts'
import { hasKind } from '../types/sql-type.ts'
import { constantOf } from './call.ts'
import { hasCall } from './hoist.ts'
import type { StatementInputs } from './inputs.ts'
import { usesSessionZone } from './session-zone.ts'

/** Notes a set_config() of the settings that are compiled into a plan. */
export function noteSetConfig({ args: [setting, value] }: CallExpression, inputs: StatementInputs): void {
  const { environment, uses } = inputs
  const name = `${constantOf(setting, inputs)}`.toLowerCase()
  const text = (): string => `${constantOf(value, inputs)}`
  if (name === 'timezone' && canonicalTimeZone(text()) !== environment.timeZone) uses.changesTimeZone = true
  if (name === 'intervalstyle' && text() !== environment.intervalStyle) uses.changesIntervalStyle = true
}

/** Throws SqlFailure. */
export function checkSettingsUnused(expression: Expression, { uses }: StatementInputs): void {
  const printsInterval = ({ type, args }: CallExpression): boolean =>
    (hasKind(type, 'text') || hasKind(type, 'json')) && args.some((arg) => hasKind(arg.type, 'interval'))
  const name =
    (uses.changesTimeZone && usesSessionZone(expression) && 'TimeZone') ||
    (uses.changesIntervalStyle && hasCall(expression, printsInterval) && 'IntervalStyle')
  if (name) throw notSupported(`using ${name} after set_config() in the same statement`, 'set it first')
}

/** A call that reads a setting cannot be computed in advance if the statement may change that. */
export function withCurrentSettings(
  name: string,
  call: CallExpression,
  readsCatalogs: (name: string) => boolean,
  { uses }: StatementInputs,
): CallExpression {
  if (!(uses.changesSettings ?? uses.volatileRoutines)) return call
  if (name === 'current_setting') return { ...call, function: CHANGED_SETTING }
  const readsPath = /^current_schemas?$/.test(name) || (uses.changesSettings && readsCatalogs(name))
  return readsPath ? { ...call, readsChangedPath: true } : call
}

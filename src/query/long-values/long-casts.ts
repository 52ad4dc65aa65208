/** Long casts (F22): the casts of long literals as work that can pause, with the usual results and errors. */

import type { LongWork } from '../../lib/long-work.ts'
import { limits } from '../../protocol/limits.ts'
import type { IntervalStyle } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CallExpression, Expression, StatementContext } from '../../sql/expression/expression.ts'
import { FUNCTION } from '../../sql/functions/function-numbers.ts'
import { castValue } from '../../sql/types/cast.ts'
import { checkParsedLength } from '../../sql/types/json-tree.ts'
import { mapElementsInSteps, splitArrayInSteps } from '../../sql/types/postgres/array-text.ts'
import { asPostgresType, postgresTypeText } from '../../sql/types/postgres/builtin-types.ts'
import { type CastSettings, postgresCast, withModifiers } from '../../sql/types/postgres/cast-value.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import { typeText } from '../../sql/types/print.ts'
import { hasKind, hasPart, type SqlType, type TypeKind } from '../../sql/types/sql-type.ts'
import { readTsVectorInSteps } from '../../sql/types/text-search/text-input.ts'
import { isList, shortened, type Value } from '../../sql/types/value.ts'
import { isLongJson, longJsonbOf } from './long-json.ts'

/** A text up to this length is read in a few milliseconds, whatever its type is. */
const SHORT_TEXT = 16_384
/** Reading one of these takes more than a simple pass over its text. */
const SLOW_KINDS: readonly TypeKind[] = [
  'array',
  'json',
  'jsonb',
  'file',
  'tsvector',
  'embedding',
  'vector',
  'halfvec',
]

interface LongCastSettings extends CastSettings {
  /** Its operand is written in the statement, and is not a parameter. */
  readonly isLiteral: boolean
}

/** `call` must satisfy isInputCast(). */
export function* longCast(
  call: CallExpression,
  value: Value,
  { clusterVersion, clock }: StatementContext,
  isLiteral: boolean,
): LongWork<Value> {
  const { function: number, type: to } = call
  const from = (call.args[0] as Expression).type
  if (number === FUNCTION.cast) return yield* classicCast(value, from, to, isLiteral)
  const [, zone, style] = call.args.map((arg) => (arg.kind === 'constant' ? arg.value : undefined))
  const settings: LongCastSettings = {
    timeZone: (zone ?? 'UTC') as string,
    intervalStyle: style as IntervalStyle | undefined,
    isExplicit: number === FUNCTION.explicitCast || number === FUNCTION.zonedCast,
    clusterVersion,
    clock,
    isLiteral,
  }
  if (isList(value) && from.kind === 'array' && to.kind === 'array')
    return yield* mapElementsInSteps(value, (item) => postgresCast(item, from.element, to.element, settings))
  if (typeof value !== 'string' || value.length <= SHORT_TEXT) return postgresCast(value, from, to, settings)
  const isText = from.kind === 'unknown' || (from.kind === 'text' && from.variant !== 'char')
  if (from.kind === 'unknown' && hasKind(to, 'jsonb')) checkParsedLength(value.length)
  if (from.kind === 'json' && to.kind === 'jsonb') return yield* readText(value, to, settings)
  if (!isText || !canPause(to)) {
    checkLiteralLength(value, to, isLiteral)
    return postgresCast(value, from, to, settings)
  }
  const read = yield* readText(value, asPostgresType(to), settings)
  if (to.kind !== 'array') return read
  return yield* mapElementsInSteps(read as readonly Value[], (item) =>
    'modifiers' in to.element || to.element.kind === 'record'
      ? withModifiers(item, to.element, settings)
      : item,
  )
}

function canPause(type: SqlType): boolean {
  return type.kind === 'array'
    ? type.variant === undefined
    : ['json', 'jsonb', 'tsvector'].includes(type.kind)
}

function* classicCast(value: Value, from: SqlType, to: SqlType, isLiteral: boolean): LongWork<Value> {
  if (typeof value !== 'string' || value.length <= SHORT_TEXT || from.kind === to.kind)
    return castValue(value, from, to)
  if (to.kind === 'json') {
    if (yield* isLongJson(value)) return value
    throw new SqlFailure('INVALID_TEXT', [typeText(to), shortened(value)])
  }
  checkLiteralLength(value, to, isLiteral)
  return castValue(value, from, to)
}

/** Like readPostgresText(). */
function* readText(text: string, type: SqlType, settings: LongCastSettings): LongWork<Value> {
  if (type.kind === 'array') {
    const texts = yield* splitArrayInSteps(text, type, settings)
    return yield* mapElementsInSteps(
      texts,
      (item) => (item === null ? null : readPostgresText(item, type.element, settings.timeZone, settings)),
      (item) => (item !== null && item.length > SHORT_TEXT ? readText(item, type.element, settings) : null),
    )
  }
  if (type.kind !== 'json' && type.kind !== 'jsonb') {
    checkLiteralLength(text, type, settings.isLiteral)
    if (type.kind === 'tsvector') return yield* readTsVectorInSteps(text)
    return readPostgresText(text, type, settings.timeZone, settings)
  }
  if (!(yield* isLongJson(text))) throw new SqlFailure('INVALID_JSON')
  return type.kind === 'json' ? text : yield* longJsonbOf(text)
}

/** For a cast that cannot pause, or only in part. */
function checkLiteralLength({ length }: string, type: SqlType, isLiteral: boolean): void {
  const most = limits.sqlSlowLiteralLength
  if (isLiteral && length > most && hasPart(type, ({ kind }) => SLOW_KINDS.includes(kind)))
    throw new SqlFailure('LITERAL_TOO_LONG', [postgresTypeText(type), `${most}`, `${length}`])
}

/** The query functions JSON_EXISTS, JSON_QUERY and JSON_VALUE, which also compute the columns of JSON_TABLE (P30). */

import { must } from '../../../../lib/assert.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import type { Evaluate, StatementContext } from '../../../expression/expression.ts'
import { gatewayOf } from '../../../expression/gateway-state.ts'
import { type JsonObject, parseTree, unquote } from '../../../types/json-tree.ts'
import { checkJson, Jsonb, jsonbOf, nestedJsonb } from '../../../types/jsonb.ts'
import { parseJsonPath } from '../../../types/postgres/jsonpath/parser.ts'
import type { SqlType } from '../../../types/sql-type.ts'
import type { Value } from '../../../types/value.ts'
import { type CompileCall, define, type SqlFunction } from '../../function.ts'
import { rootSpan } from '../../json-text.ts'
import type { Spend } from '../../set-function.ts'
import { checkDomains } from '../domains.ts'
import { fieldValue, type JsonConversion } from '../json-records.ts'
import { canonicalArray, invalidArgument } from '../json-values.ts'
import { PathEvaluator } from '../jsonpath/evaluator.ts'
import { SQL_JSON } from './constructors.ts'

/** What a query returns without a result: an error, the value of an expression, or the result for this JSON text. */
export type JsonFallback = 'error' | 'value' | '[]' | '{}' | 'true' | 'false'

/** A call carries it as a JSON constant, so that equal calls are equal expressions. */
export interface JsonQuery {
  readonly form: 'exists' | 'query' | 'value'
  readonly wrapper: 'none' | 'conditional' | 'unconditional'
  readonly omitsQuotes: boolean
  readonly onEmpty: JsonFallback
  readonly onError: JsonFallback
}

export type JsonSession = Omit<JsonConversion, 'text'>

/** `valueOn` evaluates the expression of a fallback. */
export function answerJsonQuery(
  query: JsonQuery,
  type: SqlType,
  evaluator: PathEvaluator,
  session: JsonSession,
  valueOn: (event: 'onEmpty' | 'onError') => Value,
): Value {
  const converted = (json: string | null): Value => {
    const value = json === null ? null : convert(query, json, type, session)
    checkDomains(value, type, session.context)
    return value
  }
  let event: 'onEmpty' | 'onError' = 'onEmpty'
  try {
    const json = query.form === 'exists' ? `${evaluator.exists(false)}` : singleItem(query, evaluator)
    if (json !== undefined) return converted(query.form === 'value' && json === 'null' ? null : json)
  } catch (error) {
    if (query.onError === 'error' || !isDataError(error)) throw error
    event = 'onError'
  }
  const fallback = query[event]
  if (fallback === 'error') throw new SqlFailure('NO_JSON_ITEM')
  const value = fallback === 'value' ? valueOn(event) : null
  try {
    if (fallback !== 'value') return converted(fallback)
    checkDomains(value, type, session.context)
    return value
  } catch (error) {
    if (!isDataError(error)) throw error
    const clause = event === 'onEmpty' ? 'ON EMPTY' : 'ON ERROR'
    throw new SqlFailure('CALL_TYPES', [`could not coerce ${clause} expression to the RETURNING type`])
  }
}

/** ON ERROR covers bad values and violated domains, but not limits, refusals or unknown variables. */
export function isDataError(error: unknown): boolean {
  return error instanceof SqlFailure && /^2[23]/.test(error.form.state)
}

/** Undefined if the path finds nothing. */
function singleItem({ form, wrapper }: JsonQuery, evaluator: PathEvaluator): string | undefined {
  const items = evaluator.items(false, wrapper === 'none' ? 2 : undefined)
  const [first] = items
  if (first === undefined) return undefined
  if (wrapper === 'unconditional' || (wrapper === 'conditional' && items.length > 1))
    return nestedJsonb(canonicalArray(items)).text
  if (items.length > 1) throw new SqlFailure('SEVERAL_JSON_ITEMS')
  if (form === 'value' && /^[[{]/.test(first)) throw new SqlFailure('JSON_SCALAR_REQUIRED')
  return first
}

function convert({ form, omitsQuotes }: JsonQuery, json: string, type: SqlType, session: JsonSession): Value {
  const populated = (text: string): Value => fieldValue({ ...session, text }, rootSpan(text), type, null)
  const isString = json.startsWith('"')
  if (type.kind === 'json' || type.kind === 'jsonb') {
    const text = omitsQuotes && isString ? checkJson(unquote(json)) : json
    return type.kind === 'json' ? text : text === json ? new Jsonb(json) : jsonbOf(text)
  }
  if (form === 'exists' && type.kind === 'int') return Number(json === 'true')
  if (isString && (omitsQuotes || form === 'value')) return populated(json)
  if (form === 'query' && !omitsQuotes && (type.kind === 'array' || type.kind === 'record')) {
    if (isString || json === 'null') throw invalidArgument('expected a JSON array or object')
    return populated(json)
  }
  // The type's input function gets the text of the item. For JSON_VALUE, that of a boolean is `t` or `f`.
  const isLetter = form === 'value' && type.domain === undefined && (json === 'true' || json === 'false')
  return populated(JSON.stringify(isLetter ? json[0] : json))
}

export function variablesOf(variables: Value): JsonObject {
  return parseTree((variables as Jsonb).text) as JsonObject
}

/** The arguments are the JsonQuery, the document, the path, the variables, and the values for ON EMPTY and ON ERROR. */
function compileQuery(usesSession: boolean): CompileCall {
  return (call, args) => {
    const argument = (at: number): Evaluate => must(args[at], 'argument')
    const [options, document, path, variables] = [argument(0), argument(1), argument(2), argument(3)]
    const fallbacks = { onEmpty: argument(4), onError: argument(5) }
    let query: JsonQuery | undefined
    return (row, frame) => {
      const { context } = frame
      const [json, text] = [document(row, frame) as Jsonb | null, path(row, frame) as string | null]
      if (json === null || text === null) {
        checkDomains(null, call.type, context)
        return null
      }
      query ??= JSON.parse(options(row, frame) as string) as JsonQuery
      const spend: Spend = (steps) => context.spend?.(steps)
      const evaluator = new PathEvaluator(
        parseJsonPath(text),
        parseTree(json.text),
        variablesOf(variables(row, frame)),
        spend,
      )
      const session = { name: `json_${query.form}`, context, spend, ...(usesSession && settingsOf(context)) }
      return answerJsonQuery(query, call.type, evaluator, session, (event) => fallbacks[event](row, frame))
    }
  }
}

function settingsOf(context: StatementContext): Pick<JsonSession, 'timeZone' | 'intervalStyle'> {
  const { timeZone, intervalStyle } = gatewayOf(context, 'json_value').environment
  return { timeZone, intervalStyle }
}

const TRAITS = { isSpecialForm: true, isFrozen: false, steps: { call: 10_000, character: 120 } }

export const queryFunctions: readonly SqlFunction[] = [
  define(SQL_JSON.query, 'json_query', [], compileQuery(false), TRAITS),
  define(SQL_JSON.stableQuery, 'json_query', [], compileQuery(true), { ...TRAITS, stability: 'statement' }),
]

/** Binding of JSON_EXISTS, JSON_QUERY, JSON_VALUE and JSON_TABLE (P30). */

import { must } from '../../lib/assert.ts'
import { notSupported, SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { SQL_JSON } from '../functions/postgres/sql-json/constructors.ts'
import type { JsonFallback, JsonQuery } from '../functions/postgres/sql-json/queries.ts'
import type { SetCall, SetColumn } from '../functions/set-function.ts'
import type { JsonBehavior, JsonClauses, Name } from '../parser/query-syntax.ts'
import { isAnyRecord } from '../types/postgres/cast-rules.ts'
import { readJsonPath } from '../types/postgres/jsonpath/canonical.ts'
import { parseJsonPath } from '../types/postgres/jsonpath/parser.ts'
import { isTemporal } from '../types/postgres/time-values.ts'
import {
  BOOLEAN,
  boundTypeOf,
  hasDomain,
  hasPart,
  type SqlType,
  TEXT,
  withoutDomains,
} from '../types/sql-type.ts'
import { isRowIndependent } from './call.ts'
import { coerce } from './coerce.ts'
import { hasCall } from './hoist.ts'
import { assume, type StatementInputs } from './inputs.ts'
import { JSONB_TYPE } from './json-operands.ts'
import { type JsonTableCell, type JsonTableLevel, jsonTable } from './json-table-rows.ts'
import { chargeNodes } from './plan-size.ts'
import type { Binder, CallSyntax } from './scope.ts'
import {
  bindJsonArguments,
  builtInCall,
  checkArgumentCount,
  constantOf,
  returnedJsonType,
} from './sql-json.ts'

export const JSON_PATH_TYPE: SqlType = { kind: 'text', variant: 'jsonpath' }
const FALLBACKS: Readonly<Record<JsonBehavior['action'], JsonFallback>> = {
  error: 'error',
  null: 'value',
  unknown: 'value',
  default: 'value',
  true: 'true',
  false: 'false',
  'empty array': '[]',
  'empty object': '{}',
}
const USUAL_ROWS = 100
/** Units of the cost meter for parsing a character of a path. */
const PATH_CHARACTER_COST = 600

interface PathInputs {
  readonly document: Expression
  readonly path: Expression
  /** A jsonb object. */
  readonly variables: Expression
}

function bindPathInputs(binder: Binder, syntax: CallSyntax, known?: readonly Expression[]): PathInputs {
  const { json: { passing = [] } = {}, at } = syntax
  const { inputs } = binder.scope
  checkArgumentCount(syntax, 2)
  const [document, path, ...values] = bindJsonArguments(binder, syntax, known)
  if (values.some(({ type }) => isTemporal(type)))
    throw notSupported('a date or time in PASSING', 'cast it to text', at)
  // Of several variables with one name, the first counts.
  const pairs = values.map((value, i) => [constantOf(TEXT, passing[i] ?? ''), value]).reverse()
  return {
    document: coerce(must(document, 'document'), JSONB_TYPE, 'explicit', at, inputs),
    path: must(path, 'path'),
    variables: builtInCall('jsonb_build_object', pairs.flat(), at, inputs),
  }
}

function queryOf(
  form: JsonQuery['form'],
  { wrapper = 'none', quotes, onEmpty, onError }: JsonClauses,
): JsonQuery {
  return {
    form,
    wrapper,
    omitsQuotes: quotes === 'omit',
    onEmpty: FALLBACKS[onEmpty?.action ?? 'null'],
    onError: FALLBACKS[onError?.action ?? (form === 'exists' ? 'false' : 'null')],
  }
}

/** The value of DEFAULT, or else NULL. */
function fallbackValue(binder: Binder, behavior: JsonBehavior | undefined, type: SqlType): Expression {
  // The function checks the domain, and only if it needs the value.
  const base = withoutDomains(type)
  if (behavior?.action !== 'default') return constantOf(base, null)
  const { at } = behavior
  const value = binder.bind(behavior.value)
  if (!isRowIndependent(value) || hasCall(value, ({ subquery }) => subquery !== undefined))
    throw new SqlFailure(
      'CALL_TYPES',
      ['DEFAULT expression must not contain column references or subqueries'],
      at,
    )
  return coerce(value, base, base.kind === 'text' ? 'assignment' : 'explicit', at, binder.scope.inputs)
}

function checkResultType(type: SqlType, at: number): void {
  if (type.kind === 'unknown' || hasPart(type, isAnyRecord))
    throw notSupported('a pseudo-type as the result of an SQL/JSON function', '', at)
}

export function bindJsonQuery(binder: Binder, syntax: CallSyntax, known?: readonly Expression[]): Expression {
  const { name, json = {}, at } = syntax
  const { inputs } = binder.scope
  const form = name.slice('json_'.length) as JsonQuery['form']
  const { document, path, variables } = bindPathInputs(binder, syntax, known)
  if (form === 'value' && json.isFormatted)
    throw new SqlFailure(
      'CALL_SYNTAX',
      ['cannot specify FORMAT JSON in RETURNING clause of JSON_VALUE()'],
      at,
    )
  const type = returnedJsonType(json, inputs) ?? { exists: BOOLEAN, query: JSONB_TYPE, value: TEXT }[form]
  checkResultType(type, at)
  if (path.type.kind !== 'text' && path.type.kind !== 'unknown')
    throw new SqlFailure('CALL_TYPES', ['JSON path expression must be of type jsonpath'], at)
  const args = [
    constantOf(TEXT, JSON.stringify(queryOf(form, json))),
    document,
    coerce(path, JSON_PATH_TYPE, 'explicit', at, inputs),
    variables,
    fallbackValue(binder, json.onEmpty, type),
    fallbackValue(binder, json.onError, type),
  ]
  const isStable =
    hasDomain(type) ||
    hasPart(type, (part) => ['datetime', 'interval', 'oid'].includes(boundTypeOf(part).kind))
  return { kind: 'call', type, function: isStable ? SQL_JSON.stableQuery : SQL_JSON.query, args, at }
}

/** Whether a column of JSON_TABLE is computed like JSON_QUERY, and not like JSON_VALUE. */
function isQueryColumn({ isFormatted, wrapper, quotes }: JsonClauses, { kind }: SqlType): boolean {
  return Boolean(isFormatted || wrapper || quotes) || ['json', 'jsonb', 'array', 'record'].includes(kind)
}

export function bindJsonTable(binder: Binder, syntax: CallSyntax): SetCall {
  const { name, json = {}, at } = syntax
  const { inputs } = binder.scope
  const { document, path, variables } = bindPathInputs(binder, syntax)
  const text = syntax.args[1]?.kind === 'literal' && path.kind === 'value' ? assume(inputs, path.index) : null
  if (typeof text !== 'string')
    throw notSupported('a path in JSON_TABLE that is not a string constant', '', at)
  const args = [document, variables]
  const columns: SetColumn[] = []
  const names = new Set<string>()
  const claim = (given: Name | undefined): void => {
    if (given !== undefined && names.size === names.add(given.text).size)
      throw new SqlFailure('DUPLICATE_JSON_NAME', [given.text], given.at)
  }
  // As in PostgreSQL, the columns of a level precede those of its nested paths.
  const levelOf = (written: string, { pathName, tableColumns = [] }: JsonClauses): JsonTableLevel => {
    claim(pathName)
    const cells = tableColumns.flatMap((column): JsonTableCell | [] => {
      if (column.form === 'nested') return []
      claim(column.name)
      chargeNodes(inputs, 1)
      const type: SqlType = (column.form !== 'ordinality' && returnedJsonType(column.json, inputs)) || {
        kind: 'int',
      }
      checkResultType(type, column.name.at)
      const position = columns.push({ name: column.name.text, type, length: 0 }) - 1
      if (column.form === 'ordinality') return { position, source: null }
      const form = column.form === 'exists' ? 'exists' : isQueryColumn(column.json, type) ? 'query' : 'value'
      const { onEmpty, onError } = column.json
      if (form === 'value' && [onEmpty, onError].some((behavior) => behavior?.action.startsWith('empty')))
        throw new SqlFailure(
          'CALL_SYNTAX',
          [`a scalar column such as "${column.name.text}" cannot be EMPTY`],
          column.name.at,
        )
      const [whenEmpty, whenFailed] = [onEmpty, onError].map(
        (behavior) => args.push(fallbackValue(binder, behavior, type)) - 1,
      ) as [number, number]
      const query = queryOf(form, column.json)
      return {
        position,
        source: { path: parsedPath(column.path, inputs), query, onEmpty: whenEmpty, onError: whenFailed },
      }
    })
    if (cells.filter(({ source }) => source === null).length > 1)
      throw new SqlFailure('CALL_SYNTAX', ['only one FOR ORDINALITY column is allowed'], at)
    const nested = tableColumns.flatMap((column) =>
      column.form === 'nested' ? levelOf(column.path, column.json) : [],
    )
    return { path: parsedPath(written, inputs), columns: cells, nested }
  }
  const callee = jsonTable(levelOf(text, json), json.onError?.action === 'error')
  const { timeZone, intervalStyle } = inputs.environment
  return { name, callee, args, columns, rows: USUAL_ROWS, timeZone, intervalStyle, at }
}

function parsedPath(text: string, { meter }: StatementInputs): JsonTableLevel['path'] {
  meter.charge(PATH_CHARACTER_COST * text.length)
  return parseJsonPath(readJsonPath(text))
}

/** Printing of SQL/JSON (P30). As in PostgreSQL, the result type is always spelled out. */

import { must } from '../../../lib/assert.ts'
import { namedType } from '../../expression-binder/named-type.ts'
import type { CallSyntax } from '../../expression-binder/scope.ts'
import { JSON_PATH_TYPE } from '../../expression-binder/sql-json-queries.ts'
import { quoteIdentifier } from '../../functions/postgres/strings.ts'
import type {
  ExpressionSyntax,
  JsonBehavior,
  JsonClauses,
  JsonTableColumn,
} from '../../parser/query-syntax.ts'
import { readJsonPath } from '../../types/postgres/jsonpath/canonical.ts'
import { BOOLEAN, type SqlType, TEXT, withoutDomain } from '../../types/sql-type.ts'
import { direction, keyText, type TermPrinter, windowText } from './calls.ts'
import { separated, type TextLayout } from './layout.ts'
import type { PrintedTerm } from './term.ts'

const QUERY_FUNCTION = /_(?:exists|query|table|value)$/
const WRAPPERS = {
  none: ' WITHOUT WRAPPER',
  conditional: ' WITH CONDITIONAL WRAPPER',
  unconditional: ' WITH UNCONDITIONAL WRAPPER',
}

export function sqlJsonTerm(printer: TermPrinter, syntax: CallSyntax): PrintedTerm {
  const { name, order, filter, window } = syntax
  if (name === 'is json') return predicateTerm(printer, syntax)
  const keys = order.map((key) => [keyText(printer, printer.term(key.expression)), direction(key)])
  const text = [
    jsonCallText(printer, syntax, keys.length === 0 ? '' : [' ORDER BY ', separated(keys)]),
    filter === null ? '' : [' FILTER (WHERE ', printer.typed(filter, BOOLEAN).text, ')'],
    window === null ? '' : [' OVER ', windowText(printer, window)],
  ]
  return { kind: 'keyword', type: printer.typeOf(syntax), text }
}

function predicateTerm(printer: TermPrinter, { args, json = {} }: CallSyntax): PrintedTerm {
  const item = json.item ? ` ${json.item.toUpperCase()}` : ''
  const test = ` IS JSON${item}${json.hasUniqueKeys ? ' WITH UNIQUE KEYS' : ''}`
  return printer.build.operation('test', [printer.typed(args[0] as ExpressionSyntax), test])
}

/** `order` is the ORDER BY of an aggregate. */
export function jsonCallText(printer: TermPrinter, syntax: CallSyntax, order: TextLayout = ''): TextLayout {
  const { name, json = {} } = syntax
  const parts = QUERY_FUNCTION.test(name)
    ? queryParts(printer, syntax)
    : [
        constructorArguments(printer, syntax),
        order,
        json.onNull === (name.startsWith('json_array') ? 'null' : 'absent')
          ? ` ${json.onNull.toUpperCase()} ON NULL`
          : '',
        json.hasUniqueKeys ? ' WITH UNIQUE KEYS' : '',
        name === 'json' || name === 'json_scalar' ? '' : returning(printer, syntax),
      ]
  return [name.toUpperCase(), '(', parts, ')']
}

function returning(printer: TermPrinter, syntax: CallSyntax): TextLayout {
  return [
    syntax.args.length === 0 ? '' : ' ',
    'RETURNING ',
    typeText(printer, printer.typeOf(syntax), syntax.json),
  ]
}

function typeText({ build }: TermPrinter, type: SqlType, json: JsonClauses = {}): string {
  return build.style.type(type) + (json.isFormatted ? ' FORMAT JSON' : '')
}

/** The path of a query function is left empty. As in PostgreSQL, a string keeps having no type if nothing casts it. */
function argumentTexts(printer: TermPrinter, { name, args, json }: CallSyntax): TextLayout[] {
  const formatted = new Set(json?.formatted)
  const isQuery = QUERY_FUNCTION.test(name)
  return args.map((arg, at) => {
    if (isQuery && at === 1) return ''
    const term = printer.term(arg)
    const isBare = term.literal && name.startsWith('json_object') && at % 2 === 0
    const type: SqlType = isQuery && at === 0 ? { kind: 'jsonb' } : TEXT
    return [
      isBare ? term.text : printer.build.typed(term, type).text,
      formatted.has(at) ? ' FORMAT JSON' : '',
    ]
  })
}

function constructorArguments(printer: TermPrinter, syntax: CallSyntax): TextLayout {
  const { name, args, json } = syntax
  // The text of ARRAY(…) has the query as its second part.
  if (json?.isQuery) return (printer.term(args[0] as ExpressionSyntax).text as readonly TextLayout[])[1] ?? ''
  const texts = argumentTexts(printer, syntax)
  if (!name.startsWith('json_object')) return separated(texts)
  return separated(texts.flatMap((key, at) => (at % 2 === 0 ? [[key, ' : ', texts[at + 1] ?? '']] : [])))
}

function queryParts(printer: TermPrinter, syntax: CallSyntax): TextLayout {
  const { name, args, json = {} } = syntax
  const [document = '', , ...values] = argumentTexts(printer, syntax)
  const path = printer.term(args[1] as ExpressionSyntax)
  const variables = values.map((value, at) => [value, ` AS ${quoteIdentifier(json.passing?.[at] ?? '')}`])
  const head = [
    [document, ', ', path.literal ? pathText(path.literal) : printer.build.typed(path, JSON_PATH_TYPE).text],
    pathName(json),
    variables.length === 0 ? '' : [' PASSING ', separated(variables)],
  ]
  if (name === 'json_table')
    return [head, columnsText(printer, json), json.onError?.action === 'error' ? ' ERROR ON ERROR' : '']
  const shown = name === 'json_query' ? ({ wrapper: 'none', quotes: 'keep', ...json } as const) : json
  return [
    head,
    name === 'json_exists' ? '' : returning(printer, syntax),
    options(printer, shown, printer.typeOf(syntax)),
  ]
}

function pathText(path: string): string {
  return `'${readJsonPath(path).replaceAll("'", "''")}'`
}

function pathName({ pathName: name }: JsonClauses): string {
  return name === undefined ? '' : ` AS ${quoteIdentifier(name.text)}`
}

function options(
  printer: TermPrinter,
  { wrapper, quotes, onEmpty, onError }: JsonClauses,
  type: SqlType,
): TextLayout {
  const behavior = (given: JsonBehavior | undefined, event: string): TextLayout => {
    if (given === undefined || given.action === 'null' || given.action === 'false') return ''
    const value =
      given.action === 'default' ? [' ', printer.typed(given.value, withoutDomain(type)).text] : ''
    return [` ${given.action.toUpperCase()}`, value, ` ON ${event}`]
  }
  return [
    wrapper ? WRAPPERS[wrapper] : '',
    quotes ? ` ${quotes.toUpperCase()} QUOTES` : '',
    behavior(onEmpty, 'EMPTY'),
    behavior(onError, 'ERROR'),
  ]
}

function columnsText(printer: TermPrinter, { tableColumns = [] }: JsonClauses): TextLayout {
  const columnText = (column: JsonTableColumn): TextLayout => {
    if (column.form === 'ordinality') return `${quoteIdentifier(column.name.text)} FOR ORDINALITY`
    const { json } = column
    if (column.form === 'nested')
      return ['NESTED PATH ', pathText(column.path), pathName(json), columnsText(printer, json)]
    const type = namedType(must(json.type, 'type of a column'), printer.source.inputs)
    const head = `${quoteIdentifier(column.name.text)} ${typeText(printer, type, json)}`
    return [
      head,
      column.form === 'exists' ? ' EXISTS' : '',
      ' PATH ',
      pathText(column.path),
      options(printer, json, type),
    ]
  }
  return [' COLUMNS (', separated(tableColumns.map(columnText)), ')']
}

/**
 * Expression printer: produces SQL that parses back to the same expression, for EXPLAIN, DESCRIBE and column defaults.
 */

import { must } from '../../lib/assert.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { writtenArguments } from '../expression-binder/session-zone.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { caseForms } from '../functions/postgres/case-forms.ts'
import { takesVariadicArray } from '../functions/postgres/strings.ts'
import { printName } from '../names/print-name.ts'
import { printValue, typeText } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { containerTexts } from './containers.ts'

/** The text to print in place of a value that is not known, such as $1. */
export class Placeholder {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

export type PrintedValue = Value | Placeholder

/** `values` are the values that the expression refers to, and `nameOf` returns the name of a column. */
export function printExpression(
  expression: Expression,
  values: readonly Value[],
  nameOf: (column: number) => string,
): string {
  return printOver(expression, values, (column) => printName(nameOf(column)))
}

/** Like printExpression(), but `textOf` returns arbitrary SQL text for each column. */
export function printOver(
  expression: Expression,
  values: readonly PrintedValue[],
  textOf: (column: number) => string,
): string {
  const print = (part: Expression): string => {
    switch (part.kind) {
      case 'value':
        return printLiteral(values[part.index] ?? null, part.type)
      case 'constant':
        return printLiteral(part.value, part.type)
      case 'column':
        return textOf(part.column)
      case 'call':
        return printCall(part, print)
    }
  }
  return print(expression)
}

export function printAggregate(
  { aggregate: { names, isOrderedSet }, args, isDistinct, order, filter }: Aggregate,
  print: (part: Expression) => string,
): string {
  const name = names[0]?.toUpperCase()
  const condition = filter === null ? '' : ` FILTER (WHERE ${print(filter)})`
  const sorted = order.map((key) => `${print(key.expression)}${key.isDescending ? ' DESC' : ''}`).join(', ')
  if (isOrderedSet && !isDistinct) {
    return `${name}(${args.slice(1).map(print).join(', ')}) WITHIN GROUP (ORDER BY ${sorted})${condition}`
  }
  const all = args.length === 0 ? '*' : args.map(print).join(', ')
  const hasOrderBy = sorted !== '' && !isOrderedSet
  const inside = `${isDistinct ? 'DISTINCT ' : ''}${all}${hasOrderBy ? ` ORDER BY ${sorted}` : ''}`
  return `${name}(${inside})${condition}`
}

const CONTROLS = /\p{Cc}/gu

/** Quotes a string. Control characters are escaped, so that it cannot move a terminal's cursor. */
export function printText(text: string): string {
  const quoted = text.replaceAll("'", "''")
  if (text.search(CONTROLS) === -1) return `'${quoted}'`
  const escaped = quoted
    .replaceAll('\\', '\\\\')
    .replace(CONTROLS, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`)
  return `E'${escaped}'`
}

export function printLiteral(value: PrintedValue, type: SqlType): string {
  if (value instanceof Placeholder) return value.text
  if (value === null) return 'NULL'
  const text = printValue(value, type)
  switch (type.kind) {
    case 'boolean':
    case 'smallint':
    case 'int':
    case 'bigint':
    case 'decimal':
      return text
    case 'numeric':
      return /\d$/.test(text) ? text : printText(text)
    case 'float':
    case 'double':
      return Number.isFinite(value) ? text : printText(text)
    case 'bytes':
      return `X'${text.slice(2)}'`
    case 'date':
    case 'time':
    case 'timestamp':
    case 'datetime':
    case 'interval':
      return `${typeText(type)} ${printText(text)}`
    default:
      return printText(text)
  }
}

type Print = (part: Expression) => string

/** Special forms, which are not printed as function calls. */
const forms: ReadonlyMap<number, (args: readonly string[], call: CallExpression) => string> = new Map([
  [FUNCTION.and, (args: readonly string[]) => `(${args.join(' AND ')})`],
  [FUNCTION.or, (args: readonly string[]) => `(${args.join(' OR ')})`],
  [FUNCTION.not, ([operand]: readonly string[]) => `(NOT ${operand})`],
  [FUNCTION.isNull, ([operand]: readonly string[]) => `(${operand} IS NULL)`],
  [FUNCTION.isTrue, ([operand]: readonly string[]) => `(${operand} IS TRUE)`],
  [FUNCTION.isFalse, ([operand]: readonly string[]) => `(${operand} IS FALSE)`],
  [FUNCTION.isDistinct, ([left, right]: readonly string[]) => `(${left} IS DISTINCT FROM ${right})`],
  [FUNCTION.case, (args: readonly string[]) => `CASE${printBranches(args)}`],
  [FUNCTION.switch, ([operand, ...args]: readonly string[]) => `CASE ${operand}${printBranches(args)}`],
  [FUNCTION.in, ([operand, ...items]: readonly string[]) => `(${operand} IN (${items.join(', ')}))`],
  [FUNCTION.like, (args: readonly string[]) => printLike('LIKE', args)],
  [FUNCTION.ilike, (args: readonly string[]) => printLike('ILIKE', args)],
  ...caseForms
    .filter(({ name }) => name === 'ilike')
    .map(({ number }) => [number, (args: readonly string[]) => printLike('ILIKE', args)] as const),
  [FUNCTION.collatedText, ([text]: readonly string[]) => `${text}`],
  [FUNCTION.array, (items: readonly string[]) => `ARRAY[${items.join(', ')}]`],
  ...[...CASTS].map((number) => [number, printCast] as const),
  [FUNCTION.castWhole, printCast],
  ...containerTexts,
  [
    FUNCTION.tryCast,
    ([operand]: readonly string[], { type }: CallExpression) => `TRY_CAST(${operand} AS ${typeText(type)})`,
  ],
  [FUNCTION.extract, ([field, operand]: readonly string[]) => `EXTRACT(${field} FROM ${operand})`],
  [FUNCTION.coordinate, ([point, at]: readonly string[]) => `(${point})[${at}]`],
  [FUNCTION.xmlParse, (args: readonly string[]) => `XMLPARSE(${xmlOperand(args)})`],
  [FUNCTION.xmlSerialize, (args: readonly string[]) => `XMLSERIALIZE(${xmlOperand(args)} AS text)`],
  [FUNCTION.isDocument, ([operand]: readonly string[]) => `(${operand} IS DOCUMENT)`],
  [FUNCTION.position, ([part, text]: readonly string[]) => `POSITION(${part} IN ${text})`],
])

function xmlOperand([form, operand]: readonly string[]): string {
  return `${form === "'document'" ? 'DOCUMENT' : 'CONTENT'} ${operand}`
}

function printCast([operand]: readonly string[], { type }: CallExpression): string {
  return `CAST(${operand} AS ${typeText(type)})`
}

function printBranches(args: readonly string[]): string {
  let text = ''
  let at = 0
  for (; at + 1 < args.length; at += 2) text += ` WHEN ${args[at]} THEN ${args[at + 1]}`
  return `${text} ELSE ${args[at]} END`
}

function printLike(operator: string, [text, pattern, mark]: readonly string[]): string {
  return `(${text} ${operator} ${pattern}${mark === undefined ? '' : ` ESCAPE ${mark}`})`
}

export function printCall(call: CallExpression, print: Print): string {
  const args = writtenArguments(call).map(print)
  const form = forms.get(call.function)
  if (form !== undefined) return form(args, call)
  const callee = functionOf(call.function)
  const { name } = callee
  if (takesVariadicArray(callee)) args.push(`VARIADIC ${args.pop()}`)
  if (/^[a-z]/.test(name)) return `${name.toUpperCase()}(${args.join(', ')})`
  const [left, right] = args
  return right === undefined ? `(${name} ${must(left, 'operand')})` : `(${left} ${name} ${right})`
}

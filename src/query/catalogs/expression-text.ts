/**
 * The text of a stored expression in PostgreSQL's style, for pg_get_expr() and its kin. Constants were folded when the
 * expression was stored, so the text has the same meaning as PostgreSQL's, but not always the same spelling.
 */

import type { CallExpression, Expression } from '../../sql/expression/expression.ts'
import { writtenArguments } from '../../sql/expression/session-zone.ts'
import { CASTS, FUNCTION } from '../../sql/functions/function-numbers.ts'
import { functionOf } from '../../sql/functions/function-table.ts'
import { CONTAINER } from '../../sql/functions/postgres/container-numbers.ts'
import type { StoredExpression } from '../../sql/schema/definition.ts'
import { asPostgresType } from '../../sql/types/postgres/builtin-types.ts'
import { withoutModifiers } from '../../sql/types/postgres/cast-rules.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'

export interface ExpressionNames {
  /** The quoted name and the declared type of a column. */
  column(id: number): { readonly text: string; readonly type: SqlType }
  type(type: SqlType): string
  relation(oid: number): string
  readonly timeZone: string
  /** Omit the parentheses that precedence makes needless. */
  readonly isPretty: boolean
}

/** How tightly a text binds. */
const [ANY, OR, AND, NOT, COMPARISON, SUM, PRODUCT, ATOM] = [0, 1, 2, 3, 4, 5, 6, 7]
type Printed = readonly [text: string, precedence: number]

const OPERATORS: Readonly<Record<string, number>> = {
  '+': SUM,
  '-': SUM,
  '*': PRODUCT,
  '/': PRODUCT,
  '%': PRODUCT,
}
const SUFFIXES: Readonly<Record<number, string>> = {
  [FUNCTION.isNull]: 'NULL',
  [FUNCTION.isTrue]: 'TRUE',
  [FUNCTION.isFalse]: 'FALSE',
}
const SPELLINGS: Readonly<Record<string, string>> = { like: '~~', ilike: '~~*', '!=': '<>' }
const KEYWORDS =
  /^(coalesce|nullif|greatest|least|current_(date|timestamp|user|schema)|local(time|timestamp))$/

export function expressionText(
  { expression, values, source }: StoredExpression,
  names: ExpressionNames,
): string {
  // The stored value has the scale of its column, but PostgreSQL shows the number as it was written.
  if (source !== undefined && /^\d{1,9}(\.\d+)?$/.test(source)) return source
  const printer = new ExpressionPrinter(values, names)
  const text = printer.text(withoutAssignment(expression), 0)
  return printer.isComplete ? text : (source ?? text)
}

/** PostgreSQL does not show the cast of a default to its column's type. */
function withoutAssignment(expression: Expression): Expression {
  const isCast = expression.kind === 'call' && CASTS.has(expression.function)
  const isImplied =
    isCast && expression.function !== FUNCTION.explicitCast && expression.function !== FUNCTION.zonedCast
  return isImplied ? (expression.args[0] as Expression) : expression
}

class ExpressionPrinter {
  /** False once it has met a special form that it cannot print. */
  isComplete = true
  readonly #values: readonly Value[]
  readonly #names: ExpressionNames

  constructor(values: readonly Value[], names: ExpressionNames) {
    this.#values = values
    this.#names = names
  }

  /** `least` is the lowest precedence that needs no parentheses in this position. */
  text(expression: Expression, least: number): string {
    const [text, precedence] = this.#print(expression)
    return precedence < (this.#names.isPretty ? least : ATOM) ? `(${text})` : text
  }

  #print(expression: Expression): Printed {
    switch (expression.kind) {
      case 'column':
        return [this.#names.column(expression.column).text, ATOM]
      case 'value':
        return [this.#literal(this.#values[expression.index] ?? null, expression.type), ATOM]
      case 'constant':
        return [this.#literal(expression.value, expression.type), ATOM]
      default:
        return this.#logic(expression) ?? this.#call(expression)
    }
  }

  #literal(value: Value, given: SqlType): string {
    const type = withoutModifiers(asPostgresType(given))
    if (typeof value === 'boolean') return `${value}`
    if (value === null) return `NULL::${this.#names.type(type)}`
    const isRelation = type.kind === 'oid' && type.variant === 'regclass'
    const text = isRelation
      ? this.#names.relation(value as number)
      : postgresText(value, given, this.#names.timeZone)
    const isNumber = ['smallint', 'int', 'bigint', 'numeric', 'real', 'double'].includes(type.kind)
    if (isNumber && /^\d{1,9}(\.\d+)?$/.test(text)) return text
    const name = isNumber && /^-\d{1,9}$/.test(text) ? 'integer' : this.#names.type(type)
    return `'${text.replaceAll("'", "''")}'::${name}`
  }

  #cast(operand: Expression, type: SqlType): string {
    const text = this.text(operand, ATOM)
    return `${this.#names.isPretty ? text : `(${text})`}::${this.#names.type(type)}`
  }

  /** Operators and functions take a VARCHAR as text. */
  #argument(argument: Expression, least: number): string {
    const declared = argument.kind === 'column' ? this.#names.column(argument.column).type : argument.type
    if (declared.kind !== 'text' || declared.variant !== 'varchar') return this.text(argument, least)
    if (argument.kind === 'column' || argument.kind === 'call') return this.#cast(argument, { kind: 'text' })
    return this.text({ ...argument, type: { kind: 'text' } }, least)
  }

  #logic({ function: number, args }: CallExpression, not = ''): Printed | null {
    const [first, ...rest] = args as [Expression, ...Expression[]]
    if (number === FUNCTION.and) return [args.map((arg) => this.text(arg, AND)).join(' AND '), AND]
    if (number === FUNCTION.or) return [args.map((arg) => this.text(arg, OR)).join(' OR '), OR]
    if (number === FUNCTION.not) {
      const isFolded = first.kind === 'call' && (first.function in SUFFIXES || first.function === FUNCTION.in)
      return isFolded ? this.#logic(first, 'NOT ') : [`NOT ${this.text(first, ATOM)}`, NOT]
    }
    if (number in SUFFIXES) return [`${this.text(first, SUM)} IS ${not}${SUFFIXES[number]}`, COMPARISON]
    if (number === FUNCTION.isDistinct)
      return [args.map((arg) => this.#argument(arg, SUM)).join(' IS DISTINCT FROM '), COMPARISON]
    if (number !== FUNCTION.in) return null
    const items = rest.map((item) => this.#argument(item, 0)).join(', ')
    return [`${this.#argument(first, SUM)} ${not === '' ? '= ANY' : '<> ALL'} (ARRAY[${items}])`, ANY]
  }

  #call(call: CallExpression): Printed {
    const args = writtenArguments(call)
    const [first, second] = args as [Expression, Expression?]
    if (CASTS.has(call.function)) return [this.#cast(first, call.type), ATOM]
    const list = (): string => args.map((arg) => this.#argument(arg, 0)).join(', ')
    if (call.function === CONTAINER.array) return [`ARRAY[${list()}]`, ATOM]
    const callee = functionOf(call.function)
    const name = SPELLINGS[callee.name] ?? callee.name
    if (/^[a-z]/.test(name)) {
      this.isComplete &&= callee.names.length > 0
      if (!KEYWORDS.test(name)) return [`${name}(${list()})`, ATOM]
      return [args.length === 0 ? name.toUpperCase() : `${name.toUpperCase()}(${list()})`, ATOM]
    }
    if (second === undefined) return [`${name} ${this.text(first, ATOM)}`, SUM]
    const precedence = OPERATORS[name] ?? COMPARISON
    const [left, right] = [
      this.#argument(first, Math.max(precedence, SUM)),
      this.#argument(second, precedence + 1),
    ]
    return [`${left} ${name} ${right}`, precedence]
  }
}

/**
 * Binder: turns syntax trees into typed expressions. It resolves names to columns and functions, and types literals by
 * their context.
 */

import { must } from '../../lib/assert.ts'
import { nearestWord } from '../../lib/suggest.ts'
import { limits } from '../../protocol/limits.ts'
import { POSTGRES_SYSTEM_COLUMNS } from '../ddl/names.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type Expression, nodesOf } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { readInterval } from '../types/interval.ts'
import { FIELD_BITS } from '../types/postgres/interval-fields.ts'
import { readPostgresInterval } from '../types/postgres/interval-input.ts'
import { withTimePrecision } from '../types/postgres/time-values.ts'
import { BOOLEAN, hasPart, identityOf, RECORD_JSON, type SqlType, TEXT } from '../types/sql-type.ts'
import { bindAny } from './bind-any.ts'
import { bindAsAttribute, bindCall, isJsonConversion } from './bind-call.ts'
import {
  bindComparison,
  bindIn,
  bindQuantified,
  bindRowBetween,
  compare,
  comparisonNumbers,
  comparisonOf,
  negated,
  negativeForm,
} from './bind-comparison.ts'
import {
  bindArray,
  bindField,
  bindRow,
  bindSubscript,
  chargeFields,
  isOwnRowCast,
  recordOfRow,
  rowNamed,
  tableRow,
} from './bind-containers.ts'
import { bindLike, matchedText, REGEX_OPERATOR } from './bind-pattern.ts'
import { callNumber, callOperator, coerceForComparison, dialectOf, unifyTypes } from './call.ts'
import { checkSettingsUnused } from './changed-settings.ts'
import { bindAsJson, bindOperands } from './classic-json.ts'
import { castTo, coerce, condition } from './coerce.ts'
import { withWrittenCollation } from './collation.ts'
import { leastInteger, NO_FIELD } from './inputs.ts'
import { literalStyle } from './interval-style.ts'
import { withoutKeptPadding } from './kept-padding.ts'
import { namedType } from './named-type.ts'
import { chargeCopies, chargeNodes } from './plan-size.ts'
import { isSourceName, qualifierOf } from './qualifier.ts'
import type { Binder, NameScope, SubquerySyntax } from './scope.ts'
import { textLength } from './text-length.ts'
import { unsupportedExpression } from './unsupported.ts'
import { bindRowIsNull, bindRowName, recordIsNull } from './whole-row.ts'

type Of<Kind extends ExpressionSyntax['kind']> = Extract<ExpressionSyntax, { readonly kind: Kind }>

/**
 * Throws SqlFailure. A bare string literal, string parameter or NULL keeps the type `unknown`: coerce() converts it to
 * the type of a column, and resolveUnknown() to text.
 */
export function bind(syntax: ExpressionSyntax, scope: NameScope): Expression {
  return new ExpressionBinder(scope).bind(syntax)
}

export function binderOf(scope: NameScope): Binder {
  return new ExpressionBinder(scope)
}

/** Binds the condition of WHERE, HAVING, CHECK or FILTER. `what` names the clause for errors. */
export function bindCondition(syntax: ExpressionSyntax, scope: NameScope, what = 'WHERE'): Expression {
  return conditionOf(bind(syntax, scope), what, syntax.at)
}

function conditionOf(expression: Expression, what: string, at: number): Expression {
  const { kind } = expression.type
  if (kind === 'boolean' || kind === 'unknown') return coerce(expression, BOOLEAN, 'implicit', at)
  throw new SqlFailure('NOT_A_CONDITION', [what, kind], at)
}

const LEAVES: ReadonlySet<ExpressionSyntax['kind']> = new Set(['literal', 'parameter', 'column'])

class ExpressionBinder implements Binder {
  readonly scope: NameScope
  readonly takesAggregates: boolean
  /** The number of duplicated nodes: x BETWEEN 1 AND 2 uses x twice. */
  #copies = 0
  /** The number of items expanded from lists that were passed as a single value. */
  #listed = 0
  /** The latest conversion to text or JSON. A function that returns an untyped record makes it itself. */
  #conversion: { readonly operand: ExpressionSyntax | undefined; readonly type: SqlType } | null = null

  constructor(scope: NameScope, takesAggregates = scope.aggregate !== null) {
    this.scope = scope
    this.takesAggregates = takesAggregates
  }

  bind(syntax: ExpressionSyntax): Expression {
    const { inputs } = this.scope
    inputs.bound.nodes++
    inputs.meter.progress?.(2)
    if (!LEAVES.has(syntax.kind)) inputs.bound.calls++
    const expression = this.#node(syntax)
    chargeFields(inputs, expression.type)
    if (inputs.uses.changesSettings) checkSettingsUnused(expression, inputs)
    inputs.onBound?.(syntax, expression)
    return expression
  }

  #node(syntax: ExpressionSyntax): Expression {
    switch (syntax.kind) {
      case 'literal':
        return this.#input(syntax.index, syntax.at)
      case 'parameter':
        return withoutKeptPadding(this.#parameter(syntax))
      case 'symbol':
        return { kind: 'constant', type: TEXT, value: syntax.text }
      case 'column':
        return this.#column(syntax)
      case 'unary':
        return this.#unary(syntax)
      case 'binary':
        return this.#binary(syntax)
      case 'call':
        return this.#call(syntax)
      case 'cast':
        return isOwnRowCast(this.scope, syntax) ? this.bind(syntax.operand) : this.#cast(syntax)
      case 'in':
        return bindIn(this, syntax)
      case 'quantified':
        return this.#quantified(syntax)
      case 'interval':
        return this.#interval(syntax)
      default:
        return this.#specialForm(syntax)
    }
  }

  /** Binds the special forms that are rewritten to function calls. */
  #specialForm(syntax: Exclude<ExpressionSyntax, Of<'literal' | 'column'>>): Expression {
    switch (syntax.kind) {
      case 'between':
        return this.#between(syntax)
      case 'like':
        return bindLike(this, syntax)
      case 'is':
        return this.#is(syntax)
      case 'distinct': {
        const found = bindComparison(this, FUNCTION.isDistinct, syntax.left, syntax.right, syntax.at)
        return syntax.isNegated ? negated(found) : found
      }
      case 'case':
        return this.#case(syntax)
      case 'collate':
        return withWrittenCollation(this.bind(syntax.operand), syntax.collation, this.scope.inputs)
      case 'assigned column':
        if (syntax.typeOf !== undefined) return { kind: 'constant', type: syntax.typeOf(), value: null }
        return must(this.scope.assignedColumn, 'assigned column')
      case 'subscript':
        return bindSubscript(this, syntax)
      case 'field':
        return bindField(this, syntax, (name, row) =>
          bindAsAttribute(this, name, syntax.operand, syntax.at, row),
        )
      case 'row':
        if (!this.#isPostgres) throw unsupportedExpression(syntax)
        return bindRow(this, syntax)
      case 'star':
        if (!this.#isPostgres || syntax.table === '') throw unsupportedExpression(syntax)
        return recordOfRow(tableRow(this.scope, syntax), syntax.at)
      case 'array':
        if (this.#isPostgres) return bindArray(this, syntax)
        return callNumber(FUNCTION.array, this.#all(syntax.items), syntax.at, this.scope.inputs)
      case 'array query':
        return this.subquery({ ...syntax, kind: 'array' })
      case 'exists':
      case 'subquery':
        return this.subquery({ ...syntax, kind: syntax.kind === 'exists' ? 'exists' : 'scalar' })
      default:
        throw unsupportedExpression(syntax)
    }
  }

  get #isPostgres(): boolean {
    return this.scope.inputs.environment.dialect === 'postgres'
  }

  /** `classic` takes lists apart by their syntax. Only its array columns are arrays. */
  #quantified(syntax: Of<'quantified'>): Expression {
    const { right } = syntax
    if (right.kind === 'query') {
      if (!this.#isPostgres || comparisonNumbers.has(syntax.operator)) return bindQuantified(this, syntax)
      return bindAny(this, syntax, this.subquery({ kind: 'array', query: right, at: syntax.at }))
    }
    if (this.#isPostgres) return bindAny(this, syntax, this.bind(right))
    const list = right.kind === 'column' ? this.column(right) : null
    return list?.type.kind === 'array' ? bindAny(this, syntax, list) : bindQuantified(this, syntax)
  }

  condition(syntax: ExpressionSyntax, what: string): Expression {
    return conditionOf(this.bind(syntax), what, syntax.at)
  }

  subquery(syntax: SubquerySyntax): Expression {
    if (this.scope.subquery !== undefined) return this.scope.subquery(this, syntax)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [
        'a subquery in INSERT, UPDATE or DELETE',
        'run the query first, and pass its result as a parameter, or use INSERT … SELECT',
      ],
      syntax.at,
    )
  }

  inner(scope = this.scope): Binder {
    const inner = new ExpressionBinder({ ...scope, setCall: undefined }, false)
    inner.#conversion = this.#conversion
    return inner
  }

  copy(expression: Expression, at: number): Expression {
    const nodes = nodesOf(expression)
    this.#copies += nodes
    chargeNodes(this.scope.inputs, nodes)
    if (this.#copies <= limits.sqlExpressionCopies) return expression
    throw new SqlFailure('EXPRESSION_TOO_LARGE', [`${limits.sqlExpressionCopies}`], at)
  }

  countListed(count: number, at: number): void {
    this.#listed += count
    if (this.#listed > limits.sqlParameters) {
      throw new SqlFailure('LIST_TOO_LONG', [`${limits.sqlParameters}`], at)
    }
    chargeCopies(this.scope.inputs, count)
  }

  #all(list: readonly ExpressionSyntax[]): Expression[] {
    return list.map((syntax) => this.bind(syntax))
  }

  #parameter(syntax: Of<'parameter'>): Expression {
    const { variable, number, at } = syntax
    const { inputs } = this.scope
    if (this.scope.variables !== undefined) return must(this.scope.variables[number - 1], 'variable')
    const column = this.#columnInstead(syntax)
    if (column !== null) return column
    const value = this.#input(inputs.literals + number - 1, at)
    if (variable !== undefined || syntax.isArgument === true) return { ...value, isVariable: true }
    const type = value.type.kind === 'unknown' ? inputs.laterUses?.get(syntax) : undefined
    return type === undefined
      ? value
      : coerce({ ...value, type: { kind: 'unknown' } }, type, 'explicit', at, inputs)
  }

  /** The column that has the name of a routine's variable, if it takes precedence. */
  #columnInstead({ variable, number, at }: Of<'parameter'>): Expression | null {
    if (variable === undefined) return null
    const { table, name, conflict } = variable
    const { types, literals } = this.scope.inputs
    const type = types[literals + number - 1]
    const lacksFields = name === '*' ? type?.kind !== 'record' : type === NO_FIELD.type
    if (conflict === 'variable' && !lacksFields) return null
    const row = name === '*' ? rowNamed(this.scope, table) : null
    const column = row === null ? this.scope.column(table, name, at) : recordOfRow(row, at)
    if (column === null && lacksFields) throw new SqlFailure('UNKNOWN_SOURCE', [table], at)
    if (column === null && conflict === 'column' && table === '') return bindRowName(this.scope, name, at)
    if (column === null || conflict === 'column' || lacksFields) return column
    throw new SqlFailure('AMBIGUOUS_NAME', ['column reference', name], at)
  }

  #input(index: number, at: number): Extract<Expression, { readonly kind: 'value' }> {
    return { kind: 'value', type: this.scope.inputs.types[index] as SqlType, index, at }
  }

  column(syntax: Of<'column'>): Expression | null {
    const { table, name, at } = syntax
    if (name.toLowerCase() === '_seq') this.scope.inputs.uses.rowVersions = true
    return this.scope.column(qualifierOf(this.scope, syntax), name, at) ?? this.#item(table, name)
  }

  #column(syntax: Of<'column'>): Expression {
    const { table, name, isQuoted, at } = syntax
    const found = this.column(syntax) ?? (table === '' ? bindRowName(this.scope, name, at) : null)
    if (found !== null) return found
    const isPostgres = this.scope.inputs.environment.dialect === 'postgres'
    if (isPostgres && table !== '' && !isSourceName(this.scope, table)) {
      const ofParameter = syntax.rowParameter && bindAsAttribute(this, name, syntax.rowParameter, at)
      if (ofParameter) return ofParameter
      throw new SqlFailure('UNKNOWN_SOURCE', [table], at)
    }
    const call = isPostgres && table !== '' && bindAsAttribute(this, name, { ...syntax, kind: 'star' }, at)
    if (call) return call
    if (isPostgres && POSTGRES_SYSTEM_COLUMNS.has(name)) return this.#systemColumn(syntax)
    const shown = table === '' ? name : `${table}.${name}`
    const near = nearestWord(name, this.scope.columnNames())
    const hints = near === null ? [] : [`did you mean ${near}?`]
    if (isQuoted) hints.push(`string literals use single quotes: '${name}'`)
    throw new SqlFailure('UNKNOWN_COLUMN', [shown, hints.join(' '), '', table], at)
  }

  /** Released queries may use these names otherwise, so a system column is the last meaning of a name. */
  #systemColumn(syntax: Of<'column'>): Expression {
    const { name, at } = syntax
    const found = this.scope.systemColumn?.(qualifierOf(this.scope, syntax), name, at) ?? null
    if (found === null)
      throw new SqlFailure('NOT_SUPPORTED', [`the system column ${name}`, 'use the primary key or _seq'], at)
    this.scope.inputs.uses.systemColumns = true
    return found
  }

  /** Select list items may contain aggregates, so the arguments of an aggregate cannot refer to them. */
  #item(table: string, name: string): Expression | null {
    return (table === '' && this.takesAggregates && this.scope.item?.(name)) || null
  }

  #unary({ operator, operand, at }: Of<'unary'>): Expression {
    if (operator === 'not') return negated(this.condition(operand, 'NOT'))
    const bound = this.bind(operand)
    const { inputs } = this.scope
    const isPostgres = this.#isPostgres
    // As in SQLite, a plus sign before text has no effect.
    if (operator === '+' && bound.type.kind === 'text' && !isPostgres) return bound
    const least =
      isPostgres && operator === '-' && operand.kind === 'literal' && leastInteger(inputs, operand.index)
    return least || callOperator(operator, [bound], at, inputs)
  }

  #binary({ operator, schema, left, right, at }: Of<'binary'>): Expression {
    if (operator === 'and' || operator === 'or') {
      const number = FUNCTION[operator]
      // Flatten chains into one call, so that the planner sees all conditions at once.
      const operands = (syntax: ExpressionSyntax): readonly Expression[] => {
        const side = this.condition(syntax, operator.toUpperCase())
        return side.kind === 'call' && side.function === number ? side.args : [side]
      }
      return condition(number, operands(left).concat(operands(right)))
    }
    const number = comparisonNumbers.get(operator)
    if (number !== undefined) return bindComparison(this, number, left, right, at)
    const { inputs } = this.scope
    if (REGEX_OPERATOR.test(operator))
      return callOperator(operator, [matchedText(this.bind(left), inputs), this.bind(right)], at, inputs)
    return callOperator(operator, bindOperands(this, operator, left, right), at, inputs, schema)
  }

  #between(syntax: Of<'between'>): Expression {
    const { operand, low, high, isSymmetric, isNegated, at } = syntax
    const ofRows = this.#isPostgres ? bindRowBetween(this, syntax) : null
    if (ofRows !== null) return isNegated ? negated(ofRows) : ofRows
    const value = this.bind(operand)
    if (isSymmetric) {
      const found = this.#betweenAny(value, this.bind(low), this.bind(high), at)
      return isNegated ? negated(found) : found
    }
    const again = this.copy(value, at)
    const [from, to] = isNegated
      ? [FUNCTION.less, FUNCTION.greater]
      : [FUNCTION.greaterOrEqual, FUNCTION.lessOrEqual]
    return condition(isNegated ? FUNCTION.or : FUNCTION.and, [
      comparisonOf(this, from, value, this.bind(low), at),
      comparisonOf(this, to, again, this.bind(high), at),
    ])
  }

  /** BETWEEN SYMMETRIC: either bound may be the greater one. */
  #betweenAny(value: Expression, low: Expression, high: Expression, at: number): Expression {
    const within = (from: Expression, to: Expression): Expression =>
      condition(FUNCTION.and, [
        compare(this, FUNCTION.greaterOrEqual, this.copy(value, at), this.copy(from, at), at),
        compare(this, FUNCTION.lessOrEqual, this.copy(value, at), this.copy(to, at), at),
      ])
    return condition(FUNCTION.or, [within(low, high), within(high, low)])
  }

  #is({ operand, what, isNegated, at }: Of<'is'>): Expression {
    const ofRow = what === 'null' ? bindRowIsNull(this, operand, isNegated) : null
    if (ofRow !== null) return ofRow
    const value = what === 'null' ? this.bind(operand) : this.condition(operand, `IS ${what.toUpperCase()}`)
    if (value.type.kind === 'record') return recordIsNull(value, isNegated)
    const number = {
      null: FUNCTION.isNull,
      unknown: FUNCTION.isNull,
      true: FUNCTION.isTrue,
      false: FUNCTION.isFalse,
    }
    const found = callNumber(number[what], [value], at, this.scope.inputs)
    return isNegated ? negativeForm(found, this) : found
  }

  #case({ operand, branches, otherwise, at }: Of<'case'>): Expression {
    const nothing: Expression = { kind: 'constant', type: { kind: 'unknown' }, value: null }
    const results = this.#all(branches.map(({ then }) => then))
    results.push(otherwise === null ? nothing : this.bind(otherwise))
    // In PostgreSQL, ELSE has the first say in the common type.
    if (this.#isPostgres) results.unshift(results.pop() as Expression)
    const thens = unifyTypes(results, 'CASE', at, this.scope.inputs)
    const type = (thens[0] as Expression).type
    const last = (this.#isPostgres ? thens.shift() : thens.pop()) as Expression
    if (operand === null) {
      const whens = branches.map(({ when }) => this.condition(when, 'CASE'))
      const args = thens.flatMap((then, i) => [whens[i] as Expression, then])
      return { kind: 'call', type, function: FUNCTION.case, args: [...args, last] }
    }
    const [value, ...whens] = coerceForComparison(
      this.#all([operand, ...branches.map(({ when }) => when)]),
      'CASE',
      at,
      this.scope.inputs,
    )
    const args = thens.flatMap((then, i) => [whens[i] as Expression, then])
    return { kind: 'call', type, function: FUNCTION.switch, args: [value as Expression, ...args, last] }
  }

  #call(syntax: Of<'call'>): Expression {
    const recordAs = this.#conversion?.operand === syntax ? this.#conversion.type : null
    if (isJsonConversion(syntax)) this.#conversion = { operand: syntax.args[0], type: RECORD_JSON }
    return bindCall(this, syntax, recordAs)
  }

  #cast({ operand, type, isTry, at }: Of<'cast'>): Expression {
    const { inputs } = this.scope
    if (type.name === 'text' && !type.isArray) this.#conversion = { operand, type: TEXT }
    const array = operand.kind === 'array' && this.#isPostgres ? namedType(type, inputs) : null
    if (operand.kind === 'array' && array?.kind === 'array' && array.variant === undefined) {
      const items = bindArray(this, operand, array.element)
      return array.domain === undefined ? items : coerce(items, array, 'explicit', at, inputs)
    }
    const value = /^jsonb?$/.test(type.name) ? bindAsJson(this, operand) : this.bind(operand)
    const target = namedType(type, inputs)
    if (isTry && hasPart(target, (part) => identityOf(part) !== undefined))
      throw new SqlFailure('NOT_SUPPORTED', ['TRY_CAST to a domain or composite type', ''], at)
    const cast = coerce(value, target, 'explicit', at, inputs)
    const length = inputs.environment.dialect === 'classic' ? textLength(type) : 0
    // A cast truncates a string that is too long, unlike an assignment to a column.
    if (length > 0) {
      const most: Expression = { kind: 'constant', type: { kind: 'int' }, value: length }
      return { kind: 'call', type: TEXT, function: FUNCTION.left, args: [cast, most] }
    }
    if (this.scope.hasGroupingSets && cast.kind === 'column' && cast !== value)
      return castTo(value, cast.type, at)
    if (!isTry || cast.kind !== 'call' || cast === value) return cast
    const isClassic = dialectOf([value], inputs) === 'classic'
    return { ...cast, function: isClassic ? FUNCTION.tryCast : FUNCTION.postgresTryCast }
  }

  #interval({ text, unit, parameters, at }: Of<'interval'>): Expression {
    const { inputs } = this.scope
    const { clusterVersion } = inputs.environment
    const intervalStyle = literalStyle(inputs.environment)
    const value = this.#isPostgres
      ? readPostgresInterval(text, unit, { intervalStyle, clusterVersion })
      : readInterval(text, unit)
    if (value === null) throw new SqlFailure('INVALID_TEXT', ['INTERVAL', text], at)
    const hasFields = this.#isPostgres && FIELD_BITS.has(unit)
    const type: SqlType = hasFields
      ? namedType({ name: 'interval', fields: unit, parameters, isArray: false, at }, inputs)
      : { kind: 'interval' }
    return { kind: 'constant', type, value: withTimePrecision(value, type) }
  }
}

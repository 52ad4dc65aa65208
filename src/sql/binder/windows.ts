/** Binding of window functions: the calls with OVER, the WINDOW clause, and frames. */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { bind, bindCondition, binderOf } from '../expression-binder/bind.ts'
import { sortedBy } from '../expression-binder/bind-call.ts'
import { checkSubarray } from '../expression-binder/bind-containers.ts'
import {
  castArguments,
  isRowIndependent,
  refuseCall,
  resultOf,
  unifyColumn,
} from '../expression-binder/call.ts'
import { coerce, dialectFor, resolveUnknown } from '../expression-binder/coerce.ts'
import { collatedAggregate } from '../expression-binder/collated-operands.ts'
import { withCollationOf } from '../expression-binder/collation.ts'
import { matchByValue } from '../expression-binder/conditions.ts'
import { ExpressionIndex } from '../expression-binder/expression-index.ts'
import { comparable, withText } from '../expression-binder/json-operands.ts'
import { resolve } from '../expression-binder/overloads.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { BoundCallee, CallSyntax, NameScope } from '../expression-binder/scope.ts'
import { bindArgument } from '../expression-binder/whole-row.ts'
import { checkFunctionVersion, signature } from '../functions/function.ts'
import { aggregatesNamed, functionsNamed, windowFunctionsNamed } from '../functions/function-table.ts'
import { isSetReturning } from '../functions/set-returning.ts'
import type {
  ExpressionSyntax,
  FrameBound,
  SelectSyntax,
  WindowFrame,
  WindowSyntax,
} from '../parser/query-syntax.ts'
import { isCastable } from '../types/cast.ts'
import { returnedType } from '../types/postgres/cast-rules.ts'
import { typeText } from '../types/print.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import { type BoundWindow, callExpressions, mapFrame, type WindowCall, windowKeys } from './bound-window.ts'
import { columnAt, columnNumber, relationOf } from './column-numbers.ts'
import type { StatementBinding } from './statement.ts'

interface Definition extends Pick<BoundWindow, 'partition' | 'order'> {
  readonly frame: WindowFrame<Expression> | null
}

type ListedWindow = BoundWindow & { readonly calls: WindowCall[] }

const EMPTY: Definition = { partition: [], order: [], frame: null }
const DEFAULT_FRAME: WindowFrame<Expression> = {
  unit: 'range',
  start: { side: 'preceding', offset: null },
  end: { side: 'current row', offset: null },
  exclude: 'no others',
}

/** The window calls of a query, without duplicates, and grouped by their PARTITION BY and ORDER BY. */
export class WindowList {
  /** A named window is listed even if it has no calls, because its columns must be valid after grouping. */
  readonly all: ListedWindow[] = []
  readonly #named = new Map<string, Definition>()
  /** It allows aggregates, but no window functions. */
  readonly #scope: NameScope
  readonly #statement: StatementBinding
  /** The number of the query's first relation. */
  readonly #first: number
  /** The results of the calls are the columns of this relation. */
  #relation = -1
  readonly #calls = new Map<number, WindowCall>()
  readonly #callIndex: ExpressionIndex<WindowCall>
  readonly #windowIndex: ExpressionIndex<ListedWindow>

  constructor(named: SelectSyntax['windows'], scope: NameScope, statement: StatementBinding, first: number) {
    this.#scope = scope
    this.#statement = statement
    this.#first = first
    this.#callIndex = new ExpressionIndex(scope.inputs.values)
    this.#windowIndex = new ExpressionIndex(scope.inputs.values)
    for (const { name, window } of named) {
      if (this.#named.has(name)) throw invalid(`window "${name}" is already defined`, window.at)
      const definition = this.#define(window)
      this.#named.set(name, definition)
      this.#listed(definition)
    }
  }

  /** The callback for scopes. It returns the column of the call's result. */
  readonly collect = (syntax: CallSyntax, over: WindowSyntax, callee?: BoundCallee): Expression => {
    const { inputs } = this.#scope
    const bound = bindCallee(syntax, this.#scope, callee)
    const column = this.#add({ ...bound, ...collatedAggregate(syntax.name, bound, false, inputs) }, over)
    return withCollationOf(withText(column, bound.type), bound.args, inputs)
  }

  #add(bound: Omit<WindowCall, 'frame' | 'column'>, over: WindowSyntax): Expression {
    const definition = this.#define(over)
    if (this.#relation === -1) this.#relation = this.#statement.newRelation()
    const column = columnNumber(this.#relation, this.#calls.size)
    const call = { ...bound, frame: definition.frame ?? DEFAULT_FRAME, column }
    const expressions = this.#copied(callExpressions(call))
    const window = this.#listed(definition)
    const similar = this.#callIndex.bucketOf(expressions, `${this.all.indexOf(window)}`)
    const known = similar.find(
      (other) =>
        isSameForm(other, call) && matchByValue(callExpressions(other), expressions, this.#scope.inputs),
    )
    if (known !== undefined) return columnAt(known.type, known.column)
    similar.push(call)
    window.calls.push(call)
    this.#calls.set(column, call)
    return columnAt(call.type, column)
  }

  /** Throws if an expression that is evaluated before the windows refers to a select list item with a call. */
  refuseIn(expression: Expression): void {
    for (const column of this.#calls.size === 0 ? [] : columnsOf(expression)) {
      const call = this.#calls.get(column)
      if (call !== undefined) throw new SqlFailure('NO_WINDOW_HERE', [call.callee.names[0] ?? ''])
    }
  }

  #listed({ partition, order }: Definition): ListedWindow {
    this.#statement.isSimple = false
    const window = { partition, order, calls: [] }
    const expressionsOf = (one: BoundWindow): Expression[] =>
      windowKeys(one).map(({ expression }) => expression)
    const keys = this.#copied(expressionsOf(window))
    const directions = order.map(({ isDescending, nullsFirst }) => [isDescending, nullsFirst])
    const similar = this.#windowIndex.bucketOf(keys, directions.join())
    const known = similar.find((other) => matchByValue(expressionsOf(other), keys, this.#scope.inputs))
    if (known !== undefined) return known
    similar.push(window)
    this.all.push(window)
    return window
  }

  /** Each use of a named window may copy its expressions into the plan. */
  #copied(expressions: readonly Expression[]): readonly Expression[] {
    for (const expression of expressions) chargeNodes(this.#scope.inputs, nodesOf(expression))
    return expressions
  }

  #define(syntax: WindowSyntax): Definition {
    const { name, at } = syntax
    const base = name === '' ? EMPTY : this.#named.get(name)
    if (base === undefined) throw new SqlFailure('UNKNOWN_WINDOW', [name], at)
    if (syntax.isReference) return base
    if (name !== '' && syntax.partition.length > 0) {
      throw invalid(`cannot override PARTITION BY clause of window "${name}"`, at)
    }
    if (base.order.length > 0 && syntax.order.length > 0) {
      throw invalid(`cannot override ORDER BY clause of window "${name}"`, at)
    }
    if (base.frame !== null) throw invalid(`cannot copy window "${name}" because it has a frame clause`, at)
    // A number is a constant here, not a position in the select list.
    const key = (one: ExpressionSyntax): Expression =>
      one.kind === 'ordinal'
        ? { kind: 'constant', type: BIGINT, value: 0 }
        : resolveUnknown(bind(one, this.#scope))
    const { inputs } = this.#scope
    const partition = [...base.partition, ...syntax.partition.map((one) => comparable(key(one), inputs))]
    const order = [...base.order, ...syntax.order.map((one) => sortedBy(key(one.expression), inputs, one))]
    return { partition, order, frame: syntax.frame && this.#frame(syntax.frame, order, at) }
  }

  #frame(
    syntax: WindowFrame<ExpressionSyntax>,
    order: Definition['order'],
    at: number,
  ): WindowFrame<Expression> {
    checkBounds(syntax, at)
    const { unit } = syntax
    if (unit === 'groups' && order.length === 0) throw invalid('GROUPS mode requires an ORDER BY clause', at)
    return mapFrame(syntax, (written) => {
      const offset = bind(written, { ...this.#scope, aggregate: null })
      if ([...columnsOf(offset)].some((column) => relationOf(column) >= this.#first)) {
        throw new SqlFailure('FRAME_OFFSET_OF_ROW', [unit.toUpperCase()], written.at)
      }
      if (unit !== 'range') return countOffset(offset, unit, written.at)
      const [key, second] = order
      if (key !== undefined && second === undefined)
        return rangeOffset(offset, key.expression.type, this.#scope, written.at)
      throw invalid('RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column', at)
    })
  }
}

/** Whether two calls differ at most in their expressions. */
function isSameForm(a: WindowCall, b: WindowCall): boolean {
  return (
    a.callee === b.callee &&
    a.args.length === b.args.length &&
    a.frame.unit === b.frame.unit &&
    a.frame.exclude === b.frame.exclude &&
    isSameBound(a.frame.start, b.frame.start) &&
    isSameBound(a.frame.end, b.frame.end)
  )
}

function isSameBound(a: FrameBound<Expression>, b: FrameBound<Expression>): boolean {
  return a.side === b.side && (a.offset === null) === (b.offset === null)
}

function invalid(message: string, at: number): SqlFailure {
  return new SqlFailure('INVALID_WINDOW', [message], at)
}

function bindCallee(
  syntax: CallSyntax,
  scope: NameScope,
  known?: BoundCallee,
): Omit<WindowCall, 'frame' | 'column'> {
  const { name, filter, at } = syntax
  const { dialect } = scope.inputs.environment
  const functions = windowFunctionsNamed(name)
  const callees: readonly WindowCall['callee'][] =
    functions.length > 0 ? functions : aggregatesNamed(name, dialect)
  const isFunction =
    functionsNamed(name, dialect).length > 0 || (dialect === 'postgres' && isSetReturning(name, dialect))
  if (known === undefined && callees.length === 0 && isFunction)
    throw new SqlFailure('NOT_A_WINDOW_FUNCTION', [name], at)
  for (const [isPresent, what] of [
    [syntax.isDistinct, 'DISTINCT in a window function'],
    [syntax.isWithinGroup, 'WITHIN GROUP in a window function'],
    [syntax.order.length > 0, 'ORDER BY in the arguments of a window function'],
    [filter !== null && functions.length > 0, 'FILTER in a window function that is not an aggregate'],
  ] as const) {
    if (isPresent) throw new SqlFailure('NOT_SUPPORTED', [what, ''], at)
  }
  const boundFilter = (): Expression | null =>
    filter && bindCondition(filter, { ...scope, aggregate: null }, 'FILTER')
  if (known !== undefined) return { ...known, filter: boundFilter() }
  const isStar = syntax.args.length === 1 && syntax.args[0]?.kind === 'star' && syntax.args[0].table === ''
  const bound = isStar ? [] : syntax.args.map((arg) => bindArgument(binderOf(scope), name, arg))
  const found = resolve(
    callees,
    bound.map(({ type }) => type),
    scope.inputs,
  )
  if (found === null || (name === 'count' && syntax.args.length === 0))
    return refuseCall(name, bound, at, scope.inputs)
  const { callee } = found
  checkFunctionVersion(callee, scope.inputs.environment.clusterVersion, at)
  if (name === 'array_agg') checkSubarray(bound[0] as Expression, at)
  const args = castArguments(found.signature, bound, name, at, scope.inputs, unifyColumn)
  if ('isOrderedSet' in callee && callee.isOrderedSet && !args.slice(1).every(isRowIndependent)) {
    throw new SqlFailure('SHARE_OF_ROW', [name], at)
  }
  return {
    callee,
    type: returnedType(resultOf(found.signature, args, scope.inputs)),
    args,
    filter: boundFilter(),
  }
}

const SIDES: readonly FrameBound<unknown>['side'][] = ['preceding', 'current row', 'following']

function checkBounds({ start, end }: WindowFrame<unknown>, at: number): void {
  if (start.side === 'following' && start.offset === null)
    throw invalid('frame start cannot be UNBOUNDED FOLLOWING', at)
  if (end.side === 'preceding' && end.offset === null)
    throw invalid('frame end cannot be UNBOUNDED PRECEDING', at)
  if (SIDES.indexOf(start.side) <= SIDES.indexOf(end.side)) return
  const from = start.side === 'following' ? 'following row' : start.side
  const to = end.side === 'preceding' ? 'have preceding rows' : 'end with current row'
  throw invalid(`frame starting from ${from} cannot ${to}`, at)
}

const BIGINT: SqlType = { kind: 'bigint' }

/** The offset of ROWS or GROUPS. A fraction is rounded. */
function countOffset(offset: Expression, unit: string, at: number): Expression {
  const { type } = offset
  if (type.kind === 'unknown' || isCastable(type, BIGINT, 'assignment'))
    return coerce(offset, BIGINT, 'explicit', at)
  throw new SqlFailure('FRAME_OFFSET_TYPE', [unit.toUpperCase(), typeText(type)], at)
}

/** The type of a RANGE offset, by the type of the ORDER BY key. */
const OFFSET_TYPES: Readonly<Partial<Record<TypeKind, string>>> = {
  smallint: 'whole',
  int: 'whole',
  bigint: 'whole',
  decimal: 'decimal',
  numeric: 'numeric',
  real: 'double',
  float: 'double',
  double: 'double',
  date: 'interval',
  time: 'interval',
  timestamp: 'interval',
  datetime: 'interval',
  interval: 'interval',
}

function rangeOffset(offset: Expression, key: SqlType, scope: NameScope, at: number): Expression {
  const dialect = dialectFor([key], scope.inputs)
  const inputs = { ...scope.inputs, environment: { ...scope.inputs.environment, dialect } }
  const isNumeric = key.kind === 'decimal' && dialect === 'postgres'
  const parameter = OFFSET_TYPES[isNumeric ? 'numeric' : key.kind]
  const signatures = parameter === undefined ? [] : [signature(`${parameter} -> first`)]
  const found = resolve([{ signatures }], [offset.type], inputs)
  if (found !== null) return castArguments(found.signature, [offset], 'RANGE', at, inputs)[0] as Expression
  const what = `a RANGE offset of type ${typeText(offset.type)} for an ORDER BY column of type ${typeText(key)}`
  throw new SqlFailure(
    'NOT_SUPPORTED',
    [what, parameter === 'interval' ? "use an interval, such as '1 day'" : ''],
    at,
  )
}

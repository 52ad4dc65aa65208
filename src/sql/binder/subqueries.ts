/** Binding of subqueries in expressions: scalar subqueries, EXISTS, IN, ANY, ALL and comparisons of a row. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { negated } from '../expression-binder/bind-comparison.ts'
import { bindList, checkSubarray } from '../expression-binder/bind-containers.ts'
import { coerceForComparison } from '../expression-binder/call.ts'
import { coerce } from '../expression-binder/coerce.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { Binder, SubquerySyntax } from '../expression-binder/scope.ts'
import { jsonArrayAggregate } from '../expression-binder/sql-json.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { aggregatesNamed, functionOf } from '../functions/function-table.ts'
import { arrayOfItems } from '../functions/postgres/arrays.ts'
import { BOOLEAN, declaredCollation, type SqlType, UNKNOWN } from '../types/sql-type.ts'
import { blockOver, type Subquery } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { withItems } from './select-list.ts'
import type { Environment, StatementBinding } from './statement.ts'

/** x < ALL (…) is NOT x >= ANY (…). */
const NEGATIONS: ReadonlyMap<number, number> = new Map([
  [FUNCTION.equal, FUNCTION.notEqual],
  [FUNCTION.notEqual, FUNCTION.equal],
  [FUNCTION.less, FUNCTION.greaterOrEqual],
  [FUNCTION.greaterOrEqual, FUNCTION.less],
  [FUNCTION.greater, FUNCTION.lessOrEqual],
  [FUNCTION.lessOrEqual, FUNCTION.greater],
])

export function bindSubquery(binder: Binder, syntax: SubquerySyntax, environment: Environment): Expression {
  const { statement } = environment
  const { at } = syntax
  statement.isSimple = false
  if (syntax.kind === 'array') return bindArray(syntax, environment)
  if (syntax.kind === 'scalar' || syntax.kind === 'exists') {
    const { query } = statement.bindQuery(syntax.query, environment)
    const [first] = query.columns
    const isScalar = syntax.kind === 'scalar'
    if (isScalar && query.columns.length !== 1) throw new SqlFailure('SUBQUERY_NOT_SCALAR', [], at)
    const subquery = { kind: syntax.kind, comparison: 0, operands: 0, query }
    return callOf(statement, subquery, [], isScalar && first !== undefined ? first.type : BOOLEAN, syntax)
  }
  const {
    operand,
    comparison: written,
    kind,
  } = syntax as Extract<SubquerySyntax, { readonly operand: unknown }>
  const given = operand.kind === 'row' ? bindList(binder, operand.items) : [binder.bind(operand)]
  const { query, items } = statement.bindQuery(syntax.query, environment)
  if (items.length !== given.length) {
    throw new SqlFailure('SUBQUERY_COLUMNS', [items.length > given.length ? 'many' : 'few'], at)
  }
  if (given.length === 0) throw new SqlFailure('NOT_SUPPORTED', ['a comparison of empty rows', ''], at)
  const pairs = items.map(({ untyped, shown }, i) => {
    // Outside its query, the collation of a column is implicit.
    const derived = { collation: declaredCollation(shown.type), isExplicit: false }
    const isMarked = (untyped.derived ?? derived.collation) !== undefined
    const operands = [given[i] as Expression, isMarked ? { ...untyped, derived } : untyped]
    return coerceForComparison(operands, functionOf(written).name, at, binder.scope.inputs)
  }) as [Expression, Expression][]
  const subquery: Subquery = {
    kind: kind === 'row' ? 'row' : 'any',
    comparison: kind === 'all' ? (NEGATIONS.get(written) as number) : written,
    operands: given.length,
    query: withItems(
      query,
      pairs.map(([, item]) => item),
      binder.scope.inputs,
    ),
  }
  const call = callOf(
    statement,
    subquery,
    pairs.map(([value]) => value),
    BOOLEAN,
    syntax,
  )
  return kind === 'all' ? negated(call) : call
}

/** The subquery of SET (a, b) = (SELECT …). Its columns are cast to the `types` of their targets. */
export function bindFields(
  { query: syntax, at }: Pick<SubquerySyntax, 'query' | 'at'>,
  types: readonly SqlType[],
  environment: Environment,
): Expression {
  const { statement } = environment
  const { inputs } = statement.context
  statement.isSimple = false
  const { query, items } = statement.bindQuery(syntax, environment)
  if (items.length !== types.length) throw new SqlFailure('FIELD_COUNT', [], at)
  const cast = items.map(({ expression }, i) =>
    coerce(expression, types[i] as SqlType, 'assignment', at, inputs),
  )
  const subquery = {
    kind: 'fields',
    comparison: 0,
    operands: 0,
    query: withItems(query, cast, inputs),
  } as const
  return callOf(statement, subquery, [], UNKNOWN, { kind: 'scalar', query: syntax, at })
}

function arrayAggregate(
  item: Expression,
  at: number,
  inputs: StatementInputs,
): Pick<Aggregate, 'aggregate' | 'type' | 'args'> {
  const { dialect } = inputs.environment
  const type: SqlType = dialect === 'postgres' ? arrayOfItems(item.type) : { kind: 'json' }
  if (dialect === 'postgres') checkSubarray(item, at)
  return { aggregate: must(aggregatesNamed('array_agg', dialect)[0], 'ARRAY_AGG'), type, args: [item] }
}

/**
 * ARRAY (SELECT x …) is ARRAY_AGG(x) over the query's rows in their order, but it is empty if there are none.
 * JSON_ARRAY (SELECT x …) is NULL then.
 */
function bindArray(
  syntax: Extract<SubquerySyntax, { readonly kind: 'array' }>,
  environment: Environment,
): Expression {
  const { asJson, at } = syntax
  const { statement } = environment
  const first = statement.relations
  const { query } = statement.bindQuery(syntax.query, environment)
  const [column, other] = query.columns
  if (column === undefined || other !== undefined) throw new SqlFailure('SUBQUERY_NOT_SCALAR', [], at)
  const source = { kind: 'query', relation: statement.newRelation(), query } as const
  const { inputs } = statement.context
  const item = columnAt(column.type, columnNumber(source.relation, 0))
  const collected = asJson
    ? jsonArrayAggregate(item, asJson.kind, at, inputs)
    : arrayAggregate(item, at, inputs)
  const { type } = collected
  const aggregates = [{ ...collected, isDistinct: false, filter: null, order: [] }]
  const empty = inputs.environment.dialect === 'postgres' ? [] : '[]'
  const relation = statement.newRelation()
  const results = [
    columnAt(type, columnNumber(relation, 0)),
    { kind: 'constant', type, value: asJson ? null : empty } as const,
  ]
  const expression = { kind: 'call', type, function: FUNCTION.coalesce, args: results } as const
  const grouping = { keys: [], relation, aggregates, having: [], expansions: [], sets: null }
  const block = { ...blockOver(source, [{ name: 'array', expression }]), grouping }
  statement.labels.set(source.relation, {
    name: '',
    columns: [{ shown: column, expression: item, isSystem: false }],
  })
  const subquery = {
    kind: 'scalar',
    comparison: 0,
    operands: 0,
    query: statement.complete(block, first, at),
  } as const
  return callOf(statement, subquery, [], type, syntax)
}

/** The outer columns are arguments, so that the call shows everything that its result depends on. */
function callOf(
  statement: StatementBinding,
  subquery: Subquery,
  operands: readonly Expression[],
  type: SqlType,
  syntax: SubquerySyntax,
): Expression {
  const args = [...operands, ...subquery.query.outer]
  chargeNodes(statement.context.inputs, args.length)
  return {
    kind: 'call',
    type,
    function: FUNCTION.subquery,
    args,
    at: syntax.at,
    syntax,
    subquery: statement.subqueries.push(subquery) - 1,
  }
}

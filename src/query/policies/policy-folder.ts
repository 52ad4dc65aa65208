/**
 * PolicyFolder (D26): a partial evaluator. It computes all of a policy that does not depend on the row, expands its
 * functions, and turns its subqueries into sets. What is left has only columns, constants and immutable calls.
 *
 * An expression is folded as a *test* where NULL means the same as false. Indexes can then serve its result.
 */

import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import {
  type BoundQuery,
  type NumberedCall,
  queriesOf,
  type Source,
  type Subquery,
} from '../../sql/binder/bound-query.ts'
import { columnAt, columnNumber, indexOf, relationOf } from '../../sql/binder/column-numbers.ts'
import { notSupported, type SqlFailure } from '../../sql/errors/failure.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import { evaluateOnce } from '../../sql/expression/compile.ts'
import {
  type CallExpression,
  columnsOf,
  type Expression,
  nodesOf,
  type StatementContext,
} from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ResolvedRoutine } from '../../sql/expression/routine-access.ts'
import { fieldAt } from '../../sql/expression-binder/bind-containers.ts'
import { coerce, condition } from '../../sql/expression-binder/coerce.ts'
import { conjunction, conjunctsOf } from '../../sql/expression-binder/conditions.ts'
import type { StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { STEP_COST } from '../../sql/functions/costs.ts'
import { FUNCTION } from '../../sql/functions/function-numbers.ts'
import { aggregatesNamed, functionOf } from '../../sql/functions/function-table.ts'
import { partition, relationsIn } from '../../sql/planner/conjuncts.ts'
import type { StoredExpression } from '../../sql/schema/definition-parts.ts'
import type { Value } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { LiveFailure } from '../live/live-failure.ts'
import type { SetLease } from '../live/set-watches.ts'
import type { BoundPlan, PlanCache } from '../plan-cache.ts'
import { RoutineInvoker, type RoutineLanguage } from '../routines/invoker.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { type BoundCode, type BoundPolicy, onlySelectOf, readsServerState } from './bound-code.ts'
import { obstacles, type PolicyObstacle } from './obstacles.ts'
import {
  constant,
  distinctValues,
  FALSE,
  inSet,
  type JoinedRow,
  type JoinLeaf,
  keyOf,
  SetJoin,
  TRUE,
} from './set-join.ts'

/** One use of a BoundCode: the query itself, or one call of a function. */
interface FoldScope {
  readonly call: StatementCall
  readonly context: StatementContext
  readonly text: BoundCode
  readonly inputs: StatementInputs
  /** The arguments of a function, by the index of their input. */
  readonly args: ReadonlyMap<number, Expression>
  /** Is added to its relation numbers, so that those of all scopes differ. */
  readonly offset: number
  /** What stands for the columns of the subqueries in FROM, which are merged into their queries. */
  readonly columns: Map<number, Expression>
}

/** A query as one inner join. */
interface FlatQuery {
  readonly leaves: JoinLeaf[]
  readonly conjuncts: Expression[]
  /** It may have duplicate rows that the query lacks. */
  isDistinct: boolean
}

/** The rows of a FlatQuery, before the conjuncts that also use the columns of enclosing queries. */
interface OpenRows {
  readonly rows: readonly JoinedRow[]
  readonly own: ReadonlySet<number>
  readonly open: readonly Expression[]
}

/** The expression nodes of one filter, with those that are computed on the way. Functions can multiply them. */
const NODES_MAX = 100_000

export class PolicyFolder {
  readonly #call: StatementCall
  readonly #bodies: PlanCache<BoundCode>
  readonly #memory: QueryMemory
  readonly #join: SetJoin
  #relations = 0
  #nodes = 0
  /** The innermost one that is being folded. */
  #policy: BoundPolicy | undefined
  /** It is kept here, because a routine passes on only the failures of statements. */
  #refusal: LiveFailure | null = null

  constructor(call: StatementCall, bodies: PlanCache<BoundCode>, lease: SetLease) {
    this.#call = call
    this.#bodies = bodies
    this.#memory = call.reads.memory.open(call.options.principal)
    this.#join = new SetJoin(call, lease, this.#memory, () => this.#refuse(obstacles.largeSet()))
  }

  /** `bound` selects from one table. */
  *filterOf(bound: BoundPlan<BoundCode>): Pauses<Expression> {
    const { from } = bound.plan.query
    const policies = conjunction(from.kind === 'secured table' ? from.conditions : []) ?? TRUE
    try {
      return yield* this.#fold(policies, this.#scopeOf(this.#call, bound, new Map()), true)
    } catch (thrown) {
      throw this.#refusal ?? thrown
    } finally {
      this.#memory.release()
    }
  }

  #refuse({ reason, remedy }: PolicyObstacle): SqlFailure {
    const policy = this.#policy
    const subject = policy
      ? `policy "${policy.name}" of table "${policy.table}"`
      : 'the policies of its table'
    this.#refusal ??= new LiveFailure(
      'UNSUPPORTED',
      `A live query cannot follow ${subject}: ${reason}. ${remedy}`,
    )
    return notSupported('this policy in a live query')
  }

  #scopeOf(
    call: StatementCall,
    { plan: text, inputs }: BoundPlan<BoundCode>,
    args: FoldScope['args'],
  ): FoldScope {
    const offset = this.#relations
    this.#relations += text.relations
    const context = withoutClock(new GatewayContext(call.host, call), () => {
      throw this.#refuse(obstacles.clock)
    })
    return { call, context, text, inputs, args, offset, columns: new Map() }
  }

  #count(nodes: number): void {
    this.#nodes += nodes
    if (this.#nodes > NODES_MAX) throw this.#refuse(obstacles.largeFilter)
  }

  // --- Expressions ---

  *#fold(expression: Expression, scope: FoldScope, isTest = false): Pauses<Expression> {
    const around = this.#policy
    const policy = scope.text.policies.get(expression)
    this.#policy = policy ?? around
    if (policy?.readsServerState === true) throw this.#refuse(obstacles.serverState)
    if (!scope.call.host.scheduler.currentSlice.shouldContinue()) yield 'again'
    const isCall = expression.kind === 'call'
    const folded = isCall ? yield* this.#foldCall(expression, scope, isTest) : operandIn(scope, expression)
    this.#count(isCall ? 1 : nodesOf(folded))
    this.#policy = around
    return folded
  }

  *#foldAll(expressions: readonly Expression[], scope: FoldScope, isTest = false): Pauses<Expression[]> {
    const folded: Expression[] = []
    for (const expression of expressions) folded.push(yield* this.#fold(expression, scope, isTest))
    return folded
  }

  *#foldCall(call: CallExpression, scope: FoldScope, isTest: boolean): Pauses<Expression> {
    const { function: number } = call
    if (number === FUNCTION.and || number === FUNCTION.or)
      return yield* this.#foldConnective(call, scope, isTest)
    if (number === FUNCTION.case) return yield* this.#foldCase(call, scope, isTest)
    if (call.subquery !== undefined) return yield* this.#foldSubquery(call, scope, isTest)
    const args: Expression[] = []
    for (const arg of call.args) {
      const folded = yield* this.#fold(arg, scope, number === FUNCTION.isTrue)
      args.push(folded)
      if (number === FUNCTION.coalesce && folded.kind === 'constant' && folded.value !== null) break
    }
    if (call.routine !== undefined) return yield* this.#foldRoutine(call, args, scope, isTest)
    const { stability, name } = functionOf(number)
    const isFixed = args.every(({ kind }) => kind === 'constant')
    if (call.readsAccounts === true) throw this.#refuse(obstacles.serverState)
    if (stability !== 'always' && stability !== 'statement') throw this.#refuse(obstacles.volatile(name))
    if (stability === 'statement' && !isFixed) throw this.#refuse(obstacles.stableOnRow(name))
    if (number === FUNCTION.domainCheck && !isFixed) throw this.#refuse(obstacles.domain)
    if (!isFixed) return { ...call, args }
    scope.context.beginRow?.()
    const value = evaluateOnce({ ...call, args }, { values: [], context: scope.context })
    this.#memory.take(sizeOfValues([value]), 'A policy of a live query')
    return constant(call.type, value)
  }

  /** An operand that decides the result spares the later ones, which could fail. */
  *#foldConnective(call: CallExpression, scope: FoldScope, isTest: boolean): Pauses<Expression> {
    const decisive = call.function === FUNCTION.or
    const args: Expression[] = []
    for (const arg of call.args) {
      const folded = yield* this.#fold(arg, scope, isTest)
      const value = folded.kind === 'constant' ? (folded.value ?? (isTest ? false : null)) : null
      if (value === decisive) return constant(call.type, decisive)
      if (value === null) args.push(folded)
    }
    if (args.some(({ kind }) => kind !== 'constant') && args.length > 1) return { ...call, args }
    return args[0] ?? constant(call.type, !decisive)
  }

  /** Its arguments are pairs of a condition and a result, and then the result of ELSE. */
  *#foldCase(call: CallExpression, scope: FoldScope, isTest: boolean): Pauses<Expression> {
    const args: Expression[] = []
    let at = 0
    for (; at + 1 < call.args.length; at += 2) {
      const when = yield* this.#fold(call.args[at] as Expression, scope, true)
      if (when.kind !== 'constant')
        args.push(when, yield* this.#fold(call.args[at + 1] as Expression, scope, isTest))
      else if (when.value === true) break
    }
    const last = call.args[Math.min(at + 1, call.args.length - 1)] as Expression
    const otherwise = yield* this.#fold(last, scope, isTest)
    return args.length === 0 ? otherwise : { ...call, args: [...args, otherwise] }
  }

  // --- Functions ---

  *#foldRoutine(
    call: CallExpression,
    args: Expression[],
    scope: FoldScope,
    isTest: boolean,
  ): Pauses<Expression> {
    const routine = must(call.routine, 'routine of a call').resolved as ResolvedRoutine
    const nothing = constant(call.type, null)
    const required = routine.definition.isStrict ? args : []
    if (required.some((arg) => arg.kind === 'constant' && arg.value === null)) return nothing
    const result = yield* this.#inRoutine(routine, args, scope, (body, own) =>
      this.#scalar(body, own, isTest),
    )
    const guards = required.flatMap((arg) =>
      arg.kind === 'constant' ? [] : condition(FUNCTION.not, [condition(FUNCTION.isNull, [arg])]),
    )
    const guard = conjunction(guards)
    if (guard === null) return result
    if (isTest) return condition(FUNCTION.and, [guard, result])
    return { kind: 'call', type: call.type, function: FUNCTION.case, args: [guard, result, nothing] }
  }

  /** F26: `work` gets the body as a call would run it, with the privileges and the settings of the routine. */
  *#inRoutine<Result>(
    routine: ResolvedRoutine,
    given: readonly Expression[],
    caller: FoldScope,
    work: (body: BoundQuery, scope: FoldScope) => Pauses<Result>,
  ): Pauses<Result> {
    const unsuitable = (): SqlFailure => this.#refuse(obstacles.routine(routine.definition.name))
    const results: Result[] = []
    const open = ({ executor }: Parameters<RoutineLanguage>[0]): [BoundQuery, FoldScope] => {
      const body = onlySelectOf(routine, executor.definitions)
      if (body === null || routine.resultType.kind === 'record') throw unsuitable()
      const args = body.references.map(({ variable, field }) => {
        const arg = given[variable.slot]
        const fields = arg?.type.kind === 'record' ? arg.type.fields : []
        const at = field === null ? 0 : fields.findIndex(({ name }) => name === field)
        if (arg === undefined || at === -1) throw unsuitable()
        return field === null ? arg : fieldAt(arg, at)
      })
      const values = args.map((arg) => ({
        type: arg.type,
        value: arg.kind === 'constant' ? arg.value : null,
      }))
      const call = executor.callOf({ ...body.parsed, values })
      const bound = this.#bodies.get(call)
      const { query, assumed, uses } = bound.plan
      const byInput = new Map(args.map((arg, at) => [bound.inputs.literals + at, arg]))
      if (readsServerState(uses)) throw this.#refuse(obstacles.serverState)
      const isAssumed = [...byInput].some(([index, arg]) => arg.kind !== 'constant' && assumed.has(index))
      if (isAssumed || query.columns.length !== 1) throw unsuitable()
      const item = coerce(query.items[0] as Expression, routine.resultType, 'assignment', -1, bound.inputs)
      return [{ ...query, items: [item] }, this.#scopeOf(call, bound, byInput)]
    }
    const language: RoutineLanguage = function* (run) {
      results.push(yield* work(...open(run)))
      return null
    }
    yield* new RoutineInvoker(caller.call, 0, language).invoke(routine, [])
    return results[0] as Result
  }

  // --- Subqueries ---

  *#foldSubquery(call: CallExpression, scope: FoldScope, isTest: boolean): Pauses<Expression> {
    const {
      kind,
      query,
      comparison,
      operands: count,
    } = scope.text.subqueries[call.subquery as number] as Subquery
    if (kind === 'scalar') return yield* this.#scalar(query, scope, isTest)
    const flat = emptyJoin()
    if (kind === 'exists') {
      yield* this.#merge({ ...(yield* this.#withoutLimit(query, scope)), items: [] }, scope, flat)
      const exists = yield* this.#exists(flat, scope)
      if (isTest) return exists
      return exists.kind === 'constant'
        ? exists.value === true
          ? TRUE
          : FALSE
        : condition(FUNCTION.isTrue, [exists])
    }
    if (kind !== 'any' || (count > 1 && comparison !== FUNCTION.equal)) throw this.#refuse(obstacles.subquery)
    const operands = yield* this.#foldAll(call.args.slice(0, count), scope)
    const items = yield* this.#merge(query, scope, flat)
    const tests = operands.map((operand, at) => condition(comparison, [operand, items[at] as Expression]))
    if (isTest) {
      flat.conjuncts.push(...(yield* this.#foldAll(tests, plainScope(scope), true)))
      return yield* this.#exists(flat, scope)
    }
    // NOT IN tells NULL from false, as = ANY (array) does.
    const key = count === 1 ? keyOf(tests[0] as Expression, relationsOf(flat)) : undefined
    if (key === undefined) throw this.#refuse(obstacles.subquery)
    const rows = yield* this.#closedRows(flat, items)
    return yield* this.#fold(
      inSet(
        key[0],
        rows.flatMap((row) => row.slice(0, 1)),
      ),
      plainScope(scope),
    )
  }

  /** The test of whether the join has a row. Each equality with an enclosing query becomes a set. */
  *#exists(flat: FlatQuery, scope: FoldScope): Pauses<Expression> {
    const { rows, own, open } = yield* this.#openRows(flat, [])
    const [mixed, parts] = partition(open, (one) => relationsIn(one).some((relation) => own.has(relation)))
    const keys = mixed.map((one) => keyOf(one, own)).filter((key) => key !== undefined)
    for (const [outer, inner] of keys) parts.push(inSet(outer, yield* this.#join.valuesOf(inner, rows)))
    const plain = plainScope(scope)
    if (mixed.length === 0) parts.push(rows.length > 0 ? TRUE : FALSE)
    else if (mixed.length > 1 || keys.length === 0) {
      // The sets do not say which of their values belong together.
      const correlation = must(conjunction(mixed), 'correlation')
      const types = new Map<number, Expression['type']>()
      noteColumnTypes(correlation, types)
      const branches: Expression[] = []
      for (const row of rows) {
        const columns = new Map<number, Expression>()
        for (const [column, type] of types)
          if (row.has(column)) columns.set(column, constant(type, row.get(column) ?? null))
        branches.push(yield* this.#fold(correlation, { ...plain, columns }, true))
      }
      parts.push(condition(FUNCTION.or, branches))
    }
    return yield* this.#fold(condition(FUNCTION.and, parts), plain, true)
  }

  *#scalar(bound: BoundQuery, scope: FoldScope, isTest: boolean): Pauses<Expression> {
    const query = yield* this.#withoutLimit(bound, scope)
    const [item] = query.items as [Expression]
    const flat = emptyJoin()
    if (query.grouping !== null) return yield* this.#collected(query, scope, isTest)
    const { from, where, expansions } = query
    if (from.kind === 'values' && from.rows.length === 1 && where.length + expansions.length === 0) {
      yield* this.#merge({ ...query, items: [] }, scope, flat)
      return yield* this.#fold(item, scope, isTest)
    }
    const rows = yield* this.#closedRows(flat, yield* this.#merge(query, scope, flat))
    const [value = null, ...others] = distinctValues(rows.map(([first = null]) => first))
    if (others.length > 0) throw this.#refuse(obstacles.severalRows)
    return constant(item.type, value)
  }

  /** ARRAY (SELECT …) and array_agg(). */
  *#collected(query: BoundQuery, scope: FoldScope, isTest: boolean): Pauses<Expression> {
    const { keys, having, sets, relation, aggregates } = must(query.grouping, 'grouping')
    const [only, other] = aggregates
    const isArray = only !== undefined && aggregatesNamed('array_agg', 'postgres').includes(only.aggregate)
    if (!isArray || other || keys.length + having.length + only.order.length > 0 || sets || only.filter)
      throw this.#refuse(obstacles.subquery)
    const flat = emptyJoin()
    const items = yield* this.#merge({ ...query, grouping: null, items: only.args }, scope, flat)
    if (flat.isDistinct || items[0]?.type.kind === 'array' || query.expansions.length > 0)
      throw this.#refuse(obstacles.subquery)
    const all = (yield* this.#closedRows(flat, items)).map(([value = null]) => value)
    const values = only.isDistinct ? distinctValues(all) : all
    scope.columns.set(columnNumber(relation, 0), constant(only.type, values.length > 0 ? values : null))
    return yield* this.#fold(query.items[0] as Expression, scope, isTest)
  }

  /** For a query of which only the first row counts. */
  *#withoutLimit(query: BoundQuery, scope: FoldScope): Pauses<BoundQuery> {
    const limit = query.limit && (yield* this.#fold(query.limit, scope))
    return limit?.kind === 'constant' && Number(limit.value ?? 1) >= 1 ? { ...query, limit: null } : query
  }

  *#openRows({ leaves, conjuncts, ...rest }: FlatQuery, items: readonly Expression[]): Pauses<OpenRows> {
    const own = relationsOf({ leaves, conjuncts, ...rest })
    const [closed, open] = partition(conjuncts, (one) => relationsIn(one).every((it) => own.has(it)))
    return { rows: yield* this.#join.rowsOf(leaves, closed, [...open, ...items]), own, open }
  }

  /** The values of `items` in each row of a query that does not depend on enclosing ones. */
  *#closedRows(flat: FlatQuery, items: readonly Expression[]): Pauses<Value[][]> {
    const own = relationsOf(flat)
    if ([...flat.conjuncts, ...items].some((one) => relationsIn(one).some((it) => !own.has(it))))
      throw this.#refuse(obstacles.correlated)
    const { rows } = yield* this.#openRows(flat, items)
    const columns: Value[][] = []
    for (const item of items) columns.push(yield* this.#join.valuesOf(item, rows))
    return rows.map((_row, at) => columns.map((values) => values[at] ?? null))
  }

  *#rowsOf(query: BoundQuery, scope: FoldScope, into: FlatQuery): Pauses<Value[][]> {
    const flat = emptyJoin()
    const rows = yield* this.#closedRows(flat, yield* this.#merge(query, scope, flat))
    into.isDistinct ||= flat.isDistinct
    return rows
  }

  /** Adds the sources and conditions of a query to `flat`, and returns its items. */
  *#merge(query: BoundQuery, scope: FoldScope, flat: FlatQuery): Pauses<Expression[]> {
    const { grouping, limit, offset, write, distinct, windows, marks, order, expansions } = query
    const clauses = query.with.length + windows.length + marks.length + order.length
    if ((grouping ?? limit ?? offset ?? write) !== null || distinct?.isOn === true || clauses > 0)
      throw this.#refuse(obstacles.subquery)
    flat.isDistinct ||= distinct !== null
    yield* this.#mergeSource(query.from, scope, flat)
    flat.conjuncts.push(...(yield* this.#foldAll(query.where, scope, true)).flatMap(conjunctsOf))
    for (const { calls, ordinality } of expansions) {
      const [call, other] = calls
      if (call === undefined || other !== undefined || ordinality !== null)
        throw this.#refuse(obstacles.subquery)
      flat.leaves.push({
        relation: scope.offset + call.relation,
        rows: yield* this.#setOf(call, scope, flat),
      })
    }
    return yield* this.#foldAll(query.items, scope)
  }

  *#mergeSource(source: Source, scope: FoldScope, flat: FlatQuery): Pauses {
    if (source.kind === 'join') {
      if (source.type !== 'inner') throw this.#refuse(obstacles.subquery)
      yield* this.#mergeSource(source.left, scope, flat)
      yield* this.#mergeSource(source.right, scope, flat)
      flat.conjuncts.push(...(yield* this.#foldAll(source.on, scope, true)).flatMap(conjunctsOf))
      return
    }
    const relation = scope.offset + source.relation
    if (source.kind === 'table' || source.kind === 'secured table') {
      const { table } = source
      if (table.kind !== 'shared' || table.partitioning || source.isDeleted)
        throw this.#refuse(obstacles.table)
      const policies = source.kind === 'table' ? [] : yield* this.#foldAll(source.conditions, scope, true)
      flat.leaves.push({ relation, table, policies: policies.flatMap(conjunctsOf) })
      return
    }
    let items: readonly Expression[] = []
    if (source.kind === 'values' && source.rows.length === 1)
      items = yield* this.#foldAll(source.rows.flat(), scope)
    else if (source.kind === 'query' && !source.isBarrier)
      items = yield* this.#merge(source.query, scope, flat)
    else {
      // F28: no condition may enter a barrier.
      const isUnion = source.kind === 'set' && source.operator === 'union'
      if (!isUnion && source.kind !== 'query') throw this.#refuse(obstacles.subquery)
      flat.isDistinct ||= isUnion && !source.isAll
      const rows: Value[][][] = []
      for (const query of queriesOf(source)) rows.push(yield* this.#rowsOf(query, scope, flat))
      flat.leaves.push({ relation, rows: rows.flat() })
    }
    for (const [at, item] of items.entries()) scope.columns.set(columnNumber(source.relation, at), item)
  }

  /** The rows of a set-returning function. */
  *#setOf(call: NumberedCall, scope: FoldScope, flat: FlatQuery): Pauses<readonly (readonly Value[])[]> {
    const { callee } = call
    const args = yield* this.#foldAll(call.args, scope)
    if (args.some((arg) => columnsOf(arg).size > 0)) throw this.#refuse(obstacles.correlated)
    const values = args.map((arg) => (arg.kind === 'constant' ? arg.value : null))
    if (callee.isStrict && values.includes(null)) return []
    const routine = call.routine?.resolved as ResolvedRoutine | undefined
    if (routine)
      return yield* this.#inRoutine(routine, args, scope, (body, own) => this.#rowsOf(body, own, flat))
    if (callee.run !== undefined || !PLAIN_SETS.test(call.name))
      throw this.#refuse(obstacles.volatile(call.name))
    const { context } = scope
    const keep = (bytes: number): void => this.#memory.take(bytes, 'A policy of a live query')
    const rows: (readonly Value[])[] = []
    context.beginRow?.()
    for (const row of callee.rows(
      values,
      call,
      (steps) => context.meter?.charge(STEP_COST * steps),
      context,
      keep,
    )) {
      keep(sizeOfValues(row))
      if (rows.push(row) > limits.liveSetValues) throw this.#refuse(obstacles.largeSet())
    }
    return rows
  }
}

/** The set-returning functions that only take their arguments apart. */
const PLAIN_SETS =
  /^(unnest|generate_series|string_to_table|regexp_split_to_table|jsonb?_(array_el|each|object_k)\w*)$/

function emptyJoin(): FlatQuery {
  return { leaves: [], conjuncts: [], isDistinct: false }
}

function relationsOf({ leaves }: FlatQuery): ReadonlySet<number> {
  return new Set(leaves.map(({ relation }) => relation))
}

/** For an expression that has been folded already. */
function plainScope(scope: FoldScope): FoldScope {
  return { ...scope, offset: 0, columns: new Map() }
}

function operandIn({ args, inputs, columns, offset }: FoldScope, operand: Expression): Expression {
  const { type } = operand
  if (operand.kind === 'value')
    return args.get(operand.index) ?? constant(type, inputs.values[operand.index] ?? null)
  if (operand.kind !== 'column') return operand
  const { column } = operand
  return columns.get(column) ?? columnAt(type, columnNumber(offset + relationOf(column), indexOf(column)))
}

function noteColumnTypes(expression: Expression, types: Map<number, Expression['type']>): void {
  if (expression.kind === 'column') types.set(expression.column, expression.type)
  if (expression.kind === 'call') for (const arg of expression.args) noteColumnTypes(arg, types)
}

/** No event tells when the time makes a row visible or hides it. */
function withoutClock(context: GatewayContext, refuse: () => never): StatementContext {
  const { user, meter, clusterVersion, gateway } = context
  return {
    user,
    meter,
    clusterVersion,
    gateway,
    clock: { readClock: refuse },
    snowflakeId: refuse,
    uniqueBytes: refuse,
    spend: (steps) => context.spend(steps),
    beginRow: () => context.beginRow(),
    compileStored: (stored: StoredExpression) => context.compileStored(stored),
    get version() {
      return context.version
    },
    get catalogs() {
      return context.catalogs
    },
    get nowMicros() {
      return refuse()
    },
    takeClockMicros: refuse,
    get statementMicros() {
      return refuse()
    },
  }
}

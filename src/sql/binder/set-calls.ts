/** Binding of the set-returning functions in a select list, ORDER BY or GROUP BY. */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { recordOf } from '../expression-binder/bind-containers.ts'
import { matchByValue } from '../expression-binder/conditions.ts'
import { ExpressionIndex } from '../expression-binder/expression-index.ts'
import { isLazyCall } from '../expression-binder/hoist.ts'
import type { SetCall } from '../functions/set-function.ts'
import type { Expansion, NumberedCall } from './bound-query.ts'
import { columnAt, columnNumber, relationOf } from './column-numbers.ts'
import type { StatementBinding } from './statement.ts'

/** The calls of one query, without duplicates. */
export class SetCallList {
  readonly #statement: StatementBinding
  /** By relation. A call comes after the calls in its arguments. */
  readonly #calls = new Map<number, NumberedCall>()
  readonly #index: ExpressionIndex<NumberedCall>
  /** Each call of a volatile routine in the select list runs by itself. Later clauses refer to those calls. */
  isListComplete = false

  constructor(statement: StatementBinding) {
    this.#statement = statement
    this.#index = new ExpressionIndex(statement.context.inputs.values)
  }

  /** The callback for scopes. It returns the column of the call's values. */
  readonly collect = (call: SetCall): Expression => {
    const { name, columns, at } = call
    const [column, other] = columns
    const isPostgres = this.#statement.context.inputs.environment.dialect === 'postgres'
    if (column === undefined || (other !== undefined && !isPostgres)) {
      const hint = `it returns several columns, so call it in FROM: SELECT * FROM ${name}(…)`
      throw new SqlFailure('NOT_SUPPORTED', [`${name}() outside FROM`, hint], at)
    }
    this.#statement.isSimple = false
    const { relation } = this.#numbered(call)
    const fields = columns.map((one, i) => ({
      name: one.name,
      expression: columnAt(one.type, columnNumber(relation, i)),
    }))
    return other === undefined ? columnAt(column.type, columnNumber(relation, 0)) : recordOf(fields, at)
  }

  #numbered(call: SetCall): NumberedCall {
    const { callee, args, columns, routine } = call
    const { inputs } = this.#statement.context
    const bucket = this.#index.bucketOf(args, JSON.stringify(columns))
    const isShared = routine !== undefined && (this.isListComplete || !routine.isVolatile)
    const isSame = (other: SetCall): boolean =>
      isShared ? other.routine?.oid === routine.oid : other.callee === callee
    const known = bucket.find((other) => isSame(other) && matchByValue(other.args, args, inputs))
    if (known !== undefined) return known
    const numbered = { ...call, relation: this.#statement.newRelation() }
    bucket.push(numbered)
    this.#calls.set(numbered.relation, numbered)
    return numbered
  }

  /**
   * Returns the expansions that the grouping keys need, which run before the grouping, and the others. Throws if a call
   * is part of an item that could skip it, or if HAVING needs a call that runs after it.
   */
  expansions(
    keys: readonly Expression[],
    items: readonly Expression[],
    having: Expression | null,
  ): { readonly ofKeys: readonly Expansion[]; readonly ofItems: readonly Expansion[] } {
    if (this.#calls.size === 0) return { ofKeys: [], ofItems: [] }
    const all = [...this.#calls.values()]
    for (const one of [...keys, ...items, ...all.flatMap(({ args }) => args)]) this.#refuseSkipped(one)
    const early = new Set(this.#callsIn(keys))
    for (const { args } of early) for (const inner of this.#callsIn(args)) early.add(inner)
    const late = this.#callsIn(having === null ? [] : [having]).find((call) => !early.has(call))
    if (late !== undefined) throw new SqlFailure('NO_SET_HERE', [late.name, 'in HAVING'], late.at)
    return {
      ofKeys: this.#levels(all.filter((call) => early.has(call))),
      ofItems: this.#levels(all.filter((call) => !early.has(call))),
    }
  }

  isCalledIn(expression: Expression): boolean {
    return this.#callsIn([expression]).length > 0
  }

  #callsIn(expressions: readonly Expression[]): readonly NumberedCall[] {
    const columns = expressions.flatMap((expression) => [...columnsOf(expression)])
    return columns.flatMap((column) => this.#calls.get(relationOf(column)) ?? [])
  }

  #refuseSkipped(expression: Expression): void {
    if (expression.kind !== 'call') return
    if (isLazyCall(expression)) {
      const [call] = this.#callsIn([expression])
      if (call !== undefined) throw new SqlFailure('NO_SET_HERE', [call.name, 'in CASE or COALESCE'], call.at)
    } else for (const arg of expression.args) this.#refuseSkipped(arg)
  }

  /** Calls that are nested equally deeply run side by side. */
  #levels(calls: readonly NumberedCall[]): readonly Expansion[] {
    const levelOf = new Map<NumberedCall, number>()
    const levels: NumberedCall[][] = []
    for (const call of calls) {
      const level = this.#callsIn(call.args).reduce(
        (most, inner) => Math.max(most, 1 + (levelOf.get(inner) ?? -1)),
        0,
      )
      levelOf.set(call, level)
      if (level === levels.length) levels.push([])
      levels[level]?.push(call)
    }
    return levels.map((level) => ({ calls: level, ordinality: null }))
  }
}

/** Binding of GROUP BY and aggregates: rewrites expressions over rows into expressions over groups. */

import { SqlFailure } from '../errors/failure.ts'
import { callsVolatileRoutine } from '../expression/compile.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { matchByValue } from '../expression-binder/conditions.ts'
import { ExpressionIndex } from '../expression-binder/expression-index.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { assumeValues, type StatementInputs } from '../expression-binder/inputs.ts'
import { comparable, withText } from '../expression-binder/json-operands.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { groupingFunction } from '../functions/aggregates.ts'
import type { GroupingSetsSyntax } from '../parser/query-syntax.ts'
import { hasKind } from '../types/sql-type.ts'
import {
  aggregateArguments,
  type Grouping,
  type GroupingSets,
  leavesOf,
  mapExpansions,
  type NamedExpression,
  type QueryBlock,
} from './bound-query.ts'
import { mapWindow } from './bound-window.ts'
import { columnAt, columnNumber, indexOf, relationOf } from './column-numbers.ts'
import { expandGroupingSets, KEY_BYTES } from './grouping-sets.ts'
import type { StatementBinding } from './statement.ts'
import { versionColumnName } from './table-columns.ts'

/** Whether a query computes two of its expressions only once. */
export type IsRepeated = (a: Expression, b: Expression) => boolean

/** The aggregates of a query, without duplicates. Their results are the columns of `relation`. */
export class AggregateList {
  readonly relation: number
  readonly all: Aggregate[] = []
  /** Each aggregate in the select list calls its volatile routines itself. Later clauses refer to those aggregates. */
  isListComplete = false
  readonly #index: ExpressionIndex<number>
  readonly #isRepeated: IsRepeated

  /** `index` is empty, and compares inputs as `isRepeated` does. */
  constructor(relation: number, index: ExpressionIndex<number>, isRepeated: IsRepeated) {
    this.relation = relation
    this.#index = index
    this.#isRepeated = isRepeated
  }

  /** The callback for scopes. It returns the column of the aggregate's result. */
  readonly collect = (aggregate: Aggregate): Expression => {
    const args = aggregateArguments(aggregate)
    for (const argument of args) this.refuseIn(argument)
    const isSame = (known: Aggregate): boolean =>
      known.aggregate === aggregate.aggregate &&
      aggregateArguments(known).every((argument, i) => this.#isRepeated(argument, args[i] as Expression))
    const bucket = this.#index.bucketOf(args, formOf(aggregate))
    let at = bucket.find((index) => isSame(this.all[index] as Aggregate))
    if (at === undefined || (!this.isListComplete && args.some(callsVolatileRoutine))) {
      at = this.all.push(aggregate) - 1
      bucket.push(at)
    }
    return columnAt(aggregate.type, columnNumber(this.relation, at))
  }

  /** Throws if an expression that is evaluated before grouping contains one of the aggregates. */
  refuseIn(expression: Expression, at = -1): void {
    for (const column of columnsOf(expression)) {
      if (relationOf(column) !== this.relation) continue
      throw new SqlFailure('NO_AGGREGATE_HERE', [this.all[indexOf(column)]?.aggregate.names[0] ?? ''], at)
    }
  }
}

/** What distinguishes aggregates apart from their expressions. */
function formOf({ aggregate, isDistinct, args, filter, order }: Aggregate): string {
  const directions = order.map(({ isDescending, nullsFirst }) => [isDescending, nullsFirst])
  return [aggregate.names[0], isDistinct, args.length, filter === null, directions].join()
}

export interface GroupClauses extends Pick<Grouping, 'having' | 'expansions'> {
  readonly keys: readonly Expression[]
  readonly sets: GroupingSetsSyntax | null
  readonly aggregates: AggregateList
}

/** The keys of a grouping, without duplicates. */
class KeyList {
  readonly all: NamedExpression[] = []
  readonly #relation: number
  readonly #inputs: StatementInputs
  /**
   * The indexes of the keys that are not calls: columns by their numbers, and literals by identity. A literal elsewhere
   * keeps its value in the grouping sets that lack an equal key.
   */
  readonly #plain = new Map<number | Expression, number>()
  #calls: ExpressionIndex<number> | null = null
  /** The number of keys whose literals the plan already depends on. */
  #assumedKeys = 0

  constructor(statement: StatementBinding) {
    this.#relation = statement.newRelation()
    this.#inputs = statement.context.inputs
  }

  /** Returns the index of the key. */
  add(expression: Expression): number {
    const index = this.all.length
    const known = this.indexOf(expression)
    if (known !== undefined) return known
    if (expression.kind === 'call') {
      this.#calls ??= new ExpressionIndex(this.#inputs.values)
      this.#calls.bucketOf([expression]).push(index)
    } else this.#plain.set(expression.kind === 'column' ? expression.column : expression, index)
    const column = expression.kind === 'column' ? expression.column : columnNumber(this.#relation, index)
    this.all.push({ column, expression })
    return index
  }

  /** The key as the rows are grouped by it. */
  compared(index: number): NamedExpression {
    const key = this.all[index] as NamedExpression
    const expression = comparable(key.expression, this.#inputs)
    return expression === key.expression ? key : { column: columnNumber(this.#relation, index), expression }
  }

  indexOfColumn(column: number): number | undefined {
    return this.#plain.get(column)
  }

  /** In GROUPING(…), a literal means the one key that equals it. */
  indexOfEqual(literal: Expression): number | undefined {
    // With other literals, another key could be equal too.
    for (const { expression } of this.all.slice(this.#assumedKeys)) assumeValues(expression, this.#inputs)
    this.#assumedKeys = this.all.length
    const equal = this.all.filter(({ expression }) => matchByValue([expression], [literal], this.#inputs))
    return equal.length === 1 ? this.all.indexOf(equal[0] as NamedExpression) : undefined
  }

  indexOf(part: Expression): number | undefined {
    if (part.kind !== 'call') return this.#plain.get(part.kind === 'column' ? part.column : part)
    return this.#calls
      ?.bucketOf([part])
      .find((index) => matchByValue([(this.all[index] as NamedExpression).expression], [part], this.#inputs))
  }
}

/** Adds the grouping to a block. Throws SqlFailure if it uses a column that has no single value in a group. */
export function groupedBy(block: QueryBlock, clauses: GroupClauses, statement: StatementBinding): QueryBlock {
  const { meter } = statement.context.inputs
  const { relation, all: aggregates } = clauses.aggregates
  const keys = new KeyList(statement)
  const written = clauses.keys.map((key) => keys.add(key))
  const declared = keys.all.length
  const sets =
    clauses.sets === null ? [[...keys.all.keys()]] : expandGroupingSets(clauses.sets, written, meter)
  const groupings = groupingArguments(aggregates, keys)
  // If every set includes a table's primary key, every column of that table has one value per group.
  const isDetermined = new Map(
    leavesOf(block.from).map((leaf) => {
      const key = leaf.kind === 'table' ? leaf.table.primaryKey : []
      const isInAll = (id: number): boolean => {
        const index = keys.indexOfColumn(columnNumber(leaf.relation, id))
        return index !== undefined && sets.every((set) => set.includes(index))
      }
      return [leaf.relation, key.length > 0 && key.every(isInAll)]
    }),
  )
  const calls = clauses.expansions.flatMap((expansion) => expansion.calls)
  for (const call of calls) {
    for (const arg of call.args) clauses.aggregates.refuseIn(arg, call.at)
    isDetermined.set(call.relation, false)
  }
  const compared = keys.all.map((_key, i) => keys.compared(i))
  const overGroup = (part: Expression): Expression | null => {
    const key = keys.indexOf(part)
    if (key !== undefined) {
      const { column, expression } = compared[key] ?? (keys.all[key] as NamedExpression)
      const isConverted = part.type.kind === 'json' || hasKind(expression.type, 'collated')
      return withText(columnAt(isConverted ? expression.type : part.type, column), part.type)
    }
    if (part.kind !== 'column') return null
    const isAllowed = isDetermined.get(relationOf(part.column))
    if (isAllowed === false) {
      const call = calls.find((one) => one.relation === relationOf(part.column))
      throw new SqlFailure('UNGROUPED_COLUMN', [call?.name ?? nameOf(part.column, statement)])
    }
    if (isAllowed) keys.add(part)
    return part
  }
  const over = (expression: Expression): Expression => rewriteExpression(expression, overGroup)
  const items = block.items.map(over)
  const expansions = mapExpansions(block.expansions, over)
  const having = clauses.having.map(over)
  const windows = block.windows.map((window) => mapWindow(window, over))
  const dependent = [...keys.all.keys()].slice(declared)
  const { onGroupedByKey } = statement.context
  if (onGroupedByKey !== undefined) {
    const used = new Set(
      keys.all
        .slice(declared)
        .map(({ expression: part }) => part.kind === 'column' && relationOf(part.column)),
    )
    for (const leaf of leavesOf(block.from))
      if (leaf.kind === 'table' && used.has(leaf.relation)) onGroupedByKey(leaf.table, leaf.relation)
  }
  meter.hold(KEY_BYTES * sets.length * dependent.length)
  const isPlain = clauses.sets === null && groupings.size === 0
  const grouping = {
    keys: [...compared, ...keys.all.slice(declared)],
    relation,
    aggregates,
    having,
    expansions: clauses.expansions,
    sets: isPlain ? null : { keys: sets.map((set) => set.concat(dependent)), groupings },
  }
  return { ...block, items, windows, expansions, grouping }
}

/** The result of GROUPING(…) has one bit for each argument. */
const MAX_GROUPING_ARGUMENTS = 31

function groupingArguments(aggregates: readonly Aggregate[], keys: KeyList): GroupingSets['groupings'] {
  const groupings = new Map<number, readonly number[]>()
  aggregates.forEach(({ aggregate, args }, i) => {
    if (aggregate !== groupingFunction) return
    if (args.length > MAX_GROUPING_ARGUMENTS)
      throw new SqlFailure('GROUPING_TOO_WIDE', [`${MAX_GROUPING_ARGUMENTS}`])
    const indexes = args.flatMap((arg) => keys.indexOf(arg) ?? keys.indexOfEqual(arg) ?? [])
    if (indexes.length < args.length) throw new SqlFailure('GROUPING_ARGUMENT')
    groupings.set(i, indexes)
  })
  return groupings
}

function nameOf(column: number, { labels }: StatementBinding): string {
  const columns = labels.get(relationOf(column))?.columns ?? []
  return (
    columns.find(({ expression }) => expression.kind === 'column' && expression.column === column)?.shown
      .name ??
    versionColumnName(indexOf(column)) ??
    ''
  )
}

/**
 * Hashed EXISTS (P9). Under OR or in the select list, EXISTS cannot become a join. If it is correlated only by equality
 * and is going to run for many rows, its keys are read once into a hash table, like those of IN.
 */

import { type BoundQuery, blockOver, leavesOf } from '../binder/bound-query.ts'
import { columnUses } from './column-uses.ts'
import { joinConditions, relationsOfSource } from './conjuncts.ts'
import { BUILD_COST, RUN_COST } from './costs.ts'
import { hasWith, type SubqueryPlan } from './plan.ts'
import { columnsOfRelation, type Planning } from './planning.ts'
import { onlyFilters } from './table-query.ts'

const MIN_RUNS = 100
/** A larger hash table would probably be given up for its size. */
const MAX_ROWS = 50_000
const MAX_COST = 400_000

/** Returns null if the subquery has another form, or if running its ordinary plan `runs` times is cheaper. */
export function hashedExists(
  query: BoundQuery,
  fallback: SubqueryPlan,
  runs: number,
  planning: Planning,
): SubqueryPlan | null {
  if (runs < MIN_RUNS || query.isVolatile || !onlyFilters(query) || hasWith(fallback.root)) return null
  const own = relationsOfSource(query.from)
  const { keys, rest } = joinConditions(query.where, own)
  const positions = keys.map(([key]) =>
    query.outer.findIndex(({ column }) => key.kind === 'column' && key.column === column),
  )
  if (keys.length === 0 || positions.includes(-1) || keys.some(([, key]) => key.kind !== 'column'))
    return null
  const fields = keys.map(([, expression]) => ({ name: '', expression }))
  const all = { ...query, ...blockOver(query.from, fields), where: rest, outer: [] }
  const isCorrelated =
    leavesOf(all.from).some(({ kind }) => kind === 'work table') ||
    [...columnUses(all).keys()].some((relation) => !own.has(relation))
  if (isCorrelated || !planning.allows('hashed EXISTS')) return null
  const relation = planning.statement.newRelation()
  const root = planning.planQuery(all, relation, [], { planning, outer: new Map(), runs: 1 })
  const cost = planning.costOfWide(root.cost + BUILD_COST * root.rows)
  if (root.rows > MAX_ROWS || cost > Math.min(MAX_COST, (runs * RUN_COST) / 2)) return null
  const operandTypes = keys.map(([{ type }]) => type)
  return {
    ...fallback,
    root,
    columns: columnsOfRelation(all, relation),
    operandTypes,
    slots: [],
    isCacheable: true,
    hashed: { keys: positions, fallback },
  }
}

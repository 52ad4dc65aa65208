/**
 * Optional conditions (O5): a parameter switches a condition on or off, as in $1 IS NULL OR x = $1. The planner decides
 * the switch, so that an index can serve what is left. The plan then depends on the parameter, so this is done only for
 * columns that a key or index has.
 */

import type { Rewrite } from '../binder/rewrites.ts'
import { type CallExpression, columnsOf, type Expression } from '../expression/expression.ts'
import { condition } from '../expression-binder/coerce.ts'
import { branchesOf, comparisonOf, conjunctsOf } from '../expression-binder/conditions.ts'
import { isVolatile } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { indexedColumns } from '../schema/index-keys.ts'
import type { Value } from '../types/value.ts'
import type { ValueTest } from './index-matching.ts'

/** The most switches that one scan depends on. */
const MAX_TESTS = 32

const isTrue = (value: Value): boolean => value === true
const isFalse = (value: Value): boolean => value === false
const isNotTrue = (value: Value): boolean => value !== true
const isNotNull = (value: Value): boolean => value !== null

/** Returns conjuncts that select the same rows. They refer to columns by id. */
export function withoutOptional(
  conjuncts: readonly Expression[],
  table: TableDefinition,
  holds: ValueTest,
  allows: (rewrite: Rewrite) => boolean,
): readonly Expression[] {
  let tests = 0
  return conjuncts.flatMap((conjunct) => {
    if (conjunct.kind !== 'call') return conjunct
    let isWorthwhile: boolean | undefined
    const found = decided(conjunct, (part, test) => {
      if (part.kind !== 'value' || ++tests > MAX_TESTS) return false
      isWorthwhile ??= isIndexed(conjunct, table) && !isVolatile(conjunct) && allows('optional conditions')
      return isWorthwhile && holds(part, test)
    })
    return found === null ? conjunct : conjunctsOf(found)
  })
}

function isIndexed(conjunct: Expression, { primaryKey, indexes }: TableDefinition): boolean {
  const used = columnsOf(conjunct)
  return [primaryKey, ...indexes.map(indexedColumns)].some((ids) => [...ids].some((id) => used.has(id)))
}

/** Returns null if the condition has no switch that `holds` can decide. */
function decided(call: CallExpression, holds: ValueTest): Expression | null {
  const [first, second, third] = call.args
  if (first === undefined || second === undefined) return null
  if (call.function === FUNCTION.or) {
    const branches = branchesOf(call)
    const args = branches.filter((branch) => !holds(branch, isNotTrue))
    const decisive = args.length === 1 ? args[0] : args.find((branch) => holds(branch, isTrue))
    return decisive ?? (args.length > 0 && args.length < branches.length ? { ...call, args } : null)
  }
  if (call.function === FUNCTION.case && call.args.length === 3)
    return holds(first, isTrue) ? second : holds(first, isNotTrue) ? (third as Expression) : null
  if (first.kind !== 'column' || third !== undefined || comparisonOf(call) === null) return null
  if (call.function === FUNCTION.notEqual && first.type.kind === 'boolean')
    return holds(second, isFalse) ? first : holds(second, isTrue) ? condition(FUNCTION.not, [first]) : null
  const [given] = second.kind === 'call' && second.function === FUNCTION.coalesce ? second.args : []
  return given !== undefined && holds(given, isNotNull) ? { ...call, args: [first, given] } : null
}

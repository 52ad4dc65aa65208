/** Planning of a scan: the access path and the estimates for one table and the conditions on it. */

import type { TableSource } from '../binder/bound-query.ts'
import { indexOf, relationOf, renumbered } from '../binder/column-numbers.ts'
import { missingCompanions } from '../ddl/companions.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { condition } from '../expression-binder/coerce.ts'
import {
  conjunction,
  conjunctsOf,
  isSameExpression,
  usesOuterValue,
} from '../expression-binder/conditions.ts'
import { isVolatile } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { likePrefix } from '../functions/like.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { withPartitions } from '../schema/partitions.ts'
import { isSameType } from '../types/compatibility.ts'
import type { Value } from '../types/value.ts'
import { type AccessPath, type AccessRequest, chooseAccessPath } from './access-path.ts'
import { systemRowCount } from './catalog-estimator.ts'
import { usesCollation } from './companion-matching.ts'
import { testOfInputs } from './index-matching.ts'
import { withoutOptional } from './optional-conditions.ts'
import type { ScanNode } from './plan.ts'
import type { Planning } from './planning.ts'

export function planScan(
  { relation, table, isDeleted }: TableSource,
  conjuncts: readonly Expression[],
  { order, take, requiresOrder = false }: Pick<AccessRequest, 'order' | 'take' | 'requiresOrder'>,
  planning: Planning,
): ScanNode {
  const { rowsOf, inputs, definitions, isSerializable } = planning.statement.context
  const byId = (expression: Expression): Expression =>
    relation === 0 ? expression : renumbered(expression, indexOf)
  const isSystem = table.kind === 'system'
  const tableRows = isSystem
    ? systemRowCount(table, definitions)
    : withPartitions(definitions, table).reduce((rows, { id }) => rows + rowsOf(id), 0)
  planning.sizes.set(relation, { rows: tableRows, table })
  const holds = testOfInputs(inputs, planning.taken)
  const conditions = withoutOptional(conjuncts.map(byId), table, holds, (rewrite) => planning.allows(rewrite))
  const filter = conjunction(conditions)
  const isOwn = order?.every(({ expression }) =>
    [...columnsOf(expression)].every((column) => relationOf(column) === relation),
  )
  const estimator = planning.estimatorOf(table)
  const request: AccessRequest = {
    tableRows,
    where: planning.allows('key ranges') ? filter : null,
    order:
      isOwn === false || (isSystem && order !== null && order.length > 0)
        ? UNKNOWN_ORDER
        : (order?.map((key) => ({ ...key, expression: byId(key.expression) })) ?? null),
    take,
    requiresOrder,
    isKeyOrderOptional: inputs.environment.dialect === 'postgres',
    estimator,
    isSerializable,
    references: planning.referencesTo(relation),
    unionWork: planning.unionWork,
    allows: isSystem || isDeleted ? undefined : (rewrite) => planning.allows(rewrite),
    hasBeginning: (pattern) => holds(pattern, hasPrefix),
    holds,
    extremeOf: (number, values) => extremeOf(number, values, planning),
  }
  const path = chooseAccessPath(isDeleted ? { ...table, indexes: [] } : table, request)
  if (!isDeleted) requestCompanion(table, request, planning)
  const rows =
    path.rows <= 1 ? 1 : Math.max(1, Math.min(path.rows, tableRows * estimator.ofConditions(conditions)))
  const isRepeatable = !isSystem && !conjuncts.some(isVolatile)
  return {
    kind: 'scan',
    relation,
    table,
    isDeleted,
    access: path,
    filter,
    isRepeatable,
    rows,
    cost: path.cost,
  }
}

/** A smaller table is sorted in about a millisecond, which is not worth the cost of another index to its writers. */
const MIN_COMPANION_ROWS = 1_000

/** D19: asks for a missing companion if the scan would use it. */
function requestCompanion(table: TableDefinition, request: AccessRequest, planning: Planning): void {
  const { context } = planning.statement
  const { tableRows, where, order } = request
  const parts = [where, ...(order ?? []).map(({ expression }) => expression)]
  if (tableRows < MIN_COMPANION_ROWS || !parts.some((part) => part && usesCollation(part))) return
  const missing = missingCompanions(context.definitions, table, context.inputs.environment.clusterVersion)
  if (missing.length === 0) return
  const { index } = chooseAccessPath({ ...table, indexes: [...table.indexes, ...missing] }, request)
  if (index?.companionOf !== undefined && missing.includes(index))
    context.requestCompanion?.(table.id, index.companionOf)
}

const hasPrefix = (pattern: Value): boolean => likePrefix(pattern) !== ''

/** Units of the cost meter for each condition of a table that a join might look up. */
const CONDITION_COST = 600

/** The path that finds the rows of a scan for which each of `operands` equals its value. */
export function lookupPath(
  scan: ScanNode,
  operands: readonly Expression[],
  values: readonly Expression[],
  planning: Planning,
): AccessPath {
  const { table, relation, filter } = scan
  const keys = operands.map((operand, at) =>
    condition(FUNCTION.equal, [renumbered(operand, indexOf), values[at] as Expression]),
  )
  const filters = filter === null ? [] : conjunctsOf(filter)
  planning.charge(CONDITION_COST * filters.length)
  // Ordering joins asks for the same lookups hundreds of times.
  const known = planning.lookupPaths.get(scan) ?? new Map<Expression, AccessPath>()
  const wanted = condition(FUNCTION.and, keys)
  for (const [other, path] of known) if (isSameExpression(other, wanted)) return path
  const holds = testOfInputs(planning.statement.context.inputs, planning.taken)
  const path = chooseAccessPath(table, {
    tableRows: scan.access.tableRows,
    where: conjunction(keys.concat(filters)),
    order: null,
    take: Number.POSITIVE_INFINITY,
    joinKeys: values,
    estimator: planning.estimatorOf(table),
    references: planning.referencesTo(relation),
    allows: table.kind === 'system' ? undefined : (rewrite) => planning.allows(rewrite),
    holds: (part, test) => !values.includes(part) && holds(part, test),
  })
  planning.lookupPaths.set(scan, known.set(wanted, path))
  return path
}

const MAX_EXTREME_VALUES = 8

/** Hoists the LEAST or GREATEST of hoisted values. Outer values are not known that early, so they must all be one. */
function extremeOf(number: number, values: readonly Expression[], { taken }: Planning): Expression | null {
  const [first] = values
  if (first === undefined || values.length > MAX_EXTREME_VALUES) return null
  if (values.every((value) => isSameExpression(value, first))) return first
  const sourceOf = (value: Expression): Expression | undefined =>
    value.kind === 'value' && !usesOuterValue(value) ? taken[value.index] : undefined
  // D19: in (a, b) > (x, y), only the inequality of a is collated, but its equality limits the same key.
  const model = values.find(({ type }) => type.kind === 'collated') ?? first
  const [{ type }, conversion] = [model, sourceOf(model)]
  const args = values.map((value) => {
    const source = sourceOf(value)
    if (isSameType(value.type, type)) return source
    const isCollated = conversion?.kind === 'call' && conversion.function === FUNCTION.collated
    return isCollated && source?.type.kind === 'text'
      ? { ...conversion, args: conversion.args.with(0, source) }
      : undefined
  })
  if (!args.every((arg) => arg !== undefined)) return null
  if (args.every((arg) => isSameExpression(arg, args[0] as Expression))) return model
  return { kind: 'value', type, index: taken.push({ kind: 'call', type, function: number, args }) - 1 }
}

/** An order that no access path has. */
const UNKNOWN_ORDER: AccessRequest['order'] = [
  {
    expression: { kind: 'constant', type: { kind: 'boolean' }, value: null },
    isDescending: false,
    nullsFirst: false,
  },
]

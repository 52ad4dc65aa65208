/**
 * The check for definitions that keep the wrong results of an earlier release (binder/outdated-expressions.ts).
 *
 * Releases up to cluster version 17 also took a NULL char(n) for an empty string in a pattern
 * (expression-binder/padding.ts). A gateway expression no longer has that error, but its stored values may.
 */

import { bindStored } from '../../sql/binder/gateway-expression.ts'
import { correctedExpression } from '../../sql/binder/outdated-expressions.ts'
import { columnOrder } from '../../sql/binder/partition-map.ts'
import { ignoresCollation } from '../../sql/ddl/collated-keys.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import type { Expression, StatementContext } from '../../sql/expression/expression.ts'
import { hasNondeterministicCollation } from '../../sql/expression-binder/collated-operands.ts'
import { hasCall, maySuspend } from '../../sql/expression-binder/hoist.ts'
import { operandsWithoutNull } from '../../sql/expression-binder/padding.ts'
import { functionOf } from '../../sql/functions/function-table.ts'
import { CONTAINER } from '../../sql/functions/postgres/container-numbers.ts'
import { printName } from '../../sql/names/print-name.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import {
  type ColumnDefinition,
  type Definitions,
  liveColumns,
  ownChecks,
  type StoredExpression,
  storedColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { declaredIndex, hiddenColumnsOf, isGateway } from '../../sql/schema/gateway-expressions.ts'
import { indexExpressions, isCompanion } from '../../sql/schema/index-keys.ts'
import type { DomainDefinition } from '../../sql/schema/objects.ts'
import { compareValues } from '../../sql/types/compare.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { type DatabaseProblem, outdatedExpression, outdatedIndex } from './problems.ts'

const ADD_AGAIN = 'Drop the constraint, and add it again.'

export interface CheckedSchema {
  readonly definitions: Definitions
  readonly environment: SqlEnvironment
}

export function outdatedInTable(table: TableDefinition, around: CheckedSchema): DatabaseProblem[] {
  const mayBeNull = (operand: Expression): boolean =>
    operand.kind !== 'column' || columnOf(table, operand.column).isNullable
  const isCorrected = (stored: StoredExpression): boolean =>
    correctedExpression(stored, table.namespace, around) !== null
  const isWrong = (stored?: StoredExpression): boolean =>
    stored !== undefined && (operandsWithoutNull(stored).some(mayBeNull) || isCorrected(stored))
  const checks = ownChecks(table)
    .filter(({ condition }) => isWrong(condition))
    .map(({ name }) => outdatedExpression(`the check constraint ${printName(name)}`, ADD_AGAIN))
  const columns = liveColumns(table)
    .filter(({ generated }) => isWrong(generated))
    .map(({ name }) =>
      outdatedExpression(`the generated column ${printName(name)}`, 'Drop the column, and add it again.'),
    )
  const defaults = liveColumns(table)
    .filter((column) => column.default !== null && isCorrected(column.default))
    .map(({ name }) =>
      outdatedExpression(`the default of the column ${printName(name)}`, 'Repeat its SET DEFAULT.'),
    )
  // Even without NULLs, no query matches such an index any more.
  const indexes = table.indexes
    .filter((index) => index.state === 'ready' && !isCompanion(index))
    .filter(
      (index) =>
        ignoresCollation(table, index, around.environment) ||
        indexExpressions(declaredIndex(table, index)).some(
          (stored) => operandsWithoutNull(stored).length > 0 || isCorrected(stored),
        ),
    )
    .map((index) => outdatedIndex(table, index))
  const filters = around.definitions.objects
    .filter((object) => object.kind === 'topic')
    .flatMap(({ name, sources }) =>
      sources
        .filter((source) => source.table === table.oid && isWrong(source.filter))
        .map(({ op }) =>
          outdatedExpression(
            `the ${op.toUpperCase()} filter of the topic ${printName(name)}`,
            'Drop the source from the topic, and add it again.',
          ),
        ),
    )
  return [...checks, ...columns, ...defaults, ...indexes, ...filters, ...outdatedKeys(table, around)]
}

/** Earlier releases compare these keys by their bytes, whatever collations they have. */
function outdatedKeys(table: TableDefinition, { definitions }: CheckedSchema): DatabaseProblem[] {
  const { partitioning, primaryKey } = table
  const problems: DatabaseProblem[] = []
  if (primaryKey.some((id) => hasNondeterministicCollation(columnOf(table, id).type)))
    problems.push(outdatedExpression('the primary key', 'Replace it with a unique constraint.'))
  const isBytewise = partitioning?.strategy === 'range' && partitioning.orders === undefined
  if (isBytewise && partitioning.columns.some((id) => columnOrder(table, id, definitions) !== ''))
    problems.push(
      outdatedExpression(
        'the partition key',
        'Its bounds are in the order of bytes. Create the table and its partitions again, and copy the rows with INSERT … SELECT.',
      ),
    )
  return problems
}

export function outdatedInDomain(
  { checks, namespace }: DomainDefinition,
  around: CheckedSchema,
): DatabaseProblem[] {
  return checks
    .filter(
      ({ condition }) =>
        operandsWithoutNull(condition).length > 0 || correctedExpression(condition, namespace, around),
    )
    .map(({ name }) => outdatedExpression(`the constraint ${printName(name)} of the domain`, ADD_AGAIN))
}

export interface RecomputedColumn {
  readonly column: ColumnDefinition
  /** Whether the row has the value that the column's expression gives today. Throws SqlFailure. */
  isCurrent(row: Tuple, context: StatementContext): boolean
}

/** The generated and hidden columns whose values the error may have affected, unless they call a routine. */
export function recomputedColumns(table: TableDefinition, around: CheckedSchema): RecomputedColumn[] {
  return storedColumns(table).flatMap((column) => {
    if (!isGateway(column.generated) || column.generated.gateway.isMutable) return []
    const index = table.indexes.find((each) => hiddenColumnsOf(table, each).includes(column))
    const own = bindStored(column.generated, around)
    if (maySuspend(own.expression) || !matchesCharacters(own.expression)) return []
    // F15: a hidden key is NULL where its index's predicate does not hold.
    const predicate =
      index?.predicate && index.columns.includes(column.id) && bindStored(index.predicate, around)
    const isCurrent: RecomputedColumn['isCurrent'] = (row, context) => {
      if (predicate && predicate.evaluate(row, { values: predicate.values, context }) !== true) return true
      const [stored, value] = [row.at(column.id), own.evaluate(row, { values: own.values, context })]
      return stored === null || value === null ? stored === value : compareValues(stored, value) === 0
    }
    return { column, isCurrent }
  })
}

/** Whether it has a pattern operator whose operand comes from a char(n). */
function matchesCharacters(expression: Expression): boolean {
  const hasCharacters = (part: Expression): boolean =>
    ('variant' in part.type && part.type.variant === 'bpchar') ||
    (part.kind === 'call' && part.args.some(hasCharacters))
  const quantified: readonly number[] = [CONTAINER.quantified, CONTAINER.quantifiedAtGateway]
  return hasCall(
    expression,
    (call) =>
      (quantified.includes(call.function) || /like|~/.test(functionOf(call.function).name)) &&
      hasCharacters(call),
  )
}

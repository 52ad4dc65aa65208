/** Partition keys and bounds (F23): how DDL evaluates them, and the hidden checks by which replicas enforce them. */

import { must } from '../../lib/assert.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { columnAt } from '../binder/column-numbers.ts'
import { boundOfPartition, compareLimits, keyConverterOf } from '../binder/partition-map.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type Expression, uncollated } from '../expression/expression.ts'
import { condition } from '../expression-binder/coerce.ts'
import { comparisonOrder, inOrder } from '../expression-binder/collated-operands.ts'
import { withWrittenCollation } from '../expression-binder/collation.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { keyHashOf, PARTITION_HASH } from '../functions/postgres/partition-hash.ts'
import { IN_PARTITION_KEY } from '../names/qualifiers.ts'
import type { BoundSyntax, PartitionKeySyntax, WrittenExpression } from '../parser/syntax.ts'
import { columnOf } from '../rows/layout.ts'
import { checkTextLength } from '../rows/text-length.ts'
import type { CollationScope } from '../schema/collations.ts'
import type { CheckDefinition, ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import type { PartitionBound, RangeLimit } from '../schema/definition-parts.ts'
import { uncollatedValue } from '../types/collated-parts.ts'
import { compareValues } from '../types/compare.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { BOOLEAN } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { refuseNondeterministic } from './collated-keys.ts'
import { keyColumn } from './columns.ts'
import { type DdlContext, storedDefault, valueForExistingRows } from './stored-expression.ts'

/** No statement can give this name to a constraint. */
const BOUND_NAME = '\0bound'
/** PostgreSQL's limit. */
const KEYS_MAX = 32

const FALSE: Expression = { kind: 'constant', type: BOOLEAN, value: false }

export function invalidPartitioning(message: string, at = -1): SqlFailure {
  return new SqlFailure('INVALID_PARTITIONING', [message], at)
}

export function invalidChange(message: string, at = -1, hint = ''): SqlFailure {
  return new SqlFailure('INVALID_PARTITION_CHANGE', [message, hint], at)
}

/** Makes a new table partitioned. Its check lets no path store a row in it. Throws SqlFailure. */
export function withPartitionKey(
  table: TableDefinition,
  { strategy, columns: names, at }: PartitionKeySyntax,
  scope: CollationScope,
): TableDefinition {
  if (table.kind !== 'shared')
    throw new SqlFailure('NOT_SUPPORTED', [`a partitioned ${table.kind.toUpperCase()} table`, ''], at)
  if (strategy === 'list' && names.length > 1)
    throw invalidPartitioning('cannot use "list" partition strategy with more than one column', at)
  if (names.length > KEYS_MAX)
    throw new SqlFailure('SCHEMA_LIMIT', ['columns in a partition key', `${KEYS_MAX}`, 'of PostgreSQL'], at)
  const columns = names.map((name) => {
    const { id, type, generated } = keyColumn(table.columns, name, 'postgres', IN_PARTITION_KEY)
    refuseNondeterministic(type, 'partition keys', name.at)
    if (generated !== undefined)
      throw invalidPartitioning('cannot use generated column in partition key', name.at)
    if (strategy === 'hash' && keyHashOf(type) === undefined)
      throw new SqlFailure(
        'NOT_SUPPORTED',
        [`the type ${postgresTypeText(type)} in a hash partition key`, ''],
        name.at,
      )
    if (type.kind !== 'array' && type.kind !== 'record') return id
    const what = type.kind === 'array' ? 'an array' : 'a composite type'
    throw new SqlFailure('NOT_SUPPORTED', [`${what} in a partition key`, ''], name.at)
  })
  const hasOrders = strategy === 'range' && scope.environment.clusterVersion >= RELEASE_19_LEVEL
  const orders =
    hasOrders &&
    columns.map((id, i) => {
      const [key, written] = [columnAt(columnOf(table, id).type, id), names[i]?.collation]
      return comparisonOrder([written ? withWrittenCollation(key, written, scope) : key], 'order', scope)
    })
  return withBoundCheck(
    { ...table, partitioning: { strategy, columns, revision: 0, ...(orders && { orders }) } },
    FALSE,
    false,
  )
}

export function keyColumnsOf(parent: TableDefinition): readonly ColumnDefinition[] {
  return must(parent.partitioning, 'partition key').columns.map((id) => columnOf(parent, id))
}

/** Throws SqlFailure. */
export function evaluateBound(syntax: BoundSyntax, parent: TableDefinition, ddl: DdlContext): PartitionBound {
  const bound = { kind: syntax.kind, values: [], from: [], to: [] }
  const columns = keyColumnsOf(parent)
  const strategy = parent.partitioning?.strategy
  if (syntax.kind === 'default') {
    if (strategy !== 'hash') return bound
    throw invalidChange('a hash-partitioned table may not have a default partition', syntax.at)
  }
  if (syntax.kind !== strategy)
    throw invalidChange(`invalid bound specification for a ${strategy} partition`, syntax.at)
  if (syntax.kind === 'hash') {
    const { modulus, remainder, at } = syntax
    if (modulus === 0)
      throw invalidChange('modulus for hash partition must be an integer value greater than zero', at)
    if (remainder >= modulus)
      throw invalidChange('remainder for hash partition must be less than modulus', at)
    return { ...bound, modulus, remainder }
  }
  if (syntax.kind === 'list') {
    const all = syntax.values.map((written) => evaluateValue(written, columns[0] as ColumnDefinition, ddl))
    const sorted = [...all.keys()].sort((a, b) => compareNullable(all[a] as Value, all[b] as Value))
    const repeated = new Set(
      sorted.filter(
        (at, i) => i > 0 && compareNullable(all[at] as Value, all[sorted[i - 1] as number] as Value) === 0,
      ),
    )
    return { ...bound, values: all.filter((_value, at) => !repeated.has(at)) }
  }
  const limitsOf = (list: readonly WrittenExpression[], word: string): readonly RangeLimit[] => {
    if (list.length !== columns.length)
      throw invalidChange(`${word} must specify exactly one value per partitioning column`, syntax.at)
    const limits = list.map((written, at) => {
      const { kind, value } = evaluateLimit(written, columns[at] as ColumnDefinition, ddl)
      return { kind, value: keyConverterOf(parent, at)(value) }
    })
    const open = limits.findIndex(({ kind }) => kind !== 'value')
    const kind = limits[open]?.kind.toUpperCase()
    if (open === -1 || limits.slice(open).every((limit) => limit.kind === limits[open]?.kind)) return limits
    throw new SqlFailure(
      'PARTITION_MISMATCH',
      [`every bound following ${kind} must also be ${kind}`],
      syntax.at,
    )
  }
  return { ...bound, from: limitsOf(syntax.from, 'FROM'), to: limitsOf(syntax.to, 'TO') }
}

function compareNullable(a: Value, b: Value): number {
  return a === null || b === null ? Number(a === null) - Number(b === null) : compareValues(a, b)
}

function evaluateLimit(written: WrittenExpression, column: ColumnDefinition, ddl: DdlContext): RangeLimit {
  const { expression } = written
  const word = expression.kind === 'column' && expression.table === '' ? expression.name : ''
  if (word === 'minvalue' || word === 'maxvalue') return { kind: word, value: null }
  const value = evaluateValue(written, column, ddl)
  if (value === null) throw invalidPartitioning('cannot specify NULL in range bound', expression.at)
  return { kind: 'value', value }
}

function evaluateValue(written: WrittenExpression, column: ColumnDefinition, ddl: DdlContext): Value {
  const stored = storedDefault(written, column.type, ddl, true)
  const value = stored && valueForExistingRows(stored, ddl)
  if (value === undefined)
    throw new SqlFailure('NOT_SUPPORTED', ['this function in a partition bound', ''], written.expression.at)
  checkTextLength(value, column)
  return value
}

/** Throws SqlFailure unless a partition of this name and bound can join `siblings`. */
export function checkBoundIsFree(
  name: string,
  bound: PartitionBound,
  siblings: readonly TableDefinition[],
): void {
  const { kind, values, from, to, modulus = 1, remainder = 0 } = bound
  if (
    siblings
      .map(boundOfPartition)
      .some(({ modulus: other = 1 }) => other % modulus !== 0 && modulus % other !== 0)
  )
    throw invalidPartitioning('every hash partition modulus must be a factor of the next larger modulus')
  if (kind === 'range' && compareLimits(from, to) >= 0)
    throw invalidPartitioning(`empty range bound specified for partition "${name}"`)
  const sorted = values.toSorted(compareNullable)
  const isListed = (value: Value): boolean => {
    let [low, high] = [0, sorted.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (compareNullable(sorted[middle] as Value, value) < 0) low = middle + 1
      else high = middle
    }
    return low < sorted.length && compareNullable(sorted[low] as Value, value) === 0
  }
  const overlaps = (other: PartitionBound): boolean => {
    if (other.kind !== kind) return false
    if (kind === 'hash')
      return (remainder - (other.remainder ?? 0)) % Math.min(modulus, other.modulus ?? 1) === 0
    if (kind === 'range') return compareLimits(from, other.to) < 0 && compareLimits(other.from, to) < 0
    return kind === 'default' || other.values.some(isListed)
  }
  const other = siblings.find((sibling) => overlaps(boundOfPartition(sibling)))
  if (other === undefined) return
  const conflict = kind === 'default' ? 'conflicts with existing default' : 'would overlap'
  throw invalidPartitioning(`partition "${name}" ${conflict} partition "${other.name}"`)
}

/**
 * Gives a partition the check of its bound. That of a default partition rejects the rows of all `siblings`. With
 * `hasRows`, the rows must be validated against it.
 */
export function withBound(
  partition: TableDefinition,
  parent: TableDefinition,
  siblings: readonly TableDefinition[],
  hasRows: boolean,
): TableDefinition {
  const keys = keyColumnsOf(parent).map(({ name }, at) => {
    const own = partition.columns.find((column) => column.name === name && column.droppedIn === 0)
    const key = columnAt(must(own, 'key column of a partition').type, own?.id ?? 0)
    return inOrder(key, parent.partitioning?.orders?.[at] ?? '')
  })
  const bound = boundOfPartition(partition)
  if (bound.kind === 'hash') return withBoundCheck(partition, hasRemainder(keys, bound), hasRows)
  if (bound.kind !== 'default') return withBoundCheck(partition, inBounds(keys, [bound]), hasRows)
  const others = siblings.map(boundOfPartition).filter(({ kind }) => kind !== 'default')
  return withBoundCheck(partition, not(inBounds(keys, others)), hasRows)
}

/** The check of a bound as it would be written, without the conversions for its collations. */
export function withoutOrders(check: Expression): Expression {
  return rewriteExpression(check, (part) => {
    const [key, limit] = part.kind === 'call' ? part.args : []
    if (key?.type.kind !== 'collated' || limit?.kind !== 'constant') return null
    return { ...part, args: [uncollated(key), constantOf(uncollated(key), uncollatedValue(limit.value))] }
  })
}

export function withoutBound(table: TableDefinition): TableDefinition {
  return { ...table, checks: table.checks.filter(({ isBound }) => !isBound) }
}

function withBoundCheck(table: TableDefinition, expression: Expression, hasRows: boolean): TableDefinition {
  const check: CheckDefinition = {
    name: BOUND_NAME,
    dialect: 'postgres',
    condition: { expression, values: [] },
    state: hasRows ? 'checking' : 'ready',
    problem: '',
    isBound: true,
  }
  return { ...table, checks: [...withoutBound(table).checks, check] }
}

function hasRemainder(
  keys: readonly Expression[],
  { modulus = 1, remainder = 0 }: PartitionBound,
): Expression {
  const [int, bigint] = [{ kind: 'int' }, { kind: 'bigint' }] as const
  const hash = keys.reduce<Expression>(
    (before, key) => ({ kind: 'call', type: bigint, function: PARTITION_HASH.add, args: [before, key] }),
    { kind: 'constant', type: bigint, value: 0 },
  )
  const args = [hash, { kind: 'constant', type: int, value: modulus } as const]
  const found: Expression = { kind: 'call', type: int, function: PARTITION_HASH.remainder, args }
  return condition(FUNCTION.equal, [found, constantOf(found, remainder)])
}

/** The result is never NULL, which would pass a check. */
function inBounds(keys: readonly Expression[], bounds: readonly PartitionBound[]): Expression {
  const [key] = keys as [Expression]
  const isNull = (column: Expression): Expression => condition(FUNCTION.isNull, [uncollated(column)])
  const listed = bounds.flatMap(({ values }) => values)
  const constants = listed.filter((value) => value !== null).map((value) => constantOf(key, value))
  const inList = condition(constants.length === 1 ? FUNCTION.equal : FUNCTION.in, [key, ...constants])
  if (listed.includes(null)) return any([isNull(key), ...(constants.length === 0 ? [] : [inList])])
  const ranges = joinedRanges(bounds).map(({ from, to }) => [
    ...beyond(keys, from, FUNCTION.greater, FUNCTION.greaterOrEqual),
    ...beyond(keys, to, FUNCTION.less, FUNCTION.less),
  ])
  const alternatives = constants.length > 0 ? [[inList]] : ranges
  if (alternatives.length === 0) return FALSE
  const [only = [], other] = alternatives
  return all([...keys.map((column) => not(isNull(column))), ...(other ? [any(alternatives.map(all))] : only)])
}

/** The check of a default partition stays short, however many adjacent ranges there are. */
function joinedRanges(bounds: readonly PartitionBound[]): readonly PartitionBound[] {
  const joined: PartitionBound[] = []
  const ranges = bounds.filter(({ kind }) => kind === 'range').sort((a, b) => compareLimits(a.from, b.from))
  for (const range of ranges) {
    const last = joined.at(-1)
    if (last === undefined || compareLimits(last.to, range.from) !== 0) joined.push(range)
    else joined[joined.length - 1] = { ...last, to: range.to }
  }
  return joined
}

/** Compares the key with one end of a range, column by column. There is no condition if that end is open. */
function beyond(
  [key, ...otherKeys]: readonly Expression[],
  [limit, ...otherLimits]: readonly RangeLimit[],
  strictly: number,
  lastly: number,
): readonly Expression[] {
  if (key === undefined || limit?.kind !== 'value') return []
  const compared = (operator: number): Expression => condition(operator, [key, constantOf(key, limit.value)])
  const next = otherLimits[0]?.kind
  if (next === undefined) return [compared(lastly)]
  if (next === 'value') {
    const rest = beyond(otherKeys, otherLimits, strictly, lastly)
    return [any([compared(strictly), all([compared(FUNCTION.equal), ...rest])])]
  }
  if (strictly === FUNCTION.less) return [compared(next === 'maxvalue' ? FUNCTION.lessOrEqual : strictly)]
  return [compared(next === 'minvalue' ? FUNCTION.greaterOrEqual : strictly)]
}

function constantOf({ type }: Expression, value: Value): Expression {
  return { kind: 'constant', type, value }
}

function not(operand: Expression): Expression {
  return condition(FUNCTION.not, [operand])
}

function all(operands: readonly Expression[]): Expression {
  if (operands.length === 0) return not(FALSE)
  return operands.length === 1 ? (operands[0] as Expression) : condition(FUNCTION.and, operands)
}

function any(operands: readonly Expression[]): Expression {
  return operands.length === 1 ? (operands[0] as Expression) : condition(FUNCTION.or, operands)
}

/**
 * Collations in keys (D18, D20). Entries are in the order of bytes whatever the collation, unless that is
 * nondeterministic: equal texts must then have one entry, so the key becomes the text's whole sort key.
 */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { columnAt } from '../binder/column-numbers.ts'
import { isNondeterministic } from '../collation/orders.ts'
import { POSTGRES, type SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import {
  comparisonOrder,
  hasNondeterministicCollation,
  inOrder,
} from '../expression-binder/collated-operands.ts'
import { derivedCollation, writtenCollation } from '../expression-binder/collation.ts'
import type { CollationUse } from '../functions/function.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { columnOf } from '../rows/layout.ts'
import { BYTEWISE_DEFAULT, type CollationScope } from '../schema/collations.ts'
import type { IndexDefinition, IndexKeyDefinition, TableDefinition } from '../schema/definition.ts'
import type { TokenExtractor } from '../schema/definition-parts.ts'
import { isGateway } from '../schema/gateway-expressions.ts'
import { isCollatedKey, isGinIndex } from '../schema/index-keys.ts'
import type { SqlType } from '../types/sql-type.ts'

const ASCENDING: IndexKeyDefinition = { isDescending: false, isNullsFirst: false }

/** The collation that COLLATE gives a key, after its expression or within it. Throws SqlFailure. */
export function keyCollation(
  name: QualifiedName | undefined,
  key: Expression,
  scope: CollationScope,
): Pick<IndexKeyDefinition, 'collation'> {
  const { collation, isExplicit } = (name && writtenCollation(name, key.type, scope)) ?? derivedCollation(key)
  if (collation?.oid === 0) throw new SqlFailure('INDETERMINATE_COLLATION', ['index expression'])
  // A stored expression does not keep its COLLATE clauses, which only a nondeterministic key needs to know.
  const isKept = isExplicit && (name !== undefined || isNondeterministic(collation?.order))
  return isKept ? { collation: collation ?? BYTEWISE_DEFAULT } : {}
}

/** The order in which an index compares a key. It is '' for bytes. */
export function keyOrder(
  table: TableDefinition,
  { columns, keys }: IndexDefinition,
  at: number,
  use: CollationUse,
  scope: CollationScope,
): string {
  const id = columns[at] ?? 0
  const { expression: stored, collation } = keys?.[at] ?? ASCENDING
  const key = stored?.expression ?? columnAt(columnOf(table, id).type, id)
  // The default stands for that of the database, which a copy may have changed.
  const own = collation?.oid === BYTEWISE_DEFAULT.oid ? undefined : collation
  return comparisonOrder(
    [collation ? { ...key, derived: { collation: own, isExplicit: true } } : key],
    use,
    scope,
  )
}

/** The other extractors take a value apart, as trigrams do. */
const WHOLE_VALUES: readonly (TokenExtractor | undefined)[] = ['scalar', 'array']

/** The reverse is withoutCollatedKeys(). Throws SqlFailure. */
export function withCollatedKeys(
  table: TableDefinition,
  index: IndexDefinition,
  { clusterVersion }: Pick<SqlEnvironment, 'clusterVersion'>,
): IndexDefinition {
  if (index.state === 'dropped' || (isGinIndex(index) && clusterVersion < RELEASE_19_LEVEL)) return index
  const scope = { environment: { ...POSTGRES, clusterVersion } }
  const columns = [...index.columns]
  const keys = index.columns.map((id, at): IndexKeyDefinition => {
    const key = index.keys?.[at] ?? ASCENDING
    const stored = key.expression ?? { expression: columnAt(columnOf(table, id).type, id), values: [] }
    if (isGinIndex(index) && !WHOLE_VALUES.includes(index.extractors?.[at])) return key
    const order = keyOrder(table, index, at, 'equality', scope)
    if (order === '') return key
    const isComputed = isGateway(stored) || (id !== 0 && columnOf(table, id).isHidden === true)
    if (index.timing !== undefined && !isGinIndex(index))
      throw new SqlFailure('NONDETERMINISTIC_COLLATION', ['deferrable constraints'])
    if (isComputed && (index.isUnique || index.isConstraint || index.exclusionOperators))
      throw new SqlFailure('NONDETERMINISTIC_COLLATION', ['this expression in a unique index'])
    if (isComputed) return key
    // Expiry must remove index entries without evaluating anything.
    if (table.kind === 'stream')
      throw new SqlFailure('NONDETERMINISTIC_COLLATION', ['indexes on a STREAM table'])
    columns[at] = 0
    return { ...key, expression: { ...stored, expression: inOrder(stored.expression, order) } }
  })
  return keys.every((key, at) => key === (index.keys?.[at] ?? ASCENDING))
    ? index
    : { ...index, columns, keys }
}

/** Whether an earlier release has built the index by bytes, although a collation makes other values equal too. */
export function ignoresCollation(
  table: TableDefinition,
  index: IndexDefinition,
  { clusterVersion }: SqlEnvironment,
): boolean {
  const scope = { environment: { ...POSTGRES, clusterVersion } }
  return index.columns.some((id, at) => {
    if (id !== 0 && columnOf(table, id).isHidden && !index.isUnique && !index.isExclusion) return false
    if (isGinIndex(index) && !WHOLE_VALUES.includes(index.extractors?.[at])) return false
    return !isCollatedKey(index.keys?.[at]) && keyOrder(table, index, at, 'equality', scope) !== ''
  })
}

/** These keys are stored, compared and routed by their bytes. */
export function refuseNondeterministic(
  type: SqlType,
  where: 'primary keys' | 'foreign keys' | 'partition keys',
  at = -1,
): void {
  if (hasNondeterministicCollation(type)) throw new SqlFailure('NONDETERMINISTIC_COLLATION', [where], at)
}

/**
 * Query plan: the planner's output for a SELECT. It is plain data that is cached and executed with different inputs.
 */

import type { Expression } from '../expression/expression.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { AccessPath, SortKey } from './access-path.ts'

export interface OutputColumn {
  readonly name: string
  readonly type: SqlType
  /** These flags are set only for a plain reference to a table column. */
  readonly isKey: boolean
  readonly isRequired: boolean
  readonly isUnique: boolean
}

export type PlanSource =
  /** One row without columns: SELECT without FROM. */
  | { readonly kind: 'none' }
  | { readonly kind: 'values'; readonly rows: readonly (readonly Expression[])[] }
  /** A virtual table that the node computes: system.*, information_schema.* */
  | { readonly kind: 'system'; readonly table: TableDefinition }
  | TableSource

export interface TableSource {
  readonly kind: 'table'
  readonly table: TableDefinition
  /** Reads the tombstones of deleted rows: WHERE _deleted = true. */
  readonly isDeleted: boolean
  /** The query needs only the number of rows, which the table's counter provides. */
  readonly isCounted: boolean
  readonly access: AccessPath
}

/** A group is a row of its keys, followed by its aggregates. */
export interface Grouping {
  readonly keys: readonly Expression[]
  readonly aggregates: readonly Aggregate[]
  readonly having: Expression | null
  /** MIN or MAX of the column that the access path is ordered by: the first non-NULL value is the result. */
  readonly isFirst: boolean
}

/** `value` expressions refer to the hoisted expressions in `taken`, which are evaluated once per execution. */
export interface SelectPlan {
  readonly columns: readonly OutputColumn[]
  readonly source: PlanSource
  readonly where: Expression | null
  readonly grouping: Grouping | null
  /** Expressions over the source rows or groups. Those beyond the length of `columns` are hidden. */
  readonly items: readonly Expression[]
  /** The indexes of the items that DISTINCT compares, or null without DISTINCT. */
  readonly distinct: readonly number[] | null
  /** Over the source rows or groups; or over the items, by index, if `isSortedLast` (SELECT DISTINCT … ORDER BY). */
  readonly order: readonly SortKey[]
  readonly isSortedLast: boolean
  /** The source's access path already returns the rows in this order. */
  readonly isInOrder: boolean
  /** Null means no limit. */
  readonly limit: Expression | null
  readonly offset: Expression | null
  readonly taken: readonly Expression[]
  /** Some expression generates ids, so the execution needs a source of them. */
  readonly isVolatile: boolean
}

/** What the planner makes of a SELECT: plain data that is kept and executed many times, each time with other inputs. */

import type { Expression } from '../expression/expression.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Access, SortKey } from './access.ts'

export interface OutputColumn {
  readonly name: string
  readonly type: SqlType
  /** Of a table's column as it is. */
  readonly isKey: boolean
  readonly isRequired: boolean
  readonly isUnique: boolean
}

export type Source =
  /** One row without columns: SELECT without FROM. */
  | { readonly kind: 'none' }
  | { readonly kind: 'values'; readonly rows: readonly (readonly Expression[])[] }
  /** Computed by the node: system.*, information_schema.* */
  | { readonly kind: 'system'; readonly table: TableDefinition }
  | TableSource

export interface TableSource {
  readonly kind: 'table'
  readonly table: TableDefinition
  /** Rows that were deleted and are remembered: WHERE _deleted = true. */
  readonly isDeleted: boolean
  /** Nothing is asked but how many rows there are, which the table's counter says. */
  readonly isCounted: boolean
  readonly access: Access
}

/** A group is a row of its keys and, behind them, its aggregates. */
export interface Grouping {
  readonly keys: readonly Expression[]
  readonly aggregates: readonly Aggregate[]
  readonly having: Expression | null
  /** MIN or MAX of what the access orders rows by: the first that has a value says it. */
  readonly isFirst: boolean
}

/** `value` expressions stand for what `taken` gives, which is computed once for each execution. */
export interface SelectPlan {
  readonly columns: readonly OutputColumn[]
  readonly source: Source
  readonly where: Expression | null
  readonly grouping: Grouping | null
  /** Of the source's rows or groups; those behind `columns` are not shown. */
  readonly items: readonly Expression[]
  /** Null: all rows. Else places of the items that tell rows apart. */
  readonly distinct: readonly number[] | null
  /**
   * Of the source's rows or groups; of items, by their places, when `isSortedLast`, as in SELECT DISTINCT … ORDER BY.
   */
  readonly order: readonly SortKey[]
  readonly isSortedLast: boolean
  /** Rows that come as the source's access says are in that order already. */
  readonly isInOrder: boolean
  /** Null: all. */
  readonly limit: Expression | null
  readonly offset: Expression | null
  readonly taken: readonly Expression[]
  /** Some expression makes ids, so there must be some. */
  readonly isVolatile: boolean
}

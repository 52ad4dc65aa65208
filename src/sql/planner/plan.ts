/**
 * Query plan: a tree of operators. It is plain data that is cached and executed with different inputs. Expressions
 * refer to columns by their numbers in the statement (binder/column-numbers.ts), and to the hoisted expressions and
 * outer columns by their slots in `taken`.
 */

import {
  aggregateArguments,
  type Expansion,
  type GroupingSets,
  type NamedExpression,
  type OutputColumn,
  type RowMark,
  type Subquery,
} from '../binder/bound-query.ts'
import { callExpressions, type WindowCall } from '../binder/bound-window.ts'
import type { ColumnExpression } from '../binder/column-numbers.ts'
import type { PartitionMap } from '../binder/partition-map.ts'
import type { RelationLabel } from '../binder/statement.ts'
import type { StatementUses } from '../binder/uses.ts'
import { type BlockWrite, writeExpressions } from '../binder/write-operation.ts'
import type { PipelinePlan } from '../executor/pipeline/pipeline.ts'
import type { SortDirection } from '../executor/pipeline/row-order.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { AccessPath } from './access-path.ts'
import type { EstimateBasis } from './estimate-basis.ts'
import type { KeyConstraint } from './partition-pruning.ts'

export interface QueryPlan {
  readonly columns: readonly OutputColumn[]
  readonly uses: StatementUses
  readonly basis: EstimateBasis
  readonly root: PlanNode
  /** The result columns are the first columns of this relation. */
  readonly relation: number
  /** The subqueries that are left in expressions, by the index in their calls. */
  readonly subqueries: ReadonlyMap<number, SubqueryPlan>
  /** Every table that the statement names and partition that it scans, with its row count at the time of planning. */
  readonly tables: ReadonlyMap<TableDefinition, number>
  /** Those of them whose rows it locks or writes. If there are any, it must run in a transaction. */
  readonly locked: readonly TableDefinition[]
  /** What the statement itself writes, apart from its WITH queries. */
  readonly write: BlockWrite | null
  readonly views: readonly ViewDefinition[]
  /** Null unless the query reads one stored table and needs none of the operators that write plans lack. */
  readonly tableQuery: TableQuery | null
  /** Evaluated once per execution. The slot of an outer column starts as NULL. */
  readonly taken: readonly Expression[]
  /** Some expression generates ids, so the execution needs a source of them. */
  readonly isVolatile: boolean
  /** F4: it takes advisory locks or calls volatile routines, so no row may be computed before it is needed. */
  readonly hasEffects: boolean
  readonly labels: ReadonlyMap<number, RelationLabel>
  /** The limit sqlPlanningCost does not apply. */
  readonly isSimple: boolean
}

/** The form of a query that write plans and live queries use. Its expressions refer to columns by id. */
export interface TableQuery extends PipelinePlan {
  readonly table: TableDefinition
  readonly isDeleted: boolean
  readonly access: AccessPath
  /** The query needs only the number of rows, which the table's counter provides. */
  readonly isCounted: boolean
}

export interface SubqueryPlan extends Omit<Subquery, 'query'> {
  readonly root: PlanNode
  readonly columns: readonly ColumnExpression[]
  readonly operandTypes: readonly SqlType[]
  /** The slots of the outer columns, in the order of the call's arguments. */
  readonly slots: readonly number[]
  /** Set for a hashed EXISTS, which has no slots. */
  readonly hashed?: {
    /** The position of the argument that each of `columns` must equal. */
    readonly keys: readonly number[]
    /** The correlated plan, which runs instead if the keys cannot be collected. */
    readonly fallback: SubqueryPlan
  }
  /** Equal arguments give equal results. */
  readonly isCacheable: boolean
}

/** The estimates are for one run of the node. The cost includes the inputs; its unit is the scan of one row. */
export interface Estimate {
  readonly rows: number
  readonly cost: number
  /** Set on the root of a block whose rows depend on their order, which the blocks around it must then leave alone. */
  readonly sortedBy?: readonly ColumnOrder[]
}

export type PlanNode =
  | ScanNode
  | AppendNode
  | JoinNode
  | LateralNode
  | AggregateNode
  | ExpandNode
  | WindowNode
  | SortNode
  | LimitNode
  | LockNode
  | WriteNode
  | SetNode
  | WithNode
  | RecursiveNode
  | (Estimate &
      /** Each of `columns` is the table's stored row count. */
      (
        | { readonly kind: 'count'; readonly table: TableDefinition; readonly columns: readonly number[] }
        | {
            readonly kind: 'values'
            readonly relation: number
            readonly values: readonly (readonly Expression[])[]
          }
        | { readonly kind: 'filter'; readonly input: PlanNode; readonly condition: Expression }
        /** Adds columns to those of its input. */
        | { readonly kind: 'project'; readonly input: PlanNode; readonly items: readonly NamedExpression[] }
        /** Keeps the first of the rows that have equal keys. */
        | { readonly kind: 'distinct'; readonly input: PlanNode; readonly keys: readonly ColumnExpression[] }
        /** O4: two plans for the same rows. The second runs if the first takes too long. They may share nodes. */
        | {
            readonly kind: 'restart'
            readonly inputs: readonly [PlanNode, PlanNode]
            /** What each may spend in its first attempt. */
            readonly budgets: readonly [number, number]
            /** D34: the first uses a vector index, and the second runs only if that search is abandoned. */
            readonly isSearch?: boolean
          }
        | { readonly kind: 'common table'; readonly relation: number; readonly table: SharedTable }
        | {
            readonly kind: 'work table'
            readonly relation: number
            readonly width: number
            readonly slot: number
          }
      ))

export type NodeOf<Kind extends PlanNode['kind']> = Extract<PlanNode, { readonly kind: Kind }>

export interface ScanNode extends Estimate {
  readonly kind: 'scan'
  readonly relation: number
  readonly table: TableDefinition
  readonly isDeleted: boolean
  readonly access: AccessPath
  /** It is evaluated on the stored row, so it refers to columns by id and has no subqueries. */
  readonly filter: Expression | null
  /** A second scan returns the same rows. */
  readonly isRepeatable: boolean
  /** D34: if set, it reads this in place of `access`, may miss rows, and is below a restart with `isSearch`. */
  readonly nearest?: VectorPath
}

export interface VectorPath {
  /** The hidden index that has the entries, and the name of the declared one. */
  readonly index: IndexDefinition
  readonly name: string
  readonly distance: CallExpression
  /** The argument of `distance` that uses no column. */
  readonly query: Expression
  readonly dimensions: number
  /** What `ivfflat.probes` is a part of. */
  readonly lists: number
  /** The estimated vectors in the index, and those that must be visited for enough rows to pass the filters. */
  readonly vectors: number
  readonly neighbors: number
  /** That of the scan. */
  readonly relation: number
}

/** F23: reads the partitions of a table, and returns their rows with the columns of that table. */
export interface AppendNode extends Estimate {
  readonly kind: 'append'
  readonly relation: number
  readonly table: TableDefinition
  readonly inputs: readonly ScanNode[]
  /** The conditions that the inputs apply, with the columns of the parent. */
  readonly conjuncts: readonly Expression[]
  /** Each run prunes the inputs with these. */
  readonly map: PartitionMap
  readonly constraint: KeyConstraint
  /** The inputs are sorted by these keys, and must be merged to keep that order. */
  readonly mergeKeys: readonly ColumnOrder[]
}

export type JoinKey = readonly [left: Expression, right: Expression]

/** A hash join. Without keys it is a nested loop over the rows of the build side. */
export interface JoinNode extends Estimate {
  readonly kind: 'join'
  readonly type: 'inner' | 'left' | 'full' | 'semi' | 'anti'
  readonly left: PlanNode
  readonly right: PlanNode
  readonly keys: readonly JoinKey[]
  readonly condition: Expression | null
  /** The side that is held in memory. Rows come in the order of the other side. */
  readonly builds: 'left' | 'right'
  /** The plan relies on that order, so a join that spills must restore it. */
  readonly keepsOrder: boolean
  /** The hash table serves all runs of the node, because its side does not depend on outer columns. */
  readonly isReused: boolean
  /** A hash table that gets too large may be joined in chunks, each of which reads the other side again. */
  readonly mayChunk: boolean
  /** If the right side does not fit in memory, the join may start again and hold the left side, in chunks. */
  readonly maySwap?: boolean
  /** If set, `right` is a scan, and the join handles the rows of `left` in chunks, reading `right` once for each. */
  readonly lookups: JoinLookups | null
}

/** The two ways to read the right side for a chunk. The scan node has the one that the planner expects. */
export interface JoinLookups {
  /** Selects the rows of one key, which it finds in `slots`. */
  readonly access: AccessPath
  readonly slots: readonly number[]
  /** Selects the rows of all keys. It is faster for a chunk with more than `maxKeys` keys. */
  readonly scan: AccessPath
  readonly maxKeys: number
}

/** With more rows for each key, a join that keeps its order looks up one key at a time. */
export const MANY_MATCHES = 8

/** Whether a join must mark the rows of its hash table that have had a match. */
export function marksMatches(type: JoinNode['type'], builds: JoinNode['builds']): boolean {
  return type === 'full' || (builds === 'left' && type !== 'inner')
}

/** Runs `right` once for each row of `left`, with columns of that row in slots. */
export interface LateralNode extends Estimate {
  readonly kind: 'lateral'
  readonly type: 'inner' | 'left' | 'semi' | 'anti'
  readonly left: PlanNode
  readonly right: PlanNode
  /** A unique key proves that `left` has at most one row. */
  readonly hasOneLeftRow?: boolean
  readonly parameters: readonly { readonly slot: number; readonly expression: Expression }[]
}

/** Its expressions have no subqueries, because an accumulator cannot take a row twice. */
export interface AggregateNode extends Estimate {
  readonly kind: 'aggregate'
  readonly input: PlanNode
  readonly keys: readonly NamedExpression[]
  readonly relation: number
  readonly aggregates: readonly Aggregate[]
  /** MIN or MAX of the column that the input is ordered by: the first non-NULL value is the result. */
  readonly isFirst: boolean
  /** The keys that the input is sorted by. A group is complete once they change. */
  readonly presorted: readonly ColumnOrder[]
  readonly sets: GroupingSets | null
}

/** Repeats each row of its input for each row of the calls, and adds their columns. */
export interface ExpandNode extends Estimate, Expansion {
  readonly kind: 'expand'
  readonly input: PlanNode
}

export interface ColumnOrder extends SortDirection {
  readonly expression: ColumnExpression
}

/** Adds the results of its calls to sorted rows. Their arguments and filters are columns or values. */
export interface WindowNode extends Estimate {
  readonly kind: 'window'
  readonly input: PlanNode
  readonly partition: readonly ColumnExpression[]
  readonly order: readonly ColumnOrder[]
  readonly calls: readonly WindowCall[]
}

export interface RowLimit {
  readonly limit: Expression | null
  readonly offset: Expression | null
}

export interface SortNode extends Estimate {
  readonly kind: 'sort'
  readonly input: PlanNode
  readonly keys: readonly ColumnOrder[]
  /** The leading keys that the input is already sorted by, which make the sort incremental. */
  readonly presorted: readonly ColumnOrder[]
  /** If set, only the rows up to this limit are needed. */
  readonly top: RowLimit | null
}

export interface LimitNode extends Estimate, RowLimit {
  readonly kind: 'limit'
  readonly input: PlanNode
  /** WITH TIES: further rows pass while they equal the last one in these columns. */
  readonly ties: readonly ColumnExpression[]
}

/** Locks the rows of its input, and replaces those that have changed (P15). The limit above it is repeated here. */
export interface LockNode extends Estimate, RowLimit {
  readonly kind: 'lock'
  readonly input: PlanNode
  readonly marks: readonly RowMark[]
}

/** Writes the rows of its input, and adds the columns of the written rows. */
export interface WriteNode<Write = BlockWrite> extends Estimate {
  readonly kind: 'write'
  readonly input: PlanNode
  readonly write: Write
  /** The storage key of the row to update or delete. */
  readonly key: ColumnExpression | null
  /** Without RETURNING, it has no output. */
  readonly isReturning: boolean
}

/** All inputs produce `columns`. UNION is planned as UNION ALL below a distinct node. */
export interface SetNode extends Estimate {
  readonly kind: 'set'
  readonly operator: 'union' | 'intersect' | 'except'
  readonly isAll: boolean
  readonly inputs: readonly PlanNode[]
  /** The inputs of a union are sorted by these keys, and so is its result. */
  readonly mergeKeys: readonly ColumnOrder[]
  readonly columns: readonly ColumnExpression[]
}

/** A WITH query that is computed once, as far as its readers need it. */
export interface SharedTable {
  readonly name: string
  readonly root: PlanNode
  readonly columns: readonly ColumnExpression[]
  readonly isCorrelated: boolean
  /** It runs to its end even if nothing reads it. */
  readonly isWriting: boolean
}

/** Each run of this node computes its tables again. */
export interface WithNode extends Estimate {
  readonly kind: 'with'
  readonly input: PlanNode
  readonly tables: readonly SharedTable[]
}

export interface RecursiveNode extends Estimate {
  readonly kind: 'recursive'
  readonly isAll: boolean
  readonly anchor: PlanNode
  readonly step: PlanNode
  readonly columns: readonly ColumnExpression[]
  /** Holds a number that differs in each iteration, and identifies its work table. */
  readonly slot: number
}

export function inputsOf(node: PlanNode): readonly PlanNode[] {
  if (node.kind === 'with') return [...node.tables.map(({ root }) => root), node.input]
  if (node.kind === 'recursive') return [node.anchor, node.step]
  if ('inputs' in node) return node.inputs
  if ('left' in node) return [node.left, node.right]
  return 'input' in node ? [node.input] : []
}

export function someNode(node: PlanNode, holds: (node: PlanNode) => boolean): boolean {
  return holds(node) || inputsOf(node).some((input) => someNode(input, holds))
}

/** Such a query cannot be planned twice: the subqueries that read a WITH query are planned later, and know one plan. */
export function hasWith(node: PlanNode): boolean {
  return someNode(node, ({ kind }) => kind === 'with')
}

/** The expressions that a node evaluates, apart from plain columns. */
export function expressionsOf(node: PlanNode): readonly Expression[] {
  const present = (...all: readonly (Expression | null)[]): Expression[] => all.filter((one) => one !== null)
  switch (node.kind) {
    case 'scan':
      return present(node.filter, node.nearest?.query ?? null)
    case 'values':
      return node.values.flat()
    case 'filter':
      return [node.condition]
    case 'project':
      return node.items.map(({ expression }) => expression)
    case 'join':
      return [...node.keys.flat(), ...present(node.condition)]
    case 'lateral':
      return node.parameters.map(({ expression }) => expression)
    case 'aggregate':
      return [
        ...node.keys.map(({ expression }) => expression),
        ...node.aggregates.flatMap(aggregateArguments),
      ]
    case 'window':
      return node.calls.flatMap(callExpressions)
    case 'expand':
      return node.calls.flatMap(({ args }) => args)
    case 'write':
      return writeExpressions(node.write)
    case 'lock':
    case 'limit':
      return present(node.limit, node.offset)
    default:
      return []
  }
}

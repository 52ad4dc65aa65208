/** What all queries of one statement share while they are bound, and what they can see of the queries around them. */

import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { NameScope, RelationRowType, WholeRow } from '../expression-binder/scope.ts'
import { functionOf } from '../functions/function-table.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { QueryBody, QuerySyntax, SourceSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import type { EstimateSource } from '../planner/statistics.ts'
import type { Definitions, NamespaceMember, TableDefinition } from '../schema/definition.ts'
import type { Dependency, FunctionRow, NameReference, ViewDefinition } from '../schema/objects.ts'
import type { PolicyCommand, PolicyDefinition } from '../schema/policies.ts'
import type { SqlType } from '../types/sql-type.ts'
import {
  type BoundQuery,
  leavesOf,
  mapExpressions,
  type QueryBlock,
  queriesOf,
  type Source,
  type Subquery,
} from './bound-query.ts'
import { type ColumnNeeds, noteReadColumns, type ReadRelation } from './column-needs.ts'
import { type ColumnExpression, columnNumber, relationOf } from './column-numbers.ts'
import type { Rewrite } from './rewrites.ts'
import type { PlannedItem } from './select-list.ts'
import type { NamedColumn, SourceNames } from './source-names.ts'
import { underPolicies } from './under-policies.ts'
import type { DrawUses, EnclosingPolicy, RelationUse, StatementUses } from './uses.ts'
import type { ViewInput } from './view-inputs.ts'

export interface PlanContext extends EstimateSource {
  /** It is a live query. */
  readonly isLive?: boolean
  readonly definitions: Definitions
  /** The default namespace for unqualified names. */
  readonly namespace: string
  readonly inputs: StatementInputs
  /** Tests turn rewrites off with this, and compare the results. */
  readonly allows?: (rewrite: Rewrite) => boolean
  /** The query is that of a view. Its `*` has no system columns, whatever the namespaces' options are. */
  readonly isInView?: boolean
  /** The stored views that are being bound, the outermost first. */
  readonly views?: readonly ViewDefinition[]
  /** The policies that are being bound, the outermost first. */
  readonly inPolicies?: readonly EnclosingPolicy[]
  /** It is only checked or printed. ON CONFLICT then needs no index, because a dump creates routines first. */
  readonly isNeverRun?: boolean
  readonly observer?: BindingObserver
  /** Is told the names that each part of a FROM clause provides. */
  readonly onSource?: (syntax: SourceSyntax, names: SourceNames) => void
  /** Is told what the condition of each policy has become. */
  readonly onPolicy?: (policy: PolicyDefinition, table: TableDefinition, condition: Expression) => void
  /** Is told the types of the columns of each UNION, INTERSECT and EXCEPT. */
  readonly onSetOperation?: (syntax: QueryBody, types: readonly SqlType[]) => void
  /** Is told of a table with a column that needs no GROUP BY only because its primary key is there. */
  readonly onGroupedByKey?: (table: TableDefinition, relation: number) => void
}

/** Learns what the text of a new view or routine uses. It is not told what the views in that text use. */
export interface BindingObserver {
  /** False if only the sources are stored, so that whole rows keep the columns that they have now. */
  readonly hasReferences: boolean
  source(name: QualifiedName, input: ViewInput, relation: number): void
  reference(reference: NameReference): void
  depend(oid: number | undefined, column: number): void
  functionRow(row: FunctionRow): void
  /** A function in FROM returns a field of a table or composite type as this column. */
  functionColumn(column: ColumnExpression, origin: Dependency): void
  /** These expressions occur only in a whole row, which follows its type and so needs none of its columns. */
  wholeRow(fields: WholeRow['fields']): void
  expression(expression: Expression): void
}

/** A bound query whose select list can still be given other types. */
export interface BoundSelect {
  readonly query: BoundQuery
  readonly items: readonly PlannedItem[]
}

/** One use of a WITH query in FROM. */
export interface CommonTableUse {
  readonly source: Exclude<Source, { readonly kind: 'join' }>
  readonly columns: readonly NamedColumn[]
}

/** The surroundings of a query. */
export interface Environment {
  readonly statement: StatementBinding
  /** Resolves the columns of enclosing queries; null if there are none. */
  readonly outer: NameScope | null
  /** Binds a use of the WITH query whose localName() is `name`. Returns null if there is none. */
  readonly commonTable: (name: string, at: number) => CommonTableUse | null
  /** `*` omits _seq and _deleted, because the rows are going to be compared with others. */
  readonly omitsSystemColumns: boolean
}

/** The policies that apply to one use of a table. */
export interface TablePolicies {
  /** What its rows must satisfy. */
  readonly conditions: readonly Expression[]
  /** Adds the conditions of a command, unless it has them already. Returns those that it has added. */
  require(command: PolicyCommand): readonly Expression[]
}

/** How EXPLAIN names the columns of a relation in FROM. */
export interface RelationLabel {
  readonly name: string
  readonly columns: readonly NamedColumn[]
}

/** A relation costs as much to plan as this many expression nodes. */
const RELATION_NODES = 10
/** The depth of a query, and of a subquery call, in units of one join or one level of an expression. */
const QUERY_DEPTH = 3
/** A window takes up to four operators: two projections, a sort and its own. */
const WINDOW_DEPTH = 4
/** Their rows come from all nodes. */
const BACKEND_VIEWS = [
  'pg_stat_activity',
  'pg_stat_database',
  'pg_stat_progress_copy',
  'pg_stat_progress_create_index',
  'pg_stat_progress_write',
  'pg_stat_replication',
  'pg_stat_statements',
]

export class StatementBinding {
  #context: PlanContext
  /** Binds a nested query. It is passed in because the clauses and the query refer to each other. */
  readonly bindQuery: (syntax: QuerySyntax | WriteSyntax, environment: Environment) => BoundSelect
  readonly used: RelationUse[] = []
  readonly draws: DrawUses = {}
  readonly subqueries: Subquery[] = []
  readonly labels = new Map<number, RelationLabel>()
  /** For each relation that an outer join can fill with NULLs, a column that is NULL only then. */
  readonly markers = new Map<number, ColumnExpression>()
  readonly rowTypes = new Map<SourceNames, RelationRowType>()
  /** The columns that stored text knows, but that no longer exist. A text that uses one must fail to bind. */
  readonly droppedColumns = new Map<number, string>()
  /** F28: the tables in FROM whose policies apply, by relation. */
  readonly secured = new Map<number, TablePolicies>()
  /** F24: the tables and views in FROM that have grants on columns, by relation. */
  readonly withColumnGrants = new Map<number, ReadRelation>()
  /** The number of relations so far. */
  relations = 0
  /** How often a recursive query was bound again with wider types. */
  widenings = 0
  /** The characters of the policies that have been bound. */
  policyLength = 0
  /** So far it has no join, nested query, window, set-returning function, grouping sets or long policies. */
  isSimple = true
  #nesting = 0

  constructor(context: PlanContext, bindQuery: StatementBinding['bindQuery']) {
    this.#context = context
    this.bindQuery = bindQuery
  }

  /** That of the statement, or of the view that is being bound. */
  get context(): PlanContext {
    return this.#context
  }

  get dialect(): Dialect {
    return this.#context.inputs.environment.dialect
  }

  /** Whether the query that is being bound is the statement itself. */
  get isOutermost(): boolean {
    return this.#nesting === QUERY_DEPTH
  }

  within<Result>(context: PlanContext, bind: () => Result): Result {
    const around = this.#context
    this.#context = context
    const result = bind()
    this.#context = around
    return result
  }

  /** It is complete once the statement has been bound. */
  get uses(): StatementUses {
    return { ...this.#context.inputs.uses, ...this.draws, relations: this.used }
  }

  /** Returns where to record the columns that it needs, if grants on columns can allow it. */
  use(
    relation: NamespaceMember,
    use: RelationUse['use'],
    at: number,
    needs?: readonly number[],
  ): ColumnNeeds | undefined {
    const { inputs, views, inPolicies, isLive } = this.#context
    // Q14: a live query reveals the keys of changed rows, whatever it selects.
    const columns: ColumnNeeds | undefined = relation.access?.columns && !isLive ? new Map() : undefined
    this.used.push({
      relation,
      use,
      at,
      ...(needs && { needs }),
      ...(columns && { columns }),
      ...(views && { views }),
      ...(inPolicies && { inPolicies }),
    })
    if (relation.kind === 'system' && BACKEND_VIEWS.includes(relation.name)) inputs.uses.backends = true
    if (relation.kind === 'system' && relation.name === 'pg_stat_statements')
      inputs.uses.statementStatistics = true
    return columns
  }

  /** Nothing keeps a column that a temporary routine uses from being dropped, but old rows still have its values. */
  noteDropped(table: TableDefinition, relation: number): void {
    if (this.#context.isInView) return
    for (const { id, name, droppedIn } of table.columns)
      if (droppedIn !== 0) this.droppedColumns.set(columnNumber(relation, id), name)
  }

  /** A relation that the planner will not see costs nothing. */
  newRelation(isPlanned = true): number {
    if (isPlanned) chargeNodes(this.context.inputs, RELATION_NODES)
    if (this.relations >= limits.sqlRelations)
      throw new SqlFailure('TOO_MANY_RELATIONS', [`${limits.sqlRelations}`])
    return this.relations++
  }

  /** Runs `bind` one query deeper. WITH queries that refer to later ones nest more deeply than their text. */
  nested<Result>(at: number, bind: () => Result): Result {
    if (this.#nesting > 0) this.isSimple = false
    this.#nesting += QUERY_DEPTH
    checkDepth(this.#nesting, at)
    const result = bind()
    this.#nesting -= QUERY_DEPTH
    return result
  }

  /** Derives the properties of a block. `first` is the number of the first relation that belongs to it. */
  complete(bound: QueryBlock, first: number, at: number): BoundQuery {
    if (this.withColumnGrants.size > 0) noteReadColumns(bound, this.withColumnGrants)
    const block = this.secured.size === 0 ? bound : { ...bound, from: this.#withPolicies(bound.from) }
    const outer = new Map<number, ColumnExpression>()
    const { observer } = this.#context
    let isVolatile = block.marks.length > 0 || block.write !== null
    let depth = 0
    const addColumn = (column: ColumnExpression): void => {
      const dropped = this.droppedColumns.get(column.column)
      if (dropped !== undefined) throw new SqlFailure('COLUMN_NOT_FOUND', [dropped])
      if (relationOf(column.column) < first) outer.set(column.column, column)
    }
    const addQuery = (query: BoundQuery, level: number): void => {
      isVolatile ||= query.isVolatile
      depth = Math.max(depth, level + query.depth)
    }
    const addCall = (call: CallExpression, level: number): void => {
      isVolatile ||= functionOf(call.function).stability === 'never'
      if (call.subquery !== undefined)
        addQuery((this.subqueries[call.subquery] as Subquery).query, level + QUERY_DEPTH)
      for (const arg of call.args) add(arg, level + 1)
    }
    const add = (expression: Expression, level = 0): Expression => {
      observer?.expression(expression)
      if (expression.kind === 'column') addColumn(expression)
      else if (expression.kind === 'call') addCall(expression, level)
      return expression
    }
    mapExpressions(block, (expression) => add(expression))
    for (const { calls } of [...block.expansions, ...(block.grouping?.expansions ?? [])])
      isVolatile ||= calls.some(({ routine, callee }) => routine?.isVolatile ?? callee.run !== undefined)
    const leaves = leavesOf(block.from)
    for (const leaf of leaves) {
      if (leaf.kind === 'work table') addColumn(leaf.iteration)
      for (const query of queriesOf(leaf)) {
        chargeNodes(this.context.inputs, query.outer.length)
        query.outer.forEach(addColumn)
        addQuery(query, 0)
      }
    }
    // A WITH query that only an unused one reads is planned too.
    for (const { query, references } of block.with) if (references > 0) query.outer.forEach(addColumn)
    for (const { query } of block.with) if (query.write !== null) addQuery(query, 0)
    depth +=
      QUERY_DEPTH +
      leaves.length -
      1 +
      block.expansions.length +
      (block.grouping?.expansions.length ?? 0) +
      WINDOW_DEPTH * block.windows.length
    checkDepth(depth, at)
    return { ...block, outer: [...outer.values()], isVolatile, depth }
  }

  /** This comes last, so that the clauses of a block are bound as they would be without policies. */
  #withPolicies(source: Source): Source {
    if (source.kind === 'join')
      return { ...source, left: this.#withPolicies(source.left), right: this.#withPolicies(source.right) }
    if (source.kind !== 'table') return source
    const policies = this.secured.get(source.relation)
    if (policies === undefined) return source
    if (source.isDeleted) throw underPolicies('reading deleted rows is', source.table)
    return { ...source, kind: 'secured table', conditions: policies.conditions }
  }
}

function checkDepth(depth: number, at: number): void {
  if (depth > limits.sqlNesting) throw new SqlFailure('TOO_DEEP', [`${limits.sqlNesting}`], at)
}

/** Binding of the FROM clause: tables, subqueries and joins, and the names that they make visible. */

import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { type Dialect, transitionNamed } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type Expression, nodesOf } from '../expression/expression.ts'
import { bindCondition } from '../expression-binder/bind.ts'
import { coerceForComparison, unifyColumn } from '../expression-binder/call.ts'
import { condition } from '../expression-binder/coerce.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { localName } from '../names/name-match.ts'
import type { Name, SourceSyntax } from '../parser/query-syntax.ts'
import { isTable, SEQ_COLUMN } from '../schema/definition.ts'
import { isMaterialized, queryView } from '../schema/materialized-views.ts'
import { DEFAULT_NAMESPACE, PUBLIC_SCHEMA, schemaName } from '../schema/namespace-names.ts'
import type { SourceColumn, ViewDefinition } from '../schema/objects.ts'
import { withCatalogColumns } from '../schema/system-tables.ts'
import { blockScope } from './block-scope.ts'
import { leavesOf, queriesOf, type Source } from './bound-query.ts'
import type { ColumnNeeds } from './column-needs.ts'
import { columnAt, columnNumber, MARKER_INDEX, relationOf } from './column-numbers.ts'
import { findRelation } from './find-table.ts'
import { bindFunction } from './function-source.ts'
import { secureTable } from './policies.ts'
import { rowTypeOf, tableFields, viewFields } from './row-types.ts'
import { outputColumns } from './select-list.ts'
import { sequenceQuery } from './sequence-source.ts'
import {
  joinNames,
  type NamedColumn,
  NO_NAMES,
  referencedNames,
  relationNames,
  renamed,
  type SourceNames,
  type TableReference,
  tableNames,
} from './source-names.ts'
import type { Environment, StatementBinding } from './statement.ts'
import { COMPUTED, isPostgresCompatible } from './table-columns.ts'
import { transitionQuery } from './transition-source.ts'
import { searchQuery } from './vector-search.ts'
import { inputOf, sourceColumns, type ViewInput } from './view-inputs.ts'
import { bindView } from './views.ts'

type Of<Kind extends SourceSyntax['kind']> = Extract<SourceSyntax, { readonly kind: Kind }>

export interface BoundSource {
  readonly source: Source
  readonly names: SourceNames
}

/** KalamDB system tables that do not exist here, with a hint for each. */
const ABSENT: ReadonlyMap<string, string> = new Map([
  ['server_logs', 'every node writes its log to standard output'],
  ['transactions', 'a transaction lasts for only one request'],
])

/** Units of the cost meter for making one column visible. */
const COLUMN_COST = 1_000

/** `first` is the number of the query's first relation. */
export function bindFrom(syntax: SourceSyntax, environment: Environment, first: number): BoundSource {
  return new FromBinder(environment, first).bind(syntax, NO_NAMES)
}

/** Notes that an outer join can fill the columns of `source` with NULLs. Returns the markers of its relations. */
export function markNullable(source: Source, { markers }: Environment['statement']): readonly Expression[] {
  return leavesOf(source).map((leaf) => {
    // A scan that supplies its own marker can be the inner side of a lookup join.
    const hasSeq = leaf.kind === 'table' && (leaf.table.kind !== 'system' || leaf.table.indexes.length > 0)
    const marker = columnAt(
      { kind: 'bigint' },
      columnNumber(leaf.relation, hasSeq ? SEQ_COLUMN : MARKER_INDEX),
    )
    markers.set(leaf.relation, marker)
    return marker
  })
}

class FromBinder {
  readonly #environment: Environment
  readonly #first: number
  #sources = 0

  constructor(environment: Environment, first: number) {
    this.#environment = environment
    this.#first = first
  }

  /** A LATERAL source can refer to the names in `preceding`. */
  bind(syntax: SourceSyntax, preceding: SourceNames): BoundSource {
    const bound = this.#source(syntax, preceding)
    this.#environment.statement.context.onSource?.(syntax, bound.names)
    return bound
  }

  #source(syntax: SourceSyntax, preceding: SourceNames): BoundSource {
    if (syntax.kind === 'join') return this.#join(syntax, preceding)
    if (++this.#sources > limits.sqlJoinedTables) {
      throw new SqlFailure('TOO_MANY_JOINS', [`${limits.sqlJoinedTables}`], syntax.at)
    }
    if (syntax.kind === 'function') return this.#function(syntax, preceding)
    if (syntax.kind === 'vector search') return this.#vectorSearch(syntax)
    return syntax.kind === 'table' ? this.#table(syntax) : this.#query(syntax, preceding)
  }

  #table(syntax: Of<'table'>): BoundSource {
    const { statement, commonTable } = this.#environment
    const { context } = statement
    const { namespace, name } = syntax.table
    const alias = syntax.alias || name
    const used = namespace === '' ? commonTable(localName(name, statement.dialect), syntax.at) : null
    if (used !== null)
      return this.#labeled(used.source, alias, relationNames(alias, renamed(used.columns, syntax)))
    const hint = namespace.toLowerCase() === 'system' ? ABSENT.get(name.toLowerCase()) : undefined
    if (hint !== undefined)
      throw new SqlFailure('NOT_SUPPORTED', [`system.${name.toLowerCase()}`, hint], syntax.at)
    const { definitions, inputs } = context
    const former = syntax.stored?.()
    const version = former === undefined ? transitionNamed(inputs.environment, syntax.table) : null
    if (version !== null) return this.#transitionTable(version, syntax)
    // The statement of a routine must read the table that authorization has found for the name.
    const found =
      former === undefined || !context.isInView
        ? findRelation(
            { definitions, namespace: context.namespace, environment: inputs.environment },
            syntax.table,
          )
        : inputOf(definitions, former)
    const table = found && former?.oid === 0 ? withCatalogColumns(found, former.columns) : found
    if (table === null || (former?.oid === 0 && table.namespace !== former.namespace))
      throw new SqlFailure(
        'TABLE_NOT_FOUND',
        [former?.namespace ?? '', name, 'a view reads it, but it was dropped', name],
        syntax.at,
      )
    if (syntax.isRefresh && isMaterialized(table)) return this.#view(queryView(table), syntax)
    const needs = statement.use(table, 'read', syntax.table.at)
    if (table.kind === 'view') return this.#view(table, syntax, former?.columns, needs)
    if (table.kind === 'sequence' && inputs.environment.dialect === 'postgres') {
      if (context.isInView === true)
        throw new SqlFailure(
          'NOT_SUPPORTED',
          ['a sequence in the FROM of a view', 'read pg_sequences instead'],
          syntax.at,
        )
      context.observer?.reference({ kind: 'sequence', at: syntax.table.at, oid: table.oid })
      return this.#query(
        { ...syntax, kind: 'query', query: sequenceQuery(table, syntax.at), isLateral: false, alias },
        NO_NAMES,
      )
    }
    if (!isTable(table))
      throw new SqlFailure('NOT_SUPPORTED', ['a sequence in FROM', 'use the postgres dialect'], syntax.at)
    const relation = statement.newRelation()
    if (needs) statement.withColumnGrants.set(relation, { needs, firstId: 0 })
    context.observer?.source(syntax.table, table, relation)
    if (former !== undefined) statement.noteDropped(table, relation)
    const isPlain = table.kind === 'system' || isPostgresCompatible(table, context, syntax.table.namespace)
    const source = { kind: 'table', relation, table, isDeleted: false, isOnly: syntax.table.isOnly } as const
    const reference = tableReference(table, syntax, statement)
    const names = tableNames(table, relation, isPlain, reference, former?.columns)
    statement.rowTypes.set(
      names,
      rowTypeOf(syntax, table, () => tableFields(table, relation), this.#environment),
    )
    secureTable(table, relation, statement, syntax.at)
    return this.#labeled(source, alias, names)
  }

  #transitionTable(version: 'old' | 'new', syntax: Of<'table'>): BoundSource {
    const { statement } = this.#environment
    const { name, at } = syntax.table
    if (statement.context.isInView || statement.context.observer !== undefined)
      throw new SqlFailure('NOT_SUPPORTED', ['a transition table in a stored definition', ''], at)
    statement.isSimple = false
    const query = transitionQuery(version, name, statement, at)
    const relation = statement.newRelation()
    const columns = query.columns.map((shown, i) => ({
      shown,
      expression: columnAt(shown.type, columnNumber(relation, i)),
      isSystem: false,
    }))
    const alias = syntax.alias || name
    return this.#labeled(
      { kind: 'query', relation, query },
      alias,
      relationNames(alias, renamed(columns, syntax)),
    )
  }

  #view(
    view: ViewDefinition,
    syntax: Of<'table'>,
    known?: readonly SourceColumn[],
    needs?: ColumnNeeds,
  ): BoundSource {
    const { statement } = this.#environment
    const { query, items } = bindView(view, this.#environment, syntax.at)
    const relation = statement.newRelation()
    if (needs) statement.withColumnGrants.set(relation, { needs, firstId: 1 })
    statement.context.observer?.source(syntax.table, view, relation)
    const names = viewNames(view, outputColumns(items, relation), syntax, this.#environment, known)
    const source = {
      kind: 'query',
      relation,
      query,
      ...(view.isBarrier && { isBarrier: true as const }),
    } as const
    return this.#labeled(source, syntax.alias || syntax.table.name, names)
  }

  #query(syntax: Of<'query'>, preceding: SourceNames): BoundSource {
    const environment = this.#environment
    const { statement } = environment
    const outer = syntax.isLateral
      ? blockScope(environment, { names: preceding, first: this.#first, aggregate: null })
      : environment.outer
    const { query, items } = statement.bindQuery(syntax.query, {
      ...environment,
      outer,
      omitsSystemColumns: false,
    })
    const relation = statement.newRelation()
    const names = relationNames(syntax.alias, renamed(outputColumns(items, relation), syntax))
    return this.#labeled({ kind: 'query', relation, query }, syntax.alias, names)
  }

  #function(syntax: Of<'function'>, preceding: SourceNames): BoundSource {
    const { statement } = this.#environment
    const scope = blockScope(this.#environment, { names: preceding, first: this.#first, aggregate: null })
    const { query, isScalar, named, known } = bindFunction(syntax, scope, statement)
    const relation = statement.newRelation()
    const columns = query.columns.map((shown, i) => ({
      shown,
      expression: columnAt(shown.type, columnNumber(relation, i)),
      isSystem: false,
      isScalar,
    }))
    const alias = syntax.alias || syntax.name
    const fields = columns.map(({ shown, expression }) => ({
      name: shown.name,
      expression: { ...expression },
    }))
    statement.context.observer?.wholeRow(fields)
    const visible = known.map(({ name, index, origin }): NamedColumn => {
      const column = columns[index]
      if (column === undefined) {
        const expression = columnAt({ kind: 'text' }, columnNumber(relation, columns.length))
        statement.droppedColumns.set(expression.column, name)
        return { shown: { name, type: expression.type, ...COMPUTED }, expression, isSystem: false }
      }
      if (origin) statement.context.observer?.functionColumn(column.expression, origin)
      return { ...column, shown: { ...column.shown, name } }
    })
    const names = Object.assign(relationNames(alias, renamed(visible, syntax)), { returned: columns })
    if (named !== undefined)
      statement.rowTypes.set(names, { name: named.name, named, currentFields: () => fields })
    return this.#labeled({ kind: 'query', relation, query }, alias, names)
  }

  #vectorSearch(syntax: Of<'vector search'>): BoundSource {
    const { definitions, namespace, inputs, isInView, observer } = this.#environment.statement.context
    // Stored text could not follow a renamed table or column, because their names are strings.
    if (observer !== undefined)
      throw new SqlFailure(
        'NOT_SUPPORTED',
        [`VECTOR_SEARCH(…) in ${isInView ? 'a view' : 'an unquoted body'}`, ''],
        syntax.at,
      )
    const query = searchQuery(
      syntax,
      findRelation({ definitions, namespace, environment: inputs.environment }, syntax.table),
    )
    const { alias, columns, at } = syntax
    return this.#query(
      { kind: 'query', query, isLateral: false, alias: alias || 'vector_search', columns, at },
      NO_NAMES,
    )
  }

  #labeled(
    source: Exclude<Source, { readonly kind: 'join' }>,
    name: string,
    names: SourceNames,
  ): BoundSource {
    const { labels, context } = this.#environment.statement
    const columns = names.columns()
    context.inputs.meter.charge(COLUMN_COST * columns.length)
    context.inputs.meter.hold(COLUMN_BYTES * columns.length)
    labels.set(source.relation, { name, columns })
    return { source, names }
  }

  #join(syntax: Of<'join'>, preceding: SourceNames): BoundSource {
    const { join, at } = syntax
    const { dialect } = this.#environment.statement
    this.#environment.statement.isSimple = false
    const left = this.bind(syntax.left, preceding)
    // An alias of this join may yet hide the names of `left`. If not, the enclosing join reports the duplicates.
    const right = this.bind(syntax.right, joinNames(preceding, left.names, [], at, dialect, true))
    if (join === 'right' || join === 'full') refuseLateral(left.source, right.source, at)
    const using = syntax.isNatural ? commonNames(left.names, right.names, at, dialect) : syntax.using
    const pairs = this.#pairs(using, left.names, right.names)
    const merged = pairs.map((pair) => mergedColumn(pair, syntax, this.#environment.statement.context.inputs))
    const names = joinNames(left.names, right.names, merged, at, dialect)
    const scope = blockScope(this.#environment, { names, first: this.#first, aggregate: null })
    const equal = (pair: ColumnPair): Expression =>
      condition(
        FUNCTION.equal,
        coerceForComparison(
          pair.map(({ expression }) => expression),
          '=',
          at,
          scope.inputs,
        ),
      )
    const on = syntax.on === null ? pairs.map(equal) : conjunctsOf(bindCondition(syntax.on, scope, 'JOIN/ON'))
    const [first, second] = join === 'right' ? [right, left] : [left, right]
    const type = join === 'cross' ? 'inner' : join === 'right' ? 'left' : join
    const source = { kind: 'join', type, left: first.source, right: second.source, on } as const
    if (type !== 'inner') markNullable(type === 'full' ? source : source.right, this.#environment.statement)
    if (syntax.alias === '') return { source, names }
    const columns = names.columns()
    scope.inputs.meter.charge(COLUMN_COST * columns.length)
    return { source, names: relationNames(syntax.alias, renamed(columns, syntax)) }
  }

  /** The columns of both sides that USING names. */
  #pairs(using: readonly Name[], left: SourceNames, right: SourceNames): readonly ColumnPair[] {
    const { dialect } = this.#environment.statement
    const seen = new Set<string>()
    return using.map(({ text, at }) => {
      const name = localName(text, dialect)
      if (seen.has(name)) throw new SqlFailure('USING_REPEATED', [text], at)
      seen.add(name)
      const columnOf = (names: SourceNames, side: string): NamedColumn => {
        const [found, other] = names.find(text, dialect)
        if (found === undefined) throw new SqlFailure('USING_UNKNOWN', [text, side], at)
        if (other !== undefined) throw new SqlFailure('USING_AMBIGUOUS', [text, side], at)
        chargeNodes(this.#environment.statement.context.inputs, 2 * nodesOf(found.expression))
        return found
      }
      return [columnOf(left, 'left'), columnOf(right, 'right')]
    })
  }
}

/**
 * Adds the schema that a column can be qualified with, which in `postgres` is not the name of the namespace. In a view,
 * it is the schema that the table was in when the view was created.
 */
export function tableReference(
  input: ViewInput,
  syntax: Of<'table'>,
  statement: StatementBinding,
): TableReference {
  if (syntax.table.namespace !== '') return syntax
  let { namespace } = syntax.stored?.() ?? input
  if (statement.dialect === 'postgres') {
    const wasPublic = namespace === DEFAULT_NAMESPACE && namespace !== input.namespace
    namespace = wasPublic ? PUBLIC_SCHEMA : schemaName(statement.context.definitions, namespace)
  }
  return { ...syntax, table: { ...syntax.table, namespace } }
}

/** `known` are the columns that the query knows the view to have, which has gained more if it was replaced. */
export function viewNames(
  view: ViewDefinition,
  all: readonly NamedColumn[],
  syntax: Of<'table'>,
  environment: Environment,
  known = sourceColumns(view),
): SourceNames {
  const { statement } = environment
  const columns = known.map(({ id, name, dialect }): NamedColumn => {
    const { shown, expression } = must(all[id - 1], 'column of a view')
    return {
      shown: { ...shown, name, ...COMPUTED },
      expression,
      isSystem: false,
      isCaseless: dialect !== 'postgres',
    }
  })
  const names = referencedNames(view, tableReference(view, syntax, statement), renamed(columns, syntax))
  statement.rowTypes.set(
    names,
    rowTypeOf(syntax, view, () => viewFields(view, all), environment),
  )
  return names
}

const COLUMN_BYTES = 300

type ColumnPair = readonly [left: NamedColumn, right: NamedColumn]

/** The columns of NATURAL JOIN. All tables have _seq and _deleted, so those do not count. */
function commonNames(left: SourceNames, right: SourceNames, at: number, dialect: Dialect): readonly Name[] {
  const names = left.columns().flatMap(({ shown, isSystem }) => (isSystem ? [] : [shown.name]))
  const distinct = new Map(names.map((name) => [localName(name, dialect), name]))
  return [...distinct.values()]
    .filter((name) => right.find(name, dialect).some(({ isSystem }) => !isSystem))
    .map((text) => ({ text, at }))
}

/** The one column that USING makes of two. It takes the value of a side that is not filled with NULLs. */
function mergedColumn(pair: ColumnPair, { join, at }: Of<'join'>, inputs: StatementInputs): NamedColumn {
  const args = unifyColumn(
    pair.map(({ expression }) => expression),
    'JOIN/USING',
    at,
    inputs,
  )
  const preserved = args[join === 'right' ? 1 : 0] as Expression
  const { type } = preserved
  const expression: Expression =
    join === 'full' ? { kind: 'call', type, function: FUNCTION.coalesce, args } : preserved
  return {
    shown: { name: pair[0].shown.name, type, ...COMPUTED },
    expression,
    isSystem: false,
    isCaseless: pair[0].isCaseless === true,
  }
}

/** The unmatched rows of the right side would have no row of the left side to refer to. */
function refuseLateral(left: Source, right: Source, at: number): void {
  const relations = new Set(leavesOf(left).map(({ relation }) => relation))
  const outer = leavesOf(right)
    .flatMap(queriesOf)
    .flatMap((query) => query.outer)
  if (outer.some(({ column }) => relations.has(relationOf(column))))
    throw new SqlFailure('LATERAL_IN_OUTER_JOIN', [], at)
}

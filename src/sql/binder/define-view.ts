/** CREATE VIEW: binds the query once, to learn its columns and what it depends on (P10). */

import { limits } from '../../protocol/limits.ts'
import { declaredType, viewsUsing } from '../ddl/dependencies.ts'
import { type TypedLiteral, withFixedLiterals } from '../ddl/source-text.ts'
import { type SqlEnvironment, USER_TYPES_LEVEL, VIEW_ROWS_LEVEL } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { extensionDependency } from '../expression-binder/extension-calls.ts'
import { inputsOf, type StatementInputs } from '../expression-binder/inputs.ts'
import { lookUpType } from '../expression-binder/named-type.ts'
import { localName } from '../names/name-match.ts'
import type { CreateViewSyntax } from '../parser/name-syntax.ts'
import { parseViewQuery } from '../parser/parse.ts'
import type { QuerySyntax } from '../parser/query-syntax.ts'
import { typesNamedIn } from '../parser/walk.ts'
import { type Definitions, SEQ_COLUMN } from '../schema/definition.ts'
import { typeDependency } from '../schema/needed-objects.ts'
import type {
  Dependency,
  FunctionRow,
  RoutineDefinition,
  ViewColumn,
  ViewDefinition,
  ViewReference,
  ViewSource,
} from '../schema/objects.ts'
import { isTypeOwner, type TypeOwner, typeReference } from '../schema/user-types.ts'
import type { SessionClock } from '../types/postgres/text-settings.ts'
import { builtinNamed } from '../types/postgres/type-names.ts'
import { elementOf, hasPart, isComposite } from '../types/sql-type.ts'
import { bindStatement } from './bind-query.ts'
import { indexOf, relationOf } from './column-numbers.ts'
import { qualifiedRelation, relationInLiteral } from './relation-literals.ts'
import type { BindingObserver } from './statement.ts'
import { foldViews, sourceColumns } from './view-inputs.ts'
import { ambiguousStars } from './view-stars.ts'

export type ViewQuery = Pick<
  ViewDefinition,
  | 'text'
  | 'queryDialect'
  | 'searchPath'
  | 'timeZone'
  | 'expandsStars'
  | 'hasComposites'
  | 'columns'
  | 'sources'
  | 'references'
  | 'functionRows'
  | 'dependsOn'
> & { readonly hasSideEffects: boolean }

interface ViewContext {
  readonly definitions: Definitions
  readonly environment: SqlEnvironment
  readonly namespace: string
}

/** `replaced` is the view that CREATE OR REPLACE has found. Throws SqlFailure. */
export function defineView(
  statement: CreateViewSyntax,
  context: ViewContext,
  replaced: ViewDefinition | null,
  clock?: SessionClock,
): ViewQuery {
  const { text, textAt } = statement
  const { dialect, searchPath, timeZone, intervalStyle, clusterVersion } = context.environment
  if (text.length > limits.sqlViewLength)
    throw new SqlFailure(
      'SCHEMA_LIMIT',
      ['characters in a view', `${limits.sqlViewLength}`, 'sqlViewLength'],
      textAt,
    )
  const bound = bindText(statement, context, false)
  const final = withCurrentRows(bound, statement, context) ?? bound
  const { columns, sources, references, functionRows, typed } = final
  // A view may name itself in a constant.
  const isSource = sources.some(({ oid }) => oid === replaced?.oid)
  const dependsOn = final.dependsOn.filter(({ oid }) => isSource || oid !== replaced?.oid)
  const hasComposites = bound.hasRecords && dialect === 'postgres' && clusterVersion >= USER_TYPES_LEVEL
  const named = withNames(columns, statement, context.environment)
  checkNesting(context.definitions, dependsOn, replaced, statement.view.at)
  return {
    text: dialect === 'classic' ? text : withFixedLiterals(text, typed, { timeZone, intervalStyle, clock }),
    queryDialect: dialect,
    searchPath,
    ...(timeZone !== (replaced?.timeZone ?? 'UTC') && { timeZone }),
    ...(expandsStars(statement, context.environment) && { expandsStars: true }),
    columns: replaced === null ? named : inPlaceOf(replaced.columns, named),
    sources: hasComposites ? sources.map((source) => ({ ...source, hasRowType: true })) : sources,
    ...(hasComposites && { hasComposites }),
    ...((references.length > 0 || replaced?.references !== undefined) && { references }),
    ...((functionRows.length > 0 || replaced?.functionRows !== undefined) && { functionRows }),
    dependsOn,
    hasSideEffects: bound.hasSideEffects,
  }
}

/** Older nodes would take each of these stars for one record. */
function expandsStars(
  { text, textAt }: CreateViewSyntax,
  { dialect, clusterVersion }: SqlEnvironment,
): boolean {
  const [star] = dialect === 'postgres' ? ambiguousStars(parseViewQuery(text, dialect).query) : []
  if (star === undefined || clusterVersion >= VIEW_ROWS_LEVEL) return star !== undefined
  const hint = 'list the columns, or finish the upgrade of the cluster'
  throw new SqlFailure('NOT_SUPPORTED', ['this use of a star in a view', hint], textAt + star.at)
}

interface BoundViewText extends Pick<ViewQuery, 'columns' | 'sources' | 'dependsOn' | 'hasSideEffects'> {
  readonly references: readonly ViewReference[]
  readonly functionRows: readonly FunctionRow[]
  readonly hasRecords: boolean
  readonly typed: ReadonlyMap<number, TypedLiteral>
}

/**
 * Lets the whole rows in a view follow their tables, if the view neither takes them apart nor returns them. That is so
 * if it also binds with opaque rows, which then shows the columns that it really needs. Otherwise returns null.
 */
function withCurrentRows(
  bound: BoundViewText,
  statement: CreateViewSyntax,
  context: ViewContext,
): BoundViewText | null {
  const { dialect, clusterVersion } = context.environment
  if (!bound.hasRecords || dialect !== 'postgres' || clusterVersion < VIEW_ROWS_LEVEL) return null
  const shape = ({ columns }: BoundViewText): string =>
    JSON.stringify(columns.map(({ name, type }) => [name, declaredType(type)]))
  try {
    const opaque = bindText(statement, context, true)
    const sources = opaque.sources.map((source) => ({ ...source, hasCurrentRow: true }))
    return shape(opaque) === shape(bound) ? { ...opaque, sources } : null
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

/** The text is parsed by itself, as it will be for every use, because sources are identified by token numbers. */
function bindText(
  { text, textAt }: CreateViewSyntax,
  { definitions, environment, namespace }: ViewContext,
  hasOpaqueRows: boolean,
): BoundViewText {
  let hasRecords = false
  const typed = new Map<number, TypedLiteral>()
  const sources = new Map<number, ViewSource>()
  const references = new Map<number, ViewReference>()
  const functionRows: FunctionRow[] = []
  const returned = new Map<number, Dependency & { readonly inWholeRow: Expression }>()
  const tables = new Map<number, number>()
  const dependencies = new Map<string, Dependency>()
  const depend = (oid: number, column: number): void => {
    if (oid !== 0) dependencies.set(`${oid} ${column}`, { oid, column })
  }
  const refer = (at: number, oid: number): void => {
    references.set(at, { at, oid })
    depend(oid, 0)
  }
  const observer: BindingObserver = {
    hasOpaqueRows,
    source: ({ at }, input, relation) => {
      const oid = input.kind === 'system' ? 0 : (input.oid ?? 0)
      const columns = sourceColumns(input)
      sources.set(at, { at, oid, namespace: input.namespace, name: input.name, columns })
      if (input.kind !== 'view') tables.set(relation, oid)
      depend(oid, 0)
    },
    functionRow: (row) => functionRows.push(row),
    functionColumn: (inWholeRow, origin) => returned.set(inWholeRow.column, { ...origin, inWholeRow }),
    expression: (expression) => {
      const origin = expression.kind === 'column' ? returned.get(expression.column) : undefined
      if (origin !== undefined && origin.inWholeRow !== expression) depend(origin.oid, origin.column)
      hasRecords ||= hasPart(expression.type, ({ kind }) => kind === 'record')
      depend(typeDependency(expression.type), 0)
      if (expression.kind === 'column' && indexOf(expression.column) < SEQ_COLUMN)
        depend(tables.get(relationOf(expression.column)) ?? 0, indexOf(expression.column))
      depend(extensionDependency(expression) || sequenceIn(expression, definitions), 0)
    },
  }
  try {
    const { query, literals } = parseViewQuery(text, environment.dialect)
    const inputs: StatementInputs = {
      ...inputsOf(literals, [], undefined, environment, definitions),
      onRoutine: ({ at }, { definition }) => refer(at, storedOid(definition, at)),
      onLiteral: ({ index, at = -1 }, type) => {
        const literal = literals[index]
        if (literal?.kind !== 'text') return
        const isRelation = type.kind === 'oid' && type.variant === 'regclass'
        const named = isRelation ? relationInLiteral({ definitions, environment }, literal.text) : null
        const qualified = named === null ? undefined : qualifiedRelation(definitions, named)
        typed.set(at, { literal: literal.text, type, qualified })
        const isRecorded = environment.dialect === 'postgres' && environment.clusterVersion >= VIEW_ROWS_LEVEL
        if (isRecorded && named?.oid !== undefined && named.kind !== 'system') refer(at, named.oid)
      },
    }
    const context = { definitions, namespace, inputs, rowsOf: () => 0, isInView: true, observer }
    const bound = bindStatement(query, context)
    const types = namedTypeOwners(query, inputs)
    for (const { oid = 0 } of types) depend(oid, 0)
    return {
      columns: bound.query.columns.map(({ name, type }) => ({ name, type })),
      sources: [...sources.values()].sort((a, b) => a.at - b.at),
      references: [...references.values()],
      functionRows,
      dependsOn: [...dependencies.values()],
      hasRecords: hasRecords || types.some(({ kind }) => kind !== 'enum'),
      hasSideEffects: inputs.uses.sideEffects === true,
      typed,
    }
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.at < 0) throw error
    throw new SqlFailure(error.code, error.values, textAt + error.at)
  }
}

/** The OID of the sequence that a constant names, or 0. */
function sequenceIn(expression: Expression, definitions: Definitions): number {
  const oid = expression.kind === 'constant' && expression.type.kind === 'oid' ? Number(expression.value) : 0
  return definitions.objectByOid(oid)?.kind === 'sequence' ? oid : 0
}

/** A cast or a column definition can name a type that no bound expression has. */
function namedTypeOwners(query: QuerySyntax, inputs: StatementInputs): readonly TypeOwner[] {
  return (inputs.environment.dialect === 'postgres' ? typesNamedIn(query) : [])
    .flatMap((name) => (builtinNamed(name) === null && lookUpType(name, inputs)?.member) || [])
    .filter(isTypeOwner)
}

function storedOid({ oid, namespace }: RoutineDefinition, at: number): number {
  if (namespace === 'pg_temp')
    throw new SqlFailure('NOT_SUPPORTED', ['a temporary function in a view', ''], at)
  return oid
}

function withNames(
  columns: readonly ViewColumn[],
  { columns: names, at }: CreateViewSyntax,
  { dialect }: SqlEnvironment,
): readonly ViewColumn[] {
  if (names.length > columns.length) throw new SqlFailure('VIEW_COLUMN_COUNT', [], at)
  if (columns.length > limits.sqlColumns)
    throw new SqlFailure('SCHEMA_LIMIT', ['columns in a view', `${limits.sqlColumns}`, 'sqlColumns'], at)
  const taken = new Set<string>()
  return columns.map(({ name: own, type }, position) => {
    const name = names[position]?.text ?? own
    if (taken.has(localName(name, dialect))) throw new SqlFailure('DUPLICATE_COLUMN', [name])
    if ((type.kind === 'record' && !isComposite(type)) || type.kind === 'void')
      throw new SqlFailure('INVALID_VIEW', [`column "${name}" has pseudo-type ${type.kind}`])
    taken.add(localName(name, dialect))
    return { name, type: isComposite(elementOf(type)) ? typeReference(type) : type }
  })
}

/** Other views rely on the columns of a view, so a replacement can only append to them. */
function inPlaceOf(old: readonly ViewColumn[], columns: readonly ViewColumn[]): readonly ViewColumn[] {
  if (columns.length < old.length) throw new SqlFailure('INVALID_VIEW', ['cannot drop columns from view'])
  return columns.map((column, position) => {
    const { name, type } = old[position] ?? column
    if (name !== column.name)
      throw new SqlFailure('INVALID_VIEW', [
        `cannot change name of view column "${name}" to "${column.name}"`,
      ])
    if (declaredType(type) !== declaredType(column.type))
      throw new SqlFailure('INVALID_VIEW', [`cannot change data type of view column "${name}"`])
    return { ...old[position], ...column }
  })
}

const depthOf = foldViews(
  () => 0,
  (depths) => 1 + Math.max(0, ...depths),
)

/** No chain of views may be longer than the limit, or lead back to its start. */
function checkNesting(
  definitions: Definitions,
  dependsOn: readonly Dependency[],
  replaced: ViewDefinition | null,
  at: number,
): void {
  const inner = dependsOn
    .flatMap(({ oid }) => definitions.objectByOid(oid) ?? [])
    .filter((input) => input.kind === 'view')
  let nesting = Math.max(0, ...inner.map((view) => depthOf(definitions, view)))
  // Each round holds the views that are one step further from the new one.
  let outer = new Set(replaced === null ? [] : [replaced])
  do {
    if (inner.some((view) => outer.has(view)))
      throw new SqlFailure('RECURSIVE_VIEW', [replaced?.name ?? ''], at)
    outer = new Set([...outer].flatMap(({ oid }) => viewsUsing(definitions, oid)))
    nesting++
  } while (outer.size > 0)
  if (nesting > limits.sqlViewNesting)
    throw new SqlFailure(
      'SCHEMA_LIMIT',
      ['levels of nested views', `${limits.sqlViewNesting}`, 'sqlViewNesting'],
      at,
    )
}

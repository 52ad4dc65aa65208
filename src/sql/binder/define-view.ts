/** CREATE VIEW: binds the query once, to learn its columns and what it depends on (P10). */

import { limits } from '../../protocol/limits.ts'
import { declaredType } from '../ddl/declared-type.ts'
import { viewsUsing } from '../ddl/dependencies.ts'
import { isReadable, type TypedLiteral, withFixedLiterals } from '../ddl/source-text.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { StatementContext } from '../expression/expression.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import { localName } from '../names/name-match.ts'
import type { ViewSyntax } from '../parser/name-syntax.ts'
import { parseViewQuery } from '../parser/parse.ts'
import type { Definitions } from '../schema/definition.ts'
import type { Dependency, ViewColumn, ViewDefinition } from '../schema/objects.ts'
import { typeReference } from '../schema/user-types.ts'
import { declaredCollation, elementOf, holdsInstants, isComposite } from '../types/sql-type.ts'
import { bindStatement } from './bind-query.ts'
import { NameRecorder } from './name-recorder.ts'
import { qualifiedRelation, relationInLiteral } from './relation-literals.ts'
import { foldViews } from './view-inputs.ts'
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
  statement: ViewSyntax,
  context: ViewContext,
  replaced: ViewDefinition | null,
  { clock, catalogs }: Pick<StatementContext, 'clock' | 'catalogs'>,
): ViewQuery {
  const { text, textAt } = statement
  const { dialect, searchPath, timeZone, intervalStyle } = context.environment
  if (text.length > limits.sqlViewLength)
    throw new SqlFailure(
      'SCHEMA_LIMIT',
      ['characters in a view', `${limits.sqlViewLength}`, 'sqlViewLength'],
      textAt,
    )
  const recorder = new NameRecorder(context, dialect === 'postgres')
  const { columns, hasSideEffects } = bindText(statement, context, recorder)
  if (recorder.hasReferences) recorder.recordConstants(catalogs)
  const { sources, references, functionRows } = recorder.names
  const typed = new Map([...recorder.literals].map(([at, each]) => [at, withoutSession(each, context)]))
  // A view may name itself in a constant.
  const isSource = sources.some(({ oid }) => oid === replaced?.oid)
  const dependsOn = recorder.dependencies.filter(({ oid }) => isSource || oid !== replaced?.oid)
  const hasComposites = recorder.hasRecords && recorder.hasReferences
  const named = withNames(columns, statement, context.environment)
  const undecided = named.find(({ type }) => declaredCollation(type)?.oid === 0)
  if (undecided !== undefined)
    throw new SqlFailure('NO_COLLATION_DERIVED', [undecided.name], statement.view.at)
  checkNesting(context.definitions, dependsOn, replaced, statement.view.at)
  return {
    text: dialect === 'classic' ? text : withFixedLiterals(text, typed, { timeZone, intervalStyle, clock }),
    queryDialect: dialect,
    searchPath,
    ...(timeZone !== (replaced?.timeZone ?? 'UTC') && { timeZone }),
    ...(expandsStars(statement, context.environment) && { expandsStars: true }),
    columns: replaced === null ? named : inPlaceOf(replaced.columns, named),
    sources,
    ...(hasComposites && { hasComposites }),
    ...((references ?? replaced?.references) && { references, functionRows }),
    dependsOn,
    hasSideEffects,
  }
}

function expandsStars({ text }: ViewSyntax, { dialect }: SqlEnvironment): boolean {
  return dialect === 'postgres' && ambiguousStars(parseViewQuery(text, dialect).query).length > 0
}

/** The text is parsed by itself, as it will be for every use, because sources are identified by token numbers. */
function bindText(
  { text, textAt }: ViewSyntax,
  { definitions, environment, namespace }: ViewContext,
  observer: NameRecorder,
): Pick<ViewQuery, 'columns' | 'hasSideEffects'> {
  try {
    const { query, literals } = parseViewQuery(text, environment.dialect)
    const bound = observer.record(
      query,
      inputsOf(literals, [], undefined, environment, definitions),
      (inputs) =>
        bindStatement(query, { definitions, namespace, inputs, rowsOf: () => 0, isInView: true, observer }),
    )
    return {
      columns: bound.query.columns.map(({ name, type }) => ({ name, type })),
      hasSideEffects: bound.uses.sideEffects === true,
    }
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.at < 0) throw error
    throw new SqlFailure(error.code, error.values, textAt + error.at)
  }
}

/** A constant must depend neither on the search path of the reader, nor on the time zone of a restore. */
function withoutSession(typed: TypedLiteral, context: ViewContext): TypedLiteral {
  const { type, literal } = typed
  if (holdsInstants(type))
    return { ...typed, isInstant: context.environment.timeZone !== 'UTC' && isReadable(typed) }
  const named =
    type.kind === 'oid' && type.variant === 'regclass' ? relationInLiteral(context, literal) : null
  return named === null ? typed : { ...typed, qualified: qualifiedRelation(context.definitions, named) }
}

function withNames(
  columns: readonly ViewColumn[],
  { columns: names, at }: ViewSyntax,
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

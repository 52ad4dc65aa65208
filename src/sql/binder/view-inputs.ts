/** Views (P10): what they read, and their text as it would be written today. */

import { SqlFailure } from '../errors/failure.ts'
import { type Named, namedIn } from '../names/name-match.ts'
import { printName } from '../names/print-name.ts'
import { SqlTokens } from '../parser/lexer.ts'
import { parseViewQuery } from '../parser/parse.ts'
import type { ExpressionSyntax, NamedTable, SelectSyntax, SourceSyntax } from '../parser/query-syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import { type Definitions, isTable, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { schemaName } from '../schema/namespace-names.ts'
import type { NameReference, SourceColumn, ViewDefinition, ViewSource } from '../schema/objects.ts'
import { withCatalogColumns } from '../schema/system-tables.ts'
import { numberedFields } from '../schema/user-types.ts'
import { qualifiedRelation } from './relation-literals.ts'
import { withCurrentConstants } from './stored-constants.ts'
import { recordStars } from './view-stars.ts'

export type ViewInput = TableDefinition | ViewDefinition

/** The table or view that a source refers to; null if it is a view that `classic` has dropped without CASCADE. */
export function inputOf(
  definitions: Definitions,
  { oid, namespace, name, columns }: ViewSource,
): ViewInput | null {
  const system = oid === 0 ? definitions.table(namespace, name) : null
  if (oid === 0) return system && withCatalogColumns(system, columns)
  const object = definitions.objectByOid(oid)
  return object?.kind === 'view' ? object : definitions.tableByOid(oid)
}

/** The columns of a view are numbered from 1. */
export function sourceColumns(input: ViewInput): readonly SourceColumn[] {
  const column = ({ name, dialect = 'classic' }: Named, id: number): SourceColumn => ({
    id,
    name,
    ...namedIn(dialect),
  })
  return isTable(input)
    ? liveColumns(input).map((each) => column(each, each.id))
    : input.columns.map(({ name }, at) => column({ name, dialect: input.queryDialect }, at + 1))
}

/**
 * Returns a function that reduces a view to one value: `ofTable` gives that of a table, and `combine` that of a view
 * from those of its inputs. Results are kept for each schema. Views nest at most `sqlViewNesting` deep.
 */
export function foldViews<T>(
  ofTable: (table: TableDefinition) => T,
  combine: (inputs: readonly T[], view: ViewDefinition) => T,
): (definitions: Definitions, view: ViewDefinition) => T {
  const caches = new WeakMap<Definitions, Map<ViewDefinition, T>>()
  const fold = (definitions: Definitions, view: ViewDefinition): T => {
    const cache = caches.get(definitions) ?? new Map<ViewDefinition, T>()
    caches.set(definitions, cache)
    if (cache.has(view)) return cache.get(view) as T
    const inputs = view.sources.flatMap((source) => inputOf(definitions, source) ?? [])
    const result = combine(
      inputs.map((input) => (isTable(input) ? ofTable(input) : fold(definitions, input))),
      view,
    )
    cache.set(view, result)
    return result
  }
  return fold
}

/** F26: whether a view can show an administrator rows that a service would not get. */
export const showsAdministratorsMore = foldViews(
  ({ kind, options }) => kind !== 'shared' || options.accessLevel === 'dba',
  (inputs) => inputs.includes(true),
)

/** Whether the view can be read: no view that it uses, directly or not, has been dropped. */
export const isIntact = foldViews(
  () => true,
  (inputs, { sources }) => inputs.length === sources.length && !inputs.includes(false),
)

/** The view's query in its author's spelling, with the current, qualified name of each object. See isTextCurrent(). */
export function viewText(definitions: Definitions, view: ViewDefinition): string {
  const { text: written, queryDialect } = view
  let text = written
  try {
    text = withCurrentConstants(written, view, definitions)
  } catch (error) {
    // A text that has grown too large to be used must not make the catalogs unreadable.
    if (!(error instanceof SqlFailure)) throw error
  }
  const { query } = parseViewQuery(text, queryDialect)
  const aliased = new Set<number>()
  walkSyntax(query, null, (node) => {
    const { table, alias } = node as Partial<NamedTable>
    if (table && alias) aliased.add(table.at)
    return null
  })
  const tokens = new SqlTokens()
  tokens.read(text, queryDialect)
  const edits = recordStars(view, query).map(({ at }) => {
    let last = at
    while (tokens.slice(last) !== '*') last++
    return { first: last, last, replacement: '*::record' }
  })
  for (const source of view.sources) {
    const input = inputOf(definitions, source)
    if (input === null) continue
    let last = source.at
    while (last + 1 < tokens.count && tokens.slice(last + 1) === '.') last += 2
    const schema = queryDialect === 'postgres' ? schemaName(definitions, input.namespace) : input.namespace
    const name = `${printName(schema)}.${printName(input.name)}`
    const list = changedColumns(source, input)
    const needsAlias = !aliased.has(source.at) && (list !== null || input.name !== source.name)
    const table = list === null ? name : `(SELECT ${list} FROM ${name})`
    edits.push({
      first: source.at,
      last,
      replacement: needsAlias ? `${table} AS ${tokens.slice(last)}` : table,
    })
  }
  for (const reference of view.references ?? []) {
    const { kind, at } = reference
    const replacement = currentName(reference, definitions)
    if (
      replacement === null ||
      (kind === 'fields' && (tokens.slice(at) !== '.' || tokens.slice(at + 1) === '*'))
    )
      continue
    let last = kind === 'fields' ? at + 1 : at
    while (kind !== 'fields' && last + 1 < tokens.count && tokens.slice(last + 1) === '.') last += 2
    edits.push({ first: tokens.slice(at - 1) === '.' ? at - 2 : at, last, replacement })
  }
  let result = ''
  let from = 0
  for (const { first, last, replacement } of edits.sort((a, b) => a.first - b.first)) {
    result += text.slice(from, tokens.starts[first]) + replacement
    from = tokens.ends[last] as number
  }
  return result + text.slice(from)
}

/** Whether viewText() surely means what a view with references does. It can replace names, but not reshape rows. */
export function isTextCurrent(definitions: Definitions, view: ViewDefinition): boolean {
  const { sources, references = [], functionRows = [] } = view
  const hasFields = (oid: number, fields: readonly SourceColumn[], isAll: boolean): boolean => {
    const now = new Map(numberedFields(definitions, oid).map(({ id, name }) => [id, name]))
    return (!isAll || now.size === fields.length) && fields.every(({ id, name }) => now.get(id) === name)
  }
  const listed = new Set<ExpressionSyntax>()
  const rowNames = new Set<string>()
  const labels = new Map<number, string>()
  const singleFields = new Set<number>()
  walkSyntax(parseViewQuery(view.text, 'postgres').query, null, (node) => {
    const syntax = node as ExpressionSyntax | SelectSyntax | SourceSyntax
    if (syntax.kind === 'table') labels.set(syntax.table.at, syntax.alias || syntax.table.name)
    if (syntax.kind === 'select') for (const { expression } of syntax.items) listed.add(expression)
    if (syntax.kind === 'star' && !listed.has(syntax)) rowNames.add(syntax.table)
    if (syntax.kind === 'column' && syntax.table === '') rowNames.add(syntax.name)
    if (syntax.kind === 'field' && syntax.name !== null) singleFields.add(syntax.at)
    return null
  })
  const keepsRow = (source: ViewSource): boolean =>
    !source.hasCurrentRow ||
    !rowNames.has(labels.get(source.at) ?? '') ||
    hasFields(source.oid, source.columns, true) ||
    source.oid === 0
  return (
    sources.every(keepsRow) &&
    references.every(
      ({ kind, at, oid, fields }) =>
        kind !== 'attribute call' && (!fields || hasFields(oid, fields, !singleFields.has(at))),
    ) &&
    functionRows.every(({ oid, columns }) => hasFields(oid, columns, true))
  )
}

function currentName({ kind, oid, fields, number }: NameReference, definitions: Definitions): string | null {
  if (kind === 'fields') {
    const field = numberedFields(definitions, oid).find(({ id }) => id === fields?.[0]?.id)
    return field === undefined ? null : `.${printName(field.name)}`
  }
  if (kind !== 'routine' && kind !== 'type') return null
  const object = definitions.objectByOid(oid) ?? definitions.tableByOid(oid)
  return object && qualifiedRelation(definitions, object) + (number ? '[]' : '')
}

/** Whether the table or view still has the name and the columns that `source` knows. */
export function isUnchanged(definitions: Definitions, source: ViewSource): boolean {
  const input = inputOf(definitions, source)
  return (
    input?.name === source.name &&
    input.namespace === source.namespace &&
    changedColumns(source, input) === null
  )
}

/** A select list that restores the columns of `source`; null if `input` still has exactly those. */
function changedColumns({ columns }: ViewSource, input: ViewInput): string | null {
  const now = new Map(sourceColumns(input).map(({ id, name }) => [id, name]))
  if (now.size === columns.length && columns.every(({ id, name }) => now.get(id) === name)) return null
  const items = columns.map(({ id, name }) => {
    const current = now.get(id)
    return current === name
      ? printName(name)
      : `${current === undefined ? 'NULL' : printName(current)} AS ${printName(name)}`
  })
  return items.join(', ')
}

/** Updatable views (F35): which views can pass a write on to the one relation that they read, by PostgreSQL's rules. */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import { parseViewQuery } from '../parser/parse.ts'
import type { QuerySyntax } from '../parser/query-syntax.ts'
import { maskOf } from '../privileges/securable.ts'
import { type Definitions, isTable, type NamespaceMember } from '../schema/definition.ts'
import { isMaterialized } from '../schema/materialized-views.ts'
import type { ViewDefinition, ViewSource } from '../schema/objects.ts'
import { hasInsteadTrigger } from '../schema/view-table.ts'
import type { BoundQuery } from './bound-query.ts'
import { indexOf } from './column-numbers.ts'
import { StatementBinding } from './statement.ts'
import type { RelationUse } from './uses.ts'
import { inputOf } from './view-inputs.ts'
import { parseStoredView } from './view-stars.ts'
import { CHARACTER_COST, ownEnvironment, viewEnvironment } from './views.ts'

interface ViewSurroundings {
  readonly definitions: Definitions
  readonly environment: SqlEnvironment
  readonly meter?: Meter | undefined
  readonly bindQuery: StatementBinding['bindQuery']
}

export interface UpdatableView {
  readonly source: ViewSource
  /** For each column, the id of the source's column that it shows, or 0 if it is computed. */
  readonly columns: readonly number[]
}

const NOT_ONE_SOURCE = 'that do not select from a single table or view'
export const NO_UPDATABLE_COLUMNS = 'that have no updatable columns'

/** No change of the schema alters what the names of a view mean. */
const known = new WeakMap<ViewDefinition, UpdatableView | string>()

/** A string says what kind of view it is instead, and follows the word "Views". Throws SqlFailure. */
export function updatabilityOf(view: ViewDefinition, around: ViewSurroundings): UpdatableView | string {
  const found = known.get(view) ?? analyze(view, around)
  if (found instanceof SqlFailure) throw found
  known.set(view, found)
  return found
}

function analyze(view: ViewDefinition, around: ViewSurroundings): UpdatableView | string | SqlFailure {
  const { definitions, meter } = around
  meter?.charge(CHARACTER_COST * view.text.length)
  const at = sourcePosition(parseViewQuery(view.text, view.queryDialect).query)
  if (typeof at === 'string') return at
  const source = view.sources.find((each) => each.at === at)
  const input = source && inputOf(definitions, source)
  if (!source || !input || input.kind === 'system' || isMaterialized(input)) return NOT_ONE_SOURCE
  const bound = bindAlone(view, around)
  if (bound instanceof SqlFailure) return bound
  const { grouping, windows, expansions, items, from } = bound.query
  if (grouping !== null) return 'that return aggregate functions'
  if (windows.length > 0) return 'that return window functions'
  if (expansions.length > 0) return 'that return set-returning functions'
  if (from.kind === 'table' && from.isDeleted) return 'that show deleted rows'
  const columns = items.slice(0, view.columns.length).map((item) => {
    const id = item.kind === 'column' ? indexOf(item.column) + Number(input.kind === 'view') : 0
    return source.columns.some((column) => column.id === id) ? id : 0
  })
  return { source, columns }
}

/** F24: the ids of the columns that an updatable view reads, if its source has grants on columns. Throws SqlFailure. */
export function columnsReadBy(
  view: ViewDefinition,
  around: ViewSurroundings,
): ReadonlySet<number> | undefined {
  around.meter?.charge(CHARACTER_COST * view.text.length)
  // It cannot be cached, because a whole row gains the columns that are added to its table.
  const bound = bindAlone(view, around)
  if (bound instanceof SqlFailure) throw bound
  // Such a view has no WITH, so its FROM is bound first.
  return bound.used[0]?.columns?.get(maskOf('select'))
}

/** It is no part of any statement, so it leaves no uses. Throws SqlFailure only if the meter runs out. */
function bindAlone(
  view: ViewDefinition,
  { definitions, environment, meter, bindQuery }: ViewSurroundings,
): { readonly query: BoundQuery; readonly used: readonly RelationUse[] } | SqlFailure {
  const { namespace } = view
  try {
    const { query, literals } = parseStoredView(view, definitions, meter)
    const inputs = {
      ...inputsOf(literals, [], meter, viewEnvironment(view, environment), definitions),
      namespace,
    }
    const context = { definitions, namespace, inputs, rowsOf: () => 0, isInView: true }
    const statement = new StatementBinding(context, bindQuery)
    return { query: bindQuery(query, ownEnvironment(statement)).query, used: statement.used }
  } catch (error) {
    if (!(error instanceof SqlFailure) || ['CPU_LIMIT', 'MEMORY_LIMIT'].includes(error.code)) throw error
    return error
  }
}

/** The token that names the only relation of the query, or else what rules out a write. */
function sourcePosition({ body, with: tables, limit, offset }: QuerySyntax): number | string {
  if (body.kind === 'set') return 'containing UNION, INTERSECT, or EXCEPT'
  if (body.kind !== 'select') return NOT_ONE_SOURCE
  if (body.distinct !== 'all') return 'containing DISTINCT'
  if (body.group.length > 0 || body.groupingSets !== null) return 'containing GROUP BY'
  if (body.having !== null) return 'containing HAVING'
  if (tables.length > 0) return 'containing WITH'
  if (limit !== null || offset !== null) return 'containing LIMIT or OFFSET'
  return body.from?.kind === 'table' ? body.from.table.at : NOT_ONE_SOURCE
}

/** The bits of pg_relation_is_updatable(). */
export const WRITE_BITS = { update: 4, insert: 8, delete: 16 } as const
const ALL_WRITES = WRITE_BITS.update | WRITE_BITS.insert | WRITE_BITS.delete

/** The WRITE_BITS of the writes that a relation takes. With `columns`, a write must be able to assign one of those. */
export function possibleWrites(
  relation: NamespaceMember | null,
  around: ViewSurroundings,
  withTriggers: boolean,
  columns?: readonly number[],
): number {
  if (relation?.kind === 'stream') return WRITE_BITS.insert | WRITE_BITS.delete
  if (relation?.kind !== 'view')
    return relation !== null && isTable(relation) && !isMaterialized(relation) ? ALL_WRITES : 0
  const found = known.get(relation) ?? analyze(relation, around)
  // A view that no longer binds must not make the catalogs unreadable.
  if (found instanceof SqlFailure) return 0
  const events = withTriggers ? (['update', 'insert', 'delete'] as const) : []
  const byTriggers = events.reduce(
    (bits, each) => bits | (hasInsteadTrigger(relation, each) ? WRITE_BITS[each] : 0),
    0,
  )
  known.set(relation, found)
  if (typeof found === 'string') return byTriggers
  const assignable = found.columns.filter((id, at) => id !== 0 && (columns?.includes(at + 1) ?? true))
  const own = assignable.length > 0 ? ALL_WRITES : WRITE_BITS.delete
  return (
    byTriggers |
    (own & possibleWrites(inputOf(around.definitions, found.source), around, withTriggers, assignable))
  )
}

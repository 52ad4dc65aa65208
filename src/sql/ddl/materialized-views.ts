/** The definitions of materialized views (F12), and what statements may do to them. */

import { foldViews } from '../binder/view-inputs.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { StatementSyntax, TableChange } from '../parser/syntax.ts'
import {
  type Definitions,
  emptied,
  isOwned,
  type MaterializedView,
  type NamespaceMember,
  type TableDefinition,
  withRestartedVersions,
} from '../schema/definition.ts'
import { withoutCollatedKeys } from '../schema/index-keys.ts'
import { isMaterialized, queryView } from '../schema/materialized-views.ts'
import { lookUpRelation, type NameResolution } from '../schema/resolver.ts'

const ALLOWED_CHANGES: ReadonlySet<TableChange['kind']> = new Set([
  'rename table',
  'set schema',
  'rename column',
  'options',
  'no effect',
])

/** Throws SqlFailure. */
export function asMaterializedView(found: NamespaceMember, at: number): MaterializedView {
  if (isMaterialized(found)) return found
  throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a materialized view', ''], at)
}

/** Throws SqlFailure. */
export function refuseMaterializedView(table: TableDefinition, at: number): void {
  if (isMaterialized(table))
    throw new SqlFailure('WRONG_OBJECT_KIND', [table.name, 'a table', 'It is a materialized view.'], at)
}

/**
 * The relation that ALTER TABLE or ALTER MATERIALIZED VIEW names. A query determines the columns and rows of its view,
 * so nothing may be added to them or required of them. Throws SqlFailure.
 */
export function alteredRelation(
  resolution: NameResolution,
  statement: StatementSyntax & { readonly kind: 'alter table' },
): NamespaceMember | null {
  const found = lookUpRelation(resolution, statement.table)
  if (found === null || !(statement.isMaterialized || isMaterialized(found))) return found
  const view = asMaterializedView(found, statement.table.at)
  const change = statement.changes.find(({ kind }) => !ALLOWED_CHANGES.has(kind))
  if (change !== undefined) refuseMaterializedView(view, change.at)
  return view
}

const ownedSource = foldViews<TableDefinition | undefined>(
  (table) => (isOwned(table) ? table : undefined),
  (inputs) => inputs.find((input) => input !== undefined),
)

const needsAdministrator = foldViews(
  ({ namespace, options }) => namespace === 'system' || options.accessLevel === 'dba',
  (inputs) => inputs.includes(true),
)

/** The view must not show its readers what its sources hide from them. Throws SqlFailure. */
export function withSourceAccess(definitions: Definitions, view: MaterializedView): MaterializedView {
  const owned = ownedSource(definitions, queryView(view))
  if (owned !== undefined)
    throw new SqlFailure('MATERIALIZED_OWN_ROWS', [owned.kind.toUpperCase(), owned.name])
  if (!needsAdministrator(definitions, queryView(view))) return view
  return { ...view, options: { ...view.options, accessLevel: 'dba' } }
}

export function withPopulated(view: MaterializedView, isPopulated: boolean): MaterializedView {
  return { ...view, version: view.version + 1, materialized: { ...view.materialized, isPopulated } }
}

/** The definition for a new table id. */
export function unpopulated(view: MaterializedView): MaterializedView {
  return withRestartedVersions({ ...withPopulated(view, false), indexes: emptied(view).indexes })
}

/** PostgreSQL compares rows by a unique index. Nothing here needs one, but migrations must stay valid there. */
export function checkConcurrentRefresh({ name, materialized, indexes }: MaterializedView): void {
  if (!materialized.isPopulated) throw new SqlFailure('CONCURRENT_FIRST_REFRESH')
  const hasKey = indexes
    .map(withoutCollatedKeys)
    .some(
      ({ isUnique, state, predicate, columns }) =>
        isUnique && state === 'ready' && predicate === undefined && !columns.includes(0),
    )
  if (!hasKey) throw new SqlFailure('CONCURRENT_REFRESH_KEY', [name])
}

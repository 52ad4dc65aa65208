/** Live query planning: SELECT … FROM table [WHERE …], bound by the ordinary planner (Q19). */

import type { Actor } from '../../api/actor.ts'
import type { Principal } from '../../api/execute.ts'
import type { LiveError, LiveRequest, LiveShape } from '../../api/live.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import type { OutputColumn } from '../../sql/binder/bound-query.ts'
import { tableColumns, type VisibleColumn } from '../../sql/binder/table-columns.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { requestEnvironment, type SqlEnvironment } from '../../sql/environment.ts'
import { type SqlErrorName, SqlFailure } from '../../sql/errors/failure.ts'
import { compile, compileOutput } from '../../sql/expression/compile.ts'
import {
  columnsOf,
  type EvalFrame,
  type Evaluate,
  type Expression,
  type StatementContext,
} from '../../sql/expression/expression.ts'
import { conjunction } from '../../sql/expression-binder/conditions.ts'
import { evaluateHoisted, usesStatementContext } from '../../sql/expression-binder/hoist.ts'
import type { StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { bytesOfBound } from '../../sql/expression-binder/plan-size.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { QuerySyntax, SelectSyntax } from '../../sql/parser/query-syntax.ts'
import { firstFeature } from '../../sql/parser/walk.ts'
import { type AccessPath, fitsTableSize } from '../../sql/planner/access-path.ts'
import type { TableQuery } from '../../sql/planner/plan.ts'
import { planStatement } from '../../sql/planner/plan-statement.ts'
import { searchPath } from '../../sql/planner/search-path.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { SEQ_COLUMN, type TableDefinition } from '../../sql/schema/definition.ts'
import { canGrow } from '../../sql/types/postgres/text-growth.ts'
import { BOOLEAN } from '../../sql/types/sql-type.ts'
import { extentOf } from '../../sql/types/value.ts'
import { writeValue } from '../../sql/types/value-codec.ts'
import { authorizeStatement, redactFailure } from '../authorization.ts'
import type { QueryHost } from '../host.ts'
import { PlanCache, type PlannedCall } from '../plan-cache.ts'
import { isUnderPolicies } from '../privileges/row-security.ts'
import { requestSettings } from '../session/initial-settings.ts'
import { commonSettings, type SettingValues } from '../session/setting-map.ts'
import { schemasIn } from '../session/setting-table.ts'
import { SEARCH_PATH } from '../session/withheld-settings.ts'
import { LiveFailure } from './live-failure.ts'
import { type PolicyFilter, policyFilterOf } from './policy-filter.ts'

/** The part of a plan that is shared by queries which differ only in their literals. */
export interface LiveTemplate {
  /** Unique within this process. */
  readonly number: number
  readonly table: TableDefinition
  readonly uses: StatementUses
  readonly shape: LiveShape
  /** Produces the columns of `shape`. */
  readonly select: TableQuery
  /** Compute the values of the columns of `shape`. */
  readonly items: readonly Evaluate[]
  /** Ids of the columns that it shows or filters by; null for SELECT *. */
  readonly usedColumns: ReadonlySet<number> | null
  /** Null if every row matches. */
  readonly matches: Evaluate | null
  readonly taken: readonly Expression[]
  /** The filter or the output depends on the subscriber or on the subscription's start time. */
  readonly usesContext: boolean
  /** Its estimated memory. */
  readonly bytes: number
}

export interface LivePlan {
  readonly form: LiveTemplate
  /** The owner of the rows, in USER and STREAM tables. */
  readonly owner: string
  readonly keyspace: TableKeyspace
  readonly frame: EvalFrame
  /** D26: the rows that its policies allow, which are none before withFilter(). Null if no policy applies. */
  readonly filter: PolicyFilter | null
  readonly access: AccessPath
  /** F27: the stored settings that it was made with, and the resulting path. */
  readonly settings: SettingValues
  readonly searchPath: readonly string[]
  /** Equal for queries that have the same results. */
  readonly identity: string
}

const NO_ROWS: Expression = { kind: 'constant', type: BOOLEAN, value: false }
export const DEFAULT_NAMESPACE = 'default'
const CODES: Readonly<Partial<Record<SqlErrorName, LiveError>>> = {
  TABLE_NOT_FOUND: 'NOT_FOUND',
  TABLE_HIDDEN: 'UNAUTHORIZED',
  NAMESPACE_NOT_FOUND: 'NOT_FOUND',
  ADMIN_ONLY: 'UNAUTHORIZED',
  NOT_PERMITTED: 'UNAUTHORIZED',
  PERMISSION_DENIED: 'UNAUTHORIZED',
}
/** Each open query keeps the values of its constant expressions, which can be far longer than its text. */
const CONSTANT_BYTES = 8 * limits.liveTextBytes
const SYNTAX_HINT = 'a live query must have the form SELECT … FROM table [WHERE …]'

type LiveText = Pick<LiveRequest, 'sql' | 'namespace' | 'parameters' | 'dialect' | 'database'>

export function textBytesOf({ sql, namespace = '', database = '', parameters }: LiveText): number {
  return Buffer.byteLength(sql) + Buffer.byteLength(namespace + database) + (parameters?.bytes ?? 0)
}

/** F27: the stored settings that a live query starts with. */
export function liveSettings({ hosts }: QueryHost, request: LiveText, principal: Principal): SettingValues {
  const namespace = request.namespace || DEFAULT_NAMESPACE
  return requestSettings(hosts.tables.definitions, principal, { ...request, namespace })
}

function withSettings(environment: SqlEnvironment, settings: SettingValues, { user }: Actor): SqlEnvironment {
  if (settings.size === 0 || environment.dialect !== 'postgres') return environment
  const { timeZone, intervalStyle, postgresVersion } = commonSettings(settings, settings)
  const path = settings.get(SEARCH_PATH)
  const schemas = path === undefined ? environment.searchPath : schemasIn(path, user)
  return { ...environment, searchPath: schemas, timeZone, intervalStyle, postgresVersion }
}

export function planningFailure(actor: Actor | null, failure: SqlFailure): LiveFailure {
  const { code, message, hint } = redactFailure(actor, failure)
  // The error of a live query has no field for the GRANT that is missing.
  const text = code === 'PERMISSION_DENIED' ? `${message}: ${hint}` : message
  return new LiveFailure(CODES[code] ?? 'INVALID_SQL', text)
}

export class LivePlans {
  readonly #host: QueryHost
  readonly #templates: PlanCache<LiveTemplate>
  #lastNumber = 0
  #lastPrivateId = 0

  constructor(host: QueryHost) {
    this.#host = host
    const { tables, sharding } = host.group.state
    this.#templates = new PlanCache(
      (call, inputs) => this.#bind(call, inputs),
      ({ uses }) => uses,
      { isCurrent: ({ select, table }) => fitsTableSize(select.access.tableRows, tables.rowsOf(table.id)) },
      // A template has its shard's own definition, with the `_seq` from which a client can resume.
      sharding.isShard ? sharding.count : 1,
    )
  }

  /** Plans with the current schema and privileges, in the subscription's context. Throws LiveFailure. */
  get(requested: LiveText, context: StatementContext, actor: Actor, settings: SettingValues): LivePlan {
    try {
      return this.#get(requested, context, actor, settings)
    } catch (error) {
      throw error instanceof SqlFailure ? planningFailure(actor, error) : error
    }
  }

  /** `plan` must come from get(). `condition` has only columns and constants. Throws SqlFailure. */
  withFilter(plan: LivePlan, condition: Expression): LivePlan {
    const filter = policyFilterOf(condition, plan.frame)
    const { frame, expression } = filter
    const { table, where } = plan.form.select
    const both = conjunction(where === null ? [expression] : [expression, where])
    const access = searchPath(table, both, frame.values, this.#host.hosts.estimates)
    return {
      ...plan,
      frame,
      filter,
      access,
      identity: `${filter.identity.length} ${filter.identity}${plan.identity}`,
    }
  }

  #get(requested: LiveText, context: StatementContext, actor: Actor, settings: SettingValues): LivePlan {
    const { sql, parameters: { values: parameters = [] } = {} } = requested
    if (textBytesOf(requested) > limits.liveTextBytes)
      throw new LiveFailure('INVALID_SQL', `a live query must be at most ${limits.liveTextBytes} bytes long`)
    const { engineLevel, tables } = this.#host.group.state
    const [parsed, ...others] = parse(sql, requested.dialect)
    if (parsed === undefined || others.length > 0) throw new LiveFailure('INVALID_SQL', SYNTAX_HINT)
    if (parsed.parameters > parameters.length)
      throw new SqlFailure('MISSING_PARAMETER', [`${parsed.parameters}`, `${parameters.length}`])
    const namespace = requested.namespace || DEFAULT_NAMESPACE
    const environment = withSettings(requestEnvironment(requested, namespace, engineLevel), settings, actor)
    const resolution = { definitions: tables.definitions, namespace, environment }
    authorizeStatement(actor, parsed.statement, resolution)
    const { plan: form, inputs } = this.#templates.get({ parsed, parameters, actor, ...resolution })
    context.beginRow?.()
    const values = evaluateHoisted(form.taken, { values: inputs.values, context })
    if (values.reduce<number>((sum, value) => sum + extentOf(value), 0) > CONSTANT_BYTES) {
      throw new LiveFailure(
        'INVALID_SQL',
        `the constants in a live query must total at most ${CONSTANT_BYTES} bytes`,
      )
    }
    const writer = new ByteWriter()
    for (const value of values) writeValue(writer, value)
    // A NOW() or CURRENT_USER() that could not be folded makes the results specific to one subscription.
    const own = form.usesContext ? `${++this.#lastPrivateId} ` : ''
    const identity = `${form.number} ${own}${writer.finish().toString('latin1')}`
    const { owner } = actor
    const keyspace = TableKeyspace.visibleTo(owner, form.table)
    const frame = { values, context }
    const filter = isUnderPolicies(actor, tables.definitions, form.table)
      ? policyFilterOf(NO_ROWS, frame)
      : null
    return {
      form,
      owner,
      keyspace,
      frame,
      filter,
      access: form.select.access,
      settings,
      searchPath: environment.searchPath,
      identity,
    }
  }

  #bind(
    { parsed: { statement }, definitions, namespace }: PlannedCall,
    inputs: StatementInputs,
  ): LiveTemplate {
    if (statement.kind !== 'select') throw new LiveFailure('INVALID_SQL', SYNTAX_HINT)
    const feature = firstFeature(statement)
    if (feature !== null)
      throw new LiveFailure('INVALID_SQL', `${feature.name} in a live query is not supported: ${SYNTAX_HINT}`)
    const { tables } = this.#host.group.state
    const rowsOf = (table: number): number => tables.rowsOf(table)
    const plan = planStatement(simpleQuery(statement.query), {
      definitions,
      namespace,
      // D26: all subscribers share the template, and each has a filter of its own.
      inputs: { ...inputs, policyReader: () => [] },
      rowsOf,
      isLive: true,
    })
    const { tableQuery: query, taken } = plan
    if ([...plan.tables.keys()].some(({ kind }) => kind === 'system'))
      throw new LiveFailure('UNSUPPORTED', 'Live queries on system tables are not supported')
    if ([...plan.tables.keys()].some(({ partitioning }) => partitioning))
      throw new LiveFailure('UNSUPPORTED', 'Live queries on partitioned tables are not supported')
    if (plan.views.length > 0) throw new LiveFailure('UNSUPPORTED', 'Live queries on views are not supported')
    if (query === null || query.grouping !== null || plan.isVolatile)
      throw new LiveFailure('INVALID_SQL', SYNTAX_HINT)
    if (query.isDeleted)
      throw new LiveFailure('UNSUPPORTED', 'Live queries on deleted rows are not supported')
    const { table, where } = query
    if (table.primaryKey.length === 0 && table.kind !== 'stream') {
      throw new LiveFailure('UNSUPPORTED', `Table '${table.namespace}.${table.name}' has no primary key`)
    }
    const { shape, items } = withKey(table, plan.columns, query.items)
    const expressions = where === null ? items : [...items, where]
    const { body } = statement.query
    const hasStar = body.kind === 'select' && body.items.some(({ expression }) => expression.kind === 'star')
    return {
      number: ++this.#lastNumber,
      table,
      uses: plan.uses,
      shape: inputs.environment.dialect === 'postgres' ? { ...shape, dialect: 'postgres' } : shape,
      select: { ...query, items },
      // The memory of a row does not include its padding, which only compileOutput() limits.
      items: items.map((item) => (canGrow(item.type) ? compileOutput(item) : compile(item))),
      usedColumns: hasStar ? null : columnsIn(expressions),
      matches: where === null ? null : compile(where),
      taken,
      usesContext: expressions.some(usesStatementContext),
      bytes: inputs.meter.heldBytes + bytesOfBound(inputs),
    }
  }
}

/** ORDER BY is accepted and ignored: rows arrive in the order of their changes. */
function simpleQuery(query: QuerySyntax): QuerySyntax {
  const { body } = query
  const isWhole = query.with.length === 0 && query.limit === null && query.offset === null
  if (!isWhole || body.kind !== 'select' || !isSimple(body)) throw new LiveFailure('INVALID_SQL', SYNTAX_HINT)
  return { ...query, order: [] }
}

function isSimple({ from, distinct, group, having, windows }: SelectSyntax): boolean {
  const isOneTable = from?.kind === 'table'
  return isOneTable && distinct === 'all' && group.length === 0 && having === null && windows.length === 0
}

/** Clients identify rows by primary key and resume by `_seq`, so both are added if they were not selected. */
function withKey(
  table: TableDefinition,
  requested: readonly OutputColumn[],
  expressions: readonly Expression[],
): { readonly shape: LiveShape; readonly items: readonly Expression[] } {
  const columns = [...requested]
  const items = [...expressions]
  const all = tableColumns(table, false)
  const columnIndexOf = (column: number): number => {
    const at = items.findIndex((item) => item.kind === 'column' && item.column === column)
    if (at >= 0) return at
    const missing = all.find((one) => one.column === column) as VisibleColumn
    columns.push(missing)
    return items.push({ kind: 'column', type: missing.type, column }) - 1
  }
  const keyAt = table.primaryKey.map(columnIndexOf)
  const seqAt = columnIndexOf(SEQ_COLUMN)
  return { shape: { columns, keyAt: keyAt.length === 0 ? [seqAt] : keyAt, seqAt }, items }
}

function columnsIn(expressions: readonly Expression[]): ReadonlySet<number> {
  const ids = new Set<number>()
  for (const expression of expressions) columnsOf(expression, ids)
  return ids
}

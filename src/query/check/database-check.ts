/**
 * CHECK DATABASE and CHECK TABLE: verify this node's copy of the committed data, and return a row for each problem.
 * They take no locks and write nothing. Each table is read from a snapshot of its own, as it is defined at that time.
 * With shards, it is read in every group, including those that should have none of its rows. A shard that this
 * node lacks is checked on one that has it.
 */

import { must } from '../../lib/assert.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { bindStoredView } from '../../sql/binder/stored-view.ts'
import { declaredType } from '../../sql/ddl/declared-type.ts'
import { permanentSchema } from '../../sql/ddl/permanent-schema.ts'
import { POSTGRES, type SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type Definitions, isTable, liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { type RunnerOf, type StatementCall, storedRelationOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { CheckProgress, QueryHost } from '../host.ts'
import { Restart } from '../runtime/outcome.ts'
import { FINISHED } from '../scans/query-task.ts'
import type { SqlReads } from '../scans/reads.ts'
import { callShard, type ShardCall } from '../shards/shard-call.ts'
import { ROW_COUNTS, ShardFacts } from '../shards/shard-facts.ts'
import { columnsOf } from '../system/small-answer.ts'
import { readBarrier } from '../waits.ts'
import { type CheckedSchema, outdatedInDomain, outdatedInTable } from './outdated-definitions.ts'
import { brokenView, type DatabaseProblem, objectName } from './problems.ts'
import { TableCheck } from './table-check.ts'

export const CHECK_COLUMNS = columnsOf({ kind: 'text', object: 'text', problem: 'text', remedy: 'text' })

export const check: RunnerOf<'check'> = function* (given, { table: name }) {
  const { host, reads } = given
  const shards = new ShardFacts(host)
  yield* shards.gather([ROW_COUNTS], given)
  yield* readBarrier(host.group, given.options)
  // The time limit of a request would make a large table impossible to check.
  const options = { ...given.options, deadlineMs: Number.POSITIVE_INFINITY }
  const call = { ...given, options, transaction: null, definitions: host.group.state.tables.definitions }
  const sink = call.rows(CHECK_COLUMNS)
  const definitions = permanentSchema(call.definitions)
  const tables = name === null ? definitions.tables : [storedRelationOf(call, name)]
  const objects =
    name === null ? definitions.objects.filter((one) => one.kind === 'view' || one.kind === 'domain') : []
  const totalRows = tables.reduce((sum, { id }) => sum + (shards.rowsOf(id) ?? 0), 0)
  const progress: CheckProgress = { object: '', checkedRows: () => 0, totalRows, problems: 0 }
  const memory = reads.memory.open(options.principal)
  host.checks.add(progress)
  try {
    for (const next of [...tables, ...objects]) {
      progress.object = objectName(next)
      const found = yield* isTable(next) ? checkTable(call, next, progress) : checkObject(call, next.oid)
      progress.problems += found.length
      for (const { kind, problem, remedy } of found)
        memory.take(sink.add([kind, progress.object, problem, remedy]), 'The list of problems')
    }
    return { kind: 'rows', columns: CHECK_COLUMNS, sink, count: progress.problems }
  } finally {
    host.checks.delete(progress)
    memory.release()
  }
}

/** Checks the table in one group after another. */
function* checkTable(
  call: StatementCall,
  table: TableDefinition,
  progress: CheckProgress,
): Pauses<DatabaseProblem[]> {
  const { host, reads } = call
  const { user, owner } = call.actor
  const request = { id: table.id, oid: table.oid, actor: { user, owner }, node: host.status().name }
  const found = outdatedInTable(table, aroundOf(call))
  for (let group = META_GROUP; group <= host.group.state.sharding.count; group++) {
    const earlierRows = progress.checkedRows()
    const trackProgress = (rows: () => number): void => {
      progress.checkedRows = () => earlierRows + rows()
    }
    const answer = yield* callShard(host, group, tableCheckCall(reads), request, { ...call, trackProgress })
    if (answer === null) throw new Restart('schema')
    found.push(...answer.problems)
    trackProgress(() => answer.rows)
  }
  return found
}

function aroundOf({ definitions, environment: { clusterVersion } }: StatementCall): CheckedSchema {
  return { definitions, environment: { ...POSTGRES, clusterVersion } }
}

/** Checks a view or a domain, in a time slice of its own. */
function* checkObject(call: StatementCall, oid: number): Pauses<DatabaseProblem[]> {
  let found: readonly (DatabaseProblem | null)[] = []
  const step = (): 'done' => {
    const { definitions } = call.host.group.state.tables
    const object = definitions.objectByOid(oid)
    if (object?.kind === 'view') found = [checkView(object, definitions, call.environment)]
    if (object?.kind === 'domain') found = outdatedInDomain(object, aroundOf({ ...call, definitions }))
    return 'done'
  }
  yield* call.reads.run(call, () => ({ step }))
  return found.filter((problem) => problem !== null)
}

/** P10: a view must still bind, to the columns and types that it was created with. Returns null if it does. */
function checkView(
  view: ViewDefinition,
  definitions: Definitions,
  around: SqlEnvironment,
): DatabaseProblem | null {
  // A dropped column still binds, but shows stale values.
  for (const { oid, column } of view.dependsOn) {
    const table = column === 0 ? null : definitions.tableByOid(oid)
    if (table !== null && !liveColumns(table).some(({ id }) => id === column))
      return brokenView(`it reads a column that was dropped from ${objectName(table)}`)
  }
  const bound = bindStoredView(view, definitions, around)
  if (bound instanceof SqlFailure) return brokenView(bound.message)
  const { columns } = bound
  const changed = view.columns.find(
    ({ type }, at) => declaredType(type) !== declaredType(must(columns[at], 'column of a view').type),
  )
  return changed === undefined ? null : brokenView(`the type of its column ${changed.name} has changed`)
}

interface TableCheckRequest {
  readonly id: number
  readonly oid: number | undefined
  readonly actor: { readonly user: string; readonly owner: string }
  /** The name of the node that has received the statement. */
  readonly node: string
}

/** Checks one table in one group. The answer is null if the statement has to start again. */
export function tableCheckCall(
  reads: SqlReads,
): ShardCall<TableCheckRequest, { readonly rows: number; readonly problems: DatabaseProblem[] } | null> {
  return {
    name: 'check table',
    *run(host, { id, oid, actor, node }, caller) {
      let checked = null as TableCheck | null
      const rows = (): number => checked?.rows ?? 0
      caller.trackProgress?.(rows)
      try {
        yield* reads.of(host).pinned({ ...caller, actor }, null, (state, ready) => {
          const { definitions } = host.group.state.tables
          // A rewrite changes the id, but tables have an OID only from cluster version 12 on.
          const table = oid === undefined ? definitions.tableById(id) : definitions.tableByOid(oid)
          const context = new GatewayContext(host, actor.user)
          checked = table && new TableCheck(table, host.group, state, ready, context)
          return checked ?? FINISHED
        })
      } catch (thrown) {
        if (thrown instanceof Restart) return null
        throw thrown
      }
      const problems = (checked?.problems ?? []).map((each) => ({
        ...each,
        problem: each.problem + locationOf(host, node),
      }))
      return { rows: rows(), problems }
    },
  }
}

function locationOf({ group, status }: QueryHost, gateway: string): string {
  if (group.id === META_GROUP) return ''
  const { name } = status()
  return ` (in shard ${group.id}${name === gateway ? '' : ` on ${name}`})`
}

/** FLUSH, STORAGE FLUSH and STORAGE COMPACT, which start export jobs, and KILL JOB. */

import { errorOfResult } from '../../api/command-error.ts'
import type { ExecuteDone } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { isInShards } from '../../engine/shards/task-scheduling.ts'
import { groupOfJob, isUnfinished, jobId, jobNumber } from '../../engine/tables/maintenance/definitions.ts'
import { encodeStep } from '../../engine/tables/maintenance/job-steps.ts'
import { readU64 } from '../../lib/bytes.ts'
import { flushCommand } from '../../parquet/export-job.ts'
import type { Command } from '../../protocol/commands.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { findTable } from '../../sql/binder/find-table.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { lookUpNamespace } from '../../sql/schema/resolver.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import type { CallbackRunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import {
  failed,
  messageResult,
  refusedWith,
  type StatementCallback,
  type StatementOutcome,
  startedResult,
} from '../runtime/outcome.ts'
import { submitCallback } from '../schema/change-schema.ts'
import { callEveryShardCallback, callShardCallback, type ShardCall } from '../shards/shard-call.ts'

type FlushSyntax = Extract<StatementSyntax, { readonly kind: 'flush' | 'compact' }>

export const flush: CallbackRunnerOf<'flush'> = (host, call, statement, done) =>
  beginJobs(host, call, statement, done, (jobs, scope) => {
    const ids = jobs.flatMap(({ id }) => id ?? [])
    if (ids.length === 0) return messageResult(`Storage flush skipped: no pending writes${scope}`)
    return started(statement.isOld ? 'Flush' : 'Storage flush', statement, scope, ids)
  })

export const compact: CallbackRunnerOf<'compact'> = (host, call, statement, done) =>
  beginJobs(host, call, statement, done, (jobs, scope) => {
    const ids = jobs.flatMap(({ id }) => id ?? [])
    const busy = jobs.flatMap(({ id, table }) => (id === null ? `${table.namespace}.${table.name}` : []))
    if (ids.length === 0 && busy.length > 0)
      return failed(new SqlFailure('FLUSHES_WAITING', busy, statement.at))
    const skipped = busy.length === 0 ? '' : ` (skipped while flushes are queued: ${busy.join(', ')})`
    return started('Storage compaction', statement, scope + skipped, ids)
  })

/** `id` is null if the table got no job. */
interface BegunJob {
  readonly table: TableDefinition
  readonly id: string | null
}

/** `answer` also gets the statement's scope, as a part of its message. */
function beginJobs(
  host: QueryHost,
  call: StatementCall,
  statement: FlushSyntax,
  done: StatementCallback,
  answer: (jobs: readonly BegunJob[], scope: string) => StatementOutcome,
): void {
  const { kind, table, namespace } = statement
  const tables = tablesOf(call, statement)
  const { group } = host
  const spec = kind === 'flush' ? internalCommands.beginFlushes : internalCommands.beginCompactions
  const onResult: ExecuteDone = (result) => {
    const error = errorOfResult(result)
    if (error !== null) return done({ kind: 'error', error })
    const { definitions, maintenance } = group.state.tables
    if (tables.some(({ id }) => definitions.tableById(id) === null)) return done({ kind: 'again' })
    const jobs = numbersOf(result.reply).map((number, at) => ({
      table: tables[at] as TableDefinition,
      // A flush may be left to a compaction that is already queued.
      id: number === 0 ? null : jobId(maintenance.job(number) ?? { kind, number }),
    }))
    const [only] = tables
    const isOne = table !== null && only !== undefined
    done(
      answer(
        jobs,
        isOne ? ` for table '${only.namespace}.${only.name}'` : namespace && ` in namespace '${namespace}'`,
      ),
    )
  }
  const send = (ids: readonly number[]): void =>
    group.execute({ spec, database: 0, args: flushCommand(ids).args }, call.options, onResult)
  if (kind === 'compact' || !tables.some((each) => isInShards(group.state.sharding, each)))
    return send(tables.map(({ id }) => id))
  const options = { ...call.options, consistency: 'linearizable' } as const
  const ids = tables.map(({ id }) => id)
  callEveryShardCallback(host, UNEXPORTED_TABLES, ids, { ...call, options }, (outcome) => {
    if (outcome.kind === 'error') return done(outcome)
    group.readBarrier(options, (code) => {
      if (code !== null) return done(refusedWith(code))
      const due = new Set([...unexported(host, ids), ...outcome.answer.flat()])
      // The meta group cannot tell at apply that the shards have nothing to write. No table has the id 0.
      send(ids.map((id) => (due.has(id) ? id : 0)))
    })
  })
}

export const UNEXPORTED_TABLES: ShardCall<number[], number[]> = {
  name: 'unexported tables',
  needsBarrier: true,
  runCallback: (host, ids, _caller, done) => done({ kind: 'answer', answer: unexported(host, ids) }),
}

function unexported({ group }: QueryHost, ids: readonly number[]): number[] {
  const { tables } = group.state
  return ids.filter(
    (id) =>
      tables.maintenance.flushOf(id) !== null || tables.maintenance.unwritten(id, tables.changesOf(id)) !== 0,
  )
}

function started(
  what: string,
  { table }: FlushSyntax,
  scope: string,
  ids: readonly string[],
): StatementOutcome {
  if (table !== null) return startedResult(`${what} started${scope}. Job ID: ${ids[0]}`)
  return startedResult(`${what} started for ${ids.length} table(s)${scope}. Job IDs: [${ids.join(', ')}]`)
}

/** The named table, or all tables of one namespace or of all namespaces. */
function tablesOf(
  call: StatementCall,
  { kind, table, namespace, at }: FlushSyntax,
): readonly TableDefinition[] {
  const { definitions } = call
  if (table === null) {
    const named = namespace === '' ? null : lookUpNamespace(call, namespace)
    if (namespace !== '' && named === null) throw new SqlFailure('NAMESPACE_NOT_FOUND', [namespace], at)
    const all = named === null ? definitions.tables : definitions.tablesOf(named.name)
    return all.filter((each) => each.kind !== 'stream' && !isTemporaryObject(each))
  }
  const found = findTable(definitions, call.namespace, { ...table, at }, [], call.environment)
  if (isTemporaryObject(found))
    throw new SqlFailure('NOT_SUPPORTED', ['this statement on a temporary table', ''], at)
  if (kind === 'compact' && (found.kind === 'system' || found.kind === 'stream'))
    throw new SqlFailure('CANNOT_COMPACT', [`${found.namespace}.${found.name}`, found.kind.toUpperCase()], at)
  if (found.kind === 'system') throw new SqlFailure('CANNOT_FLUSH', [`${found.namespace}.${found.name}`], at)
  if (found.kind === 'stream') {
    throw new SqlFailure('NO_FILES', [`${found.namespace}.${found.name}`, found.kind.toUpperCase()], at)
  }
  return [found]
}

/** KILL JOB 'id'. Files that the job has written but not committed are removed. */
export const killJob: CallbackRunnerOf<'kill job'> = (meta, call, statement, done) => {
  const number = jobNumber(statement.job)
  const group = number < 0 ? META_GROUP : groupOfJob(number, meta.group.state.sharding.count)
  const request = { ...statement, user: call.actor.user, note: call.options.note?.toString('base64') }
  if (group === META_GROUP)
    return submitCallback(meta, call, killCommand(meta, request), killed(statement), done)
  callShardCallback(meta, group, KILL_SHARD_JOB, request, call, (outcome) =>
    done(outcome.kind === 'error' ? outcome : outcome.answer ? killed(statement) : { kind: 'again' }),
  )
}

interface KillRequest extends Pick<SyntaxOf<'kill job'>, 'job' | 'at'> {
  readonly user: string
  /** The audit record, in base64. */
  readonly note: string | undefined
}

/** The answer is false if the job has ended meanwhile. */
export const KILL_SHARD_JOB: ShardCall<KillRequest, boolean> = {
  name: 'kill job',
  isChange: true,
  needsBarrier: true,
  runCallback(host, request, { options }, done) {
    const noted =
      request.note === undefined ? options : { ...options, note: Buffer.from(request.note, 'base64') }
    host.group.execute(killCommand(host, request), noted, (result) => {
      const error = errorOfResult(result)
      done(
        error === null
          ? { kind: 'answer', answer: result.reply.toString() === ':1\r\n' }
          : { kind: 'error', error },
      )
    })
  },
}

function killed({ job }: SyntaxOf<'kill job'>): StatementOutcome {
  return messageResult(`Job ${job} killed: cancelled`)
}

/** Throws SqlFailure. */
function killCommand(host: QueryHost, { job: id, at, user }: KillRequest): Command {
  const job = host.group.state.tables.maintenance.job(jobNumber(id))
  if (job === null || jobId(job) !== id) throw new SqlFailure('JOB_NOT_FOUND', [id], at)
  if (!isUnfinished(job)) throw new SqlFailure('JOB_OVER', [id, job.state], at)
  if (job.kind === 'cleanup') throw new SqlFailure('CLEANUP_STAYS', [id], at)
  const step = {
    kind: 'end',
    job: job.number,
    file: -1,
    state: 'cancelled',
    message: `Killed by ${user}`,
  } as const
  return { spec: internalCommands.stepJob, database: 0, args: [encodeStep(step)] }
}

/** Decodes the reply of `beginFlushes` or `beginCompactions`, a string of u64. */
function numbersOf(reply: Buffer): readonly number[] {
  const from = reply.indexOf(0x0a) + 1
  const count = (reply.length - 2 - from) / 8
  return Array.from({ length: count }, (_, i) => readU64(reply, from + 8 * i))
}

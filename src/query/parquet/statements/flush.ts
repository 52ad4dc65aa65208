/** FLUSH TABLE, STORAGE FLUSH TABLE and their ALL forms, which start export jobs, and KILL JOB. */

import { internalCommands } from '../../../engine/commands/command-table.ts'
import { isUnfinished, jobId, jobNumber } from '../../../engine/tables/parquet/definitions.ts'
import { encodeStep } from '../../../engine/tables/parquet/job-steps.ts'
import { readU64 } from '../../../lib/bytes.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../../sql/parser/syntax.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { findTable } from '../../../sql/schema/find-table.ts'
import { lookUpNamespace } from '../../../sql/schema/resolver.ts'
import { errorOfResult } from '../../command-error.ts'
import type { StatementCall } from '../../host.ts'
import { messageResult, type SchemaRunner, submit } from '../../schema/runner.ts'
import { flushCommand } from '../export-job.ts'

type FlushSyntax = Extract<StatementSyntax, { readonly kind: 'flush' }>

export const flush: SchemaRunner<'flush'> = (host, call, statement, done) => {
  const { table, namespace, isOld } = statement
  const tables = tablesOf(call, statement)
  const { args } = flushCommand(tables.map(({ id }) => id))
  host.group.execute({ spec: internalCommands.beginFlushes, database: 0, args }, call.options, (result) => {
    const error = errorOfResult(result)
    if (error !== null) return done({ kind: 'error', error })
    const { catalogue } = host.group.state.tables
    if (tables.some(({ id }) => catalogue.tableById(id) === null)) return done({ kind: 'again' })
    const jobs = numbersOf(result.reply).filter((number) => number > 0)
    const ids = jobs.map((number) => jobId({ kind: 'flush', number }))
    const [only] = tables
    const isOne = table !== null && only !== undefined
    const scope = isOne
      ? ` for table '${only.namespace}.${only.name}'`
      : namespace && ` in namespace '${namespace}'`
    const started = `${isOld ? 'Flush' : 'Storage flush'} started`
    if (ids.length === 0) done(messageResult(`Storage flush skipped: no pending writes${scope}`))
    else if (isOne) done(messageResult(`${started}${scope}. Job ID: ${ids[0]}`))
    else done(messageResult(`${started} for ${ids.length} table(s)${scope}. Job IDs: [${ids.join(', ')}]`))
  })
}

/** The named table, or all tables of one namespace or of all namespaces. */
function tablesOf(call: StatementCall, { table, namespace, at }: FlushSyntax): readonly TableDefinition[] {
  const { catalogue } = call
  if (table === null) {
    const named = namespace === '' ? null : lookUpNamespace(call, namespace)
    if (namespace !== '' && named === null) throw new SqlFailure('NAMESPACE_NOT_FOUND', [namespace], at)
    const all = named === null ? catalogue.tables : catalogue.tablesOf(named.name)
    return all.filter(({ kind }) => kind !== 'stream')
  }
  const found = findTable(catalogue, call.namespace, { ...table, at }, [], call.environment)
  if (found.kind === 'system') throw new SqlFailure('CANNOT_FLUSH', [`${found.namespace}.${found.name}`], at)
  if (found.kind === 'stream') {
    throw new SqlFailure('NO_FILES', [`${found.namespace}.${found.name}`, found.kind.toUpperCase()], at)
  }
  return [found]
}

/** KILL JOB 'id'. Files that the job has written but not committed are removed. */
export const killJob: SchemaRunner<'kill job'> = (host, call, { job: id, at }, done) => {
  const job = host.group.state.tables.parquet.job(jobNumber(id))
  if (job === null || jobId(job) !== id) throw new SqlFailure('JOB_NOT_FOUND', [id], at)
  if (!isUnfinished(job)) throw new SqlFailure('JOB_OVER', [id, job.state], at)
  if (job.kind === 'cleanup') throw new SqlFailure('CLEANUP_STAYS', [id], at)
  const step = {
    kind: 'end',
    job: job.number,
    file: -1,
    state: 'cancelled',
    message: `Killed by ${call.actor.user}`,
  } as const
  const command = { spec: internalCommands.stepJob, database: 0, args: [encodeStep(step)] }
  submit(host, call, command, messageResult(`Job ${id} killed: cancelled`), done)
}

/** Decodes the reply of `beginFlushes`, a string of u64. */
function numbersOf(reply: Buffer): readonly number[] {
  const from = reply.indexOf(0x0a) + 1
  const count = (reply.length - 2 - from) / 8
  return Array.from({ length: count }, (_, i) => readU64(reply, from + 8 * i))
}

/** COPY (P24). COPY TO is a query whose rows the frontend encodes differently. COPY FROM is a CopyLoad. */

import { must } from '../../lib/assert.ts'
import { namedColumns } from '../../sql/binder/assigned-columns.ts'
import { findTable } from '../../sql/binder/find-table.ts'
import type { CopyColumn } from '../../sql/copy/copy-decoder.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { CopyAction } from '../../sql/parser/session-syntax.ts'
import { liveColumns } from '../../sql/schema/definition.ts'
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { authorizeNamedUse } from '../authorization.ts'
import type { ExecutableStatement } from '../call.ts'
import { writeOf } from '../effect.ts'
import type { Routine, RoutineRun } from '../routines/routine-run.ts'
import { type ActionCall, type ActionResult, asRoutine } from './action-call.ts'
import { type ConnectionStatement, innerStatement } from './connection-state.ts'
import { CopyInput, type CopySource } from './copy-input.ts'
import { bufferedRowsOf, CopyLoad, type LoadedTable, refuseCopyUnderPolicies } from './copy-load.ts'

export function* performCopy(action: CopyAction, call: ActionCall): Pauses<ActionResult> {
  if (action.kind === 'copy from') {
    const channel = call.state.output?.copy
    return `COPY ${yield* asRoutine(call, (run) => copyFrom(run, call.parsed, action, channel))}`
  }
  const [query, oid] = yield* asRoutine(call, (run) => queryOf(run, call, action))
  if (call.control.failure !== null) throw call.control.failure
  call.state.output?.copy?.send(action.format, oid)
  return query
}

function* queryOf(
  run: RoutineRun,
  { parsed }: ActionCall,
  action: CopyAction,
): Routine<[query: ConnectionStatement, tableOid: number]> {
  if (action.query === null) {
    const { name, columns, oid } = yield* targetOf(run, action, parsed)
    // Clients take a FILE column for json, so a copy would be loaded without an error.
    if (columns.some(({ type }) => type.kind === 'file'))
      run.notice({
        severity: 'WARNING',
        code: '01000',
        message: `COPY of table "${name}" includes the references of its files, but not their contents`,
        hint: 'Use kvorum backup to keep the files.',
      })
    return [innerStatement(`SELECT ${listOf(columns)} FROM ${action.tableText}`, []), oid]
  }
  const query = innerStatement(action.query, [])
  if (query.statement.kind === 'select' || writeOf(query)?.returning.length) return [query, 0]
  throw new SqlFailure('COPY_OPTION_USE', ['COPY query must have a RETURNING clause'])
}

function listOf(columns: readonly CopyColumn[]): string {
  return columns.map(({ name }) => quoteName(name)).join(', ')
}

function targetOf(run: RoutineRun, action: CopyAction, statement: ConnectionStatement): Routine<LoadedTable> {
  const written = must(action.table, 'table of COPY')
  return run.withCall(statement, (call) => {
    const { definitions, namespace, environment, actor } = call
    const use = action.kind === 'copy from' ? 'write to' : 'read'
    authorizeNamedUse(actor, call, { name: written, use, columns: [] })
    const table = findTable(definitions, namespace, written, [], environment)
    if (action.kind === 'copy from') refuseCopyUnderPolicies(call, table)
    const named = namedColumns(
      table,
      action.columns.map((text) => ({ text, at: -1 })),
      'postgres',
    )
    const generated = named.find((column) => column.generated !== undefined)
    if (generated !== undefined)
      throw new SqlFailure('COPY_COLUMN', [`column "${generated.name}" is a generated column`])
    const columns =
      named.length > 0 ? named : liveColumns(table).filter((column) => column.generated === undefined)
    return {
      name: table.name,
      oid: table.oid ?? 0,
      isTemporary: isTemporaryObject(table),
      columns,
      written,
      commitsBatches: call.transaction === null,
      bufferedRows: action.kind === 'copy from' ? bufferedRowsOf(call, table) : 0,
    }
  })
}

/** COPY FROM in a request, whose only parameter is the input. Returns the number of stored rows. */
export function copyFromParameter(
  run: RoutineRun,
  parsed: ExecutableStatement,
  action: CopyAction,
): Routine<number> {
  const [input] = parsed.values
  if (typeof input !== 'string' || parsed.values.length > 1)
    throw new SqlFailure('COPY_FAILED', ['the request must have the input as its only parameter, a string'])
  const receive: CopySource['receive'] = (_format, _oid, _width, receiver) =>
    run.host.clock.defer(() => {
      receiver.data(Buffer.from(input))
      receiver.end(null)
    })
  return copyFrom(run, { ...parsed, values: [], source: '' }, action, { receive, resume: () => {} })
}

function* copyFrom(
  run: RoutineRun,
  parsed: ConnectionStatement,
  action: CopyAction,
  channel: CopySource | undefined,
): Routine<number> {
  const target = yield* targetOf(run, action, parsed)
  if (run.session.isReadOnly && !target.isTemporary) throw new SqlFailure('READ_ONLY', ['COPY FROM'])
  const input = new CopyInput(run, must(channel, 'channel for COPY'), action.format, target)
  return yield* new CopyLoad(run, parsed, target, input).load()
}

/**
 * COPY (P24). COPY TO is a query whose rows the frontend encodes differently. COPY FROM decodes its input as it
 * arrives, and then runs one INSERT of all rows, so it has the semantics and the limits of that (Q8).
 */

import { must } from '../../lib/assert.ts'
import type { CopyColumn } from '../../sql/copy/copy-decoder.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { ExpressionSyntax, InsertSyntax, QuerySyntax } from '../../sql/parser/query-syntax.ts'
import type { CopyAction } from '../../sql/parser/session-syntax.ts'
import { tablesInFrom } from '../../sql/parser/walk.ts'
import { liveColumns } from '../../sql/schema/definition.ts'
import { findTable } from '../../sql/schema/find-table.ts'
import { asPostgresType } from '../../sql/types/postgres/builtin-types.ts'
import { withoutModifiers } from '../../sql/types/postgres/cast-rules.ts'
import { namedColumns } from '../../sql/write-plan/assigned-columns.ts'
import { writeOf } from '../effect.ts'
import type { RunStatement } from '../host.ts'
import { messageResult } from '../schema/runner.ts'
import type { ActionCall } from '../session/action-call.ts'
import { type ConnectionStatement, innerStatement } from '../session/connection-state.ts'
import { CopyInput } from './copy-input.ts'
import { type Routine, RoutineError, RoutineRun } from './routine-run.ts'

interface CopyTarget {
  readonly name: string
  readonly oid: number
  readonly columns: readonly CopyColumn[]
}

export function performCopy(action: CopyAction, call: ActionCall): void {
  new RoutineRun(call, function* (run) {
    if (action.kind === 'copy from') {
      const count = yield* copyFrom(run, action)
      return () => call.complete(`COPY ${count}`)
    }
    const [query, oid] = yield* queryOf(run, action)
    return () => {
      run.state.output?.copy?.send(action.format, oid)
      call.replace(query)
    }
  }).start()
}

function* queryOf(
  run: RoutineRun,
  action: CopyAction,
): Routine<[query: ConnectionStatement, tableOid: number]> {
  if (action.query === null) {
    const { columns, oid } = yield* targetOf(run, action, innerStatement(`TABLE ${action.table}`, []))
    return [innerStatement(`SELECT ${listOf(columns)} FROM ${action.table}`, []), oid]
  }
  const query = innerStatement(action.query, [])
  if (query.statement.kind === 'select' || writeOf(query)?.returning.length) return [query, 0]
  throw new SqlFailure('COPY_OPTION_USE', ['COPY query must have a RETURNING clause'])
}

function listOf(columns: readonly CopyColumn[]): string {
  return columns.map(({ name }) => quoteName(name)).join(', ')
}

/** Looks the table up with the privileges that `statement` needs, which is not run. */
function* targetOf(run: RoutineRun, action: CopyAction, statement: ConnectionStatement): Routine<CopyTarget> {
  const written = must(writeOf(statement)?.table ?? tablesInFrom(statement.statement, 'postgres')[0], 'table')
  let target: CopyTarget | null = null
  const lookUp: RunStatement = ({ catalogue, namespace, environment }, done) => {
    const table = findTable(catalogue, namespace, written, [], environment)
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
    // The INSERT enforces lengths and precisions only where it has to cast.
    target = {
      name: table.name,
      oid: table.oid ?? 0,
      columns: columns.map(({ name, type }) => ({ name, type: withoutModifiers(asPostgresType(type)) })),
    }
    done(messageResult(''))
  }
  yield* run.execute(statement, 0, lookUp)
  return must<CopyTarget>(target, 'table of COPY')
}

function* copyFrom(run: RoutineRun, action: CopyAction): Routine<number> {
  const insert = innerStatement(`INSERT INTO ${action.table} VALUES (DEFAULT)`, [])
  const target = yield* targetOf(run, action, insert)
  if (run.state.session.isReadOnly) throw new SqlFailure('READ_ONLY', ['COPY FROM'])
  const input = new CopyInput(run, action.format, target.columns)
  yield* input.receive(target.name, target.oid)
  const { values, lines } = input
  if (lines.length === 0) return 0

  const { columns } = target
  const at = -1
  const rows = lines.map((_, row) =>
    columns.map(
      (_, column): ExpressionSyntax => ({ kind: 'parameter', number: row * columns.length + column + 1, at }),
    ),
  )
  const template = insert.statement as InsertSyntax
  const statement: InsertSyntax = {
    ...template,
    columns: columns.map(({ name }) => ({ text: name, at })),
    isOverriding: true,
    source: { ...(template.source as QuerySyntax), body: { kind: 'values', rows, at } },
  }
  try {
    return (yield* run.execute({ ...insert, statement, values, parameters: values.length })).count
  } catch (thrown) {
    const line = lines[lines.length === 1 ? 0 : thrown instanceof RoutineError ? thrown.row : -1]
    throw run.errorOf(thrown, line === undefined ? undefined : `COPY ${target.name}, line ${line}`)
  }
}

/** Preparation (P7): describes the statements that a connection prepares, and again when they may have changed. */

import { actorOf } from '../../api/actor.ts'
import { clusterError } from '../../api/sql.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import { isSameEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { visibleVersion } from '../../sql/schema/temporary.ts'
import { oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import type { RunStatement } from '../call.ts'
import { parseMessage } from '../parse-message.ts'
import type { StepOutcome } from '../runtime/outcome.ts'
import { reportOf } from '../runtime/reports.ts'
import { RunControl } from '../runtime/run-control.ts'
import type { Description } from '../statements/describe.ts'
import { endsTransaction } from '../statements/table.ts'
import type { ConnectionState } from './connection-state.ts'
import { Prepared } from './prepared-statements.ts'
import { areSameInputs, type ParseInputs } from './unnamed-cache.ts'

type ReportDone = (error: ErrorReport | null) => void

/** An OID of 0 leaves the type to be inferred. The name '' replaces the unnamed statement. */
export function prepare(
  state: ConnectionState,
  name: string,
  text: string,
  oids: readonly number[],
  done: ReportDone,
): void {
  const { statements, unnamed } = state
  const known = unnamed.get(text)
  let parsed: ParsedStatement | undefined
  if (name === '') statements.remove(name)
  try {
    parsed = known?.parsed ?? parseOne(text)
    state.checkUsable(parsed)
    if (statements.get(name) !== null) throw new SqlFailure('PREPARED_EXISTS', [name])
  } catch (error) {
    return done(state.reportOf(error, text))
  }
  const keep = (description: Description): void =>
    statements.add(name, new Prepared(text, parsed, description, borrowedColumns(state, parsed)))
  const start = (): void => {
    const inputs = name === '' ? cacheableInputs(state, oids) : null
    if (known !== undefined && areSameInputs(known.inputs, inputs))
      return complete(state, known.description, keep, done)
    const cacheAndKeep = (description: Description): void => {
      // Describing may have waited for a read barrier.
      if (parsed !== undefined && inputs !== null && areSameInputs(inputs, cacheableInputs(state, oids)))
        unnamed.add(text, { parsed, inputs, description })
      keep(description)
    }
    describe(state, text, parsed, oids, cacheAndKeep, done)
  }
  const { group } = state.host
  // The description of a follower that lags behind a schema change would make the first execution fail.
  if (
    !dependsOnSchema(parsed) ||
    group.leaderTimeMs() !== null ||
    (state.session.consistency ?? 'linearizable') !== 'linearizable'
  )
    return start()
  group.readBarrier(state.options, (code) => {
    if (code === null) start()
    else done(reportOf(clusterError(code)))
  })
}

/** Undefined if the text is empty. Throws SqlFailure. */
function parseOne(text: string): ParsedStatement | undefined {
  const all = parseMessage(text)
  if (all.length > 1) throw new SqlFailure('PREPARED_SEVERAL')
  return all[0]
}

/** Null if the session has no account, or sees another schema than the node's other sessions. */
function cacheableInputs(state: ConnectionState, oids: readonly number[]): ParseInputs | null {
  const { definitions, environment, session, host } = state
  const account = actorOf(session.principal)
  const hasTemporary = (environment.temporaryRoutines ?? environment.temporary) !== undefined
  if (account === null || hasTemporary || definitions !== host.hosts.tables.definitions) return null
  return { definitions, environment, oids, account, role: session.role }
}

/** Checks that a statement can still run, and has the same result type. */
export function validate(state: ConnectionState, statement: Prepared, done: ReportDone): void {
  try {
    if (state.block.status === 'failed') state.checkUsable(statement.parsed)
  } catch (error) {
    return done(state.reportOf(error))
  }
  const { definitions, environment, parameters } = statement.description
  if (
    visibleVersion({ definitions, environment }) === visibleVersion(state) &&
    isSameEnvironment(environment, state.environment)
  )
    return done(null)
  const replace = (description: Description): void => {
    statement.resultType?.check(description.columns ?? [])
    statement.description = description
  }
  describe(state, statement.text, statement.parsed, parameters.map(oidOfType), replace, done)
}

function dependsOnSchema(parsed: ParsedStatement | undefined): boolean {
  if (parsed === undefined) return false
  const { statement } = parsed
  return statement.kind !== 'begin' && statement.kind !== 'use namespace' && !endsTransaction(statement)
}

/** FETCH and EXECUTE have the columns of whatever their name stands for at the time. */
function borrowedColumns(
  { block, statements }: ConnectionState,
  parsed: ParsedStatement | undefined,
): (() => readonly DescribedColumn[] | null) | null {
  const action = parsed?.statement
  if (action?.kind === 'execute') return () => statements.get(action.name)?.description.columns ?? null
  if (action?.kind === 'fetch' && !action.isMove) return () => block.portals.get(action.name)?.columns ?? null
  return null
}

/** `use` may throw SqlFailure. */
function describe(
  state: ConnectionState,
  text: string,
  parsed: ParsedStatement | undefined,
  oids: readonly number[],
  use: (description: Description) => void,
  done: ReportDone,
): void {
  const statement = parsed?.statement
  if (statement?.kind === 'declare') {
    let query: ParsedStatement | undefined
    try {
      query = parseMessage(statement.query)[0]
    } catch (error) {
      return done(state.reportOf(error))
    }
    return describe(state, '', query, oids, (description) => use({ ...description, columns: null }), done)
  }
  const { definitions, environment } = state
  let found: Description = { parameters: [], columns: null, definitions, environment }
  const finish = (outcome?: StepOutcome): void => {
    if (outcome?.kind !== 'error') complete(state, found, use, done)
    else if (!state.isClosed) done(reportOf(outcome.error, text))
  }
  if (parsed === undefined || !dependsOnSchema(parsed)) return finish()
  const keep = (description: Description): void => {
    found = description
  }
  const work: RunStatement = (call, onOutcome) => state.describer.describe(call, oids, keep, onOutcome)
  state.executor(new RunControl()).withCall({ values: [], ...parsed }, work, finish)
}

function complete(
  state: ConnectionState,
  description: Description,
  use: (description: Description) => void,
  done: ReportDone,
): void {
  if (state.isClosed) return
  try {
    use(description)
  } catch (thrown) {
    return done(state.reportOf(thrown))
  }
  done(null)
}

/** Preparation (P7): describes the statements that a connection prepares, and again when they may have changed. */

import { actorOf } from '../../api/actor.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import { isSameEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { visibleVersion } from '../../sql/schema/temporary.ts'
import { oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { parseMessage } from '../parse-message.ts'
import { isLong } from '../plan-cache.ts'
import { RunControl } from '../runtime/run-control.ts'
import type { Description } from '../statements/describe.ts'
import { endsTransaction, specOf } from '../statements/table.ts'
import { columnsOf } from '../system/small-answer.ts'
import type { ConnectionState } from './connection-state.ts'
import { Prepared } from './prepared-statements.ts'
import { areSameInputs, type ParseInputs } from './unnamed-cache.ts'

/**
 * An OID of 0 leaves the type to be inferred. The name '' replaces the unnamed statement. Returns the error, or null.
 */
export function* prepare(
  state: ConnectionState,
  name: string,
  text: string,
  oids: readonly number[],
): Pauses<ErrorReport | null> {
  const { statements, unnamed } = state
  const known = unnamed.get(text)
  let parsed: ParsedStatement | undefined
  if (name === '') statements.remove(name)
  try {
    parsed = known?.parsed ?? parseOne(text)
    state.checkUsable(parsed)
    if (statements.get(name) !== null) throw new SqlFailure('PREPARED_EXISTS', [name])
    const inputs = name === '' ? cacheableInputs(state, oids) : null
    const isKnown = known !== undefined && areSameInputs(known.inputs, inputs)
    const description = isKnown ? known.description : yield* describe(state, parsed, oids)
    if (state.isClosed) return null
    // Describing may have waited for a read barrier.
    if (
      !isKnown &&
      parsed !== undefined &&
      inputs !== null &&
      areSameInputs(inputs, cacheableInputs(state, oids))
    )
      unnamed.add(text, { parsed, inputs, description })
    const confirmedBy = confirmationOf(state, parsed, description)
    statements.add(name, new Prepared(text, parsed, description, confirmedBy, borrowedColumns(state, parsed)))
    return null
  } catch (thrown) {
    return state.reportOf(thrown, sourceOf(parsed, text))
  }
}

/** The text that the position of an error refers to. The query of a cursor is described on its own. */
function sourceOf(parsed: ParsedStatement | undefined, text: string): string {
  return parsed?.statement.kind === 'declare' ? '' : text
}

/** P28: a utility statement without parameters is described by its syntax, and its execution finds its objects. */
function confirmationOf(
  { session }: ConnectionState,
  parsed: ParsedStatement | undefined,
  { parameters }: Description,
): Prepared['confirmedBy'] {
  if (parsed === undefined || (session.consistency ?? 'linearizable') !== 'linearizable') return 'nothing'
  if (specOf(parsed.statement).columns !== 'bind') return parameters.length > 0 ? 'barrier' : 'nothing'
  return 'execution'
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

/** Checks that a statement can still run, and has the same result type. Returns the error, or null. */
export function validate(state: ConnectionState, statement: Prepared): MayPause<ErrorReport | null> {
  try {
    if (state.block.status === 'failed') state.checkUsable(statement.parsed)
  } catch (error) {
    return state.reportOf(error)
  }
  const { description } = statement
  const isCurrent =
    visibleVersion(description) === visibleVersion(state) &&
    isSameEnvironment(description.environment, state.environment)
  return isCurrent ? null : describeAgain(state, statement)
}

function* describeAgain(state: ConnectionState, statement: Prepared): Pauses<ErrorReport | null> {
  const { parsed, parameters, resultType, text } = statement
  try {
    const description = yield* describe(state, parsed, parameters.map(oidOfType))
    resultType?.check(description.columns ?? [])
    statement.description = description
    return null
  } catch (thrown) {
    return state.reportOf(thrown, sourceOf(parsed, text))
  }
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
  if (action?.kind === 'execute' && action.explain !== undefined) {
    const columns = columnsOf({ 'QUERY PLAN': action.explain.format })
    return () => columns
  }
  if (action?.kind === 'execute') return () => statements.get(action.name)?.description.columns ?? null
  if (action?.kind === 'fetch' && !action.isMove) return () => block.portals.get(action.name)?.columns ?? null
  return null
}

function* describe(
  state: ConnectionState,
  given: ParsedStatement | undefined,
  oids: readonly number[],
): Pauses<Description> {
  if (given !== undefined && isLong(given)) yield 'again'
  const { definitions, environment, describer } = state
  const cursor = given?.statement.kind === 'declare' ? given.statement : null
  const parsed = cursor === null ? given : parseMessage(cursor.query)[0]
  if (parsed === undefined || !dependsOnSchema(parsed))
    return { parameters: [], columns: null, definitions, environment }
  const executor = state.executor(new RunControl())
  const found = yield* executor.withCall({ values: [], ...parsed }, (call) => describer.describe(call, oids))
  return cursor === null ? found : { ...found, columns: null }
}

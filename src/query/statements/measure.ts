/** Statement timing (P27): the one measurement behind pg_stat_statements and log_min_duration_statement. */

import type { Actor } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import type { StatementIdentity } from '../../api/statement-statistics.ts'
import { isUnrecorded } from '../../protocol/console-queries.ts'
import { DEFAULT_DATABASE, type Dialect, type DialectChoice } from '../../sql/environment.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import { normalizeSql } from '../../sql/parser/redact.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import type { SessionExecutor } from '../call.ts'
import { effectiveSyntax } from '../effect.ts'
import type { QueryHost } from '../host.ts'
import { ENDED_WAIT, type ResultList } from '../runtime/outcome.ts'
import { commandOf, specOf } from './table.ts'

type NormalizedStatement = Pick<StatementIdentity, 'query' | 'queryId'>

/** A longer text loses its middle, because the conditions come after the long select lists of ORMs. */
const QUERY_LENGTH = 8_192

/** Statements that differ only in their literals share a tree, so most are never normalized. */
const normalized = new WeakMap<StatementSyntax, NormalizedStatement>()

/**
 * Starts to time one statement, or those of one command, which share its time equally. The result records it. Invalid
 * statements are not recorded, since they may have a secret in place of a name.
 */
export function startTiming(
  { clock, backends }: QueryHost,
  executor: SessionExecutor & { readonly actor: Actor | null },
  { dialect = 'classic', database: chosen = DEFAULT_DATABASE }: DialectChoice,
  statements: readonly ParsedStatement[],
): (outcome: ResultList | StatementFailure) => void {
  const { session, control } = executor
  const { lockMs, clientMs } = control.waits
  const beganMs = clock.monotonicMs()
  return (outcome) => {
    const { actor } = executor
    const hasFailed = outcome instanceof StatementFailure
    if (actor === null || (hasFailed && !isInterruption(outcome.error))) return
    const results = hasFailed ? [] : outcome
    // Closing a cursor or a portal before its last row cancels the query, but nothing has gone wrong.
    const interrupted = hasFailed && !control.isDropped ? 1 : 0
    const database = dialect === 'postgres' ? canonicalDatabase(chosen) : DEFAULT_DATABASE
    const { length } = statements
    control.endClientWait()
    const elapsedMs = clock.monotonicMs() - beganMs - (control.waits.clientMs - clientMs)
    const ms = elapsedMs / length
    const { logFromMs } = session
    for (let at = 0; at < length; at++) {
      const parsed = statements[at] as ParsedStatement
      const { query, queryId } = normalize(parsed, dialect)
      // The results of a command begin with that of BEGIN.
      const result = results[results.length > length ? at + 1 : at]
      const execution = {
        identity: { owner: actor.owner, user: actor.user, database, queryId, query },
        counters: {
          calls: 1,
          interrupted,
          rows: result === undefined || result.kind === 'done' ? 0 : result.count,
          totalMs: ms,
          minMs: ms,
          maxMs: ms,
          deviations: 0,
          lockWaitMs: (control.waits.lockMs - lockMs) / length,
        },
      }
      if (logFromMs >= 0 && elapsedMs >= logFromMs) backends.statements.onSlow(execution, session.processId)
      if (!isUnrecorded(parsed.text, elapsedMs)) backends.statements.add(execution)
    }
  }
}

function isInterruption(error: StatementError): boolean {
  return error.kind === 'sql' && ENDED_WAIT.test(error.failure.form.state)
}

function normalize(parsed: ParsedStatement, dialect: Dialect): NormalizedStatement {
  let known = normalized.get(parsed.statement)
  if (known === undefined) {
    const { columns, changes } = specOf(effectiveSyntax(parsed))
    // Settings, users and storages can have secrets that are not literals.
    const text =
      columns === 'bind' || changes === 'schema' ? normalizeSql(parsed.text, dialect) : commandOf(parsed)
    const half = QUERY_LENGTH / 2
    const query = text.length > QUERY_LENGTH ? `${text.slice(0, half)} … ${text.slice(-half)}` : text
    known = { query: detachedText(query), queryId: hashOf(text) }
    normalized.set(parsed.statement, known)
  }
  return known
}

/** It has 53 bits, so that clients in JavaScript can read it as a number. */
function hashOf(text: string): string {
  let [low, high] = [0x811c_9dc5 | 0, 0]
  for (let at = 0; at < text.length; at++) {
    low = Math.imul(low ^ text.charCodeAt(at), 0x0100_0193)
    high = Math.imul(high ^ (high >>> 15) ^ low, 0x5bd1_e995)
  }
  return `${(high >>> 11) * 2 ** 32 + (low >>> 0)}`
}

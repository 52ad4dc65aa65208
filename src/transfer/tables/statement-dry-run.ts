/**
 * The dry run of a SQL file without a scratch copy. The target executes INSERTs of constants and rolls them back, as
 * long as no earlier statement would have changed their outcome.
 */
import type { ExpressionSyntax, InsertSyntax } from '../../sql/parser/query-syntax.ts'
import { sourcePositionOf } from '../../sql/parser/source-position.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { namespaceName } from '../../sql/schema/namespace-names.ts'
import { type TrialGuard, trialGuardOf } from '../dry-run/triable-rows.ts'
import type { TransferTask } from '../task.ts'
import { runSql, type SqlRefusal, SqlState } from './sql-requests.ts'
import { type FileContext, type FileStatement, requestContext } from './statement-file.ts'
import { findTable } from './table.ts'

const WITHOUT_EFFECT = /^(?:set|begin|commit|use namespace)$/
/** Statements that cannot remove an obstacle to an INSERT into a table that exists. */
const HARMLESS = /^(?:insert|select|create (?:namespace|table|index)|alter namespace)$/
/** The parts of an INSERT that could advance a sequence. A table may be a view that calls a function. */
const ACTIVE = /^(?:call|table|insert|update|delete|merge)$/
const ONLY_SYNTAX = 'The dry run checked only the syntax of some statements'

/** The rows of INSERT … VALUES, or null for any other statement. */
export function valueRows(
  parsed: ParsedStatement | undefined,
): readonly (readonly ExpressionSyntax[])[] | null {
  const statement = parsed?.statement
  if (statement?.kind !== 'insert' || statement.source === 'default') return null
  return statement.source.body.kind === 'values' ? statement.source.body.rows : null
}

export class StatementDryRun {
  readonly #task: TransferTask
  /** By table. Null if the target has no such table. */
  readonly #guards = new Map<string, TrialGuard | null>()
  #isUnchanged = true

  constructor(task: TransferTask) {
    this.#task = task
  }

  async refusalOf(whole: FileStatement): Promise<SqlRefusal | null> {
    const { link, tally } = this.#task
    for (const parsed of whole.parsed) {
      const { statement } = parsed
      if (WITHOUT_EFFECT.test(statement.kind)) continue
      this.#isUnchanged &&= HARMLESS.test(statement.kind)
      const rows = this.#isUnchanged && whole.params.length === 0 ? valueRows(parsed) : null
      if (
        statement.kind !== 'insert' ||
        rows === null ||
        !(await this.#isTriable(statement, rows, whole.context))
      ) {
        tally.warn(ONLY_SYNTAX, `line ${whole.position}`)
        continue
      }
      const sql = `BEGIN; ${parsed.text}\n;ROLLBACK`
      const { refusal } = await runSql(link, { sql, ...requestContext(whole.context) }, 'read')
      // The row that a foreign key needs may have been rolled back.
      if (refusal === null || refusal.state === SqlState.foreignKey) continue
      return {
        ...refusal,
        line: refusal.line + sourcePositionOf(whole.text, statement.at, whole.context.dialect).line - 1,
      }
    }
    return null
  }

  async #isTriable(
    insert: InsertSyntax,
    rows: readonly (readonly ExpressionSyntax[])[],
    context: FileContext,
  ): Promise<boolean> {
    if (contains(Object.values(insert), ACTIVE) || contains(insert.conflict, /^default$/)) return false
    const { table } = insert
    const name = {
      namespace: namespaceName(context.database, table.namespace || context.namespace),
      name: table.name,
    }
    const key = JSON.stringify(name)
    if (!this.#guards.has(key)) {
      const found = await findTable(this.#task.link, name)
      this.#guards.set(key, found && (await trialGuardOf(this.#task, found)))
    }
    const isTried = this.#guards.get(key)
    return (
      isTried != null && rows.every((row) => isTried(row.filter(({ kind }) => kind !== 'default').length))
    )
  }
}

function contains(syntax: unknown, kinds: RegExp): boolean {
  if (typeof syntax !== 'object' || syntax === null) return false
  if ('kind' in syntax && kinds.test(`${syntax.kind}`)) return true
  return Object.values(syntax).some((part) => contains(part, kinds))
}

/**
 * The rehearsal of a restore: the cluster runs the schema changes of a dump in a transaction that is never committed.
 * Statements that a rollback would not undo, or that would read the rows of an existing table, are only parsed.
 */
import { nameProblem } from '../../api/accounts.ts'
import { limits } from '../../protocol/limits.ts'
import { TRANSACTION_LEASE_MS } from '../../protocol/transaction-lease.ts'
import { encryptedPassword } from '../../query/accounts/encrypted-password.ts'
import { DUPLICATE_STATES } from '../../remote/sql/error-cause.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { alwaysQuoted, quoteLiteral } from '../../sql/functions/quotes.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { RoleOptions } from '../../sql/parser/role-syntax.ts'
import { sourcePositionOf } from '../../sql/parser/source-position.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { TOO_LARGE_TO_TRY } from '../dry-run/triable-rows.ts'
import { runSql, type SqlRefusal, SqlState, type TransferSqlResult } from '../tables/sql-requests.ts'
import { type FileContext, requestContext } from '../tables/statement-file.ts'
import type { TransferTask } from '../task.ts'
import { type DumpRow, insertText } from './dump-records.ts'
import { LongRows } from './long-rows.ts'
import { type DumpSession, isKeyTooLong, SET_EMPTY_PATH } from './schema-restorer.ts'

const ACCEPTED: TransferSqlResult = { results: [], refusal: null, bytes: 0 }
const ONLY_PARSED = /^(?:select|insert|update|delete|merge|truncate|\w+ (?:database|user|login)|drop role)$/
const ADDS_KEY = /\b(?:UNIQUE|PRIMARY KEY)\b/
/** The transaction has reached a limit of its own, or has waited for another one. */
const EXHAUSTED = /^(?:53|54000|55P03|57|40|72)/
/** A row has a bad value, violates a constraint or exceeds a limit. The rows that a foreign key needs are not kept. */
const BAD_ROW = /^(?:22|23(?!503)|54)/

export class Rehearsal implements DumpSession {
  readonly isRehearsal = true
  readonly #task: TransferTask
  readonly #timer = setInterval(() => this.#send('SELECT 1').catch(() => {}), TRANSACTION_LEASE_MS / 3)
  /** The tables that it has created. */
  readonly #tables = new Map<string, LongRows>()
  /** A transaction cannot create a database, so the default one stands in for these. */
  readonly #newDatabases = new Set<string>()
  /** The statements that have created each role. The transaction of each later database repeats them. */
  readonly #newRoles = new Map<string, string>()
  /** The import would have removed or changed rows that are still there. */
  #hasStaleRows = false
  #context: FileContext | null = null
  #id: string | null = null
  #isAbandoned = false
  #queue: Promise<unknown> = Promise.resolve()

  constructor(task: TransferTask) {
    this.#task = task
  }

  async run(text: string, context: FileContext): Promise<TransferSqlResult> {
    const statement = statementOf(text.startsWith(SET_EMPTY_PATH) ? text.slice(SET_EMPTY_PATH.length) : text)
    if ('state' in statement) return { ...ACCEPTED, refusal: statement }
    const { kind } = statement
    if (kind === 'drop database') this.#newDatabases.add(statement.name.text)
    if (kind === 'create database') return this.#createDatabase(statement.name.text)
    if (kind === 'owner' && statement.target.kind === 'database')
      return this.#findOwner(statement.to.text, context)
    if (kind === 'create login' || kind === 'create user')
      return this.#createLogin(statement.name.text, context)
    if (kind === 'comment' || kind === 'grant' || kind === 'revoke')
      if (statement.target.kind === 'database') return ACCEPTED
    if (kind === 'set default' && this.#newDatabases.has(statement.database?.text ?? '')) return ACCEPTED
    if (kind === 'alter role') return this.#alterRole(statement.name.text, statement.options, context)
    this.#hasStaleRows ||= /^(?:update|delete|merge|truncate)$/.test(kind)
    if (ONLY_PARSED.test(kind)) return ACCEPTED
    if (kind === 'alter table' || kind === 'create index') {
      const sample = this.#tables.get(tableOf(statement))
      if (sample === undefined) return ACCEPTED
      for (const row of kind === 'create index' || ADDS_KEY.test(text) ? sample.rows : []) {
        const refusal = await this.#tryKeys(row, text)
        if (refusal !== null) return { ...ACCEPTED, refusal }
      }
    }
    // The constraints that a dump drops first are still there.
    const isRestricted =
      kind.startsWith('drop') && 'isCascade' in statement && !/(?:cascade|restrict)$/i.test(text)
    const result = await this.query(isRestricted ? `${text} CASCADE` : text, context)
    if (kind === 'create role' && result.refusal === null) this.#newRoles.set(statement.name.text, text)
    if (kind === 'create table' && result.refusal === null)
      this.#tables.set(tableOf(statement), new LongRows())
    return result
  }

  /** Returns the refusal if a key of the row is too long. Keys that the dump adds later are tried then. */
  async tryLongRow(row: DumpRow): Promise<SqlRefusal | null> {
    const statement = statementOf(`INSERT INTO ${row.target.table} DEFAULT VALUES`)
    const sample = 'state' in statement ? undefined : this.#tables.get(tableOf(statement))
    return sample?.offer(row, (one) => this.#tryKeys(one, 'SELECT')) ?? null
  }

  /** Returns the refusal that the import would get for these rows. */
  async tryRows(rows: readonly DumpRow[]): Promise<SqlRefusal | null> {
    const { refusal, transaction } = await this.#tryInsert(rows, 'SELECT')
    if (refusal === null || (refusal.state === SqlState.duplicate && this.#hasStaleRows)) return null
    if (BAD_ROW.test(refusal.state)) return refusal
    if (transaction === undefined || EXHAUSTED.test(refusal.state)) await this.#abandon(refusal)
    return null
  }

  /** Runs the statement, inserts the rows, and undoes both. */
  async #tryInsert(rows: readonly DumpRow[], text: string): Promise<TransferSqlResult> {
    const insert = insertText(rows, (value) => (value === null ? 'NULL' : quoteLiteral(value)))
    const sql = `SAVEPOINT dump;\n${text}\n;${insert}`
    if (Buffer.byteLength(sql) > limits.sqlDefinitionBytes) {
      this.#task.tally.warn(TOO_LARGE_TO_TRY, `line ${rows[0]?.position}`)
      return ACCEPTED
    }
    const result = await this.#send(sql, rows[0]?.target.context)
    await this.#send('ROLLBACK TO dump; RELEASE dump')
    return result
  }

  async #tryKeys(row: DumpRow, text: string): Promise<SqlRefusal | null> {
    const { refusal } = await this.#tryInsert([row], text)
    if (refusal === null || !isKeyTooLong(refusal)) return null
    // The size in the refusal can be that of a value which was cut.
    const message = `a key of the row in line ${row.position} exceeds ${limits.sqlKeyBytes} bytes (limit sqlKeyBytes)`
    return { ...refusal, message, line: 0 }
  }

  async query(text: string, context: FileContext): Promise<TransferSqlResult> {
    const isStandIn = this.#newDatabases.has(context.database)
    if (this.#context?.database !== context.database) {
      await this.#rollBack()
      this.#isAbandoned = false
      this.#context = context
      const database = isStandIn ? {} : { database: context.database }
      const begun = await runSql(
        this.#task.link,
        { sql: 'BEGIN', dialect: 'postgres', ...database, transaction: 'new' },
        'read',
      )
      this.#id = begun.transaction ?? null
      if (this.#id === null) return this.#abandon(begun.refusal)
      for (const create of this.#newRoles.values()) await this.query(create, context)
    }
    if (this.#isAbandoned) return ACCEPTED
    const result = await this.#send(`SAVEPOINT dump;\n${text}\n;RELEASE dump`, context)
    const { refusal } = result
    if (refusal === null) return { ...result, results: result.results.slice(1) }
    if (
      result.transaction === undefined ||
      EXHAUSTED.test(refusal.state) ||
      (isStandIn && DUPLICATE_STATES.test(refusal.state))
    )
      return this.#abandon(refusal)
    await this.#send('ROLLBACK TO dump; RELEASE dump')
    return { ...result, refusal: { ...refusal, line: Math.max(0, refusal.line - 1) } }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
    await this.#rollBack().catch(() => {})
  }

  /** A transaction cannot create a login, so a role stands in for it as an owner. */
  async #createLogin(name: string, context: FileContext): Promise<TransferSqlResult> {
    await this.run(`CREATE ROLE ${alwaysQuoted(name)}`, context)
    return ACCEPTED
  }

  /** The database may not exist yet, but its owner must. */
  async #findOwner(name: string, context: FileContext): Promise<TransferSqlResult> {
    const { results } = await this.query(
      `SELECT count(*)::text FROM pg_roles WHERE rolname = ${quoteLiteral(name)}`,
      context,
    )
    if (results[0]?.rows?.[0]?.[0] !== '0' || name === 'postgres') return ACCEPTED
    return { ...ACCEPTED, refusal: refusalOf(new SqlFailure('ROLE_NOT_FOUND', [name]), '') }
  }

  /** A transaction cannot change a login. It needs only the role's inheritance, which memberships must agree with. */
  async #alterRole(name: string, options: RoleOptions, context: FileContext): Promise<TransferSqlResult> {
    const { canLogIn, password, inherits } = options
    const problem =
      (canLogIn || password) && (nameProblem(name) ?? (password && encryptedPassword(password.text)))
    if (typeof problem === 'string')
      return { ...ACCEPTED, refusal: refusalOf(new SqlFailure('INVALID_USER', [name, problem]), '') }
    const create = this.#newRoles.get(name)
    if (create === undefined || inherits !== false) return ACCEPTED
    const alter = `ALTER ROLE ${alwaysQuoted(name)} NOINHERIT`
    const result = await this.query(alter, context)
    this.#newRoles.set(name, `${create}\n;${alter}`)
    return result
  }

  async #createDatabase(name: string): Promise<TransferSqlResult> {
    const request = { sql: 'SELECT 1', dialect: 'postgres', database: name } as const
    const exists =
      !this.#newDatabases.has(name) && (await runSql(this.#task.link, request, 'read')).refusal === null
    this.#newDatabases.add(name)
    const refusal = { message: `database "${name}" already exists`, hint: '', state: '42P04', line: 0 }
    return exists ? { ...ACCEPTED, refusal } : ACCEPTED
  }

  async #abandon(refusal: SqlRefusal | null): Promise<TransferSqlResult> {
    this.#isAbandoned = true
    if (this.#task.isDryRun)
      this.#task.tally.warn(
        'The dry run is incomplete. It checked only syntax after this error in its transaction',
        refusal?.message,
      )
    await this.#rollBack()
    return ACCEPTED
  }

  async #rollBack(): Promise<void> {
    await this.#send('ROLLBACK')
    this.#id = null
    this.#tables.clear()
  }

  /** A transaction takes one request at a time. */
  #send(sql: string, context = this.#context): Promise<TransferSqlResult> {
    const transaction = this.#id
    if (transaction === null || context === null) return Promise.resolve(ACCEPTED)
    // Without the dialect, a result would describe its columns by the types of `classic`.
    const { namespace_id = '' } = requestContext(context)
    const request = { sql, dialect: 'postgres', namespace_id, transaction } as const
    const result = this.#queue.then(() => runSql(this.#task.link, request, 'read'))
    this.#queue = result.catch(() => {})
    return result
  }
}

function tableOf(statement: StatementSyntax): string {
  return 'table' in statement ? `${statement.table?.namespace}.${statement.table?.name}` : ''
}

export function statementOf(text: string): StatementSyntax | SqlRefusal {
  try {
    const statement = parse(text, 'postgres')[0]?.statement as StatementSyntax
    if (statement.kind === 'unsupported')
      throw new SqlFailure('NOT_SUPPORTED', [statement.what, statement.hint])
    return statement
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    return refusalOf(error, text)
  }
}

function refusalOf(error: SqlFailure, text: string): SqlRefusal {
  const { line, column } =
    error.at < 0 ? { line: 0, column: 0 } : sourcePositionOf(text, error.at, 'postgres')
  const cause = { name: error.code, feature: error.feature }
  return { message: error.message, hint: error.hint, state: error.form.state, cause, line, column }
}

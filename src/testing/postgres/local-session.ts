/** A PostgreSQL session on an in-process node, with the answers that a client would see. */

import { type Principal, ROOT, type Session } from '../../api/execute.ts'
import type {
  DescribedColumn,
  RunOutput,
  SqlConnection,
  SqlConnectionOptions,
} from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { modifierOf, oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import type { Value } from '../../sql/types/value.ts'
import { SqlNode } from '../queries/sql-node.ts'
import type { WireAnswer } from './wire-client.ts'

/** Records a run. It is full whenever it has `limit` rows of the current statement. */
export class RecordedOutput implements RunOutput {
  limit = Number.POSITIVE_INFINITY
  /** Those of the last statement. */
  columns: readonly DescribedColumn[] | null = null
  rows: (string | null)[][] = []
  readonly tags: string[] = []
  readonly notices: ErrorReport[] = []
  readonly ended: Promise<ErrorReport | null>
  end: (error: ErrorReport | null) => void = () => {}
  readonly #connection: SqlConnection
  #index = -1

  constructor(connection: SqlConnection) {
    this.#connection = connection
    this.ended = new Promise((resolve) => {
      this.end = resolve
    })
  }

  get isFull(): boolean {
    return this.rows.length >= this.limit
  }

  begin(columns: readonly DescribedColumn[] | null, index: number): void {
    this.columns = columns
    this.rows = []
    this.#index = index
  }

  row(row: readonly Value[]): number {
    const cells = must(this.columns, 'columns').map(({ type }, at) => {
      const value = row[at] ?? null
      const { timeZone, intervalStyle } = this.#connection.textSettings
      return value === null ? null : postgresText(value, type, timeZone, intervalStyle)
    })
    this.rows.push(cells)
    return 64
  }

  complete(tag: string, index: number): void {
    if (index !== this.#index) this.begin(null, index)
    this.tags.push(tag)
  }

  notice(report: ErrorReport): void {
    this.notices.push(report)
  }
}

export function connectionOptions(session: Session, principal: Principal): SqlConnectionOptions {
  const client = { address: '', isRootOpen: false, isSecure: false, processId: 1 }
  return {
    session,
    principal,
    database: DEFAULT_DATABASE,
    settings: new Map(),
    ...client,
    terminate() {},
    onLockWait() {},
    onNotification() {},
  }
}

export class LocalSession {
  readonly node: SqlNode
  /** Those of the last query. */
  notices: readonly ErrorReport[] = []
  readonly #options: Partial<SqlConnectionOptions>
  #connection: Promise<SqlConnection> | null = null

  constructor(node = new SqlNode().withBackfill(), options: Partial<SqlConnectionOptions> = {}) {
    this.node = node
    this.#options = options
  }

  /** Connects at the first call. Rejects with an error that has the fields of the report. */
  connection(): Promise<SqlConnection> {
    const principal = this.#options.principal ?? ROOT
    const options = {
      ...connectionOptions(this.node.options({ principal }).session, principal),
      ...this.#options,
    }
    this.#connection ??= new Promise((resolve, reject) =>
      this.node.executor.sql.connect(options, (connection, error) =>
        connection === null ? reject(Object.assign(new Error(), error)) : resolve(connection),
      ),
    )
    return this.#connection
  }

  /** The answer to the last statement. */
  async query(text: string): Promise<WireAnswer> {
    const connection = await this.connection()
    const output = new RecordedOutput(connection)
    connection.query(text, output)
    const error = await output.ended
    this.notices = output.notices
    if (error !== null) return { error: fieldsOf(error) }
    const columns = output.columns?.map(({ name, type }) => ({
      name,
      oid: oidOfType(type),
      modifier: modifierOf(type),
    }))
    return { columns: columns ?? null, rows: output.rows, tag: output.tags.at(-1) ?? '' }
  }
}

/** By their letters in the protocol. */
function fieldsOf({
  code,
  message,
  detail,
  schema,
  table,
  column,
  constraint,
}: ErrorReport): Record<string, string> {
  const fields = { C: code, M: message, D: detail, s: schema, t: table, c: column, n: constraint }
  return Object.fromEntries(
    Object.entries(fields).filter((field): field is [string, string] => field[1] !== undefined),
  )
}

/** The rows of the last result, or the SQLSTATE of the first error. */
export async function runAll(session: LocalSession, ...statements: string[]): Promise<string> {
  let cells = ''
  for (const sql of statements) {
    const answer = await session.query(sql)
    if ('error' in answer) return `${answer.error.C}`
    cells = answer.rows.map((row) => row.join()).join(' ')
  }
  return cells
}

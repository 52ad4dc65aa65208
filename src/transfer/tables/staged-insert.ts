/**
 * StagedInsert: rows that must enter a table in one statement, because they reference each other. They are collected in
 * a temporary table of an interactive transaction, each with its position in the input, so that errors keep theirs.
 */
import { TRANSACTION_RENEW_MS } from '../../protocol/transaction-lease.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import { printName } from '../../sql/names/print-name.ts'
import { BadInput } from '../bad-input.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import { interruptedError, type TransferTask } from '../task.ts'
import type { CopiedTable } from './copy-transaction.ts'
import { runSql, type SqlRefusal, SqlState, type SqlText, type TransferSqlResult } from './sql-requests.ts'

export interface StagedTable extends CopiedTable {
  /** The ON CONFLICT clause of an INSERT into these columns, or ''. */
  conflictText(columns: readonly string[]): string
}

export interface StagedRow {
  readonly position: number
  /** In the order of the table's `columns`, as `postgres` reads them. Undefined stands for DEFAULT. */
  readonly values: readonly (SqlText | undefined)[]
}

export interface ForeignKey {
  readonly name: string
  readonly isToItself: boolean
  /** Like the columns, it is SQL text. */
  readonly parent: string
  readonly columns: readonly (readonly [own: string, ofParent: string])[]
}

const [STAGED, POSITION, SHAPE] = ['pg_temp.kvorum_import', 'kvorum_position', 'kvorum_shape']
/** The classes of errors that a row can cause. Others, such as a timeout, are no reason to skip one. */
const ROW_ERROR = /^(?:2[123]|44|P0)/
const DANGLING_ROWS = 1_000

export async function foreignKeysOf(
  { link }: TransferTask,
  { table, context }: CopiedTable,
): Promise<ForeignKey[]> {
  const sql = `SELECT conname, (confrelid = conrelid)::text, confrelid::regclass::text, own.attname, other.attname
    FROM pg_constraint, unnest(conkey, confkey) AS pair (a, b), pg_attribute own, pg_attribute other
    WHERE conrelid = ${quoteLiteral(table)}::regclass AND contype = 'f' AND conparentid = 0
      AND (own.attrelid, own.attnum, other.attrelid, other.attnum) = (conrelid, a, confrelid, b)`
  const rows = ((await runSql(link, { sql, ...context }, 'read')).results[0]?.rows ?? []) as string[][]
  return Array.from(
    Map.groupBy(rows, ([name = '']) => name),
    ([name, pairs]) => ({
      name,
      isToItself: pairs[0]?.[1] === 'true',
      parent: pairs[0]?.[2] ?? '',
      columns: pairs.map(([, , , own = '', other = '']) => [printName(own), printName(other)] as const),
    }),
  )
}

export function violatedKey(keys: readonly ForeignKey[], message: string): ForeignKey | undefined {
  return keys.find(({ name }) => message.includes(`"${name}"`))
}

export class StagedInsert {
  /** The positions of its rows, in ascending order. */
  positions: number[] = []
  readonly #task: TransferTask
  readonly #target: StagedTable
  readonly #keys: readonly ForeignKey[]
  #columns: readonly string[]
  /** The distinct lists of columns that rows have values for. An INSERT … SELECT cannot ask for a default. */
  readonly #shapes = new Map<string, { readonly number: number; readonly columns: readonly string[] }>()
  #transaction: string | undefined
  #renewal: NodeJS.Timeout | undefined

  constructor(task: TransferTask, target: StagedTable, keys: readonly ForeignKey[]) {
    this.#task = task
    this.#target = target
    this.#keys = keys
    this.#columns = target.columns
  }

  /** Returns the reason if the user or the server does not allow it. It must be closed in any case. */
  async begin(): Promise<SqlRefusal | null> {
    const { table } = this.#target
    this.#transaction = 'new'
    const begun = await this.#send('BEGIN ISOLATION LEVEL READ COMMITTED')
    this.#transaction = begun.transaction
    if (begun.refusal !== null) return begun.refusal
    // The input may pause for longer than the transaction's lease.
    this.#renewal = setInterval(() => this.#send('').catch(() => {}), TRANSACTION_RENEW_MS)
    const { results, refusal } = await this.#send(`SET CONSTRAINTS ALL IMMEDIATE;
      CREATE TEMPORARY TABLE ${STAGED} ON COMMIT DROP AS
        SELECT 0::int8 AS ${POSITION}, 0 AS ${SHAPE}, * FROM ${table} WITH NO DATA;
      SAVEPOINT staged; SELECT * FROM ${table} LIMIT 0`).catch(unlessForbidden)
    if (this.#columns.length === 0)
      this.#columns = results.at(-1)?.schema?.map(({ name }) => printName(name)) ?? []
    return refusal
  }

  /** Returns the refusal if a value does not suit its column, and then adds none of the rows. */
  async add(rows: readonly StagedRow[]): Promise<SqlRefusal | null> {
    const params: SqlText[] = []
    const tuples = rows.map(({ position, values }) => {
      const columns = this.#columns.filter((_, at) => values[at] !== undefined)
      const { number } = this.#shapes.get(`${columns}`) ?? { number: this.#shapes.size }
      this.#shapes.set(`${columns}`, { number, columns })
      const cells = this.#columns.map((_, at) =>
        values[at] == null ? 'NULL' : `$${params.push(values[at])}`,
      )
      return `(${position},${number},${cells})`
    })
    const sql = `INSERT INTO ${STAGED} (${POSITION},${SHAPE},${this.#columns}) VALUES ${tuples}`
    const { refusal } = await this.#try(sql, params)
    if (refusal !== null) return refusal
    await this.#keep()
    for (const { position } of rows) this.positions.push(position)
    return null
  }

  /** Whether none of its rows waits for a later one. */
  async isComplete(): Promise<boolean> {
    for (const key of this.#keys)
      if (key.isToItself && (await this.#dangling(key, 1)).length > 0) return false
    return true
  }

  /** Inserts the rows, without those that `skip` has accepted as errors. Returns how many the table has taken. */
  async insert(skip: (error: BadInput) => void): Promise<number> {
    for (;;) {
      if (this.#task.stop.aborted) throw interruptedError()
      const { results, refusal } = await this.#try(this.#insertText(Number.MAX_SAFE_INTEGER))
      if (refusal === null) return Number(results[0]?.rows?.[0]?.[0])
      const errors = await this.#locate(refusal)
      for (const error of errors) skip(error)
      const bad = new Set(errors.map(({ position }) => position))
      await this.#run(`DELETE FROM ${STAGED} WHERE ${POSITION} IN (${[...bad]})`)
      await this.#keep()
      this.positions = this.positions.filter((position) => !bad.has(position))
    }
  }

  /** Throws UnknownOutcome, or CliError if no row is stored. */
  async commit(): Promise<void> {
    clearInterval(this.#renewal)
    const request = { sql: 'COMMIT', ...this.#target.context, transaction: this.#transaction ?? '' }
    const { refusal, isRepeated } = await runSql(this.#task.link, request, 'harmless')
    this.#transaction = undefined
    if (refusal === null) return
    throw isRepeated === true ? new UnknownOutcome(refusal.message) : failureOf(refusal)
  }

  async close(): Promise<void> {
    clearInterval(this.#renewal)
    if (this.#transaction !== undefined && !this.#task.abort.aborted)
      await this.#send('ROLLBACK').catch(() => {})
    this.#transaction = undefined
  }

  /** Foreign keys are checked at the end of the whole statement. */
  #insertText(lastPosition: number): string {
    const { table, conflictText } = this.#target
    const shapes = [...this.#shapes.values()]
    const inserts = shapes.map(
      ({ number, columns }) => `shape${number} AS (INSERT INTO ${table} (${columns}) OVERRIDING SYSTEM VALUE
        SELECT ${columns} FROM ${STAGED} WHERE ${SHAPE} = ${number} AND ${POSITION} <= ${lastPosition}
        ORDER BY ${POSITION} ${conflictText(columns)} RETURNING 1)`,
    )
    return `WITH ${inserts} SELECT ${shapes.map(({ number }) => `(SELECT count(*) FROM shape${number})`).join(' + ')}`
  }

  /** The rows that have caused the refusal of all. There is at least one. */
  async #locate(refusal: SqlRefusal): Promise<BadInput[]> {
    if (refusal.state === SqlState.foreignKey) {
      const key = violatedKey(this.#keys, refusal.message)
      const positions = key === undefined ? [] : await this.#dangling(key, DANGLING_ROWS)
      if (key === undefined || positions.length === 0) throw failureOf(refusal)
      const where = key.isToItself ? 'neither in the table nor in the input' : `not in ${key.parent}`
      const message = `the row violates foreign key constraint "${key.name}": the row that it references is ${where}`
      return positions.map((position) => new BadInput(message, '', position))
    }
    // Any other error precedes the check of foreign keys, so the shortest prefix that has one ends with its row.
    let [low, high, found] = [0, this.positions.length - 1, refusal]
    while (low < high) {
      const middle = (low + high) >> 1
      const tried = (await this.#try(this.#insertText(this.positions[middle] as number))).refusal
      if (tried === null) await this.#run('ROLLBACK TO staged')
      if (tried === null || tried.state === SqlState.foreignKey) low = middle + 1
      else [high, found] = [middle, tried]
    }
    if (high < 0) throw failureOf(refusal)
    return [new BadInput(found.message, found.hint, this.positions[high])]
  }

  /** The positions of the first rows whose parents are missing. */
  async #dangling({ columns, parent, isToItself }: ForeignKey, most: number): Promise<number[]> {
    const matches = columns.map(([own, ofParent]) => `parent.${ofParent} = child.${own}`).join(' AND ')
    const conditions = [
      ...columns.map(([own]) => `child.${own} IS NOT NULL`),
      ...(isToItself ? [STAGED, parent] : [parent]).map(
        (name) => `NOT EXISTS (SELECT FROM ${name} parent WHERE ${matches})`,
      ),
    ]
    const sql = `SELECT ${POSITION} FROM ${STAGED} child WHERE ${conditions.join(' AND ')} ORDER BY 1 LIMIT ${most}`
    return ((await this.#run(sql)).results[0]?.rows ?? []).map(([position]) => Number(position))
  }

  async #keep(): Promise<void> {
    await this.#run('RELEASE staged; SAVEPOINT staged')
  }

  /** Like #run(), but an error of a row is undone and returned. */
  async #try(sql: string, params?: readonly SqlText[]): Promise<TransferSqlResult> {
    const result = await this.#send(sql, params)
    if (result.refusal === null) return result
    if (!ROW_ERROR.test(result.refusal.state)) throw failureOf(result.refusal)
    await this.#run('ROLLBACK TO staged')
    return result
  }

  async #run(sql: string): Promise<TransferSqlResult> {
    const result = await this.#send(sql)
    if (result.refusal !== null) throw failureOf(result.refusal)
    return result
  }

  /** Nothing is stored without a COMMIT, so the outcome of a failure is always known. */
  async #send(sql: string, params: readonly SqlText[] = []): Promise<TransferSqlResult> {
    const request = { sql, params, ...this.#target.context, transaction: this.#transaction ?? '' }
    const result = await runSql(this.#task.link, request, 'harmless').catch((error: unknown) => {
      throw error instanceof UnknownOutcome ? new CliError(exitCodes.noQuorum, error.message) : error
    })
    if (result.isRepeated !== true || request.transaction === 'new') return result
    throw failureOf({ message: 'the connection to the node was lost', hint: '' })
  }
}

function unlessForbidden(error: unknown): Pick<TransferSqlResult, 'results' | 'refusal'> {
  if (!(error instanceof CliError) || error.exitCode !== exitCodes.forbidden) throw error
  return { results: [], refusal: { message: error.message, hint: '', state: '42501', line: 0 } }
}

function failureOf({ message, hint }: Pick<SqlRefusal, 'message' | 'hint'>): CliError {
  return new CliError(exitCodes.failed, `Cannot import the rows that reference later ones: ${message}`, hint)
}

/**
 * Interactive SQL transactions. One lives on the node that began it, so its requests never fail over and are never
 * repeated. A statement without an answer may still run, and therefore dooms the whole transaction.
 */
import { type Backoff, backoffMs, withJitter } from '../../lib/backoff.ts'
import { TRANSACTION_RENEW_MS } from '../../protocol/transaction-lease.ts'
import { KvorumError } from '../link/error.ts'
import type { Link, LinkRequest } from '../link/link.ts'
import type { MultiplexedConnection } from '../link/multiplexed-connection.ts'
import { Scope, sleep } from '../link/scope.ts'
import type { CallOptions } from '../link/settings.ts'
import type { StatementOptions } from './options.ts'
import {
  askSql,
  type BatchRows,
  itemsOf,
  membersOf,
  type ResultJson,
  type Rows,
  requestOf,
  rowsOf,
} from './query.ts'
import { partsOf, type Query, sql } from './statement.ts'

/** Options for a transaction. `timeoutMs` applies to each of its statements. */
export interface TransactionOptions extends CallOptions, StatementOptions {
  /** Default `read committed`. */
  readonly isolation?: 'read committed' | 'repeatable read' | 'serializable' | undefined
  /** Writes fail with SQLSTATE 25006. */
  readonly readOnly?: boolean | undefined
  /** How often the callback may run again after a serialization failure (40001) or a deadlock (40P01). Default 0. */
  readonly retries?: number | undefined
}

/** Options for one statement of a transaction. */
export type TransactionQueryOptions = CallOptions & Pick<StatementOptions, 'namespace' | 'bigint'>

/** An open transaction. Its statements run in the order of the calls. It cannot be used after its callback. */
export interface SqlTransaction {
  /** Runs a tagged template. Its values are sent as parameters. */
  sql<Row = Record<string, unknown>>(
    template: TemplateStringsArray,
    ...values: readonly unknown[]
  ): Promise<Rows<Row>>
  /** Runs a statement with options, or a string of one or more statements. */
  query<Row = Record<string, unknown>>(
    statement: Query,
    options?: TransactionQueryOptions,
  ): Promise<Rows<Row>>
  /** Runs the statements in order, and returns the result of each. */
  batch<RowTypes extends readonly unknown[]>(
    statements: readonly [...{ [At in keyof RowTypes]: Query }],
    options?: TransactionQueryOptions,
  ): Promise<BatchRows<RowTypes>>
  /** Runs `callback` under a savepoint. If it throws, only its changes are undone, and the transaction can go on. */
  transaction<T>(callback: TransactionCallback<T>): Promise<T>
}

/** The work of a transaction or a savepoint. */
export type TransactionCallback<T> = (transaction: SqlTransaction) => T | PromiseLike<T>

type StatementText = ReturnType<typeof partsOf>

interface TransactionJson {
  readonly results: readonly ResultJson[]
  readonly transaction: { readonly id: string } | null
}

const ISOLATIONS = ['read committed', 'repeatable read', 'serializable']
const CONFLICTS: readonly unknown[] = ['40001', '40P01']
const BACKOFF: Backoff = { initialMs: 5, maxMs: 500 }
/** A node that does not answer rolls back by itself. */
const ROLLBACK_MS = 5_000
const NOTHING = (): void => {}

export async function transaction<T>(
  link: Link,
  callback: TransactionCallback<T>,
  options: TransactionOptions,
): Promise<T> {
  const { isolation = 'read committed', readOnly = false, retries = 0 } = options
  if (typeof callback !== 'function') throw new TypeError('sqlTransaction() takes a callback')
  if (!ISOLATIONS.includes(isolation))
    throw new TypeError(`isolation must be one of: ${ISOLATIONS.join(', ')}`)
  if (!(retries >= 0)) throw new TypeError('retries must be a number that is not negative')
  for (let failures = 0; ; failures++) {
    try {
      const begin = `BEGIN ISOLATION LEVEL ${isolation}${readOnly ? ' READ ONLY' : ''}`
      return await new OpenTransaction(link, options).run(begin, callback)
    } catch (error) {
      const isConflict =
        error instanceof KvorumError && error.outcome === 'none' && CONFLICTS.includes(error.details.sqlstate)
      if (!isConflict || failures >= retries) throw error
    }
    const scope = new Scope(options.signal)
    await sleep(withJitter(backoffMs(BACKOFF, failures), Math.random()), scope.signal)
    scope.close()
  }
}

class OpenTransaction {
  readonly #link: Link
  readonly #options: TransactionOptions
  #id = 'new'
  #address = ''
  /** The node rolls back when this connection closes, so it is kept open. */
  #connection: MultiplexedConnection | undefined
  #release = NOTHING
  /** Settles when all requests so far have. */
  #queue: Promise<unknown> = Promise.resolve()
  /** The first error since the last successful statement. It prevents the commit, even if the callback catches it. */
  #failure: KvorumError | undefined
  /** Not even a savepoint can repair it. */
  #isDoomed = false
  /** The handles whose callbacks are running, from the outermost. */
  readonly #handles: SqlTransaction[] = []

  constructor(link: Link, options: TransactionOptions) {
    this.#link = link
    this.#options = options
  }

  async run<T>(begin: string, callback: TransactionCallback<T>): Promise<T> {
    let timer: ReturnType<typeof setInterval> | undefined
    try {
      await this.#begin(begin)
      timer = setInterval(
        () => this.#ask(control(''), 'read', { timeoutMs: TRANSACTION_RENEW_MS }).catch(NOTHING),
        TRANSACTION_RENEW_MS,
      )
      const value = await this.#within(callback)
      await this.#ask(control('COMMIT'), 'risky', this.#options)
      return value
    } catch (error) {
      // It cannot undo a commit that the node has received.
      if (this.#address !== '')
        await this.#ask(control('ROLLBACK'), 'harmless', { timeoutMs: ROLLBACK_MS }).catch(NOTHING)
      throw error
    } finally {
      clearInterval(timer)
      this.#isDoomed = true
      this.#release()
    }
  }

  /** BEGIN may fail over. A transaction that an earlier attempt has left behind is empty, and times out. */
  async #begin(text: string): Promise<void> {
    const route: LinkRequest['route'] = (usual) => {
      this.#release()
      this.#connection = usual()
      this.#release = this.#connection?.hold() ?? NOTHING
      return this.#connection
    }
    const request = { ...this.#requestOf(control(text), 'read', this.#options), route }
    const { json, address } = await this.#link.answer<TransactionJson>(request, this.#options)
    this.#id = json.transaction?.id ?? ''
    this.#address = address
  }

  /** Resolves when the callback and all its statements have succeeded, including those that it did not await. */
  async #within<T>(callback: TransactionCallback<T>): Promise<T> {
    const depth = this.#handles.length
    const handle = this.#newHandle()
    this.#handles.push(handle)
    let value: T
    try {
      value = await callback(handle)
      if (this.#handles[depth] !== handle || this.#handles.length > depth + 1)
        throw new TypeError('A nested transaction must be awaited')
    } finally {
      if (this.#handles[depth] === handle) this.#handles.length = depth
      await this.#queue
    }
    if (this.#failure !== undefined) throw this.#failure
    return value
  }

  #newHandle(): SqlTransaction {
    const { dialect } = this.#options
    const check = (): void => {
      if (this.#handles.at(-1) === handle) return
      throw new TypeError(
        this.#handles.includes(handle)
          ? 'A nested transaction is open: use its argument, or await it first'
          : 'The transaction has ended',
      )
    }
    const run = async <Row>(text: StatementText, given?: TransactionQueryOptions): Promise<Rows<Row>> => {
      check()
      const options = { ...this.#options, ...given }
      return rowsOf(await this.#enqueue(text, options), options.bigint)
    }
    const handle: SqlTransaction = {
      sql: async (template, ...values) => run(partsOf(sql(template, ...values), dialect)),
      query: async (statement, options) => run(partsOf(statement, dialect), options),
      batch: async (statements, options) =>
        Promise.all(itemsOf(statements, this.#options).map((item) => run(item, options))) as Promise<never>,
      transaction: async (callback) => {
        check()
        return this.#nested(handle, callback)
      },
    }
    return handle
  }

  async #nested<T>(parent: SqlTransaction, callback: TransactionCallback<T>): Promise<T> {
    const name = `SAVEPOINT kvorum_${this.#handles.length}`
    const saved = this.#enqueue(control(name))
    let isSaved = false
    try {
      const value = await this.#within(async (handle) => {
        await saved
        isSaved = true
        return callback(handle)
      })
      await parent.query(`RELEASE ${name}`)
      return value
    } catch (error) {
      if (isSaved) await parent.query(`ROLLBACK TO ${name}; RELEASE ${name}`).catch(NOTHING)
      throw error
    }
  }

  #enqueue(text: StatementText, options = this.#options): Promise<readonly ResultJson[]> {
    const results = this.#queue.then(() => this.#execute(text, options))
    this.#queue = results.catch(NOTHING)
    return results
  }

  async #execute(text: StatementText, options: TransactionOptions): Promise<readonly ResultJson[]> {
    if (this.#isDoomed) throw this.#failure
    try {
      const { results, transaction } = await this.#ask(text, 'read', options)
      if (transaction === null)
        throw new KvorumError('BAD_REQUEST', 'A statement has ended the transaction', { outcome: 'unknown' })
      if (results.length > 0) this.#failure = undefined
      return results
    } catch (error) {
      this.#isDoomed = (error as KvorumError).details?.sqlstate === undefined
      this.#failure ??= error as KvorumError
      throw error
    }
  }

  /** Only the commit has an effect, so every other request counts as a read. */
  #ask(
    text: StatementText,
    kind: LinkRequest['kind'],
    options: TransactionOptions,
  ): Promise<TransactionJson> {
    const request = {
      ...this.#requestOf(text, kind, options),
      address: this.#address,
      route: () => (this.#connection?.isUsable ? this.#connection : undefined),
      // The calls that fill the connection may be waiting for this transaction's locks.
      isUrgent: true,
      isCleanup: kind === 'harmless',
    }
    return askSql(this.#link, request, options, text.hasMilliseconds)
  }

  #requestOf(
    { text, params }: StatementText,
    kind: LinkRequest['kind'],
    options: TransactionOptions,
  ): LinkRequest {
    return requestOf(`${membersOf(text, params)},"transaction":"${this.#id}"`, kind, options)
  }
}

function control(text: string): StatementText {
  return { text, params: '[]' }
}

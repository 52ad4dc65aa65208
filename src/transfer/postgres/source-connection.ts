/** SourceConnection: a connection to the PostgreSQL server of an import. It is the only user of the package `pg`. */
import type { EventEmitter } from 'node:events'
import { createRequire } from 'node:module'
import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { RetryableError } from '../retry-policy.ts'
import type { SqlText } from '../tables/sql-requests.ts'
import { interruptedError } from '../task.ts'
import { authenticationCheck, type ServerMessage, tlsAttempts } from './source-parameters.ts'
import type { PostgresUrl } from './source-url.ts'

export type SqlTextRows = readonly (readonly SqlText[])[]

/** The parts of `pg` that are used here. */
interface PgClient extends EventEmitter {
  readonly connection: EventEmitter & { readonly stream: Socket; sendCopyFromChunk(bytes: Buffer): void }
  connect(): Promise<unknown>
  query(query: object): Promise<{ readonly rows: SqlTextRows }>
  end(): Promise<void>
}

const SESSION_PARAMETERS = ['host', 'port', 'user', 'options', 'application_name']
const CONNECT_MS = 10_000
/** A lost connection, a server that is restarting or full, and a slot that an ended process still holds. */
const TRANSIENT_STATES = /^(?:08(?!P01)|57P0[123]|53300|55006)/
/** The codes with which Node.js rejects a certificate. */
const CERTIFICATE_ERRORS = /CERT|CRL|^UNABLE_TO_VERIFY/
/**
 * Values get the text forms of pg_dump, whatever the role's settings are. The keepalives release the lock and the slot
 * of an importer whose machine has died.
 */
const SETTINGS = {
  search_path: '',
  client_encoding: 'UTF8',
  standard_conforming_strings: 'on',
  DateStyle: 'ISO',
  IntervalStyle: 'postgres',
  TimeZone: 'UTC',
  extra_float_digits: '3',
  bytea_output: 'hex',
  quote_all_identifiers: 'off',
  synchronous_commit: 'local',
  default_transaction_read_only: 'off',
  default_transaction_isolation: 'read committed',
  statement_timeout: '0',
  lock_timeout: '0',
  transaction_timeout: '0',
  idle_session_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  tcp_keepalives_idle: '15',
  tcp_keepalives_interval: '5',
  tcp_keepalives_count: '6',
}
/** It skips the settings that the server's version lacks. */
const APPLY_SETTINGS = `SELECT pg_catalog.set_config(name, wanted, false) FROM pg_catalog.pg_settings
  JOIN (VALUES ${Object.entries(SETTINGS).map(([name, value]) => `('${name}', '${value}')`)})
  s (name, wanted) USING (name)`

/** Its methods throw RetryableError if a later attempt may succeed, and otherwise CliError. */
export class SourceConnection {
  readonly #client: PgClient
  readonly #name: string
  readonly #stop: AbortSignal
  readonly #onStop = (): void => this.close()
  /** Why the connection was ended during the authentication. */
  #refusal: string | null = null

  /** `stop` closes it. A replication connection takes no parameters in its queries. */
  static async open(url: PostgresUrl, stop: AbortSignal, isReplication = false): Promise<SourceConnection> {
    for (const attempts = tlsAttempts(url.parameters); ;) {
      if (stop.aborted) throw interruptedError()
      const connection = new SourceConnection(url, attempts.shift() ?? false, isReplication, stop)
      try {
        await connection.#client.connect()
        await connection.#client.query({ text: APPLY_SETTINGS })
        return connection
      } catch (error) {
        connection.close()
        // Unlike libpq, `pg` does not continue without TLS by itself.
        const refusesTls = /does not support SSL|pg_hba\.conf/.test((error as Error).message)
        if (attempts.length === 0 || !refusesTls) throw connection.#failureOf(error)
      }
    }
  }

  private constructor(
    { name, parameters, password }: PostgresUrl,
    ssl: ConnectionOptions | false,
    isReplication: boolean,
    stop: AbortSignal,
  ) {
    const { Client } = createRequire(import.meta.url)('pg') as { Client: new (config: object) => PgClient }
    this.#client = new Client({
      ...Object.fromEntries(SESSION_PARAMETERS.map((key) => [key, parameters.get(key)])),
      database: parameters.get('dbname'),
      password,
      ssl,
      sslnegotiation: parameters.get('sslnegotiation') ?? 'postgres',
      enableChannelBinding: ssl !== false && parameters.get('channel_binding') !== 'disable',
      ...(isReplication && { replication: 'database' }),
      fallback_application_name: 'kvorum import',
      connectionTimeoutMillis: CONNECT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: CONNECT_MS,
      types: { getTypeParser: () => (text: string) => text },
    })
    // The current or the next query fails too.
    this.#client.on('error', () => {})
    const { connection } = this.#client
    const check = authenticationCheck(parameters, ssl !== false)
    const onMessage = (message: ServerMessage): void => {
      this.#refusal ??= check(message)
      // `pg` handles the message next, and can then send nothing.
      if (this.#refusal !== null) connection.stream.destroy()
      if (message.name === 'readyForQuery') connection.off('message', onMessage)
    }
    connection.on('message', onMessage)
    this.#name = name
    this.#stop = stop
    stop.addEventListener('abort', this.#onStop)
  }

  async rows(text: string, ...values: readonly SqlText[]): Promise<SqlTextRows> {
    try {
      return (await this.#client.query({ text, values, rowMode: 'array' })).rows
    } catch (error) {
      throw this.#failureOf(error)
    }
  }

  /** The first value of the first row, or '' if there is none. */
  async value(text: string, ...values: readonly SqlText[]): Promise<string> {
    return (await this.rows(text, ...values))[0]?.[0] ?? ''
  }

  /** Runs START_REPLICATION, and resolves when the stream has begun. `onFrame` must not keep its buffer. */
  stream(command: string, onFrame: (bytes: Buffer) => void, onEnd: (error: Error) => void): Promise<void> {
    const { connection } = this.#client
    connection.on('copyData', ({ chunk }: { chunk: Buffer }) => onFrame(chunk))
    return new Promise((resolve, reject) => {
      const end = (error: Error): void => {
        reject(error)
        onEnd(error)
      }
      connection.once('replicationStart', resolve)
      this.rows(command).then(() => end(this.#failureOf(new Error('the stream has ended'))), end)
    })
  }

  sendFrame(bytes: Buffer): void {
    this.#client.connection.sendCopyFromChunk(bytes)
  }

  get socket(): Pick<Socket, 'pause' | 'resume'> {
    return this.#client.connection.stream
  }

  close(): void {
    this.#stop.removeEventListener('abort', this.#onStop)
    void this.#client.end()
    // An unresponsive server must not keep the process alive.
    this.#client.connection.stream.unref()
  }

  #failureOf(error: unknown): Error {
    if (this.#stop.aborted) return interruptedError()
    if (this.#refusal !== null) {
      const remedy = 'check that the URL leads to the right server, and how its pg_hba.conf admits this user'
      return new CliError(exitCodes.forbidden, `${this.#name}: ${this.#refusal}`, remedy)
    }
    const { message, code = '', severity, hint = '' } = error as Record<string, string | undefined>
    const text = `${this.#name}: ${message || code}`
    if (code === '28P01' || /password must be a/.test(text)) {
      const reason = code === '' ? `${this.#name} requires a password` : text
      return new CliError(
        exitCodes.forbidden,
        reason,
        'set KVORUM_SOURCE_PASSWORD to the password of the source',
      )
    }
    if (CERTIFICATE_ERRORS.test(code)) {
      const remedy =
        "set sslrootcert in the URL to the file of the source's CA, and use a host name of its certificate"
      return new CliError(exitCodes.failed, text, remedy)
    }
    if (severity === undefined || TRANSIENT_STATES.test(code)) return new RetryableError(text, false)
    return new CliError(/^(?:28|42501)/.test(code) ? exitCodes.forbidden : exitCodes.failed, text, hint)
  }
}

export async function withConnection<T>(
  opened: Promise<SourceConnection>,
  use: (connection: SourceConnection) => Promise<T>,
): Promise<T> {
  const connection = await opened
  try {
    return await use(connection)
  } finally {
    connection.close()
  }
}

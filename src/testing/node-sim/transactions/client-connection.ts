/**
 * ClientConnection: a simulated client's connection to one process. It stands in for the PostgreSQL frontend, and
 * answers every statement, also if the process dies or closes the connection.
 */

import { type ExecuteOptions, ROOT, type Session } from '../../../api/execute.ts'
import type {
  CopyChannel,
  SqlConnection,
  SqlConnectionOptions,
  StatementRun,
  StreamReceiver,
} from '../../../api/sql-connection.ts'
import { must } from '../../../lib/assert.ts'
import type { Node } from '../../../node/node.ts'
import type { KvIdempotency } from '../../../protocol/kv.ts'
import { reportOf, reportOfWrite } from '../../../query/runtime/reports.ts'
import type { Dialect } from '../../../sql/environment.ts'
import type { ErrorReport } from '../../../sql/printer/error-report.ts'
import { connectionOptions, RecordedOutput } from '../../postgres/local-session.ts'
import type { SimProcess } from '../../sim/process.ts'
import type { Machine } from '../machine.ts'
import { optionsOf } from '../small-cluster.ts'
import { type SqlCallback, startSql } from '../sql-client.ts'

export interface ClientAnswer {
  /** Those of the last statement. */
  readonly rows: readonly (readonly (string | null)[])[]
  readonly tag: string
  readonly error: ErrorReport | null
}

export interface RequestChoices extends Partial<Pick<ExecuteOptions, 'consistency' | 'principal'>> {
  readonly dialect?: Dialect
  readonly idempotency?: KvIdempotency
}

/** The messages of a replication stream that the client has yet to read. The sender waits while there are too many. */
export interface StreamInbox {
  readonly frames: Buffer[]
  readonly capacity: number
}

interface RunningStream {
  run: StatementRun | null
  receiver: StreamReceiver | null
}

type OnAnswer = (answer: ClientAnswer) => void

const HTTP_TIMEOUT_MS = 10_000
export const [OUTCOME_UNKNOWN, CANCELED] = ['08007', '57014']

export class ClientConnection {
  readonly processId: number
  readonly machine: Machine
  /** The payloads that have arrived. */
  readonly notifications: string[] = []
  isClosed = false
  principal = ROOT
  readonly node: Node
  readonly #process: SimProcess
  readonly #session: Session
  #connection: SqlConnection | null = null
  /** Set while a statement is in progress. */
  #onAnswer: OnAnswer | null = null
  #isHttp = false
  #stream: RunningStream | null = null

  constructor(machine: Machine, node: Node, processId: number) {
    this.processId = processId
    this.machine = machine
    this.node = node
    this.#process = machine.sim.process
    this.#session = node.openSession()
    this.#process.onExit(() => this.#lose(OUTCOME_UNKNOWN, 'the process has ended'))
  }

  get status(): SqlConnection['status'] {
    return this.#connection?.status ?? 'idle'
  }

  /** Must precede open(). Without it, the connection belongs to root. */
  logIn(name: string, password: string, done: OnAnswer): void {
    this.#send(`log in as ${name}`, done, () =>
      this.node.accounts.logIn(name, Buffer.from(password), optionsOf(this.machine, this.node), (login) => {
        if (login.kind !== 'right') return this.#close('28P01', 'the login has failed')
        // A held account stays cached and follows the log.
        login.account.hold(() => {})
        this.principal = { name, account: login.account }
        this.#answer({ rows: [], tag: '', error: null })
      }),
    )
  }

  open(
    settings: ReadonlyMap<string, string>,
    done: OnAnswer,
    given: Partial<Pick<SqlConnectionOptions, 'database' | 'isReplication'>> = {},
  ): void {
    const options = {
      ...connectionOptions(this.#session, this.principal),
      ...given,
      processId: this.processId,
      settings,
      terminate: (reason: string) => {
        const isUnknown = this.#isHttp || this.#connection?.hasUnresolvedWrite === true
        this.#close(isUnknown ? OUTCOME_UNKNOWN : '57P01', reason)
      },
    }
    this.#send('connect', done, () =>
      this.node.sql.connect(options, (connection, error) => {
        this.#connection = connection
        if (this.isClosed) connection?.close()
        this.#answer({ rows: [], tag: '', error })
      }),
    )
  }

  query(text: string, done: OnAnswer): void {
    this.#send(text, done, () => {
      const output = this.#output((error) => this.#ready(output, error))
      this.#sql.query(text, output)
    })
  }

  /** Sends START_REPLICATION, which is answered when the stream ends. */
  stream(text: string, inbox: StreamInbox, done: OnAnswer): void {
    this.#send(text, done, () => {
      const unused = (): never => {
        throw new Error('A replication stream has no rows to copy')
      }
      const copy: CopyChannel = {
        ...{ receive: unused, resume: unused, send: unused },
        stream: (receiver) => {
          must(this.#stream, 'stream').receiver = receiver
          return {
            get isFull() {
              return inbox.frames.length >= inbox.capacity
            },
            write: (...parts) => void (this.isClosed || inbox.frames.push(Buffer.concat(parts))),
            flush() {},
          }
        },
      }
      const output = this.#output((error) => {
        this.#stream = null
        this.#ready(output, error)
      })
      const stream: RunningStream = { run: null, receiver: null }
      this.#stream = stream
      stream.run = this.#sql.query(text, Object.assign(output, { copy }))
    })
  }

  /** Sends CopyData, or CopyDone for null. It is dropped unless the stream is running. */
  sendToStream(frame: Buffer | null): void {
    this.#duringStream('message', () => {
      const receiver = this.#stream?.receiver
      if (frame === null) receiver?.end(null)
      else receiver?.data(frame)
    })
  }

  /** The client has taken messages from its inbox. */
  resumeStream(): void {
    this.#duringStream('room', () => this.#stream?.run?.resume())
  }

  #duringStream(what: string, act: () => void): void {
    if (!this.isClosed)
      this.#process.schedule(0, `connection ${this.processId}: ${what}`, () => this.isClosed || act())
  }

  /** Sends Parse, Execute and Sync. Unless `isSyncNext`, the statement runs before the node knows that it is alone. */
  execute(text: string, isSyncNext: boolean, done: OnAnswer): void {
    this.#send(text, done, () => {
      const sql = this.#sql
      const sync = (error: ErrorReport | null): void => {
        if (this.isClosed) return
        if (sql.sync()) this.#ready(output, error)
        else sql.commit(this.#output(sync))
      }
      const output = this.#output(sync)
      sql.prepare('', text, [], (error) => {
        if (this.isClosed) return
        const statement = sql.statement('')
        if (error === null && statement !== null)
          return void sql.execute([{ statement, values: [] }], isSyncNext, output)
        sql.fail()
        sync(error)
      })
    })
  }

  /** Sends a request to the same node as the HTTP frontend would, outside the connection. */
  request(
    text: string,
    done: OnAnswer,
    { dialect = 'postgres', idempotency, ...given }: RequestChoices = {},
  ): void {
    this.#isHttp = true
    this.#send(text, done, () => {
      const options = {
        ...optionsOf(this.machine, this.node, HTTP_TIMEOUT_MS),
        principal: this.principal,
        ...given,
      }
      const onResult: SqlCallback = ({ error, effect }, rows) => {
        // A request that is retried until it times out reports its last conflict.
        const isTimeout = effect === 'none' && this.machine.nowMs() >= options.deadlineMs
        const report = error && reportOfWrite(reportOf(error), effect)
        this.#answer({
          rows: rows.map((row) => row.map((value) => (value === null ? null : String(value)))),
          tag: '',
          error: report && isTimeout ? { ...report, code: CANCELED } : report,
        })
      }
      startSql(this.node, 'default', text, options, onResult, dialect, idempotency)
    })
  }

  /** Cancels the statement in progress after a delay, or disconnects, unless it has ended by then. */
  interrupt(delayMs: number, how: 'cancel' | 'disconnect'): void {
    const statement = this.#onAnswer
    this.#process.schedule(delayMs, `connection ${this.processId}: ${how}`, () => {
      if (this.#onAnswer !== statement) return
      if (how === 'cancel') this.#connection?.cancel()
      else this.#close(OUTCOME_UNKNOWN, 'the client has disconnected')
    })
  }

  disconnect(): void {
    if (!this.isClosed) this.#process.schedule(0, 'disconnect', () => this.#close('', ''))
  }

  get #sql(): SqlConnection {
    return must(this.#connection, 'open connection')
  }

  #output(end: RecordedOutput['end']): RecordedOutput {
    return Object.assign(new RecordedOutput(this.#sql), { end })
  }

  /** ReadyForQuery, or the end of the connection. */
  #ready({ rows, tags }: RecordedOutput, error: ErrorReport | null): void {
    if (error?.severity === 'FATAL') return this.#close(error.code, error.message)
    for (let next = this.#sql.takeNotification(); next !== null; next = this.#sql.takeNotification())
      this.notifications.push(next.payload)
    this.#answer({ rows, tag: tags.at(-1) ?? '', error })
  }

  #send(label: string, done: OnAnswer, start: () => void): void {
    this.#onAnswer = done
    if (this.isClosed) return this.#lose('57P01', 'the connection was closed')
    this.#process.schedule(0, `connection ${this.processId}: ${label.slice(0, 200)}`, () => {
      if (!this.isClosed) start()
    })
  }

  #answer(answer: ClientAnswer): void {
    const done = this.#onAnswer
    this.#onAnswer = null
    this.#isHttp = false
    done?.(answer)
  }

  #lose(code: string, message: string): void {
    this.isClosed = true
    this.#answer({ rows: [], tag: '', error: { severity: 'FATAL', code, message } })
  }

  #close(code: string, message: string): void {
    if (this.isClosed) return
    this.#lose(code, message)
    this.#session.closed = true
    this.#connection?.close()
  }
}

/**
 * Transaction client: opens connections to random nodes and runs a script on each. It interrupts some statements,
 * records the outcomes of commits, and rejects every error that a statement must not get.
 */

import type { Random } from '../../../lib/random.ts'
import { DEFAULT_DATABASE } from '../../../sql/environment.ts'
import type { ErrorReport } from '../../../sql/printer/error-report.ts'
import { pick } from '../../random-choice.ts'
import { PASSWORD } from '../user-oracle.ts'
import { check } from '../violation.ts'
import { type ClientWorld, pickMachine } from '../workload.ts'
import {
  CANCELED,
  type ClientAnswer,
  ClientConnection,
  OUTCOME_UNKNOWN,
  type RequestChoices,
} from './client-connection.ts'
import type { TransactionAttempt, TransactionOracle } from './oracle.ts'

export interface ClientStatement {
  readonly text: string
  /** The SQLSTATEs and constraint names that it may fail with, apart from interruptions and faults. */
  readonly mayFail?: readonly string[]
  /** The transaction that takes effect if it succeeds. */
  readonly commits?: TransactionAttempt
  readonly isHttp?: boolean
  readonly request?: RequestChoices
  /** Called with the answer, whereas the script continues only after a pause. */
  readonly onSuccess?: () => void
}

/** Yields statements and gets their answers. A failure is thrown into it as StatementFailed. */
export type ClientScript<Result = void> = Generator<ClientStatement, Result, ClientAnswer>

export class StatementFailed extends Error {}

/** No leader or quorum, a closed connection, an overloaded node, a full disk, and a snapshot that was released. */
export const FAULTS = ['57P03', '57P01', OUTCOME_UNKNOWN, '53000', '53100', '72000']
const LOCK_TIMEOUT = '55P03'
const SERIALIZATION = '40001'
export const DATA_CORRUPTED = 'XX001'
const RECONNECT_MS = 100
/** What one client sends in a run, at most and roughly. */
const STATEMENTS = 400

export class TransactionClient {
  /** The statement in progress, for reports. Null once the client has stopped. */
  activity: string | null = 'connecting'
  readonly #shared: ClientWorld
  readonly #oracle: TransactionOracle
  readonly #random: Random
  /** Null for root. */
  readonly #user: string | null
  readonly #database: string
  readonly #scriptOf: (connection: ClientConnection) => ClientScript
  /** The errors that the settings of the connection allow. */
  #timeouts: readonly string[] = []
  #statements = 0

  constructor(
    shared: ClientWorld,
    oracle: TransactionOracle,
    random: Random,
    scriptOf: (connection: ClientConnection) => ClientScript,
    user: string | null = null,
    database = DEFAULT_DATABASE,
  ) {
    this.#database = database
    this.#user = user
    this.#shared = shared
    this.#oracle = oracle
    this.#random = random
    this.#scriptOf = scriptOf
    this.#reconnect()
  }

  #reconnect(): void {
    const { world, params } = this.#shared
    // Clients that are ahead of their pace wait, so that a run without faults costs no more than any other.
    const dueMs = (this.#statements / STATEMENTS) * params.faultyMs
    const delayMs = Math.max(0, Math.min(dueMs, params.faultyMs) - world.nowMs)
    world.schedule(delayMs + RECONNECT_MS * this.#random.float(), 'client connects', () => {
      if (this.#shared.isStopped) this.activity = null
      else this.#connect()
    })
  }

  #connect(): void {
    const random = this.#random
    const machine = pickMachine(this.#shared, random)
    if (machine?.node == null) return this.#reconnect()
    const connection = new ClientConnection(machine, machine.node, this.#oracle.nextNumber())
    if (this.#user === null) return this.#open(connection)
    connection.logIn(this.#user, PASSWORD, ({ error }) =>
      error === null ? this.#open(connection) : this.#leave(connection),
    )
  }

  #open(connection: ClientConnection): void {
    const random = this.#random
    const timeout = pick(random, ['', '', '', 'lock_timeout', 'statement_timeout'])
    this.#timeouts = timeout === '' ? [] : [timeout === 'lock_timeout' ? LOCK_TIMEOUT : CANCELED]
    const settings = new Map(timeout === '' ? [] : [[timeout, `${pick(random, [5, 50, 500])}`]])
    const onOpen = ({ error }: ClientAnswer): void => {
      if (error !== null) return this.#leave(connection)
      const script = this.#scriptOf(connection)
      this.#resume(connection, script, () => script.next())
    }
    connection.open(settings, onOpen, { database: this.#database })
  }

  #leave(connection: ClientConnection): void {
    connection.disconnect()
    this.#reconnect()
  }

  /** Continues the script after a pause, which is often very short. */
  #resume(
    connection: ClientConnection,
    script: ClientScript,
    next: () => IteratorResult<ClientStatement>,
  ): void {
    const { world, params } = this.#shared
    world.schedule(params.transactorThinkMs * this.#random.float() ** 3, 'client thinks', () => {
      let step: IteratorResult<ClientStatement>
      try {
        step = next()
      } catch (error) {
        if (error instanceof StatementFailed) return this.#leave(connection)
        throw error
      }
      if (step.done === true) this.#leave(connection)
      else this.#send(connection, script, step.value)
    })
  }

  #send(connection: ClientConnection, script: ClientScript, statement: ClientStatement): void {
    const { text, commits, isHttp = false, mayFail = [] } = statement
    const chance = isHttp ? 1 : this.#random.float()
    const interruption = chance < 0.015 ? 'disconnect' : chance < 0.06 ? 'cancel' : null
    const allowed = [...FAULTS, ...this.#timeouts, ...mayFail]
    if (isHttp || interruption === 'cancel') allowed.push(CANCELED)
    const activity = `connection ${connection.processId} at ${connection.machine.name}: ${text.slice(0, 300)}`
    this.activity = activity
    this.#statements++
    const onAnswer = (answer: ClientAnswer): void => {
      const { error } = answer
      this.#shared.world.note(`connection ${connection.processId} gets ${error?.message ?? answer.tag}`)
      if (commits !== undefined) this.#settle(commits, error)
      if (error === null) statement.onSuccess?.()
      if (error === null) return this.#resume(connection, script, () => script.next(answer))
      const { code, constraint = '', message, detail = '' } = error
      // Q18: a wait for a job counts as one for a lock, whichever timeout ends it.
      if (this.#timeouts.length > 0 && message.includes('still validating')) allowed.push(LOCK_TIMEOUT)
      // M10: a shard's replica refuses commands while it waits for the meta replica.
      if (this.#shared.params.shards > 0 && message.includes('wanted revision')) allowed.push(SERIALIZATION)
      if (connection.machine.corrupted) allowed.push(DATA_CORRUPTED)
      check(
        allowed.includes(code) || allowed.includes(constraint),
        () => `Unexpected error ${code} for ${activity} (${message} ${detail})`,
      )
      this.#oracle.count(`error ${code}`)
      if (error.severity === 'FATAL') this.#leave(connection)
      else this.#resume(connection, script, () => script.throw(new StatementFailed(code)))
    }
    if (isHttp) connection.request(text, onAnswer, statement.request)
    else if (text.includes(';') || this.#random.below(3) > 0) connection.query(text, onAnswer)
    else {
      const isSyncNext = this.#random.below(2) === 0
      // M8: until its Sync, the statement is in an open transaction, which a schema change in a shard ends.
      if (!isSyncNext && this.#shared.params.shards > 0) allowed.push(SERIALIZATION)
      connection.execute(text, isSyncNext, onAnswer)
    }
    if (interruption !== null) connection.interrupt(50 * this.#random.float() ** 3, interruption)
  }

  #settle(attempt: TransactionAttempt, error: ErrorReport | null): void {
    if (error === null) this.#oracle.settle(attempt, 'committed')
    else this.#oracle.settle(attempt, error.code === OUTCOME_UNKNOWN ? 'unknown' : 'refused')
  }
}

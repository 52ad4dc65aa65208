/** Connector: lets a generator use several connections at once, and rejects every error that faults cannot explain. */

import type { Random } from '../../../lib/random.ts'
import { DATA_CORRUPTED, FAULTS } from '../transactions/client.ts'
import { type ClientAnswer, ClientConnection } from '../transactions/client-connection.ts'
import type { TransactionOracle } from '../transactions/oracle.ts'
import { PASSWORD } from '../user-oracle.ts'
import { check } from '../violation.ts'
import { type ClientWorld, pickMachine } from '../workload.ts'

/** It yields a function that starts a wait. */
export type ClientSteps<Result = void> = Generator<(resume: () => void) => void, Result, void>

export interface ConnectionChoice {
  readonly database: string
  /** The default is root. */
  readonly role?: string | undefined
  readonly isReplication?: boolean
}

export const DENIED = '42501'
const RETRY_MS = 100

export class Connector {
  /** For reports. Null once the steps have ended. */
  activity: string | null = 'starting'
  readonly #shared: ClientWorld
  readonly #oracle: TransactionOracle
  readonly #random: Random

  constructor(shared: ClientWorld, oracle: TransactionOracle, random: Random) {
    this.#shared = shared
    this.#oracle = oracle
    this.#random = random
  }

  /** Each step is an event of its own, so that no node can catch a violation. */
  start(steps: ClientSteps): void {
    this.#shared.world.schedule(0, 'client continues', () => {
      const step = steps.next()
      if (step.done === true) this.activity = null
      else step.value(() => this.start(steps))
    })
  }

  /** Waits for up to `ms`. */
  *pause(ms: number): ClientSteps {
    yield (resume) => this.#shared.world.schedule(ms * this.#random.float(), 'client pauses', resume)
  }

  *connect(choice: ConnectionChoice): ClientSteps<ClientConnection> {
    const connection = yield* this.tryConnect(choice)
    check(connection !== null, () => `The role ${choice.role} may not connect to ${choice.database}`)
    return connection as ClientConnection
  }

  /** Tries random nodes until one accepts. Returns null if the role lacks a privilege. */
  *tryConnect({
    database,
    role,
    isReplication = false,
  }: ConnectionChoice): ClientSteps<ClientConnection | null> {
    for (; ; yield* this.pause(RETRY_MS)) {
      this.activity = `connecting to ${database} as ${role}`
      const machine = pickMachine(this.#shared, this.#random)
      if (machine?.node == null) continue
      const connection = new ClientConnection(machine, machine.node, this.#oracle.nextNumber())
      if (role !== undefined) yield* answerOf((done) => connection.logIn(role, PASSWORD, done))
      const { error } = yield* answerOf((done) =>
        connection.open(new Map(), done, { database, isReplication }),
      )
      if (error === null) return connection
      connection.disconnect()
      if (error.code === DENIED) return null
    }
  }

  *query(
    connection: ClientConnection,
    text: string,
    mayFail: readonly string[] = [],
  ): ClientSteps<ClientAnswer> {
    this.activity = `connection ${connection.processId} at ${connection.machine.name}: ${text}`
    const answer = yield* answerOf((done) => connection.query(text, done))
    this.checkAnswer(connection, answer, mayFail)
    return answer
  }

  checkAnswer(connection: ClientConnection, { error, tag }: ClientAnswer, mayFail: readonly string[]): void {
    this.#shared.world.note(`connection ${connection.processId} gets ${error?.message ?? tag}`)
    if (error === null) return
    const allowed = [...FAULTS, ...mayFail, ...(connection.machine.corrupted ? [DATA_CORRUPTED] : [])]
    check(
      allowed.includes(error.code),
      () => `Unexpected error ${error.code} for ${this.activity} (${error.message})`,
    )
    this.#oracle.count(`error ${error.code}`)
  }

  /** Repeats a statement on new connections until it succeeds, or fails with one of `done`. */
  *complete(
    choice: ConnectionChoice,
    text: string,
    done: readonly string[] = [],
    mayFail: readonly string[] = [],
  ): ClientSteps {
    for (; ; yield* this.pause(RETRY_MS)) {
      const connection = yield* this.connect(choice)
      const { error } = yield* this.query(connection, text, [...done, ...mayFail])
      connection.disconnect()
      if (error === null || done.includes(error.code)) return
    }
  }
}

function* answerOf(start: (done: (answer: ClientAnswer) => void) => void): ClientSteps<ClientAnswer> {
  const answers: ClientAnswer[] = []
  yield (resume) =>
    start((answer) => {
      answers.push(answer)
      resume()
    })
  return answers[0] as ClientAnswer
}

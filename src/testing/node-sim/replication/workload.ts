/** Replication workload (D1 to D7): writers and subscribers in two databases, and a client that must get nothing. */

import { ENGINE_LEVEL } from '../../../engine/level.ts'
import type { Random } from '../../../lib/random.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { undoAll } from '../../patch.ts'
import { pick, SeededChoices } from '../../random-choice.ts'
import type { Machine } from '../machine.ts'
import type { NodeSimulation } from '../simulation.ts'
import { TransactionClient } from '../transactions/client.ts'
import type { ClientAnswer, StreamInbox } from '../transactions/client-connection.ts'
import { lowerLimits, lowerRowLimit } from '../transactions/row-limit.ts'
import { leftoversOf } from '../transactions/workload.ts'
import { check } from '../violation.ts'
import { type ClientSteps, Connector, DENIED } from './connector.ts'
import { ReplicationOracle } from './oracle.ts'
import { ALL_TABLES, contentsOf, DATABASES, ROLES, SETUP } from './statements.ts'
import { subscribedTables } from './subscribed-table.ts'
import { IN_USE, MISSING, peekQuery, Subscriber, startCommand } from './subscriber.ts'
import { PublisherScript } from './writer.ts'

const SETTLE_MS = 60_000
/** A database, a role and a table that exist already. */
const DUPLICATES = ['42P04', '42710', '42P07']
const OTHER_DATABASE = '55000'
const [FIRST, SECOND] = DATABASES

/** The log is trimmed often, and in some seeds a load of a few rows is a large statement. Returns the undo function. */
export function lowerReplicationLimits(seed: number): () => void {
  const random = new SeededRandom(seed).fork('replication')
  const undo = lowerLimits({ replicationTrimBytes: pick(random, [1, 1, 2_000, limits.replicationTrimBytes]) })
  return random.below(2) === 0 ? undo : undoAll(undo, lowerRowLimit())
}

export class ReplicationWorkload {
  readonly oracle = new ReplicationOracle()
  readonly #simulation: NodeSimulation
  readonly #random: Random
  /** All but the subscribers. */
  readonly #clients: { readonly activity: string | null }[] = []
  readonly #subscribers: Subscriber[] = []

  constructor(simulation: NodeSimulation, random: Random) {
    this.#simulation = simulation
    this.#random = random
  }

  /** It creates the schema before the faults begin. */
  begin(): void {
    const { shared, params, machines } = this.#simulation
    const { oracle } = this
    const isReady = ({ node }: Machine): boolean => node?.engine.engineLevel === ENGINE_LEVEL
    this.#await('the cluster starts', () => machines.map((machine) => (isReady(machine) ? '' : machine.name)))
    for (const stage of SETUP) {
      for (const [database, text] of stage)
        this.#start(text, (connector) => connector.complete({ database }, text, DUPLICATES, ['40001']))
      this.#awaitClients()
    }
    // The second database has one subscriber, so its tables are logged only at times.
    for (let i = 0; i < params.subscribers; i++) {
      const database = i === 0 ? SECOND : FIRST
      const random = this.#random.fork(`writer ${i}`)
      const script = new PublisherScript(shared, oracle, new SeededChoices(random.u32()), database)
      this.#clients.push(
        new TransactionClient(shared, oracle.attempts, random, () => script.run(), null, database),
      )
      const role = i === 1 ? ROLES.former : ROLES.reader
      this.#subscribers.push(
        new Subscriber(shared, oracle, this.#random.fork(`subscriber ${i}`), database, role),
      )
    }
    this.#start('outsider', (connector) => this.#intrude(connector))
    this.#start('revocation', function* (connector) {
      yield* connector.pause(params.faultyMs)
      yield* connector.complete(
        { database: FIRST },
        `ALTER ROLE ${ROLES.former} NOREPLICATION`,
        [],
        ['40001'],
      )
      oracle.revokedAt = oracle.now()
    })
  }

  /** Requires a healed cluster. */
  finish(members: readonly Machine[]): void {
    this.#awaitClients()
    // A write whose client is gone may still take effect, until it has no holder and a later write has been applied.
    const writers = (): string[] =>
      members
        .flatMap(({ node }) => node?.engine.locks.holders() ?? [])
        .map(({ transactionId: id }) => (id ? `${id}` : ''))
    this.#await('transactions end', writers)
    this.#start('final reads', (connector) => this.#readFinalRows(connector))
    this.#awaitClients()
    this.#await('subscribers catch up', () =>
      this.#subscribers.map(({ connector }) => connector.activity ?? ''),
    )
    this.oracle.verify()
    this.#await('nothing outlives its connection', () =>
      members.flatMap((each) => [leftoversOf(each), logOf(each)]),
    )
  }

  /** D5: tries the subscribers' slots without the attribute REPLICATION, and from another database. */
  *#intrude(connector: Connector): ClientSteps {
    const { shared, params } = this.#simulation
    const choices = new SeededChoices(this.#random.fork('slots').u32())
    for (; !shared.isStopped; yield* connector.pause(params.faultyMs / 2)) {
      const start = choices.pick(this.#subscribers).subscription?.start
      if (start === undefined) continue
      const isGuest = choices.chance(50)
      const other = start.database === FIRST ? SECOND : FIRST
      const choice = isGuest ? { database: start.database, role: ROLES.guest } : { database: other }
      const isReplication = choices.chance(50)
      const connection = yield* connector.tryConnect({ ...choice, isReplication })
      if (connection === null) {
        this.oracle.attempts.count('refused outsiders')
        continue
      }
      const inbox: StreamInbox = { frames: [], capacity: 1 }
      const answers: ClientAnswer[] = []
      const onAnswer = (answer: ClientAnswer): void => void answers.push(answer)
      if (isReplication) connection.stream(startCommand(start.slot, 0), inbox, onAnswer)
      else connection.query(peekQuery(start.slot, 'NULL'), onAnswer)
      while (answers.length + inbox.frames.length === 0) yield* connector.pause(50)
      const outsider = isGuest ? 'A role without REPLICATION' : 'Another database'
      check(
        inbox.frames.length === 0 && answers[0]?.error != null,
        () => `${outsider} has read slot ${start.slot}`,
      )
      connector.checkAnswer(
        connection,
        answers[0] as ClientAnswer,
        isGuest ? [DENIED] : [OTHER_DATABASE, IN_USE, MISSING],
      )
      this.oracle.attempts.count('refused outsiders')
      connection.disconnect()
    }
  }

  /** The tables are read with an ordinary query, at a time when the log does not grow. */
  *#readFinalRows(connector: Connector): ClientSteps {
    for (const database of DATABASES) {
      for (let isRead = false; !isRead;) {
        const connection = yield* connector.connect({ database })
        const beganAt = this.oracle.now()
        const position = connection.node.engine.replication.end
        const { rows, error } = yield* connector.query(connection, contentsOf(ALL_TABLES))
        connection.disconnect()
        isRead = error === null && connection.node.engine.replication.end === position
        if (!isRead) continue
        const tables = new Map(
          [...subscribedTables(ALL_TABLES, rows)].map(([name, { text }]) => [name, text]),
        )
        this.oracle.addSnapshot(database, { position, tables }, beganAt)
        for (const each of this.#subscribers) if (each.database === database) each.finalPosition = position
      }
    }
  }

  #start(name: string, steps: (connector: Connector) => ClientSteps): void {
    const connector = new Connector(this.#simulation.shared, this.oracle.attempts, this.#random.fork(name))
    this.#clients.push(connector)
    connector.start(steps(connector))
  }

  #awaitClients(): void {
    this.#await('clients finish', () => this.#clients.map(({ activity }) => activity ?? ''))
  }

  #await(what: string, obstacles: () => readonly string[]): void {
    const { world } = this.#simulation
    this.#simulation.runUntil(
      world.polled(() => !obstacles().some(Boolean)),
      () => `${what}: ${obstacles().join('; ')}`,
      SETTLE_MS,
    )
  }
}

/** Describes the slots and the log that a node still has; '' if none. */
function logOf({ name, node }: Machine): string {
  if (node === null) return ''
  const { slots, start, end } = node.engine.replication
  return slots.length === 0 && start === end
    ? ''
    : `${name} has ${slots.length} slots and ${end - start} bytes of log`
}

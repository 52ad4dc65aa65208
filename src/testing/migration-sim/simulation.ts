/**
 * Migration simulation: generated sessions change schemas and rows on a simulated cluster. It runs in rounds. A round
 * sends statements, lets the schema job take some steps or injects a fault. It ends when every statement has been
 * answered or is waiting, and the oracle then checks the answers.
 */

import { workOf } from '../../engine/write-plans/backfill.ts'
import { must } from '../../lib/assert.ts'
import { EstimateBasis } from '../../sql/planner/estimate-basis.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { lowerLayerLimits, seedUsesLayers } from '../node-sim/layers/low-limits.ts'
import type { Machine } from '../node-sim/machine.ts'
import { SmallCluster } from '../node-sim/small-cluster.ts'
import { lowerBackfillLimits, lowerRowLimit } from '../node-sim/transactions/row-limit.ts'
import { leftoversOf } from '../node-sim/transactions/workload.ts'
import { check, Violation } from '../node-sim/violation.ts'
import { intercept, undoAll } from '../patch.ts'
import { SimSqlConnection } from '../postgres/sim-connection.ts'
import { forceSpilling } from '../queries/spill-disk.ts'
import { SeededChoices } from '../random-choice.ts'
import { SessionGenerator } from './generator.ts'
import { JobGate } from './job-gate.ts'
import { printResult, type SessionCall, SessionOracle } from './oracle.ts'
import { TENANT } from './policies.ts'
import { select, selectView } from './row-statements.ts'
import { CHECK_DATABASE, LIST_CONSTRAINTS } from './schema-statements.ts'
import type { MigrationFeature } from './scope.ts'
import { FEATURE_SETS, type MigrationSchedule, type MigrationTheme, THEMES } from './themes.ts'
import { COMMIT, ROLLBACK, type SessionStatement } from './transactions.ts'
import { SELECT_AUDIT } from './triggers.ts'

const ROUNDS = 60
/** A statement counts as waiting after this long without progress. A job retries every 200 ms. */
const QUIET_MS = 260
/** Longer than an election and the retries after it. */
const RECOVERY_MS = 2_000
/** Enough job steps to finish most schema changes. */
const MANY_STEPS = 30
/** How many rounds may pass without an answer while all sessions wait and the job is not paused. */
const STUCK_ROUNDS = 60
/** Flushes and cache misses are expensive, so most seeds have none. */
const AMPLE_MEMORY = { memtableBytes: 1 << 20, memtableLogBytes: 1 << 20, cacheBytes: 1 << 20 }

export interface MigrationReport {
  readonly seed: number
  readonly violation: string | null
  readonly hash: string
  readonly counts: Readonly<Record<'statements' | 'errors' | 'waits' | 'jobSteps' | 'faults', number>>
  /** The statements, answers and faults in order. */
  readonly lines: readonly string[]
}

interface Client {
  readonly session: number
  readonly machine: Machine
  readonly connection: SimSqlConnection
  call: SessionCall | null
}

/** The seeds take turns through the themes and the sets of features. A given theme has no features. */
export function runMigrationSeed(
  seed: number,
  theme?: MigrationTheme,
  schedule?: MigrationSchedule,
): MigrationReport {
  const choices = new SeededChoices(seed)
  const features = theme === undefined ? must(FEATURE_SETS[seed % FEATURE_SETS.length], 'features') : []
  const gate = new JobGate()
  const undo = undoAll(
    gate.install(choices.pick([2, 5, 20])),
    // USER tables have no large transactions.
    choices.chance(75) && !features.includes('userTables') ? lowerRowLimit() : () => {},
    theme === undefined && seedUsesLayers(seed) ? lowerLayerLimits(seed) : () => {},
    seed % 3 === 0 ? () => {} : lowerBackfillLimits(seed),
    features.includes('gin') ? overstateRowEstimates() : () => {},
    features.includes('spilling') ? forceSpilling(choices.pick([400, 2_000])) : () => {},
  )
  try {
    return new MigrationSimulation(seed, theme ?? themeOf(seed), features, choices, gate).run(schedule)
  } finally {
    undo()
  }
}

/** The planner chooses no GIN index for a few rows. Returns a function that undoes it. */
function overstateRowEstimates(): () => void {
  return intercept(EstimateBasis.prototype, 'rowsOf', ({ original }, table) => original(table) + 1_000)
}

function themeOf(seed: number): MigrationTheme {
  const themes = Object.keys(THEMES) as MigrationTheme[]
  return themes[seed % themes.length] ?? 'none'
}

class MigrationSimulation {
  readonly #choices: SeededChoices
  readonly #gate: JobGate
  readonly #cluster: SmallCluster
  readonly #generator: SessionGenerator
  readonly #oracle: SessionOracle
  readonly #features: readonly MigrationFeature[]
  readonly #lines: string[] = []
  readonly #counts = { statements: 0, errors: 0, waits: 0, faults: 0 }
  #clients: Client[] = []
  #sessions = 0

  constructor(
    seed: number,
    theme: MigrationTheme,
    features: readonly MigrationFeature[],
    choices: SeededChoices,
    gate: JobGate,
  ) {
    this.#choices = choices
    this.#gate = gate
    this.#generator = new SessionGenerator(choices, theme, features)
    this.#features = features
    this.#oracle = new SessionOracle(features.includes('userTables'))
    this.#lines.push(`-- ${[theme, ...features].join(', ')}`)
    const shards = features.includes('shards') ? choices.pick([1, 2]) : 0
    const names = choices.chance(15) ? ['n1', 'n2', 'n3'] : ['n1']
    const memory = choices.chance(20) ? {} : AMPLE_MEMORY
    this.#cluster = new SmallCluster({
      seed,
      names,
      params: { ...memory, shards, latencyMs: 0.1, syncMs: 0.1 },
    })
  }

  run(schedule: MigrationSchedule | undefined): MigrationReport {
    let violation: string | null = null
    try {
      const first = this.#connect()
      for (const statement of this.#generator.setUp(() => this.#oracle.committed))
        this.#runAlone(first, statement)
      if (schedule === undefined) this.#interleave()
      else this.#follow(schedule, [first, this.#connect()])
      this.#finish()
    } catch (error) {
      violation = error instanceof Violation ? error.message : String((error as Error).stack)
    }
    const { seed, hash } = this.#cluster.world
    return {
      seed,
      violation,
      hash,
      counts: { ...this.#counts, jobSteps: this.#gate.steps },
      lines: this.#lines,
    }
  }

  #interleave(): void {
    const choices = this.#choices
    const sessions = choices.pick([2, 2, 3, 3, 3, 4])
    const stepPercent = choices.pick([5, 10, 30])
    const racePercent = choices.pick([0, 10, 40])
    const faultPercent = choices.pick(this.#cluster.machines.length > 1 ? [0, 2, 4] : [0, 0, 0, 2])
    for (let round = 0; round < ROUNDS; round++) {
      while (this.#clients.length < sessions) this.#connect()
      this.#runJobsUntil(() => this.#idle().length > 0)
      // The steps of a job are most interesting while there are uncommitted changes.
      const hasWriter = this.#clients.some(
        ({ session }) => this.#oracle.transactionOf(session)?.work.changes.size,
      )
      const steps =
        this.#hasJob() && choices.chance(hasWriter ? 45 : stepPercent)
          ? choices.pick([1, 1, 2, MANY_STEPS, MANY_STEPS])
          : 0
      const isRace = choices.chance(racePercent)
      for (const client of steps > 0 && !isRace ? [] : choices.some(this.#idle(), isRace ? 3 : 1)) {
        this.#send(
          client,
          this.#generator.next(
            client.session,
            this.#oracle.committed,
            this.#oracle.transactionOf(client.session),
          ),
        )
        if (isRace) this.#cluster.world.runFor(choices.below(10) / 10)
      }
      this.#permit(steps)
      if (choices.chance(faultPercent)) this.#injectFault()
      this.#endRound()
    }
  }

  #follow(schedule: MigrationSchedule, clients: readonly [Client, Client]): void {
    for (let round = 0; round < ROUNDS; round++) {
      const step = must(schedule[round % schedule.length], 'step')
      if (step !== 'job') {
        const client = clients[step[0]]
        this.#runJobsUntil(() => client.call === null)
        const transaction = this.#oracle.transactionOf(client.session)
        const statement = this.#generator.directed(step[1], this.#oracle.committed, transaction)
        if (statement !== null) this.#send(client, statement)
      }
      this.#permit(step === 'job' ? MANY_STEPS : 0)
      this.#endRound()
    }
  }

  /** Ends all transactions and jobs, and compares every node with the model. */
  #finish(): void {
    const { machines } = this.#cluster
    this.#runJobsUntil(() => {
      for (const client of this.#idle()) {
        const transaction = this.#oracle.transactionOf(client.session)
        if (transaction !== null) this.#send(client, transaction.hasFailed ? ROLLBACK : COMMIT)
      }
      return this.#clients.every(({ call }) => call === null)
    })
    this.#runJobsUntil(() => machines.every((machine) => leftoversOf(machine) === ''))
    for (const machine of machines) {
      const client = this.#connect(machine)
      const { committed } = this.#oracle
      const tables = committed.all('table').map(({ name }) => select(name))
      const views = committed.all('view').map(({ name }) => selectView(name))
      const audits = committed.all('audit').map(() => SELECT_AUDIT)
      for (const statement of [CHECK_DATABASE, LIST_CONSTRAINTS, ...tables, ...views, ...audits])
        this.#runAlone(client, statement)
    }
  }

  #injectFault(): void {
    const cluster = this.#cluster
    const choices = this.#choices
    this.#counts.faults++
    cluster.world.runFor(choices.below(30) / 10)
    const client = choices.pick(this.#clients)
    const machine = choices.pick([cluster.leader, client.machine])
    const disconnect = (): void => {
      this.#lose(client)
      client.machine.sim.process.schedule(0, 'disconnect', () => client.connection.connection.close())
    }
    const transfer = (): void => {
      this.#lines.push('-- the leader changes')
      cluster.leader.ask({ kind: 'transferLeader', to: null }, () => {})
    }
    const crash = (): void => {
      this.#lines.push(`-- ${machine.name} crashes`)
      machine.crash()
      if (cluster.machines.length === 1 && machine.shards === 0) this.#oracle.loseDraws()
      for (const each of this.#clients) if (each.machine === machine) this.#lose(each)
      cluster.pass(100)
      cluster.startAll()
    }
    choices.pick(cluster.machines.length > 1 ? [disconnect, transfer, crash] : [disconnect, crash])()
    cluster.pass(RECOVERY_MS)
  }

  #connect(machine = this.#choices.pick(this.#cluster.machines)): Client {
    const connection = new SimSqlConnection(this.#cluster, machine)
    connection.run('SET idle_in_transaction_session_timeout = 0')
    const client = { session: ++this.#sessions, machine, connection, call: null }
    this.#clients.push(client)
    return client
  }

  #lose(client: Client): void {
    this.#collect(client)
    this.#lines.push(`-- ${client.session} loses its connection`)
    this.#clients = this.#clients.filter((other) => other !== client)
    this.#oracle.lose(client.session)
  }

  #idle(): Client[] {
    return this.#clients.filter(({ call }) => call === null)
  }

  #definitions(): Definitions {
    return must(this.#cluster.machines[0]?.node, 'node').engine.tables.definitions
  }

  #hasJob(): boolean {
    return this.#definitions().tables.some((table) => workOf(table).length > 0)
  }

  #permit(steps: number): void {
    this.#gate.permits = steps
    if (steps > 0 && this.#hasJob()) this.#lines.push(`-- the job may take ${steps} steps`)
  }

  #send(client: Client, statement: SessionStatement): void {
    this.#counts.statements++
    const role = 'apply' in statement && statement.isRestricted ? TENANT : null
    this.#lines.push(`${client.session}${role === null ? '' : ` as ${role}`}: ${statement.sql}`)
    client.call = { session: client.session, statement, answer: null }
    this.#oracle.sent(client.call)
    // Any statement can report a duplicate in a new index, so an error of SET ROLE counts as the answer.
    const setsRole = 'apply' in statement && this.#features.includes('policies')
    if (setsRole && client.connection.run(`SET ROLE ${role ?? 'NONE'}`) !== 'SET') return
    client.connection.send(statement.sql)
  }

  #runAlone(client: Client, statement: SessionStatement): void {
    this.#send(client, statement)
    this.#runJobsUntil(() => client.call === null)
  }

  #runJobsUntil(isDone: () => boolean): void {
    for (let round = 0; !isDone(); round++) {
      check(round < STUCK_ROUNDS, () => {
        const waiting = this.#clients.flatMap(({ call }) => call?.statement.sql ?? [])
        return `No progress: ${[...waiting, ...this.#cluster.machines.map(leftoversOf)].join('; ')}`
      })
      this.#permit(MANY_STEPS)
      if (round > 0) this.#cluster.pass(QUIET_MS)
      this.#endRound()
    }
  }

  #endRound(): void {
    const { world } = this.#cluster
    const unanswered = (): number =>
      this.#clients.filter(({ connection }) => connection.answer === null).length
    const isBusy = (): boolean => unanswered() > 0 || (this.#gate.permits > 0 && this.#hasJob())
    const progress = (): unknown[] => [unanswered(), this.#gate.steps, this.#definitions()]
    for (let quietMs = 0; quietMs < QUIET_MS && isBusy();) {
      const before = progress()
      const stepMs = 1 + quietMs / 4
      world.runFor(stepMs)
      quietMs = progress().every((value, at) => value === before[at]) ? quietMs + stepMs : 0
    }
    this.#gate.permits = 0
    for (const client of this.#clients) this.#collect(client)
    this.#counts.waits += unanswered()
    this.#oracle.endRound()
    if (!this.#hasJob()) this.#oracle.forgetLost()
  }

  #collect(client: Client): void {
    const { call, session, connection } = client
    check(
      connection.closedBecause === null,
      () => `Session ${session} was closed ${connection.closedBecause}`,
    )
    if (call === null || connection.answer === null) return
    const { error, rows, tags } = must(connection.result, 'result')
    const isCrossGroup = error?.code === '0A000' && error.message.includes('shard')
    call.answer = { error: error?.code ?? null, rows: rows.map(String), tag: tags.at(-1) ?? '', isCrossGroup }
    client.call = null
    if (error !== null) this.#counts.errors++
    const success = rows.length > 0 ? printResult(call.answer.rows) : call.answer.tag
    this.#lines.push(`    ${session} gets ${error === null ? success : `${error.code} ${error.message}`}`)
  }
}

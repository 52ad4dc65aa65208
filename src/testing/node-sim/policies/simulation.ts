/**
 * Policy simulation (D27, D28): one writer changes the messages, memberships, policies, grants and roles of a chat,
 * while subscribers follow it. Every second seed commits through layers. Every third has three nodes, whose leaders
 * crash and whose followers lag or need a Raft snapshot. The others have one node, which is much cheaper. At the end,
 * each exact copy must have the rows that its user's SELECT returns.
 */

import { clusterError, type SqlRunResult } from '../../../api/sql.ts'
import { must } from '../../../lib/assert.ts'
import type { Random } from '../../../lib/random.ts'
import { LayerStager } from '../../../query/transaction/layer/layer-stager.ts'
import type { Value } from '../../../sql/types/value.ts'
import { intercept, undoAll } from '../../patch.ts'
import { pick } from '../../random-choice.ts'
import { lowerLayerLimits } from '../layers/low-limits.ts'
import type { Machine } from '../machine.ts'
import { optionsOf, SmallCluster } from '../small-cluster.ts'
import { startSql } from '../sql-client.ts'
import { check } from '../violation.ts'
import { CHAT_USERS, ChatModel } from './chat-model.ts'
import { type ChatCounts, ChatSubscriber, messageOf, textOf } from './chat-subscriber.ts'

const CHANGES = 10
const ATTEMPTS = 200
const TIMEOUT_MS = 500
const KiB = 1024
/** The leader keeps little log, so a few large values make a follower that is cut off need a snapshot. */
const PARAMS = {
  shards: 0,
  segmentBytes: 64 * KiB,
  memtableBytes: 64 * KiB,
  memtableLogBytes: 64 * KiB,
  trailingLogBytes: 0,
  appendBytes: 1024 * KiB,
}
const TIMING = { electionMs: 150, heartbeatMs: 40, silenceMs: 1_000, holdMs: 2_000 }
const FILLER = 'x'.repeat(40_000)

export interface PolicySimReport {
  readonly violation: string | null
  /** The changes and the faults, in order. */
  readonly lines: readonly string[]
  readonly counts: Readonly<Record<string, number>>
}

export function runPolicySeed(seed: number): PolicySimReport {
  const lines: string[] = []
  const counts = { rows: 0, visibilityChanges: 0, restarts: 0, resumes: 0, comparisons: 0 }
  const faults = { failovers: 0, snapshots: 0, layerFlushes: 0 }
  const undo = undoAll(
    seed % 2 === 1 ? lowerLayerLimits(seed) : () => {},
    intercept(LayerStager.prototype, 'flush', ({ original }) => {
      faults.layerFlushes++
      return original()
    }),
  )
  let violation: string | null = null
  try {
    new PolicySimulation(seed, lines, faults).run(counts)
  } catch (error) {
    violation = (error as Error).stack ?? String(error)
  } finally {
    undo()
  }
  return { violation, lines, counts: { ...counts, ...faults } }
}

class PolicySimulation {
  readonly #cluster: SmallCluster
  readonly #random: Random
  readonly #model: ChatModel
  readonly #lines: string[]
  readonly #faults: { failovers: number; snapshots: number }
  /** The machine that is down or cut off, which the writer avoids. */
  #absent: Machine | null = null
  #requests = 0

  constructor(seed: number, lines: string[], faults: { failovers: number; snapshots: number }) {
    const names = seed % 3 === 0 ? ['n1', 'n2', 'n3'] : ['n1']
    this.#cluster = new SmallCluster({ seed, names, params: PARAMS, timing: TIMING })
    this.#random = this.#cluster.world.random.fork('policies')
    this.#model = new ChatModel(this.#random.fork('model'))
    this.#lines = lines
    this.#faults = faults
  }

  run(counts: ChatCounts): void {
    const [cluster, model, random] = [this.#cluster, this.#model, this.#random]
    for (const name of CHAT_USERS) this.#write(`CREATE ROLE ${name} LOGIN`)
    this.#write(`BEGIN; ${model.schema}; COMMIT`)
    const subscribers = [true, true, false, false].map(
      (restarts, at) => new ChatSubscriber(cluster, model, random.fork(`subscriber ${at}`), counts, restarts),
    )
    cluster.pass(2 * random.below(30))
    for (let done = 0; done < CHANGES; done++) {
      if (random.below(3) === 0) this.#absent === null ? this.#beginFault() : this.#endFault()
      this.#change(model.next())
      if (random.below(2) === 0) cluster.pass(random.below(30))
    }
    this.#endFault()
    if (!model.last.isGranted) this.#change(model.toggleGrant())
    for (const subscriber of subscribers) subscriber.isSteady = true
    const { world, notes } = cluster
    const untilMs = world.nowMs + 10_000
    const isSettled = (): boolean => this.#haveSameState() && subscribers.every((one) => one.hasCaughtUp)
    world.runUntil(world.polled(() => isSettled() || world.nowMs > untilMs))
    for (const { user, exactRows, hasCaughtUp, lastCalls } of subscribers)
      check(exactRows !== null || hasCaughtUp, () => `${user} never catches up: ${lastCalls}`)
    const copies = subscribers.map((subscriber) => [subscriber, subscriber.exactRows] as const)
    for (const [subscriber, rows] of copies) if (rows !== null) this.#checkFinalRows(subscriber, rows)
    const bug = notes.find((note) => /sql_internal_error|ended itself/.test(note))
    check(bug === undefined, () => `${bug}`)
    this.#faults.snapshots += notes.filter((note) => note.includes('Installed a snapshot')).length
  }

  #change(statements: readonly string[]): void {
    const isSchemaChange = !/^(INSERT|UPDATE|DELETE)/.test(statements[0] ?? '')
    // SET keeps a transaction from being one command, so that it may become a layer.
    const end = this.#random.below(2) === 0 ? 'SET CONSTRAINTS ALL IMMEDIATE; COMMIT' : 'COMMIT'
    const text = isSchemaChange ? statements.join() : `BEGIN; ${statements.join('; ')}; ${end}`
    this.#lines.push(`state ${this.#model.states.length - 1}: ${text}`)
    this.#write(text)
    this.#model.acknowledged = this.#model.states.length - 1
  }

  /** The key makes it take effect once, however often it is sent. */
  #write(text: string): void {
    const idempotency = { key: Buffer.from(`${++this.#requests}`), fingerprint: Buffer.alloc(32) }
    this.#untilSuccess(text, (machine, done) => {
      const node = must(machine.node, 'node')
      startSql(node, 'default', text, optionsOf(machine, node, TIMEOUT_MS), done, 'postgres', idempotency)
    })
  }

  #untilSuccess(
    text: string,
    send: (machine: Machine, done: (answer: Pick<SqlRunResult, 'error'>, rows: Value[][]) => void) => void,
  ): Value[][] {
    const cluster = this.#cluster
    for (let attempt = 1; ; attempt++) {
      const up = cluster.machines.filter((machine) => machine !== this.#absent && machine.node !== null)
      const machine = pick(this.#random, up)
      const { error, rows } = cluster.ask<Pick<SqlRunResult, 'error'> & { rows: Value[][] }>(
        machine,
        (_node, answer) => send(machine, ({ error }, rows) => answer({ error, rows })),
      )
      if (error === null) return rows
      check(attempt < ATTEMPTS, () => `${text}: ${error.kind === 'sql' ? error.failure.message : error.code}`)
      cluster.pass(40)
    }
  }

  #beginFault(): void {
    const { machines, network } = this.#cluster
    const leader = machines.find(({ node }) => node?.group.replica?.core.role === 'leader')
    if (leader === undefined || machines.length === 1 || machines.some(({ node }) => node === null)) return
    const kind = pick(this.#random, ['crash', 'isolation', 'lag', 'snapshot', 'snapshot'] as const)
    const isFailover = kind === 'crash' || kind === 'isolation'
    const others = machines.filter((machine) => machine !== leader)
    const machine = isFailover ? leader : pick(this.#random, others)
    this.#lines.push(`${kind} of ${machine.name}`)
    this.#absent = machine
    if (isFailover) this.#faults.failovers++
    if (kind === 'crash') return machine.crash()
    network.isolate(machine.name)
    if (kind !== 'snapshot') return
    network.resetConnections(leader.name, machine.name)
    for (let count = 0; count < 4; count++) this.#cluster.run(leader, ['set', 'filler', FILLER])
  }

  #endFault(): void {
    this.#lines.push('all nodes are back')
    this.#cluster.network.heal()
    this.#absent?.start()
    this.#absent = null
  }

  #haveSameState(): boolean {
    const states = this.#cluster.machines.map(({ node }) => {
      const tables = node?.engine.tables
      return `${tables?.lastSeq} ${tables?.definitions.rulesEpoch}`
    })
    return new Set(states).size === 1
  }

  #checkFinalRows(subscriber: ChatSubscriber, exactRows: string): void {
    const { user, sql } = subscriber
    const rows = this.#untilSuccess(sql, (machine, done) => {
      const node = must(machine.node, 'node')
      const options = optionsOf(machine, node, TIMEOUT_MS)
      node.accounts.find(user, options, (account, code) => {
        if (account === null) return done({ error: clusterError(code ?? 'NOT_READY') }, [])
        startSql(node, 'default', sql, { ...options, principal: { name: user, account } }, done, 'postgres')
      })
    })
    const selected = textOf(rows.map(messageOf))
    check(
      selected === subscriber.rowsIn(this.#model.last),
      () => `The model differs from the SELECT of ${user}`,
    )
    check(
      selected === exactRows,
      () => `${user} ends with the rows ${exactRows}, but its SELECT returns ${selected}`,
    )
  }
}

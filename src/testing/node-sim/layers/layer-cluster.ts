/**
 * Layer fixture: a small cluster with a table `t`, and one transaction that changes all of its rows through a layer.
 * A test stops that transaction in a phase, does something, and checks that it took effect completely or not at all.
 */

import assert from 'node:assert/strict'
import { type Principal, ROOT } from '../../../api/execute.ts'
import { layerCommands } from '../../../engine/layers/commands.ts'
import type { CommittedLayer } from '../../../engine/layers/layers.ts'
import type { Row } from '../../../engine/state/store.ts'
import { must } from '../../../lib/assert.ts'
import { errorCodeReply } from '../../../protocol/reply.ts'
import { groupOfOwner, META_GROUP } from '../../../protocol/shards.ts'
import { wait } from '../../../query/runtime/driver.ts'
import { LayerStager } from '../../../query/transaction/layer/layer-stager.ts'
import { RaftGroup } from '../../../replica/raft-group.ts'
import { DEFAULT_DATABASE } from '../../../sql/environment.ts'
import { orThrow } from '../../or-throw.ts'
import { intercept, undoAll } from '../../patch.ts'
import { SimSqlConnection } from '../../postgres/sim-connection.ts'
import type { Machine } from '../machine.ts'
import { groupOn, storeOf, unsettledOn } from '../shard-helpers.ts'
import { optionsOf, SmallCluster, type SmallClusterOptions } from '../small-cluster.ts'
import { runSql } from '../sql-client.ts'
import { lowerLimits } from '../transactions/row-limit.ts'
import { PASSWORD } from '../user-oracle.ts'
import { ALL_BLOCKS } from './committed-puts.ts'
import { hasLayer } from './observer.ts'

/** The merge has not begun in `committed`. It stands within the rows in `merging`, and near its end in `publishing`. */
export const LAYER_PHASES = ['staging', 'committed', 'merging', 'publishing'] as const
export type LayerPhase = (typeof LAYER_PHASES)[number]

export interface LayerClusterOptions extends SmallClusterOptions {
  /** If it is given, `t` is a USER table and the transaction is that of OWNER. */
  readonly shards?: number | undefined
}

export const [OWNER, OTHER_OWNER] = ['ann', 'bob']
export const ROWS = 40
export const FILL = `INSERT INTO t SELECT n, n, 'old' FROM generate_series(1, ${ROWS}) n`
export const CHANGE = `UPDATE t SET u = u + 100, v = 'new' WHERE id <= 30; DELETE FROM t WHERE id > 30;
  INSERT INTO t SELECT n, n + 100, 'new' FROM generate_series(41, 50) n`
export const CHANGED_ROWS = 50
const LIMITS = { sqlLayerCost: 100_000, sqlLayerBlockBytes: 40, sqlMergeBlocks: 2, sqlFreedBlocks: 6 }
const AMPLE_MEMORY = { memtableBytes: 1 << 20, memtableLogBytes: 1 << 20, cacheBytes: 1 << 20 }
const FAST = { latencyMs: 0.1, syncMs: 0.1, appendBytes: 1 << 20 }
const OVERLOADED = { reply: errorCodeReply('OVERLOADED'), error: 'OVERLOADED' } as const
const POLL_MS = 20

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_none, at) => first + at)
const CONTENTS = {
  old: range(1, ROWS).map((id) => `${id},${id},old`),
  new: [...range(1, 30), ...range(41, 50)].map((id) => `${id},${id + 100},new`),
}

/** Runs `body`, and undoes the fixture's patches and limits afterward. */
export function withLayerCluster<T>(options: LayerClusterOptions, body: (it: LayerCluster) => T): T {
  const gate = new LayerGate()
  const undo = undoAll(lowerLimits(LIMITS), gate.install())
  try {
    const result = body(new LayerCluster(options, gate))
    if (result instanceof Promise) return result.finally(undo) as T
    undo()
    return result
  } catch (error) {
    undo()
    throw error
  }
}

/** Pauses the staging after its first command, and the merge before any step, on all nodes of this process. */
class LayerGate {
  holdsStaging = false
  /** Whether a staging has been paused. */
  isStaging = false
  /** How many more steps of a merge may be proposed. */
  steps = Number.POSITIVE_INFINITY

  install(): () => void {
    const gate = this
    return undoAll(
      intercept(LayerStager.prototype, 'flush', function* ({ self, original }) {
        yield* original()
        for (; gate.holdsStaging; gate.isStaging = true)
          yield* wait((done) => self.run.host.clock.setTimer(POLL_MS, done))
      }),
      intercept(RaftGroup.prototype, 'submit', ({ original }, command, done, awaitsOutcome) => {
        if (command.code !== layerCommands.mergeLayer.code) return original(command, done, awaitsOutcome)
        if (this.steps === 0) return done(OVERLOADED)
        this.steps--
        original(command, done, awaitsOutcome)
      }),
    )
  }
}

export class LayerCluster {
  readonly cluster: SmallCluster
  readonly gate: LayerGate
  /** The user whose rows the transaction changes; null in a shared table. */
  readonly owner: string | null
  /** The number of messages before the transaction. */
  #published = 0

  constructor({ shards, params, ...options }: LayerClusterOptions, gate: LayerGate) {
    this.gate = gate
    this.owner = shards === undefined ? null : OWNER
    this.cluster = new SmallCluster({
      ...options,
      params: { ...AMPLE_MEMORY, ...FAST, shards: shards ?? 0, ...params },
    })
    const kind = this.owner === null ? 'SHARED' : 'USER'
    const sources = ['INSERT', 'UPDATE', 'DELETE'].map(
      (change) => `ALTER TOPIC feed ADD SOURCE t ON ${change}`,
    )
    this.run(`CREATE ${kind} TABLE t (id int PRIMARY KEY, u int CONSTRAINT by_u UNIQUE, v text)`, null)
    for (const name of this.owner === null ? [] : [OWNER, OTHER_OWNER]) this.createUser(name)
    for (const user of this.owner === null ? [null] : [OWNER, OTHER_OWNER]) this.run(FILL, user)
    this.run(`CREATE TOPIC feed; ${sources.join('; ')}`, null)
  }

  /** The first machine that runs. */
  get machine(): Machine {
    return must(
      this.cluster.machines.find(({ node }) => node !== null),
      'running machine',
    )
  }

  /** The group that has the transaction's rows. */
  get group(): number {
    return this.owner === null ? META_GROUP : groupOfOwner(OWNER, must(this.machine.node, 'node').shardCount)
  }

  get leader(): Machine {
    return this.cluster.leaderOf(this.group)
  }

  get followers(): Machine[] {
    return this.cluster.machines.filter((machine) => machine !== this.leader)
  }

  layerOn(machine = this.leader): CommittedLayer | undefined {
    return groupOn(machine, this.group).state.layers.merging[0]
  }

  createUser(name: string): void {
    this.classic(`CREATE USER ${name} WITH PASSWORD '${PASSWORD}' ROLE service`)
  }

  /** `user` is null for root. */
  connect(user = this.owner, machine = this.machine): SimSqlConnection {
    return new SimSqlConnection(this.cluster, machine, DEFAULT_DATABASE, this.logIn(user, machine))
  }

  logIn(name: string | null, machine: Machine): Principal {
    if (name === null) return ROOT
    return this.cluster.ask<Principal>(machine, (node, answer) =>
      node.accounts.logIn(name, Buffer.from(PASSWORD), optionsOf(machine, node), (login) => {
        assert.equal(login.kind, 'right')
        login.account.hold(() => {})
        answer({ name, account: login.account })
      }),
    )
  }

  /** Runs statements that must succeed, on a connection of their own. */
  run(text: string, user = this.owner, machine = this.machine): string {
    const client = this.connect(user, machine)
    const answer = client.run(text)
    assert.equal(client.result?.error?.message, undefined, text)
    return answer
  }

  classic(text: string): unknown[][] {
    return runSql(this.cluster, this.machine, text) as unknown[][]
  }

  /** Sends the transaction, and returns its connection once it has stopped in the phase. */
  reach(phase: LayerPhase, gateway = this.machine, change = CHANGE): SimSqlConnection {
    const { cluster, gate } = this
    const client = this.connect(this.owner, gateway)
    this.#published = this.messages().length
    client.run(`BEGIN; ${change}`)
    assert.equal(client.result?.error?.message, undefined)
    Object.assign(gate, { holdsStaging: phase === 'staging', isStaging: false, steps: 0 })
    client.send('COMMIT')
    const isReached = (): boolean => (phase === 'staging' ? gate.isStaging : this.layerOn() !== undefined)
    cluster.until(phase, () => isReached() || client.answer !== null)
    assert.ok(isReached(), `COMMIT was answered without a layer: ${client.result?.error?.message}`)
    if (phase === 'merging') this.mergeUpTo(8)
    if (phase === 'publishing') this.mergeUpTo(must(this.layerOn(), 'layer').blocks - 10)
    return client
  }

  mergeUpTo(blocks: number): void {
    const merged = (): number => must(this.layerOn(), 'unfinished layer').mergedBlocks
    this.gate.steps = Math.ceil((blocks - merged()) / LIMITS.sqlMergeBlocks)
    this.cluster.until('the steps', () => merged() >= blocks)
  }

  proceed(): void {
    Object.assign(this.gate, { holdsStaging: false, steps: Number.POSITIVE_INFINITY })
  }

  /** Lets everything finish, and checks that no layer is left and that the tables are consistent. */
  settle(): void {
    const { world, machines } = this.cluster
    this.proceed()
    const isSettled = (machine: Machine): boolean =>
      machine.node === null || (!hasLayer(machine.node) && unsettledOn(machine) === '')
    world.runUntil(
      world.polled(() => machines.every(isSettled)),
      'the layers to end',
      { timeoutMs: 60_000 },
    )
    for (const machine of machines) assert.deepEqual(machine.node === null ? [] : this.blocksOn(machine), [])
    assert.equal(this.classic('CHECK DATABASE').join('; '), '', 'CHECK DATABASE has found problems')
    assert.deepEqual(
      this.cluster.notes.filter((note) => /sql_internal_error|ended itself/.test(note)),
      [],
    )
  }

  blocksOn(machine: Machine): Row[] {
    return this.records(machine, ALL_BLOCKS)
  }

  records(machine: Machine, { from, to }: { readonly from: string; readonly to: string }): Row[] {
    return this.cluster.ask<Row[]>(machine, (node, answer) =>
      storeOf(node, this.group).fetchRange(from, to, 100_000, orThrow(answer)),
    )
  }

  /** Whether the rows are those before or after the transaction, by a scan, the index and point reads. */
  state(machine = this.machine, user = this.owner): 'old' | 'new' {
    const client = this.connect(user, machine)
    const found = client.run('SELECT id, u, v FROM t ORDER BY id')
    const state = found.includes('new') ? 'new' : 'old'
    const rows = CONTENTS[state]
    assert.equal(found, rows.join(';'), `The table has part of the transaction: ${found}`)
    assert.equal(client.run('SELECT id, u, v FROM t WHERE u > 0 ORDER BY u'), found)
    for (const id of [1, 30, 40, 50]) {
      const row = rows.find((each) => each.startsWith(`${id},`)) ?? 'SELECT 0'
      assert.equal(client.run(`SELECT id, u, v FROM t WHERE id = ${id}`), row)
    }
    return state
  }

  /** The ids in the topic's messages. */
  messages(topic = 'feed'): number[] {
    const rows = this.classic(`CONSUME FROM default.${topic} FROM EARLIEST LIMIT 10000`)
    return rows.map(([, , , , payload]) => Number(JSON.parse(String(payload)).id))
  }

  /** Settles, and checks the rows on every node, the other owner's rows and the messages. */
  verify(expected: 'old' | 'new'): void {
    this.settle()
    for (const machine of this.cluster.machines)
      if (machine.node !== null) assert.equal(this.state(machine), expected)
    if (this.owner !== null) assert.equal(this.state(this.machine, OTHER_OWNER), 'old')
    assert.deepEqual(this.messages().slice(this.#published), expected === 'old' ? [] : range(1, CHANGED_ROWS))
  }
}

/** What becomes of the transaction if its gateway or its cluster is lost in the phase. */
export function outcomeIn(phase: LayerPhase): 'old' | 'new' {
  return phase === 'staging' ? 'old' : 'new'
}

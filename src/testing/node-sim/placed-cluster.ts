/** Cluster fixture for placement (M24): simulated nodes in failure domains, which a test adds and removes. */
import assert from 'node:assert/strict'
import type { AdminRequest } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import type { PlacementStatus } from '../../protocol/placement-status.ts'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { addressOf, type Machine } from './machine.ts'
import { SmallCluster, type SmallClusterOptions } from './small-cluster.ts'

/** The balancer runs at least once in this time. */
const QUIET_MS = 1_500

/** A node's failure domain is the first letter of its name. */
export class PlacedCluster {
  readonly nodes: SmallCluster
  readonly machines: Machine[]

  constructor(shards: number, { names = ['a1', 'b1', 'c1'], params, ...options }: SmallClusterOptions = {}) {
    const before = (machines: readonly Machine[]): void => machines.forEach(labelDomain)
    this.nodes = new SmallCluster({ ...options, names, before, params: { ...params, shards } })
    this.machines = this.nodes.machines
    this.request({ kind: 'setPlacement', settings: {} })
  }

  named(name: string): Machine {
    return must(
      this.machines.find((machine) => machine.name === name),
      name,
    )
  }

  /** As the node with the newest catalog knows it. */
  get placement(): PlacementStatus {
    return must(this.#informed.node?.shardMap.status(), 'placement')
  }

  /** The nodes of each shard, in the order of their names. */
  get layout(): string[] {
    return this.placement.shards.map(({ replicas }) =>
      replicas
        .map(({ node }) => node)
        .sort()
        .join(' '),
    )
  }

  /** Repeats the request through leader changes, until it succeeds. */
  request(request: AdminRequest): void {
    const answers: (string | null)[] = []
    while (answers.at(-1) !== null) {
      assert.ok(answers.length < 10, `${request.kind} has failed: ${answers.at(-1)}`)
      const { length } = answers
      if (length > 0) this.nodes.pass(500)
      this.#informed.ask(request, (error) => answers.push(error))
      this.await('the answer', () => answers.length > length)
    }
  }

  /** Returns when the node is a member. Its replicas follow. */
  add(name: string, prepare: (machine: Machine) => void = () => {}): Machine {
    const machine = this.nodes.machine(name, [this.#informed.name, name])
    this.machines.push(machine)
    labelDomain(machine)
    prepare(machine)
    machine.start()
    this.request({ kind: 'addNode', name, peerAddress: addressOf(name) })
    return machine
  }

  remove(name: string): void {
    const machine = this.named(name)
    machine.removing = true
    this.machines.splice(this.machines.indexOf(machine), 1)
    this.request({ kind: 'removeNode', name })
    machine.kill()
  }

  /** Waits until the balancer has nothing left to do. */
  settle(): void {
    let busyMs = this.nodes.world.nowMs
    this.await('the end of the moves', () => {
      const meta = this.#informed.node?.group
      if (!meta?.cluster.leader || meta.placement.shards.some(({ move }) => move !== null))
        busyMs = this.nodes.world.nowMs
      return this.nodes.world.nowMs - busyMs >= QUIET_MS
    })
  }

  await(what: string, condition: () => boolean, timeoutMs = 120_000): void {
    this.nodes.world.runUntil(this.nodes.world.polled(condition), what, { timeoutMs })
  }

  /** Runs a Redis Cluster command, whose first argument is its key, on a node that serves the key's shard. */
  runOnKey(...words: string[]): string {
    const shard = shardOfSlot(keySlot(Buffer.from(words[1] ?? '')), this.#informed.node?.shardCount ?? 0)
    const find = (): Machine | undefined =>
      this.machines.find(({ node }) => node?.shardMap.localState(shard) === 'serving')
    this.nodes.until(`a gateway of shard ${shard}`, () => find() !== undefined)
    const machine = must(find(), 'gateway')
    return this.nodes.run(machine, words, { session: must(machine.node, 'node').openSession(shard) })
  }

  get #informed(): Machine {
    const versionOf = ({ isUp, node }: Machine): number => (isUp ? (node?.engine.sharding.version ?? 0) : -1)
    return this.machines.reduce((best, other) => (versionOf(other) > versionOf(best) ? other : best))
  }
}

function labelDomain(machine: Machine): void {
  machine.domain = machine.name.slice(0, 1)
}

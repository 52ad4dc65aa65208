/** Cluster fixture: a few simulated nodes without random faults, and helpers to send them requests. */
import { type ExecuteOptions, type ExecuteResult, ROOT } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import type { Node } from '../../node/node.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { DEFAULT_TIMING, type Timing } from '../../replica/timing.ts'
import type { LinkOptions } from '../sim/link.ts'
import { SimNetwork } from '../sim/network.ts'
import { SimWorld } from '../sim/world.ts'
import { command } from './commands.ts'
import { Machine, type MachineOptions } from './machine.ts'
import { drawNodeParams, type NodeSimParams } from './params.ts'

const NAMES = ['n1', 'n2', 'n3']

export interface SmallClusterOptions {
  /** The cluster version that each machine's binary supports (R7). Default: the newest. */
  readonly versions?: Readonly<Record<string, number>>
  readonly timing?: Timing
  readonly names?: readonly string[]
  /** Called with the machines before they start. */
  readonly before?: (machines: readonly Machine[]) => void
  /** The link between any two machines. */
  readonly link?: Partial<LinkOptions>
  readonly params?: Partial<NodeSimParams>
  readonly seed?: number
  /** MachineOptions.backups */
  readonly backups?: MachineOptions['backups']
  readonly objects?: MachineOptions['objects']
}

export class SmallCluster {
  readonly world: SimWorld
  readonly network: SimNetwork
  readonly machines: Machine[]
  readonly #params: NodeSimParams
  /** Log lines of all nodes. */
  readonly notes: string[] = []

  readonly #timing: Timing
  readonly #backups: MachineOptions['backups']
  readonly #objects: MachineOptions['objects']

  constructor({
    versions = {},
    timing = DEFAULT_TIMING,
    names = NAMES,
    before = () => {},
    link = {},
    params = {},
    seed = 11,
    backups,
    objects,
  }: SmallClusterOptions = {}) {
    this.world = new SimWorld(seed)
    this.network = new SimNetwork(this.world, { link })
    this.#timing = timing
    this.#backups = backups
    this.#objects = objects
    this.#params = {
      ...drawNodeParams(this.world.random.fork('params')),
      clockSkewMs: 0,
      clockDrift: 0,
      slowSync: 0,
      ownMemory: false,
      ...params,
    }
    this.machines = names.map((name) => this.machine(name, names, versions[name]))
    before(this.machines)
    this.startAll()
  }

  /** Starts what is down and waits until all nodes are ready. */
  startAll(): void {
    for (const machine of this.machines) machine.start()
    // Computing a node's status is expensive.
    const areReady = this.world.polled(() => {
      const nodes = this.machines.map(({ node }) => node)
      return nodes.every((node) => node?.position().leader) && nodes.every((node) => node?.status().ready)
    })
    this.until('all are ready', areReady)
  }

  pass(ms: number): void {
    let hasPassed = false
    this.world.schedule(ms, 'time passed', () => {
      hasPassed = true
    })
    this.world.runUntil(() => hasPassed, `${ms} ms to pass`, { timeoutMs: ms + 1_000 })
  }

  /** Creates a machine without starting it. */
  machine(name: string, cluster: readonly string[], version: number | undefined = undefined): Machine {
    return new Machine({
      network: this.network,
      name,
      params: this.#params,
      cluster,
      timing: this.#timing,
      ...(version === undefined ? {} : { version }),
      ...(this.#backups === undefined ? {} : { backups: this.#backups }),
      ...(this.#objects === undefined ? {} : { objects: this.#objects }),
      onEnd() {},
      note: (text) => this.notes.push(text),
    })
  }

  get leader(): Machine {
    return this.leaderOf(META_GROUP)
  }

  leaderOf(group: number): Machine {
    return must(
      this.machines.find(({ node }) => node?.groups.get(group)?.replica?.core.role === 'leader'),
      'leader',
    )
  }

  get follower(): Machine {
    return must(
      this.machines.find((machine) => machine !== this.leader),
      'follower',
    )
  }

  until(what: string, condition: () => boolean): void {
    this.world.runUntil(condition, what, { timeoutMs: 20_000 })
  }

  /** Runs `ask` in an event of the machine and waits for its answer. */
  ask<T>(machine: Machine, ask: (node: Node, answer: (value: T) => void) => void): T {
    const answers: T[] = []
    machine.sim.process.schedule(0, 'ask', () =>
      ask(must(machine.node, 'node'), (value) => answers.push(value)),
    )
    this.until('the answer', () => answers.length > 0)
    return must(answers[0] ?? null, 'answer')
  }

  run(machine: Machine, words: string[], options: Partial<ExecuteOptions> = {}): string {
    const [name = '', ...args] = words
    const { reply } = this.ask<ExecuteResult>(machine, (node, answer) =>
      node.execute(command(name, ...args), { ...optionsOf(machine, node), ...options }, answer),
    )
    return reply.toString()
  }
}

/** Options of a linearizable command on a connection of its own. */
export function optionsOf(machine: Machine, node: Node, timeoutMs = 4_000): ExecuteOptions {
  const deadlineMs = machine.nowMs() + timeoutMs
  return { session: node.openSession(), consistency: 'linearizable', deadlineMs, principal: ROOT }
}

/**
 * Raft simulation: runs a cluster of cores under faults, heals it, and checks the invariants after every step. The seed
 * determines everything, so a violation can be replayed with `runCoreSeed(seed, { trace: true })`.
 */
import { AssertionError, assert } from '../../lib/assert.ts'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { confOfVoters } from '../../raft/membership.ts'
import type { Message } from '../../raft/messages.ts'
import type { SnapshotMeta } from '../../raft/types.ts'
import { bootstrapEntry } from './bootstrap-entry.ts'
import { RaftChecker, RaftViolation } from './checker.ts'
import type { RaftSimManifest } from './disk.ts'
import { RaftSimEventQueue } from './event-queue.ts'
import { type FaultCounts, RaftFaultInjector, type RaftSimCluster } from './faults.ts'
import { chainAfter } from './log-image.ts'
import { RaftSimNetwork } from './network.ts'
import { RaftSimNode, type RaftSimWorld, SIM_GROUP, TICK_MS } from './node.ts'
import { drawParams, type RaftSimParams } from './params.ts'

export interface RaftSimOptions {
  /** Keep the text of every event; slow. */
  readonly trace?: boolean
  /** Overrides of what the seed draws. */
  readonly params?: Partial<RaftSimParams>
  /** Called for every node before its first start, to inject bugs. */
  readonly onNode?: (node: RaftSimNode) => void
}

export interface RaftSimReport {
  readonly seed: number
  readonly params: RaftSimParams
  /** A hash of all events. It differs between runs of one seed only if something is nondeterministic. */
  readonly hash: number
  readonly events: number
  readonly virtualMs: number
  readonly committed: number
  readonly leaders: number
  readonly reads: number
  /** R22: the reads that needed no round, and the commits that a follower knew of first. */
  readonly directReads: number
  readonly earlyCommits: number
  readonly messages: { readonly sent: number; readonly dropped: number; readonly duplicated: number }
  readonly faults: FaultCounts
  /** The broken invariant, or null. */
  readonly violation: string | null
  /** With `trace`: the events, one line each. */
  readonly lines: readonly string[]
}

const KEPT_FAILURES = 20

/** How long a healed cluster may take to converge, in election timeouts. */
const CONVERGE_TIMEOUTS = 60

class Simulation implements RaftSimWorld, RaftSimCluster {
  readonly scheduler = new RaftSimEventQueue()
  readonly checker = new RaftChecker()
  readonly params: RaftSimParams
  readonly network: RaftSimNetwork
  readonly nodes: RaftSimNode[] = []
  readonly faults: RaftFaultInjector
  readonly lines: string[] = []
  hash = 0
  readonly #random: Random
  readonly #options: RaftSimOptions
  readonly #snapshots = new Map<number, RaftSimManifest>()
  #sparesLeft: number
  #clientsStopped = false
  #proposals = 0

  constructor(seed: number, options: RaftSimOptions) {
    const random = new SeededRandom(seed)
    this.#random = random
    this.#options = options
    this.params = { ...drawParams(random.fork('params')), ...options.params }
    this.#sparesLeft = this.params.spares
    this.network = new RaftSimNetwork(this.scheduler, this.params, random.fork('network'))
    this.network.onDeliver = (message) => this.#delivered(message)
    this.faults = new RaftFaultInjector(this, random.fork('faults'))
  }

  send(from: RaftSimNode, message: Message): void {
    this.note(() => `${from.id} sends ${text(message)}`)
    this.network.send(message)
  }

  offerSnapshot(manifest: RaftSimManifest): void {
    this.#snapshots.set(manifest.index, manifest)
  }

  fetchSnapshot(from: number, to: RaftSimNode, meta: SnapshotMeta): RaftSimManifest | null {
    const source = this.nodes.find((node) => node.id === from)
    if (source === undefined || !source.isUp || !this.network.isOpen(from, to.id)) return null
    return this.#snapshots.get(meta.index) ?? null
  }

  note(line: () => string): void {
    if (this.#options.trace === true) this.lines.push(`${this.scheduler.now.toFixed(2)} ${line()}`)
  }

  addSpare(): RaftSimNode | null {
    if (this.#sparesLeft === 0) return null
    this.#sparesLeft--
    const node = this.#addNode()
    node.start()
    return node
  }

  #addNode(): RaftSimNode {
    const id = this.nodes.length + 1
    const node = new RaftSimNode(id, this, this.#random.fork(`node ${id}`))
    this.nodes.push(node)
    this.network.add(node)
    this.checker.add(node)
    this.#options.onNode?.(node)
    return node
  }

  #delivered(message: Message): void {
    this.#mix(message.from * 64 + message.to)
    this.#mix(message.term * 16 + message.kind.length)
    this.#mix(this.scheduler.now * 1024)
    this.note(() => `${message.to} gets ${text(message)}`)
  }

  #mix(value: number): void {
    this.hash = (Math.imul(this.hash ^ value, 0x01000193) ^ (this.hash >>> 15)) | 0
  }

  /** Runs the fault phase, then the phase in which the cluster must converge. */
  run(): void {
    this.#bootstrap()
    this.#clients()
    this.faults.begin()
    while (this.scheduler.runOne(this.params.faultyMs)) this.#mix(this.scheduler.scheduled)
    this.#converge()
  }

  #bootstrap(): void {
    for (let i = 0; i < this.params.voters; i++) this.#addNode()
    const members = this.nodes.map(({ id }) => ({
      peerId: id,
      name: `${id}`,
      incarnation: '',
      peerAddress: '',
    }))
    const entry = bootstrapEntry(SIM_GROUP, members)
    this.checker.bootstrapped(chainAfter(0, entry))
    const conf = confOfVoters(this.nodes.map((node) => node.id))
    for (const node of this.nodes) {
      node.disk.bootstrap(entry, this.params.foundedByEntry ? null : conf)
      this.checker.configured(node, 1, conf)
      node.start()
    }
  }

  #clients(): void {
    const random = this.#random.fork('clients')
    const { proposeMs, readMs } = this.params
    this.#repeat(random, proposeMs, () => this.#propose(random))
    this.#repeat(random, readMs, () => this.#readEverywhere())
  }

  #repeat(random: Random, meanMs: number, action: () => void): void {
    this.scheduler.after(meanMs * 2 * random.float(), () => {
      if (this.#clientsStopped) return
      action()
      this.#repeat(random, meanMs, action)
    })
  }

  #leader(random: Random): RaftSimNode | null {
    const leaders = this.nodes.filter((node) => node.isUp && node.core?.role === 'leader')
    return leaders[random.below(Math.max(leaders.length, 1))] ?? null
  }

  /** Every node asks each node that believes it leads, deposed ones included. A paused node reads on resuming. */
  #readEverywhere(): void {
    for (const node of this.nodes) if (node.core !== null) node.later(0, () => this.#read(node))
  }

  #read(node: RaftSimNode): void {
    const { term } = node.running
    const required = this.checker.maxCommitted
    const ask = (leader: RaftSimNode): void => leader.read(node.id, term, required)
    for (const other of this.nodes) {
      if (other.core?.role !== 'leader') continue
      if (other === node) ask(node)
      else this.network.carry(node.id, other.id, ask)
    }
  }

  #propose(random: Random): void {
    const leader = this.#leader(random)
    if (leader === null) return
    const size = random.float() < 0.1 ? random.below(2000) : 8 + random.below(40)
    const payload = Buffer.alloc(size)
    this.#proposals++
    payload.write(`${this.#proposals}`)
    leader.propose(payload)
  }

  #converge(): void {
    this.note(() => 'heal')
    this.#clientsStopped = true
    this.faults.end()
    const random = this.#random.fork('converge')
    const timeoutMs = this.params.electionTicks * TICK_MS
    const limit = this.scheduler.now + CONVERGE_TIMEOUTS * timeoutMs + 1000
    let next = this.scheduler.now
    let proposals = 0
    while (this.scheduler.runOne(limit)) {
      if (this.scheduler.now < next) continue
      next = this.scheduler.now + timeoutMs
      if (this.#hasConverged()) return
      // A few more proposals make lagging nodes notice; then they stop so that all can catch up.
      if (proposals++ < 10) this.#propose(random)
    }
    throw new RaftViolation(`a healed cluster converges: not within ${CONVERGE_TIMEOUTS} election timeouts`)
  }

  #hasConverged(): boolean {
    let newest: RaftSimNode | null = null
    for (const node of this.nodes) {
      if (node.core?.role !== 'leader') continue
      if (newest === null || node.running.term > newest.running.term) newest = node
    }
    return newest !== null && this.checker.converged(newest)
  }
}

function text(message: Message): string {
  return JSON.stringify(message, (key, value) =>
    key === 'frame' || (key === 'kind' && typeof value === 'number') ? undefined : value,
  )
}

/** Runs one seed. A broken invariant is in the report; any other error of the simulation itself is thrown. */
export function runCoreSeed(seed: number, options: RaftSimOptions = {}): RaftSimReport {
  const simulation = new Simulation(seed, options)
  let violation: string | null = null
  try {
    simulation.run()
  } catch (error) {
    if (!(error instanceof RaftViolation) && !(error instanceof AssertionError)) throw error
    violation = `${error.name}: ${error.message}`
    simulation.note(() => `${error.stack}`)
  }
  const { network, checker, scheduler, faults } = simulation
  return {
    seed,
    params: simulation.params,
    hash: simulation.hash,
    events: scheduler.scheduled,
    virtualMs: scheduler.now,
    committed: checker.maxCommitted,
    leaders: checker.leaders,
    reads: checker.reads,
    directReads: checker.directReads,
    earlyCommits: checker.earlyCommits,
    messages: { sent: network.sent, dropped: network.dropped, duplicated: network.duplicated },
    faults: faults.counts,
    violation,
    lines: simulation.lines,
  }
}

export interface RaftSimSummary {
  readonly seeds: number
  readonly events: number
  readonly committed: number
  readonly leaders: number
  readonly reads: number
  readonly directReads: number
  readonly earlyCommits: number
  readonly faults: FaultCounts
  /** Reports of seeds that broke an invariant, the first 20. */
  readonly failures: readonly RaftSimReport[]
  readonly failed: number
}

export interface RaftSeedRange extends RaftSimOptions {
  readonly from: number
  readonly count: number
  /** Stop at the first violation. */
  readonly stopAtFirst?: boolean
  /** Every so many seeds one is run twice and its hashes compared; 0 = never. Default 50. */
  readonly checkEvery?: number
  readonly onReport?: (report: RaftSimReport) => void
}

/** Runs seeds from, from + 1, ...; a run that is not deterministic throws. */
export function runCoreSeeds(range: RaftSeedRange): RaftSimSummary {
  const { from, count, stopAtFirst = false, checkEvery = 50 } = range
  const total = {
    seeds: 0,
    events: 0,
    committed: 0,
    leaders: 0,
    reads: 0,
    directReads: 0,
    earlyCommits: 0,
    failed: 0,
  }
  const faults: FaultCounts = {}
  const failures: RaftSimReport[] = []
  for (let seed = from; seed < from + count; seed++) {
    const report = runCoreSeed(seed, range)
    if (checkEvery > 0 && seed % checkEvery === 0) assertSame(report, runCoreSeed(seed, range))
    range.onReport?.(report)
    total.seeds++
    total.events += report.events
    total.committed += report.committed
    total.leaders += report.leaders
    total.reads += report.reads
    total.directReads += report.directReads
    total.earlyCommits += report.earlyCommits
    for (const [kind, times] of Object.entries(report.faults)) faults[kind] = (faults[kind] ?? 0) + times
    if (report.violation === null) continue
    total.failed++
    if (failures.length < KEPT_FAILURES) failures.push(report)
    if (stopAtFirst) break
  }
  return { ...total, faults, failures }
}

function assertSame(first: RaftSimReport, second: RaftSimReport): void {
  assert(first.hash === second.hash, () => `Seed ${first.seed} is not deterministic`)
}

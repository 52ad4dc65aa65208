/**
 * Clock simulation (R12): a small cluster goes through failovers, machine suspends, partitions, restarts and outages of
 * up to two years, with no other faults, while its wall clocks are set to arbitrary values. In between, clients query
 * remaining TTLs of milliseconds to years. Virtual time is free while no node runs, so a long history takes a fraction
 * of a second.
 */
import { AssertionError, must } from '../../lib/assert.ts'
import { isBug } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { Machine } from '../node-sim/machine.ts'
import { SmallCluster } from '../node-sim/small-cluster.ts'
import { Violation } from '../node-sim/violation.ts'
import { SYNC_ERROR_MS, WallClocks } from './clocks.ts'
import { type ObservedTtl, type TrackedTtl, type TrueInterval, TtlOracle } from './ttl-oracle.ts'

const SECOND = 1_000
const HOUR = 3_600 * SECOND
const DAY = 24 * HOUR
/** R12: the longest outage of all nodes that is trusted, and the maximum age of the last timestamp. */
const TRUSTED_OUTAGE_MS = 366 * DAY
const STAMP_MS = HOUR
/** Tolerance in both directions for absolute expiry times and after a restart of all nodes. */
const RESTART_MS = 1_000
/** After this long, a new leader has seen every clock and every node knows the time. */
const SETTLED_MS = 2 * SECOND
/** The drift of a quartz clock. */
const DRIFT = 0.0002
/** One-way latency in every fourth history. */
const FAR_MS = 100
const REPORT_LINES = 400
const STALE_EARLY_MS = 10 * SECOND

const EVENTS = ['restartAll', 'failover', 'sleepAll', 'cut', 'setClocks', 'carriedByOne'] as const
type ClockEvent = (typeof EVENTS)[number]

export interface ClockReport {
  readonly seed: number
  readonly hash: string
  readonly nodes: number
  readonly virtualMs: number
  readonly judged: number
  readonly events: Readonly<Record<string, number>>
  readonly violation: string | null
  /** The last events, one line each. */
  readonly lines: readonly string[]
}

class ClockHistory {
  readonly cluster: SmallCluster
  readonly lifetimes: TtlOracle
  readonly events: Record<string, number> = {}
  readonly #random: Random
  readonly #clocks: WallClocks
  readonly #known: TrackedTtl[] = []
  #lock: TrackedTtl | null = null
  /** When each machine last learned the time from a leader. */
  readonly #lastSyncMs = new Map<Machine, number>()
  #keys = 0
  /** When a write was last acknowledged. */
  #writtenMs = 0
  /** Every clock is right, and the cluster has had time to notice. */
  #isWallTimeKnown = false

  constructor(seed: number, nodes: number) {
    const names = Array.from({ length: nodes }, (_, i) => `n${i + 1}`)
    let clocks: WallClocks | null = null
    let drift = 0
    this.cluster = new SmallCluster({
      names,
      seed,
      link: { latencyMs: seed % 4 === 0 ? FAR_MS : 0.1 },
      before: (machines) => {
        const random = must(machines[0], 'machine').sim.world.random.fork('clocks')
        clocks = new WallClocks(machines, random)
        if (random.float() < 0.5) clocks.change()
        if (random.float() < 0.5) drift = DRIFT
        for (const { sim } of machines) sim.time.setRate(1 + (random.float() * 2 - 1) * drift)
      },
    })
    this.#clocks = must(clocks as WallClocks | null, 'clocks')
    this.#random = this.cluster.world.random.fork('history')
    this.lifetimes = new TtlOracle(drift)
  }

  run(schedule: readonly ClockEvent[]): void {
    const random = this.#random
    const kinds = {
      restartAll: () => this.#restartAll(),
      failover: () => this.#failover(),
      sleepAll: () => this.#sleepAll(),
      cut: () => this.#isolateOne(),
      setClocks: () => {
        this.#clocks.change()
        this.#isWallTimeKnown = false
      },
      carriedByOne: () => this.#carriedByOne(),
    }
    this.#runWorkload()
    for (let left = 2 + random.below(5); left > 0; left--) {
      const kind = this.#pick(schedule)
      this.events[kind] = (this.events[kind] ?? 0) + 1
      this.cluster.world.note(`clocks: ${kind}`)
      kinds[kind]()
      this.#runWorkload()
    }
  }

  get #nowMs(): number {
    return this.cluster.world.nowMs
  }

  #pick<T>(items: readonly T[]): T {
    return must(items[this.#random.below(items.length)], 'item')
  }

  /** A log-uniform duration in milliseconds, so short ones are as likely as long ones. */
  #duration(leastMs: number, mostMs: number): number {
    return Math.round(leastMs * (mostMs / leastMs) ** this.#random.float())
  }

  // Runs the client workload and checks its replies.

  #runWorkload(): void {
    for (let i = 0; i < 3; i++) {
      this.#set()
      if (this.#isWallTimeKnown) this.#setAbsoluteExpiry()
      this.#tryLock()
      this.#checkRandomKey()
      this.cluster.pass(this.#random.below(500))
    }
    for (const ttlKey of this.#known) this.#checkKey(ttlKey)
  }

  /** Sends a command to any running node. Returns the reply and the interval that the request took. */
  #ask(
    words: string[],
    machine: Machine = this.#pick(this.#awake()),
    isStale = false,
  ): [string, TrueInterval] {
    const fromMs = this.#nowMs
    const reply = this.cluster.run(machine, words, isStale ? { consistency: 'stale' } : {})
    if (reply.startsWith('+OK')) this.#writtenMs = this.#nowMs
    return [reply.trim(), { fromMs, toMs: this.#nowMs }]
  }

  #awake(): Machine[] {
    return this.cluster.machines.filter((machine) => machine.isUp && !machine.isPaused)
  }

  #set(): void {
    const key = `k${this.#keys++}`
    const ttlMs = this.#duration(50, 1_000 * DAY)
    const [reply, set] = this.#ask(['set', key, 'v', 'PX', `${ttlMs}`])
    if (reply === '+OK') this.#known.push(this.lifetimes.begin(key, ttlMs, set))
  }

  /** Sets a key with an absolute expiry time. */
  #setAbsoluteExpiry(): void {
    const { time } = this.#pick(this.cluster.machines).sim
    const ttlMs = this.#duration(5 * SECOND, 60 * DAY)
    const untilMs = Math.round(time.wallMs() - time.skewMs() + ttlMs)
    const key = `k${this.#keys++}`
    const sentMs = this.#nowMs
    const [reply] = this.#ask(['set', key, 'v', 'PXAT', `${untilMs}`])
    const set = { fromMs: sentMs, toMs: sentMs }
    if (reply === '+OK') this.#known.push(this.lifetimes.begin(key, ttlMs, set, RESTART_MS + SYNC_ERROR_MS))
  }

  #tryLock(): void {
    const ttlMs = this.#duration(100, 30 * SECOND)
    const [reply, at] = this.#ask(['set', 'lock', 'v', 'NX', 'PX', `${ttlMs}`])
    const isTaken = reply === '+OK'
    if (!isTaken && reply !== '$-1' && reply !== '_') return this.#loseLock()
    if (this.#lock !== null) this.lifetimes.verify(this.#lock, isTaken ? 'gone' : 'there', at, 'SET NX')
    if (isTaken) this.#lock = this.lifetimes.begin('lock', ttlMs, at)
  }

  /** Resets the lock after an attempt with an unknown outcome. */
  #loseLock(): void {
    this.#ask(['del', 'lock'])
    this.#lock = null
  }

  #checkRandomKey(): void {
    if (this.#known.length > 0) this.#checkKey(this.#pick(this.#known))
  }

  #checkKey(ttlKey: TrackedTtl): void {
    const machine = this.#pick(this.#awake())
    const [reply, at] = this.#ask(['pttl', ttlKey.key], machine)
    if (reply.startsWith('-')) return
    const seen = seenOf(reply)
    if (ttlKey.isGone && seen !== 'gone')
      throw new Violation(`${ttlKey.key} was gone, and ${machine.name} shows it`)
    this.lifetimes.verify(ttlKey, seen, at, machine.name)
    ttlKey.isGone = seen === 'gone'
  }

  // Faults of machines and clocks.

  /** Heals the cluster and waits until all nodes run and know the time. */
  #settle(): void {
    const { network, machines } = this.cluster
    network.heal()
    this.cluster.until('nobody sleeps', () => machines.every((machine) => !machine.isPaused))
    this.cluster.startAll()
    this.cluster.pass(SETTLED_MS)
    this.#isWallTimeKnown = this.#clocks.areCorrect
    for (const machine of machines) this.#lastSyncMs.set(machine, this.#nowMs)
  }

  /** Runs `event`, which may leave the cluster without a leader for as long as it takes. */
  #leaderless(event: () => void): void {
    const sinceMs = this.#nowMs
    event()
    this.lifetimes.allow({ leaderlessMs: this.#nowMs - sinceMs })
  }

  #failover(): void {
    const { machines, network, leader } = this.cluster
    const ways = [
      () => leader.kill(),
      () => leader.crash(),
      () => leader.sim.pauseFor(this.#duration(SECOND, 5 * SECOND)),
      () => leader.sim.sleepFor(this.#duration(2 * SECOND, 10 * SECOND)),
      () => network.isolate(leader.name),
    ]
    if (machines.length === 1) return this.#restartAll()
    this.#leaderless(() => {
      this.#pick(ways)()
      if (machines.length > 2) this.cluster.pass(this.#duration(SECOND, 3 * SECOND))
      this.#settle()
    })
  }

  /** Suspends all machines together, like the VMs of one host, and resumes them one after another. */
  #sleepAll(): void {
    const durationMs = this.#duration(2 * SECOND, 30 * DAY)
    this.#leaderless(() => {
      for (const { sim } of this.cluster.machines) sim.sleepFor(durationMs + this.#random.below(SECOND))
      this.cluster.pass(durationMs + SECOND)
      this.#clocks.resync()
      this.#settle()
    })
  }

  /** Isolates one node for a while and sends it stale reads. */
  #isolateOne(): void {
    const { machines, network } = this.cluster
    const machine = this.#pick(machines)
    this.#leaderless(() => {
      network.isolate(machine.name)
      this.cluster.pass(this.#duration(SECOND, 10 * SECOND))
      this.#readStale(machine)
      if (machines.length > 1 && this.#random.float() < 0.3) {
        machine.kill()
        machine.start()
        this.cluster.pass(SECOND)
        if (machine.isUp) this.#readStale(machine)
      }
      this.#settle()
    })
    this.#readStale(machine)
  }

  #readStale(machine: Machine): void {
    const ttlKey = this.#pick(this.#known)
    const [reply, at] = this.#ask(['pttl', ttlKey.key], machine, true)
    const seen = seenOf(reply)
    // The key may not have been replicated to this node.
    if (reply.startsWith('-') || seen === 'gone') return
    // After a restart, the node knows only the timestamp of the last write.
    const knownMs = Math.min(this.#lastSyncMs.get(machine) ?? 0, this.#writtenMs)
    const lateMs = this.#nowMs - knownMs
    this.lifetimes.verify(ttlKey, seen, at, `${machine.name}, stale`, { earlyMs: STALE_EARLY_MS, lateMs })
  }

  /** Stops all processes and restarts them after an outage, during which the clocks may be changed. */
  #restartAll(): void {
    const { machines } = this.cluster
    const before = this.#logTime()
    for (const machine of machines) this.#random.below(2) === 0 ? machine.kill() : machine.crash()
    this.cluster.pass(this.#outage())
    if (this.#random.float() < 0.5) this.#clocks.change()
    else this.#clocks.resync()
    this.#allowRestart(before)
    this.#settle()
  }

  #outage(): number {
    const share = this.#random.float()
    return share < 0.3 ? 0 : this.#duration(share < 0.7 ? SECOND : DAY, 2 * TRUSTED_OUTAGE_MS)
  }

  /** The leader's log time and its offset from wall time. */
  #logTime(): { atMs: number; logMs: number; offsetMs: number } {
    const { node } = this.cluster.leader
    const replica = must(node?.group.replica, 'replica')
    const { offsetMs } = must(node, 'node').engine.wallTime
    return { atMs: this.#nowMs, logMs: replica.time.nowMs(), offsetMs }
  }

  /** R12: widens the tolerances, based on the current clocks, when no node carried the time through the outage. */
  #allowRestart({ atMs, logMs, offsetMs }: { atMs: number; logMs: number; offsetMs: number }): void {
    const outageMs = this.#nowMs - atMs
    const aheadMs = this.cluster.machines.map(({ sim }) => sim.time.wallMs() + offsetMs - logMs - outageMs)
    const leastMs = Math.min(...aheadMs)
    const isTrusted = leastMs + outageMs <= TRUSTED_OUTAGE_MS
    const isLate = leastMs < -RESTART_MS || !isTrusted
    const mayBeTrusted = leastMs + outageMs <= TRUSTED_OUTAGE_MS + STAMP_MS
    this.lifetimes.allow({
      earlyMs: RESTART_MS + (mayBeTrusted ? Math.max(0, leastMs) : 0),
      lateMs: RESTART_MS + (isLate ? outageMs + STAMP_MS : 0),
    })
  }

  /** Stops all processes but one, which is suspended during the outage and carries the time. */
  #carriedByOne(): void {
    const { machines } = this.cluster
    if (machines.length === 1) return this.#sleepAll()
    const carrier = this.#pick(machines)
    const outageMs = this.#duration(2 * SECOND, 3 * DAY)
    this.#leaderless(() => {
      carrier.sim.sleepFor(outageMs)
      for (const machine of machines) if (machine !== carrier) machine.kill()
      this.cluster.pass(outageMs + 1)
      if (this.#random.float() < 0.5) this.#clocks.change()
      else this.#clocks.resync()
      this.#settle()
    })
  }
}

function seenOf(reply: string): ObservedTtl {
  const left = Number(reply.slice(1))
  return left === -2 ? 'gone' : left
}

export interface ClockSeedRange {
  readonly from: number
  readonly count: number
  readonly onReport?: () => void
}

export interface ClockSummary {
  readonly seeds: number
  readonly failures: readonly ClockReport[]
  readonly judged: number
  readonly events: Readonly<Record<string, number>>
}

/** Runs the histories of seeds from, from + 1, ... */
export function runClockHistories({ from, count, onReport }: ClockSeedRange): ClockSummary {
  const failures: ClockReport[] = []
  const events: Record<string, number> = {}
  let judged = 0
  for (let seed = from; seed < from + count; seed++) {
    const report = runClockHistory(seed)
    if (report.violation !== null) failures.push(report)
    judged += report.judged
    for (const [kind, times] of Object.entries(report.events)) events[kind] = (events[kind] ?? 0) + times
    onReport?.()
  }
  return { seeds: count, failures, judged, events }
}

/** Runs the history of one seed, whose events are drawn from `schedule`. */
export function runClockHistory(seed: number, schedule: readonly ClockEvent[] = EVENTS): ClockReport {
  const nodes = [1, 2, 3, 3, 5][seed % 5] as number
  const history = new ClockHistory(seed, nodes)
  const { cluster, lifetimes, events } = history
  let violation: string | null = null
  try {
    history.run(schedule)
  } catch (error) {
    if (!(error instanceof Violation) && !(error instanceof AssertionError) && !isBug(error)) throw error
    violation = (error as Error).stack ?? String(error)
  }
  const { world } = cluster
  return {
    seed,
    hash: world.hash,
    nodes,
    virtualMs: world.nowMs,
    judged: lifetimes.judged,
    events,
    violation,
    lines: world.report(REPORT_LINES).split('\n'),
  }
}

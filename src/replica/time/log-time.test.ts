/** Tests of log time across leader changes (R12), on a network without latency. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WallTime } from '../../engine/keyspace/wall-time.ts'
import { must } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import { EMPTY_CONF } from '../../raft/membership.ts'
import { Configuration } from '../members/configuration.ts'
import { LogTime } from './log-time.ts'

const START_MS = 1_767_225_600_000
const DAY = 86_400_000

/** Members 1 to `size` with a leader, and clocks that are advanced manually. */
class Cluster {
  readonly core = { leader: 0, term: 0 }
  readonly engine = { stampMs: START_MS, wallTime: new WallTime() }
  ticks = 0
  readonly wallAheadMs = new Map<PeerId, number>()
  readonly away = new Set<PeerId>()
  readonly nodes = new Map<PeerId, LogTime>()
  readonly #peers: readonly PeerId[]
  #nowMs = 0

  constructor(size: number) {
    this.#peers = Array.from({ length: size }, (_, i) => i + 1)
    for (const peer of this.#peers) this.start(peer)
  }

  /** A new process: it knows nothing. */
  start(self: PeerId): void {
    const members = this.#peers.map((peerId) => ({
      peerId,
      name: `n${peerId}`,
      incarnation: '',
      peerAddress: '',
    }))
    const isThere = (peer: PeerId): boolean => !this.away.has(peer) && !this.away.has(self)
    const time: LogTime = new LogTime({
      self,
      clock: {
        monotonicMs: () => this.#nowMs,
        uptimeMs: () => this.#nowMs,
        wallMs: () => START_MS + this.#nowMs + (this.wallAheadMs.get(self) ?? 0),
        setTimer: () => ({ cancel() {} }),
        defer() {},
      },
      logger: { debug() {}, info() {}, warn() {}, error() {} },
      engine: this.engine,
      configuration: new Configuration({ ...EMPTY_CONF, voters: [...this.#peers] }, members),
      core: this.core,
      send: (to, frame) => {
        if (isThere(to)) this.at(to).receive(self, frame)
        return isThere(to)
      },
      isConnected: isThere,
      proposeTick: () => {
        this.ticks++
        this.engine.stampMs = Math.max(this.engine.stampMs, time.nowMs())
        this.engine.wallTime.set(time.offsetMs, this.engine.stampMs)
      },
    })
    this.nodes.set(self, time)
  }

  at(peer: PeerId): LogTime {
    return must(this.nodes.get(peer), 'node')
  }

  /** Returns whether the new leader knows the time at once. */
  elect(peer: PeerId): boolean {
    if (this.core.leader !== 0) this.at(this.core.leader).resign()
    this.core.leader = peer
    this.core.term++
    let hasBegun = false
    this.at(peer).lead(() => {
      hasBegun = true
    })
    return hasBegun
  }

  pass(ms: number, tickMs = 100): void {
    for (let passed = 0; passed < ms; passed += tickMs) {
      this.#nowMs += tickMs
      for (const [peer, time] of this.nodes) if (!this.away.has(peer)) time.tick()
    }
  }

  /** Log time minus the time that has really passed. */
  get aheadMs(): number {
    return this.at(this.core.leader).nowMs() - START_MS - this.#nowMs
  }
}

test('R12: a leader that was cut off for a day goes by what the others carry', () => {
  const cluster = new Cluster(3)
  cluster.elect(1)
  cluster.pass(1_000)
  cluster.away.add(3)
  cluster.pass(DAY, 10_000)
  cluster.away.clear()
  assert.ok(cluster.elect(3))
  assert.ok(Math.abs(cluster.aheadMs) <= 100, `${cluster.aheadMs} ms ahead`)
})

test('R12: lifetimes survive a thousand failovers', () => {
  const cluster = new Cluster(3)
  for (let i = 0; i < 1_000; i++) {
    assert.ok(cluster.elect((i % 3) + 1))
    cluster.pass(2_000)
  }
  assert.ok(Math.abs(cluster.aheadMs) <= 1_000, `${cluster.aheadMs} ms ahead`)
})

test('R12: a new process that leads learns the time from whoever carries it, however wrong its clock is', () => {
  const cluster = new Cluster(3)
  cluster.elect(1)
  cluster.pass(10_000)
  cluster.wallAheadMs.set(2, 1_000 * DAY)
  cluster.start(2)
  assert.ok(cluster.elect(2))
  assert.ok(Math.abs(cluster.aheadMs) <= 100, `${cluster.aheadMs} ms ahead`)
  assert.equal(cluster.engine.wallTime.offsetMs, 0)
})

test('R12: a new process takes no time from a report that waited during its pause, but from a later one', () => {
  for (const ticksFirst of [false, true]) {
    const cluster = new Cluster(3)
    cluster.away.add(3)
    cluster.elect(1)
    const waiting = { kind: 'leader', term: 1, logMs: cluster.at(1).nowMs(), sentMs: 0 } as const
    cluster.pass(10_000)
    cluster.away.clear()
    if (ticksFirst) cluster.at(3).tick()
    cluster.at(3).receive(1, waiting)
    assert.equal(cluster.at(3).skewMs(), null)
    cluster.pass(1_000)
    assert.ok(Math.abs(cluster.at(3).skewMs() ?? DAY) <= 10)
  }
})

test('R12: it waits for a majority, and for no more than half a second for who is there and says nothing', () => {
  const cluster = new Cluster(3)
  cluster.away.add(1).add(2)
  assert.ok(!cluster.elect(3))
  cluster.pass(5_000)
  assert.equal(cluster.at(3).skewMs(), null)
  cluster.away.delete(1)
  cluster.pass(200)
  assert.ok(Math.abs(cluster.aheadMs) <= 100, `${cluster.aheadMs} ms ahead`)
})

test('R12: when most clocks are set anew, times of day follow them and lifetimes do not', () => {
  const cluster = new Cluster(3)
  cluster.elect(1)
  cluster.pass(1_000)
  cluster.wallAheadMs.set(2, DAY)
  cluster.pass(2_000)
  assert.equal(cluster.engine.wallTime.offsetMs, 0)
  cluster.wallAheadMs.set(3, DAY)
  cluster.pass(2_000)
  assert.equal(cluster.engine.wallTime.offsetMs, -DAY)
  assert.ok(Math.abs(cluster.aheadMs) <= 10, `${cluster.aheadMs} ms ahead`)
  assert.ok(Math.abs((cluster.at(1).skewMs() ?? 0) + DAY) <= 1_000, 'the one that was right is off now')
  assert.ok(Math.abs(cluster.at(2).skewMs() ?? DAY) <= 1_000)
})

test('R12: an idle leader stamps an entry an hour', () => {
  const cluster = new Cluster(1)
  cluster.elect(1)
  cluster.pass(3 * 3_600_000, 1_000)
  assert.ok(cluster.engine.stampMs >= START_MS + 2 * 3_600_000)
})

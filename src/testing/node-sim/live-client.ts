/**
 * Live query workload: keeps a copy of a query's rows, as KalamDB's SDK does. It uses any node, is sometimes slow,
 * disconnects at any point and resumes elsewhere from its checkpoint (Q14). When it is up to date, its copy must match
 * the oracle (Q13), except for expired rows, for which it gets no notification (Q15).
 */

import { ROOT } from '../../api/execute.ts'
import type { LiveChange, LiveError, LiveRequest, LiveSubscription } from '../../api/live.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import type { Value } from '../../sql/types/value.ts'
import { LiveQueryMirror, textOf } from '../live/mirror.ts'
import { pick, pickIfAny } from '../random-choice.ts'
import type { LiveOracle } from './live-oracle.ts'
import type { Machine } from './machine.ts'
import { check } from './violation.ts'
import type { ClientWorld } from './workload.ts'

const STEP_MS = 40
const TIMEOUT_MS = 3_000

interface Filter {
  readonly where: string
  readonly holds: (row: readonly Value[]) => boolean
}

const FILTERS: readonly Filter[] = [
  { where: '', holds: () => true },
  { where: 'WHERE kind = 1', holds: ([, kind]) => kind === 1 },
  { where: 'WHERE n > 4', holds: ([, , n]) => Number(n) > 4 },
  { where: 'WHERE n < 7 AND 2 = kind', holds: ([, kind, n]) => kind === 2 && Number(n) < 7 },
]

export class LiveClient {
  readonly #shared: ClientWorld
  readonly #truth: LiveOracle
  readonly #random: Random
  readonly #filter: Filter
  readonly #mirror = new LiveQueryMirror()
  #machine: Machine | null = null
  #node: Node | null = null
  #subscription: LiveSubscription | null = null
  #sinceMs = 0
  /** Q15: rows up to this `_seq` have expired on one of the nodes that it has used. */
  #expiredSeq = 0
  /** A violation found in a callback, to be thrown by the next step. */
  #violation: Error | null = null
  /** When set, the client stops disconnecting at random and applying backpressure. */
  isSteady = false

  constructor(shared: ClientWorld, truth: LiveOracle, random: Random) {
    this.#shared = shared
    this.#truth = truth
    this.#random = random
    this.#filter = pick(random, FILTERS)
    this.#again()
  }

  /** True if the copy matches the final table, or if there is no table. */
  get hasCaughtUp(): boolean {
    this.#expire()
    const expected = this.#expected()
    return expected === null || (this.#mirror.isComplete && expected === this.#found())
  }

  get description(): string {
    const { checkpoint, isComplete, error, rows } = this.#mirror
    return JSON.stringify({
      ...this.#filter,
      checkpoint,
      isWhole: isComplete,
      error,
      rows: rows.size,
      at: this.#machine?.name,
    })
  }

  #again(): void {
    this.#shared.world.schedule(1 + this.#random.below(STEP_MS), 'live client', () => {
      this.#step()
      this.#again()
    })
  }

  #step(): void {
    if (this.#violation !== null) throw this.#violation
    const { world, machines } = this.#shared
    const random = this.#random
    const isGone = this.#node !== null && this.#machine?.node !== this.#node
    const isStuck = !this.#mirror.isComplete && world.nowMs - this.#sinceMs > TIMEOUT_MS
    if (isGone || isStuck || (!this.isSteady && random.below(25) === 0)) this.#leave()
    const node = this.#node
    if (node !== null) {
      const isOther = this.isSteady ? !this.#mirror.hasRoom : random.below(8) === 0
      if (isOther) this.#runOnNode(node, () => this.#toggleBackpressure())
      return
    }
    const up = machines.filter((machine) => machine.isUp)
    this.#machine = pickIfAny(random, up) ?? null
    const chosen = this.#machine?.node ?? null
    this.#node = chosen
    if (chosen !== null) this.#runOnNode(chosen, () => this.#open(chosen))
  }

  /** Runs `work` in an event of the node, unless the client has left it by then. */
  #runOnNode(node: Node, work: () => void): void {
    this.#machine?.sim.process.schedule(0, 'live client', () => {
      if (this.#node === node) work()
    })
  }

  #toggleBackpressure(): void {
    this.#mirror.hasRoom = !this.#mirror.hasRoom
    if (this.#mirror.hasRoom) this.#subscription?.onDrain()
  }

  #leave(): void {
    const subscription = this.#subscription
    const node = this.#node
    if (node !== null && subscription !== null)
      this.#machine?.sim.process.schedule(0, 'leave', () => subscription.close())
    this.#node = null
    this.#subscription = null
  }

  #open(node: Node): void {
    const mirror = this.#mirror
    mirror.resume()
    this.#sinceMs = this.#shared.world.nowMs
    this.#truth.counts.liveResumes++
    const from = mirror.checkpoint
    const sql = `SELECT id, kind, n FROM default.live ${this.#filter.where}`
    const batchRows = 1 + this.#random.below(6)
    const request = { id: 'live', connection: 'sim', sql, from, lastRows: null, batchRows }
    const options = {
      session: node.openSession(),
      consistency: 'linearizable',
      deadlineMs: (this.#machine?.nowMs() ?? 0) + TIMEOUT_MS,
      principal: ROOT,
    } as const
    // Ignores abandoned subscriptions. A violation must end the run, not just the subscription.
    const receive = (work: () => void): void => {
      if (this.#subscription !== subscription) return
      this.#expire()
      try {
        work()
      } catch (error) {
        this.#violation ??= error as Error
      }
    }
    const subscription = node.live.open(request, options, {
      get hasRoom() {
        return mirror.hasRoom
      },
      opened: (shape, total, checkpoint) => receive(() => mirror.opened(shape, total, checkpoint)),
      batch: (rows, batch) => receive(() => mirror.batch(rows, batch)),
      change: (change) => receive(() => this.#change(node, request, change)),
      settled: (seq) =>
        receive(() => {
          mirror.settled(seq)
          this.#compare(seq)
        }),
      ended: (code, text) => receive(() => this.#ended(code, text)),
    })
    this.#subscription = subscription
  }

  #change(node: Node, request: LiveRequest, change: LiveChange): void {
    this.#truth.counts.liveChanges++
    this.#mirror.change(change)
    // Until the subscription has caught up, the copy mixes rows from different points in time.
    const isCurrent = node.live.list().some((facts) => facts.request === request && facts.isCurrent)
    if (isCurrent && change.seq !== null) this.#compare(change.seq)
  }

  #ended(code: LiveError, text: string): void {
    if (code === 'RESUME_TOO_OLD') this.#truth.counts.liveTooOld++
    const isKnown = ['RESUME_TOO_OLD', 'NOT_FOUND', 'SUBSCRIPTION_FAILED', 'SLOW_CLIENT'].includes(code)
    check(isKnown && text !== 'INTERNAL', () => `${this.#machine?.name} ended a live query: ${code} ${text}`)
    this.#mirror.ended(code, text)
    this.#subscription = null
    this.#node = null
  }

  #compare(seq: number): void {
    const expected = this.#expected(seq)
    if (expected === null) return
    this.#truth.counts.liveCompared++
    const found = this.#found()
    check(
      found === expected,
      () =>
        `A copy from ${this.#machine?.name} ${this.#filter.where} at ${seq} has\n${found}\n--- not ---\n${expected}`,
    )
  }

  #expected(seq?: number): string | null {
    const rows = this.#truth.at(seq)
    return rows === null ? null : this.#unexpired(rows.filter(this.#filter.holds))
  }

  #found(): string {
    return this.#unexpired([...this.#mirror.rows.values()])
  }

  /** Formats the unexpired rows. Each row ends with its `_seq`. */
  #unexpired(rows: readonly (readonly Value[])[]): string {
    const unexpired = rows.filter((row) => Number(row.at(-1)) > this.#expiredSeq)
    return unexpired.map(textOf).sort().join('\n')
  }

  /** Advances #expiredSeq to the current time of the client's node. */
  #expire(): void {
    const node = this.#node
    const table = node?.engine.tables.definitions.table('default', 'live') ?? null
    if (node === null || node.group.replica === null || table === null) return
    const nowMs = node.group.replica.time.staleMs()
    this.#expiredSeq = Math.max(this.#expiredSeq, node.engine.tables.expiredSeq(table, nowMs))
  }
}

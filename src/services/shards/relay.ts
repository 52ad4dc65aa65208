/**
 * The relay (M7): carries catalog records, reports and outbox items between the shard replicas of a node and its meta
 * replica. It decides only when to act; relay-flows.ts decides what to submit. A shard's leader acts at once. The other
 * replicas act when they see no progress, because the leader may be cut off from the meta group.
 */

import type { Group, OwnCommand, RowBounds } from '../../api/group.ts'
import { decodeItem } from '../../engine/shards/numbered-log.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { BATCH_ITEMS, firstBatch, RELAY_FLOWS, type RelayFlow, type RelayStep } from './relay-flows.ts'

const RETRY: Backoff = { initialMs: 100, maxMs: 2_000 }
/** A follower gives the leader time in proportion to a batch's size before it adds a copy to the log. */
const BYTES_PER_MS = 4 * 1024
/** Items up to this size take one read. */
const FIRST_READ_BYTES = 2 * 1024

export type RelayedGroup = Pick<Group, 'state' | 'cluster' | 'leaderTimeMs' | 'readRange' | 'submit'>

export class Relay {
  readonly #meta: RelayedGroup
  readonly #clock: Clock
  readonly #shards = new Map<RelayedGroup, readonly FlowRunner[]>()
  #timer: Timer | null = null
  #isAwake = false

  constructor(meta: RelayedGroup, clock: Clock) {
    this.#meta = meta
    this.#clock = clock
    meta.state.sharding.onChange(this.#wake)
  }

  addShard(shard: RelayedGroup): void {
    this.#shards.set(
      shard,
      Object.values(RELAY_FLOWS).map((flow) => new FlowRunner(flow, shard, this.#meta, this.#wake)),
    )
    shard.state.sharding.onChange(this.#wake)
    this.#timer ??= this.#clock.setTimer(RETRY.initialMs, this.#poll)
  }

  removeShard(shard: RelayedGroup): void {
    this.#shards.delete(shard)
  }

  stop(): void {
    this.#timer?.cancel()
    this.#shards.clear()
  }

  /** Also notices new leaders and Raft configurations. */
  readonly #poll = (): void => {
    this.#timer = this.#clock.setTimer(RETRY.initialMs, this.#poll)
    this.#run(true)
  }

  readonly #wake = (): void => {
    if (this.#isAwake) return
    this.#isAwake = true
    this.#clock.defer(() => {
      this.#isAwake = false
      this.#run(false)
    })
  }

  #run(includesFollowers: boolean): void {
    if (this.#meta.state.sharding.version === 0) return
    const nowMs = this.#clock.monotonicMs()
    for (const [shard, runners] of this.#shards) {
      const isLeader = shard.leaderTimeMs() !== null
      if (isLeader || includesFollowers) for (const runner of runners) runner.run(nowMs, isLeader)
    }
  }
}

/** One flow of one shard. It has at most one step in progress. */
class FlowRunner {
  readonly #flow: RelayFlow
  readonly #shard: RelayedGroup
  readonly #meta: RelayedGroup
  readonly #source: RelayedGroup
  readonly #target: RelayedGroup
  readonly #onIdle: () => void
  #isBusy = false
  /** Null while there is nothing to do. */
  #progress: number | null = null
  /** The attempts since the last progress, and the time of whichever came last. */
  #attempts = 0
  #sinceMs = 0

  constructor(flow: RelayFlow, shard: RelayedGroup, meta: RelayedGroup, onIdle: () => void) {
    this.#flow = flow
    this.#shard = shard
    this.#meta = meta
    this.#source = flow.target === 'shard' ? meta : shard
    this.#target = flow.target === 'shard' ? shard : meta
    this.#onIdle = onIdle
  }

  run(nowMs: number, isLeader: boolean): void {
    if (this.#isBusy) return
    const step = this.#flow.next(this.#shard, this.#meta.state.sharding)
    const progress = step?.progress ?? null
    if (progress !== this.#progress) {
      this.#progress = progress
      this.#attempts = 0
      this.#sinceMs = nowMs
    }
    if (step === null || nowMs - this.#sinceMs < this.#delayMs(step, isLeader)) return
    if (this.#target.cluster.leader === 0) return
    this.#isBusy = true
    this.#attempts++
    this.#sinceMs = nowMs
    if (step.items === undefined) this.#submit(step.commands([]))
    else this.#read(step, step.items.range, BATCH_ITEMS, FIRST_READ_BYTES)
  }

  #delayMs({ pauseMs = 0, items }: RelayStep, isLeader: boolean): number {
    if (isLeader) return Math.max(pauseMs, this.#attempts === 0 ? 0 : backoffMs(RETRY, this.#attempts - 1))
    return 2 * pauseMs + backoffMs(RETRY, this.#attempts) + Math.floor((items?.bytes ?? 0) / BYTES_PER_MS)
  }

  #read(step: RelayStep, range: RowBounds, limit: number, valueBytes?: number): void {
    this.#source.readRange(
      range,
      limit,
      (error, rows) => {
        if (error !== null || rows.length === 0) return this.#end()
        const batch = firstBatch(rows)
        if (batch.every(({ value }) => value.length === decodeItem(value).size))
          this.#submit(step.commands(batch.map(({ value }) => value)))
        else this.#read(step, { from: range.from, to: `${batch.at(-1)?.key}\0` }, batch.length)
      },
      valueBytes,
    )
  }

  /** Replies do not matter: the applied states show what is still missing. */
  #submit(commands: readonly OwnCommand[]): void {
    let pending = commands.length
    for (const command of commands) {
      this.#target.submit(command, () => {
        if (--pending === 0) this.#end()
      })
    }
  }

  #end(): void {
    this.#isBusy = false
    this.#onIdle()
  }
}

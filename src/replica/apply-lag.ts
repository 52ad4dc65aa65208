/** Apply lag: how long the oldest entry that this node knows to be committed has been waiting to be applied. */
import { RunningTime } from '../lib/running-time.ts'

const SAMPLE_MS = 100
/** When there are more, the newest sample also stands for later entries, which overstates their lag. */
const SAMPLES_MAX = 1_000

export interface ApplyLagOptions {
  readonly core: { readonly commitIndex: number }
  readonly applier: { readonly index: number; readonly commandsApplied: number }
  /** An applier that has made no progress for this long counts as stalled. */
  readonly stalledMs: number
}

export class ApplyLag {
  readonly #options: ApplyLagOptions
  /** The commit index at earlier times, oldest first. */
  readonly #samples: { index: number; readonly atMs: number }[] = []
  readonly #running: RunningTime
  #heardIndex = 0
  #progress = 0
  #progressMs = 0

  constructor(options: ApplyLagOptions, nowMs: number) {
    this.#options = options
    this.#running = new RunningTime(nowMs)
  }

  /** A follower's own commit index ends with its log, however far ahead the leader is. */
  get commitIndex(): number {
    return Math.max(this.#options.core.commitIndex, this.#heardIndex)
  }

  /** A leader has said that `index` is committed. */
  heard(index: number): void {
    this.#heardIndex = Math.max(this.#heardIndex, index)
  }

  tick(nowMs: number): void {
    const { applier } = this.#options
    const { commitIndex } = this
    this.#running.tick(nowMs)
    const progress = applier.index + applier.commandsApplied
    if (progress !== this.#progress) this.#progressMs = this.#running.at(nowMs)
    this.#progress = progress
    this.#dropApplied()
    const newest = this.#samples.at(-1)
    if (commitIndex <= (newest?.index ?? applier.index)) return
    if (newest !== undefined && (nowMs - newest.atMs < SAMPLE_MS || this.#samples.length === SAMPLES_MAX))
      newest.index = commitIndex
    else this.#samples.push({ index: commitIndex, atMs: nowMs })
  }

  ms(nowMs: number): number {
    this.#dropApplied()
    return nowMs - (this.#samples[0]?.atMs ?? nowMs)
  }

  /**
   * R15: how far past its deadline a request may wait for the applier. Its outcome may be in an entry that is committed
   * already, so waiting is worthwhile as long as the applier makes progress.
   */
  graceMs(nowMs: number): number {
    return this.#running.at(nowMs) - this.#progressMs < this.#options.stalledMs ? this.ms(nowMs) : 0
  }

  #dropApplied(): void {
    const { index } = this.#options.applier
    while ((this.#samples[0]?.index ?? Number.POSITIVE_INFINITY) <= index) this.#samples.shift()
  }
}

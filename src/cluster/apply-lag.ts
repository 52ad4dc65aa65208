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
  #progress = 0
  #progressMs = 0

  constructor(options: ApplyLagOptions, nowMs: number) {
    this.#options = options
    this.#running = new RunningTime(nowMs)
  }

  tick(nowMs: number): void {
    const { core, applier } = this.#options
    this.#running.tick(nowMs)
    const progress = applier.index + applier.commandsApplied
    if (progress !== this.#progress) this.#progressMs = this.#running.at(nowMs)
    this.#progress = progress
    this.#dropApplied()
    const newest = this.#samples.at(-1)
    if (core.commitIndex <= (newest?.index ?? applier.index)) return
    if (newest !== undefined && (nowMs - newest.atMs < SAMPLE_MS || this.#samples.length === SAMPLES_MAX))
      newest.index = core.commitIndex
    else this.#samples.push({ index: core.commitIndex, atMs: nowMs })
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

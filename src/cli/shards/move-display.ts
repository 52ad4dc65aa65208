/** Move display: follows the moves of a cluster, with a line for each and a progress bar on a terminal. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { PlacementReport } from '../../protocol/placement-status.ts'
import { statusOf } from '../../remote/probe.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { note } from '../exit.ts'
import { ProgressBar } from '../progress.ts'
import { moveText } from './placement-text.ts'

export const PLACEMENT_POLL_MS = 500

export class MoveDisplay {
  /** Grows whenever a move begins, ends or has copied more. */
  advances = 0
  #lines: readonly string[] = []
  #copiedBytes = 0
  #bar = new ProgressBar('Copying')

  show({ shards }: PlacementReport): void {
    const lines = shards.flatMap((shard) =>
      shard.move === null ? [] : `shard ${shard.id}: ${moveText(shard)}`,
    )
    const copies = shards.flatMap(({ move }) => (move?.to == null || move.isSwapped ? [] : move))
    const copiedBytes = copies.reduce((sum, move) => sum + move.copiedBytes, 0)
    const begun = lines.filter((line) => !this.#lines.includes(line))
    if (begun.length > 0 || lines.length !== this.#lines.length || copiedBytes > this.#copiedBytes)
      this.advances++
    if (begun.length > 0 || copies.length === 0) this.clear()
    for (const line of begun) note(line)
    if (copies.length > 0)
      this.#bar.show(
        copiedBytes,
        copies.reduce((sum, move) => sum + move.totalBytes, 0),
      )
    this.#lines = lines
    this.#copiedBytes = copiedBytes
  }

  clear(): void {
    this.#bar.clear()
    this.#bar = new ProgressBar('Copying')
  }

  /** Shows the moves until `work` ends. A poll that fails is skipped, because `work` reports what matters. */
  async during(target: TargetOptions, work: Promise<unknown>): Promise<void> {
    const over = work.then(() => true)
    try {
      while (!(await Promise.race([over, sleep(PLACEMENT_POLL_MS, false, { ref: false })]))) {
        const status = await statusOf(target).catch(() => null)
        if (status?.placement) this.show(status.placement)
        else if (status !== null) await over
      }
    } finally {
      this.clear()
    }
  }
}

/** Log bound checker (M3): a group that is idle, stalled or without a quorum must not keep old segments in use. */
import type { Node } from '../../node/node.ts'
import type { Machine } from './machine.ts'
import { check } from './violation.ts'

const POLL_MS = 100
/** The polls for which a healthy disk may exceed the bound. A paused process is not polled. */
const TOLERATED_POLLS = 10
/** The slack of M3, and the segment that is being written. */
const EXTRA_SEGMENTS = 5

export class LogBound {
  readonly counts = { relocations: 0 }
  /** The running processes that exceed the bound, and for how many polls they have. */
  readonly #exceeding = new Map<Node, number>()

  get holds(): boolean {
    return this.#exceeding.size === 0
  }

  follow(machine: Machine, node: Node, segmentBytes: number): void {
    const { process } = machine.sim
    let counted = 0
    const poll = (): void => {
      process.schedule(POLL_MS, 'measure the log', poll)
      const { segments: all, preparedBytes, logBytes, relocations } = node.storage.log.status()
      const segments = all - Math.floor(preparedBytes / segmentBytes)
      this.counts.relocations += relocations - counted
      counted = relocations
      // A batch that does not fit starts a new segment, so segments are on average at least half full.
      if (segments / 2 <= (2 * logBytes) / segmentBytes + EXTRA_SEGMENTS)
        return void this.#exceeding.delete(node)
      const polls = (this.#exceeding.get(node) ?? 0) + 1
      this.#exceeding.set(node, polls)
      check(
        polls <= TOLERATED_POLLS || machine.diskFaults || machine.corrupted,
        () => `${machine.name} keeps ${segments} log segments for ${logBytes} bytes of entries`,
      )
    }
    process.onExit(() => this.#exceeding.delete(node))
    poll()
  }
}

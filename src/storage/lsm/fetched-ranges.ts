/**
 * The live scans of one fetch (R2). A command can read and write tens of thousands of ranges, so they are indexed for
 * both.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { IntervalIndex } from '../../lib/interval-index.ts'
import { LiveScan } from './live-scan.ts'
import type { LsmState } from './state.ts'
import type { RowRange } from './types.ts'

/** With more scans than this, the index finds those of a key sooner than a loop does. */
const FEW_SCANS = 8

export class FetchedRanges {
  readonly scans: LiveScan[] = []
  /** All scans have been complete at the same time, and may answer reads. */
  isPinned = false
  readonly #byName = new Map<string, LiveScan>()
  readonly #byKey = new IntervalIndex<LiveScan>()

  /** Ranges that differ only in their limits share the scan with the highest. */
  constructor(state: LsmState, ranges: readonly RowRange[]) {
    const longest = new Map<string, RowRange>()
    for (const range of ranges) {
      const name = rangeName(range.from, range.to, range.valueBytes)
      if (range.limit >= (longest.get(name)?.limit ?? 0)) longest.set(name, range)
    }
    for (const [name, { from, to, limit, valueBytes }] of longest) {
      const scan = new LiveScan(state, from, to, limit, valueBytes)
      this.scans.push(scan)
      this.#byName.set(name, scan)
      if (from < to) this.#byKey.add(from, to, scan)
    }
  }

  /** `name` is from rangeName(). */
  pinnedScan(name: string): LiveScan | undefined {
    return this.isPinned ? this.#byName.get(name) : undefined
  }

  mayHave(bytes: Buffer, start: number, end: number): boolean {
    if (this.scans.length > FEW_SCANS) return true
    for (const scan of this.scans) if (scan.mayHave(bytes, start, end)) return true
    return false
  }

  onPut(key: ByteString, value: Buffer | null): void {
    this.#byKey.visit(key, (scan) => scan.onPut(key, value))
  }

  onDrop(from: ByteString, to: ByteString): void {
    for (const scan of this.scans) scan.onDrop(from, to)
  }

  restart(): void {
    this.isPinned = false
    for (const scan of this.scans) scan.restart()
  }
}

export function rangeName(from: ByteString, to: ByteString, valueBytes: number): string {
  return `${valueBytes} ${from.length} ${from}${to}`
}

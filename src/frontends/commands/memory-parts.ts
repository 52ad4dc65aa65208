/** Breakdown of the process's resident memory by use, for INFO and metrics. */
import type { NodeMetrics, NodeStatus } from '../../api/execute.ts'
import type { FrontendContext } from '../context.ts'

/** docs/operations/sizing.md explains them by these names. */
type Part = readonly [name: string, bytes: number]

/** The part 'program' is whatever the other parts leave of `residentBytes`. */
export function memoryParts(
  frontend: FrontendContext,
  { counters }: NodeStatus,
  { watches }: NodeMetrics,
  residentBytes: number,
): readonly Part[] {
  const parts: readonly Part[] = [
    ['memtables', counters.memtable_bytes ?? 0],
    ['blocks', counters.cache_bytes ?? 0],
    ['indexes', counters.index_bytes ?? 0],
    ['history', watches.historyBytes],
    ['entries', counters.entry_cache_bytes ?? 0],
    ['snapshots', counters.pinned_bytes ?? 0],
    ['clients', sum([...frontend.gate.budget.shares.values()].map(({ bytes }) => bytes))],
  ]
  return [['program', Math.max(0, residentBytes - sum(parts.map(([, bytes]) => bytes)))], ...parts]
}

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0)
}

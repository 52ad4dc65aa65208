/**
 * Exactly-once checker for counters: an acknowledged increment counts once, a rejected one never, and one with an
 * unknown outcome at most once. It is cheaper than a linearizability check and exact about double execution, which many
 * unknown outcomes can hide from that checker but never from the sum.
 */
import type { HistoryOperation } from './history.ts'
import type { KeyInput, KeyOutput } from './linearizability-models.ts'

/**
 * Returns null if these operations on one initially absent key can produce `finalValue`, or else describes the
 * violation. Only reads and increments by positive amounts may have touched the key.
 */
export function checkCounter(
  operations: readonly HistoryOperation<KeyInput, KeyOutput>[],
  finalValue: number,
): string | null {
  let acknowledged = 0
  let possible = new Set([0])
  const replies = new Set<number>()
  for (const { input, output } of operations) {
    if (input.kind !== 'increment') continue
    if (output === null) {
      possible = new Set([...possible, ...[...possible].map((sum) => sum + input.by)])
      continue
    }
    acknowledged += input.by
    if (output.kind !== 'number') return `An increment answered ${JSON.stringify(output)}`
    if (replies.has(output.number)) return `Two increments answered ${output.number}`
    replies.add(output.number)
  }
  if (possible.has(finalValue - acknowledged)) return null
  const what = `Final value is ${finalValue}, acknowledged increments make ${acknowledged}`
  if (finalValue < acknowledged) return `${what}: acknowledged writes were lost`
  return `${what}, unknown ones at most ${Math.max(...possible)} more: something was executed twice`
}

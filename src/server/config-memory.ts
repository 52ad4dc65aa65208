/** The memory settings: --memory or the limit of the container, and the sizes that follow from it. */

import { limits } from '../protocol/limits.ts'
import type { NodeSettingName, TableValues, WholeValues } from './config-settings.ts'
import type { GivenTexts, MachineMemory } from './config-sources.ts'
import { formatBytes } from './config-values.ts'
import { LEAST_HEAP_BYTES, leastMemory, planMemory, plannedBytes } from './memory-plan.ts'

const MiB = 1024 * 1024

/** The sizes that are also settings. The others are derived only from --memory. */
const SIZE_SETTINGS = ['memtableBytes', 'blockCacheBytes', 'watchHistoryBytes', 'entryCacheBytes'] as const
/** The rest of the limit is for the pools outside the budget, and for the page cache. */
const BUDGET_SHARE = 3 / 4
/** From this limit on, the default sizes and all pools fit at once, so a budget would only cost garbage collections. */
const AMPLE_BYTES = 7 * 1024 * MiB
const LIMIT_SOURCE = 'the memory of the container or machine'

interface FittedValues {
  readonly values: WholeValues
  /** The source to report for each setting that was derived. */
  readonly derived: Readonly<Partial<Record<NodeSettingName, string>>>
}

/**
 * Applies the budget to the cache and buffer sizes that are not set explicitly. Adds to `problems` if the memory is not
 * enough for all parts.
 */
export function fitMemory(
  table: TableValues,
  given: GivenTexts,
  machine: MachineMemory | undefined,
  { problems, warnings }: { readonly problems: string[]; readonly warnings: string[] },
): FittedValues {
  const { limitBytes = Number.POSITIVE_INFINITY, heapBytes = Number.POSITIVE_INFINITY } = machine ?? {}
  if (heapBytes < LEAST_HEAP_BYTES) problems.push(smallHeap(heapBytes))
  const flag = given.get('memory')
  const isDerived = flag === undefined && limitBytes < AMPLE_BYTES
  const memory = isDerived ? Math.floor((BUDGET_SHARE * limitBytes) / MiB) * MiB : table.memory
  if (memory > limitBytes)
    warnings.push(`${flag?.name} exceeds ${LIMIT_SOURCE}, which is ${inMiB(limitBytes)}`)
  const { snapshotMemoryBytes, clientBytes } = limits
  const values = { ...table, memory, snapshotMemoryBytes, clientBytes }
  const derived: Partial<Record<NodeSettingName, string>> = isDerived ? { memory: LIMIT_SOURCE } : {}
  // Other processes may share the limit, so the default sizes stay if they fit into a derived budget.
  if (memory === 0 || (isDerived && memory >= plannedBytes(values))) return { values, derived }
  const own: Partial<Record<(typeof SIZE_SETTINGS)[number], number>> = {}
  for (const name of SIZE_SETTINGS) {
    if (given.has(name)) own[name] = values[name]
    else derived[name] = flag?.from ?? LIMIT_SOURCE
  }
  const sizes = planMemory(memory, own)
  if (sizes !== null) return { values: { ...values, ...sizes }, derived }
  const explicit = SIZE_SETTINGS.flatMap((name) => given.get(name)?.name ?? [])
  const least = formatBytes(leastMemory(own))
  const cover = explicit.length === 0 ? '' : `, because it must also cover ${explicit.join(', ')}`
  if (flag !== undefined)
    problems.push(`Invalid value '${flag.text}' for ${flag.name}: expected at least ${least}${cover}`)
  else if (heapBytes >= LEAST_HEAP_BYTES)
    problems.push(
      `The container or machine has ${inMiB(limitBytes)} of memory. Three quarters of it are the default ` +
        `of --memory, which must be at least ${least}${cover}. Give it more memory, or set --memory`,
    )
  return { values, derived }
}

function smallHeap(heapBytes: number): string {
  return (
    `The JavaScript heap is limited to ${inMiB(heapBytes)}, but a node needs ${inMiB(LEAST_HEAP_BYTES)} to apply the ` +
    'largest writes that a cluster accepts. With less, one such write would crash it again at every start. Give the ' +
    'container or machine 1 GiB of memory, or raise --max-old-space-size if you have set it'
  )
}

function inMiB(bytes: number): string {
  return `${Math.floor(bytes / MiB)} MiB`
}

/** Applies --memory to the cache and buffer sizes that are not set explicitly. */
import { limits } from '../protocol/limits.ts'
import type { SettingName, TableValues, WholeValues } from './config-settings.ts'
import type { GivenTexts } from './config-sources.ts'
import { formatBytes } from './config-values.ts'
import { leastMemory, planMemory } from './memory-plan.ts'

/** The sizes that are also settings. The others are derived only from --memory. */
const SETTINGS = ['memtableBytes', 'blockCacheBytes', 'watchHistoryBytes', 'entryCacheBytes'] as const

export interface FittedValues {
  readonly values: WholeValues
  /** The source to report for each size that --memory changed. */
  readonly derived: Readonly<Partial<Record<SettingName, string>>>
}

/** Adds to `problems` if the memory is not enough for all parts. */
export function fitMemory(values: TableValues, given: GivenTexts, problems: string[]): FittedValues {
  const { snapshotMemoryBytes, clientBytes } = limits
  const unfitted = { values: { ...values, snapshotMemoryBytes, clientBytes }, derived: {} }
  const memory = given.get('memory')
  if (memory === undefined || values.memory === 0) return unfitted
  const own: Partial<Record<(typeof SETTINGS)[number], number>> = {}
  const derived: Partial<Record<SettingName, string>> = {}
  for (const name of SETTINGS) {
    if (given.has(name)) own[name] = values[name]
    else derived[name] = memory.from
  }
  const sizes = planMemory(values.memory, own)
  if (sizes !== null) return { values: { ...values, ...sizes }, derived }
  const beside = SETTINGS.flatMap((name) => given.get(name)?.name ?? [])
  problems.push(
    `Cannot use '${memory.text}' for ${memory.name}: wanted at least ${formatBytes(leastMemory(own))}` +
      (beside.length === 0 ? '' : `, for it holds ${beside.join(', ')} as well`),
  )
  return unfitted
}

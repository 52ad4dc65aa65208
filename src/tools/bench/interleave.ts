/** Interleaved measurement: servers get the same load in alternation, so that a machine's drift affects all alike. */
import { summarize } from '../../testing/processes/statistics.ts'

/** Measures each target once per round, after a warm-up round, and returns each target with its medians. */
export async function interleave<Target, Stats extends Record<keyof Stats, number>>(
  rounds: number,
  targets: readonly Target[],
  measure: (target: Target) => Promise<Stats>,
  hasWarmUp = true,
): Promise<[Target, Stats][]> {
  if (hasWarmUp) for (const target of targets) await measure(target)
  const runs = targets.map((target) => ({ target, samples: [] as Stats[] }))
  for (let round = 0; round < rounds; round++)
    for (const { target, samples } of runs) samples.push(await measure(target))
  return runs.map(({ target, samples }) => [target, medians(samples)])
}

/** Takes the median of each statistic separately. */
export function medians<Stats extends Record<keyof Stats, number>>(all: readonly Stats[]): Stats {
  const names = Object.keys(all[0] ?? {}) as (keyof Stats)[]
  return Object.fromEntries(
    names.map((name) => [name, summarize(all.map((one) => one[name])).median]),
  ) as Stats
}

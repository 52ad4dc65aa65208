/** Resource samples of the soak scenario, and the comparison of early with late ones. */
import { fileURLToPath } from 'node:url'
import { readMetrics } from '../clients/metrics-text.ts'
import { collectGarbage } from '../garbage.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { cpuUs, summarize } from '../processes/statistics.ts'
import { until } from '../processes/wait.ts'

/** A node must run this to be sampled. */
export const SAMPLED_ENTRY = fileURLToPath(new URL('../processes/live-bytes-main.ts', import.meta.url))
export const SHARDS = 2
const MiB = 2 ** 20
/** What a schema change adds to the catalog log (M7) and the audit log, which keep it beyond the run. */
const SCHEMA_CHANGE_BYTES = 1_024
/** With fewer samples, the caches are still filling during the early ones. */
const LEAST_SAMPLES = 12
/** The factors by which late samples may exceed early ones. The other measures are only reported. */
const TOLERANCES: Readonly<Record<string, number>> = {
  rssMiB: 1.15,
  liveMiB: 1.1,
  descriptors: 1.15,
  diskMiB: 1.5,
  cpuPerClientCpu: 1.25,
  commandsPerStep: 1.25,
  blocksPerStep: 1.5,
}

export type SoakSample = Readonly<Record<string, number>>

/** Measures the node during `period`, which returns the number of steps that the clients have made in it. */
export async function takeSample(node: NodeProcess, period: () => Promise<number>): Promise<SoakSample> {
  // V8 would otherwise run a full GC of the clients in about every other period, which adds a third to their CPU time.
  collectGarbage()
  const before = await readMetrics(node)
  const clientUs = cpuUs([process.pid])
  const steps = await period()
  const after = await readMetrics(node)
  const perStep = (...names: string[]): number => (after(...names) - before(...names)) / steps
  const cpuMsPerStep = perStep('process_cpu_seconds_total') * 1_000
  const keptBytes = (after('kvorum_group_catalog_version') / (SHARDS + 1)) * SCHEMA_CHANGE_BYTES
  const sample = {
    steps,
    rssMiB: after('process_resident_memory_bytes') / MiB,
    descriptors: after('process_open_fds'),
    diskMiB: (after('kvorum_store_table_bytes', 'kvorum_log_bytes') - keptBytes) / MiB,
    cpuMsPerStep,
    // The clients' work per step is constant, and a busy machine slows them like the node.
    cpuPerClientCpu: (cpuMsPerStep * steps * 1_000) / (cpuUs([process.pid]) - clientUs),
    commandsPerStep: perStep('kvorum_raft_commands_applied_total'),
    blocksPerStep: perStep('kvorum_store_cache_hits_total', 'kvorum_store_cache_misses_total'),
    ...(await liveMemoryOf(node)),
  }
  return Object.fromEntries(Object.entries(sample).map(([name, value]) => [name, Number(value.toFixed(2))]))
}

/** V8 optimizes rarely used functions for hours. Their code is counted apart, so that it cannot mask a leak. */
async function liveMemoryOf(node: NodeProcess): Promise<SoakSample> {
  const lastReport = (): string | undefined => node.output.match(/\{"liveBytes".*\}/g)?.at(-1)
  const previous = lastReport()
  node.signal('SIGUSR2')
  const { liveBytes, codeBytes } = await until('a garbage collection', () => {
    const report = lastReport()
    return report !== undefined && report !== previous && JSON.parse(report)
  })
  return { liveMiB: (liveBytes - codeBytes) / MiB, codeMiB: codeBytes / MiB }
}

/** Compares the medians of the second and the last quarter of the samples. The first quarter is the warm-up. */
export function compareSamples(samples: readonly SoakSample[]): { trends: string[]; grown: string[] } {
  if (samples.length < LEAST_SAMPLES) return { trends: ['the run is too short to show trends'], grown: [] }
  const quarter = Math.floor(samples.length / 4)
  const grown: string[] = []
  const trends = Object.keys(samples[0] ?? {}).map((name) => {
    const values = samples.map((sample) => sample[name] ?? 0)
    const early = summarize(values.slice(quarter, 2 * quarter)).median
    const late = summarize(values.slice(-quarter)).median
    const trend = `${name}: ${early} early, ${late} late`
    if (late > early * (TOLERANCES[name] ?? Number.POSITIVE_INFINITY)) grown.push(trend)
    return trend
  })
  return { trends, grown }
}

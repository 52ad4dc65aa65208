/** CPU limit for benchmarks: a control group for each process. It requires Linux and root. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const IS_VERSION_1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us')
const ROOT = IS_VERSION_1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup'
/** A short period makes a limited process resemble a slow one rather than one that freezes. */
const PERIOD_US = 10_000

/** Limits each of these child processes to `share` of a core during `work`. Returns null if the machine cannot. */
export async function withCpuLimit<T>(
  pids: readonly number[],
  share: number,
  work: () => Promise<T>,
): Promise<T | null> {
  const undo: (() => void)[] = []
  try {
    return pids.every((pid) => limit(pid, Math.round(share * PERIOD_US), undo)) ? await work() : null
  } finally {
    for (const step of undo.reverse()) step()
  }
}

function limit(pid: number, quotaUs: number, undo: (() => void)[]): boolean {
  const line = IS_VERSION_1 ? /[:,]cpu(?:,\w+)*:(.*)/ : /^0::(.*)/m
  const files = IS_VERSION_1
    ? { 'cpu.cfs_period_us': PERIOD_US, 'cpu.cfs_quota_us': quotaUs }
    : { 'cpu.max': `${quotaUs} ${PERIOD_US}` }
  try {
    const parent = join(ROOT, line.exec(readFileSync(`/proc/${pid}/cgroup`, 'latin1'))?.[1] ?? '')
    const group = join(parent, `kvorum-${pid}`)
    mkdirSync(group)
    undo.push(() => rmdirSync(group))
    for (const [name, value] of Object.entries({ ...files, 'cgroup.procs': pid }))
      writeFileSync(join(group, name), String(value))
    undo.push(() => existsSync(`/proc/${pid}`) && writeFileSync(join(parent, 'cgroup.procs'), String(pid)))
    return true
  } catch {
    return false
  }
}

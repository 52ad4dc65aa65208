/** Host metrics. A node knows only those of its own machine. */

export interface MachineMetrics {
  readonly hostname: string
  readonly os: string
  readonly arch: string
  readonly memoryBytes: number
  readonly uptimeSeconds: number
}

const MIB = 1024 * 1024
const UNKNOWN = {
  hostname: null,
  os: null,
  arch: null,
  memory_usage_mb: null,
  cpu_usage_percent: null,
  uptime_seconds: null,
  uptime_human: null,
}

/** The host fields of both member lists. They are null for other nodes and when metrics are unavailable. */
export function machineFields(
  machine: (() => MachineMetrics) | null,
): Record<keyof typeof UNKNOWN, string | number | null> {
  if (machine === null) return UNKNOWN
  const { hostname, os, arch, memoryBytes, uptimeSeconds } = machine()
  const minutes = Math.floor(uptimeSeconds / 60)
  const hours = Math.floor(minutes / 60)
  return {
    hostname,
    os,
    arch,
    memory_usage_mb: Math.round(memoryBytes / MIB),
    cpu_usage_percent: null,
    uptime_seconds: Math.floor(uptimeSeconds),
    uptime_human: `${Math.floor(hours / 24)}d ${hours % 24}h ${minutes % 60}m`,
  }
}

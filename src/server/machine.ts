/** Information about this process and its host. */
import { hostname } from 'node:os'
import type { MachineFigures } from '../api/machine-metrics.ts'

export function machineFigures(): MachineFigures {
  return {
    hostname: hostname(),
    os: process.platform,
    arch: process.arch,
    memoryBytes: process.memoryUsage.rss(),
    uptimeSeconds: process.uptime(),
  }
}

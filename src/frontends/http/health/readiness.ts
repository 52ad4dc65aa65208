/**
 * The checks of /readyz and /livez, reported as in Kubernetes and etcd: one line per check, '[+]name ok' or '[-]name
 * failed: why', and a summary line. A condition that only limits writes is a warning, '[!]'.
 */
import type { HealthCheck } from '../../../api/execute.ts'
import type { FrontendContext } from '../../context.ts'

const NODE = 'node'
/** Clock skew above this is reported. */
const CLOCK_SECONDS = 1

export interface HealthReport {
  readonly isOk: boolean
  readonly text: string
}

/**
 * Whether the node can serve its default consistency level. `excluded` checks are shown but do not count. Low disk
 * space is not a failure: reads and deletes continue, and removing such nodes from a load balancer would make it worse.
 */
export function readinessReport(frontend: FrontendContext, excluded: readonly string[] = []): HealthReport {
  const status = frontend.executor.status()
  const isLeaving =
    frontend.isDraining || status.checks.some(({ name, failure }) => name === NODE && failure !== null)
  const node: HealthCheck = { name: NODE, failure: isLeaving ? 'the node is shutting down' : null }
  const checks = [node, ...status.checks.filter(({ name }) => name !== NODE)]
  const space = status.space === 'ok' ? null : `disk ${status.space}: writes that add data are refused`
  const notes = [space === null ? '[+]disk ok' : `[!]${space}`, ...clockNotes(frontend)]
  return report('readyz', checks, excluded, notes)
}

/** R12: clock skew is only a warning. */
function clockNotes(frontend: FrontendContext): string[] {
  const seconds = frontend.executor.measurements().clockSkewMs / 1000
  if (Math.abs(seconds) <= CLOCK_SECONDS) return []
  const direction = seconds > 0 ? 'ahead of' : 'behind'
  return [
    `[!]clock ${Math.abs(seconds).toFixed(1)} s ${direction} the cluster: synchronize this machine's clock`,
  ]
}

/** Liveness only means that the node answers. If it needed a majority, a partitioned node would be restarted. */
export function livenessReport(): HealthReport {
  return report('livez', [{ name: 'ping', failure: null }], [], [])
}

function report(
  title: string,
  checks: readonly HealthCheck[],
  excluded: readonly string[],
  notes: readonly string[],
): HealthReport {
  const isExcluded = ({ name }: HealthCheck): boolean => excluded.includes(name)
  const lines = checks.map((check) => (isExcluded(check) ? `[+]${check.name} excluded: ok` : lineOf(check)))
  lines.push(...notes)
  for (const name of excluded) {
    if (!checks.some((check) => check.name === name)) lines.push(`[!]unknown check ${JSON.stringify(name)}`)
  }
  const isOk = checks.every((check) => {
    return check.failure === null || check.isWarning === true || isExcluded(check)
  })
  return { isOk, text: `${lines.join('\n')}\n${title} check ${isOk ? 'passed' : 'failed'}\n` }
}

function lineOf({ name, failure, isWarning }: HealthCheck): string {
  if (failure === null) return `[+]${name} ok`
  return isWarning === true ? `[!]${name} ${failure}` : `[-]${name} failed: ${failure}`
}

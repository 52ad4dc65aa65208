/** Inputs and results of the `kvorum doctor` checks. A check passes only for the nodes that it could observe. */
import type { StatusReport } from '../../remote/probe.ts'
import type { MetricsScrape } from './metrics.ts'
import type { MemberSnapshot } from './observer.ts'

export interface CheckResult {
  readonly result: 'pass' | 'warn' | 'fail' | 'unchecked'
  readonly message: string
  readonly remedy?: string
  /** The name of a page in docs/runbooks/. */
  readonly runbook?: string
}

export interface DoctorFinding extends CheckResult {
  readonly check: string
}

/** A probe's value, or its error. */
export type DoctorProbe<T> = T | Error

/** One member's latest sample and the results of the additional probes. */
export interface NodeDiagnostics extends MemberSnapshot {
  /** The metrics of the previous sample. */
  readonly earlier: MetricsScrape | null
  /** Client addresses that the node advertises but that accept no connection from this machine. */
  readonly deadAddresses: readonly string[]
  /** The node's clock minus the local clock, less the uncertainty of the round trip. */
  readonly clockOffsetMs: DoctorProbe<number>
  readonly access: DoctorProbe<{
    readonly hasPassword: boolean
    readonly bind: string
    readonly refusesStrangers: boolean
  }>
}

/** A row of system.sizes. */
export interface SizedObject {
  readonly label: string
  readonly bytes: number | null
}

export interface ClusterDiagnostics {
  readonly nodes: readonly NodeDiagnostics[]
  /** Latency of a no-op write. */
  readonly commitMs: DoctorProbe<number>
  /** The largest comes first. */
  readonly largest: DoctorProbe<readonly SizedObject[]>
  readonly nowMs: number
}

export type DoctorCheck = (diagnostics: ClusterDiagnostics) => readonly CheckResult[]

export type MeasuredNode = NodeDiagnostics & {
  readonly status: StatusReport
  readonly metrics: MetricsScrape
}

/** The lag above which deploy/prometheus/alerts.yml alerts too. */
export const LAG_ENTRIES = 10_000

/** The readiness checks that concern a node's connection to the leader. */
export const LEADER_CHECKS: ReadonlySet<string> = new Set(['leader', 'quorum', 'term', 'session'])

export function warn(message: string, remedy: string, runbook?: string): CheckResult {
  return { result: 'warn', message, remedy, ...(runbook && { runbook }) }
}

export function fail(message: string, remedy: string, runbook?: string): CheckResult {
  return { ...warn(message, remedy, runbook), result: 'fail' }
}

export function unchecked(message: string): CheckResult {
  return { result: 'unchecked', message }
}

export function pass(message: string): CheckResult {
  return { result: 'pass', message }
}

export function namesOf(nodes: readonly { readonly name: string }[]): string {
  return nodes.map(({ name }) => name).join(', ')
}

export function isMeasured(node: NodeDiagnostics): node is MeasuredNode {
  return node.status !== null && node.metrics !== null
}

/**
 * Builds a per-node check. `evaluate` returns null for a healthy node; `passMessage` is used if all observed nodes are.
 */
export function perNodeCheck(
  evaluate: (node: MeasuredNode, diagnostics: ClusterDiagnostics) => CheckResult | null,
  passMessage: (nodes: readonly MeasuredNode[]) => string,
): DoctorCheck {
  return (diagnostics) => {
    const seen = diagnostics.nodes.filter(isMeasured)
    const unseen = diagnostics.nodes.filter((node) => !isMeasured(node))
    if (seen.length === 0) return [unchecked(`no metrics are available: ${unseen[0]?.failure}`)]
    const verdicts = seen.flatMap((node) => {
      const verdict = evaluate(node, diagnostics)
      return verdict === null ? [] : { ...verdict, message: `${node.name}: ${verdict.message}` }
    })
    if (unseen.length === 0) return verdicts.length > 0 ? verdicts : [pass(passMessage(seen))]
    if (verdicts.length > 0) return [...verdicts, unchecked(`could not check ${namesOf(unseen)}`)]
    return [unchecked(`could not check ${namesOf(unseen)}; other nodes: ${passMessage(seen)}`)]
  }
}

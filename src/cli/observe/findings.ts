/** Inputs and results of the `kvorum doctor` checks. A check passes only for the nodes that it could observe. */
import type { StatusReport } from '../cluster/probe.ts'
import type { Metrics } from './metrics.ts'
import type { Sighting } from './observer.ts'

export interface Verdict {
  readonly result: 'pass' | 'warn' | 'fail' | 'unchecked'
  readonly message: string
  readonly remedy?: string
  /** The name of a page in docs/runbooks/. */
  readonly runbook?: string
}

export interface Finding extends Verdict {
  readonly check: string
}

/** A probe's value, or its error. */
export type Answer<T> = T | Error

/** One member's latest sample and the results of the additional probes. */
export interface Patient extends Sighting {
  /** The metrics of the previous sample. */
  readonly earlier: Metrics | null
  /** Client addresses that the node advertises but that accept no connection from this machine. */
  readonly deadAddresses: readonly string[]
  /** The node's clock minus the local clock, less the uncertainty of the round trip. */
  readonly clockOffsetMs: Answer<number>
  readonly access: Answer<{
    readonly hasPassword: boolean
    readonly bind: string
    readonly refusesStrangers: boolean
  }>
}

export interface Evidence {
  readonly nodes: readonly Patient[]
  /** Latency of a no-op write. */
  readonly commitMs: Answer<number>
  readonly nowMs: number
}

export type Check = (evidence: Evidence) => readonly Verdict[]

export type Measured = Patient & { readonly status: StatusReport; readonly metrics: Metrics }

/** The readiness checks that concern a node's connection to the leader. */
export const WITH_LEADER: ReadonlySet<string> = new Set(['leader', 'quorum', 'term', 'session'])

export function warn(message: string, remedy: string, runbook?: string): Verdict {
  return { result: 'warn', message, remedy, ...(runbook && { runbook }) }
}

export function fail(message: string, remedy: string, runbook?: string): Verdict {
  return { ...warn(message, remedy, runbook), result: 'fail' }
}

export function unchecked(message: string): Verdict {
  return { result: 'unchecked', message }
}

export function pass(message: string): Verdict {
  return { result: 'pass', message }
}

export function namesOf(nodes: readonly { readonly name: string }[]): string {
  return nodes.map(({ name }) => name).join(', ')
}

export function isMeasured(node: Patient): node is Measured {
  return node.status !== null && node.metrics !== null
}

/**
 * Builds a per-node check. `evaluate` returns null for a healthy node; `passMessage` is used if all observed nodes are.
 */
export function ofEachNode(
  judge: (node: Measured, evidence: Evidence) => Verdict | null,
  well: (nodes: readonly Measured[]) => string,
): Check {
  return (evidence) => {
    const seen = evidence.nodes.filter(isMeasured)
    const unseen = evidence.nodes.filter((node) => !isMeasured(node))
    if (seen.length === 0) return [unchecked(`no figures: ${unseen[0]?.failure}`)]
    const verdicts = seen.flatMap((node) => {
      const verdict = judge(node, evidence)
      return verdict === null ? [] : { ...verdict, message: `${node.name}: ${verdict.message}` }
    })
    if (unseen.length === 0) return verdicts.length > 0 ? verdicts : [pass(well(seen))]
    if (verdicts.length > 0) return [...verdicts, unchecked(`not on ${namesOf(unseen)}`)]
    return [unchecked(`not on ${namesOf(unseen)}; on the others: ${well(seen)}`)]
  }
}

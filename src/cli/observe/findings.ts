/** What the checks of `doctor` are given and what they say. A check passes only for the nodes that it has seen. */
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

/** What a question has brought, or why nothing. */
export type Answer<T> = T | Error

/** One member: the last look at it, and what it was asked beside. */
export interface Patient extends Sighting {
  /** Of the look before. */
  readonly earlier: Metrics | null
  /** The addresses that it tells clients, and at which nothing takes a connection from here. */
  readonly deadAddresses: readonly string[]
  /** Its clock minus this machine's, less what the way there leaves open. */
  readonly clockOffsetMs: Answer<number>
  readonly access: Answer<{
    readonly hasPassword: boolean
    readonly bind: string
    readonly refusesStrangers: boolean
  }>
}

export interface Evidence {
  readonly nodes: readonly Patient[]
  /** How long a write took that changes nothing. */
  readonly commitMs: Answer<number>
  readonly nowMs: number
}

export type Check = (evidence: Evidence) => readonly Verdict[]

export type Measured = Patient & { readonly status: StatusReport; readonly metrics: Metrics }

/** The parts of a node's readiness that are about its way to the leader. */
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

/** `judge` says null of a node that is well; `well` is said when all are that could be seen, and which those were. */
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

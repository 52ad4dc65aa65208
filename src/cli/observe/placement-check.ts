/** The check of `kvorum doctor` that says which failures the placement survives (M24). Nodes that are down count. */

import { counted } from '../../lib/counted.ts'
import type { PlacementReport } from '../../protocol/placement-status.ts'
import { balancerState, runningNode } from '../shards/placement-text.ts'
import { type CheckResult, type DoctorCheck, type NodeDiagnostics, pass, warn } from './findings.ts'
import { leaderOf } from './observer.ts'

const NAMED_GROUPS_MAX = 5

interface GroupMargin {
  readonly name: string
  /** Its voters that are up. */
  readonly voters: PlacementReport['nodes']
  /** How many of them it can lose. It is negative without a quorum. */
  readonly spare: number
}

export function reportedPlacement(nodes: readonly NodeDiagnostics[]): PlacementReport | undefined {
  return (leaderOf(nodes) ?? nodes.find(({ status }) => status?.placement))?.status?.placement
}

export const placementCheck: DoctorCheck = ({ nodes }) => {
  const placement = reportedPlacement(nodes)
  if (placement === undefined) return []
  const groups = marginsOf(placement)
  const remedy = placement.settings.isPaused
    ? 'Run kvorum shards resume'
    : 'This is normal after a node was added or removed. Run kvorum shards wait to follow the moves'
  const balance = placement.isBalanced ? [] : [warn(`the shards are ${balancerState(placement)}`, remedy)]
  // Other checks report a lost quorum.
  if (groups.some(({ spare }) => spare < 0)) return balance
  return [nodeLoss(groups), ...domainLosses(placement, groups), ...balance]
}

function marginsOf({ nodes, shards }: PlacementReport): GroupMargin[] {
  const margin = (name: string, all: readonly string[]): GroupMargin => {
    const voters = all.flatMap((voter) => runningNode(nodes, voter) ?? [])
    return { name, voters, spare: voters.length - Math.floor(all.length / 2) - 1 }
  }
  return [
    margin(
      'meta',
      nodes.flatMap(({ name, isMetaVoter }) => (isMetaVoter ? name : [])),
    ),
    ...shards.map(({ id, replicas }) =>
      margin(
        `shard${id}`,
        replicas.flatMap(({ node, isVoter }) => (isVoter ? node : [])),
      ),
    ),
  ]
}

function nodeLoss(groups: readonly GroupMargin[]): CheckResult {
  const least = Math.min(...groups.map(({ spare }) => spare))
  if (least > 0) return pass(`every group survives the loss of any ${counted(least, 'node')}`)
  return warn(
    `the loss of one running node can stop ${listOf(groups.filter(({ spare }) => spare === 0))}`,
    'Start or replace the nodes that are down. Every group needs three voters: see kvorum shards status',
  )
}

function domainLosses({ nodes }: PlacementReport, groups: readonly GroupMargin[]): CheckResult[] {
  // A joining node may not have reported its domain yet.
  const domains = [...new Set(nodes.map(({ domain }) => domain))].filter((domain) => domain !== '').sort()
  const warnings = domains.flatMap((lost) => {
    const stopped = groups.filter(
      ({ voters, spare }) => voters.filter(({ domain }) => domain === lost).length > spare,
    )
    const remedy =
      domains.length < 3
        ? 'Run nodes on at least three machines or in three zones, and label them with --failure-domain'
        : 'Start or replace the nodes that are down, keep at least three replicas, and let the moves finish'
    const what = stopped.length === groups.length ? 'every group' : listOf(stopped)
    return stopped.length === 0 ? [] : warn(`the loss of failure domain ${lost} would stop ${what}`, remedy)
  })
  return warnings.length > 0
    ? warnings
    : [pass(`every group survives the loss of any one failure domain: ${domains.join(', ')}`)]
}

function listOf(groups: readonly GroupMargin[]): string {
  const named = groups
    .slice(0, NAMED_GROUPS_MAX)
    .map(({ name }) => name)
    .join(', ')
  return groups.length > NAMED_GROUPS_MAX ? `${named} and ${groups.length - NAMED_GROUPS_MAX} more` : named
}

/** Text for the placement (M24): the tables of `kvorum shards`, and what the balancer is doing. */

import { bytesText } from '../../lib/bytes-text.ts'
import type { PlacementReport, ShardPlacementStatus } from '../../protocol/placement-status.ts'
import { formatBytes } from '../../server/config-values.ts'
import { formatTable } from '../table.ts'

export function describePlacement(placement: PlacementReport): string {
  const { settings, nodes, shards } = placement
  const nodeRows = nodes.map(({ name, domain, isMetaVoter, isReachable, isLeaving }) => {
    const own = shards.flatMap(({ replicas }) => replicas.filter(({ node }) => node === name))
    return [
      name,
      domain || '-',
      `${isReachable ? 'up' : 'down'}${isLeaving ? ', leaving' : ''}`,
      isMetaVoter ? 'voter' : 'learner',
      String(own.length),
      String(shards.filter(({ leader }) => leader === name).length),
      bytesText(own.reduce((sum, { bytes }) => sum + bytes, 0)),
    ]
  })
  const shardRows = shards.map((shard) => [
    String(shard.id),
    shard.leader || 'none',
    bytesText(Math.max(...shard.replicas.map(({ bytes }) => bytes))),
    shard.replicas
      .flatMap(({ node, isVoter }) => (isVoter ? nodeText(node) : []))
      .sort()
      .join(','),
    shard.move === null ? '' : moveText(shard) + copiedText(shard),
  ])
  return [
    `state      ${balancerState(placement)}`,
    `replicas   ${settings.replicas}`,
    `move rate  ${settings.moveRate === 0 ? 'unlimited' : `${formatBytes(settings.moveRate)} per second`}`,
    '',
    formatTable(['NODE', 'DOMAIN', 'STATE', 'META', 'REPLICAS', 'LEADERS', 'DATA'], nodeRows),
    '',
    formatTable(['SHARD', 'LEADER', 'DATA', 'VOTERS', 'MOVE'], shardRows),
  ].join('\n')
}

export function balancerState({ isBalanced, settings, nodes, shards }: PlacementReport): string {
  const paused = settings.isPaused ? ' (paused)' : ''
  const obstacles = nodes.flatMap(({ name, isReachable, isEligible }) => {
    if (!isReachable) return `; ${name} is down`
    return isEligible ? [] : `; ${name} is low on disk space or has damaged files`
  })
  const stopped = shards.flatMap((shard) => (hasQuorum(shard, nodes) ? [] : `shard${shard.id}`))
  if (stopped.length > 0) obstacles.push(`; no quorum in ${stopped.join(', ')}`)
  const unbalanced = shards.some(({ move }) => move !== null) ? 'moving' : 'not balanced'
  return `${isBalanced ? 'balanced' : unbalanced}${paused}${obstacles.join('')}`
}

function hasQuorum({ replicas }: ShardPlacementStatus, nodes: PlacementReport['nodes']): boolean {
  const voters = replicas.filter(({ isVoter }) => isVoter)
  return voters.filter(({ node }) => runningNode(nodes, node) !== undefined).length > voters.length / 2
}

/** Replicas have only the name of their node, which a dead member shares with its replacement until that has joined. */
export function runningNode(
  nodes: PlacementReport['nodes'],
  name: string,
): PlacementReport['nodes'][number] | undefined {
  const named = nodes.filter((node) => node.name === name)
  return named.every(({ isReachable }) => isReachable) ? named[0] : undefined
}

export function moveText({ move }: ShardPlacementStatus): string {
  const ends = [
    ...(move?.from == null ? [] : [`from ${nodeText(move.from)}`]),
    ...(move?.to == null ? [] : [`to ${nodeText(move.to)}`]),
  ].join(' ')
  if (move?.kind === 'cancelled') return `cancelling the move ${ends}`
  if (move?.to == null) return `removing a replica ${ends}`
  return `${move.from === null ? 'copying' : 'moving'} a replica ${ends}`
}

function copiedText({ move }: ShardPlacementStatus): string {
  if (move?.to == null || move.kind === 'cancelled') return ''
  return move.isSwapped ? ', finishing' : `, ${bytesText(move.copiedBytes)} of ${bytesText(move.totalBytes)}`
}

function nodeText(name: string): string {
  return name || '(removed)'
}

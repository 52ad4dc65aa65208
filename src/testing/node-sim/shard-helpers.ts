/** Helpers for tests of the Raft groups in a simulated cluster with shards. */
import type { AdminRequest, ExecuteResult } from '../../api/execute.ts'
import { emptyRecordCommand } from '../../engine/shards/commands.ts'
import { replicaId } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { Node } from '../../node/node.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { RaftGroup } from '../../replica/raft-group.ts'
import type { Store } from '../../storage/lsm/types.ts'
import { replicaName } from './invariants.ts'
import type { Machine } from './machine.ts'
import type { SmallCluster } from './small-cluster.ts'

export function groupOn(machine: Machine, group: number): RaftGroup {
  return must(machine.node?.groups.get(group), `group ${group} on ${machine.name}`)
}

/** Visits each group of a node that has just opened, and every shard that it gets later. */
export function eachGroup({ groups }: Node, visit: (group: RaftGroup) => void): void {
  visit(groups.meta)
  groups.listen({ added: visit, removed() {} })
}

export function storeOf({ stores }: Node, group: number): Store {
  return must(stores[group], `store of group ${group}`)
}

/** The leader of each shard, as the machine knows it. */
export function shardLeaders(machine: Machine): string {
  const names = machine.node?.groups.shards.map((shard) => shard.position().leader || '-')
  return names?.join(' ') ?? ''
}

/** Returns null or the error. */
export function administer(
  cluster: SmallCluster,
  machine: Machine,
  request: AdminRequest,
  group = 0,
): string | null {
  const [error] = cluster.ask<[string | null]>(machine, (_node, answer) =>
    groupOn(machine, group).admin(request, (result) => answer([result])),
  )
  return error
}

/** Appends an empty catalog record, and returns its number. */
export function appendRecord(cluster: SmallCluster, machine: Machine): number {
  const { reply } = cluster.ask<ExecuteResult>(machine, (node, answer) =>
    node.group.submit(emptyRecordCommand(), answer),
  )
  return Number.parseInt(reply.toString('latin1', 1), 10)
}

/** Flushes a group and discards its log. */
export function compact(machine: Machine, done: (isDone: true) => void, group = 1): void {
  const shard = groupOn(machine, group)
  shard.checkpoint((checkpoint) => {
    checkpoint?.snapshot.release()
    if (checkpoint !== null) shard.discardLog(checkpoint.snapshot.index)
    done(true)
  })
}

/** Describes work in or between the node's groups that has not ended; '' if there is none. */
export function unsettledOn(machine: Machine): string {
  const { name, node } = machine
  if (node === null) return ''
  const meta = node.engine.sharding
  for (const { id, state, replica } of node.groups.all) {
    const { sharding, tables } = state
    const where = replicaName(name, id)
    if (replica === null || replica.applier.index < node.storage.log.group(id).lastIndex())
      return `${where} lags`
    if (replica.clients.forwarder.unresolvedCount > 0) return `${where} has unresolved writes`
    const [work] = [
      ...sharding.tasks.all,
      ...tables.maintenance.jobs.filter(({ state }) => state === 'running' || state === 'queued'),
    ]
    if (work !== undefined) return `${where} has ${JSON.stringify(work)}`
    if (!sharding.isShard) continue
    const { version, delivered } = meta.reportOf(id)
    if (Math.min(version, sharding.version) < meta.version) return `${where} lacks a record`
    if (delivered !== sharding.outbox.last) return `${where} has undelivered items`
  }
  return misplacedOn(machine)
}

/** M24: no shard has to move, and the node's replicas and their members are exactly those of the placement. */
export function misplacedOn({ name, node, isUp }: Machine): string {
  if (node === null || !isUp) return `${name} does not run`
  const { groups } = node
  const { placement, self } = groups.meta
  for (const [at, { replicas, move }] of placement.shards.entries()) {
    const where = replicaName(name, at + 1)
    if (move !== null) return `${where} has the move ${JSON.stringify(move)}`
    const own = replicas.find(({ node }) => node === self.peerId)
    const core = groups.get(at + 1)?.replica?.core
    if (core?.peerId !== (own && replicaId(own))) return `${where} has not been created or deleted as placed`
    if (core === undefined) continue
    const { voters, votersOutgoing, learners } = core.confState
    if (!areSamePeers(voters, replicas.map(replicaId)) || votersOutgoing.length + learners.length > 0)
      return `${where} has other members than its placement`
  }
  return groups.shardCount === 0 || groups.meta.isBalanced ? '' : `${name} has an unbalanced placement`
}

function areSamePeers(a: readonly PeerId[], b: readonly PeerId[]): boolean {
  return `${a.toSorted()}` === `${b.toSorted()}`
}

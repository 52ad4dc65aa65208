/** Machine description: the state of a simulated machine for the report of a failed seed, one line for each group. */
import { replicaName } from './invariants.ts'
import type { Machine } from './machine.ts'

export function describeMachine({ name, node, sim, removed, wiped, isPaused }: Machine): string[] {
  const state = { running: sim.running, isPaused, removed, wiped }
  if (node?.group.replica == null)
    return [`${name} ${JSON.stringify({ ...state, status: node?.status().reasons })}`]
  const { log } = node.storage
  const groups = node.groups.all.flatMap(({ id, replica, state: { sharding } }) => {
    if (replica === null) return []
    const { forwarder, gate } = replica.clients
    const clients = {
      session: forwarder.session,
      unresolved: forwarder.unresolvedCount,
      held: forwarder.heldCount,
      reads: gate.waiting,
    }
    const status = {
      applier: replica.applier.index,
      catalog: sharding.version,
      clients,
      core: replica.core.status(),
    }
    return `${replicaName(name, id)} first ${log.group(id).firstIndex()} ${JSON.stringify(status)}`
  })
  const placement = node.groups.shardCount === 0 ? undefined : node.groups.meta.placement
  return [`${name} ${JSON.stringify({ ...state, log: log.status(), placement })}`, ...groups]
}

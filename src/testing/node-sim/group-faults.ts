/** Group faults: those that affect one Raft group while the others on the same machines continue. */
import { shardCommands } from '../../engine/shards/commands.ts'
import type { Random } from '../../lib/random.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { RaftGroup } from '../../replica/raft-group.ts'
import type { SimNetwork } from '../sim/network.ts'
import type { Machine } from './machine.ts'

const { applyRecord, reportShard, deliverItems, trimOutbox } = shardCommands
const RELAYED = new Set([applyRecord, reportShard, deliverItems, trimOutbox].map(({ code }) => code))
const LATE_MS = 300

/** The replica takes part in Raft but applies nothing, as during a slow read. The returned function ends the stall. */
export function stallApply({ node, sim, name }: Machine, group: number): () => void {
  const applier = node?.groups.get(group)?.replica?.applier
  if (applier === undefined || Object.hasOwn(applier, 'advance')) return () => {}
  const { process } = sim
  let target = 0
  sim.world.note(`${name} stops applying in group ${group}`)
  applier.advance = (index) => {
    target = Math.max(target, index)
  }
  return () =>
    process.schedule(0, 'applying resumes', () => {
      Reflect.deleteProperty(applier, 'advance')
      // The replica may have been deleted during the stall.
      if (node?.groups.get(group)?.replica?.applier === applier) applier.advance(target)
    })
}

/** The group's frames do not reach the `deaf` machines. A transport loses frames only together with a connection. */
export function stallFrames(
  network: SimNetwork,
  all: readonly Machine[],
  deaf: readonly Machine[],
  group: number,
): () => void {
  network.world.note(`${deaf.map(({ name }) => name)} stop receiving in group ${group}`)
  for (const machine of deaf) machine.deafGroups.add(group)
  return () => {
    for (const machine of deaf) {
      machine.deafGroups.delete(group)
      for (const other of all) if (other !== machine) network.resetConnections(machine.name, other.name)
    }
  }
}

/** M7, M13: a relay's commands may be lost, overtaken or repeated, as if a lagging node had sent them. */
export function disturbRelay({ sim }: Machine, group: RaftGroup, random: Random, isDue: () => boolean): void {
  const { process } = sim
  const submit = group.submit.bind(group)
  group.submit = (command, done, ...rest) => {
    if (!RELAYED.has(command.code) || !isDue()) return submit(command, done, ...rest)
    const kind = random.below(3)
    if (kind > 0) process.schedule(LATE_MS * random.float(), 'late command', () => submit(command, () => {}))
    if (kind > 1) submit(command, done)
    else process.defer(() => done({ reply: errorCodeReply('UNKNOWN_OUTCOME'), error: 'UNKNOWN_OUTCOME' }))
  }
}

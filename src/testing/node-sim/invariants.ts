/**
 * Invariant checker of one Raft group, which sees all nodes at once: there is one leader per term, committed
 * entries are the same everywhere and never change, a new leader has them all, indexes never decrease, a node applies
 * only what is durable locally, and queues are bounded.
 */

import type { AppliedState } from '../../api/group.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Node } from '../../node/node.ts'
import { limits } from '../../protocol/limits.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { hasOnlyLocks } from '../../replica/durable/lock-entries.ts'
import type { Replica } from '../../replica/replica.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import type { SimNetwork } from '../sim/network.ts'
import type { SimProcess } from '../sim/process.ts'
import type { Machine } from './machine.ts'
import type { PlacementChecker } from './placement-checker.ts'
import { QuorumChecker } from './quorum-checker.ts'
import { check } from './violation.ts'

/** The last observed state of a replica in one process, discarded on a restart or its deletion. */
interface ProcessHistory {
  readonly node: Node
  readonly replica: Replica
  readonly log: LogGroup
  readonly state: AppliedState
  /** For messages. */
  readonly name: string
  role: string
  term: number
  commitIndex: number
  appliedIndex: number
  /** Entries up to here were compared. */
  comparedIndex: number
  engineLevel: number
}

interface Committed {
  readonly term: number
  readonly crc: number
  readonly by: string
}

/** Events between two checks of logs and queues. The cheap checks run after every event. */
const EVENTS_PER_FULL_CHECK = 32
const READ_BYTES = 1024 * 1024

/** The checkers of the shards. */
export function shardInvariants(
  machines: readonly Machine[],
  network: SimNetwork,
  shards: number,
  placement?: PlacementChecker,
): Invariants[] {
  return Array.from({ length: shards }, (_, at) => {
    const copies = new QuorumChecker(network, (...change) => placement?.checkChange(at + 1, ...change))
    return new Invariants(machines, copies, at + 1)
  })
}

export function replicaName(machine: string, group: number): string {
  return group === META_GROUP ? machine : `${machine} (shard ${group})`
}

export class Invariants {
  readonly #group: number
  readonly #machines: readonly Machine[]
  readonly #copies: QuorumChecker
  readonly #seen = new Map<string, ProcessHistory>()
  readonly #leaders = new Map<number, { readonly name: string; readonly peerId: number }>()
  readonly #committed = new Map<number, Committed>()
  #highestCommitted = 0
  #events = 0
  /** Entries that were compared with another node's. */
  compared = 0

  constructor(machines: readonly Machine[], copies: QuorumChecker, group = META_GROUP) {
    this.#group = group
    this.#machines = machines
    this.#copies = copies
  }

  get leaders(): number {
    return this.#leaders.size
  }

  get committed(): number {
    return this.#highestCommitted
  }

  /** The term of a committed entry, or undefined if no node was seen to apply it. */
  termOf(index: number): number | undefined {
    return this.#committed.get(index)?.term
  }

  /** Call after every event. An event of a process changes no other machine. */
  afterEvent(process: SimProcess | null = null): void {
    const look = this.#events++ % EVENTS_PER_FULL_CHECK === 0
    for (const machine of this.#machines) {
      if (!look && process !== null && process.name !== machine.name) continue
      const seen = this.#seenOf(machine)
      if (seen === null) continue
      this.#checkCore(seen.name, seen)
      this.#copies.observe(machine.sim.process, seen.replica, seen.log)
      if (look) this.#checkLogAndQueues(seen.name, seen)
    }
  }

  #seenOf({ name, node }: Machine): ProcessHistory | null {
    const group = node?.groups.get(this.#group)
    let seen = this.#seen.get(name)
    if (seen?.node === node && group === undefined) {
      this.#copies.noteDeleted(seen.replica.core.peerId)
      this.#seen.delete(name)
    }
    if (node === null || group?.replica == null) return null
    const { replica, state, id } = group
    if (seen === undefined || seen.replica !== replica) {
      seen = {
        node,
        replica,
        state,
        log: node.storage.log.group(id),
        name: replicaName(name, id),
        role: '',
        term: 0,
        commitIndex: 0,
        appliedIndex: 0,
        comparedIndex: 0,
        engineLevel: 0,
      }
      this.#seen.set(name, seen)
    }
    return seen
  }

  #checkCore(name: string, seen: ProcessHistory): void {
    const { core, applier } = seen.replica
    if (core.role !== seen.role || core.term !== seen.term) this.#newRole(name, seen, core.role, core.term)
    const { commitIndex } = core
    check(commitIndex >= seen.commitIndex, () => `${name}: commit index fell to ${commitIndex}`)
    const { index } = applier
    check(
      index >= seen.appliedIndex,
      () => `${name}: applied index fell from ${seen.appliedIndex} to ${index}`,
    )
    check(index <= commitIndex, () => `${name}: applied ${index}, committed only ${commitIndex}`)
    if (index !== seen.appliedIndex) {
      const { stableIndex } = core
      check(index <= stableIndex, () => `${name}: applied ${index}, durable only ${stableIndex}`)
    }
    seen.commitIndex = commitIndex
    seen.appliedIndex = index
    this.#checkLevel(name, seen)
  }

  /** R7: the cluster version never decreases, and every member has run a binary that supports it. */
  #checkLevel(name: string, seen: ProcessHistory): void {
    const { engineLevel } = seen.state
    if (engineLevel === seen.engineLevel) return
    check(engineLevel > seen.engineLevel, () => `${name}: engine level fell from ${seen.engineLevel}`)
    seen.engineLevel = engineLevel
    for (const member of seen.replica.configuration.members) {
      const machine = this.#machines.find((other) => other.name === member.name)
      const newest = machine?.newestVersion ?? 0
      check(
        newest >= engineLevel,
        () => `${name} is at engine level ${engineLevel}, ${member.name} knows ${newest}`,
      )
    }
  }

  #newRole(name: string, seen: ProcessHistory, role: string, term: number): void {
    check(term >= seen.term, () => `${name}: term fell from ${seen.term} to ${term}`)
    seen.role = role
    seen.term = term
    if (role !== 'leader') return
    const other = this.#leaders.get(term)
    const { peerId } = seen.replica.core
    check(
      other === undefined || other.peerId === peerId,
      () => `${other?.name} and ${name} both lead term ${term}`,
    )
    if (other === undefined) this.#checkComplete(name, seen)
    this.#leaders.set(term, { name, peerId })
  }

  /**
   * Leader completeness (Raft 5.4.3): a leader has all entries committed in earlier terms. A paused node may learn late
   * that it was elected, after a later term has committed more.
   */
  #checkComplete(name: string, seen: ProcessHistory): void {
    let index = this.#highestCommitted
    while ((this.#committed.get(index)?.term ?? 0) > seen.term) index--
    const committed = this.#committed.get(index)
    const { log } = seen
    if (committed === undefined || index < log.firstIndex()) return
    const term = log.term(index)
    const what = (): string =>
      `${name} leads term ${seen.term} without the committed entry ${index} of term ${committed.term} (has ${term})`
    check(term === committed.term, what)
  }

  #checkLogAndQueues(name: string, seen: ProcessHistory): void {
    this.#compareEntries(name, seen)
    const { forwarder, gate } = seen.replica.clients
    check(
      forwarder.pendingBytes <= limits.originBytes,
      () => `${name}: ${forwarder.pendingBytes} bytes of writes wait`,
    )
    check(
      forwarder.unresolvedCount <= limits.sessionWindow,
      () => `${name}: ${forwarder.unresolvedCount} unresolved`,
    )
    check(gate.waiting <= 2 * limits.pendingReads, () => `${name}: ${gate.waiting} reads wait`)
  }

  /** State machine safety (Raft 5.4.3): what one node applied at an index, every other does too. */
  #compareEntries(name: string, seen: ProcessHistory): void {
    if (seen.comparedIndex >= seen.appliedIndex) return
    const { log } = seen
    const low = Math.max(seen.comparedIndex + 1, log.firstIndex())
    const high = Math.min(seen.appliedIndex, log.lastIndex())
    if (low > high) return
    const entries = log.entries(low, high + 1, READ_BYTES)
    if (entries === 'pending') {
      seen.comparedIndex = seen.appliedIndex
      return
    }
    if (entries === 'compacted') return
    // R23: a sole member may lose the entries after its last write, and give their indexes to others.
    const isAlone = seen.replica.configuration.members.length === 1
    const kept = isAlone
      ? entries.slice(0, entries.findLastIndex((entry) => !hasOnlyLocks(entry)) + 1)
      : entries
    for (const { index, term, frame } of kept) {
      this.#compare(name, index, { term, crc: crc32(frame), by: name })
      seen.comparedIndex = index
    }
  }

  #compare(name: string, index: number, found: Committed): void {
    const known = this.#committed.get(index)
    if (known === undefined) {
      this.#committed.set(index, found)
      this.#highestCommitted = Math.max(this.#highestCommitted, index)
      return
    }
    this.compared++
    const equal = known.term === found.term && known.crc === found.crc
    const what = (): string =>
      `entry ${index} differs: ${known.by} applied one of term ${known.term}, ${name} one of term ${found.term}`
    check(equal, what)
  }
}

/**
 * Unsafe recovery in the simulation: makes a single-node cluster from a copy of one member's data directory, as if all
 * others were lost at that point, on an isolated network. The new cluster must have everything that was durable on that
 * member.
 */

import { must } from '../../lib/assert.ts'
import type { RecoverySurvey } from '../../node/restore/survey.ts'
import { unsafeRecover } from '../../node/restore/unsafe-recovery.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Callback } from '../../storage/disk.ts'
import type { SimDisk } from '../sim/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import { DerivedCluster, type DerivedClusterOptions } from './derived-cluster.ts'
import { InterruptedRestore, type InterruptedRestoreOptions } from './interrupted-restore.ts'
import type { Invariants } from './invariants.ts'
import { DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from './machine.ts'
import { check } from './violation.ts'

/** The state of a member at the time when all others are assumed lost. */
export class Survivor {
  readonly name: string
  readonly clusterId: string
  /** The last entry that was durable there. */
  readonly stableIndex: number
  readonly #files: ReadonlyMap<string, Buffer>
  /** Terms of the entries that it had not applied, by index; the log may hold more than what was durable. */
  readonly #terms = new Map<number, number>()

  /** Copies the state of a running node. */
  constructor({ name, node, sim }: Machine) {
    const { storage, group } = must(node, 'node')
    const { core, applier } = must(group.replica, 'replica')
    const log = storage.log.group(META_GROUP)
    const { folders } = sim.disk
    this.name = name
    this.clusterId = must(node, 'node').status().clusterId
    this.stableIndex = core.stableIndex
    this.#files = new Map(folders.paths().map((path) => [path, sim.disk.peek(path) ?? Buffer.alloc(0)]))
    for (let index = applier.index + 1; index <= log.lastIndex(); index++)
      this.#terms.set(index, log.term(index) ?? 0)
  }

  /** Whether the old cluster has committed the same entries up to `index`. It may have committed others. */
  agrees(index: number, invariants: Invariants): boolean {
    const term = this.#terms.get(index)
    return index <= invariants.committed && (term === undefined || term === invariants.termOf(index))
  }

  /** Writes the copied data directory durably to `disk`. */
  putOn(disk: SimDisk): void {
    for (const [path, bytes] of this.#files) disk.store(path, bytes)
  }
}

export interface RecoveredOptions
  extends Omit<DerivedClusterOptions, 'names' | 'clusterId' | 'bank'>,
    Pick<InterruptedRestoreOptions, 'random' | 'onEnded'> {
  readonly survivor: Survivor
  /** The invariant checker of the old cluster. */
  readonly invariants: Invariants
}

/** `network` must have no other machines on it. */
export function recoverCluster(options: RecoveredOptions): DerivedCluster {
  const { survivor, invariants, old, random, onEnded } = options
  const { name, clusterId, stableIndex } = survivor
  const cluster = new DerivedCluster({ ...options, names: [name], clusterId, bank: null })
  const machine = cluster.machines[0] as Machine
  survivor.putOn(machine.sim.disk)
  let index = 0
  const confirm = ({ lastIndex }: RecoverySurvey, answer: (isConfirmed: boolean) => void): void => {
    check(lastIndex >= stableIndex, () => `${name} had entry ${stableIndex}, and finds ${lastIndex}`)
    index = lastIndex
    answer(true)
  }
  const run = (seams: SimSeams, done: Callback<unknown>): void =>
    unsafeRecover({ folder: DATA_DIRECTORY, seams, collectionShape: SMALL_COLLECTIONS, confirm }, done)
  // If the old cluster committed other entries than the survivor's last, the expected state is unknown.
  const done = (): void =>
    cluster.begin(index, survivor.agrees(index, invariants) ? old.map((group) => group.at(index)) : [])
  new InterruptedRestore({ machine, run, folders: 1, doneCode: 'ALONE', random, onEnded, done })
  return cluster
}

/**
 * Offline state: the store, the engine and the configuration of a data directory without a running node, all at the
 * same entry. Job and file errors are fatal at once, where a node would retry: an operator is waiting and can free
 * space.
 */

import { KvEngine } from '../../engine/engine.ts'
import { CollectionIds, type CollectionShape } from '../../engine/keyspace/collections/collection-ids.ts'
import { FIRST_GENERATION } from '../../engine/shards/placement.ts'
import type { Clock } from '../../lib/clock.ts'
import type { LogFields } from '../../lib/logger.ts'
import type { Random } from '../../lib/random.ts'
import type { Member } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { confOfVoters } from '../../raft/membership.ts'
import { type ReplicaState, tryLoadAppliedState } from '../../replica/applied-state.ts'
import { Configuration } from '../../replica/members/configuration.ts'
import { type DirectoryIdentity, filePrefix, groupFolder } from '../../storage/data-directory.ts'
import type { Callback, Disk } from '../../storage/disk.ts'
import type { Jobs } from '../../storage/jobs.ts'
import { openStore } from '../../storage/lsm/lsm-tree.ts'
import type { StoreResources } from '../../storage/lsm/store-resources.ts'

/** System error codes for a full disk. */
const NO_ROOM = new Set<unknown>(['ENOSPC', 'EDQUOT'])

export interface RestoreSeams {
  readonly clock: Clock
  readonly random: Random
  readonly disk: Disk
  /** Runs storeJobs and logJobs. */
  readonly jobs: Jobs
}

/** As in the settings of a node, and with the same default. */
export interface CollectionShapeOptions {
  readonly collectionShape?: Partial<CollectionShape>
}

export interface OfflineStateOptions extends CollectionShapeOptions {
  readonly seams: RestoreSeams
  /** The data directory. */
  readonly folder: string
  /** Default: the meta group. */
  readonly group?: number
  readonly resources?: StoreResources
  readonly identity: DirectoryIdentity
  /** The configuration before the first entry. */
  readonly initialMembers: readonly Member[]
  /** The log's record of an unfinished Raft snapshot install. */
  readonly pendingInstall: Buffer | null
  readonly fail: (error: Error) => void
}

export interface OfflineState extends ReplicaState {
  readonly engine: KvEngine
  readonly configuration: Configuration
  /** The damage found so far, in order. Intact data remains usable. */
  readonly damage: readonly string[]
}

/** The engine starts at the state in the store's manifest. tryLoadAppliedState() reloads it. */
export function openOfflineState(options: OfflineStateOptions, done: Callback<OfflineState>): void {
  const { seams, group = META_GROUP, resources, identity, initialMembers, pendingInstall, fail } = options
  const folder = groupFolder(options.folder, group)
  const damage: string[] = []
  const storeOptions = {
    ...seams,
    folder: `${folder}/store`,
    filePrefix: filePrefix(identity, group, FIRST_GENERATION),
    resources,
    pendingInstall,
    // The caller decides when to give up, because a backup destination that hangs may recover.
    transferIdleMs: Number.POSITIVE_INFINITY,
    onFatal: fail,
    onDamage: (file: string, offset: number, what: string) =>
      damage.push(`${file} at offset ${offset}: ${what}`),
    log: (_level: 'info' | 'warn', _message: string, fields: LogFields) => {
      if (fields.job === 'flush' || NO_ROOM.has(fields.code))
        fail(new Error(`Cannot write to ${folder}/store: ${fields.error}`))
    },
  }
  openStore(storeOptions, (error, store) => {
    if (error !== null) return done(error, undefined)
    const ids = new CollectionIds(options.collectionShape)
    const engine = new KvEngine(store, undefined, undefined, ids)
    const voters = confOfVoters(initialMembers.map(({ peerId }) => peerId))
    const state = { store, engine, configuration: new Configuration(voters, initialMembers), damage }
    const refusal = tryLoadAppliedState(state)
    if (refusal === null) done(null, state)
    else store.close(() => done(refusal, undefined))
  })
}

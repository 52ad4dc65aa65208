/** Saves and loads the applied state that a manifest holds besides its SSTables. meta.ts has the encoding. */
import { isTooNew } from '../engine/too-new.ts'
import type { Engine } from '../engine/types.ts'
import type { SnapshotMeta } from '../raft/types.ts'
import type { Store } from '../storage/lsm/types.ts'
import { decodeMeta, encodeMeta } from './durable/meta.ts'
import type { Configuration } from './members/configuration.ts'

export interface ReplicaState {
  readonly store: Store
  readonly engine: Engine
  readonly configuration: Configuration
}

/** The metadata to store with a sealed memtable, as of the last applied entry. */
export function saveAppliedState({ engine, configuration }: Omit<ReplicaState, 'store'>): Buffer {
  const { confState, members, removed, former } = configuration
  const catalogVersion = engine.sharding.isShard ? engine.sharding.version : undefined
  return encodeMeta({ confState, members, removed, former, catalogVersion, engine: engine.save() })
}

/** Loads the metadata of the store's manifest, if there is one. */
export function loadAppliedState({ store, engine, configuration }: ReplicaState): void {
  if (store.manifestIndex === 0) return
  const meta = decodeMeta(store.manifestMeta)
  engine.load(meta.engine)
  configuration.replace(meta)
}

/** Like loadAppliedState(), but returns the error if only a later version can read the state (R7). */
export function tryLoadAppliedState(state: ReplicaState): Error | null {
  try {
    loadAppliedState(state)
    return null
  } catch (error) {
    if (isTooNew(error)) return error
    throw error
  }
}

/** The Raft snapshot that a follower would get, which is the durable manifest; null if there is none. */
export function snapshotMetaOf(store: Store): SnapshotMeta | null {
  if (store.manifestIndex === 0) return null
  const { confState } = decodeMeta(store.manifestMeta)
  return { index: store.manifestIndex, term: store.manifestTerm, confState }
}

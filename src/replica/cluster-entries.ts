/**
 * Applies the entries that concern the cluster itself: node sessions (R13), configuration changes (R8) and the cluster
 * version (R7).
 */
import { assert } from '../lib/assert.ts'
import { type Entry, EntryKind, entryPayload } from '../protocol/entry.ts'
import { decodeConfChange } from '../raft/conf-change.ts'
import type { RaftCore } from '../raft/core.ts'
import type { ClientSide } from './clients/client-side.ts'
import type { LeaderSide } from './leader/leader-side.ts'
import type { Configuration } from './members/configuration.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { decodeSessionEntry } from './session-entry.ts'

export interface ClusterEntriesOptions
  extends Pick<ReplicaOptions, 'self' | 'bootId' | 'engine' | 'log' | 'logger' | 'onChange'> {
  readonly core: RaftCore
  readonly configuration: Configuration
  readonly clients: ClientSide
  readonly leaderSide: LeaderSide
}

export class ClusterEntries {
  readonly #options: ClusterEntriesOptions

  constructor(options: ClusterEntriesOptions) {
    this.#options = options
  }

  /** Runs before the entry counts as applied. */
  apply(entry: Entry): void {
    if (entry.kind === EntryKind.level) return this.persistLevel()
    if (entry.kind === EntryKind.session) return this.#openSession(entry)
    assert(
      entry.kind === EntryKind.config,
      () => `Entry ${entry.index} of kind ${entry.kind} is not a cluster entry`,
    )
    this.#configure(entry)
  }

  /** R7: writes the cluster version to the log's header too, so that an older binary does not even read the log. */
  persistLevel(): void {
    const { engine, log, logger } = this.#options
    if (engine.engineLevel <= log.engineLevel) return
    logger.info('The cluster version was raised', {
      event: 'cluster_version_raised',
      engineLevel: engine.engineLevel,
    })
    log.raiseEngineLevel(engine.engineLevel)
  }

  #openSession(entry: Entry): void {
    const { engine, self, clients } = this.#options
    const { peerId, bootId } = decodeSessionEntry(entryPayload(entry))
    engine.openSession(entry.index, peerId, bootId)
    if (peerId === self.peerId && bootId === this.#options.bootId) clients.adoptSession()
  }

  #configure(entry: Entry): void {
    const { engine, core, configuration, leaderSide, onChange } = this.#options
    const change = decodeConfChange(entryPayload(entry))
    for (const peer of configuration.applied(change, core.applyConfChange(change))) {
      engine.closeSessionsOf(peer)
      leaderSide.forgetPeer(peer)
    }
    onChange()
  }
}

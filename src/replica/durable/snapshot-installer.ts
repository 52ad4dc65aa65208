/**
 * Raft snapshot installer (R10): receives a snapshot, then installs it in one list of steps, during which nothing is
 * applied. After a crash or a stop at any point, the next start completes it from the install record.
 */
import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { Callback } from '../../storage/disk.ts'
import { decodeManifest } from '../../storage/lsm/manifest.ts'
import { type CallbackStep, steps } from '../../storage/steps.ts'
import { tryLoadAppliedState } from '../applied-state.ts'
import type { Applier } from '../applier.ts'
import type { ClientSide } from '../clients/client-side.ts'
import type { ClusterEntries } from '../cluster-entries.ts'
import type { Configuration } from '../members/configuration.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { bufferShare } from '../shards/buffer-share.ts'
import type { CatalogOrder } from '../shards/catalog-order.ts'
import { decodeMeta } from './meta.ts'
import type { SnapshotRequest } from './snapshot-frames.ts'
import { type ReceivedSnapshot, SnapshotReceiver } from './snapshot-receiver.ts'

export interface SnapshotInstallerParts {
  readonly core: RaftCore
  readonly configuration: Configuration
  readonly clients: ClientSide
  readonly applier: Applier
  readonly order: CatalogOrder | null
  readonly entries: ClusterEntries
  readonly request: (to: PeerId, request: SnapshotRequest) => void
  /** The core has something to do. */
  readonly schedule: () => void
}

export class SnapshotInstaller {
  readonly receiver: SnapshotReceiver
  readonly #options: ReplicaOptions
  readonly #parts: SnapshotInstallerParts
  #isInstalling = false

  constructor(options: ReplicaOptions, parts: SnapshotInstallerParts) {
    this.#options = options
    this.#parts = parts
    const { store, transport, clock, logger, meta, self } = options
    const { core, configuration, request } = parts
    this.receiver = new SnapshotReceiver({
      store,
      transport,
      clock,
      request,
      isLaneShared: options.engine.sharding.count > 0,
      chunkBytesMax: bufferShare(limits.snapshotChunkBytesMax, options.engine.sharding),
      // A voter that has fallen behind is needed, so only new replicas are throttled.
      pace: (bytes, proceed) =>
        meta === null || configuration.isVoter(self.peerId)
          ? proceed()
          : meta.copyThrottle.pace(bytes, proceed),
      leader: () => core.leader,
      complete: (snapshot) => this.#received(snapshot),
      abandoned: () => core.snapshotAbandoned(),
      log: (message, fields) => logger.info(message, fields),
    })
  }

  /** The state is being replaced: nothing may be applied. */
  get isInstalling(): boolean {
    return this.#isInstalling
  }

  /** A replica that waits for the meta replica declines offers, which the leader keeps repeating. */
  offered(from: PeerId, index: number, nowMs: number): void {
    const { core, order } = this.#parts
    if (order?.isWaiting === true && !this.receiver.active) core.snapshotAbandoned()
    else this.receiver.start(from, index, nowMs)
  }

  #received(snapshot: ReceivedSnapshot): void {
    const { applier, core, order } = this.#parts
    if (snapshot.index <= applier.index) {
      this.receiver.finished(true)
      return core.snapshotAbandoned()
    }
    if (applier.stopped) return
    // M10: an open transfer would make the leader retain its log. The received files stay for the next one.
    if (order?.mayReach(decodeMeta(decodeManifest(snapshot.manifest).meta).catalogVersion ?? 0) === false) {
      this.receiver.finished(false)
      return core.snapshotAbandoned()
    }
    assert(!this.#isInstalling, () => `Snapshot ${snapshot.index} arrived while another is being installed`)
    this.#isInstalling = true
    steps(this.#steps(snapshot), (error) => {
      if (error !== null) return this.#options.onFatal(error)
      this.#isInstalling = false
    })
  }

  #steps(snapshot: ReceivedSnapshot): CallbackStep[] {
    const { group, log, store, engine, effects, clock, logger, onChange } = this.#options
    const { core, configuration, clients, applier, entries, schedule } = this.#parts
    const { index, term, manifest } = snapshot
    const groupLog = log.group(group)
    // A stopped node leaves the rest to its next start, as a crash does.
    const unlessStopped = (next: Callback): Callback => {
      return (error) => {
        if (!applier.stopped) next(error)
      }
    }
    return [
      // R10, step 2: once this record is durable, a restart completes the install.
      (next) => this.#record(snapshot, unlessStopped(next)),
      // Step 3: the manifest, which replaces the store's contents, and then the state in memory.
      (next) => store.install(manifest, unlessStopped(next)),
      (next) => next(tryLoadAppliedState({ store, engine, configuration })),
      syncStep(() => applier.reset(index)),
      syncStep(() => core.snapshotInstalled({ index, term, confState: configuration.confState })),
      // Step 4: the record is obsolete.
      syncStep(() => groupLog.installed(index)),
      syncStep(() => log.flush()),
      syncStep(() => this.receiver.finished(true)),
      // Notifies local listeners and waiters, which never saw the changes between the two states.
      syncStep(() => effects.reset()),
      syncStep(() => clients.adoptSession()),
      syncStep(() => clients.resolveFromDedupeTable(index, clock.monotonicMs())),
      syncStep(() => clients.applied(index)),
      syncStep(() => entries.persistLevel()),
      syncStep(() => onChange()),
      syncStep(() => schedule()),
      syncStep(() => logger.info('Installed a snapshot', { event: 'snapshot_installed', index, term })),
    ]
  }

  #record(snapshot: ReceivedSnapshot, next: Callback): void {
    const { log, group } = this.#options
    const { core } = this.#parts
    const commitIndex = Math.max(core.commitIndex, snapshot.index)
    log.group(group).install(snapshot, { ...core.hardState, commitIndex }, () => next(null))
    log.flush()
  }
}

/** A step that is done when it returns. */
function syncStep(work: () => void): CallbackStep {
  return (next) => {
    work()
    next(null)
  }
}

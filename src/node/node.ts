/**
 * A node: takes part in formation (R8) over its opened storage and transport, and then runs its replica.
 * Implements the internal call for the doors from the first moment on: until the node is formed commands wait.
 */

import type { Accounts } from '../api/accounts.ts'
import { NO_BACKUPS } from '../api/backup-metrics.ts'
import type { Waiting } from '../api/blocking.ts'
import type {
  AdminRequest,
  EffectsListener,
  ExecuteDone,
  ExecuteOptions,
  Executor,
  Measurements,
  NodeStatus,
  Position,
  Session,
} from '../api/execute.ts'
import type { SnapshotDone, SnapshotOptions } from '../api/listing.ts'
import type { LiveQueries } from '../api/live.ts'
import type { SqlExecutor } from '../api/sql.ts'
import type { Watch, WatchOptions } from '../api/watch.ts'
import type { BackupSources } from '../backup/source.ts'
import type { SettingName } from '../engine/cluster/settings.ts'
import { commandTable } from '../engine/commands/command-table.ts'
import type { KvEngine } from '../engine/engine.ts'
import { assert } from '../lib/assert.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { Command } from '../protocol/commands.ts'
import type { OrderedSession } from '../replica/clients/pending.ts'
import { type RandomPlace, randomPlace } from '../replica/clients/random-key.ts'
import { refusalOf } from '../replica/members/admission.ts'
import { formingStatus, type NodeIdentity, nodeStatus, positionOf } from '../replica/status.ts'
import { openReplicaHost, type ReplicaHost } from '../replica/supervisor.ts'
import type { Connection } from '../transport/network.ts'
import { FrameType, type PeerInfo, type Transport } from '../transport/types.ts'
import type { FormationResult } from './bootstrap/bootstrap.ts'
import { compareClusterFlag } from './bootstrap/bootstrap-status.ts'
import { decodeInvitation } from './bootstrap/invitation.ts'
import { measurements } from './measurements.ts'
import { helloOf } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import { GROUP, type NodeBasis, NodeParts } from './node-parts.ts'
import type { NodeStorage } from './node-storage.ts'

/** What is left then has an outcome that nobody here will know. */
const SETTLE_MS = 1_000

export class Node implements Executor {
  readonly commands = commandTable
  readonly #basis: NodeBasis
  readonly #options: NodeOptions
  readonly #storage: NodeStorage
  readonly #transport: Transport
  readonly #parts: NodeParts
  #formed: FormationResult | null = null
  #host: ReplicaHost | null = null
  /** Where clients reach the doors. */
  #addresses: Pick<NodeIdentity, 'redisAddress' | 'httpAddress'>
  #nextSession = 1
  #stopped = false

  /** Made by openNode() (open-node.ts). */
  constructor(basis: NodeBasis) {
    const { redisAddress, httpAddress } = basis.options.settings
    this.#basis = basis
    this.#options = basis.options
    this.#storage = basis.storage
    this.#transport = basis.transport
    this.#addresses = { redisAddress, httpAddress }
    this.#parts = new NodeParts(basis, {
      host: () => this.#host,
      lack: () => this.status().reasons[0],
      status: () => this.status(),
      execute: (command, options, done) => this.execute(command, options, done),
      openSession: () => this.openSession(),
      formed: (result) => this.#onFormed(result),
    })
  }

  start(): void {
    this.#parts.formation.start()
  }

  /** The replica once the node is formed; for the server's shutdown and for checkers. */
  get host(): ReplicaHost | null {
    return this.#host
  }

  /** The applied state; for checkers. */
  get engine(): KvEngine {
    return this.#parts.engine
  }

  /** Log, store and folder; for checkers. */
  get storage(): NodeStorage {
    return this.#storage
  }

  get peerPort(): number {
    return this.#transport.port
  }

  /** The doors are open: where clients reach them. */
  setAddresses(redisAddress: string, httpAddress: string): void {
    this.#addresses = { redisAddress, httpAddress }
    this.#announce()
  }

  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    if (this.#host !== null && !this.#stopped) this.#host.execute(command, options, done)
    else this.#parts.early.take(command, options, done)
  }

  get sql(): SqlExecutor {
    return this.#parts.sql
  }

  get accounts(): Accounts {
    return this.#parts.accounts
  }

  get scheduler(): Scheduler {
    return this.#basis.scheduler
  }

  get live(): LiveQueries {
    return this.#parts.live
  }

  openSession(): Session {
    const id = this.#nextSession++
    const session: OrderedSession = { id, closed: false, lastWrite: 0, newestWrite: null, reads: [] }
    return session
  }

  closeSession(session: Session): void {
    session.closed = true
    this.#parts.waiting.leave(session)
  }

  get waiting(): Waiting {
    return this.#parts.waiting
  }

  listen(listener: EffectsListener): () => void {
    return this.#parts.effects.listen(listener)
  }

  wantNotices(classes: number): void {
    this.#parts.engine.wantNotices(classes)
  }

  setting(name: SettingName): string | null {
    return this.#parts.engine.setting(name)
  }

  status(): NodeStatus {
    const identity = this.#identity()
    const host = this.#host
    if (host === null) return formingStatus(identity, this.#parts.formation.status().reasons)
    const nowMs = this.#options.seams.clock.monotonicMs()
    const { replica, space, leaving } = host
    const transport = this.#transport
    return nodeStatus({
      ...this.#storage,
      identity,
      replica,
      engine: this.#parts.engine,
      space,
      transport,
      timing: this.#options.settings.timing,
      nowMs,
      leaving,
    })
  }

  position(): Position {
    return positionOf(this.#basis.self.name, this.#parts.engine, this.#host?.replica ?? null)
  }

  openSnapshot(options: SnapshotOptions, done: SnapshotDone): void {
    this.#parts.listings.open(options, done)
  }

  get backups(): BackupSources {
    return this.#parts.backups
  }

  watch(options: WatchOptions, onReady: () => void): Watch | null {
    return this.#parts.watches.open(options, onReady)
  }

  randomPlace(database: number, fraction: number): RandomPlace {
    return randomPlace({ engine: this.#parts.engine, store: this.#storage.store }, database, fraction)
  }

  get oldestWatchRevision(): number {
    return this.#parts.watches.history.oldestRevision
  }

  measurements(): Measurements {
    const { watches, schedule } = this.#parts
    const replica = this.#host?.replica ?? null
    return measurements(this.#storage.log, this.#transport, watches, replica, schedule?.figures ?? NO_BACKUPS)
  }

  /** A place for backups does not answer, and an ordinary end of the process would wait for it. */
  get isHeldUp(): boolean {
    return this.#parts.schedule?.isHanging === true
  }

  takeExecutedMs(): number {
    return this.#parts.engine.takeExecutedMs()
  }

  admin(request: AdminRequest, done: (error: string | null) => void): void {
    if (this.#host === null) return done('this node is not a member of a cluster yet')
    this.#parts.adminDesk.request(request, done)
  }

  replicasHolding(session: Session): number {
    return this.#host?.replicasHolding(session.lastWrite) ?? 0
  }

  shutdown(now: boolean): void {
    this.#options.onShutdown(now)
  }

  /** R17, first step: leadership goes to another node if one can take it within `waitMs`. */
  leave(waitMs: number, done: () => void): void {
    if (this.#host === null) return done()
    this.#parts.schedule?.leave()
    this.#host.leave(waitMs, done)
  }

  /** R17, last step: answers what is left, archives the rest of the log, closes every connection and file. */
  close(done: () => void): void {
    const close = (): void => {
      this.#stopped = true
      this.#parts.early.close()
      this.#parts.formation.stop()
      this.#host?.stop()
      this.#transport.close(() => this.#storage.close(done))
    }
    this.#settleWaiting(() => {
      const { schedule } = this.#parts
      if (schedule === null) close()
      else schedule.stop(close)
    })
  }

  /** What is under way for clients that wait becomes a reply or goes back first, if that comes soon. */
  #settleWaiting(done: () => void): void {
    let isOver = false
    const goOn = (): void => {
      if (isOver) return
      isOver = true
      done()
    }
    this.#parts.waiting.close(goOn)
    if (!isOver) this.#options.seams.clock.setTimer(SETTLE_MS, goOn)
  }

  /** R4's last resort: other nodes see this one gone. */
  closeSockets(): void {
    this.#transport.close(() => {})
  }

  /** A connection of another node that came through another door. */
  acceptPeer(connection: Connection): void {
    this.#transport.accept(connection)
  }

  /** Why a peer is refused, or null. */
  admit(peer: PeerInfo): string | null {
    const host = this.#host
    return host === null ? null : refusalOf(peer, host.replica.configuration, this.#parts.engine.engineLevel)
  }

  onFrame(from: PeerInfo, type: FrameType, group: number, payload: Buffer): void {
    if (this.#stopped) return
    switch (type) {
      case FrameType.formation:
        return this.#parts.formation.receive(from, payload)
      case FrameType.invite:
        return this.#onInvitation(payload)
      case FrameType.admin:
        return this.#parts.adminDesk.onRequest(from.peerId, payload)
      case FrameType.adminReply:
        return this.#parts.adminDesk.onReply(payload)
      case FrameType.files:
        return this.#host?.files.receive(from.peerId, payload)
      default:
        if (group === GROUP) this.#host?.replica.onFrame(from, type, payload)
    }
  }

  onPeer(): void {
    this.#parts.formation.peerSeen()
    this.#host?.peerSeen()
  }

  onControlLost(peer: number): void {
    this.#host?.replica.onControlLost(peer)
    this.#parts.adminDesk.connectionLost(peer)
  }

  #onInvitation(payload: Buffer): void {
    const invitation = decodeInvitation(payload)
    if (invitation === null || !this.#parts.formation.join(invitation.clusterId, invitation.founders)) {
      this.#options.logger.warn('Refused an invitation to a cluster', { clusterId: invitation?.clusterId })
    }
  }

  #onFormed(result: FormationResult): void {
    if (this.#stopped) return
    assert(this.#formed === null, () => `Formed ${result.clusterId} after ${this.#formed?.clusterId}`)
    const { logger } = this.#options
    this.#formed = result
    logger.info('The cluster is formed', {
      clusterId: result.clusterId,
      founders: result.members.map((member) => member.name).join(','),
    })
    this.#announce()
    this.#host = openReplicaHost(this.#parts.hostOptions(result))
    if (this.#host === null) return
    this.#parts.scheduleBackups(result.clusterId, this.#host, this)
    this.#parts.effects.reset()
    this.#checkList(this.#host)
    this.#parts.early.release((command, options, done) => this.execute(command, options, done))
  }

  /**
   * R8: another --cluster list than the committed configuration is worth a warning; some are a mistake that must not
   * go on.
   */
  #checkList(host: ReplicaHost): void {
    const { settings, logger, onFatal } = this.#options
    if (this.#storage.store.manifestIndex === 0 && host.replica.core.commitIndex === 0) return
    const { members, former } = host.replica.configuration
    const { warnings, refusal } = compareClusterFlag(settings.cluster, members, this.#basis.self, former)
    for (const warning of warnings) logger.warn(warning)
    if (refusal === null) return
    // A node that joined later may stand before the entry that made it a member: only a founder was one from the start.
    const { peerId } = this.#basis.self
    const isFounder = this.#formed?.members.some((member) => member.peerId === peerId) === true
    if (isFounder || host.replica.configuration.contains(peerId)) onFatal(new Error(refusal))
    else logger.warn(refusal)
  }

  #identity(): NodeIdentity {
    const { self, bootId } = this.#basis
    return {
      self,
      bootId,
      clusterId: this.#formed?.clusterId ?? '',
      version: this.#options.version,
      machine: this.#options.machine ?? null,
      redisAddress: this.#addresses.redisAddress,
      httpAddress: this.#addresses.httpAddress,
    }
  }

  #announce(): void {
    const { self, bootId } = this.#basis
    const settings = { ...this.#options.settings, ...this.#addresses }
    this.#transport.setHello(helloOf(self, bootId, this.#formed?.clusterId ?? '', settings))
  }
}

/**
 * Makes the parts of a node that stand before it is formed, connects them, and says of what its replica is made once it
 * is. What calls of the doors and events of the transport mean is in node.ts.
 */

import type { ExecuteDone, ExecuteOptions, NodeStatus, Session } from '../api/execute.ts'
import { BackupSchedule, type ScheduledNode } from '../backup/schedule.ts'
import { BackupSources } from '../backup/source.ts'
import { KvEngine } from '../engine/engine.ts'
import { CollectionIds } from '../engine/keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../engine/level.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { Command } from '../protocol/commands.ts'
import { entryChecksum } from '../protocol/entry.ts'
import { limits } from '../protocol/limits.ts'
import type { Member } from '../protocol/members.ts'
import type { QueryHost } from '../query/host.ts'
import { LiveHub } from '../query/live/live-hub.ts'
import { SqlDesk } from '../query/query-service.ts'
import { EMPTY_CONF } from '../raft/membership.ts'
import { EarlyCommands } from '../replica/clients/early-commands.ts'
import { EffectsHub } from '../replica/effects-hub.ts'
import { AdminDesk } from '../replica/members/admin-service.ts'
import type { ReplicaHost, ReplicaHostOptions } from '../replica/supervisor.ts'
import { AccountDesk } from '../services/accounts/account-service.ts'
import { WaitingRoom } from '../services/blocking/blocked-clients.ts'
import { waitingHost } from '../services/blocking/host.ts'
import { Listings } from '../services/listings.ts'
import { WatchHistory } from '../services/watches/watch-history.ts'
import { WatchHub } from '../services/watches/watch-hub.ts'
import { FrameType, type Transport } from '../transport/types.ts'
import type { FormationResult } from './bootstrap/bootstrap.ts'
import { FormationDriver } from './bootstrap/bootstrap-driver.ts'
import { Discovery } from './bootstrap/discovery.ts'
import { encodeInvitation } from './bootstrap/invitation.ts'
import { directoryOf } from './bootstrap/seed-directory.ts'
import { lowSpaceBytes } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import type { NodeStorage } from './node-storage.ts'

export const GROUP = 0

/** What a process of a node has from its start on. */
export interface NodeBasis {
  readonly options: NodeOptions
  readonly scheduler: Scheduler
  readonly storage: NodeStorage
  readonly transport: Transport
  readonly self: Member
  readonly bootId: string
}

/** What the parts ask of the node, or tell it. */
export interface NodeCalls {
  /** The replica with what runs beside it; null until the node is formed. */
  host(): ReplicaHost | null
  /** What this node lacks, in words. */
  lack(): string | undefined
  status(): NodeStatus
  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void
  openSession(): Session
  formed(result: FormationResult): void
}

export class NodeParts {
  readonly engine: KvEngine
  readonly effects: EffectsHub
  readonly watches: WatchHub
  readonly listings: Listings
  readonly backups: BackupSources
  readonly sql: SqlDesk
  readonly live: LiveHub
  readonly accounts: AccountDesk
  readonly waiting: WaitingRoom
  /** Null when this node was told a list, or nothing. */
  readonly discovery: Discovery | null
  readonly formation: FormationDriver
  readonly adminDesk: AdminDesk
  readonly early: EarlyCommands
  /** Null before the node is formed, and where no backups can be asked for. */
  schedule: BackupSchedule | null = null
  readonly #basis: NodeBasis

  constructor(basis: NodeBasis, node: NodeCalls) {
    const { settings, seams, logger } = basis.options
    const { store, log } = basis.storage
    this.#basis = basis
    const ids = new CollectionIds(settings.collectionShape)
    this.engine = new KvEngine(store, () => seams.clock.monotonicMs(), settings.engineLevel, ids)
    this.effects = new EffectsHub(this.engine)
    this.watches = new WatchHub({
      scheduler: basis.scheduler,
      history: new WatchHistory(settings.watchHistoryBytes),
      engine: this.engine,
    })
    this.effects.listen(this.watches)
    const reading = {
      scheduler: basis.scheduler,
      engine: this.engine,
      store,
      nowMs: (): number => node.host()?.replica.time.staleMs() ?? 0,
      execute: (command: Command, options: ExecuteOptions, done: ExecuteDone): void =>
        node.execute(command, options, done),
      atBoundary: (deadlineMs: number, done: (inTime: boolean) => void): void =>
        node.host()?.atBoundary(deadlineMs, done),
    }
    this.listings = new Listings(reading)
    this.accounts = new AccountDesk({
      ...reading,
      clock: seams.clock,
      random: seams.random.fork('accounts'),
      work: seams.passwordWork,
    })
    this.effects.listen(this.accounts)
    this.backups = new BackupSources({
      ...reading,
      clock: seams.clock,
      persist: (done) => node.host()?.persist(done),
      checksumOf: (index, done) =>
        log
          .group(GROUP)
          .read(index, index + 1, 1, (_error, [entry]) =>
            done(entry === undefined ? null : entryChecksum(entry)),
          ),
      origin: () => {
        const { clusterId, name, version } = node.status()
        return { clusterId, node: name, version }
      },
    })
    const querying: QueryHost = {
      ...reading,
      clock: seams.clock,
      accounts: this.accounts,
      status: () => node.status(),
      onBug: (error: Error): void =>
        logger.error('A statement met a mistake in this program', { stack: error.stack }),
      files: () => node.host()?.files ?? null,
      live: () => this.live.list(),
    }
    this.sql = new SqlDesk(querying)
    this.live = new LiveHub(querying)
    this.effects.listen(this.live)
    this.waiting = this.#makeWaiting(node)
    this.effects.listen(this.waiting)
    const { discovery = null } = settings
    this.discovery = discovery === null ? null : new Discovery({ ...seams, ...discovery })
    this.formation = this.#makeFormation(node)
    this.adminDesk = this.#makeAdminDesk(node)
    this.early = new EarlyCommands(seams.clock, settings.timing.holdMs, () => node.lack())
  }

  #makeWaiting(node: NodeCalls): WaitingRoom {
    return new WaitingRoom(
      waitingHost({
        clock: this.#basis.options.seams.clock,
        execute: (command, options, done) => node.execute(command, options, done),
        openSession: () => node.openSession(),
        physicalDatabase: (database) => this.engine.physicalDatabase(database),
        submit: (command, done) => node.host()?.submitOwn(command, done, true),
      }),
    )
  }

  #makeFormation(node: NodeCalls): FormationDriver {
    const { options, storage, transport, self } = this.#basis
    const { settings, seams, logger } = options
    return new FormationDriver({
      self,
      listed: settings.cluster.filter(({ name }) => name !== ''),
      directory: directoryOf(self, settings.cluster, settings.discovery?.expect ?? null),
      discovery: this.discovery,
      record: storage.formation,
      ...seams,
      dataFolder: settings.folder,
      transport,
      logger,
      beginLog: storage.beginLog,
      onFormed: (result) => node.formed(result),
    })
  }

  #makeAdminDesk(node: NodeCalls): AdminDesk {
    const { options, transport, self } = this.#basis
    return new AdminDesk({
      clock: options.seams.clock,
      self: self.peerId,
      leader: () => node.host()?.replica.core.leader ?? 0,
      send: (to, payload) => transport.send(to, 'control', FrameType.admin, GROUP, [payload]),
      reply: (to, payload) => transport.send(to, 'control', FrameType.adminReply, GROUP, [payload]),
      perform: (request, done) => node.host()?.admin(request, done),
    })
  }

  /** Where members may be that are not where the cluster knows them. */
  #places(): Pick<ReplicaHostOptions, 'listed' | 'movedRemedy'> {
    const { discovery } = this
    const { cluster } = this.#basis.options.settings
    if (discovery === null) {
      const remedy = 'when members have other addresses now, start them with a --cluster list of the new ones'
      return { listed: () => cluster, movedRemedy: () => remedy }
    }
    return {
      listed: () => discovery.addresses().map((address) => ({ name: '', address })),
      movedRemedy: () =>
        discovery.problem || `when it has another address now, ${discovery.name} must lead there`,
    }
  }

  get #lowSpaceBytes(): number {
    const { settings } = this.#basis.options
    return settings.lowSpaceBytes > 0 ? settings.lowSpaceBytes : lowSpaceBytes(settings)
  }

  /** The node is formed: from now on it makes backups by itself, if it is told to. */
  scheduleBackups(clusterId: string, host: ReplicaHost, node: ScheduledNode): void {
    const { options, storage } = this.#basis
    const { settings, seams, logger } = options
    if (settings.backups === undefined) return
    this.schedule = new BackupSchedule({
      plan: settings.backups,
      clusterId,
      group: GROUP,
      clock: seams.clock,
      random: seams.random.fork('backups'),
      disk: seams.disk,
      logger,
      folder: settings.folder,
      lowSpaceBytes: this.#lowSpaceBytes,
      log: storage.log,
      engine: this.engine,
      host,
      node,
    })
    this.schedule.start()
  }

  /** Of what the replica of the cluster that was formed is made. */
  hostOptions({ clusterId, members }: FormationResult): ReplicaHostOptions {
    const { options, storage, transport, self, bootId } = this.#basis
    const { seams, settings, logger, onFatal, onDead } = options
    return {
      group: GROUP,
      self,
      bootId,
      clock: seams.clock,
      random: seams.random.fork('replica'),
      log: storage.log,
      store: storage.store,
      trace: storage.trace,
      engine: this.engine,
      effects: this.effects,
      transport,
      logger,
      initial: { confState: { ...EMPTY_CONF, voters: members.map(({ peerId }) => peerId) }, members },
      trailingLogBytes: settings.trailingLogBytes,
      archivedIndex: () => this.schedule?.freeIndex ?? Number.POSITIVE_INFINITY,
      slicedReplyBytes: settings.clientBytes ?? limits.clientBytes,
      timing: settings.timing,
      confirmOutageUntil: settings.confirmOutageUntil ?? 0,
      ...(settings.coreLimits === undefined ? {} : { coreLimits: settings.coreLimits }),
      engineLevelMax: settings.engineLevel ?? ENGINE_LEVEL,
      clusterId,
      disk: seams.disk,
      damage: storage.damage,
      folder: settings.folder,
      storageRoot: settings.storageRoot,
      fileJobs: seams.fileJobs ?? seams.jobs,
      ...(settings.fileLimits === undefined ? {} : { fileLimits: settings.fileLimits }),
      lowSpaceBytes: this.#lowSpaceBytes,
      endBackups: () => this.backups.letGo(),
      onFatal,
      onDead,
      ...this.#places(),
      tellLeader: (move, done) => this.adminDesk.request(move, done),
      onPeers: (peers, present) => {
        transport.setPeers(peers)
        this.formation.setMembers(present)
      },
      invite: (peer) => {
        const payload = encodeInvitation({ clusterId, founders: members })
        transport.send(peer, 'control', FrameType.invite, GROUP, [payload])
      },
    }
  }
}

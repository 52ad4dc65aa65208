/**
 * Bootstrap driver: performs the I/O of the bootstrap state machine (bootstrap.ts), with a timer, the transport and the
 * file `formation` in the data directory. Until the cluster is bootstrapped it owns the transport's peer list. After
 * that it only answers nodes that are still looking for a cluster.
 */

import type { Clock, Timer } from '../../lib/clock.ts'
import { codedError } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import type { Member } from '../../protocol/members.ts'
import { readFileIfPresent, writeFileAtomically } from '../../storage/atomic-file.ts'
import type { Callback, Disk } from '../../storage/disk.ts'
import { type CallbackStep, steps } from '../../storage/steps.ts'
import { FrameType, type PeerInfo, type Transport } from '../../transport/types.ts'
import { Bootstrap, type BootstrapOutput, type BootstrapResult, isMember } from './bootstrap.ts'
import {
  type BootstrapRecord,
  decodeBootstrapFile,
  decodeBootstrapMessage,
  encodeBootstrapFile,
  encodeBootstrapMessage,
  type ListedNode,
} from './bootstrap-record.ts'
import { type BootstrapStatus, bootstrapStatus } from './bootstrap-status.ts'
import type { DnsDiscovery } from './discovery.ts'
import type { SeedDirectory } from './seed-directory.ts'

const TICK_MS = 200
/** Nodes that start together find each other within this time, so missing nodes are not logged earlier. */
const WARN_AFTER_MS = 2_000
/** DNS discovery takes longer, because the records appear as the nodes start. */
const DISCOVERY_WARN_AFTER_MS = 10_000
/** An unchanged reason is logged again after this time. */
const LOG_AGAIN_MS = 30_000

export interface BootstrapDriverOptions {
  readonly self: Member
  /** The --cluster list; empty = a cluster of one. */
  readonly listed: readonly ListedNode[]
  /** Set if only addresses were listed, or if DNS provides them. */
  readonly directory?: SeedDirectory | null
  /** The source of the seed directory's addresses, if they were not listed. */
  readonly discovery?: DnsDiscovery | null
  /** The --shards flag. */
  readonly shards?: number
  /** From loadBootstrapRecord(). */
  readonly record: BootstrapRecord | null
  readonly disk: Disk
  readonly dataFolder: string
  readonly clock: Clock
  readonly transport: Transport
  readonly logger: Logger
  /** Makes a first record of the log durable. This precedes bootstrap, so a member without a log must have lost it. */
  readonly beginLog: (done: () => void) => void
  /** M1: durably gives the directory a format version that binaries without shards refuse. */
  readonly markSharded: CallbackStep
  /** Called once, within start() if the disk already has the result. The hello must then carry the cluster id. */
  readonly onBootstrapped: (result: BootstrapResult) => void
}

/**
 * Loads the record of earlier starts; null on the first start. Fails if the file is damaged or belongs to another node,
 * because guessing here could bootstrap a second cluster.
 */
export function loadBootstrapRecord(
  disk: Disk,
  dataFolder: string,
  self: Member,
  done: Callback<BootstrapRecord | null>,
): void {
  const path = fileIn(dataFolder)
  readFileIfPresent(disk, path, (error, bytes) => {
    if (error !== null || bytes === null) return done(error, null)
    const record = decodeBootstrapFile(bytes)
    const fault = typeof record === 'string' ? record : ownerMismatch(record, self)
    if (fault !== null)
      done(codedError('CORRUPT', `Cannot use ${path}: ${fault}. Restore it, or replace this node`), null)
    else done(null, record as BootstrapRecord)
  })
}

function ownerMismatch(record: BootstrapRecord, self: Member): string | null {
  if (record.state === 'joined' || isMember(self, record.members)) return null
  return `it does not belong to this data directory (node ${self.name}, incarnation ${self.incarnation})`
}

function fileIn(dataFolder: string): string {
  return `${dataFolder}/formation`
}

export class BootstrapDriver {
  readonly #options: BootstrapDriverOptions
  readonly #bootstrap: Bootstrap
  /** The addresses last given to the transport. */
  #dialled = ''
  #timer: Timer | null = null
  #isStopped = false
  /** When it began gathering, or accepted a member set. */
  #sinceMs = 0
  #logged = ''
  #loggedMs = -Infinity

  constructor(options: BootstrapDriverOptions) {
    this.#options = options
    this.#bootstrap = new Bootstrap(options)
  }

  /** Dials the listed nodes unless the cluster exists. onBootstrapped may be called within this call. */
  start(): void {
    const bootstrap = this.#bootstrap
    if (!bootstrap.isFormed) {
      this.#refreshSeeds()
      this.#dial()
    }
    this.#sinceMs = this.#nowMs()
    bootstrap.start(this.#sinceMs)
    this.#performOutputs()
    if (!bootstrap.isFormed) this.#schedule()
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  /** For transport.onPeer: sends this node's state to a new peer at once. */
  peerSeen(): void {
    if (this.#bootstrap.isFormed) return
    this.#refreshSeeds()
    this.#bootstrap.tick(this.#nowMs())
    this.#performOutputs()
  }

  /** For frames of type `formation`. */
  receive(from: PeerInfo, payload: Buffer): void {
    const message = decodeBootstrapMessage(payload)
    if (message === null) return
    this.#bootstrap.receive(from, message, this.#nowMs())
    this.#performOutputs()
  }

  /**
   * Handles a leader's invitation. Returns false if this node cannot join that cluster; if it returns true,
   * onBootstrapped will be called or has been.
   */
  join(clusterId: string, initialMembers: readonly Member[], shards = 0): boolean {
    const canJoin = this.#bootstrap.join(clusterId, initialMembers, shards)
    this.#performOutputs()
    return canJoin
  }

  /** Called whenever the committed configuration changes. Nodes outside the cluster derive their advice from it. */
  setMembers(members: readonly Member[]): void {
    this.#bootstrap.setMembers(members)
  }

  status(): BootstrapStatus {
    const { discovery = null } = this.#options
    return bootstrapStatus(this.#bootstrap, this.#nowMs(), discovery)
  }

  #nowMs(): number {
    return this.#options.clock.monotonicMs()
  }

  #schedule(): void {
    this.#timer = this.#options.clock.setTimer(TICK_MS, () => {
      if (this.#bootstrap.isFormed) return
      this.#refreshSeeds()
      this.#bootstrap.tick(this.#nowMs())
      this.#performOutputs()
      this.#logReasons()
      this.#schedule()
    })
  }

  /** Learns which nodes are at the seed addresses, if only addresses were listed. */
  #refreshSeeds(): void {
    const { directory } = this.#bootstrap
    if (directory === null) return
    const { discovery, transport } = this.#options
    if (discovery) directory.replaceAddresses(discovery.addresses(), this.#nowMs())
    for (const address of directory.toDial()) directory.note(address, transport.peerAt(address))
    this.#bootstrap.learn(this.#nowMs())
    this.#dial()
  }

  #dial(): void {
    // An address from DNS can pass to another node, and several addresses may lead to one node.
    const isLoose = this.#bootstrap.directory?.expected != null
    const addresses = this.#bootstrap
      .addresses()
      .map(({ name, address }) => (isLoose ? { name: '', address, isSpare: true } : { name, address }))
    const text = JSON.stringify(addresses)
    if (text === this.#dialled) return
    this.#dialled = text
    this.#options.transport.setPeers(addresses)
  }

  #performOutputs(): void {
    if (this.#isStopped) return
    for (const output of this.#bootstrap.takeOutputs()) this.#perform(output)
  }

  #perform(output: BootstrapOutput): void {
    const { transport } = this.#options
    switch (output.kind) {
      case 'persist':
        return this.#persist(output.record)
      case 'announce':
        return this.#announce(encodeBootstrapMessage(output.message))
      case 'reply': {
        const payload = encodeBootstrapMessage(output.message)
        transport.send(output.to, 'control', FrameType.formation, 0, [payload])
        return
      }
      case 'formed':
        return this.#options.onBootstrapped(output.result)
    }
  }

  /** Uses the connections that this node dialled, or else inbound ones. */
  #announce(payload: Buffer): void {
    const { transport } = this.#options
    const peers = transport.peers()
    for (const { name, address } of this.#bootstrap.addresses()) {
      if (transport.sendTo(address, FrameType.formation, payload)) continue
      const peer = peers.find(({ info }) => info.name === name)
      if (peer !== undefined) transport.send(peer.info.peerId, 'control', FrameType.formation, 0, [payload])
    }
  }

  /** Retries until it succeeds. Nothing is announced before it is durable, so an error only costs time. */
  #persist(record: BootstrapRecord): void {
    if (record.state === 'accepted') this.#write(record)
    else this.#options.beginLog(() => this.#write(record))
  }

  #write(record: BootstrapRecord): void {
    const { disk, dataFolder, logger, clock, markSharded } = this.#options
    const write: CallbackStep = (next) =>
      writeFileAtomically(disk, fileIn(dataFolder), encodeBootstrapFile(record), next)
    steps(record.shards === undefined ? [write] : [markSharded, write], (error) => {
      if (this.#isStopped) return
      if (error !== null) {
        logger.error('Cannot save the bootstrap state; retrying', {
          event: 'bootstrap_save_failed',
          error: error.message,
        })
        this.#timer?.cancel()
        this.#timer = clock.setTimer(TICK_MS, () => {
          this.#write(record)
          this.#schedule()
        })
        return
      }
      this.#sinceMs = this.#nowMs()
      this.#bootstrap.persisted(this.#sinceMs)
      this.#performOutputs()
    })
  }

  #logReasons(): void {
    const { state, reasons } = this.status()
    const nowMs = this.#nowMs()
    const isFinding = state === 'gathering' && this.#options.discovery != null
    const isUsual = state === 'gathering' || state === 'accepted'
    if (isUsual && nowMs - this.#sinceMs < (isFinding ? DISCOVERY_WARN_AFTER_MS : WARN_AFTER_MS)) return
    const text = reasons.join('; ')
    if (text === '' || (text === this.#logged && nowMs - this.#loggedMs < LOG_AGAIN_MS)) return
    this.#logged = text
    this.#loggedMs = nowMs
    for (const reason of reasons) this.#options.logger.warn(reason, { event: 'bootstrap_waiting' })
  }
}

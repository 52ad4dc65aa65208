/**
 * Opens a node in the order that crash recovery and formation need: storage with the formation record, the transport,
 * and then the node, which takes part in formation (R8) from there on.
 */
import { Scheduler } from '../lib/scheduler.ts'
import type { Member } from '../protocol/members.ts'
import { linkSilentMs } from '../replica/timing.ts'
import type { Callback } from '../storage/disk.ts'
import { isExpectedRefusal } from '../transport/refusal-reporter.ts'
import { openTransport } from '../transport/transport.ts'
import { formedClusterId } from './bootstrap/bootstrap-record.ts'
import { Node } from './node.ts'
import { helloOf } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import { type NodeStorage, openNodeStorage, selfMember } from './node-storage.ts'

const BOOT_ID_BYTES = 16

/** Opens everything; the node takes part in formation from then on and runs once it is formed. */
export function openNode(options: NodeOptions, done: Callback<Node>): void {
  const { seams, settings, logger, onFatal } = options
  const fail = (error: Error): void => done(error, undefined as never)
  const scheduler = new Scheduler(seams.clock)
  const storageOptions = { ...seams, ...settings, scheduler, node: settings.name, logger, onFatal }
  openNodeStorage(storageOptions, (error, storage) => {
    if (error !== null) return fail(error)
    new NodeOpening(options, scheduler, storage, selfMember(storage.dataFolder, settings.peerAddress)).run(
      done,
    )
  })
}

/** The last step of opening: the transport, whose handlers need the node and which the node needs. */
class NodeOpening {
  readonly #options: NodeOptions
  readonly #scheduler: Scheduler
  readonly #storage: NodeStorage
  readonly #self: Member

  constructor(options: NodeOptions, scheduler: Scheduler, storage: NodeStorage, self: Member) {
    this.#options = options
    this.#scheduler = scheduler
    this.#storage = storage
    this.#self = self
  }

  run(done: Callback<Node>): void {
    const { seams, settings, logger } = this.#options
    const bootId = seams.random.bytes(BOOT_ID_BYTES).toString('hex')
    const self = this.#self
    const early: Node[] = []
    openTransport(
      {
        network: seams.network,
        clock: seams.clock,
        random: seams.random.fork('transport'),
        listen: settings.peerListen,
        silentMs: linkSilentMs(settings.timing),
        hello: helloOf(self, bootId, formedClusterId(this.#storage.formation), settings),
        clusterSecret: settings.clusterSecret,
        ...(settings.clusterSecrets === undefined ? {} : { clusterSecrets: settings.clusterSecrets }),
        admit: (peer) => early[0]?.admit(peer) ?? null,
        handlers: {
          onFrame: (from, type, group, payload) => early[0]?.onFrame(from, type, group, payload),
          onPeer: () => early[0]?.onPeer(),
          onReconnected: (peer, lane) => early[0]?.host?.replica.onReconnected(peer, lane),
          onControlLost: (peer) => early[0]?.onControlLost(peer),
          onRefused: (remote, reason) => {
            // Of listed addresses it means a mistake in the list.
            const isUsual = settings.discovery != null && isExpectedRefusal(reason)
            logger[isUsual ? 'debug' : 'warn']('Refused a connection between nodes', { remote, reason })
          },
        },
      },
      (error, transport) => {
        if (error !== null) return this.#storage.close(() => done(error, undefined as never))
        const node = new Node({
          options: this.#options,
          scheduler: this.#scheduler,
          storage: this.#storage,
          transport,
          self,
          bootId,
        })
        early.push(node)
        node.start()
        done(null, node)
      },
    )
  }
}

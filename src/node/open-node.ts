/**
 * Node startup, in the order that crash recovery and bootstrap need: the storage with the bootstrap record, then the
 * transport, and then the node, which takes part in bootstrap (R8).
 */
import { Scheduler } from '../lib/scheduler.ts'
import { linkSilentMs } from '../replica/timing.ts'
import type { Callback } from '../storage/disk.ts'
import { isExpectedRefusal } from '../transport/refusal-reporter.ts'
import { openTransport } from '../transport/transport.ts'
import { bootstrappedClusterId } from './bootstrap/bootstrap-record.ts'
import { Node } from './node.ts'
import { helloOf } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import type { NodeResources } from './node-replicas.ts'
import { openNodeStorage, selfMember } from './node-storage.ts'

const BOOT_ID_BYTES = 16

/** Opens everything. The node serves commands once the cluster is bootstrapped. */
export function openNode(options: NodeOptions, done: Callback<Node>): void {
  const { seams, settings, logger, onFatal } = options
  const scheduler = new Scheduler(seams.clock)
  const storageOptions = { ...seams, ...settings, scheduler, node: settings.name, logger, onFatal }
  openNodeStorage(storageOptions, (error, storage) => {
    if (error === null) openPeers(options, { scheduler, storage }, done)
    else done(error, undefined)
  })
}

function openPeers(
  options: NodeOptions,
  { scheduler, storage }: Pick<NodeResources, 'scheduler' | 'storage'>,
  done: Callback<Node>,
): void {
  const { seams, settings, logger } = options
  const self = selfMember(storage.dataFolder, settings.peerAddress)
  const bootId = seams.random.bytes(BOOT_ID_BYTES).toString('hex')
  // The transport's handlers need the node, and the node needs the transport.
  let node: Node | null = null
  openTransport(
    {
      network: seams.network,
      clock: seams.clock,
      random: seams.random.fork('transport'),
      listen: settings.peerListen,
      silentMs: linkSilentMs(settings.timing),
      hello: helloOf(self, bootId, bootstrappedClusterId(storage.bootstrap), settings),
      clusterSecret: settings.clusterSecret,
      ...(settings.clusterSecrets === undefined ? {} : { clusterSecrets: settings.clusterSecrets }),
      admit: (peer) => node?.group.admit(peer) ?? null,
      handlers: {
        onFrame: (from, type, group, payload) => node?.onFrame(from, type, group, payload),
        onPeer: () => node?.onPeer(),
        onReconnected: (peer, lane) => {
          for (const group of node?.groups.all ?? []) group.onReconnected(peer, lane)
        },
        onControlLost: (peer) => {
          for (const group of node?.groups.all ?? []) group.onControlLost(peer)
        },
        onDialRefused: (reason, byPeer) => node?.group.onDialRefused(reason, byPeer),
        onRefused: (remote, reason) => {
          // With a fixed list of addresses, a refusal means that the list is wrong.
          const isUsual = settings.discovery != null && isExpectedRefusal(reason)
          logger[isUsual ? 'debug' : 'warn']('Refused a peer connection', {
            event: 'peer_refused',
            remote,
            reason,
          })
        },
      },
    },
    (error, transport) => {
      if (error !== null) return storage.close(() => done(error, undefined))
      node = new Node(options, { scheduler, storage, transport, self, bootId })
      node.start()
      done(null, node)
    },
  )
}

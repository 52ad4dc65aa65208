/**
 * Node reports (M24): what each node of a cluster with shards tells all others about itself, once a second. They guide
 * the balancer and fill the shard map. They are not replicated, so safety never depends on them.
 */
import type { PlacedReplica } from '../engine/shards/placement.ts'
import type { Clock } from '../lib/clock.ts'
import type { PeerId } from '../protocol/members.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'
import { FrameType, type Transport } from '../transport/types.ts'

const INTERVAL_MS = 1_000

export interface ReplicaReport {
  readonly shard: number
  readonly generation: number
  /** The term in which it leads; 0 if it does not. */
  readonly leaderTerm: number
  readonly appliedIndex: number
  readonly storeBytes: number
  /** The bytes of Raft snapshots that it has received since its node started. */
  readonly receivedBytes: number
}

export interface NodeSelfReport {
  readonly domain: string
  /** It has free disk space and no damaged files. */
  readonly isEligible: boolean
  readonly replicas: readonly ReplicaReport[]
}

export interface NodeReportsOptions {
  readonly self: PeerId
  readonly clock: Clock
  readonly transport: Transport
  readonly silenceMs: number
}

export class NodeReports {
  readonly #options: NodeReportsOptions
  readonly #reports = new Map<PeerId, NodeSelfReport>()
  #nextMs = 0

  constructor(options: NodeReportsOptions) {
    this.#options = options
  }

  /** The node's last report, however old. */
  of(node: PeerId): NodeSelfReport | undefined {
    return this.#reports.get(node)
  }

  replicaOf(shard: number, { node, generation }: PlacedReplica): ReplicaReport | undefined {
    return this.of(node)?.replicas.find((one) => one.shard === shard && one.generation === generation)
  }

  isReachable(node: PeerId, silenceMs = this.#options.silenceMs): boolean {
    const { self, clock, transport } = this.#options
    if (node === self) return true
    return transport.isConnected(node) && clock.monotonicMs() - transport.lastHeardMs(node) <= silenceMs
  }

  receive(from: PeerId, payload: Buffer): void {
    const frame = decodeJsonFrame<NodeSelfReport & { readonly kind: 'report' }>(payload)
    if (frame !== null) this.#reports.set(from, frame.header)
  }

  /** Something has changed that the others should hear of at the next tick. */
  sendSoon(): void {
    this.#nextMs = 0
  }

  tick(nowMs: number, makeReport: () => NodeSelfReport): void {
    if (nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    const { self, transport } = this.#options
    for (const node of this.#reports.keys())
      if (transport.lastHeardMs(node) === Number.NEGATIVE_INFINITY) this.#reports.delete(node)
    const report = makeReport()
    this.#reports.set(self, report)
    const chunks = encodeJsonFrame({ kind: 'report', ...report })
    for (const { info } of transport.peers())
      transport.send(info.peerId, 'control', FrameType.nodeReport, META_GROUP, chunks)
  }
}

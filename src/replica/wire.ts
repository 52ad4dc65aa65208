/**
 * Wire: encodes one group's frames and sends them on the right lane, and decodes and dispatches received ones. Votes,
 * heartbeats, refusals and ReadIndex rounds use the control lane and never wait behind data.
 */
import { assert } from '../lib/assert.ts'
import type { Logger } from '../lib/logger.ts'
import type { PeerId } from '../protocol/members.ts'
import { decodeMessage, encodeMessage } from '../raft/message-codec.ts'
import { isBulk, type Message } from '../raft/messages.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'
import { FrameType, type GroupTransport, type Lane, type PeerInfo } from '../transport/types.ts'
import type { SnapshotReply, SnapshotRequest } from './durable/snapshot-frames.ts'
import {
  decodeReadIndexRequest,
  decodeReadIndexResponse,
  decodeRefuse,
  encodeReadIndexRequest,
  encodeReadIndexResponse,
  encodeRefuse,
  type ForwardHeader,
  type ReadIndexRequest,
  type ReadIndexResponse,
  type RefuseReason,
} from './frames.ts'
import { type ClockFrame, decodeClockFrame, encodeClockFrame } from './time/clock-frames.ts'

/** The handlers for frames from other nodes. */
export interface WireHandlers {
  onMessage(message: Message): void
  onForward(from: PeerId, payload: Buffer): void
  onRefuse(header: ForwardHeader): void
  onReadRequest(from: PeerId, request: ReadIndexRequest): void
  onReadResponse(response: ReadIndexResponse): void
  onOpenSession(from: PeerId, bootId: string): void
  onClock(from: PeerId, frame: ClockFrame): void
  onSnapshotRequest(from: PeerId, request: SnapshotRequest): void
  onSnapshotReply(from: PeerId, reply: SnapshotReply, bytes: Buffer): void
}

export interface WireOptions {
  readonly group: number
  readonly self: PeerId
  readonly transport: GroupTransport
  readonly logger: Logger
  readonly handlers: WireHandlers
}

const FORWARD_QUEUE_BYTES = 1024 * 1024

/** Every send returns false if the frame was certainly not sent. */
export class Wire {
  readonly #options: WireOptions

  constructor(options: WireOptions) {
    this.#options = options
  }

  receive(from: PeerInfo, type: FrameType, payload: Buffer): void {
    const { handlers } = this.#options
    const { peerId } = from
    switch (type) {
      case FrameType.raft:
        return this.#message(from, payload)
      case FrameType.forward:
        return handlers.onForward(peerId, payload)
      case FrameType.refuse:
        return handlers.onRefuse(decodeRefuse(payload))
      case FrameType.readRequest:
        return handlers.onReadRequest(peerId, decodeReadIndexRequest(payload))
      case FrameType.readResponse:
        return handlers.onReadResponse(decodeReadIndexResponse(payload))
      case FrameType.openSession:
        return handlers.onOpenSession(peerId, payload.toString('utf8'))
      case FrameType.clock: {
        const frame = decodeClockFrame(payload)
        return frame === null ? this.#drop(from) : handlers.onClock(peerId, frame)
      }
      case FrameType.snapshot: {
        const frame = decodeJsonFrame<SnapshotRequest>(payload)
        return frame === null ? this.#drop(from) : handlers.onSnapshotRequest(peerId, frame.header)
      }
      case FrameType.snapshotReply: {
        const frame = decodeJsonFrame<SnapshotReply>(payload)
        return frame === null ? this.#drop(from) : handlers.onSnapshotReply(peerId, frame.header, frame.bytes)
      }
    }
  }

  message(message: Message): boolean {
    return this.#send(
      message.to,
      isBulk(message) ? 'bulk' : 'control',
      FrameType.raft,
      encodeMessage(message),
    )
  }

  forward(to: PeerId, chunks: readonly Buffer[]): boolean {
    return this.#send(to, 'bulk', FrameType.forward, chunks)
  }

  /** Beyond this, forwarded commands would only wait in the connection, where they cannot be taken back (R15). */
  isForwardCongested(to: PeerId): boolean {
    return this.#options.transport.queuedBytes(to, 'bulk') > FORWARD_QUEUE_BYTES
  }

  refuse(to: PeerId, header: ForwardHeader, reason: RefuseReason): boolean {
    return this.#send(to, 'control', FrameType.refuse, [encodeRefuse(header, reason)])
  }

  readRequest(to: PeerId, request: ReadIndexRequest): boolean {
    return this.#send(to, 'control', FrameType.readRequest, [encodeReadIndexRequest(request)])
  }

  readResponse(to: PeerId, response: ReadIndexResponse): boolean {
    return this.#send(to, 'control', FrameType.readResponse, [encodeReadIndexResponse(response)])
  }

  openSession(to: PeerId, bootId: string): boolean {
    return this.#send(to, 'control', FrameType.openSession, [Buffer.from(bootId)])
  }

  clock(to: PeerId, frame: ClockFrame): boolean {
    return this.#send(to, 'control', FrameType.clock, [encodeClockFrame(frame)])
  }

  snapshotRequest(to: PeerId, request: SnapshotRequest): boolean {
    return this.#send(to, 'control', FrameType.snapshot, encodeJsonFrame(request))
  }

  snapshotReply(to: PeerId, reply: SnapshotReply, bytes?: Buffer): boolean {
    return this.#send(to, 'bulk', FrameType.snapshotReply, encodeJsonFrame(reply, bytes))
  }

  #message(from: PeerInfo, payload: Buffer): void {
    const { group, self, handlers } = this.#options
    const message = decodeMessage(payload, group)
    if (message !== null && message.from === from.peerId && message.to === self) handlers.onMessage(message)
    else this.#drop(from)
  }

  #drop(from: PeerInfo): void {
    this.#options.logger.warn('Dropped a malformed frame from another node', {
      event: 'frame_dropped',
      from: from.name,
    })
  }

  #send(to: PeerId, lane: Lane, type: FrameType, chunks: readonly Buffer[]): boolean {
    assert(to !== this.#options.self, () => `A frame of type ${type} is addressed to this node itself`)
    return this.#options.transport.send(to, lane, type, this.#options.group, chunks)
  }
}

/**
 * Tunnel (M26): an ordered stream of messages in both directions, one of many on a connection between two nodes. Each
 * has its own flow control, so a client that does not read delays no other.
 */
import { readU32, writeU32 } from '../lib/bytes.ts'
import { limits } from '../protocol/limits.ts'
import type { PeerId } from '../protocol/members.ts'

/**
 * - `ended`: one side has called end(), and the other has been given all its messages.
 * - `unreachable`: no connection could be made, so nothing has arrived.
 * - `broken`: the connection was lost or this side has called destroy(). Any message may or may not have arrived.
 * - `reset`: the same, but the other side has called destroy().
 */
export type TunnelEnd = 'ended' | 'unreachable' | 'broken' | 'reset'

export interface Tunnel {
  readonly peer: PeerId
  /** False while messages wait for the other side. The sender should then wait for onDrain. */
  readonly hasRoom: boolean
  /** The bytes that this end holds, in both directions. */
  readonly bufferedBytes: number
  /** Queues one message of any size, which must not change afterward. It is dropped after the end. */
  send(chunks: readonly Buffer[]): void
  /** Each of these three replaces the previous handler. A message may be a view of a larger buffer. */
  onMessage(handler: (message: Buffer) => void): void
  onDrain(handler: () => void): void
  /** The side that has opened the tunnel gets repeated calls while the peer is silent. It may yet recover. */
  onSilence(handler: () => void): void
  /** Adds a handler. It is called once, whoever has closed the tunnel, and never within a call of a method here. */
  onClose(handler: (end: TunnelEnd) => void): void
  pause(): void
  resume(): void
  /** Sends what is queued and closes both directions. No message is received after the call. */
  end(): void
  destroy(): void
}

/** The first byte of a tunnel's frame. A long message is several `part` frames and a `message` frame. */
export const TunnelFrame = { open: 1, part: 2, message: 3, credit: 4, end: 5, reset: 6 } as const

/** The connection of a tunnel. */
export interface TunnelCarrier {
  readonly peer: PeerId
  /** Asks for calls of sendNext(), at once if there is room. */
  schedule(tunnel: TunnelStream): void
  send(id: number, kind: number, chunks: readonly Buffer[]): void
  forget(tunnel: TunnelStream): void
  defer(task: () => void): void
}

interface Fragment {
  readonly kind: number
  readonly chunks: readonly Buffer[]
  /** What it takes of the window. */
  readonly charge: number
}

const FRAGMENT_BYTES = 64 * 1024
/** The charge for a fragment's objects, which also bounds the number of small messages in a window. */
const FRAGMENT_OVERHEAD = 128

const ignore = (): void => {}

export class TunnelStream implements Tunnel {
  readonly id: number
  reportSilence: () => void = ignore
  readonly #carrier: TunnelCarrier
  #state: 'open' | 'ending' | 'closed' = 'open'
  #outgoing: Fragment[] = []
  #outgoingBytes = 0
  #credit: number = limits.tunnelWindowBytes
  /** What has arrived during a pause. */
  #incoming: Fragment[] = []
  #incomingBytes = 0
  /** The parts of an incomplete message. */
  #parts: Buffer[] = []
  /** The credit that the other side has not been given back yet. */
  #owed = 0
  #isPaused = false
  #needsDrain = false
  #onMessage: (message: Buffer) => void = ignore
  #onDrain: () => void = ignore
  readonly #onClose: ((end: TunnelEnd) => void)[] = []

  constructor(id: number, carrier: TunnelCarrier) {
    this.id = id
    this.#carrier = carrier
  }

  get peer(): PeerId {
    return this.#carrier.peer
  }

  get hasRoom(): boolean {
    return this.#state === 'open' && this.#outgoing.length === 0
  }

  get bufferedBytes(): number {
    return this.#outgoingBytes + this.#incomingBytes
  }

  onMessage(handler: (message: Buffer) => void): void {
    this.#onMessage = handler
  }

  onDrain(handler: () => void): void {
    this.#onDrain = handler
  }

  onSilence(handler: () => void): void {
    this.reportSilence = handler
  }

  onClose(handler: (end: TunnelEnd) => void): void {
    this.#onClose.push(handler)
  }

  /** Sends the first frame, on the side that opens the tunnel. */
  begin(): void {
    this.#outgoing.push({ kind: TunnelFrame.open, chunks: [], charge: 0 })
    this.#schedule()
  }

  send(chunks: readonly Buffer[]): void {
    if (this.#state !== 'open') return
    let fragment: Buffer[] = []
    let size = 0
    for (let chunk of chunks) {
      while (size + chunk.length > FRAGMENT_BYTES) {
        this.#queue(TunnelFrame.part, [...fragment, chunk.subarray(0, FRAGMENT_BYTES - size)], FRAGMENT_BYTES)
        chunk = chunk.subarray(FRAGMENT_BYTES - size)
        fragment = []
        size = 0
      }
      fragment.push(chunk)
      size += chunk.length
    }
    this.#queue(TunnelFrame.message, fragment, size)
    this.#schedule()
  }

  pause(): void {
    this.#isPaused = this.#state === 'open'
  }

  resume(): void {
    this.#isPaused = false
    if (this.#incoming.length > 0) this.#carrier.defer(() => this.#deliver())
  }

  end(): void {
    if (this.#state !== 'open') return
    this.#state = 'ending'
    // If both sides are ending, each needs the other's credit.
    this.resume()
    this.#outgoing.push({ kind: TunnelFrame.end, chunks: [], charge: 0 })
    this.#schedule()
  }

  destroy(): void {
    if (this.#state !== 'closed') this.#carrier.send(this.id, TunnelFrame.reset, [])
    this.close('broken')
  }

  /** Sends one fragment. Returns false if there is none, or no credit for it. */
  sendNext(): boolean {
    const [next] = this.#outgoing
    if (next === undefined || next.charge > this.#credit) return false
    this.#outgoing.shift()
    this.#outgoingBytes -= next.charge
    this.#credit -= next.charge
    this.#carrier.send(this.id, next.kind, next.chunks)
    if (next.kind === TunnelFrame.end) this.close('ended')
    else if (this.#needsDrain && this.hasRoom) this.#carrier.defer(() => this.#drained())
    return true
  }

  receive(kind: number, bytes: Buffer): void {
    if (kind === TunnelFrame.reset) return this.close('reset')
    if (kind === TunnelFrame.credit) {
      this.#credit += readU32(bytes, 0)
      return this.#carrier.schedule(this)
    }
    // A paused tunnel must not retain what else the connection has read.
    const chunk = this.#isPaused ? Buffer.from(bytes) : bytes
    const charge = bytes.length + FRAGMENT_OVERHEAD
    this.#incoming.push({ kind, chunks: [chunk], charge })
    this.#incomingBytes += charge
    // Everything has arrived, so the loss of the connection no longer matters.
    if (kind === TunnelFrame.end) this.#carrier.forget(this)
    this.#deliver()
  }

  close(end: TunnelEnd): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#outgoing = []
    this.#incoming = []
    this.#parts = []
    this.#outgoingBytes = 0
    this.#incomingBytes = 0
    this.#carrier.forget(this)
    this.#carrier.defer(() => {
      for (const handler of this.#onClose) handler(end)
      // V8 keeps the former entries of a long-lived Map until a full GC, so they must not retain their requests.
      this.#onClose.length = 0
      this.#onMessage = this.#onDrain = this.reportSilence = ignore
    })
  }

  #queue(kind: number, chunks: readonly Buffer[], size: number): void {
    const charge = size + FRAGMENT_OVERHEAD
    this.#outgoing.push({ kind, chunks, charge })
    this.#outgoingBytes += charge
  }

  #schedule(): void {
    this.#carrier.schedule(this)
    this.#needsDrain ||= !this.hasRoom
  }

  #drained(): void {
    if (!this.#needsDrain || !this.hasRoom) return
    this.#needsDrain = false
    this.#onDrain()
  }

  #deliver(): void {
    while (!this.#isPaused && this.#incoming.length > 0) {
      const { kind, chunks, charge } = this.#incoming.shift() as Fragment
      if (kind === TunnelFrame.end) return this.close('ended')
      this.#incomingBytes -= charge
      this.#giveCredit(charge)
      if (this.#state === 'ending') continue
      this.#parts.push(...chunks)
      if (kind === TunnelFrame.part) continue
      const parts = this.#parts.splice(0)
      this.#onMessage(parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts))
    }
  }

  #giveCredit(charge: number): void {
    this.#owed += charge
    if (this.#owed < limits.tunnelWindowBytes / 4) return
    const credit = Buffer.allocUnsafe(4)
    writeU32(credit, 0, this.#owed)
    this.#owed = 0
    this.#carrier.send(this.id, TunnelFrame.credit, [credit])
  }
}

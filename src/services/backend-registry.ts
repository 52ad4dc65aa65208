/**
 * The registry of this node's PostgreSQL connections, which also forwards cancellations to the other nodes (P24). The
 * upper bits of a process id come from its node's peer id, so any node knows where to send a request. Nodes may share
 * those bits, and then each of them gets it.
 */
import type { Backend, BackendKey, BackendSignal, Backends } from '../api/backends.ts'
import type { Principal } from '../api/execute.ts'
import { isAtLeast, ownerOf } from '../engine/accounts/account.ts'
import type { Clock } from '../lib/clock.ts'
import type { Random } from '../lib/random.ts'
import type { PeerId } from '../protocol/members.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'

/** A process id is a positive 32-bit integer: 10 bits for the node and 21 for the connection. */
const NODE_TAGS = 2 ** 10 - 1
const CONNECTION_BITS = 21
/** How long a CancelRequest waits for the other node. */
const DELIVERY_MS = 1_000

type BackendMessage =
  | ({ readonly kind: 'cancel'; readonly id: number } & BackendKey)
  | { readonly kind: 'delivered'; readonly id: number }
  | SignalMessage

interface SignalMessage {
  readonly kind: 'signal'
  readonly processId: number
  readonly action: BackendSignal
  /** The account whose connections may be signaled, or null for all. */
  readonly owner: string | null
}

export interface BackendRegistryOptions {
  readonly clock: Clock
  readonly random: Random
  readonly self: PeerId
  /** The other nodes that are connected. */
  readonly peers: () => readonly PeerId[]
  /** Returns false if the frame cannot be sent. */
  readonly send: (to: PeerId, chunks: readonly Buffer[]) => boolean
}

export class BackendRegistry implements Backends {
  readonly #options: BackendRegistryOptions
  readonly #backends = new Map<number, { readonly backend: Backend; readonly secret: number }>()
  /** By request id: called for each node that confirms. */
  readonly #waiting = new Map<number, () => void>()
  #lastId = 0

  constructor(options: BackendRegistryOptions) {
    this.#options = options
  }

  add(backend: Backend): BackendKey {
    const { random, self } = this.#options
    for (;;) {
      const bytes = random.bytes(8)
      const processId = (tagOf(self) << CONNECTION_BITS) | (bytes.readUInt32BE(0) >>> (32 - CONNECTION_BITS))
      if (this.#backends.has(processId)) continue
      const secret = bytes.readInt32BE(4)
      this.#backends.set(processId, { backend, secret })
      return { processId, secret }
    }
  }

  remove({ processId }: BackendKey): void {
    this.#backends.delete(processId)
  }

  /** The client waits for `done`, so that a late request cannot cancel its next statement. */
  cancel(key: BackendKey, done: () => void): void {
    if (this.#cancelHere(key)) return done()
    const id = ++this.#lastId
    let left = this.#forward({ kind: 'cancel', id, ...key })
    if (left === 0) return done()
    const end = (): void => {
      timer.cancel()
      this.#waiting.delete(id)
      done()
    }
    const timer = this.#options.clock.setTimer(DELIVERY_MS, end)
    this.#waiting.set(id, () => {
      if (--left === 0) end()
    })
  }

  signal(processId: number, action: BackendSignal, by: Principal): 'sent' | 'missing' | 'denied' {
    const account = by.account?.now
    if (account === null) return 'denied'
    const owner = account === undefined || isAtLeast(account.role, 'dba') ? null : ownerOf(account)
    const message = { kind: 'signal', processId, action, owner } as const
    const outcome = this.#signalHere(message)
    return outcome === 'missing' && this.#forward(message) > 0 ? 'sent' : outcome
  }

  receive(from: PeerId, payload: Buffer): void {
    const message = decodeJsonFrame<BackendMessage>(payload)?.header
    if (message?.kind === 'signal') this.#signalHere(message)
    if (message?.kind === 'delivered') this.#waiting.get(message.id)?.()
    if (message?.kind !== 'cancel') return
    this.#cancelHere(message)
    this.#send(from, { kind: 'delivered', id: message.id })
  }

  #cancelHere({ processId, secret }: BackendKey): boolean {
    const found = this.#backends.get(processId)
    if (found === undefined || found.secret !== secret) return false
    found.backend.signal('cancel')
    return true
  }

  #signalHere({ processId, action, owner }: SignalMessage): 'sent' | 'missing' | 'denied' {
    const backend = this.#backends.get(processId)?.backend
    if (backend === undefined) return 'missing'
    const account = backend.principal.account?.now ?? null
    if (owner !== null && (account === null || ownerOf(account) !== owner)) return 'denied'
    // The statement that sends the signal may be its target, and must not be ended from within itself.
    this.#options.clock.defer(() => backend.signal(action))
    return 'sent'
  }

  /** Returns the number of nodes that it was sent to. */
  #forward(message: BackendMessage & { readonly processId: number }): number {
    const tag = message.processId >>> CONNECTION_BITS
    return this.#options.peers().filter((peer) => tagOf(peer) === tag && this.#send(peer, message)).length
  }

  #send(to: PeerId, message: BackendMessage): boolean {
    return this.#options.send(to, encodeJsonFrame(message))
  }
}

/** Never 0, so that no process id is. */
function tagOf(peer: PeerId): number {
  return 1 + (peer % NODE_TAGS)
}

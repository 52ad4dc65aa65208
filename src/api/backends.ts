/** Backends: the PostgreSQL connections of the cluster, as targets of cancellation through any node (P24). */
import type { Principal } from './execute.ts'

export type BackendSignal = 'cancel' | 'terminate'

export interface Backend {
  readonly principal: Principal
  signal(action: BackendSignal): void
}

/** PostgreSQL's BackendKeyData. Both numbers are random, apart from the bits of the id that name the node. */
export interface BackendKey {
  readonly processId: number
  readonly secret: number
}

export interface Backends {
  add(backend: Backend): BackendKey
  remove(key: BackendKey): void
  /** Handles a CancelRequest. `done` is called once it is delivered or given up, and reveals nothing about the key. */
  cancel(key: BackendKey, done: () => void): void
  /**
   * Signals a connection of the same user, or any connection for an administrator. `sent` includes a request that was
   * forwarded to another node, which then checks it.
   */
  signal(processId: number, action: BackendSignal, by: Principal): 'sent' | 'missing' | 'denied'
}

/**
 * ShardTunnels (M26): how a node hands a client's work to another that serves the shard. The sender has authenticated
 * the client. The target becomes its gateway, so it authorizes and revokes as for its own clients.
 */
import type { PeerId } from '../protocol/members.ts'
import type { Tunnel } from '../transport/tunnel.ts'
import type { ExecuteOptions } from './execute.ts'
import type { StatementError } from './sql.ts'

export interface TunnelRequest {
  readonly shard: number
  /** The name under which the target serves it. That service defines the payload and all later messages. */
  readonly service: string
  readonly payload: readonly Buffer[]
  /** The payload alone changes nothing, so it may go to another node after a tunnel has broken. */
  readonly isRepeatable: boolean
  /**
   * Whether to break the tunnel because its target has fallen silent and another node is preferable. By default, that
   * happens only to the first attempt of a repeatable request, before it is accepted. The work itself may stall
   * its target, so it should not move more than once.
   */
  readonly mayAbandon?: () => boolean
  /** For work that continues where it began. Only this node is tried, and its replica may be departing. */
  readonly node?: PeerId | undefined
}

export interface AcceptedTunnel {
  /** The service must set its handlers at once. */
  readonly tunnel: Tunnel
  readonly shard: number
  readonly payload: Buffer
  /** The sender's principal, consistency and deadline. The account and the session last as long as the tunnel. */
  readonly options: ExecuteOptions
}

export type TunnelError = StatementError & { readonly kind: 'cluster' }

/** The first message of a service, and the tunnel through which it may send more. */
export interface TunnelAnswer {
  readonly message: Buffer
  readonly tunnel: Tunnel
}

export interface ShardTunnels {
  /**
   * Tries the other nodes that serve the shard until one accepts. `done` is called once, asynchronously, and must set
   * the tunnel's handlers at once. After any error but UNKNOWN_OUTCOME, no service has acted on the payload.
   */
  open(request: TunnelRequest, options: ExecuteOptions, done: (opened: Tunnel | TunnelError) => void): void
  /**
   * Opens a tunnel, and waits for the service's answer until the deadline. A repeatable request is sent once more if
   * its target is lost or falls silent.
   */
  call(
    request: TunnelRequest,
    options: ExecuteOptions,
    done: (answer: TunnelAnswer | TunnelError) => void,
  ): void
  /** While `isFull`, the node refuses with OVERLOADED, and the sender tries another. */
  serve(service: string, accept: (accepted: AcceptedTunnel) => void, isFull?: () => boolean): void
  /** The tunnels that are open to and from this node. */
  readonly count: number
}

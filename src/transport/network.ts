/**
 * Network seam between nodes (and for simulated clients): ordered byte streams that may close at any time, and DNS
 * lookups. It is real (TCP, optionally TLS) in server/ and simulated in testing/, and both pass one conformance suite.
 * Callbacks run in a later event-loop iteration, never inside the call.
 */
import type { Callback } from '../storage/disk.ts'

export interface Address {
  host: string
  port: number
  /** The peer is reached through its HTTP port, by Upgrade (upgrade.ts). listen() ignores this. */
  isHttp?: boolean
}

/** What the other end of a connection has proven about itself (TLS). */
export interface PeerIdentity {
  /** Whether its certificate is a node certificate that covers this host name, address or node name. */
  covers(name: string): boolean
}

export interface Connection {
  readonly remote: string
  /** Null when the other end has proven nothing. */
  readonly identity?: PeerIdentity | null
  /** Set exactly one handler of each kind right after the connection is made. */
  onData(handler: (bytes: Buffer) => void): void
  /** Called once, whatever ended the connection. */
  onClose(handler: (error: Error | null) => void): void
  /** Called when bufferedBytes fell to zero after having been above it. */
  onDrain(handler: () => void): void
  /** Queues bytes, which are sent in one write at the end of the event-loop iteration. They must not change. */
  write(bytes: Buffer): void
  /**
   * Sends the queued bytes now instead of at the end of the event-loop iteration. Over TLS, that holds only for the
   * first flush of an iteration.
   */
  flush(): void
  /** Bytes accepted by write() and not yet handed to the kernel. */
  readonly bufferedBytes: number
  pause(): void
  resume(): void
  /** Sends what is buffered, then closes. */
  end(): void
  /** Closes immediately, with RST where the transport supports it. */
  destroy(): void
}

export interface NetworkListener {
  readonly port: number
  close(done: Callback): void
}

export interface Network {
  listen(
    address: Address,
    onConnection: (connection: Connection) => void,
    done: Callback<NetworkListener>,
  ): void
  /** `done` gets an error when the connection cannot be made within `timeoutMs`. */
  connect(address: Address, timeoutMs: number, done: Callback<Connection>): void
  /**
   * Resolves a host name to its IPv4 and IPv6 addresses with the system resolver. The error code ENOTFOUND means that
   * there are none; after any other error there may be some.
   */
  findHosts(name: string, done: Callback<readonly string[]>): void
  /** Resolves the SRV records of `name`. Errors are as for findHosts(). */
  findService(name: string, done: Callback<readonly Address[]>): void
}

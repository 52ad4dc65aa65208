/**
 * Failover: the retry loop of every request that the client library or the command line sends to a cluster. Any
 * node serves any request, so requests go to one node until it fails, and then to the next. The loop decides what is
 * safe to repeat; the caller decides how long to wait and when to give up.
 */
import { randomId } from './bytes.ts'
import { KvorumError, type Outcome } from './error.ts'

/**
 * What makes a request safe to repeat. `read` changes nothing. `once` carries one idempotency key through all its
 * attempts, so it is applied once. `harmless` may be applied twice. `risky` has no such protection: it is repeated only
 * after an attempt that certainly had no effect.
 */
export type RequestKind = 'read' | 'once' | 'harmless' | 'risky'

export interface FailoverRequest<Node, T> {
  readonly kind: RequestKind
  /** The key of a `once` request, if the caller has chosen it. */
  readonly idempotencyKey?: string | undefined
  /** The only node that can answer. The request is then sent once. */
  readonly node?: Node | undefined
  /** Sends the request with these additional headers. A failure is returned; an exception ends the request. */
  attempt(node: Node, headers: Readonly<Record<string, string>>): Promise<T | KvorumError>
  /** Overrides `failure.retryable`. */
  shouldRetry?(failure: KvorumError): boolean
  /** Waits until the next attempt is due, or throws to give up. */
  beforeRetry(failure: KvorumError, node: Node): Promise<void> | void
}

export class Failover<Node> {
  readonly all: readonly Node[]
  /** The node that receives the next request. */
  current: Node

  constructor(nodes: readonly Node[]) {
    this.all = nodes
    this.current = nodes[0] as Node
  }

  /** Moves on from a node that failed. Concurrent requests may all report it; only the first report counts. */
  leave(node: Node): void {
    if (node === this.current) this.current = this.all[(this.all.indexOf(node) + 1) % this.all.length] as Node
  }

  /** Returns the first answer, or throws the failure that must not be retried. Records each failure in `failures`. */
  async send<T>(failures: Failures, request: FailoverRequest<Node, T>): Promise<T> {
    const { kind } = request
    const headers = kind === 'once' ? { 'idempotency-key': request.idempotencyKey ?? randomId() } : {}
    for (;;) {
      const node = request.node ?? this.current
      const result = await request.attempt(node, headers)
      if (!(result instanceof KvorumError)) return result
      failures.add(result, kind)
      if (!(request.shouldRetry?.(result) ?? result.retryable)) throw result
      this.leave(node)
      if (request.node !== undefined || (kind === 'risky' && result.outcome !== 'none')) throw result
      await request.beforeRetry(result, node)
    }
  }
}

/** From the least to the greatest effect. */
const OUTCOMES: readonly Outcome[] = ['none', 'partial', 'unknown', 'applied']

/** The failed attempts of one request. */
export class Failures {
  count = 0
  /** The last failure that a node or the network caused. */
  last: KvorumError | undefined
  /** One attempt that may have been applied leaves the whole request unknown, whatever later attempts report. */
  outcome: Outcome = 'none'

  add(failure: KvorumError, kind: RequestKind): void {
    this.count++
    if (failure.code !== 'ABORTED') this.last = failure
    if (kind !== 'read' && OUTCOMES.indexOf(failure.outcome) > OUTCOMES.indexOf(this.outcome)) {
      this.outcome = failure.outcome
    }
  }
}

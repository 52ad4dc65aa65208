/**
 * Gateway pool: limits the requests that many clients have in flight, so that their load adapts to a busy machine. The
 * limit is per node, so a frozen node does not hold up the others.
 */
import type { SeededRandom } from '../../lib/random.ts'
import type { NodeProcess } from './node-process.ts'

/** A node that is down fails at once, and would otherwise get most of the requests. */
const BACKOFF_MS = 2_000

export class GatewayPool {
  readonly nodes: readonly NodeProcess[]
  /** Each node appears once for every further request that it may be sent. */
  readonly #free: NodeProcess[]
  readonly #waiting: ((node: NodeProcess) => void)[] = []
  readonly #random: SeededRandom

  constructor(nodes: readonly NodeProcess[], requestsPerNode: number, random: SeededRandom) {
    this.nodes = nodes
    this.#free = nodes.flatMap((node) => Array.from({ length: requestsPerNode }, () => node))
    this.#random = random
  }

  /** Sends a request to a random node that has room. Null means that the connection failed. */
  async send<T>(request: (node: NodeProcess) => Promise<T>): Promise<T | null> {
    const [free] = this.#free.length === 0 ? [] : this.#free.splice(this.#random.below(this.#free.length), 1)
    const node = free ?? (await new Promise<NodeProcess>((resolve) => this.#waiting.push(resolve)))
    const result = await request(node).catch(() => null)
    if (result === null) setTimeout(() => this.#release(node), BACKOFF_MS).unref()
    else this.#release(node)
    return result
  }

  #release(node: NodeProcess): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#free.push(node)
    else next(node)
  }
}

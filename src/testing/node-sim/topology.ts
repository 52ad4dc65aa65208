/**
 * Network topology of a simulated cluster: every pair of machines has its own latency and bandwidth, equal in both
 * directions. It is not a fault, so healing leaves it in place.
 */
import type { Random } from '../../lib/random.ts'
import type { SimNetwork } from '../sim/network.ts'
import type { NodeSimParams } from './params.ts'

/** Links of one cluster differ by up to this factor, in delay and in bandwidth. */
const SPREAD = 8

export class Topology {
  readonly #network: SimNetwork
  readonly #params: NodeSimParams
  readonly #random: Random
  readonly #names: string[] = []

  constructor(network: SimNetwork, params: NodeSimParams, random: Random) {
    this.#network = network
    this.#params = params
    this.#random = random
  }

  /** Creates the links between a new machine and all others. */
  add(name: string): void {
    const { linkDelayMs, linkBytesPerMs, latencyMs } = this.#params
    for (const other of this.#names) {
      if (linkDelayMs === 0 && linkBytesPerMs === 0) break
      const delayMs = linkDelayMs / SPREAD ** this.#random.float()
      const options = {
        latencyMs: Math.max(latencyMs, delayMs),
        jitterMs: Math.max(latencyMs, delayMs / 20),
        bytesPerMs: linkBytesPerMs === 0 ? Infinity : linkBytesPerMs * SPREAD ** this.#random.float(),
      }
      this.#network.setLink(name, other, options)
      this.#network.setLink(other, name, options)
    }
    this.#names.push(name)
  }
}

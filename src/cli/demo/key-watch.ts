/** HTTP watch of one key for the demo. It collects the key's successive values. */

import { HOST, type LocalNode } from '../../remote/cluster-layout.ts'
import { HttpExchange } from '../../remote/http-exchange.ts'
import { clientPassword } from '../../remote/target.ts'
import { poll } from '../poll.ts'

const LIMIT_MS = 10_000
const POLL_MS = 20

interface WatchEvent {
  readonly event: string
  readonly item?: { readonly value: string }
}

export class KeyWatch {
  readonly #exchange: HttpExchange
  readonly #values: string[] = []

  /** Starts from the oldest change that the node retains. */
  static async open(node: LocalNode, key: string): Promise<KeyWatch> {
    const query = new URLSearchParams({ key, after: '0', format: 'ndjson' })
    const password = clientPassword()
    const headers = password === '' ? {} : { authorization: `Bearer ${password}` }
    const url = new URL(`http://${HOST}:${node.httpPort}/v1/watch?${query}`)
    const exchange = new HttpExchange(url, { headers, agent: false })
    await exchange.response
    return new KeyWatch(exchange)
  }

  private constructor(exchange: HttpExchange) {
    this.#exchange = exchange
    const onLine = (line: string): void => {
      const { event, item } = JSON.parse(line) as WatchEvent
      if (event === 'put' && item !== undefined) this.#values.push(item.value)
    }
    // A broken stream shows as missing values.
    exchange.lines(onLine).catch(() => {})
  }

  /** Returns the values in order once there are `count`, or those received so far after ten seconds. */
  async values(count: number): Promise<readonly string[]> {
    const timing = { timeoutMs: LIMIT_MS, intervalMs: POLL_MS }
    await poll(timing, () => (this.#values.length >= count ? true : null))
    return this.#values
  }

  close(): void {
    this.#exchange.abort()
  }
}

/** HTTP watch of one key for the demo. It collects the key's successive values. */
import { get, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { HOST, type LocalNode } from '../cluster/layout.ts'
import { poll } from '../poll.ts'
import { clientPassword } from '../target.ts'

const LIMIT_MS = 10_000
const POLL_MS = 20

interface WatchEvent {
  readonly event: string
  readonly item?: { readonly value: string }
}

export class KeyWatch {
  readonly #response: IncomingMessage
  readonly #values: string[] = []

  /** Starts from the oldest change that the node retains. */
  static open(node: LocalNode, key: string): Promise<KeyWatch> {
    const query = new URLSearchParams({ key, after: '0', format: 'ndjson' })
    const password = clientPassword()
    const headers = password === '' ? {} : { authorization: `Bearer ${password}` }
    const options = { host: HOST, port: node.httpPort, path: `/v1/watch?${query}`, headers, agent: false }
    return new Promise((resolve, reject) => {
      get(options, (response) => resolve(new KeyWatch(response))).on('error', reject)
    })
  }

  private constructor(response: IncomingMessage) {
    this.#response = response
    response.on('error', () => {})
    createInterface({ input: response }).on('line', (line) => {
      const { event, item } = JSON.parse(line) as WatchEvent
      if (event === 'put' && item !== undefined) this.#values.push(item.value)
    })
  }

  /** Returns the values in order once there are `count`, or those received so far after ten seconds. */
  async values(count: number): Promise<readonly string[]> {
    const timing = { timeoutMs: LIMIT_MS, intervalMs: POLL_MS }
    await poll(timing, () => (this.#values.length >= count ? true : null))
    return this.#values
  }

  close(): void {
    this.#response.destroy()
  }
}

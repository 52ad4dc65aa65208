/**
 * Watches through HAProxy, as server-sent events and as lines. They must stay open as long as data arrives within
 * HAProxy's timeouts, and resume after the last event when their node is lost.
 */
import assert from 'node:assert/strict'
import { EventSource } from 'undici'
import { httpRequest } from '../clients/http-client.ts'
import { withCluster } from '../processes/cluster.ts'
import { pause, until } from '../processes/wait.ts'
import { WatchReader } from '../processes/watch-reader.ts'
import { Haproxy, withLongCheckTimeout } from './haproxy.ts'

const HOST = '127.0.0.1'
/** Readers per format. HAProxy spreads them so that every node has some. */
const READERS = 3

export class ProxiedWatches {
  readonly #port: number
  readonly #sources: readonly EventSource[]
  readonly #readers: readonly WatchReader[]
  /** The keys that each source has seen. */
  readonly #seen: readonly string[][]
  readonly #written: string[] = []
  #opened = 0
  #revision = 0

  /** Opens watches of `prefix` through HAProxy's HTTP port and waits until all are open. */
  static async open(port: number, prefix: string): Promise<ProxiedWatches> {
    const revision = await until('the revision to begin behind', async () => {
      const { status, json } = await httpRequest(port, '/v1/cluster')
      return status === 200 ? json<{ revision: number }>().revision : null
    })
    const watches = new ProxiedWatches(port, prefix, revision)
    await until('the watches to be open', () => watches.#opened === READERS)
    return watches
  }

  private constructor(port: number, prefix: string, revision: number) {
    this.#port = port
    this.#seen = Array.from({ length: READERS }, () => [])
    this.#sources = this.#seen.map((keys) => {
      const source = new EventSource(`http://${HOST}:${port}/v1/watch?prefix=${prefix}&after=${revision}`)
      source.onopen = () => {
        this.#opened++
      }
      source.onmessage = ({ data }) => keys.push(JSON.parse(data).key)
      return source
    })
    const target = { options: { host: HOST, httpPort: port } }
    this.#readers = this.#seen.map(() => new WatchReader([target], 0, `prefix=${prefix}`, String(revision)))
  }

  /** How often an EventSource was opened: once each, plus once per lost connection. */
  get opened(): number {
    return this.#opened
  }

  /** Writes a new key exactly once, retrying until the outcome is known. */
  async write(key: string): Promise<void> {
    const options = { method: 'PUT', body: key, headers: { 'if-none-match': '*' } }
    this.#revision = await until(`${key} to be written`, async () => {
      const { status, headers, json } = await httpRequest(this.#port, `/v1/kv/${key}`, options)
      if (status === 201) return Number(headers['x-kvorum-revision'])
      // An earlier attempt with an unknown outcome took effect.
      return status === 412 ? json<{ revision: number }>().revision : null
    })
    this.#written.push(key)
  }

  /** Checks that every watch eventually sees every written key, in order and exactly once. */
  async verify(): Promise<void> {
    const gaveUp = (): number => this.#sources.filter((source) => source.readyState === source.CLOSED).length
    const isComplete = (): boolean => this.#seen.every((keys) => keys.length >= this.#written.length)
    await until('all events', () => isComplete() || gaveUp() > 0).catch((error: Error) => {
      error.message += `; written: ${this.#written.join()}; seen: ${JSON.stringify(this.#seen)}`
      throw error
    })
    assert.equal(gaveUp(), 0, 'an EventSource got an answer behind which it does not come again')
    for (const keys of this.#seen) assert.deepEqual(keys, this.#written)
    for (const reader of this.#readers) {
      await reader.reached(this.#revision)
      assert.deepEqual(
        reader.events.map(({ key }) => key),
        this.#written,
      )
    }
  }

  close(): void {
    for (const source of this.#sources) source.close()
    for (const reader of this.#readers) reader.close()
  }
}

export interface QuietWatchesReport {
  readonly timeoutSeconds: number
  readonly quietSeconds: number
  readonly opened: number
}

/** Stays idle for longer than HAProxy's timeout, so that only heartbeats keep the watches open. */
export function quietWatches(timeoutSeconds: number, quietSeconds: number): Promise<QuietWatchesReport> {
  const withShortTimeouts = (config: string): string =>
    withLongCheckTimeout(config)
      .replace('timeout client 1h', `timeout client ${timeoutSeconds}s`)
      .replace('timeout server 1h', `timeout server ${timeoutSeconds}s`)
  return withCluster({}, (cluster) =>
    Haproxy.with(
      cluster.nodes,
      (haproxy) => stayQuiet(haproxy, timeoutSeconds, quietSeconds),
      withShortTimeouts,
    ),
  )
}

async function stayQuiet(
  { ports }: Haproxy,
  timeoutSeconds: number,
  quietSeconds: number,
): Promise<QuietWatchesReport> {
  await until('HAProxy to answer', async () => (await httpRequest(ports.http, '/readyz')).status === 200)
  const watches = await ProxiedWatches.open(ports.http, 'quiet')
  try {
    await watches.write('quiet-before')
    await pause(quietSeconds * 1000)
    await watches.write('quiet-behind')
    await watches.verify()
    assert.equal(watches.opened, READERS, 'a watch was cut off while nothing happened')
    return { timeoutSeconds, quietSeconds, opened: watches.opened }
  } finally {
    watches.close()
  }
}

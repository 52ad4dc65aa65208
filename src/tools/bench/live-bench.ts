/**
 * Live query benchmark (`npm run bench -- --live`): inserts rows one by one on a single node and measures the time from
 * sending the INSERT until WebSocket clients receive the row. There are 1, 100 or 10 000 live queries, and a row
 * matches one or all of them. It also reports the node's CPU time per INSERT.
 */

import { WebSocket } from 'undici'
import { withCluster } from '../../testing/processes/cluster.ts'
import { cpuUs, machineInfo } from '../../testing/processes/statistics.ts'
import { until } from '../../testing/processes/wait.ts'
import { SqlHttp } from '../../testing/sql/sql-http.ts'
import type { Print } from './markdown-table.ts'

export interface LiveBenchRow {
  readonly queries: number
  /** How many of the queries each row matches. */
  readonly concerned: 'one' | 'all'
  readonly p50Ms: number
  readonly p99Ms: number
  /** The node's CPU time per row, in microseconds. */
  readonly serverCpuUs: number
  readonly load1: number
}

const QUERIES = [1, 100, 10_000]
/** Live queries per WebSocket: this many may be started at once. */
const EACH = 150
/** The fraction of the rows to insert when every query matches each row. */
const SHARE_OF_ALL = 0.1

export function liveBench(rows: number, print: Print): Promise<LiveBenchRow[]> {
  return withCluster({ size: 1 }, async (cluster) => {
    const { options, pid } = await cluster.leader()
    const http = new SqlHttp(options.httpPort)
    const sql = async (text: string): Promise<void> => {
      const answer = await http.ask(text, 'bench')
      if (answer.kind === 'error') throw new Error(answer.message)
    }
    await sql('CREATE NAMESPACE bench')
    const found: LiveBenchRow[] = []
    for (const queries of [0, ...QUERIES]) {
      for (const concerned of ['one', 'all'] as const) {
        if (queries < 2 && concerned === 'all') continue
        const table = `bench.t${found.length}`
        await sql(`CREATE TABLE ${table} (id INT PRIMARY KEY, room INT, text TEXT)`)
        const clients = await Clients.open(options.httpPort, queries, (number) =>
          concerned === 'all' ? `SELECT * FROM ${table}` : `SELECT * FROM ${table} WHERE room = ${number}`,
        )
        const count = Math.ceil(rows * (concerned === 'all' ? SHARE_OF_ALL : 1))
        const notified = queries === 0 ? 0 : concerned === 'all' ? queries : 1
        const times: number[] = []
        const before = cpuUs([pid])
        for (let id = 0; id < count; id++) {
          const sinceMs = performance.now()
          const all = clients.next(notified)
          await sql(
            `INSERT INTO ${table} VALUES (${id}, ${id % Math.max(1, queries)}, 'hello to all of you')`,
          )
          times.push((notified === 0 ? performance.now() : await all) - sinceMs)
        }
        const serverCpuUs = Math.round((cpuUs([pid]) - before) / count)
        clients.close()
        const { load1 } = machineInfo()
        const [p50Ms, p99Ms] = [quantile(times, 0.5), quantile(times, 0.99)]
        found.push({ queries, concerned, p50Ms, p99Ms, serverCpuUs, load1 })
        print(
          `${queries} live queries, ${concerned} told: ${p50Ms} ms, p99 ${p99Ms} ms, ${serverCpuUs} us (${load1})`,
        )
      }
    }
    http.close()
    return found
  })
}

export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return Math.round((sorted[Math.floor((sorted.length - 1) * share)] ?? 0) * 100) / 100
}

class Clients {
  readonly #sockets: WebSocket[] = []
  #changes = 0
  #started = 0
  #expected = Number.POSITIVE_INFINITY
  #resolve: (ms: number) => void = () => {}

  /** Resolves once all live queries have started. */
  static async open(port: number, queries: number, sqlOf: (number: number) => string): Promise<Clients> {
    const clients = new Clients()
    for (let from = 0; from < queries; from += EACH) {
      const socket = new WebSocket(`ws://127.0.0.1:${port}/v1/ws`)
      clients.#sockets.push(socket)
      socket.addEventListener('message', ({ data }) => clients.#onMessage(String(data)))
      await new Promise((resolve) => socket.addEventListener('open', resolve))
      socket.send('{"type":"authenticate","method":"basic","username":"root","password":""}')
      for (let number = from; number < Math.min(from + EACH, queries); number++) {
        const subscription = { id: `s${number}`, sql: sqlOf(number), options: {} }
        socket.send(JSON.stringify({ type: 'subscribe', subscription }))
      }
    }
    await until('live queries to begin', () => clients.#started === queries)
    return clients
  }

  /** Resolves to the time at which `count` more changes have arrived. */
  next(count: number): Promise<number> {
    this.#changes = 0
    this.#expected = count
    return new Promise((resolve) => {
      this.#resolve = resolve
    })
  }

  close(): void {
    for (const socket of this.#sockets) socket.close()
  }

  #onMessage(message: string): void {
    if (message.startsWith('{"type":"subscription_ack"')) this.#started++
    if (message.startsWith('{"type":"change"') && ++this.#changes === this.#expected)
      this.#resolve(performance.now())
  }
}

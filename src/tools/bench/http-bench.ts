/**
 * HTTP benchmark (`npm run bench -- --http`): PUT and GET from 64 connections, over 100 000 keys of 16 bytes with
 * 128-byte values, through the leader and through a follower. If etcd is installed, its JSON gateway gets the same load
 * in interleaved runs. Every write is synced on a majority and every read is linearizable.
 */

import { withCluster } from '../../testing/processes/cluster.ts'
import { startEtcd } from '../../testing/processes/etcd.ts'
import { machineInfo } from '../../testing/processes/statistics.ts'
import { encodeHttp, encodeJsonPost, httpLoadWithCpu } from './http-load.ts'
import { interleave } from './interleave.ts'
import type { Print } from './markdown-table.ts'

const CONNECTIONS = 64
const KEYS = 100_000
const VALUE = 'v'.repeat(128)

export interface HttpRow {
  readonly target: string
  readonly operation: 'put' | 'get'
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** Summed over all members, in microseconds. */
  readonly serverCpuUs: number
  readonly load1: number
}

interface Target {
  readonly name: string
  readonly port: number
  readonly pids: readonly number[]
  readonly requests: Requests
}

type Requests = Readonly<Record<HttpRow['operation'], (n: number) => Buffer>>

/** `print` receives one line per result. */
export function httpBench(rounds: number, count: number, print: Print): Promise<HttpRow[]> {
  return withCluster({}, async (cluster) => {
    const leader = await cluster.leader()
    const [follower = leader] = cluster.others(leader)
    const kvorum = { pids: cluster.nodes.map((node) => node.pid), requests: ours }
    const targets: Target[] = [
      { ...kvorum, name: 'kvorum leader', port: leader.options.httpPort },
      { ...kvorum, name: 'kvorum follower', port: follower.options.httpPort },
    ]
    const etcd = await startEtcd()
    if (etcd === null) print('etcd is not installed: no comparison')
    else targets.push({ name: 'etcd leader', port: etcd.leader, pids: etcd.pids, requests: theirs })
    return measure(rounds, count, targets, print).finally(() => etcd?.close())
  })
}

async function measure(rounds: number, count: number, targets: Target[], print: Print): Promise<HttpRow[]> {
  const rows: HttpRow[] = []
  for (const operation of ['put', 'get'] as const) {
    // Every run continues in the key sequence, and reads repeat the keys that were written.
    const sent = new Map<Target, number>()
    const results = await interleave(rounds, targets, (target) => {
      const first = sent.get(target) ?? 0
      sent.set(target, first + count)
      const request = (n: number): Buffer => target.requests[operation](first + n)
      return httpLoadWithCpu(target.pids, {
        port: target.port,
        connections: CONNECTIONS,
        requests: count,
        request,
      })
    })
    for (const [{ name }, stats] of results)
      rows.push({ target: name, operation, ...stats, load1: machineInfo().load1 })
  }
  for (const row of rows) print(line(row))
  return rows
}

function keyOf(n: number): string {
  return `key:${String((n * 7_919) % KEYS).padStart(12, '0')}`
}

const ours: Requests = {
  put: (n) => encodeHttp('PUT', `/v1/kv/${keyOf(n)}`, VALUE),
  get: (n) => encodeHttp('GET', `/v1/kv/${keyOf(n)}`),
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')

const theirs: Requests = {
  put: (n) => encodeJsonPost('/v3/kv/put', { key: base64(keyOf(n)), value: base64(VALUE) }),
  get: (n) => encodeJsonPost('/v3/kv/range', { key: base64(keyOf(n)) }),
}

function line(row: HttpRow): string {
  const name = `${row.target} ${row.operation}`.padEnd(24)
  const rate = `${String(row.perSecond).padStart(8)}/s`
  return `${name} ${rate}  p50 ${row.p50Ms} ms, p99 ${row.p99Ms} ms, ${row.serverCpuUs} us/op (load ${row.load1})`
}

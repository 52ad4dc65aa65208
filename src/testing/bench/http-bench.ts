/**
 * HTTP benchmark (`npm run bench -- --http`): PUT and GET from 64 connections, over 100 000 keys of 16 bytes with
 * 128-byte values, through the leader and through a follower. If etcd is installed, its JSON gateway gets the same load
 * on the same machine. Every write is synced on a majority and every read is linearizable.
 */

import { withCluster } from '../processes/cluster.ts'
import { startEtcd } from '../processes/etcd.ts'
import { machineInfo } from '../processes/statistics.ts'
import { encodeHttp, encodeJsonPost, httpLoad, httpLoadWithCpu } from './http-load.ts'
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

type Ports = Readonly<Record<'leader' | 'follower', number>>

interface Server {
  readonly name: string
  readonly pids: readonly number[]
  readonly requests: Requests
}

type Requests = Readonly<Record<HttpRow['operation'], (n: number) => Buffer>>

/** `print` receives one line per result. */
export async function httpBench(count: number, print: Print): Promise<HttpRow[]> {
  const rows: HttpRow[] = []
  const measure = async ({ name, pids, requests }: Server, ports: Ports, times: number): Promise<void> => {
    for (const [role, port] of Object.entries(ports)) {
      for (const operation of ['put', 'get'] as const) {
        const load = { port, connections: CONNECTIONS, request: requests[operation] }
        await httpLoad({ ...load, requests: Math.ceil(times / 10) })
        const stats = await httpLoadWithCpu(pids, { ...load, requests: times })
        const row = { target: `${name} ${role}`, operation, ...stats, load1: machineInfo().load1 }
        print(line(row))
        rows.push(row)
      }
    }
  }
  await withCluster({}, async (cluster) => {
    const leader = await cluster.leader()
    const [follower = leader] = cluster.others(leader)
    const server = { name: 'kvorum', pids: cluster.nodes.map((node) => node.pid), requests: ours }
    await measure(server, { leader: leader.options.httpPort, follower: follower.options.httpPort }, count)
  })
  const etcd = await startEtcd()
  if (etcd === null) {
    print('etcd is not installed: no comparison')
    return rows
  }
  try {
    const { leader, ports, pids } = etcd
    const follower = ports.find((port) => port !== leader) ?? leader
    await measure({ name: 'etcd', pids, requests: theirs }, { leader, follower }, Math.ceil(count / 4))
    return rows
  } finally {
    await etcd.close()
  }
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

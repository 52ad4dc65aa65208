/** Diagnostics collection for `kvorum doctor`. No probe changes data, and a failed probe does not stop the others. */
import { randomUUID } from 'node:crypto'
import { connect } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import type { Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { must } from '../../lib/assert.ts'
import { isWildcardHost, parseHostPort } from '../../lib/host-port.ts'
import { bareReply } from '../../remote/format-reply.ts'
import type { TargetOptions } from '../../remote/target.ts'
import type { ClusterDiagnostics, DoctorProbe, NodeDiagnostics } from './findings.ts'
import { largestObjects } from './largest-objects.ts'
import { type ClusterObserver, leaderOf, type MemberSnapshot } from './observer.ts'

/** Interval between the two samples, whose difference shows current latency. */
const WINDOW_MS = 500
const CONNECT_MS = 2_000

export async function collectDiagnostics(
  observer: ClusterObserver,
  target: TargetOptions,
): Promise<ClusterDiagnostics> {
  const before = await observer.pollAll()
  const asked =
    leaderOf(before) ?? before.find(({ status }) => status?.quorum) ?? before.find(({ status }) => status)
  const absentKey = `kvorum-doctor:${randomUUID()}`
  const connection = observer.connection(asked?.name ?? '')
  const [commitMs, largest] = await Promise.all([
    resultOf(connection, (open) => timeOfCommit(open, absentKey)),
    largestObjects(target).catch((error: Error) => error),
    pause(WINDOW_MS),
  ])
  const nodes = await Promise.all(
    (await observer.pollAll()).map((now) => diagnosticsOf(observer, now, before)),
  )
  return { nodes, commitMs, largest, nowMs: Date.now() }
}

async function diagnosticsOf(
  observer: ClusterObserver,
  now: MemberSnapshot,
  before: readonly MemberSnapshot[],
): Promise<NodeDiagnostics> {
  const connection = observer.connection(now.name)
  const advertised =
    now.status === null ? [] : [...new Set([now.status.redisAddress, now.status.httpAddress])]
  const isDead = await Promise.all(advertised.map(async (address) => !(await acceptsConnections(address))))
  return {
    ...now,
    earlier: before.find(({ name }) => name === now.name)?.metrics ?? null,
    deadAddresses: advertised.filter((_, at) => isDead[at]),
    clockOffsetMs: await resultOf(connection, clockOffset),
    access: await resultOf(connection, accessOf),
  }
}

function resultOf<T>(
  connection: Connection | undefined,
  ask: (connection: Connection) => Promise<T>,
): Promise<DoctorProbe<T>> {
  if (connection === undefined) return Promise.resolve(new Error('no node responds'))
  return ask(connection).catch((error: Error) => error)
}

/** Deleting a missing key is committed by a majority like any write, but creates no revision. */
async function timeOfCommit(connection: Connection, key: string): Promise<number> {
  const sinceMs = performance.now()
  await connection.command('DEL', key)
  return performance.now() - sinceMs
}

async function clockOffset(connection: Connection): Promise<number> {
  const sentMs = Date.now()
  const info = replyText(await connection.command('INFO', 'server')) ?? ''
  const thereMs = Number(must(/^server_time_usec:(\d+)/m.exec(info)?.[1], 'the time in INFO')) / 1000
  return thereMs - Math.min(Math.max(thereMs, sentMs), Date.now())
}

async function accessOf(connection: Connection): Promise<Exclude<NodeDiagnostics['access'], Error>> {
  const user = await connection.command('ACL', 'GETUSER', 'default')
  const config = await connection.command('CONFIG', 'GET', 'bind', 'protected-mode')
  return {
    hasPassword: !memberOf(user, 'flags').split('\n').includes('nopass'),
    bind: memberOf(config, 'bind'),
    refusesStrangers: memberOf(config, 'protected-mode') === 'yes',
  }
}

function memberOf(reply: Reply, name: string): string {
  const pair = reply.kind === 'map' ? reply.pairs.find(([key]) => replyText(key) === name) : undefined
  return bareReply(must(pair, `${name} in the reply`)[1])
}

function acceptsConnections(address: string): Promise<boolean> {
  const hostPort = parseHostPort(address)
  if (hostPort === null) return Promise.resolve(false)
  // A wildcard address names no host. Connecting to it would probe this machine.
  if (isWildcardHost(hostPort.host)) return Promise.resolve(true)
  const socket = connect({ ...hostPort, timeout: CONNECT_MS })
  const taken = new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true))
    for (const event of ['error', 'timeout']) socket.on(event, () => resolve(false))
  })
  return taken.finally(() => socket.destroy())
}

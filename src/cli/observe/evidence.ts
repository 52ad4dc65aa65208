/** Diagnostics collection for `kvorum doctor`. No probe changes data, and a failed probe does not stop the others. */
import { randomUUID } from 'node:crypto'
import { connect } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import type { Connection } from '../../client/connection.ts'
import { type Reply, replyText } from '../../client/reply.ts'
import { must } from '../../lib/assert.ts'
import { isWildcardHost, parseHostPort } from '../../lib/host-port.ts'
import { bareReply } from '../format-reply.ts'
import type { Answer, Evidence, Patient } from './findings.ts'
import { leaderOf, type Observer, type Sighting } from './observer.ts'

/** Interval between the two samples, whose difference shows current latency. */
const WINDOW_MS = 500
const CONNECT_MS = 2_000

export async function gatherEvidence(observer: Observer): Promise<Evidence> {
  const before = await observer.look()
  const asked =
    leaderOf(before) ?? before.find(({ status }) => status?.quorum) ?? before.find(({ status }) => status)
  const absentKey = `kvorum-doctor:${randomUUID()}`
  const connection = observer.connection(asked?.name ?? '')
  const [commitMs] = await Promise.all([
    answerOf(connection, (open) => timeOfCommit(open, absentKey)),
    pause(WINDOW_MS),
  ])
  const nodes = await Promise.all((await observer.look()).map((now) => patientOf(observer, now, before)))
  return { nodes, commitMs, nowMs: Date.now() }
}

async function patientOf(observer: Observer, now: Sighting, before: readonly Sighting[]): Promise<Patient> {
  const connection = observer.connection(now.name)
  const told = now.status === null ? [] : [...new Set([now.status.redisAddress, now.status.httpAddress])]
  const isDead = await Promise.all(told.map(async (address) => !(await takesConnections(address))))
  return {
    ...now,
    earlier: before.find(({ name }) => name === now.name)?.metrics ?? null,
    deadAddresses: told.filter((_, at) => isDead[at]),
    clockOffsetMs: await answerOf(connection, clockOffset),
    access: await answerOf(connection, accessOf),
  }
}

function answerOf<T>(
  connection: Connection | undefined,
  ask: (connection: Connection) => Promise<T>,
): Promise<Answer<T>> {
  if (connection === undefined) return Promise.resolve(new Error('no node answers'))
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

async function accessOf(connection: Connection): Promise<Exclude<Patient['access'], Error>> {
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

function takesConnections(address: string): Promise<boolean> {
  const place = parseHostPort(address)
  if (place === null) return Promise.resolve(false)
  // A wildcard address names no host. Connecting to it would probe this machine.
  if (isWildcardHost(place.host)) return Promise.resolve(true)
  const socket = connect({ ...place, timeout: CONNECT_MS })
  const taken = new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true))
    for (const event of ['error', 'timeout']) socket.on(event, () => resolve(false))
  })
  return taken.finally(() => socket.destroy())
}
